/// A chart of activities over time, with a lane for each subject.
package struct LaneChart: Chart {
  /// An interval, or an event without duration.
  package struct Entry: Sendable {
    package var lane: Int
    package var from: Double
    /// Nil for an event without duration.
    package var until: Double?
    /// An index of `kinds`.
    package var kind: Int
    package var tip = ""

    package init(lane: Int, from: Double, until: Double? = nil, kind: Int, tip: String = "") {
      self.lane = lane
      self.from = from
      self.until = until
      self.kind = kind
      self.tip = tip
    }
  }

  package var title: String
  package var note = ""
  package var x: Axis
  package var lanes: [String]
  /// The names of the kinds of entries.
  package var kinds: [String]
  package var entries: [Entry]

  package init(
    title: String, note: String = "", x: Axis, lanes: [String], kinds: [String],
    entries: [LaneChart.Entry]
  ) {
    self.title = title
    self.note = note
    self.x = x
    self.lanes = lanes
    self.kinds = kinds
    self.entries = entries
  }

  package var key: [KeyEntry] {
    kinds.enumerated().map { KeyEntry(.area(Series.fill($0)), $1) }
  }

  private var lane: Double { min(28, max(9, 420 / Double(max(1, lanes.count)))) }
  package var size: (width: Double, height: Double) {
    (960, 8 + lane * Double(lanes.count) + 38)
  }

  package func draw(on canvas: inout Canvas) {
    let times = entries.flatMap { [$0.from, $0.until ?? $0.from] }
    let scale = Scale(times + x.covered, as: x.form, isRounded: false, ticks: 10)
    let left = 14 + (lanes.map(Canvas.width(of:)).max() ?? 0)
    let right = 946.0
    let top = 8.0
    let bottom = top + lane * Double(lanes.count)
    func offset(_ time: Double) -> Double { left + (right - left) * scale.position(time) }
    for tick in scale.ticks {
      canvas.line(offset(tick.value), top, offset(tick.value), bottom + 4, "grid")
      canvas.text(tick.text, offset(tick.value), bottom + 17, "label", .middle)
    }
    canvas.text(x.title, right, bottom + 33, "title", .end)
    let every = Int((12 / lane).rounded(.up))
    for (number, name) in lanes.enumerated() where number % every == 0 {
      canvas.text(name, left - 8, top + lane * (Double(number) + 0.5) + 4, "label", .end)
    }
    for entry in entries where lanes.indices.contains(entry.lane) {
      let height = top + lane * Double(entry.lane)
      if let until = entry.until {
        let from = offset(entry.from)
        let until = offset(until)
        canvas.box(
          from, height + lane * 0.15, max(1, until - from), lane * 0.7, Series.fill(entry.kind),
          tip: entry.tip)
      } else {
        canvas.path(
          Series.dot(entry.kind, offset(entry.from), height + lane / 2, radius: min(5, lane / 3)),
          Series.fill(entry.kind), tip: entry.tip)
      }
    }
  }
}
