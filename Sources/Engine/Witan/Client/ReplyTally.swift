/// Counts the replies of one epoch's members to one request. Both clients and gateways use it.
package struct ReplyTally: Sendable {
  /// What a member says about the request.
  package enum Content: Hashable, Sendable {
    /// The request was executed at this sequence, with this outcome. The signed digests aren't
    /// compared, because a member signs many replies together, and the batches may differ between
    /// members.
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

  /// Counts a reply. Returns what it says, and the voting power of all members that say the same.
  /// Returns nil if the reply doesn't count, for example because it is for another epoch or
  /// request.
  package mutating func add(_ verified: Verified<Reply>) -> (content: Content, power: VotingPower)?
  {
    let reply = verified.value
    guard reply.statement.epoch == epoch, reply.body.answers(request), let seat = verified.seat,
      let content = content(of: reply)
    else { return nil }
    if case .ran? = contents.content(of: seat), case .refused(let refusal) = content,
      refusal != .stale
    {
      // This member has already reported that the request ran, so the refusal is an older message
      // that arrived late: ignore it. The exception is "stale", which a member does answer after
      // the execution if another client has used the key since.
      return nil
    }
    latest[seat.index] = reply
    return (content, contents.record(content, of: seat, members: members))
  }

  /// Builds a receipt from the replies with this content. Nil unless the content reports an
  /// execution, and a quorum has sent it.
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
      // A replica that is behind also answers "expired" if the request's expiry is too far ahead of
      // its own latest block. Count the refusal only if the replica has reached the expiry, since
      // otherwise the request can still run.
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
