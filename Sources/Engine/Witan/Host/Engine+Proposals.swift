/// Compact proposals: pre-prepares that list only the digests of their requests. Clients send their
/// requests to all members, so the leader needn't send them again. `Replica` handles only whole
/// proposals: the engine compacts them at the leader, and completes them at the backups.
extension Engine {
  /// How long a backup waits for a proposal's missing request to arrive from its client, before it
  /// asks the leader for the request.
  private static let requestPatience = Micros.milliseconds(10)

  // MARK: The leader

  /// Returns the form in which a message is broadcast. A pre-prepare is compacted if that saves at
  /// least `digestThreshold` bytes, and any other message is returned unchanged.
  mutating func compactIfLarge(_ message: Message) -> Message {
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

  mutating func onCompactPrePrepare(_ proposal: Sealed<CompactBlock>, as message: Verified<Message>)
  {
    if incomplete.complete(with: proposal) { return deliverCompleteProposals() }
    let new = IncompleteProposals.Proposal(proposal, as: message, from: mempool)
    if new.isSettled(under: replica.parameters) { return deliverToReplica(new) }
    if incomplete.store(new, for: replica, at: now.uptime) { return }
    let statement = proposal.statement
    // The incomplete proposal wasn't kept, for example because it is for a later view. Each member
    // leads some later view, so a faulty one could fill the memory with such proposals. Ask for all
    // of the block's requests instead: that answer is complete, and needs no stored proposal.
    if statement.view >= replica.view, statement.sequence > replica.executed,
      statement.epoch == replica.epoch
    {
      sendFetchRequests(new.requests.indices, of: new.signed)
    }
  }

  mutating func completeProposals(with request: Request) {
    incomplete.add(request)
    deliverCompleteProposals()
  }

  /// Asks the leader for the requests that compact proposals still lack after a short wait. Returns
  /// the time at which to call this method again, or nil if no proposal is in that wait.
  mutating func fetchMissingRequests() -> Micros? {
    incomplete.removeOutdated(for: replica)
    // Wait longer while frames are being verified: a missing request may be among them.
    let longest = Micros(replica.parameters.minimumViewTimeout) / 4
    let patience = inbox.isChecking ? longest : min(longest, Self.requestPatience)
    while let proposal = incomplete.nextOverdue(after: patience, at: now.uptime) {
      sendFetchRequests(
        proposal.requests.indices.filter { proposal.requests[$0] == nil }, of: proposal.signed)
    }
    return incomplete.firstArrival.map { $0 + patience }
  }

  /// Asks the leader for the requests at these positions of its proposal. There is no retry: if the
  /// message or its answer is lost, the leader sends the whole proposal in response to this
  /// replica's status.
  private mutating func sendFetchRequests(
    _ indices: some Sequence<Int>, of proposal: SignedStatement
  ) {
    let query = replica.seal(
      .fetchRequests, MissingRequests(indices: indices.map { UInt32($0) }),
      view: proposal.statement.view,
      sequence: proposal.statement.sequence)
    add(.act(.send(.fetchRequests(query), to: proposal.signer)))
  }

  private mutating func deliverCompleteProposals() {
    while let proposal = incomplete.removeSettled(under: replica.parameters) {
      deliverToReplica(proposal)
    }
  }

  private mutating func deliverToReplica(_ proposal: IncompleteProposals.Proposal) {
    do throws(MessageError) {
      onMessage(
        try replica.verifier.completing(
          proposal.message, with: proposal.requests.compactMap(\.self)))
    } catch {
      feed(.invalid(proposal.message, error))
    }
  }
}
