/// The state of a leader. Its proposals are handled like any other from the moment they are made;
/// its vote is the pre-prepare.
struct Proposer: Sendable {
  /// The number of blocks by which proposals and votes may be ahead of execution. That is enough to
  /// fill the round trips, and a request may have to wait for all of them.
  static let depth: UInt64 = 16

  var demand = Demand()
  /// The time since which the leader has had a request that it hasn't proposed.
  var overdueSince: Micros = 0
  /// Whether the host is choosing the requests of the next block.
  var isAsking = false
  /// Whether the leader waits for more requests, or for the application to offer some.
  var isWaiting = false
  /// Whether the leader has already waited for more requests.
  var hasWaited = false
  /// The maximum number of requests in a block. The application may refuse some requests together
  /// that it accepts alone: after a refusal the next block has half as many, and after a valid
  /// block the limit doubles.
  var limit = UInt32.max
  /// Each client's first request in withdrawn blocks. They are proposed before any other: at the
  /// end of the queue, one could be part of a refused block each time. A client's further requests
  /// wait for its turn.
  var withdrawn: [Request] = []

  mutating func recordValid() { limit = limit > .max / 2 ? .max : limit * 2 }

  /// A view begins or ends.
  mutating func reset() { self = Proposer(demand: demand, overdueSince: overdueSince) }
}

extension Replica {
  /// Whether a sequence lies beyond a possible end of the epoch that isn't stable yet. Nothing is
  /// proposed there, because its members aren't known.
  @inline(__always)
  func endsEpoch(before sequence: SequenceNumber) -> Bool { sequence > position.possibleEnd }

  var firstUndecided: SequenceNumber {
    var sequence = max(window.low, execution.executed).next
    while window.contains(sequence), window[sequence].isDecided { sequence = sequence.next }
    return sequence
  }

  /// The sequence of the leader's next block, or nil if the pipeline or the window is full.
  var nextToPropose: SequenceNumber? {
    var sequence = firstUndecided
    while window.contains(sequence),
      window[sequence].proposal != nil || window[sequence].isDecided
    {
      sequence = sequence.next
    }
    guard window.contains(sequence), sequence <= lastVotable, !endsEpoch(before: sequence) else {
      return nil
    }
    return sequence
  }

  /// Asks the host for the requests of the next block, if this replica leads, has a free slot, and
  /// requests are waiting.
  mutating func askForRequests(into effects: inout Effects) {
    if proposer.demand.needsBlock { proposeEmptyBlock(into: &effects) }
    guard proposer.demand.ready > 0 || !proposer.withdrawn.isEmpty, phase == .active, isLeader,
      execution.isTrusted,
      !proposer.isAsking, !proposer.isWaiting || proposer.hasWaited, let index = nextToPropose
    else { return }
    // After a refusal, a block may be refused again, and would take the next ones along.
    guard proposer.limit > 1 || awaitedVerdicts.isEmpty else { return }
    // A block costs as much as many requests. These gather while an earlier block is undecided.
    let count = Int(min(parameters.blockRequestLimit, proposer.limit))
    guard proposer.withdrawn.isEmpty else {
      let requests = Array(proposer.withdrawn.prefix(count))
      proposer.withdrawn.removeFirst(requests.count)
      proposer.isAsking = true
      _ = propose(requests, into: &effects)
      return
    }
    let gathers =
      parameters.batchDelay > .zero && proposer.demand.ready < count
      && index > firstUndecided
    if gathers, proposer.isWaiting { return }
    if gathers, !proposer.hasWaited {
      proposer.hasWaited = true
      wait(for: Micros(parameters.batchDelay))
      return
    }
    guard isCloseToExecution(at: index), backupsHaveRoom(at: index) else { return }
    proposer.isWaiting = false
    timers.cancel(.propose)
    proposer.hasWaited = false
    proposer.isAsking = true
    let lead = proposer.demand.lead
    let bytes = min(Int(parameters.blockByteLimit), lead.bytes)
    effects.append(.ask(.assemble(count: min(count, lead.count), bytes: bytes)))
  }

  /// One block can always be agreed on while another is executed.
  private func isCloseToExecution(at sequence: SequenceNumber) -> Bool {
    var blocks = 0
    var left = proposer.demand.lead
    for raw in max(window.low, executed).next.rawValue..<sequence.rawValue {
      let slot = window[SequenceNumber(raw)]
      guard let block = slot.decidedBlock ?? slot.proposedBlock, !block.requests.isEmpty else {
        continue
      }
      blocks += 1
      left.count -= block.requests.count
      left.bytes -= block.footprint
    }
    return blocks < 2 || left.count > 0 && left.bytes > 0
  }

