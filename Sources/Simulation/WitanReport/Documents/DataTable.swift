import WitanText

/// A table that readers can sort by column.
package struct DataTable: Sendable {
  package struct Cell: Sendable, ExpressibleByStringInterpolation {
    package var text: String
    /// The sort key; nil to sort by text.
    package var value: Double?
    /// The length of a bar behind the text, from 0 to 1.
    package var share: Double?
    package var isWarning = false

    package init(_ text: String, value: Double? = nil, share: Double? = nil) {
      self.text = text
      self.value = value
      self.share = share
    }

    package init(stringLiteral text: String) { self.init(text) }

    package static func number(_ value: Double?, as form: NumberForm = .plain) -> Cell {
      value.map { Cell(form.text($0), value: $0) } ?? Cell("–", value: -.infinity)
    }

    package static func count(_ value: some BinaryInteger) -> Cell {
      Cell(Human.count(value), value: Double(value))
    }
  }

  package var columns: [String]
  package private(set) var rows: [[Cell]] = []

  package init(_ columns: [String]) { self.columns = columns }

  package mutating func append(_ cells: [Cell]) { rows.append(cells) }

  package var html: String {
    let isNumber = columns.indices.map { column in
      !rows.isEmpty && rows.allSatisfy { $0.indices.contains(column) && $0[column].value != nil }
    }
    let heads = columns.enumerated().map { index, title in
      "<th scope=\"col\"\(isNumber[index] ? " class=\"n\"" : "")><button>\(title.capitalised.markup)</button></th>"
    }
    let lines = rows.map { row in
      let cells = row.enumerated().map { index, cell in
        html(cell, isNumber: isNumber.indices.contains(index) && isNumber[index])
      }
      return "<tr>\(cells.joined())</tr>\n"
    }
    return "<div class=\"table\"><table><thead><tr>\(heads.joined())</tr></thead>"
      + "<tbody>\n\(lines.joined())</tbody></table></div>"
      + (rows.count > 14
        ? "<p class=\"rows\">\(Human.count(rows.count)) rows; the table scrolls.</p>" : "")
  }

  private func html(_ cell: Cell, isNumber: Bool) -> String {
    var attributes = isNumber ? " class=\"n\"" : ""
    if let value = cell.value, value.shortDescription != cell.text {
      attributes += " data-v=\"\(value.isFinite ? value.shortDescription : "-1e99")\""
    }
    if let share = cell.share {
      attributes += " style=\"--bar:\(Canvas.number(100 * min(max(share, 0), 1)))%\""
    }
    let text = cell.isWarning ? "<b class=\"warning\">\(cell.text.markup)</b>" : cell.text.markup
    return "<td\(attributes)>\(text)</td>"
  }
}
