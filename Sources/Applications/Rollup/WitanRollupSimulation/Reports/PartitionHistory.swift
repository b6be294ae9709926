import Witan
import WitanEvents
import WitanReport
import WitanRollupEvents

/// The network's partitions by slot. Of a long run, only every nth slot is kept.
package struct PartitionHistory: EventView {
  private var mesh = MeshView()
  private var moments: [(slot: UInt32, time: Micros, parts: [Int?])] = []
  private var count = 0
  /// The distance between slots that are kept.
  private var stride = 1

  private static let most = 64
  private static let mostNodes = 2_000

  package mutating func add(_ event: Event) {
    switch event.kind {
    case .slotEnd: close(event)
    // The file has another run, whose network can't be combined with this one.
    case .simulationStart where !moments.isEmpty: break
    default: mesh.add(event)
    }
  }

  private mutating func close(_ event: Event) {
    count += 1
    guard (count - 1) % stride == 0 else { return }
    moments.append((event.slot, event.time, mesh.parts))
    guard moments.count > Self.most else { return }
    stride *= 2
    moments = moments.enumerated().filter { $0.offset % 2 == 0 }.map(\.element)
  }

  /// Nil without links.
  package var graph: NetworkGraph? {
    guard !mesh.links.isEmpty, !moments.isEmpty else { return nil }
    let total = mesh.isOnline.count
    let every = (total + Self.mostNodes - 1) / Self.mostNodes
    let nodes = Array(Swift.stride(from: 0, to: total, by: every))
    let hasLinks = nodes.count <= GraphLayout.most && every == 1
    let moments = moments.map { moment in
      NetworkGraph.Moment(
        name: "slot \(moment.slot)", parts: nodes.map { moment.parts[$0] })
    }
    // Show the slot in which most validators were cut off from the largest part.
    let cutOff = moments.map { moment in moment.parts.count { ($0 ?? 0) > 0 } }
    let shown = cutOff.indices.max { cutOff[$0] < cutOff[$1] } ?? 0
    var notes = ["The slider selects the slot."]
    if stride > 1 { notes.append("Shows one of \(stride) slots.") }
    if !hasLinks { notes.append("Links are hidden because there are too many.") }
    if every > 1 { notes.append("Shows one of \(every) validators.") }
    return NetworkGraph(
      title: "Network partitions by slot",
      note: "Each connected part of the network has a colour. " + notes.joined(separator: " "),
      nodes: nodes.map { "validator \($0)" }, links: hasLinks ? mesh.links : [], moments: moments,
      shown: shown)
  }
}
