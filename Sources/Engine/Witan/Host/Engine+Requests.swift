/// Client requests: admission, proposals and replies.
extension Engine {
  mutating func receive(
    _ request: Request, from connection: UInt64?, paidBy sender: WorkAccount.Owner?
  ) {
    if let connection { connections.add(request.digest, from: connection) }
    receive(request, isForwarded: false, paidBy: sender)
  }

  /// Accepts a request from its client, or forwarded by another replica.
  mutating func receive(
    _ request: Request, isForwarded: Bool, paidBy sender: WorkAccount.Owner? = nil
  ) {
    // Last, so that the mempool has the request when its block is accepted.
    defer { if !incomplete.isEmpty { completeProposals(with: request) } }
    // A successor network executes the blocks after a split again, and may get other results.
    guard replica.isServing, !replica.checkpoints.isHopeless else {
      return refuse(request, .notServing, isForwarded)
    }
    switch sessions.judge(request, at: replica.executed.next) {
    case .run: break
    case .refused(.notServing): return recordDamage()
    case .refused(let refusal): return refuse(request, refusal, isForwarded)
    case .repeated(let outcome, let sequence):
      if let sender, case .result(let stored) = outcome {
        // The result is read, hashed and sent again.
        accounts.charge(
          request: WorkAccounts.work(forBytes: 2 * stored.count), to: sender, at: now.uptime)
      }
      // Only the client gets an answer: its first reply may have been lost (OSDI '99 §4.1).
      return isForwarded
        ? report(.duplicate) : replyAgain(ReplyBody(to: request, outcome: outcome), at: sequence)
    }

    // A backup has admitted it, and would replace a leader that has no room for it.
    while isForwarded, let pending = mempool.makeRoom(for: request) { shed(pending) }
    do throws(Refusal) {
      let yields = !request.isDirective && sender.map { shouldYield($0) } == true
      guard try mempool.add(request, from: sender, yields: yields, at: now.uptime) else {
        return report(.duplicate)
      }
      if let sender { accounts.charge(accepted: request, to: sender, at: now.uptime) }
      ask(.offer(request))
    } catch {
      if let sender { accounts.recordWaste(of: request.footprint, from: sender) }
      refuse(request, error, isForwarded)
    }
  }

  /// Whether a sender's next request should wait for that of a lighter one, for at most the batch
  /// delay. A light client calls again just after its reply. A flood would have begun a new block
  /// by then, and each call would take two agreements.
  private mutating func shouldYield(_ sender: WorkAccount.Owner) -> Bool {
    // Backups must not suspect a leader for this wait.
    guard accounts.competesWithLighter(sender, at: now.uptime),
      replica.parameters.batchDelay <= replica.parameters.minimumViewTimeout / 4
    else { return false }
    // A machine without further frames may be waiting for this one's reply.
    guard case .machine(let machine) = sender else { return true }
    return checks.inbox?.hasFrames(from: machine) == true
  }

  /// Refuses requests if too many wait for a solver. Call it when the application has seen all
  /// offers, so that it doesn't hit those that are admitted at once.
  mutating func shedOffers() {
    while let last = mempool.makeRoom() { shed(last) }
  }

  private mutating func shed(_ request: Request) {
    withdraw([request.digest])
    refuse(request, .busy, false)
  }

  private mutating func refuse(_ request: Request, _ refusal: Refusal, _ isForwarded: Bool) {
    report(.refused(refusal))
    guard !isForwarded else { return }
    if refusals.sequence != replica.executed || refusals.bodies.count == 256 { sendRefusals() }
    refusals.bodies.append(reply(refusing: request, because: refusal))
  }

  private func reply(refusing request: Request, because refusal: Refusal) -> ReplyBody {
    guard !hasOutdatedSessions, refusal != .notServing else {
      return sessions.reply(refusing: request, because: .notServing)
    }
    guard let last = doubtfulNumber(covering: request) else {
      return sessions.reply(refusing: request, because: refusal)
    }
    // A probe asks only which numbers may have been used.
    return request.number == 0
      ? ReplyBody(stale: request, after: max(last, sessions.nextNumber(of: request.client) &- 1))
      : sessions.reply(refusing: request, because: .notServing)
  }

