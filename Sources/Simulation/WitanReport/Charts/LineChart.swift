/// A line chart with optional confidence intervals, bands and limits. No line hides another: equal
/// lines are drawn once and named together, and the others have different dashes.
package struct LineChart: Chart {
  package struct Point: Hashable, Sendable {
    package var x: Double
    package var y: Double
    /// The confidence interval.
    package var range: ClosedRange<Double>?

    package init(x: Double, y: Double, range: ClosedRange<Double>? = nil) {
      self.x = x
      self.y = y
      self.range = range
    }
  }

  /// The connection between points.
  package enum Connection: Hashable, Sendable {
    case straight
    /// A value holds until the next point.
    case stepped
    /// Categories aren't connected.
    case none
  }

  package struct Line: Sendable {
    package var name: String
    /// In ascending order of `x`.
    package var points: [Point]
    package var connection: Connection

    package init(name: String, points: [Point], _ connection: Connection = .straight) {
      self.name = name
      self.points = points
      self.connection = connection
    }
  }

  /// The area between two lines.
  package struct Band: Sendable {
    package var name: String
    package var points: [(x: Double, range: ClosedRange<Double>)]

    package init(name: String, points: [(x: Double, range: ClosedRange<Double>)]) {
      self.name = name
      self.points = points
    }
  }

  /// A labelled threshold.
  package enum Limit: Hashable, Sendable {
    /// A horizontal line.
    case height(String, Double)
    /// A vertical line.
    case position(String, Double)
  }

  package var title: String
  package var note: String
  package var x: Axis
  package var y: Axis
  package var lines: [Line]
  package var bands: [Band]
  package var limits: [Limit]

  package init(
    title: String, note: String = "", x: Axis, y: Axis, lines: [Line], bands: [Band] = [],
    limits: [Limit] = []
  ) {
    self.title = title
    self.note = note
    self.x = x
    self.y = y
    self.lines = lines
    self.bands = bands
    self.limits = limits
  }

  /// Lines with more points have no markers.
  private static let mostDots = 48

  package var key: [KeyEntry] {
    guard lines.count + bands.count > 1 else { return [] }
    return distinctLines.map { number, equals in
      let names = equals.map(\.name).joined(separator: " ≈ ")
      return KeyEntry(
        .line(number), equals.count == lines.count && bands.isEmpty ? "all alike: \(names)" : names)
    } + bands.map { KeyEntry(.area("area s0"), $0.name) }
  }

  /// The lines, grouped with those that would hide them. A group is drawn as its first line.
  private var distinctLines: [(number: Int, equals: [Line])] {
    let frame = frame
    var groups: [(number: Int, equals: [Line])] = []
    for (number, line) in lines.enumerated() {
      let index = groups.firstIndex { _, equals in
        equals[0].points.elementsEqual(line.points) {
          $0.x == $1.x && abs(frame.up($0.y) - frame.up($1.y)) < 2.5
        }
      }
      if let index { groups[index].equals.append(line) } else { groups.append((number, [line])) }
    }
    return groups
  }

  /// The only height in the chart, if all lines are the same horizontal one.
  package var constant: Double? {
    let edges = bands.flatMap(\.points).flatMap { [$0.range.lowerBound, $0.range.upperBound] }
    let frame = frame
    let heights = lines.flatMap(\.points).map(\.y) + edges
    guard let low = heights.min(), let high = heights.max() else { return nil }
    return frame.up(low) - frame.up(high) < 2.5 ? (low + high) / 2 : nil
  }

  package func draw(on canvas: inout Canvas) {
    let frame = frame
    frame.draw(on: &canvas, x: x, y: y)
    for band in bands { draw(band, in: frame, on: &canvas) }
    for limit in limits { draw(limit, in: frame, on: &canvas) }
    let groups = distinctLines
    let hasWhiskers = lines.contains { $0.points.contains { $0.range != nil } }
    for (index, (number, equals)) in groups.enumerated() {
      // Whiskers at the same place stand side by side.
      let shift = hasWhiskers ? 3.5 * (Double(index) - Double(groups.count - 1) / 2) : 0
      draw(equals[0], number, shiftedBy: shift, in: frame, on: &canvas)
    }
  }

  private var frame: Frame {
    let points = lines.flatMap(\.points)
    var across = points.map(\.x)
    var up = points.map(\.y)
    for range in points.compactMap(\.range) { up += [range.lowerBound, range.upperBound] }
    for point in bands.flatMap(\.points) {
      across.append(point.x)
      up.append(point.range.upperBound)
    }
    for limit in limits {
      switch limit {
      case .height(_, let value): up.append(value)
      case .position(_, let value): across.append(value)
      }
    }
    var frame = Frame(size, x: x.across(across), y: y.upwards(up))
    if points.contains(where: { $0.range != nil }) { frame.inset = 14 }
    return frame
  }

  private func draw(_ band: Band, in frame: Frame, on canvas: inout Canvas) {
    var outline = SVGPath()
    for point in band.points {
      outline.line(frame.across(point.x), frame.up(point.range.upperBound))
    }
    for point in band.points.reversed() {
      outline.line(frame.across(point.x), frame.up(point.range.lowerBound))
    }
    if !band.points.isEmpty { outline.close() }
    canvas.path(outline, "area s0")
  }

  private func draw(_ limit: Limit, in frame: Frame, on canvas: inout Canvas) {
    switch limit {
    case .height(let name, let value):
      let height = frame.up(value)
      canvas.line(frame.left, height, frame.right, height, "limit")
      canvas.text(name, frame.left + 4, height - 5, "label")
    case .position(let name, let value):
      let position = frame.across(value)
      let isRight = position > (frame.left + frame.right) / 2
      canvas.line(position, frame.top, position, frame.bottom, "limit")
      canvas.text(
        name, position + (isRight ? -5 : 5), frame.top + 10, "label", isRight ? .end : .start)
    }
  }

  private func draw(
    _ line: Line, _ number: Int, shiftedBy shift: Double, in frame: Frame, on canvas: inout Canvas
  ) {
    let points = line.points.filter { $0.x.isFinite && $0.y.isFinite }
    var outline = SVGPath()
    var height = 0.0
    for (index, point) in points.enumerated() {
      let position = frame.across(point.x) + shift
      if line.connection == .stepped, index > 0 { outline.line(position, height) }
      height = frame.up(point.y)
      outline.line(position, height)
    }
    if line.connection != .none { canvas.path(outline, Series.patternedLine(number)) }
    guard points.count <= Self.mostDots, line.connection != .stepped || points.count == 1 else {
      return
    }
    for point in points {
      let position = frame.across(point.x) + shift
      let height = frame.up(point.y)
      let category = x.names.indices.first { Double($0) == point.x }.map { x.names[$0] }
      var text = "\(category ?? x.form.text(point.x)): \(y.form.text(point.y))"
      if let range = point.range, range.lowerBound < range.upperBound {
        let (low, high) = (range.lowerBound, range.upperBound)
        canvas.line(position, frame.up(low), position, frame.up(high), "whisker s\(number % 7)")
        text += " (\(y.form.text(low)) to \(y.form.text(high)))"
      }
      let name = lines.count > 1 ? "\(line.name), " : ""
      canvas.path(Series.dot(number, position, height), Series.fill(number), tip: name + text)
    }
  }
}
