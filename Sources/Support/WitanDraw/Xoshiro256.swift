/// The generator xoshiro256** (Blackman and Vigna): 256 bits of state, a period of 2²⁵⁶ − 1, and
/// less than a nanosecond per word.
@usableFromInline
struct Xoshiro256: Sendable {
  @usableFromInline var state: (UInt64, UInt64, UInt64, UInt64)

  /// Seeds the state with four words of SplitMix64, as the authors recommend. They are never all
  /// zero.
  @inlinable
  init(seed: UInt64) {
    var seeds = SplitMix64(state: seed)
    state = (seeds.next(), seeds.next(), seeds.next(), seeds.next())
  }

  @inlinable
  mutating func next() -> UInt64 {
    let word = Self.rotate(state.1 &* 5, by: 7) &* 9
    let shifted = state.1 << 17
    state.2 ^= state.0
    state.3 ^= state.1
    state.1 ^= state.2
    state.0 ^= state.3
    state.2 ^= shifted
    state.3 = Self.rotate(state.3, by: 45)
    return word
  }

  /// A number from 0 to `bound`, both included, with uniform probability.
  ///
  /// The result is the upper half of a random word times the number of outcomes. Lower halves that
  /// would cause a bias are rejected (Lemire, *Fast random integer generation in an interval*,
  /// 2019).
  @inlinable
  mutating func number(upTo bound: UInt64) -> UInt64 {
    let (outcomes, overflow) = bound.addingReportingOverflow(1)
    guard !overflow else { return next() }
    var product = next().multipliedFullWidth(by: outcomes)
    if product.low < outcomes {
      let uneven = (0 &- outcomes) % outcomes
      while product.low < uneven { product = next().multipliedFullWidth(by: outcomes) }
    }
    return product.high
  }

  @inlinable
  static func rotate(_ word: UInt64, by bits: UInt64) -> UInt64 {
    word << bits | word >> (64 &- bits)
  }
}

/// The generator SplitMix64 (Steele, Lea and Flood): a scrambled counter. Its 2⁶⁴ words are all
/// different.
@usableFromInline
package struct SplitMix64 {
  @usableFromInline var state: UInt64

  @inlinable
  init(state: UInt64) { self.state = state }

  @inlinable
  mutating func next() -> UInt64 {
    defer { state &+= 0x9e37_79b9_7f4a_7c15 }
    return Self.scramble(state)
  }

  /// The word that follows this state. The function is a bijection, and each input bit affects each
  /// output bit.
  @inlinable
  package static func scramble(_ state: UInt64) -> UInt64 {
    var word = state &+ 0x9e37_79b9_7f4a_7c15
    word = (word ^ (word >> 30)) &* 0xbf58_476d_1ce4_e5b9
    word = (word ^ (word >> 27)) &* 0x94d0_49bb_1331_11eb
    return word ^ (word >> 31)
  }
}