  /// Nil unless this request, or a later one of its client, may have run before the restart.
  private func doubtfulNumber(covering request: Request) -> UInt64? {
    doubtful.lastNumber(of: request.client, after: replica.executed).flatMap {
      $0 >= request.number ? $0 : nil
    }
  }

  /// Whether the state lacks blocks that this replica has replied to, or that are certified. Such a
  /// state can't justify a refusal: the request may have run in one of them.
  private var hasOutdatedSessions: Bool {
    max(replica.executed, lastApplied) < max(executedBefore, replica.position.low)
  }

  mutating func sendRefusals() {
    let (bodies, sequence) = exchange(&refusals, with: ([], replica.executed))
    reply(bodies, at: sequence)
  }

  mutating func report(_ rejection: Rejection) {
    if hasReports { add(.act(.report(.rejected(rejection, kind: nil, from: nil)))) }
  }

  /// The application refused a request. If another leader proposes it anyway, it may still run.
  mutating func decline(_ digest: Digest, reason: String, isFinal: Bool = false) {
    guard let request = mempool[digest] else { return }
    let isProposed = mempool.isProposed(digest)
    for proof in mempool[proofsOf: digest].statements { keepEarly(proof, from: proof.signer) }
    mempool.remove(digest)
    guard !isProposed, !hasOutdatedSessions, doubtfulNumber(covering: request) == nil else {
      return
    }
    reply([ReplyBody(declining: request, reason: reason, isFinal: isFinal)], at: replica.executed)
  }

  // MARK: Proposals

  /// Updates the replica's count of requests that it could propose.
  @inline(__always)
  mutating func recordDemand() {
    // The common case after a vote: there are no requests.
    if mempool.count > 0 || !replica.proposer.demand.isNone { updateDemand() }
  }

  private mutating func updateDemand() {
    var demand = replica.proposer.demand
    demand.hasRequests = mempool.hasAdmitted
    demand.ready = replica.isLeader ? mempool.ready : 0
    demand.canWait = demand.ready > 0 && mempool.yielding == demand.ready
    if mempool.count == 0 { demand.isOverdue = false }
    if demand != replica.proposer.demand { feed(.demand(demand)) }
  }

  /// The requests that the application chose, without those that have left the mempool or can't run
  /// any more.
  mutating func proposable(_ digests: [Digest]) -> [Request] {
    let requests = mempool.recordProposed(mempool.orderForBlock(digests))
    let next = replica.executed.next
    let void = requests.filter { sessions.judge($0, at: next) != .run }
    guard !void.isEmpty else { return requests }
    for request in void { mempool.remove(request.digest) }
    return requests.filter { !void.contains($0) }
  }

  /// Forwards requests that the leader may lack, and records whether it has withheld any.
  mutating func assessLeader() {
    guard mempool.count > 0, replica.phase == .active, !replica.isLeader, replica.isServing else {
      return
    }
    let sessions = sessions
    let next = replica.executed.next
    let (overdue, void) = mempool.overdue(
      at: now.uptime, after: replica.pacemaker.retransmission, again: replica.viewTimeout / 2,
      among: replica.members.count, isLeaderBusy: replica.nextToPropose == nil,
      hasProgress: replica.firstUndecided > next
        || now.uptime - replica.pacemaker.progressAt < replica.viewTimeout,
      isVoid: { sessions.judge($0, at: next) != .run })
    if !void.isEmpty { ask(.withdraw(void)) }
    for request in overdue.requests {
      add(.act(.send(.request(request), to: replica.currentLeader)))
    }
    var demand = replica.proposer.demand
    demand.isOverdue = overdue.isOverdue
    demand.validationTime = overdue.validationTime
    if demand != replica.proposer.demand { feed(.demand(demand)) }
  }

  // MARK: Replies

