import WitanText

package enum Alignment: Hashable, Sendable {
  case left
  case right
}

/// Text in aligned columns.
///
/// ```
/// replica  decided  state
/// 0             20  correct
/// ```
package struct TextTable: Sendable {
  package struct Column: Hashable, Sendable {
    /// If all titles are empty, no heading is printed.
    var title: String
    var alignment: Alignment

    package init(_ title: String, _ alignment: Alignment = .left) {
      self.title = title
      self.alignment = alignment
    }
  }

  package struct Cell: Hashable, Sendable, ExpressibleByStringInterpolation {
    /// Without control characters: the text may come from a file.
    let text: String
    var style: TextStyle?

    package init(_ text: String, _ style: TextStyle? = nil) {
      self.text = text.harmless
      self.style = style
    }

    package init(stringLiteral value: String) { self.init(value) }
  }

  var columns: [Column]
  /// The number of columns that identify a row. Each part of a table that is too wide has them.
  package var keys = 1
  /// The lines of the heading, if it is wrapped.
  var heading: [[Cell]]?
  /// Missing cells are empty.
  package private(set) var rows: [[Cell]] = []

  package init(_ columns: [Column]) { self.columns = columns }

  package mutating func append(_ cells: Cell...) { rows.append(cells) }
  package mutating func append(_ cells: [Cell]) { rows.append(cells) }

  func lines(_ palette: Palette = Palette(isColored: false), indent: Int = 0) -> [String] {
    let headings = heading ?? [columns.map { Cell($0.title, .strong) }]
    let all = columns.allSatisfy(\.title.isEmpty) ? rows : headings + rows
    let widths = columns.indices.map { column in
      all.map { column < $0.count ? $0[column].text.displayWidth : 0 }.max() ?? 0
    }
    let margin = String(repeating: " ", count: indent)
    return all.map { margin + line($0, widths, palette) }
  }

  private func line(_ row: [Cell], _ widths: [Int], _ palette: Palette) -> String {
    var line = ""
    // The spaces before the next text, so that no line ends with spaces.
    var gap = 0
    for (cell, (column, width)) in zip(row, zip(columns, widths)) {
      let padding = max(0, width - cell.text.displayWidth)
      let before = column.alignment == .right ? padding : 0
      if !cell.text.isEmpty {
        line += String(repeating: " ", count: gap + before) + palette.paint(cell.text, cell.style)
        gap = 2 + padding - before
      } else {
        gap += 2 + width
      }
    }
    return line
  }
}
