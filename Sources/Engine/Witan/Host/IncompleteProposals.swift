/// The compact proposals (pre-prepares that list only the digests of their requests) for which this
/// backup still lacks some requests, oldest first.
struct IncompleteProposals: Sendable {
  struct Proposal: Sendable {
    let message: Verified<Message>
    let signed: SignedStatement
    private(set) var requests: [Request?]
    /// The index in `requests` of each missing request, by its digest.
    private var missing: [Digest: Int] = [:]
    private var footprint = 0

    init(_ compact: Sealed<CompactBlock>, as message: Verified<Message>, from mempool: Mempool) {
      self.message = message
      signed = compact.signed
      requests = Array(repeating: nil, count: compact.body.digests.count)
      missing.reserveCapacity(requests.count)
      for (index, digest) in compact.body.digests.enumerated() { missing[digest] = index }
      for request in compact.body.included { add(request) }
      for digest in compact.body.digests {
        if let request = mempool[digest] { add(request) }
      }
    }

    fileprivate mutating func add(_ request: Request) {
      guard let index = missing.removeValue(forKey: request.digest) else { return }
      requests[index] = request
      footprint += request.footprint
    }

    /// Whether there is no need to wait for further requests, because the proposal is complete or
    /// is already too large to be valid.
    func isSettled(under parameters: Parameters) -> Bool {
      missing.isEmpty || footprint > parameters.blockByteLimit
    }
  }

  /// The proposals with their times of arrival. The time is set to nil once the leader has been
  /// asked for the missing requests.
  private var entries: [(proposal: Proposal, arrival: Micros?)] = []

  var count: Int { entries.count }
  var isEmpty: Bool { entries.isEmpty }

  /// The arrival of the oldest proposal for which the leader wasn't asked yet.
  var firstArrival: Micros? { entries.first { $0.arrival != nil }?.arrival }

  /// Stores a proposal until its requests arrive. Returns false if the replica doesn't await the
  /// proposal, already has one for that sequence number here, or has no room for another.
  mutating func store(_ proposal: Proposal, for replica: Replica, at now: Micros) -> Bool {
    let statement = proposal.signed.statement
    guard replica.awaits(statement), count < 2 * Proposer.depth,
      !entries.contains(where: { $0.proposal.signed.statement.sequence == statement.sequence })
    else { return false }
    entries.append((proposal, now))
    return true
  }

  mutating func add(_ request: Request) {
    for index in entries.indices { entries[index].proposal.add(request) }
  }

  /// Adds the requests that the leader has sent to the stored proposal that they belong to. Returns
  /// false if no such proposal is stored.
  mutating func complete(with answer: Sealed<CompactBlock>) -> Bool {
    let index = entries.firstIndex { $0.proposal.signed.statement == answer.statement }
    guard let index else { return false }
    for request in answer.body.included { entries[index].proposal.add(request) }
    return true
  }

  mutating func removeOutdated(for replica: Replica) {
    entries.removeAll { !replica.awaits($0.proposal.signed.statement) }
  }

  mutating func removeSettled(under parameters: Parameters) -> Proposal? {
    let index = entries.firstIndex { $0.proposal.isSettled(under: parameters) }
    return index.map { entries.remove(at: $0).proposal }
  }

  /// Returns the next proposal that has been incomplete for at least `patience`. Each proposal is
  /// returned only once.
  mutating func nextOverdue(after patience: Micros, at now: Micros) -> Proposal? {
    guard let arrival = firstArrival, now >= arrival + patience,
      let index = entries.firstIndex(where: { $0.arrival == arrival })
    else { return nil }
    entries[index].arrival = nil
    return entries[index].proposal
  }
}

extension Replica {
  /// Whether a proposal is for an empty slot of the present view.
  fileprivate func awaits(_ proposal: Statement) -> Bool {
    proposal.epoch == epoch && proposal.view == view
      && window.contains(proposal.sequence) && !window[proposal.sequence].isDecided
      && (phase != .active || window[proposal.sequence].proposedAt == nil)
  }
}
