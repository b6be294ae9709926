import Witan

/// Splits a stream of bytes into frames. Each is preceded by its length as a 32-bit little-endian
/// number.
struct FrameReader {
  /// The maximum length of a frame. Memory grows only with the bytes that have arrived.
  var limit: Int
  private var buffer: [UInt8] = []
  private var start = 0

  init(limit: Int) { self.limit = limit }

  mutating func append(_ bytes: UnsafeRawBufferPointer) { buffer.append(contentsOf: bytes) }

  var bytes: Int { buffer.count }

  /// The next complete frame, or nil.
  mutating func next() throws(ConnectionFailure) -> [UInt8]? {
    let available = buffer.count - start
    guard available >= 4 else {
      if start > 0 { compact() }
      return nil
    }
    let length = buffer.withUnsafeBytes {
      Int(UInt32(littleEndian: $0.loadUnaligned(fromByteOffset: start, as: UInt32.self)))
    }
    guard length <= limit else {
      throw ConnectionFailure("a frame of \(length) bytes exceeds the limit of \(limit)")
    }
    guard available >= 4 + length else {
      if start > 0 { compact() }
      return nil
    }
    let frame = Array(buffer[start + 4..<start + 4 + length])
    start += 4 + length
    return frame
  }

  private mutating func compact() {
    // An idle connection must not keep the memory of its largest frame.
    if buffer.capacity > 32 << 10 {
      buffer = Array(buffer[start...])
    } else {
      buffer.removeFirst(start)
    }
    start = 0
  }
}

/// Frames that wait to be sent, bounded in bytes.
struct FrameQueue {
  var limit: Int
  private var frames: [[UInt8]] = []
  private var first = 0
  /// The number of bytes of the first frame, with its length, that were already taken.
  private var taken = 0
  private(set) var bytes = 0

  init(limit: Int) { self.limit = limit }

  var isEmpty: Bool { bytes == 0 }

  /// Adds a frame, and drops the oldest ones if there are too many bytes. Returns the number of
  /// dropped frames.
  mutating func append(_ frame: [UInt8]) -> Int {
    frames.append(frame)
    bytes += 4 + frame.count
    var dropped = 0
    // A frame that is partially sent, and the new one, stay.
    while bytes > limit, frames.count - first > (taken > 0 ? 2 : 1) {
      let victim = taken > 0 ? first + 1 : first
      bytes -= 4 + frames[victim].count
      if taken > 0 { frames[victim] = frames[first] }
      frames[first] = []
      first += 1
      dropped += 1
    }
    compact()
    return dropped
  }

  /// Moves up to `count` bytes of frames and their lengths to a buffer.
  mutating func take(_ count: Int, into buffer: inout [UInt8]) {
    var room = count
    while room > 0, first < frames.count {
      let frame = frames[first]
      if taken < 4 {
        // The length is never split.
        guard room >= 4 else { break }
        withUnsafeBytes(of: UInt32(frame.count).littleEndian) { buffer.append(contentsOf: $0) }
        taken = 4
        room = room - 4
      }
      let part = min(room, frame.count + 4 - taken)
      buffer.append(contentsOf: frame[taken - 4..<taken - 4 + part])
      taken += part
      room -= part
      guard taken == frame.count + 4 else { break }
      bytes -= taken
      taken = 0
      frames[first] = []
      first += 1
    }
    compact()
  }

  private mutating func compact() {
    if first == frames.count {
      frames.removeAll(keepingCapacity: true)
      first = 0
    } else if first > 1_024, 2 * first > frames.count {
      frames.removeFirst(first)
      first = 0
    }
  }
}
