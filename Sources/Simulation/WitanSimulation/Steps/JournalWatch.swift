import Witan

/// Checks that a machine's journal holds everything that its replica needs after a restart, as the
/// specification assumes. Instead of waiting for a crash, this keeps a copy of the journal,
/// restores a replica from it, and compares that replica with the running one.
struct JournalWatch: Sendable {
  /// The journal, including the write in progress.
  private var journal = Journal.Recovery()
  private var uncompared = 0

  init(_ records: [Journal.Record] = []) { for record in records { journal.replay(record) } }

  /// Adds a write that is beginning to the copy of the journal. Returns descriptions of what a
  /// restart during or after the write would get wrong.
  mutating func problems(
    ofWriting records: [Journal.Record], isWhole: Bool, by host: inout Host,
    repliedUpTo: SequenceNumber
  ) -> [String] {
    var problems: [String] = []
    // A crash may tear the write just after the checkpoint record of a new epoch. Check that a
    // replica that restarts from such a partial journal still satisfies its invariants.
    for case (let end, .checkpoint(let own)) in records.enumerated()
    where !isWhole && own.summary.epoch > journal.foundation?.summary.epoch ?? 0 {
      var partial = journal
      partial.replay(contentsOf: records[...end])
      guard let problem = host.violatedInvariant(afterRestartFrom: partial) else { continue }
      problems.append("after a crash during this write, \(problem)")
    }
    guard absorb(records, isWhole: isWhole) else { return problems }
    if let loss = host.forgottenCommitment(inRestartFrom: journal) {
      problems.append("in a restart it would forget \(loss)")
    } else if journal.lastLocked < repliedUpTo {
      problems.append("in a restart it would forget blocks whose results it has sent")
    }
    return problems
  }

  /// Adds records to the copy of the journal, and returns whether a restored replica should be
  /// compared with the running one after this write.
  ///
  /// A comparison takes time in proportion to the number of sequence numbers in the journal, so it
  /// is skipped for most writes of votes. Anything that such a write omits is still missing when a
  /// view ends or a checkpoint is taken, and those writes are always compared.
  private mutating func absorb(_ records: [Journal.Record], isWhole: Bool) -> Bool {
    if isWhole { journal = Journal.Recovery() }
    for record in records { journal.replay(record) }
    let isDue =
      isWhole || uncompared >= 4 + journal.sequenceCount / 2
      || records.contains { $0.sequence == nil }
    uncompared = isDue ? 0 : uncompared + 1
    return isDue
  }
}
