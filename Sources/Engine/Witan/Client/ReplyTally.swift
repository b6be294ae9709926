/// The replies of the latest members to one request. Clients and gateways count them with this.
package struct ReplyTally: Sendable {
  /// What a member says about the request.
  package enum Claim: Hashable, Sendable {
    /// The request was executed at this sequence, with this outcome. The signed digests may differ:
    /// they also cover the other replies that were sent with it.
    case ran(SequenceNumber, Outcome)
    /// The request expired without being executed.
    case expired
    /// The request is so old that the replica can't know whether it was executed.
    case forgotten
    case refused(Refusal)
  }

  package let request: Request
  private let epoch: Epoch
  private let members: Membership
  private var claims: ClaimTally<Claim>
  private var latest: [Reply?]

  package init(for request: Request, among members: Membership, in epoch: Epoch) {
    self.request = request
    self.epoch = epoch
    self.members = members
    claims = ClaimTally(peers: members.count)
    latest = Array(repeating: nil, count: members.count)
  }

  var heard: VotingPower { claims.heard }

  /// Each member's latest reply.
  package var replies: [Reply] { latest.compactMap(\.self) }

  /// Returns what the reply says, and the voting power of all that say the same. Nil if it doesn't
  /// count.
  package mutating func add(_ verified: Verified<Reply>) -> (claim: Claim, power: VotingPower)? {
    let reply = verified.value
    guard reply.statement.epoch == epoch, reply.body.answers(request), let seat = verified.seat,
      let claim = claim(of: reply)
    else { return nil }
    if case .ran? = claims.claim(of: seat), case .refused(let refusal) = claim, refusal != .stale {
      // Said before it ran, and late. But it does become stale if another session uses the key
      // afterwards.
      return nil
    }
    latest[seat.index] = reply
    return (claim, claims.record(claim, of: seat, members: members))
  }

  /// Nil unless a quorum makes this claim, and it is an execution.
  package func receipt(for claim: Claim, lineage: [EpochChange]) -> Receipt? {
    guard case .ran(let sequence, let outcome) = claim,
      members.quorum.isReached(by: claims.power(of: claim))
    else { return nil }
    let equal = latest.indices.compactMap { claims.claim(of: Seat($0)) == claim ? latest[$0] : nil }
    return Receipt(for: request, outcome, at: sequence, replies: equal, lineage: lineage)
  }

  private func claim(of reply: Reply) -> Claim? {
    let sequence = reply.statement.sequence
    switch reply.body.outcome {
    case .result, .refused(.resultTooLong): return .ran(sequence, reply.body.outcome)
    case .refused(.expired):
      // A replica that is behind refuses requests that expire too far ahead of it. That isn't
      // final.
      return sequence >= request.expiry ? .expired : nil
    case .refused(.forgotten): return .forgotten
    case .refused(let refusal): return .refused(refusal)
    }
  }
}

extension ReplyBody {
  func answers(_ request: Request) -> Bool {
    client == request.client && number == request.number && self.request == request.digest
  }
}
