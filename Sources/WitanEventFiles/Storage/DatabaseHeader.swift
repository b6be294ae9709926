import WitanEvents
import WitanText
import Glibc

/// The header of an SQLite file, read without SQLite.
struct DatabaseHeader {
  let isOfEvents: Bool
  /// The size of all complete pages.
  let wholeBytes: Int
  /// Whether the file has fewer pages than its header states.
  let isCutShort: Bool

  init(_ path: String) throws(Diagnostic) {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw Diagnostic(path, cannot: "open", code: errno) }
    defer { close(descriptor) }
    var bytes = [UInt8](repeating: 0, count: 72)
    let count = bytes.withUnsafeMutableBytes { pread(descriptor, $0.baseAddress, $0.count, 0) }
    let size = Int(lseek(descriptor, 0, SEEK_END))
    guard count >= 0, size >= 0 else { throw Diagnostic(path, cannot: "read", code: errno) }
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
