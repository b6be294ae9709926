/// The latest proofs that each member has sent for requests that aren't in the mempool.
struct EarlyProofs: Sendable {
  private static let limit = 256

  private var proofs: [ReplicaID: [SignedStatement]] = [:]

  /// A relayed proof takes the room of its sender, so that old ones can't displace their signer's
  /// new ones.
  mutating func add(_ proof: SignedStatement, from sender: ReplicaID, among members: Membership) {
    guard members.seat(of: sender) != nil else { return }
    let limit = max(Self.limit, members.count)
    proofs[sender] = proofs[sender, default: []].suffix(limit - 1) + [proof]
  }

  func all(for request: Digest, among members: Membership, in epoch: Epoch) -> [SignedStatement] {
    members.members.lazy.flatMap { proofs[$0.id] ?? [] }
      .filter { $0.statement.digest == request && $0.statement.epoch == epoch }
  }
}
