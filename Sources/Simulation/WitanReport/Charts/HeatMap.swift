import WitanText

/// A heat map. Values are printed in the cells if there is room, and otherwise shown as tooltips.
package struct HeatMap: Chart {
  package enum Colors: Hashable, Sendable {
    /// A sequential ramp.
    case ramp
    /// A diverging ramp from 0 to 1.
    case verdict

    fileprivate var style: String { self == .ramp ? "q" : "v" }
  }

  package var title: String
  package var note: String
  /// The titles of both axes.
  package var axes: (rows: String, columns: String)
  package var rows: [String]
  package var columns: [String]
  /// By row; nil for empty cells.
  package var values: [Double?]
  package var form: NumberForm
  package var colors: Colors

  package init(
    title: String, note: String = "", axes: (rows: String, columns: String), rows: [String],
    columns: [String], values: [Double?], as form: NumberForm = .plain, colors: Colors = .ramp
  ) {
    precondition(values.count == rows.count * columns.count, "a cell for each row and column")
    self.title = title
    self.note = note
    self.axes = axes
    self.rows = rows
    self.columns = columns
    self.values = values
    self.form = form
    self.colors = colors
  }

  private static let shades = 7

  /// The values at both ends of the ramp.
  private var range: ClosedRange<Double> {
    let known = values.compactMap { $0 }.filter(\.isFinite)
    let (low, high) = (known.min() ?? 0, known.max() ?? 1)
    return colors == .verdict ? 0...1 : low...max(low, high)
  }

  package var key: [KeyEntry] {
    if colors == .verdict, values.allSatisfy({ $0 == nil || $0 == 0 || $0 == 1 }) {
      return [KeyEntry(.area("v\(Self.shades - 1)"), "yes"), KeyEntry(.area("v0"), "no")]
    }
    let (low, high) = (form.text(range.lowerBound), form.text(range.upperBound))
    return [KeyEntry(.shades(colors.style, Self.shades), "\(low) to \(high)")]
  }

  private var cell: (width: Double, height: Double) {
    let width = (960 - left - 8) / Double(max(1, columns.count))
    let height = 320 / Double(max(1, rows.count))
    return (
      min(width, max(70, 10 + (columns.map(Canvas.width(of:)).max() ?? 0))), min(max(height, 4), 26)
    )
  }

  private var left: Double { 14 + (rows.map(Canvas.width(of:)).max() ?? 0) }
  private static let top = 20.0

  package var size: (width: Double, height: Double) {
    let width = left + cell.width * Double(columns.count) + 8
    let height = Self.top + cell.height * Double(rows.count) + 36
    return (width <= 480 ? 480 : 960, height)
  }

  private var hasTexts: Bool {
    let longest = values.map { $0.map(form.text) ?? "" }.map(Canvas.width(of:)).max() ?? 0
    return cell.height >= 14 && cell.width >= longest + 4
  }

  package func draw(on canvas: inout Canvas) {
    // Computed once: each of these iterates over all cells.
    let left = left
    let cell = cell
    let range = range
    let gap = min(cell.width, cell.height) >= 6 ? 1.0 : 0
    var outlines = [SVGPath](repeating: SVGPath(), count: Self.shades)
    for (index, value) in values.enumerated() {
      guard let value, value.isFinite else { continue }
      let (row, column) = index.quotientAndRemainder(dividingBy: columns.count)
      outlines[Self.shade(of: value, in: range)].box(
        left + cell.width * Double(column), Self.top + cell.height * Double(row),
        cell.width - gap, cell.height - gap)
    }
    for (shade, outline) in outlines.enumerated() {
      canvas.path(outline, "\(colors.style)\(shade)")
    }
    drawTitles(on: &canvas)
    guard hasTexts else { return }
    for (index, value) in values.enumerated() {
      guard let value, value.isFinite else { continue }
      let (row, column) = index.quotientAndRemainder(dividingBy: columns.count)
      let style = "on \(colors.style)\(Self.shade(of: value, in: range))"
      canvas.text(
        form.text(value), left + cell.width * (Double(column) + 0.5),
        Self.top + cell.height * (Double(row) + 0.5) + 4, style, .middle)
    }
  }

  private static func shade(of value: Double, in range: ClosedRange<Double>) -> Int {
    let span = range.upperBound - range.lowerBound
    guard span > 0 else { return shades - 1 }
    let share = (value - range.lowerBound) / span
    // Zero and one have colours of their own.
    return min(shades - 1, Int(share * Double(shades - 1) + 0.5))
  }

  private func drawTitles(on canvas: inout Canvas) {
    let left = left
    let cell = cell
    let bottom = Self.top + cell.height * Double(rows.count)
    canvas.text(axes.rows, 2, 12, "title")
    canvas.text(
      axes.columns, left + cell.width * Double(columns.count), bottom + 32, "title", .end)
    let every = Int((12 / cell.height).rounded(.up))
    for (row, name) in rows.enumerated() where row % every == 0 {
      canvas.text(
        name, left - 6, Self.top + cell.height * (Double(row) + 0.5) + 4, "label", .end)
    }
    var free = -Double.infinity
    for (column, name) in columns.enumerated() {
      let index = left + cell.width * (Double(column) + 0.5)
      let half = Canvas.width(of: name) / 2
      guard index - half > free else { continue }
      canvas.text(name, index, bottom + 16, "label", .middle)
      free = index + half + 8
    }
  }

  /// Data for tooltips: the position of the cells, and a letter for each value in ninetieths of
  /// the range.
  package var data: [(name: String, value: String)] {
    guard !hasTexts else { return [] }
    let low = range.lowerBound
    let span = range.upperBound - range.lowerBound
    var letters = ""
    for value in values {
      guard let value, value.isFinite else {
        letters += " "
        continue
      }
      let share = span > 0 ? (value - low) / span : 1
      letters.unicodeScalars.append(Unicode.Scalar(UInt8(35 + Int(share * 90 + 0.5))))
    }
    let lengths = [left, Self.top, cell.width, cell.height].map(Canvas.number)
    return [
      ("heat", lengths.joined(separator: " ")), ("cells", letters),
      ("rows", rows.joined(separator: "|")), ("columns", columns.joined(separator: "|")),
      ("range", "\(low.shortDescription) \(range.upperBound.shortDescription) \(form)"),
    ]
  }
}
