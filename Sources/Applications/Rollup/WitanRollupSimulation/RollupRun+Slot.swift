import Witan
import WitanDraw
import WitanEvents
import WitanLedger
import WitanRollup
import WitanRollupEvents

/// A slot: a block is prepared, proposed, verified, attested, and sent to L1.
extension RollupRun {
  /// Runs a slot; returns whether a block was proposed.
  mutating func runSlot(_ slot: SlotNumber) throws -> Bool {
    let start = table.start(of: slot)
    // Wait for L1's result of the slot before.
    let known = max(start, l1.knownSince)
    guard let proposer = proposer(of: slot, at: known) else {
      metrics.missedSlots += 1
      return false
    }
    let begin = max(known, syncedAt[proposer])
    let block = prepare(slot, by: proposer, at: begin)
    metrics.proposed += 1
    if population.isEquivocal[proposer] {
      equivocate(slot, block, by: proposer)
      return true
    }
    let isWrong = population.isWrong[proposer]
    if isWrong { metrics.invalid += 1 }
    record(
      .blockProposed, at: block.time, actor: proposer, value: UInt64(block.header.transactions),
      detail: isWrong ? 1 : 0, slot: slot)
    spread(from: proposer, tenths: 10)
    recordLosses(at: block.time, slot, of: 0)
    network.propagation.record(
      like: Event(.blockReceived, at: block.time, slot: slot.short, actor: NodeID(proposer)),
      into: &sorter)
    let votes = attest(slot, block, by: proposer, network.propagation.deliveries)
    submit(slot, block, by: proposer, votes)
    return true
  }

  /// A block with the data of its proposal.
  struct Prepared {
    var header: RollupHeader
    var effects: [UInt8]
    let time: Micros
    let transactions: [TransactionPool.Waiting]
    /// The time until which members attest.
    let closing: Micros
    /// The time until which attestations count.
    let deadline: Micros
    /// The earliest time at which L1 can process it.
    let opening: Micros
  }

  mutating func sendTransactions(upTo time: Micros, for slot: SlotNumber) {
    guard pool.isFed else { return }
    var sent: [(Int, UInt64, TransactionPool.Waiting)] = []
    let next = scheduled(slot)
    pool.send(
      until: time, to: population.isOnline, next: next, publicAt: table.end(of: slot)
    ) { sent.append(($0, $1, $2)) }
    for (user, number, transaction) in sent {
      record(
        .transactionSubmitted, at: transaction.sentAt, actor: user, subject: Int(transaction.node),
        value: number, detail: transaction.publicAt > 0 ? 1 : 0,
        slot: table.slot(at: transaction.sentAt))
    }
    metrics.submittedTransactions += UInt64(sent.count)
  }

  /// The proposer of a slot; nil if it makes no block.
  private mutating func proposer(of slot: SlotNumber, at start: Micros) -> Int? {
    guard let node = scheduled(slot) else { return nil }
    record(
      .proposerAssigned, at: start, subject: node, value: scenario.deadline.rawValue, slot: slot)
    return proposes(node, in: slot) ? node : nil
  }

  /// The validator that may propose in a slot, by the committee that L1 has or will draw.
  private func scheduled(_ slot: SlotNumber) -> Int? {
    (l1.contracts.proposer(of: slot) ?? committeeSeats?.proposer(of: slot)).flatMap(node)
  }

  private func proposes(_ node: Int, in slot: SlotNumber) -> Bool {
    guard population.isOnline[node] else { return false }
    let profile = population.profiles[node]
    // Byzantine proposers also leave every tenth slot empty.
    if profile == .byzantine, slot.rawValue % 10 == 0 { return false }
    let word = dice.proposing.narrowed(to: slot.rawValue).word(UInt64(node))
    return word < UInt64(share: scenario.proposing[profile])
  }

  /// Spreads a message over the mesh.
  mutating func spread(from node: Int, to some: [Mesh.Link]? = nil, tenths: UInt32) {
    network.spread(from: node, to: some, among: population.isOnline, tenths: tenths)
    metrics.lostMessages += network.propagation.lost.count
  }

  mutating func recordLosses(at time: Micros, _ slot: SlotNumber, of message: UInt8) {
    for loss in network.propagation.lost {
      record(
        .messageDropped, at: time + Micros(UInt64(loss.at)), actor: Int(loss.from),
        subject: Int(loss.to), detail: message, slot: slot)
    }
  }

