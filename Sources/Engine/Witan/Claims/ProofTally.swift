/// The members' statements that they have proved the claims of one request.
struct ProofTally: Sendable {
  /// One for each signer.
  private(set) var statements: [SignedStatement] = []
  /// The members that needn't be sent the request.
  var informed: [ReplicaID] = []
  /// The time at which this replica repeats its messages. Nil until its own solver has judged the
  /// request.
  var due: Micros?
  /// The time at which it declines the request, unless a quorum has proved it.
  var deadline: Micros = 0

  mutating func add(_ proof: SignedStatement) {
    statements.removeAll { $0.signer == proof.signer }
    statements.append(proof)
    if !informed.contains(proof.signer) { informed.append(proof.signer) }
  }

  /// Only statements of the present epoch count: a member's earlier key may have been stolen.
  func isQuorum(of members: Membership, in epoch: Epoch) -> Bool {
    let signers = statements.filter { $0.statement.epoch == epoch }.map(\.signer)
    return members.quorum.isReached(by: members.power(of: signers))
  }
}
