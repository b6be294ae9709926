import Witan

/// The lottery of a slot with its results.
struct SlotRound: Equatable, Sendable, Codable {
  /// The leader's entry, followed by those of the uncles.
  var entries: [Entry] = []
  /// The sequencers that revealed a block in time.
  var revealed: [PublicKey] = []
  /// Whether a block of the slot is pending.
  var isFilled = false
}