  private mutating func wait(for span: Micros) {
    proposer.isWaiting = true
    timers.set(.propose, at: now + span)
  }

  /// Makes a block of the requests that the host chose.
  mutating func propose(_ offered: [Request], into effects: inout Effects) -> Rejection? {
    guard proposer.isAsking else { return .unexpectedAnswer }
    proposer.isAsking = false
    // An application's queue may count less than the footprint.
    var room = Int(parameters.blockByteLimit)
    let requests = Array(
      offered.prefix { request in
        room -= request.footprint
        return room >= 0
      })
    if room < 0 { effects.append(.returned(Array(offered.dropFirst(requests.count)))) }
    guard !requests.isEmpty, isLeader, phase == .active, let sequence = nextToPropose,
      let parent = parent(of: sequence)
    else {
      if !requests.isEmpty { effects.append(.returned(requests)) }
      // The application may hold requests back for a while: ask again later.
      if isLeader { wait(for: Micros(parameters.minimumViewTimeout) / 4) }
      return nil
    }
    propose(requests, at: sequence, after: parent, into: &effects)
    return nil
  }

  private mutating func proposeEmptyBlock(into effects: inout Effects) {
    guard phase == .active, isLeader, !proposer.isAsking, !isBehind, let sequence = nextToPropose,
      let parent = parent(of: sequence)
    else { return }
    proposer.demand.needsBlock = false
    guard !hasCheckpoint(before: sequence) else { return }
    propose([], at: sequence, after: parent, into: &effects)
    while phase == .active, let next = nextToPropose, next <= proposer.demand.lastEmptyBlock,
      let previous = self.parent(of: next)
    {
      propose([], at: next, after: previous, into: &effects)
    }
  }

  /// Whether a block that isn't executed yet will, or may, be followed by a checkpoint.
  private func hasCheckpoint(before end: SequenceNumber) -> Bool {
    (executed.next.rawValue..<end.rawValue).contains { raw in
      let slot = window[SequenceNumber(raw)]
      return (slot.decidedBlock ?? slot.proposedBlock).map(parameters.isCheckpoint) ?? true
    }
  }

  private mutating func propose(
    _ requests: [Request], at sequence: SequenceNumber, after parent: Parent,
    into effects: inout Effects
  ) {
    let block = Block(
      height: sequence, previous: parent.digest, proposer: id,
      timestamp: max(timeOfDay, parent.timestamp), epoch: position.epoch, requests: requests)
    let proposal = sign(.prePrepare, view: view, sequence: sequence, digest: block.digest)
    setProposal(block.header, signature: proposal.signature, .linked)
    window[sequence].keep(block)
    advance(from: sequence, into: &effects)
  }

  /// The application refused a block of this leader. It wasn't sent to any replica, and is dropped
  /// together with all later ones.
  ///
  /// A request may have become invalid since it was admitted. If it was alone in the block, it is
  /// discarded: otherwise it would come first again, and take the blocks after it along each time.
  /// Its client or the backups send it again.
  mutating func withdrawProposals(from first: SequenceNumber, into effects: inout Effects) {
    let refused = window[first].proposedBlock?.requests ?? []
    var requests: [Request] = []
    for raw in window.sequences where raw >= first.rawValue {
      let sequence = SequenceNumber(raw)
      guard window[sequence].proposal != nil, !window[sequence].isVotedFor else { continue }
      requests += window[sequence].proposedBlock?.requests ?? []
      window[sequence].proposal = nil
    }
    let dropped = awaitedVerdicts.filter { $0.sequence >= first }
    awaitedVerdicts.removeAll { $0.sequence >= first }
    if !dropped.isEmpty { effects.append(.ask(.withdraw(dropped.map(\.digest)))) }
    requests = requests.dropFirst(refused.count == 1 ? 1 : 0) + proposer.withdrawn
    var clients: Set<PublicKey> = []
    proposer.withdrawn = []
    var further: [Request] = []
    for request in requests {
      if clients.insert(request.client).inserted {
        proposer.withdrawn.append(request)
      } else {
        further.append(request)
      }
    }
    if !further.isEmpty { effects.append(.returned(further)) }
    proposer.limit = UInt32(max(1, refused.count / 2))
    if refused.count == 1 { effects.append(.discard(refused[0].digest)) }
  }
}
