import Witan

/// The specification assumes that a restart finds all that was written. To test that without
/// waiting for a crash, a replica is restored from this copy of the journal, and compared with the
/// running one.
struct JournalWatch: Sendable {
  /// The journal, including the write in progress.
  private var journal = Journal.Recovery()
  private var uncompared = 0

  init(_ records: [Journal.Record] = []) { for record in records { journal.absorb(record) } }

  /// A write begins. Returns what a restart during it, or after it, would get wrong.
  mutating func faults(
    ofWriting records: [Journal.Record], isWhole: Bool, by host: inout Host,
    repliedUpTo: SequenceNumber
  ) -> [String] {
    var faults: [String] = []
    // A crash may leave a state in the journal without the records that follow it.
    for case (let end, .checkpoint(let own)) in records.enumerated()
    where !isWhole && own.summary.epoch > journal.foundation?.summary.epoch ?? 0 {
      var partial = journal
      partial.absorb(contentsOf: records[...end])
      guard let fault = host.invariantFault(afterRestartFrom: partial) else { continue }
      faults.append("after a crash during this write, \(fault)")
    }
    guard absorb(records, isWhole: isWhole) else { return faults }
    if let loss = host.loss(inRestartFrom: journal) {
      faults.append("in a restart it would forget \(loss)")
    } else if journal.lastLocked < repliedUpTo {
      faults.append("in a restart it would forget blocks whose results it has sent")
    }
    return faults
  }

  /// Returns whether to compare now.
  ///
  /// That costs as much as the journal has sequences, so that most writes of votes are skipped.
  /// What those lose stays lost until a view ends or a checkpoint is taken, and these are always
  /// compared.
  private mutating func absorb(_ records: [Journal.Record], isWhole: Bool) -> Bool {
    if isWhole { journal = Journal.Recovery() }
    for record in records { journal.absorb(record) }
    let isDue =
      isWhole || uncompared >= 4 + journal.sequenceCount / 2
      || records.contains { $0.sequence == nil }
    uncompared = isDue ? 0 : uncompared + 1
    return isDue
  }
}
