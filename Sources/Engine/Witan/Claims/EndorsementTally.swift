/// The members' statements that they have proved the claims of one request.
struct EndorsementTally: Sendable {
  /// The signed statements, at most one from each member.
  private(set) var statements: [SignedStatement] = []
  /// Whether this replica's own solver has proved the request. A statement with its signature
  /// doesn't show that: a faulty member can return one that an earlier, wrong solver has caused.
  var isProved = false
  /// The time at which this replica next asks for the missing statements. Nil until its own solver
  /// has checked the request.
  var due: Micros?
  /// The time between two such rounds, which grows with each.
  var pause: Micros = 0
  /// The time at which this replica declines the request, unless a quorum has proved it by then.
  var deadline: Micros = 0

  /// Adds a statement. Of two by one signer, keeps the one whose time is nearer to `now`, so that a
  /// faulty member can't spoil a recent statement by relaying an old one.
  mutating func add(_ endorsement: SignedStatement, at now: Timestamp) {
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

  /// The most recent statements that form a quorum, or none if all together don't.
  func quorum(of members: Membership, in epoch: Epoch, at now: Timestamp) -> [SignedStatement] {
    guard !statements.isEmpty else { return [] }
    let recentFirst = statements.filter { $0.statement.epoch == epoch }.sorted {
      ($0.skew(at: now), $0.signer) < ($1.skew(at: now), $1.signer)
    }
    var power: VotingPower = 0
    for (index, statement) in recentFirst.enumerated() {
      power += members.power(of: CollectionOfOne(statement.signer))
      if members.quorum.isReached(by: power) { return Array(recentFirst[...index]) }
    }
    return []
  }
}

extension SignedStatement {
  fileprivate func skew(at now: Timestamp) -> Micros {
    let time = statement.endorsedAt.rawValue
    return Micros(max(time, now.rawValue) - min(time, now.rawValue))
  }
}
