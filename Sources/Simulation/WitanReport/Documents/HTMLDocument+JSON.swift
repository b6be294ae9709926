import WitanText

/// The parts of a page as data, for the dashboard. Only a chart is markup, and its texts are
/// escaped.
extension HTMLDocument.Block {
  package var json: JSON {
    switch self {
    case .heading(let text): ["heading": .string(text)]
    case .text(let text): ["text": .string(text)]
    case .warning(let text): ["warning": .string(text)]
    case .code(let text): ["code": .string(text)]
    case .figures(let figures):
      ["figures": .list(figures) { ["value": .string($0.value), "meaning": .string($0.meaning)] }]
    case .chart(let chart): ["chart": .string(chart.figure)]
    case .timeline(let data): ["timeline": data.json]
    case .table(let table):
      ["columns": .strings(table.columns), "rows": .list(table.rows) { .list($0, \.json) }]
    }
  }
}

extension DataTable.Cell {
  fileprivate var json: JSON {
    guard let value else { return .string(text) }
    return ["text": .string(text), "value": .number(value), "warning": .bool(isWarning)]
  }
}
