/// The records that a node has yet to sync to its history.
///
/// No vote or reply waits for the history, because the journal has the same blocks. A compaction of
/// the journal keeps those that aren't synced yet (``journalRecords``), and a restart takes them from
/// there (``recover(from:)``).
package struct HistoryBacklog: Sendable {
  /// A node that fetches a state gets certificates without executing their blocks.
  private static let earlyLimit = 1_024

  /// The position after all records, whether or not they are synced.
  package private(set) var position: HistoryPosition
  package private(set) var unsynced: [HistoryRecord] = []
  /// The memory of the unsynced records, roughly.
  package private(set) var bytes = 0
  /// The certificates of checkpoints that the node's execution hasn't reached.
  private var early: [CheckpointCertificate] = []

  package init(after position: HistoryPosition) { self.position = position }

  /// Adds a block, unless the node executes it again after a restart. `lineage` returns the changes
  /// of members after an epoch, up to that of the block.
  package mutating func add(_ decision: Decision, lineage: (Epoch) -> ArraySlice<EpochChange>) {
    guard decision.sequence > position.block else { return }
    if decision.sequence > position.block.next { append(.gap(upTo: decision.sequence.previous)) }
    if decision.certificate.epoch > position.epoch {
      for change in lineage(position.epoch) { append(.epoch(change)) }
    }
    append(.block(decision))
    for certificate in exchange(&early, with: []) { add(certificate) }
  }

  package mutating func add(_ certificate: CheckpointCertificate) {
    guard certificate.sequence > position.checkpoint else { return }
    guard certificate.sequence > position.block else { return append(.checkpoint(certificate)) }
    early.append(certificate)
    if early.count > Self.earlyLimit { early.removeFirst() }
  }

  private mutating func append(_ record: HistoryRecord) {
    position.advance(by: record)
    unsynced.append(record)
    bytes += record.footprint
  }

  package mutating func recordSynced(_ count: Int) {
    bytes -= unsynced.prefix(count).reduce(0) { $0 + $1.footprint }
    unsynced.removeFirst(count)
  }

  /// The records to put in front of a compacted journal. They don't affect the replica's restart.
  package var journalRecords: [Journal.Record] {
    unsynced.flatMap { record -> [Journal.Record] in
      switch record {
      case .block(let decision): [.decided(decision.certificate), .block(decision.block)]
      case .checkpoint(let certificate): [.stable(certificate)]
      // A compacted journal has all changes of members.
      case .header, .epoch, .gap: []
      }
    }
  }

  /// Adds what a journal has beyond the position.
  package mutating func recover(from records: [Journal.Record]) {
    let journal = Journal.Recovery(records)
    var blocks: [Digest: Block] = [:]
    var decisions: [CommitCertificate] = []
    var checkpoints: [CheckpointCertificate] = []
    for record in records {
      switch record {
      case .block(let block): blocks[block.digest] = block
      case .decided(let certificate): decisions.append(certificate)
      case .stable(let certificate): checkpoints.append(certificate)
      default: break
      }
    }
    let restart = journal.foundation?.summary.sequence ?? 0
    for certificate in decisions.sorted(by: { $0.sequence < $1.sequence }) {
      // A block that is missing after the state from which the node restarts may still arrive.
      guard certificate.sequence <= max(restart, position.block).next else { break }
      guard let block = blocks[certificate.digest] else { continue }
      add(Decision(certificate: certificate, block: block)) { known in
        journal.lineage.filter { (known..<certificate.epoch).contains($0.certificate.epoch) }[...]
      }
    }
    for certificate in checkpoints.sorted(by: { $0.sequence < $1.sequence }) { add(certificate) }
  }
}

extension HistoryRecord {
  /// The part of a history that a journal has.
  package static func all(in journal: [Journal.Record], of genesis: Genesis) -> [Self] {
    var backlog = HistoryBacklog(after: HistoryPosition(startOf: genesis))
    backlog.recover(from: journal)
    return backlog.unsynced
  }

  fileprivate var footprint: Int { 1_024 + (decision?.block.footprint ?? 0) }
}
