/// Portable proof that a replica is faulty, which can be verified with the genesis. There is never
/// evidence against a correct replica, because it persists each binding statement before it sends
/// it. `indirect`, because evidence is large and rare.
public indirect enum Evidence: Equatable, Sendable {
  /// Two signed statements of which a correct replica signs at most one.
  case conflict(SignedStatement, SignedStatement)
  /// A commit, and a later view-change of the same signer that omits what the commit proves.
  ///
  /// A replica that commits to a block d at sequence s in view v is prepared on d in v, and every
  /// earlier block is prepared in v or decided, because replicas prepare in order. A lock is only
  /// replaced by one of a later view, by the block's decision, or by a checkpoint. So a later
  /// view-change whose checkpoint is below s must show a decision or a lock of view v or later at
  /// every sequence up to s. If its lock at s is of view v, it must be on d.
  case omission(commit: SignedStatement, viewChange: ViewChange)
  /// A vote for a sequence after the end of its epoch, and the signer's checkpoint vote for the
  /// state that ended it.
  ///
  /// A correct replica doesn't vote beyond a possible end of its epoch until that end is stable,
  /// and then votes in the next epoch. The signer's own vote for the end is needed, because former
  /// members could certify a false one.
  case overstay(vote: SignedStatement, end: SignedStatement, state: CheckpointSummary)

  /// A statement that the culprit signed. All of them are from the same epoch.
  var statement: SignedStatement {
    switch self {
    case .conflict(let statement, _), .omission(let statement, _), .overstay(let statement, _, _):
      statement
    }
  }

  public var epoch: Epoch { statement.statement.epoch }

  public var culprit: ReplicaID { statement.signer }
}