  /// Executes known transactions on top of the last pending or submitted block.
  private mutating func prepare(
    _ slot: SlotNumber, by proposer: Int, at begin: Micros
  ) -> Prepared {
    let opening = table.end(of: slot)
    let head = l1.contracts.head
    var parent = (number: head.pending, archive: head.archive, value: head.value)
    var isAhead = false
    for header in l1.underway(by: opening).sorted(by: { $0.slot < $1.slot })
    where header.number == parent.number.next && header.previous == parent.archive {
      parent = (header.number, header.archive, header.valueAfter)
      isAhead = true
    }
    // The proposer and the validators execute one after the other, and both need to finish within
    // half a slot. A proposer that builds ahead started during the slot before.
    let room = max(1, Int((scenario.slot / 8).rawValue / max(1, scenario.execution.rawValue)))
    var transactions: [TransactionPool.Waiting] = []
    var count = scenario.blockTransactions
    if pool.isFed {
      spread(from: proposer, tenths: 7)
      transactions = pool.take(room, knownTo: proposer, by: begin) {
        network.propagation.deliveries[Int($0)].arrival
      }
      count = transactions.count
      if count == room { metrics.fullBlocks += 1 }
    }
    let work = pool.isFed ? scenario.execution * UInt64(count) : 0
    let isReady =
      isAhead || head.pending == 0
      || l1.contracts.block(head.pending)
        .map { $0.header.slot.next == slot } ?? false
    let time = isReady ? begin : begin + work
    if pool.isFed {
      record(.blockPrepared, at: time, actor: proposer, value: work.rawValue, slot: slot)
      metrics.prepare.add(work)
    }
    var writer = ByteWriter()
    writer.write(slot)
    writer.write(UInt32(count))
    let fees = scenario.fees ? Amount(UInt64(count) * 1_000) : 0
    let paid = min(fees, parent.value)
    var header = RollupHeader(
      number: parent.number.next, slot: slot, previous: parent.archive,
      stateRoot: SHA256.hash(parent.archive.bytes + writer.bytes),
      effects: SHA256.hash(writer.bytes), transactions: UInt32(count), fees: paid,
      valueBefore: parent.value, valueAfter: Amount(parent.value.units - paid.units))
    if population.isWrong[proposer] { header.stateRoot = .zero }
    return Prepared(
      header: header, effects: writer.bytes, time: time, transactions: transactions,
      closing: table.start(of: slot) + scenario.window,
      deadline: table.start(of: slot) + scenario.deadline, opening: opening)
  }

  /// Lets the committee verify and attest; returns the arrivals at the proposer, its own
  /// attestation first. Members that know of a second block attest to neither.
  mutating func attest(
    _ slot: SlotNumber, _ block: Prepared, by proposer: Int, _ deliveries: [Propagation.Delivery],
    doubtedAt doubts: [Micros]? = nil
  ) -> [(node: Int, time: Micros)] {
    let start = table.start(of: slot)
    var votes: [(node: Int, time: Micros)] = []
    if committee.contains(proposer) {
      let own = block.time + scenario.attestationFloor
      record(
        .attestationCreated, at: own, actor: proposer, value: scenario.attestationFloor.rawValue,
        slot: slot)
      votes.append((proposer, own))
      _ = gossip(attestationOf: proposer, at: own, slot, to: proposer)
    }
    for node in committee where node != proposer && deliveries[node].isDelivered {
      let arrival = block.time + Micros(UInt64(deliveries[node].arrival))
      guard let time = attestation(of: node, on: block, by: proposer, slot, arrival) else {
        continue
      }
      if let doubts, doubts[node] <= time { continue }
      record(
        .attestationCreated, at: time, actor: node, value: (time - start).rawValue, slot: slot)
      if let arrival = gossip(attestationOf: node, at: time, slot, to: proposer) {
        votes.append((node, arrival))
      }
    }
    return votes
  }

