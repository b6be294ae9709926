import Witan

/// Sends its view-changes only to the new leader. All others have to fetch them after the new-view.
struct ViewChangeHider: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    if case .viewChange(let viewChange) = message, viewChange.signer == context.id {
      context.sendToLeaders(viewChange)
    } else {
      context.pass(message, to: audience)
    }
  }
}

extension AdversaryContext {
  /// Sends a view-change to the leader of its view, and one for each of the next views to its
  /// leader, so that the leaders receive them first and name them in their new-views.
  mutating func sendToLeaders(_ viewChange: ViewChange) {
    for step in 0..<UInt64(members.count) {
      let view = viewChange.statement.view.advanced(by: step)
      let leader = members[members.leader(of: view)].id
      guard coalition.signers[leader] == nil,
        let message = restate(.viewChange(viewChange), { $0.with(view: view) })
      else { continue }
      pass(message, to: .one(leader))
    }
  }
}
