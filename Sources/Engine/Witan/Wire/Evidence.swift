/// Evidence that a replica is faulty, which a third party can verify with the genesis. There is
/// never evidence against a correct replica, because its journal keeps it from contradicting its
/// earlier statements, even after a restart. The enum is `indirect` because evidence is large and
/// rare.
public indirect enum Evidence: Equatable, Sendable {
  /// Two signed statements of which a correct replica signs at most one.
  case conflict(SignedStatement, SignedStatement)
  /// A commit, and a later view-change of the same signer that omits what the commit proves.
  ///
  /// A replica that commits to a block d at sequence s in view v is prepared on d in v, and every
  /// earlier block is prepared in v or decided, because replicas prepare in order. It keeps each
  /// such prepared certificate as a *lock*, which is only replaced by a lock of a later view, by
  /// the block's decision, or by a checkpoint. So a later view-change whose checkpoint is below s
  /// must show a decision or a lock of view v or later at every sequence up to s. If its lock at s
  /// is of view v, it must be on d.
  case omission(commit: SignedStatement, viewChange: ViewChange)
  /// A vote for a sequence after the end of its epoch, and the signer's checkpoint vote for the
  /// state that ended it.
  ///
  /// A correct replica doesn't vote beyond a possible end of its epoch until the checkpoint there
  /// is stable. If the epoch did end, it then votes in the next epoch. The evidence needs the
  /// signer's own checkpoint vote rather than a certificate, because former members could certify a
  /// false end.
  case overstay(vote: SignedStatement, end: SignedStatement, state: CheckpointSummary)

  /// One of the statements that the culprit signed. All statements in a piece of evidence are from
  /// the same epoch.
  var statement: SignedStatement {
    switch self {
    case .conflict(let statement, _), .omission(let statement, _), .overstay(let statement, _, _):
      statement
    }
  }

  public var epoch: Epoch { statement.statement.epoch }

  public var culprit: ReplicaID { statement.signer }
}
