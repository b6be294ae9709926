import WitanText

/// The header of an SQLite file.
struct DatabaseHeader {
  let isOfEvents: Bool
  /// The size of all complete pages.
  let wholeBytes: Int
  /// Whether the file has fewer pages than its header states.
  let isCutShort: Bool

  init(_ path: String) throws(Diagnostic) {
    let (bytes, size) = try SQLite.peek(at: path, count: 72)
    func number(_ place: Range<Int>) -> Int { bytes[place].reduce(0) { $0 << 8 | Int($1) } }
    isOfEvents =
      bytes.starts(with: "SQLite format 3\0".utf8)
      && number(68..<72) == Int(EventSchema.applicationID)
    let pageSize = number(16..<18) == 1 ? 1 << 16 : max(512, number(16..<18))
    wholeBytes = size - size % pageSize
    // While the database is written to, the file has more pages than its header states.
    isCutShort = number(28..<32) * pageSize > size
  }
}
