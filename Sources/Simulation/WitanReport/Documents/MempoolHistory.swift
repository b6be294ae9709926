import Witan
import WitanEvents

/// The largest mempool over time. The resolution decreases for long runs.
struct MempoolHistory: EventView {
  /// The number of intervals.
  private static let most: UInt64 = 120

  private var heights: [UInt64] = []
  /// The length of an interval.
  private var step: Micros = .milliseconds(10)
  private var waiting: [NodeID: UInt64] = [:]

  mutating func add(_ event: Event) {
    while event.time.rawValue / step.rawValue >= Self.most { coarsen() }
    let index = Int(event.time.rawValue / step.rawValue)
    if heights.count <= index {
      // The size holds until the next event.
      let height = waiting.values.max() ?? 0
      heights += Array(repeating: height, count: index + 1 - heights.count)
    }
    guard case .mempoolChanged(let requests, _) = event.content else { return }
    waiting[event.actor] = requests
    heights[index] = max(heights[index], requests)
  }

  private mutating func coarsen() {
    step = step * 2
    heights = stride(from: 0, to: heights.count, by: 2).map {
      heights[$0..<min($0 + 2, heights.count)].max() ?? 0
    }
  }

  var chart: LineChart {
    let points = heights.enumerated().map {
      LineChart.Point(x: Double($0.offset) * Double(step.rawValue) / 1e6, y: Double($0.element))
    }
    return LineChart(
      title: "Mempool size", note: "The fullest mempool of all replicas.",
      x: Axis("seconds since the start"),
      y: Axis("requests"),
      lines: [.init(name: "", points: points, .stepped)])
  }
}
