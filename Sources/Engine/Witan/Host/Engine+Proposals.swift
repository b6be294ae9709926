/// Proposals by digest. Clients send their requests to all members, so the leader needn't send them
/// again. The replica knows only whole proposals: the engine compacts them at the leader, and
/// completes them at the backups.
extension Engine {
  /// The time for which a backup expects a missing request from its client.
  private static let requestPatience = Micros.milliseconds(10)

  // MARK: The leader

  /// The form in which all other members get a message.
  mutating func compacted(_ message: Message) -> Message {
    guard case .prePrepare(let proposal) = message,
      proposal.body.footprint >= replica.parameters.digestThreshold
    else { return message }
    let savedBytes = proposal.body.requests.reduce(0) {
      $0 + Request.minimumSize + $1.operationBytes
    }
    guard savedBytes >= max(1, replica.parameters.digestThreshold) else { return message }
    return .compactPrePrepare(
      Sealed(signed: proposal.signed, body: CompactBlock(proposal.body, including: [])))
  }

  // MARK: Backups

  mutating func receive(_ proposal: Sealed<CompactBlock>, as message: Verified<Message>) {
    if incomplete.complete(with: proposal) { return deliverCompleteProposals() }
    let new = IncompleteProposals.Proposal(proposal, as: message, from: mempool)
    if new.isSettled(under: replica.parameters) { return deliver(new) }
    if incomplete.keep(new, for: replica, at: now.uptime) { return }
    let statement = proposal.statement
    // Each member leads some later view, and must not fill the memory with its proposals. An answer
    // with all requests needs none.
    if statement.view >= replica.view, statement.sequence > replica.executed,
      statement.epoch == replica.epoch
    {
      fetch(new.requests.indices, of: new.signed)
    }
  }

  mutating func completeProposals(with request: Request) {
    incomplete.add(request)
    deliverCompleteProposals()
  }

  /// Asks the leader for the requests that haven't come in time. Returns when to look again.
  mutating func fetchMissingRequests() -> Micros? {
    incomplete.removeOutdated(for: replica)
    // A request that has arrived may still wait for its check.
    let longest = Micros(replica.parameters.minimumViewTimeout) / 4
    let patience = inbox.isChecking ? longest : min(longest, Self.requestPatience)
    while let proposal = incomplete.nextOverdue(after: patience, at: now.uptime) {
      fetch(proposal.requests.indices.filter { proposal.requests[$0] == nil }, of: proposal.signed)
    }
    return incomplete.firstArrival.map { $0 + patience }
  }

  /// If this question or its answer is lost, the replica's status brings the whole proposal.
  private mutating func fetch(_ indices: some Sequence<Int>, of proposal: SignedStatement) {
    let query = replica.seal(
      .fetchRequests, MissingRequests(indices: indices.map { UInt32($0) }),
      view: proposal.statement.view,
      sequence: proposal.statement.sequence)
    add(.act(.send(.fetchRequests(query), to: proposal.signer)))
  }

  private mutating func deliverCompleteProposals() {
    while let proposal = incomplete.removeSettled(under: replica.parameters) { deliver(proposal) }
  }

  private mutating func deliver(_ proposal: IncompleteProposals.Proposal) {
    do throws(Rejection) {
      receive(
        try replica.verifier.completing(
          proposal.message, with: proposal.requests.compactMap(\.self)))
    } catch {
      replica.reject(proposal.message, error, into: &effects)
      performEffects()
    }
  }
}
