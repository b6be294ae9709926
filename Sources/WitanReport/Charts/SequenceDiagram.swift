/// A sequence diagram. Messages are arrows whose slope shows their latency.
package struct SequenceDiagram: Chart {
  package struct Message: Sendable {
    package var from: Int
    package var to: Int
    package var sent: Double
    /// Nil if the message was lost.
    package var arrived: Double?
    /// An index of `kinds`.
    package var kind: Int
  }

  /// An event at one actor.
  package struct Mark: Sendable {
    package var who: Int
    package var time: Double
    package var text: String
  }

  package var title: String
  package var note = ""
  /// The unit of time.
  package var unit: String
  package var actors: [String]
  package var kinds: [String]
  package var messages: [Message]
  package var marks: [Mark] = []

  package var key: [KeyEntry] { kinds.enumerated().map { KeyEntry(.series($0), $1) } }
  package var size: (width: Double, height: Double) { (960, 476) }

  package func draw(on canvas: inout Canvas) {
    let times = messages.flatMap { [$0.sent, $0.arrived ?? $0.sent] } + marks.map(\.time)
    let scale = Scale(times, isRounded: false, ticks: 8)
    let left = 30 + (scale.ticks.map { Canvas.width(of: $0.text) }.max() ?? 0)
    let (top, bottom) = (34.0, 446.0)
    let space = (950 - left) / Double(max(1, actors.count))
    func offset(_ actor: Int) -> Double { left + space * (Double(actor) + 0.4) }
    func height(_ time: Double) -> Double { top + (bottom - top) * scale.position(time) }
    canvas.text(unit, 2, 12, "title")
    for tick in scale.ticks {
      canvas.line(left - 6, height(tick.value), 950, height(tick.value), "grid")
      canvas.text(tick.text, left - 12, height(tick.value) + 4, "label", .end)
    }
    for (number, name) in actors.enumerated() {
      canvas.line(offset(number), top - 8, offset(number), bottom, "axis")
      canvas.text(name, offset(number), top - 14, "strong", .middle)
    }
    var kindsOnPath: [[Double]: [Int]] = [:]
    for message in messages where message.from != message.to {
      // Messages of several kinds that travel together are drawn below each other.
      let path = [Double(message.from), Double(message.to), height(message.sent).rounded()]
      if kindsOnPath[path]?.contains(message.kind) != true {
        kindsOnPath[path, default: []].append(message.kind)
      }
      let shift = 5 * Double(kindsOnPath[path]?.firstIndex(of: message.kind) ?? 0)
      let (x, y) = (offset(message.from), height(message.sent) + shift)
      guard let arrived = message.arrived else {
        // Lost messages end after a third of the distance, with a cross.
        let end = x + (offset(message.to) - x) / 3
        canvas.line(x, y, end, y + 4, "\(Series.line(message.kind)) lost")
        canvas.text("×", end, y + 8, "label", .middle)
        continue
      }
      arrow(x, y, offset(message.to), height(arrived) + shift, message.kind, on: &canvas)
    }
    var free: [Int: Double] = [:]
    for mark in marks {
      let line = max(height(mark.time) + 4, free[mark.who] ?? 0)
      free[mark.who] = line + 13
      canvas.dot(offset(mark.who), height(mark.time), radius: 4, "mark", tip: mark.text)
      canvas.text(mark.text, offset(mark.who) + 8, line, "label halo")
    }
  }

  private func arrow(
    _ x1: Double, _ y1: Double, _ x2: Double, _ y2: Double, _ kind: Int, on canvas: inout Canvas
  ) {
    canvas.line(x1, y1, x2, y2, "\(Series.line(kind)) thin", tip: kinds[kind])
    let length = max(1, ((x2 - x1) * (x2 - x1) + (y2 - y1) * (y2 - y1)).squareRoot())
    let (dx, dy) = ((x2 - x1) / length, (y2 - y1) / length)
    var head = SVGPath()
    head.move(x2, y2)
    head.line(x2 - 7 * dx + 3 * dy, y2 - 7 * dy - 3 * dx)
    head.line(x2 - 7 * dx - 3 * dy, y2 - 7 * dy + 3 * dx)
    head.close()
    canvas.path(head, Series.fill(kind))
  }
}
