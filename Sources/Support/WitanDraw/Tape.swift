/// The source and the record of a draw's choices.
///
/// Copies of a draw share a tape, so there is one sequence of choices. Like a value that is passed
/// `inout`, a recorded draw belongs to one task at a time, which makes sharing safe without a lock.
/// Use splits for streams on several tasks.
@usableFromInline
final class Tape: @unchecked Sendable {
  /// Choices to replay first.
  private let replayed: [UInt64]
  private var position = 0
  /// A fuzzer's bytes, if they are the source.
  private let bytes: [UInt8]?
  private var offset = 0
  /// The seed, if it is the source.
  private let seed: UInt64?
  private var seeded: Draw

  private let limit: Int
  private var key: UInt64?
  private var open: [Int] = []
  private var recording = Recording()

  var companion: AnyObject?

  init(replaying replayed: [UInt64] = [], bytes: [UInt8]? = nil, seed: UInt64? = nil, limit: Int) {
    self.replayed = replayed
    self.bytes = bytes
    self.seed = seed
    self.limit = limit
    seeded = Draw(seed: seed ?? 0)
  }

  var result: Recording {
    var result = recording
    result.fits = result.fits && position == replayed.count
    for index in open {
      let start = result.spans[index].range.lowerBound
      result.spans[index].range = start..<result.entries.count
    }
    return result
  }

  /// Whether the next choice comes from the seed.
  private var isSeeded: Bool { seed != nil && position == replayed.count }

  @usableFromInline
  func choice(upTo bound: UInt64) -> UInt64 {
    choice(upTo: bound) { seed in seed.choice(upTo: bound) }
  }

  /// A choice that a seed makes with `propose`.
  func choice(upTo bound: UInt64, proposing propose: (inout Draw) -> UInt64) -> UInt64 {
    guard recording.entries.count < limit else {
      recording.isTruncated = true
      return 0
    }
    let value: UInt64
    if position < replayed.count {
      value = min(replayed[position], bound)
      if value != replayed[position] { recording.fits = false }
      position += 1
    } else if let bytes {
      value = number(upTo: bound, from: bytes)
    } else if seed != nil {
      value = min(propose(&seeded), bound)
    } else {
      recording.fits = false
      value = 0
    }
    recording.entries.append(.init(value: value, bound: bound))
    return value
  }

  /// Reads as many bytes as the bound needs, the lowest first.
  private func number(upTo bound: UInt64, from bytes: [UInt8]) -> UInt64 {
    var value: UInt64 = 0
    var left = bound
    var shift = UInt64(0)
    while left > 0, offset < bytes.count {
      value |= UInt64(bytes[offset]) << shift
      offset += 1
      shift += 8
      left >>= 8
    }
    return bound == .max ? value : value % (bound + 1)
  }

  func suggestion<Value>(_ suggest: (inout Draw) -> Value) -> Value? {
    isSeeded ? suggest(&seeded) : nil
  }

  /// The key of all splits: one recorded choice, equal to the seed where there is one.
  func splitKey() -> UInt64 {
    if let key { return key }
    let seed = seed
    begin("split")
    defer { end() }
    let chosen = choice(upTo: .max) { _ in seed ?? 0 }
    key = chosen
    return chosen
  }

  func begin(_ label: StaticString) {
    let start = recording.entries.count
    open.append(recording.spans.count)
    recording.spans.append(
      .init(label: Self.number(of: label), depth: open.count - 1, range: start..<start))
  }

  func end() {
    guard let index = open.popLast() else { return }
    let start = recording.spans[index].range.lowerBound
    recording.spans[index].range = start..<recording.entries.count
  }

  /// FNV-1a, which is the same on every platform.
  private static func number(of label: StaticString) -> UInt64 {
    label.withUTF8Buffer { name in
      name.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
    }
  }
}
