/// An SVG drawing whose classes are styled by `charts.css`.
///
/// Coordinates are written with one decimal digit and computed from integers, so that the same
/// data gives the same bytes on every machine.
package struct Canvas: Sendable {
  /// The horizontal alignment of a text.
  package enum Anchor: String, Sendable {
    case start
    case middle
    case end
  }

  package private(set) var markup = ""

  /// A coordinate or a length.
  static func number(_ value: Double) -> String {
    value.magnitude < 1e9 ? number(tenths: Int((value * 10).rounded())) : "0"
  }

  static func number(tenths: Int) -> String {
    let (whole, rest) = tenths.magnitude.quotientAndRemainder(dividingBy: 10)
    return (tenths < 0 ? "-" : "") + "\(whole)" + (rest == 0 ? "" : ".\(rest)")
  }

  /// A tooltip.
  private static func tip(_ text: String) -> String {
    text.isEmpty ? "" : "<title>\(text.markup)</title>"
  }

  package mutating func path(_ outline: SVGPath, _ style: String, tip: String = "") {
    guard !outline.data.isEmpty else { return }
    let tip = Self.tip(tip)
    markup += "<path class=\"\(style)\" d=\"\(outline.data)\""
    markup += tip.isEmpty ? "/>" : ">\(tip)</path>"
  }

  package mutating func line(
    _ x1: Double, _ y1: Double, _ x2: Double, _ y2: Double, _ style: String, tip: String = ""
  ) {
    var outline = SVGPath()
    outline.move(x1, y1)
    outline.line(x2, y2)
    path(outline, style, tip: tip)
  }

  package mutating func box(
    _ x: Double, _ y: Double, _ width: Double, _ height: Double, _ style: String, tip: String = ""
  ) {
    let numbers = [x, y, width, height].map(Self.number)
    markup += "<rect class=\"\(style)\" x=\"\(numbers[0])\" y=\"\(numbers[1])\""
    markup += " width=\"\(numbers[2])\" height=\"\(numbers[3])\">\(Self.tip(tip))</rect>"
  }

  package mutating func dot(
    _ x: Double, _ y: Double, radius: Double, _ style: String, tip: String = ""
  ) {
    let numbers = [x, y, radius].map(Self.number)
    markup += "<circle class=\"\(style)\" cx=\"\(numbers[0])\" cy=\"\(numbers[1])\""
    markup += " r=\"\(numbers[2])\">\(Self.tip(tip))</circle>"
  }

  package mutating func text(
    _ text: String, _ x: Double, _ y: Double, _ style: String = "label", _ anchor: Anchor = .start
  ) {
    markup += "<text class=\"\(style)\" x=\"\(Self.number(x))\" y=\"\(Self.number(y))\""
    markup += anchor == .start ? ">" : " text-anchor=\"\(anchor.rawValue)\">"
    markup += "\(text.markup)</text>"
  }

  /// An estimate, since no font is available to measure the text.
  static func width(of text: String) -> Double { Double(text.count) * 6.4 }
}

/// An SVG path.
package struct SVGPath: Sendable {
  /// The path's `d` attribute.
  package private(set) var data = ""
  /// The current point, in tenths. Relative coordinates are shorter.
  private var position = (x: 0, y: 0)
  /// The start of the present subpath.
  private var start = (x: 0, y: 0)

  private mutating func step(_ letter: String, _ x: Double, _ y: Double) {
    guard x.magnitude < 1e9, y.magnitude < 1e9 else { return }
    let next = (x: Int((x * 10).rounded()), y: Int((y * 10).rounded()))
    let dx = Canvas.number(tenths: next.x - position.x)
    let dy = Canvas.number(tenths: next.y - position.y)
    data += letter + dx + (dy.hasPrefix("-") ? "" : " ") + dy
    position = next
  }

  package mutating func move(_ x: Double, _ y: Double) {
    step("m", x, y)
    start = position
  }

  package mutating func line(_ x: Double, _ y: Double) {
    data.isEmpty ? move(x, y) : step("l", x, y)
  }

  /// Draws a rectangle and returns to its corner.
  package mutating func box(_ x: Double, _ y: Double, _ width: Double, _ height: Double) {
    move(x, y)
    let (w, h) = (Canvas.number(width), Canvas.number(height))
    data += "h\(w)v\(h)h-\(w)z"
  }

  package mutating func close() {
    data += "z"
    position = start
  }
}
