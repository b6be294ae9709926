import WitanEvents
import WitanText
import Glibc

/// Reads a file line by line. The file may still be written to.
final class LineReader {
  private(set) var number = 0
  private let path: String
  private let descriptor: Int32
  /// Unread bytes are between `start` and `end`.
  private let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 18, alignment: 16)
  private var start = 0
  private var end = 0

  /// Events are shorter. A longer line isn't one, so the reader doesn't wait for its end.
  private static let limit = 1 << 16

  init(_ path: String) throws(Diagnostic) {
    self.path = path
    descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw Diagnostic(path, cannot: "open", code: errno) }
  }

  deinit {
    if descriptor >= 0 { close(descriptor) }
    buffer.deallocate()
  }

  /// Reads more bytes after all complete lines were taken; returns false at the present end of the
  /// file.
  func fill() throws(Diagnostic) -> Bool {
    guard end - start <= Self.limit else {
      throw Diagnostic(
        path, line: number + 1, problem: "the line is longer than any event",
        remedy: "give one event per line"
      )
    }
    buffer.copyMemory(from: UnsafeRawBufferPointer(rebasing: buffer[start..<end]))
    (start, end) = (0, end - start)
    while true {
      let count = read(descriptor, buffer.baseAddress.map { $0 + end }, buffer.count - end)
      if count < 0, errno == EINTR { continue }
      guard count >= 0 else { throw Diagnostic(path, cannot: "read", code: errno) }
      end += count
      return count > 0
    }
  }

  /// The next complete line without its terminator, valid until the next call of `fill`.
  func next() -> UnsafeRawBufferPointer? {
    guard let base = buffer.baseAddress, let found = memchr(base + start, 0x0A, end - start) else {
      return nil
    }
    let next = UnsafeRawPointer(found) - UnsafeRawPointer(base) + 1
    defer { start = next }
    number += 1
    let isReturned = next - 1 > start && buffer[next - 2] == 0x0D
    return UnsafeRawBufferPointer(rebasing: buffer[start..<(isReturned ? next - 2 : next - 1)])
  }

  /// The bytes after the last complete line.
  var rest: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: buffer[start..<end]) }

  func takeRest() {
    number += 1
    start = end
  }
}
