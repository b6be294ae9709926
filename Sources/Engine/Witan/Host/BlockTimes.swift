/// Measures how much longer than necessary each block takes from its proposal to its execution.
///
/// A large block also occupies the network, the journal and the store, which a host can't time separately. But
/// whatever of this delays other clients shows in the block's own duration.
struct BlockTimes: Sendable {
  /// The shortest recent duration, which is that of round trips and syncs. It rises slowly, as they may.
  private var shortest: Micros?
  private var lastExecution: Micros = 0

  /// The time by which a block exceeds the shortest duration. Blocks overlap, so only the time since the
  /// previous execution counts.
  mutating func delay(ofBlockProposedAt proposal: Micros?, executedAt now: Micros) -> Micros {
    defer { lastExecution = now }
    guard let proposal else { return 0 }
    let duration = now - proposal
    let least = shortest.map { min(duration, $0 + $0 / 256 + 1) } ?? duration
    shortest = least
    return min(duration - least, now - lastExecution)
  }
}