  /// Divides the time that a block took among the senders of its requests, by their costs. `time`
  /// is that of its execution, which unlike the costs includes pure computation.
  mutating func charge(for execution: Execution, with result: ExecutionResult, time: Micros) {
    let isKept = replica.window.keeps(execution.sequence)
    let proposedAt = isKept ? replica.window[execution.sequence].proposedAt : nil
    let delay = accounts.times.delay(ofBlockProposedAt: proposedAt, executedAt: now.uptime)
    let saving = accounts.times.timeToSave(result.changedBytes)
    accounts.times.changedBytes += result.changedBytes
    let weights = zip(execution.requests, result.costs).map {
      UInt64($0.footprint + $1 * Meter.spaceStep)
    }
    let total = weights.reduce(0, +)
    for (request, weight) in zip(execution.requests, weights) {
      // A delay may have other causes, so a request is blamed only in proportion to its size.
      let blamed = min(delay * weight / total, Micros(weight / 2))
      // In a simulation no time has passed.
      let work = max(time * weight / total, blamed, Micros(weight / 256)) + saving * weight / total
      let sender = mempool.sender(of: request.digest)
      switch sender?.owner {
      case nil, .replica: accounts.charge(foreign: work, at: now.uptime)
      case .machine: break
      }
      guard let (owner, wasForwarded) = sender else { continue }
      // A client that gives each member other requests would otherwise get the share of a client
      // from each.
      let factor = wasForwarded ? UInt64(replica.members.count) : 1
      accounts.charge(executed: request, work: work * factor, to: owner, at: now.uptime)
    }
  }

  /// Removes the requests of an executed block unless they wait, and the oldest others that can't
  /// run any more. Returns those that are still in the application's queue.
  mutating func removeRequests(of execution: Execution) -> [Digest] {
    let next = execution.sequence.next
    let waiting = Set(execution.waiting.lazy.map(\.digest))
    var open: [Digest] = []
    for request in execution.block.requests where !waiting.contains(request.digest) {
      let isOpen = !mempool.isProposed(request.digest)
      if mempool.remove(request.digest), isOpen { open.append(request.digest) }
    }
    while let oldest = mempool.oldest, sessions.judge(oldest, at: next) != .run {
      mempool.remove(oldest.digest)
      open.append(oldest.digest)
    }
    return open
  }

  /// One signature covers all replies.
  mutating func reply(_ bodies: [ReplyBody], at sequence: SequenceNumber) {
    guard replica.ownSeat != nil, !bodies.isEmpty else { return }
    let replies = Reply.signed(
      bodies, epoch: replica.epoch, view: replica.view, sequence: sequence, by: replica.id,
      with: replica.signer, chain: replica.chain)
    for reply in replies { send(reply) }
    if bodies.contains(where: \.outcome.isExecuted) { recentReplies.add(replies) }
  }

  private mutating func replyAgain(_ body: ReplyBody, at sequence: SequenceNumber) {
    guard let signed = recentReplies.reply(with: body, at: sequence, in: replica.epoch) else {
      return reply([body], at: sequence)
    }
    send(signed)
  }

  private mutating func send(_ reply: Reply) {
    if reply.body.outcome.isExecuted, isTraced { outputs.append(.reply(reply.statement)) }
    add(.act(.reply(reply, to: connections.takeReceivers(for: reply.body.request))))
  }
}

extension Replica {
  /// Whether this replica can serve clients: it is a member, and its state isn't known to differ
  /// from the certified one.
  var isServing: Bool { ownSeat != nil && isTrusted }

  /// Whether this replica votes in its epoch.
  package var hasSeat: Bool { ownSeat != nil }
  package var hasVotingPower: Bool { ownSeat.map { members[$0].power > 0 } ?? false }

  /// Whether the application's state isn't known to differ from the certified one.
  package var isTrusted: Bool { execution.isTrusted }

  /// The block of the latest certified state that this replica has.
  package var servableSequence: SequenceNumber? { isTrusted ? servableCertificate?.sequence : nil }
}
