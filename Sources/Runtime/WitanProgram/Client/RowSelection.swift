import Witan
import WitanService
import WitanText

/// The options of a `RowQuery`. A key is given as one word for each of its parts.
struct RowSelection: Sendable {
  /// The name of the table, and the first parts of the key or of the indexed field.
  var words: [String] = []
  var index: String?
  var prefix: String?
  var start: String?
  var end: String?
  var isReversed = false
  var cursor: RowCursor?
  var count: Int?

  static let parameters: [Parameter<Self>] = [
    .option(
      "index", \.index, .text("NAME"),
      "look rows up by this index: WORDs then match the indexed field instead of the key"),
    .option(
      "prefix", \.prefix, .text("TEXT"),
      "only rows whose next key part (after the WORDs) starts with this string or bytes"),
    .option("from", \.start, .text("PART"), "only rows whose next key part is at least this"),
    .option("below", \.end, .text("PART"), "only rows whose next key part is less than this"),
    .flag("reverse", \.isReversed, "begin with the last row"),
    .option(
      "after", \.cursor, .cursor(like: "616200"),
      "continue after the cursor that an earlier list printed"),
    .option("count", \.count, .integer(1...Int.max), "maximum number of rows"),
  ]

  /// With `isOneRow`, the words must be a whole key.
  func resolve(in application: any NodeApplication.Type, isOneRow: Bool = false) throws -> (
    table: TableView, range: RowRange
  ) {
    let table = try TableView(
      named: application.isPlainText ? application.tables[0].name : words.first, in: application)
    let given = application.isPlainText ? words[...] : words.dropFirst()
    let isBounded = prefix ?? start ?? end != nil
    guard
      !application.isPlainText
        || given.count + (isBounded ? 1 : 0) <= 1 && !(isOneRow && given.isEmpty)
    else {
      throw WitanError(
        "a key is one word", remedy: "leave out the table's name, and quote a key with spaces")
    }
    let query = RowQuery(
      parts: Array(given), index: index, prefix: prefix, start: start, end: end,
      isReversed: isReversed, cursor: cursor)
    return (table, try query.range(in: table.layout, isOneRow: isOneRow, encoding: table.bytes))
  }
}
