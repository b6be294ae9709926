import WitanText

/// A chart as a value: its data determine the drawing.
///
/// ```swift
/// let chart = LineChart(
///   title: "Finality", x: Axis("block"), y: Axis("ms"),
///   lines: [.init(name: "four replicas", points: [.init(x: 1, y: 31), .init(x: 2, y: 29)])])
/// page.append(.chart(chart))
/// ```
package protocol Chart: Sendable {
  var title: String { get }
  /// A note below the title; may be empty.
  var note: String { get }
  /// The legend; empty for a single series.
  var key: [KeyEntry] { get }
  /// Width and height. Two charts with a width of 480 fit side by side; 960 is the full width.
  var size: (width: Double, height: Double) { get }
  /// `data-` attributes for the page's script.
  var data: [(name: String, value: String)] { get }
  /// Draws the plot without title, note and legend.
  func draw(on canvas: inout Canvas)
}

/// An entry of the legend.
package struct KeyEntry: Hashable, Sendable {
  package enum Sign: Hashable, Sendable {
    /// A line of a ``LineChart``.
    case line(Int)
    case area(String)
    /// A colour ramp: the prefix of its styles and their number.
    case shades(String, Int)
  }

  package let sign: Sign
  package let meaning: String

  package init(_ sign: Sign, _ meaning: String) {
    self.sign = sign
    self.meaning = meaning
  }
}

extension Chart {
  package var note: String { "" }
  package var key: [KeyEntry] { [] }
  package var size: (width: Double, height: Double) { (480, 260) }
  package var data: [(name: String, value: String)] { [] }

  package var svg: String {
    var canvas = Canvas()
    draw(on: &canvas)
    let (width, height) = (Canvas.number(size.width), Canvas.number(size.height))
    let data = data.map { " data-\($0.name)=\"\($0.value.markup)\"" }.joined()
    return
      "<svg viewBox=\"0 0 \(width) \(height)\" role=\"img\" aria-label=\"\(title.markup)\"\(data)>"
      + canvas.markup + "</svg>"
  }

  /// An SVG file with the title, the legend and the styles.
  package var image: String {
    var canvas = Canvas()
    draw(on: &canvas)
    canvas.text(title, 8, -12, "strong")
    let signs = key.enumerated().map { index, entry in
      canvas.text(entry.meaning, size.width + 48, 41 + 22 * Double(index))
      return "<svg x=\"\(size.width)\" y=\"\(30 + 22 * index)\" height=\"14\">\(entry.svg)</svg>"
    }
    return """
      <svg xmlns="http://www.w3.org/2000/svg" viewBox="0 -32 \(size.width + 180) \(size.height + 36)" \
      width="\(size.width + 180)" style="background:var(--paper)"><style>\(HTMLDocument.asset("charts.css").markup)</style>\(canvas.markup)\(signs.joined())</svg>

      """
  }

  /// The chart with its caption and legend.
  package var figure: String {
    let note = note.isEmpty ? "" : "<p>\(self.note.markup)</p>"
    let entries = key.map { "<li>\($0.svg)\($0.meaning.markup)</li>" }.joined()
    return "<figure class=\"\(size.width > 480 ? "wide" : "narrow")\">"
      + "<figcaption><h3>\(title.capitalised.markup)</h3>\(note)</figcaption>"
      + (entries.isEmpty ? "" : "<ul class=\"key\">\(entries)</ul>")
      + "<div class=\"plot\">\(svg)</div></figure>"
  }
}

extension KeyEntry {
  fileprivate var svg: String {
    var canvas = Canvas()
    var width = 24
    switch sign {
    case .line(let number):
      width = 40
      canvas.line(1, 7, 39, 7, Series.patternedLine(number))
      canvas.path(Series.dot(number, 20, 7), Series.fill(number))
    case .area(let style):
      width = 14
      canvas.box(1, 1, 12, 12, style)
    case .shades(let letter, let count):
      width = 14 * count
      for shade in 0..<count { canvas.box(14 * Double(shade), 1, 14, 12, "\(letter)\(shade)") }
    }
    return "<svg viewBox=\"0 0 \(width) 14\" width=\"\(width)\" aria-hidden=\"true\">"
      + canvas.markup + "</svg>"
  }
}

/// Styles of data series. They differ in colour and, for readers who can't distinguish colours, in
/// the shape of markers.
enum Series {
  private static let colors = 7

  /// Lines that run together for a while show through each other's gaps.
  static func patternedLine(_ number: Int) -> String { "line s\(number % colors) d\(number % 5)" }

  static func fill(_ number: Int) -> String { "fill s\(number % colors)" }

  /// The marker at a point.
  static func dot(_ number: Int, _ x: Double, _ y: Double, radius r: Double = 3.5) -> SVGPath {
    var outline = SVGPath()
    let corners: [(Double, Double)]
    switch number % 8 {
    case 0:
      corners = [
        (-0.4, -1), (0.4, -1), (1, -0.4), (1, 0.4), (0.4, 1), (-0.4, 1), (-1, 0.4), (-1, -0.4),
      ]
    case 1: corners = [(-0.9, -0.9), (0.9, -0.9), (0.9, 0.9), (-0.9, 0.9)]
    case 2: corners = [(0, -1.15), (1.1, 0.85), (-1.1, 0.85)]
    case 3: corners = [(0, -1.25), (1.25, 0), (0, 1.25), (-1.25, 0)]
    case 4: corners = [(0, 1.15), (1.1, -0.85), (-1.1, -0.85)]
    case 5: corners = [(-1.3, -0.5), (1.3, -0.5), (1.3, 0.5), (-1.3, 0.5)]
    case 6: corners = [(-0.5, -1.3), (0.5, -1.3), (0.5, 1.3), (-0.5, 1.3)]
    default:
      corners = [
        (-1.2, -1.2), (0, -0.5), (1.2, -1.2), (0.5, 0), (1.2, 1.2), (0, 0.5), (-1.2, 1.2),
        (-0.5, 0),
      ]
    }
    for (dx, dy) in corners { outline.line(x + r * dx, y + r * dy) }
    outline.close()
    return outline
  }
}
