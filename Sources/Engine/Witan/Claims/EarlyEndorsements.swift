/// Members' statements that they have proved a request, for requests that aren't in the mempool,
/// typically because they haven't arrived yet. Only the latest ones from each member are kept.
struct EarlyEndorsements: Sendable {
  /// The most that are kept of one sender. Those that it forwards with a request must all fit.
  static func limit(among members: Int) -> Int { max(256, members) }

  private var endorsements: [ReplicaID: [SignedStatement]] = [:]

  /// Stores an endorsement, and counts it against the limit of the member that sent it, not of its
  /// signer. Otherwise a faulty member could displace a signer's new endorsements by relaying its
  /// old ones.
  ///
  /// It replaces the same signer's earlier endorsement of that request from this sender, so that
  /// retransmissions don't displace the endorsements of other requests.
  mutating func add(
    _ endorsement: SignedStatement, from sender: ReplicaID, among members: Membership
  ) {
    guard members.seat(of: sender) != nil else { return }
    let limit = Self.limit(among: members.count)
    let others = endorsements[sender, default: []].filter {
      $0.signer != endorsement.signer || $0.statement.digest != endorsement.statement.digest
    }
    endorsements[sender] = others.suffix(limit - 1) + [endorsement]
  }

  func all(for request: Digest, among members: Membership, in epoch: Epoch) -> [SignedStatement] {
    members.members.lazy.flatMap { endorsements[$0.id] ?? [] }
      .filter { $0.statement.digest == request && $0.statement.epoch == epoch }
  }
}
