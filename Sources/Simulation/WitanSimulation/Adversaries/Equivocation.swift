import Witan

/// Votes for two blocks. If its coalition proposed a second block, each half gets the vote for its
/// own; otherwise all replicas get both votes. As the leader, it adds a prepare to its proposal.
struct DoubleVoter: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .prePrepare(let proposal):
      let place = proposal.statement
      let vote = Statement(
        .prepare, epoch: place.epoch, view: place.view, sequence: place.sequence,
        digest: place.digest)
      if let signed = context.sign(vote) { context.pass(.prepare(signed), to: audience) }
    case .prepare(let vote), .commit(let vote):
      let second = context.secondBlock(at: vote.statement)
      let digest = second ?? vote.statement.digest.madeUp
      guard let other = context.restate(message, about: digest) else { break }
      let victims = context.victims ?? context.half
      context.pass(message, to: second == nil ? audience : audience.outside(victims))
      context.pass(other, to: second == nil ? audience : audience.among(victims))
      return
    default: break
    }
    context.pass(message, to: audience)
  }
}

extension AdversaryContext {
  /// The digest of the coalition's second block for the place of a vote.
  func secondBlock(at vote: Statement) -> Digest? {
    coalition.secondBlocks[Coalition.Position(vote)]?.body.digest
  }

  /// A second valid block for the same place: the requests reversed, a later timestamp, and the
  /// previous second block as parent if there is one. Later calls return the same block.
  mutating func secondBlock(beside proposal: Sealed<Block>) -> Sealed<Block>? {
    let index = Coalition.Position(proposal.statement)
    if let known = coalition.secondBlocks[index] { return known }
    var before = index
    before.sequence = index.sequence.previous
    let parent = coalition.secondBlocks[before]?.body.header
    let block = proposal.body.with(
      previous: parent?.digest,
      timestamp: max(proposal.body.header.timestamp + .microseconds(1), parent?.timestamp ?? 0),
      requests: proposal.body.requests.reversed())
    guard let second = reseal(proposal, block) else { return nil }
    coalition.propose(second, at: index)
    return second
  }
}
