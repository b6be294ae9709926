/// Requests with claims. A solver may take longer than a view, so they are judged before they are proposed.
///
/// Each replica tells all others when it has proved a request, and passes the request to those that stay
/// silent. Only when a quorum has proved it does a leader propose it, or a backup expect that. Votes then
/// find their rulings in the cache. Safety doesn't depend on any of this: blocks are validated as ever.
extension Engine {
  private static let earlyProofLimit = 256

  mutating func announceProof(of digest: Digest) {
    guard mempool[digest] != nil else { return }
    for member in replica.members.members where earlyProofs[member.id]?.contains(digest) == true {
      mempool.recordProof(of: digest, by: member.id)
    }
    // Others probably take about as long, and repetitions would only slow them down.
    let pause = max(
      replica.pacemaker.retransmission,
      min(mempool.age(of: digest, at: now.uptime), replica.viewTimeout * 2))
    mempool.recordProof(of: digest, by: replica.id, repeatingAt: now.uptime + pause)
    sendProof(of: digest)
  }

  mutating func receive(proved signed: SignedStatement) {
    let digest = signed.statement.digest
    let member = signed.signer
    guard member != replica.id, replica.members.seat(of: member) != nil else { return }
    guard mempool[digest] != nil else {
      return earlyProofs[member] =
        earlyProofs[member, default: []].suffix(Self.earlyProofLimit - 1) + [digest]
    }
    mempool.recordProof(of: digest, by: member)
    admitIfProved(digest)
  }

  /// Messages may have been lost, members restarted, or left out by the client.
  mutating func repeatProofs() {
    guard mempool.count > 0, replica.isServing else { return }
    let members = replica.members.members.map(\.id)
    for request in mempool.dueProofs(
      at: now.uptime, again: replica.viewTimeout / 2, among: members.count)
    {
      guard sessions.judge(request, at: replica.executed.next) == .run else {
        mempool.remove(request.digest)
        withdraw([request.digest])
        continue
      }
      let provers = mempool.provers(of: request.digest)
      for member in members where member != replica.id && !provers.contains(member) {
        add(.act(.send(.request(request), to: member)))
      }
      sendProof(of: request.digest)
    }
  }

  private mutating func sendProof(of digest: Digest) {
    if replica.hasSeat {
      add(
        .act(.send(.proved(replica.sign(.proved, view: 0, sequence: 0, digest: digest)), to: nil)))
    }
    admitIfProved(digest)
  }

  private mutating func admitIfProved(_ digest: Digest) {
    let provers = mempool.provers(of: digest)
    let members = replica.members
    guard provers.contains(replica.id), members.quorum.isReached(by: members.power(of: provers)),
      mempool.admit(digest, at: now.uptime), !mempool.isProposed(digest),
      let request = mempool[digest]
    else { return }
    ask(.returned([request]))
  }

  /// Another revision, solver or budget may judge the waiting requests differently.
  mutating func offerAgain() {
    let requests = mempool.oldest(.max)
    offerParameters = replica.parameters
    earlyProofs = [:]
    let earlier = exchange(&mempool, with: Mempool(under: offerParameters))
    gate.byteLimit = offerParameters.queueBytes
    withdraw(requests.map(\.digest))
    // A request beyond a lowered limit would fit into no block, and hold up all that follow it.
    for request in requests where request.footprint <= replica.parameters.requestByteLimit {
      let sender = earlier.sender(of: request.digest)?.owner
      let isKept = try? mempool.add(request, from: sender, at: now.uptime)
      if isKept == true { ask(.offer(request)) }
    }
  }
}
