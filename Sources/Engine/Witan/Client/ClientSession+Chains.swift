/// Several requests in flight.
///
/// Replicas run a chained request only right after all calls of the one before it, so no leader can
/// change their order. The session sends it at once, but looks at its replies only when the earlier
/// requests have ended.
extension ClientSession {
  struct ChainedRequest: Sendable {
    let bundle: Bundle
    let request: Request
    let sentAt: Micros
    /// The latest reply of each member, unverified.
    var replies: [Reply] = []
  }

  /// Whether a bundle that begins with `Request.chainedCalls` can be submitted now.
  package var canChain: Bool {
    guard case .requesting(let first) = phase else { return false }
    // Further requests would add to an overload.
    return first.request.hasSeparateCalls && chained.count + 1 < Bounds.chainedRequests
      && !isCongested
      && number < .max - UInt64(Bounds.chainedRequests)
  }

  mutating func chain(_ bundle: Bundle, into effects: inout [Effect]) {
    let request = request(for: bundle, number: number + UInt64(1 + chained.count))
    chained.append(ChainedRequest(bundle: bundle, request: request, sentAt: now))
    effects.append(.broadcast(request))
  }

  func repeatChained(into effects: inout [Effect]) {
    if !isCongested { effects += chained.map { .broadcast($0.request) } }
  }

  mutating func keepForChained(_ reply: Reply) {
    guard members.seat(of: reply.signer) != nil,
      let index = chained.firstIndex(where: { reply.answers($0.request) })
    else { return }
    chained[index].replies.removeAll { $0.signer == reply.signer }
    chained[index].replies.append(reply)
  }

  /// The request before the chained ones has ended.
  mutating func continueChain(
    after first: Request, _ completion: Completion, into effects: inout [Effect]
  ) {
    switch completion {
    case .executed(let reply, let block) where first.isCompleted(by: reply):
      promoteChained(after: block, into: &effects)
    case .executed, .executedWithoutResult, .notTaken(.tooLarge):
      endChain(as: .skipped, into: &effects)
    // They share its fate, as its own calls do: if it still runs, they may run, too.
    default: endChain(as: completion, into: &effects)
    }
  }

  private mutating func endChain(as completion: Completion, into effects: inout [Effect]) {
    number += UInt64(chained.count)
    effects += exchange(&chained, with: []).map { .finished(tag: $0.bundle.tag, completion) }
  }

  private mutating func promoteChained(after block: SequenceNumber, into effects: inout [Effect]) {
    let next = chained.removeFirst()
    phase = .requesting(
      Outstanding(
        bundle: next.bundle, request: next.request, tally: ClaimTally(peers: members.count),
        predecessor: block))
    repetitions = 0
    sentAt = next.sentAt
    setRequestTimer(into: &effects)
    // It has overtaken its predecessor, and replicas have dropped it.
    if next.replies.contains(where: { !$0.body.outcome.isExecuted }) {
      effects.append(.broadcast(next.request))
      repeatChained(into: &effects)
    }
    for reply in next.replies where reply.body.outcome.isExecuted { receive(reply, into: &effects) }
  }
}

extension Reply {
  func answers(_ request: Request) -> Bool {
    body.client == request.client && body.number == request.number && body.request == request.digest
  }
}
