/// The replies of the latest members to one request. Clients and gateways count them with this.
package struct ReplyTally: Sendable {
  /// What a member says about the request.
  package enum Content: Hashable, Sendable {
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
  private var contents: MemberTally<Content>
  private var latest: [Reply?]

  package init(for request: Request, among members: Membership, in epoch: Epoch) {
    self.request = request
    self.epoch = epoch
    self.members = members
    contents = MemberTally(peers: members.count)
    latest = Array(repeating: nil, count: members.count)
  }

  var heard: VotingPower { contents.heard }

  /// Each member's latest reply.
  package var replies: [Reply] { latest.compactMap(\.self) }

  /// Returns what the reply says, and the voting power of all that say the same. Nil if it doesn't
  /// count.
  package mutating func add(_ verified: Verified<Reply>) -> (content: Content, power: VotingPower)?
  {
    let reply = verified.value
    guard reply.statement.epoch == epoch, reply.body.answers(request), let seat = verified.seat,
      let content = content(of: reply)
    else { return nil }
    if case .ran? = contents.content(of: seat), case .refused(let refusal) = content,
      refusal != .stale
    {
      // Said before it ran, and late. But it does become stale if another session uses the key
      // afterwards.
      return nil
    }
    latest[seat.index] = reply
    return (content, contents.record(content, of: seat, members: members))
  }

  /// Nil unless a quorum says this, and it is an execution.
  package func receipt(for content: Content, lineage: [EpochChange]) -> Receipt? {
    guard case .ran(let sequence, let outcome) = content,
      members.quorum.isReached(by: contents.power(of: content))
    else { return nil }
    let equal = latest.indices.compactMap {
      contents.content(of: Seat($0)) == content ? latest[$0] : nil
    }
    return Receipt(for: request, outcome, at: sequence, replies: equal, lineage: lineage)
  }

  private func content(of reply: Reply) -> Content? {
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
