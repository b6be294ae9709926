import Witan

/// The specification assumes that a restart finds all that was written. To test that without
/// waiting for a crash, a replica is restored from this copy of the journal, and compared with the
/// running one.
struct JournalWatch: Sendable {
  /// The journal, including the write in progress.
  private(set) var journal = Journal.Recovery()
  private var uncompared = 0

  init(_ records: [Journal.Record] = []) { for record in records { journal.absorb(record) } }

  /// A write begins. Returns whether to compare now.
  ///
  /// That costs as much as the journal has sequences, so that most writes of votes are skipped.
  /// What those lose stays lost until a view ends or a checkpoint is taken, and these are always
  /// compared.
  mutating func begin(_ records: [Journal.Record], isWhole: Bool) -> Bool {
    if isWhole { journal = Journal.Recovery() }
    for record in records { journal.absorb(record) }
    let isDue =
      isWhole || uncompared >= 4 + journal.sequenceCount / 2
      || records.contains { $0.sequence == nil }
    uncompared = isDue ? 0 : uncompared + 1
    return isDue
  }
}
