/// A table that is too wide wraps its heading, then the text of its last column, and is finally
/// split into tables with fewer columns. No cell is dropped.
extension TextTable {
  /// The width for tables with many figures if there is no terminal.
  package static let readableWidth = 120
  /// Text isn't wrapped to fewer columns.
  private static let narrowest = 20

  func fitted(to width: Int) -> [TextTable] {
    guard width < 10_000 else { return [self] }
    let cells = columns.indices.map { column in
      rows.map { column < $0.count ? $0[column].text.displayWidth : 0 }.max() ?? 0
    }
    let natural = zip(cells, columns).map { max($0, $1.title.displayWidth) }
    guard natural.reduce(-2, { $0 + $1 + 2 }) > width else { return [self] }
    // Titles take three lines or so.
    let narrow = zip(cells, columns).map { cell, column in
      let lines = column.title.wrapped(to: max(cell, column.title.displayWidth / 2))
      return max(cell, lines.map(\.displayWidth).max() ?? 0)
    }
    func span(_ part: [Int]) -> Int {
      guard let last = part.last else { return 0 }
      let isText = columns[last].alignment == .left
      return part.dropLast().reduce(0) { $0 + narrow[$1] + 2 }
        + (isText ? min(narrow[last], Self.narrowest) : narrow[last])
    }
    let keys = Array(columns.indices.prefix(keys))
    var parts = [keys]
    for group in groups {
      let last = parts[parts.count - 1]
      // A list of events can't be read in parts.
      if last.count > keys.count, span(last + group) > width, !columns[group[0]].title.isEmpty {
        parts.append(keys + group)
      } else {
        parts[parts.count - 1] += group
      }
    }
    return parts.map { part(of: $0, widths: $0.map { narrow[$0] }, within: width) }
  }

  /// The columns after the keys. One without a title stays with the one before it.
  private var groups: [[Int]] {
    columns.indices.dropFirst(keys).reduce(into: []) { groups, column in
      if columns[column].title.isEmpty, !groups.isEmpty {
        groups[groups.count - 1].append(column)
      } else {
        groups.append([column])
      }
    }
  }

  private func part(of indices: [Int], widths: [Int], within width: Int) -> TextTable {
    var table = TextTable(indices.map { columns[$0] })
    let titles = zip(table.columns, widths).map { $0.title.wrapped(to: $1) }
    let height = titles.map(\.count).max() ?? 1
    table.heading = (0..<height).map { line in
      titles.map { line < height - $0.count ? "" : Cell($0[line - height + $0.count], .strong) }
    }
    let room = max(Self.narrowest, widths.dropLast().reduce(width) { $0 - $1 - 2 })
    for row in rows {
      let cells = indices.map { $0 < row.count ? row[$0] : "" }
      guard let last = cells.last, cells.contains(where: { !$0.text.isEmpty }) else { continue }
      let lines = last.text.displayWidth > room ? last.text.broken(at: room) : [last.text]
      table.append(cells.dropLast() + [Cell(lines[0], last.style)])
      for line in lines.dropFirst() {
        table.append(cells.dropLast().map { _ in "" } + [Cell(line, last.style)])
      }
    }
    return table
  }
}

extension String {
  /// Lines of at most `width` columns. Longer words are broken too.
  fileprivate func broken(at width: Int) -> [String] {
    wrapped(to: width).flatMap { line in
      line.reduce(into: [""]) { parts, character in
        if parts[parts.count - 1].displayWidth + character.displayWidth > width { parts.append("") }
        parts[parts.count - 1].append(character)
      }
    }
  }
}
