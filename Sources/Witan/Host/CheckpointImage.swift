/// A replica's own state at a checkpoint: the journal's checkpoint record, combined with all
/// records before it.
public struct CheckpointImage: Equatable, Sendable {
  public let summary: CheckpointSummary
  let sessions: SessionList
  /// The members of the next epoch, if the members change after this checkpoint.
  public let nextMembers: Membership?

  init(_ record: CheckpointRecord, sessions: SessionList) {
    summary = record.summary
    self.sessions = sessions
    nextMembers = record.nextMembers
  }

  /// `previous` is the image of the preceding checkpoint record.
  init(_ record: CheckpointRecord, after previous: CheckpointImage?) {
    let before = previous?.sessions ?? SessionList()
    self.init(record, sessions: before.applying(record.sessions))
  }

  /// The journal record for this state. `previous` is the image of the preceding checkpoint record.
  func record(after previous: CheckpointImage?) -> CheckpointRecord {
    CheckpointRecord(
      summary: summary, sessions: sessions.changes(since: previous?.sessions),
      nextMembers: nextMembers)
  }
}
