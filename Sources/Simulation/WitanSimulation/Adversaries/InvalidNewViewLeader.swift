import Witan

/// Opens views with invalid new-views: blocks dropped or replaced, too few or repeated
/// view-changes, or those of an earlier view. It also opens views that it doesn't lead.
struct InvalidNewViewLeader: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    switch message {
    case .newView(let newView):
      if context.draw.chance(0.25), resurrect(newView, for: audience, &context) { return }
      if context.draw.chance(0.5) { return contradict(newView, for: audience, &context) }
      if let forgery = forged(about: newView, &context) {
        context.pass(.newView(forgery), to: audience)
      }
    case .viewChange(let viewChange):
      context.pass(message, to: audience)
      guard !context.isLedByCoalition(viewChange.statement.view) else { return }
      let usurped = NewViewBody(viewChanges: [viewChange.signed], proposals: [])
      let position = viewChange.statement
      if let forgery = context.seal(
        .newView, usurped, view: position.view, sequence: position.sequence)
      {
        context.pass(.newView(forgery), to: audience)
      }
    default: context.pass(message, to: audience)
    }
  }

  /// Opens the view correctly, but proposes rivals of its last block before and afterwards.
  private func contradict(
    _ newView: NewView, for audience: Audience, _ context: inout AdversaryContext
  ) {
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
    context.pass(.newView(newView), to: audience, after: context.viewTimeout / 8)
  }

  /// Opens the view with the members' view-changes for an earlier one, hiding what was prepared
  /// since. Returns false if there are none.
  private func resurrect(
    _ newView: NewView, for audience: Audience, _ context: inout AdversaryContext
  ) -> Bool {
    let position = newView.statement
    let past = newView.body.viewChanges.compactMap { named in
      context.coalition.heard.lazy.compactMap { message -> ViewChange? in
        guard case .viewChange(let old) = message, old.signer == named.signer,
          old.statement.epoch == position.epoch
        else { return nil }
        return old
      }.first
    }
    guard past.count == newView.body.viewChanges.count,
      past.contains(where: { $0.statement.view < position.view })
    else { return false }
    let selection = Selection(of: past, chain: context.chain)
    let proposals = selection.headers.compactMap { header in
      context.sign(
        Statement(
          .prePrepare, epoch: position.epoch, view: position.view, sequence: header.height,
          digest: header.digest))?.signature
    }
    let body = NewViewBody(viewChanges: past.map(\.signed), proposals: proposals)
    guard let forgery = context.seal(.newView, body, view: position.view, sequence: selection.base)
    else {
      return false
    }
    context.pass(.newView(forgery), to: audience)
    // No other replica keeps the old view-changes.
    for old in past {
      context.pass(.viewChange(old), to: audience, after: context.viewTimeout / 16)
    }
    return true
  }

  private func forged(about newView: NewView, _ context: inout AdversaryContext) -> NewView? {
    let body = newView.body
    var viewChanges = body.viewChanges
    var proposals = body.proposals
    let isEmpty = proposals.isEmpty
    switch context.draw.integer(in: isEmpty ? 3...9 : 0...9) {
    case 0: proposals.removeLast()
    case 1: proposals.removeAll()
    case 2:
      let statement = Statement(
        .prePrepare, epoch: context.epoch, view: newView.statement.view,
        sequence: newView.statement.sequence.next, digest: newView.statement.digest.madeUp)
      if let signature = context.sign(statement)?.signature { proposals[0] = signature }
    case 3, 7...:
      viewChanges.removeLast()
      if context.draw.chance(0.25) { viewChanges = Array(viewChanges.prefix(1)) }
    case 4: viewChanges = viewChanges.dropLast() + viewChanges.prefix(1)
    case 5:
      // Its own view-change is for the next view.
      guard let own = viewChanges.firstIndex(where: { $0.signer == context.id }),
        let honest = context.coalition.heard.last(where: { $0.signed == viewChanges[own] }),
        let other = context.restate(honest, { $0.with(view: $0.view.next) }),
        let signed = other.signed
      else { break }
      viewChanges[own] = signed
      context.pass(other)
    default:
      let statement = newView.statement.with(sequence: newView.statement.sequence.next)
      return context.seal(.newView, body, view: statement.view, sequence: statement.sequence)
    }
    return context.reseal(newView, NewViewBody(viewChanges: viewChanges, proposals: proposals))
  }
}
