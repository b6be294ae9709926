/// The members' statements that they have proved the claims of one request.
struct EndorsementTally: Sendable {
  /// The signed statements, at most one from each member.
  private(set) var statements: [SignedStatement] = []
  /// The members that are known to have the request, because they have proved it. Retransmissions
  /// of the request skip them.
  var informed: [ReplicaID] = []
  /// The time at which this replica next retransmits its endorsement and the request. Nil until its
  /// own solver has checked the request, or a quorum has proved it.
  var due: Micros?
  /// The time at which this replica declines the request, unless a quorum has proved it by then.
  var deadline: Micros = 0

  /// Adds a statement. Of two by one signer, keeps the one whose time is nearer to `now`, so that a
  /// faulty member can't spoil a recent statement by relaying an old one.
  mutating func add(_ endorsement: SignedStatement, at now: Timestamp) {
    if !informed.contains(endorsement.signer) { informed.append(endorsement.signer) }
    guard let index = statements.firstIndex(where: { $0.signer == endorsement.signer }) else {
      return statements.append(endorsement)
    }
    let former = statements[index]
    if former.statement.epoch < endorsement.statement.epoch
      || endorsement.skew(at: now) < former.skew(at: now)
    {
      statements[index] = endorsement
    }
  }

  /// The members that have proved the request, with a time within `tolerance` of `now`. Only
  /// statements of the present epoch count, because a member's earlier key may have been stolen.
  func signers(in epoch: Epoch, within tolerance: Micros, of now: Timestamp) -> [ReplicaID] {
    statements.filter { $0.statement.epoch == epoch && $0.skew(at: now) <= tolerance }.map(\.signer)
  }
}

extension SignedStatement {
  fileprivate func skew(at now: Timestamp) -> Micros {
    let time = statement.endorsedAt.rawValue
    return Micros(max(time, now.rawValue) - min(time, now.rawValue))
  }
}
