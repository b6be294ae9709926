import Foundation

/// A file descriptor with blocking reads and writes. Timeouts are in milliseconds, -1 for none.
struct Descriptor: Sendable {
  let number: Int32

  /// Writes all bytes. Returns false if the other end is closed.
  @discardableResult
  func send(_ bytes: some Collection<UInt8>) -> Bool {
    var left = Array(bytes)[...]
    while !left.isEmpty {
      let count = left.withUnsafeBytes { write(number, $0.baseAddress, $0.count) }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return false }
      left = left.dropFirst(count)
    }
    return true
  }

  /// Appends available bytes. Returns false at the end or after the timeout.
  func receive(into buffer: inout [UInt8], timeLimit: Int32 = -1) -> Bool {
    guard isReady(timeLimit) else { return false }
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    let count = chunk.withUnsafeMutableBytes { read(number, $0.baseAddress, $0.count) }
    guard count > 0 else { return false }
    buffer += chunk[..<count]
    return true
  }

  /// Reads one byte. Returns false at the end or after the timeout.
  func readByte(timeLimit: Int32 = -1) -> Bool {
    guard isReady(timeLimit) else { return false }
    var byte: UInt8 = 0
    return read(number, &byte, 1) == 1
  }

  private func isReady(_ timeLimit: Int32) -> Bool {
    var interest = pollfd(fd: number, events: Int16(POLLIN), revents: 0)
    while true {
      let ready = poll(&interest, 1, timeLimit)
      if ready >= 0 || errno != EINTR { return ready > 0 }
    }
  }

  /// The next line without its newline; nil at the end or after the timeout.
  func line(from buffer: inout [UInt8], timeLimit: Int32 = -1) -> [UInt8]? {
    while true {
      if let end = buffer.firstIndex(of: UInt8(ascii: "\n")) {
        let line = Array(buffer[..<end])
        buffer.removeFirst(end + 1)
        return line
      }
      guard receive(into: &buffer, timeLimit: timeLimit) else { return nil }
    }
  }
}