  /// The time at which a member attests; nil if it doesn't.
  private mutating func attestation(
    of node: Int, on block: Prepared, by proposer: Int, _ slot: SlotNumber, _ arrival: Micros
  ) -> Micros? {
    let profile = population.profiles[node]
    // Members with less than half a second left don't start.
    guard arrival + .milliseconds(500) < block.closing else { return nil }
    let left = block.closing - arrival
    var zeal = 1.0
    if profile == .byzantine {
      // Byzantine members ignore some proposers.
      if proposer % 5 == 0 { return nil }
    } else if left < .seconds(3) {
      // Fewer of them try if time is short.
      zeal = left < .seconds(1) ? 0.5 : 0.8
    }
    let word = dice.attesting.narrowed(to: slot.rawValue).word(UInt64(node))
    guard word < UInt64(share: scenario.attesting[profile] * zeal) else { return nil }
    let work = pool.isFed ? scenario.execution * UInt64(block.header.transactions) : 0
    let response = scenario.response[profile].sample(
      dice.responding.narrowed(to: slot.rawValue).word(UInt64(node)))
    let making = scenario.attestation.sample(
      dice.making.narrowed(to: slot.rawValue).word(UInt64(node)))
    let verified =
      max(arrival, syncedAt[node]) + max(scenario.responseFloor, Micros(response)) + work
    if profile != .byzantine {
      let isEqual = !population.isWrong[proposer]
      if pool.isFed || !isEqual {
        record(
          .blockVerified, at: verified, actor: node, subject: proposer, value: work.rawValue,
          detail: isEqual ? 1 : 0, slot: slot)
        metrics.verify.add(work)
      }
      // Members attest only to state roots that they can reproduce.
      guard isEqual else { return nil }
    }
    return verified + max(scenario.attestationFloor, Micros(making))
  }

  /// Spreads an attestation; returns its arrival at the proposer, if it arrives.
  private mutating func gossip(
    attestationOf node: Int, at time: Micros, _ slot: SlotNumber, to proposer: Int
  ) -> Micros? {
    metrics.attestations += 1
    spread(from: node, tenths: 7)
    recordLosses(at: time, slot, of: 1)
    network.propagation.record(
      like: Event(.attestationReceived, at: time, slot: slot.short, actor: NodeID(node)),
      into: &sorter)
    let reach = network.propagation.deliveries[proposer]
    return reach.isDelivered ? time + Micros(UInt64(reach.arrival)) : nil
  }

  /// Sends the block to L1 if there are enough attestations in time.
  mutating func submit(
    _ slot: SlotNumber, _ block: Prepared, by proposer: Int,
    _ votes: [(node: Int, time: Micros)]
  ) {
    guard let seats = committeeSeats else { return }
    let threshold = seats.threshold
    let indexes = Dictionary(grouping: seats.members.indices) { seats.members[$0] }
    // An attestation counts for each seat of its validator.
    let ordered = votes.sorted { $0.time == $1.time ? $0.node < $1.node : $0.time < $1.time }
      .flatMap { vote in
        indexes[keys[vote.node], default: []].map { (node: vote.node, time: vote.time, seat: $0) }
      }
    let inTime = ordered.filter { $0.time <= block.deadline }
    guard inTime.count >= threshold else {
      let status: UInt8 = ordered.count >= threshold ? 1 : 2
      record(
        .l1Submission, at: block.deadline, actor: proposer, value: UInt64(inTime.count),
        detail: status, slot: slot)
      pool.giveBack(block.transactions)
      return
    }
    let time = inTime[threshold - 1].time
    metrics.submitted += 1
    record(
      .signaturesCollected, at: time, actor: proposer, value: (time - block.time).rawValue,
      count: threshold, slot: slot)
    metrics.collect.add(time - block.time)
    record(
      .l1Submission, at: time, actor: proposer, value: UInt64(threshold), detail: 0, slot: slot)
    var seen: Set<Int> = []
    let signing = inTime.prefix(threshold).map(\.node).filter { seen.insert($0).inserted }
    let signed = RollupHeader.signedBytes(
      archive: block.header.archive, proposer: keys[proposer], chain: chainID)
    let attestations = inTime.prefix(threshold).map { node, _, seat in
      Attestation(
        seat: UInt32(seat), signature: signed.withUnsafeBytes { signers[node].sign($0) })
    }.sorted { $0.seat < $1.seat }
    let calls =
      disclosure(of: block, by: proposer) + [
        .processPendingBlock(
          block.header, archive: block.header.archive, signatures: attestations)
      ]
    submissions[slot] = Submission(
      signers: signing, transactions: block.transactions, submittedAt: time)
    submit(calls, by: proposer, for: slot, at: time, notBefore: block.opening)
  }

  /// The calls that publish a block's header and effects.
  private func disclosure(of block: Prepared, by proposer: Int) -> [ContractCall] {
    let header = ContractCall.publish(block.header.encoded)
    if population.isSecretive[proposer] { return [header] }
    return [header, .publish(block.effects)]
  }
}
