/// A compact proposal, until all its requests are here.
struct IncompleteProposal: Sendable {
  fileprivate let message: Verified<Message>
  fileprivate let signed: SignedStatement
  fileprivate let arrival: Micros
  fileprivate var hasAsked = false
  private(set) var requests: [Request?]
  /// The places of the missing requests.
  private(set) var missing: [Digest: Int] = [:]
  private(set) var footprint = 0

  fileprivate init(
    _ proposal: Sealed<CompactBlock>, as message: Verified<Message>, at now: Micros
  ) {
    self.message = message
    signed = proposal.signed
    arrival = now
    requests = Array(repeating: nil, count: proposal.body.digests.count)
    missing.reserveCapacity(requests.count)
    for (index, digest) in proposal.body.digests.enumerated() { missing[digest] = index }
  }

  fileprivate mutating func add(_ request: Request) {
    guard let index = missing.removeValue(forKey: request.digest) else { return }
    requests[index] = request
    footprint += request.footprint
  }
}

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
    let statement = proposal.statement
    if let index = incomplete.firstIndex(where: { $0.signed.statement == statement }) {
      for request in proposal.body.included { incomplete[index].add(request) }
      return deliverCompleteProposals()
    }
    var new = IncompleteProposal(proposal, as: message, at: now.uptime)
    for request in proposal.body.included { new.add(request) }
    for digest in proposal.body.digests {
      if let request = mempool[digest] { new.add(request) }
    }
    guard !isSettled(new) else { return deliver(new) }
    if awaits(statement), incomplete.count < 2 * Proposer.depth,
      !incomplete.contains(where: { $0.signed.statement.sequence == statement.sequence })
    {
      return incomplete.append(new)
    }
    // Each member leads some later view, and must not fill the memory with its proposals. An answer
    // with all requests needs none.
    if statement.view >= replica.view, statement.sequence > replica.executed,
      statement.epoch == replica.epoch
    {
      fetch(new.requests.indices, of: new.signed)
    }
  }

  mutating func completeProposals(with request: Request) {
    for index in incomplete.indices { incomplete[index].add(request) }
    deliverCompleteProposals()
  }

  /// Asks the leader for the requests that haven't come in time. Returns when to look again.
  mutating func fetchMissingRequests() -> Micros? {
    incomplete = incomplete.filter { awaits($0.signed.statement) }
    // A request that has arrived may still wait for its check.
    let longest = Micros(replica.parameters.minimumViewTimeout) / 4
    let patience = inbox.isChecking ? longest : min(longest, Self.requestPatience)
    for index in incomplete.indices where !incomplete[index].hasAsked {
      let proposal = incomplete[index]
      guard now.uptime >= proposal.arrival + patience else { return proposal.arrival + patience }
      incomplete[index].hasAsked = true
      fetch(proposal.requests.indices.filter { proposal.requests[$0] == nil }, of: proposal.signed)
    }
    return nil
  }

  /// If this question or its answer is lost, the replica's status brings the whole proposal.
  private mutating func fetch(_ indices: some Sequence<Int>, of proposal: SignedStatement) {
    let query = replica.seal(
      .fetchRequests, MissingRequests(indices: indices.map { UInt32($0) }),
      view: proposal.statement.view,
      sequence: proposal.statement.sequence)
    add(.act(.send(.fetchRequests(query), to: proposal.signer)))
  }

  /// Whether a proposal is for an empty slot of the present view.
  private mutating func awaits(_ proposal: Statement) -> Bool {
    proposal.epoch == replica.epoch && proposal.view == replica.view
      && replica.window.contains(proposal.sequence) && !replica.window[proposal.sequence].isDecided
      && (replica.phase != .active || replica.window[proposal.sequence].proposedAt == nil)
  }

  /// Whether a proposal is complete, or already too large to be valid.
  private mutating func isSettled(_ proposal: IncompleteProposal) -> Bool {
    proposal.missing.isEmpty || proposal.footprint > replica.parameters.blockByteLimit
  }

  private mutating func deliverCompleteProposals() {
    while let index = incomplete.firstIndex(where: { isSettled($0) }) {
      deliver(incomplete.remove(at: index))
    }
  }

  private mutating func deliver(_ proposal: IncompleteProposal) {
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
