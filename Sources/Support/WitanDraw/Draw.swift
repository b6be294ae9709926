/// A deterministic stream of random choices: the same for a seed on every machine and in every
/// build.
///
/// All randomness of a simulation or a property comes from one seed, split by purpose:
///
/// ```swift
/// let draw = Draw(seed: 42)
/// var latency = draw.split("latency", 3)  // link 3's own stream
/// let micros = latency.integer(in: 250...20_000)
/// ```
///
/// A split depends on its purpose and not on earlier draws, so an additional draw in one place
/// changes nothing elsewhere.
///
/// All methods are built on ``choice(upTo:)``. The smallest choice is always the simplest outcome:
/// the lower bound, the first element, `false`, the original order. Choices can therefore be
/// recorded, replayed and shrunk without knowing their meaning: see ``init(recording:limit:)``,
/// ``init(replaying:thenSeed:limit:)`` and ``init(bytes:limit:)``. A draw from a plain seed records
/// nothing.
///
/// `Draw` isn't a `RandomNumberGenerator` on purpose: the standard library may change how it uses a
/// generator from release to release, and a seed must keep its meaning.
public struct Draw: Sendable {
  /// The key of all splits. Drawing doesn't change it.
  @usableFromInline let key: UInt64
  @usableFromInline var generator: Xoshiro256
  /// The source and record of choices; nil for a plain seed.
  @usableFromInline let tape: Tape?

  @inlinable
  public init(seed: UInt64) {
    self.init(key: seed, generator: Xoshiro256(seed: seed))
  }

  @inlinable
  init(key: UInt64, generator: Xoshiro256) {
    self.key = key
    self.generator = generator
    tape = nil
  }

  init(_ tape: Tape) {
    key = 0
    generator = Xoshiro256(seed: 0)
    self.tape = tape
  }

  // MARK: - Choices

  /// A number from 0 to `bound`, both included, with uniform probability.
  @inlinable
  public mutating func choice(upTo bound: UInt64) -> UInt64 {
    if let tape { return tape.choice(upTo: bound) }
    return generator.number(upTo: bound)
  }

  // MARK: - Values

  @inlinable
  public mutating func next() -> UInt64 { choice(upTo: .max) }

  /// An integer of up to 64 bits from a range, with uniform probability.
  @inlinable
  public mutating func integer<Integer: FixedWidthInteger>(
    in range: ClosedRange<Integer>
  ) -> Integer {
    precondition(Integer.bitWidth <= 64, "a choice has at most 64 bits")
    let width = Integer.Magnitude(truncatingIfNeeded: range.upperBound &- range.lowerBound)
    let offset = choice(upTo: UInt64(truncatingIfNeeded: width))
    return range.lowerBound &+ Integer(truncatingIfNeeded: offset)
  }

  /// True with a probability, in steps of 2⁻⁵³. NaN counts as 0.
  ///
  /// It takes one choice whatever the probability, so that tuning one doesn't shift later draws.
  @inlinable
  public mutating func chance(_ probability: Double) -> Bool {
    let steps: UInt64 = 1 << 53
    let choice = choice(upTo: steps - 1)
    guard probability > 0 else { return false }
    guard probability < 1 else { return true }
    // Scaling by a power of two is exact. A probability above zero stays possible.
    let favourable = max(1, UInt64(probability * 0x1p53))
    return choice >= steps - favourable
  }

  /// A random element; nil if there is none.
  @inlinable
  public mutating func pick<Elements: RandomAccessCollection>(
    _ elements: Elements
  ) -> Elements.Element? {
    guard !elements.isEmpty else { return nil }
    let offset = Int(choice(upTo: UInt64(elements.count - 1)))
    return elements[elements.index(elements.startIndex, offsetBy: offset)]
  }

  /// Shuffles elements in place (Fisher and Yates).
  @inlinable
  public mutating func shuffle<Elements: RandomAccessCollection & MutableCollection>(
    _ elements: inout Elements
  ) {
    var left = elements.count
    var here = elements.startIndex
    while left > 1 {
      let offset = Int(choice(upTo: UInt64(left - 1)))
      elements.swapAt(here, elements.index(here, offsetBy: offset))
      elements.formIndex(after: &here)
      left -= 1
    }
  }

  @inlinable
  public mutating func shuffled<Element>(_ elements: some Sequence<Element>) -> [Element] {
    var elements = Array(elements)
    shuffle(&elements)
    return elements
  }

  // MARK: - Splitting

  /// An independent stream for a purpose and, where there are several of a kind, the index of a
  /// node, link or round.
  ///
  /// The same purpose and index always give the same stream, whatever was drawn before. The purpose
  /// is a literal, so that it can be searched for.
  ///
  /// Splits aren't recorded. In a recording they all follow from a single choice, which is made for
  /// the first split.
  public func split(_ purpose: StaticString, _ index: UInt64 = 0) -> Draw {
    var key = SplitMix64.scramble(tape?.splitKey() ?? self.key)
    purpose.withUTF8Buffer { name in
      for start in stride(from: 0, to: name.count, by: 8) {
        var word: UInt64 = 0
        for byte in name[start..<min(start + 8, name.count)] { word = word << 8 | UInt64(byte) }
        key = SplitMix64.scramble(key ^ word)
      }
      key = SplitMix64.scramble(key ^ UInt64(name.count))
    }
    return Draw(seed: SplitMix64.scramble(key ^ index))
  }
}
