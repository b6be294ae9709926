import Witan

/// Opens a view correctly, but proposes rivals of the view's last block before and afterwards.
///
/// The liar doesn't find this attack, which needs several messages that fit together.
struct RivalProposer: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard case .newView(let newView) = message else { return context.pass(message, to: audience) }
    let last = newView.statement.sequence.advanced(by: UInt64(newView.body.proposals.count))
    for case .prePrepare(let old) in context.coalition.heard where old.statement.sequence == last {
      let block = old.body.with(
        proposer: context.id, timestamp: old.body.header.timestamp + .microseconds(1))
      guard context.draw.chance(0.8),
        let rival = context.seal(.prePrepare, block, view: newView.statement.view, sequence: last)
      else { break }
      for delay in [0, context.viewTimeout] {
        context.pass(.prePrepare(rival), to: audience, after: delay)
      }
    }
    context.pass(message, to: audience, after: context.viewTimeout / 8)
  }
}
