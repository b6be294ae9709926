import Witan

/// Splits a stream of bytes into frames. Each is preceded by its length as a 32-bit little-endian
/// number.
struct FrameReader {
  /// The maximum length of a frame. Memory grows only with the bytes that have arrived.
  var limit: Int
  /// Longer frames are skipped, and take no memory.
  var keptLength = Int.max
  private var buffer: [UInt8] = []
  private var start = 0
  /// The number of bytes that a skipped frame still has.
  private var skipped = 0

  init(limit: Int) { self.limit = limit }

  mutating func append(_ bytes: UnsafeRawBufferPointer) {
    let count = min(skipped, bytes.count)
    skipped -= count
    buffer.append(contentsOf: UnsafeRawBufferPointer(rebasing: bytes[count...]))
  }

  var bytes: Int { buffer.count }

  /// The next complete frame, or nil.
  mutating func next() throws(ConnectionError) -> [UInt8]? {
    while buffer.count - start >= 4 {
      let length = buffer.withUnsafeBytes {
        Int(UInt32(littleEndian: $0.loadUnaligned(fromByteOffset: start, as: UInt32.self)))
      }
      guard length <= limit else {
        throw ConnectionError("a frame of \(length) bytes exceeds the limit of \(limit)")
      }
      let end = start + 4 + length
      if length > keptLength {
        skipped = max(0, end - buffer.count)
        start = end - skipped
        continue
      }
      guard end <= buffer.count else { break }
      defer { start = end }
      return Array(buffer[start + 4..<end])
    }
    if start > 0 { compact() }
    return nil
  }

  private mutating func compact() {
    // An idle connection must not keep the memory of its largest frame.
    if buffer.capacity > 8 << 10 {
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
        room -= 4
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
