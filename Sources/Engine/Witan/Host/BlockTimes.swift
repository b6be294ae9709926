/// Measures how much longer than necessary each block takes from its proposal to its execution, and
/// how long its changes take to save.
///
/// A large block also occupies the network and the journal, which a host can't time separately. But
/// whatever of this delays other clients shows in the block's own duration.
struct BlockTimes: Sendable {
  /// The shortest recent duration, which is that of round trips and syncs. It rises slowly, as they
  /// may.
  private(set) var shortest: Micros?
  private(set) var lastExecution: Micros = 0
  /// The times and sizes of recent saves. Each later one halves them.
  private var saves: (time: Micros, bytes: UInt64) = (0, 0)
  /// The changes since the last checkpoint.
  var changedBytes = 0

  /// The time by which a block exceeds the shortest duration. Blocks overlap, so only the time
  /// since the previous execution counts.
  mutating func delay(ofBlockProposedAt proposal: Micros?, executedAt now: Micros) -> Micros {
    defer { lastExecution = now }
    guard let proposal else { return 0 }
    let duration = now - proposal
    let least = shortest.map { min(duration, $0 + $0 / 256 + 1) } ?? duration
    shortest = least
    return min(duration - least, now - lastExecution)
  }

  mutating func recordSave(of bytes: Int, after time: Micros) {
    saves = (saves.time / 2 + time, saves.bytes / 2 + UInt64(bytes))
  }

  /// The time that saving these changes will take. A small save mostly waits for its sync, which no
  /// request has caused, so a byte takes a microsecond at most.
  func timeToSave(_ bytes: Int) -> Micros {
    min(saves.time * UInt64(bytes) / max(1, saves.bytes), Micros(UInt64(bytes)))
  }
}
