import CWitanSystem
import WitanEvents
import WitanProgram
import WitanSystem
import WitanText

/// A file of lines that is read once, and then appended to.
final class LineFile {
  private let descriptor: Int32
  private let path: String
  private let isWritable: Bool
  private let sink: DescriptorSink

  /// Creates the file if it is writable and doesn't exist.
  init(_ path: String, isWritable: Bool) throws {
    self.path = path
    self.isWritable = isWritable
    descriptor = witan_open(
      path, (isWritable ? WITAN_O_RDWR | WITAN_O_CREAT : WITAN_O_RDONLY), 0o666)
    sink = DescriptorSink(descriptor, named: path.quotedPath)
    guard descriptor >= 0 else { throw WitanError(path, cannot: "open", code: witan_errno()) }
    guard !isWritable || Descriptor.claim(descriptor) else { throw WitanError(busy: path) }
  }

  deinit {
    guard descriptor >= 0 else { return }
    Descriptor.release(descriptor)
    witan_close(descriptor)
  }

  /// Reads all complete lines, numbered from one. `take` returns false for a damaged line.
  ///
  /// A crash can leave an incomplete last line, which is removed from a writable file. Only a first
  /// line is kept and completed.
  func read(_ take: (Int, String) throws -> Bool) throws {
    var buffer: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 1 << 18)
    var number = 0
    var offset = 0
    while true {
      let count = piece.withUnsafeMutableBytes { witan_read(descriptor, $0.baseAddress, $0.count) }
      guard count != 0 else { break }
      guard count > 0 else {
        if witan_errno() == WITAN_EINTR { continue }
        throw WitanError(path, cannot: "read", code: witan_errno())
      }
      buffer += piece[..<count]
      var start = 0
      while let end = buffer[start...].firstIndex(of: UInt8(ascii: "\n")) {
        number += 1
        guard try take(number, String(decoding: buffer[start..<end], as: UTF8.self)) else {
          // This isn't the result of a crash, and the lines after it may be intact.
          throw WitanError(
            "the line is damaged", remedy: "correct it, or remove it and all lines after it",
            at: WitanError.Location(file: path, line: number))
        }
        offset += end + 1 - start
        start = end + 1
      }
      buffer.removeFirst(start)
    }
    let isFirstIncomplete = number == 0 && !buffer.isEmpty
    if isFirstIncomplete {
      _ = try take(1, String(decoding: buffer, as: UTF8.self))
      offset = buffer.count
    }
    guard isWritable else { return }
    guard witan_truncate(descriptor, offset) == 0 else {
      throw WitanError(path, cannot: "write", code: witan_errno())
    }
    if isFirstIncomplete { try append("") }
  }

  /// The first failed write, after which nothing is written.
  var loss: WitanError? { sink.failure }

  /// Appends a line, and flushes.
  func append(_ line: String) throws {
    sink.write(line + "\n")
    sink.flush()
    if let loss { throw loss }
  }
}
