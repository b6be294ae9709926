/// Random words that depend only on a key and indices, not on earlier draws: the delay of the
/// seventh message on a link is the same however many messages other links carry.
///
/// ```swift
/// let dice = Dice(Draw(seed: 1).split("network"))
/// let fate = dice.narrowed(to: from).narrowed(to: message).word(to)
/// ```
@frozen
public struct Dice: Sendable {
  @usableFromInline let key: UInt64

  @inlinable
  init(key: UInt64) { self.key = key }

  /// The words of a stream's key, which drawing doesn't change.
  @inlinable
  public init(_ draw: Draw) { key = SplitMix64.scramble(draw.key) }

  /// The words of one node, message or purpose.
  @inlinable
  public func narrowed(to number: UInt64) -> Dice { Dice(key: SplitMix64.scramble(key ^ number)) }

  @inlinable
  public func word(_ number: UInt64) -> UInt64 {
    SplitMix64.scramble(SplitMix64.scramble(key ^ number))
  }
}

extension UInt64 {
  /// The share of all words that a probability covers: a random word below it is a hit.
  @inlinable
  public init(share probability: Double) {
    guard probability > 0 else {
      self = 0
      return
    }
    // Scaling by a power of two is exact; a probability that isn't zero stays possible.
    self = probability >= 1 ? .max : Swift.max(1, UInt64(probability * 0x1p64))
  }
}
