import WitanDraw

/// Mutates inputs that consist of choices. The result is a similar case: a choice changes, or a
/// span is removed, duplicated, moved, or copied from another case.
///
/// A mutated case is drawn again before it is encoded, so that all choices are within their bounds
/// and the bytes after a change keep their meaning.
public struct ChoiceMutator: Sendable {
  private let draws: @Sendable (inout Draw) -> Void

  /// A mutator for inputs that a closure draws.
  public init(_ draws: @escaping @Sendable (inout Draw) -> Void) { self.draws = draws }

  /// A case with some changes. The result has at most `limit` bytes.
  public func mutated(_ bytes: [UInt8], seed: UInt64, limit: Int) -> [UInt8] {
    var random = Draw(seed: seed)
    let recording = recording(of: bytes)
    var values = recording.entries.map(\.value)
    for _ in 0..<random.integer(in: 1...4) { change(&values, recording, &random) }
    return written(values, random.next(), limit)
  }

  /// A case in which a span is replaced by one of another case.
  public func crossed(_ one: [UInt8], _ other: [UInt8], seed: UInt64, limit: Int) -> [UInt8] {
    var random = Draw(seed: seed)
    let (mine, theirs) = (recording(of: one), recording(of: other))
    var values = mine.entries.map(\.value)
    let donors = theirs.entries.map(\.value)
    if let span = random.pick(mine.spans),
      let donor = random.pick(theirs.spans.filter { $0.label == span.label })
    {
      values.replaceSubrange(span.range, with: donors[donor.range])
    } else if !values.isEmpty, !donors.isEmpty {
      // Without similar spans, combine the start of one case with the end of the other.
      let cut = random.integer(in: 0...values.count - 1)
      values = values[..<cut] + donors.suffix(random.integer(in: 0...donors.count))
    }
    return written(values, random.next(), limit)
  }

  /// A case that begins with the first outermost spans of another one, and continues at random.
  public func continued(
    _ bytes: [UInt8], after steps: Int, seed: UInt64, limit: Int
  ) -> [UInt8] {
    let recording = recording(of: bytes)
    let taken = recording.spans.lazy.filter { $0.depth == 0 }.prefix(steps)
    let end = taken.map(\.range.upperBound).max() ?? 0
    return written(recording.entries[..<end].map(\.value), seed, limit)
  }

  func recording(of bytes: [UInt8]) -> Recording {
    var draw = Draw(bytes: bytes)
    draws(&draw)
    return draw.recording ?? Recording()
  }

  private func written(_ values: [UInt64], _ seed: UInt64, _ limit: Int) -> [UInt8] {
    // Choices that a change makes necessary are random: zeros would make dull cases.
    var draw = Draw(replaying: Choices(values), thenSeed: seed)
    draws(&draw)
    return Array(Self.bytes(of: draw.recording ?? Recording()).prefix(limit))
  }

  /// Encodes choices as input bytes, without trailing zeros.
  static func bytes(of recording: Recording) -> [UInt8] {
    var bytes: [UInt8] = []
    for entry in recording.entries {
      var left = entry.bound
      var value = entry.value
      while left > 0 {
        bytes.append(UInt8(truncatingIfNeeded: value))
        left = left >> 8
        value = value >> 8
      }
    }
    while bytes.last == 0 { bytes.removeLast() }
    return bytes
  }

  // MARK: Changes

  private func change(_ values: inout [UInt64], _ recording: Recording, _ random: inout Draw) {
    // Spans are those of the original input, and only approximate after a removal or insertion.
    let spans = recording.spans.filter { !$0.range.isEmpty && $0.range.upperBound <= values.count }
    switch random.integer(in: 0...9) {
    case 5:
      guard let span = random.pick(spans) else { return }
      for index in span.range { values[index] = 0 }
    case 6:
      guard let span = random.pick(spans) else { return }
      values.removeSubrange(span.range)
    case 7:
      guard let span = random.pick(spans) else { return }
      values.insert(contentsOf: values[span.range], at: span.range.upperBound)
    case 8:
      guard let span = random.pick(spans),
        let other = random.pick(spans.filter { $0.label == span.label })
      else { return }
      values.replaceSubrange(other.range, with: Array(values[span.range]))
    case 9:
      guard let span = random.pick(spans) else { return }
      for index in span.range where random.chance(0.3) {
        values[index] = other(than: values[index], bound(index, recording), &random)
      }
    default:
      guard let index = random.pick(values.indices) else { return }
      values[index] = other(than: values[index], bound(index, recording), &random)
    }
  }

  private func bound(_ index: Int, _ recording: Recording) -> UInt64 {
    index < recording.entries.count ? recording.entries[index].bound : .max
  }

  private func other(than value: UInt64, _ bound: UInt64, _ random: inout Draw) -> UInt64 {
    switch random.integer(in: 0...5) {
    case 0: 0
    case 1: bound
    case 2: value > 0 ? value - 1 : min(1, bound)
    case 3: value < bound ? value + 1 : bound
    default: random.choice(upTo: bound)
    }
  }
}
