import Witan
import WitanEvents
import WitanRollup
import WitanRollupEvents

extension RollupRun {
  /// Processes L1's blocks and finished proofs up to a time.
  mutating func advanceL1(upTo time: Micros) throws {
    while l1.nextTime <= time {
      let tick = l1.nextTime
      finishProofs(upTo: tick)
      for observation in try l1.advance() { record(observation) }
      let now = max(tick, l1.knownSince)
      recordFinalised(l1.final.head.proven, at: now)
      if scenario.proving { finalizeEpochs(at: now) }
    }
    finishProofs(upTo: time)
  }

  mutating func record(_ observation: L1Result) {
    let now = observation.time
    let height = observation.block.height.rawValue
    if observation.takenBack > 0 {
      metrics.takenBack += observation.takenBack
      metrics.slashes.removeAll { $0.height >= height }
      // After a reorganisation the committee may be another one.
      seatCommittee(of: table.epoch(of: slot))
      record(.l1Reorganised, at: now, value: height, count: observation.takenBack)
    }
    record(.l1Block, at: now, value: height, count: observation.outcomes.count)
    record(observation.events, height, at: now)
    for outcome in observation.outcomes {
      if outcome.fee > 0 {
        record(.l1FeePaid, at: now, actor: outcome.transaction.sender, value: outcome.fee)
      }
      switch outcome.result {
      case .success(let events): record(events, height, at: now)
      case .failure(let refusal): record(refusal, of: outcome, height, at: now)
      }
    }
  }

  private mutating func record(
    _ refusal: ContractError, of outcome: L1Outcome, _ height: UInt64, at now: Micros
  ) {
    metrics.refusals[refusal, default: 0] += 1
    let transaction = outcome.transaction
    record(
      .callRefused, at: now, actor: transaction.sender, value: height,
      detail: refusal.rawValue, slot: transaction.slot)
    // A block that was refused before a reorganisation may be processed after it.
    if transaction.header != nil, let submission = submissions.removeValue(forKey: transaction.slot)
    {
      pool.giveBack(submission.transactions)
    }
  }

  private mutating func record(
    _ events: [ContractEvent], _ height: UInt64, at now: Micros
  ) {
    for event in events {
      switch event {
      case .pendingBlockProcessed(let number, let slot, let proposer):
        recordPending(number, slot, node(proposer), height, at: now)
      case .provenBlockProcessed(let number, let coordinator):
        record(.provenBlock, at: now, actor: node(coordinator), value: number.rawValue)
        lastProven = now
      case .rewarded(let key, let amount, let merit):
        record(
          .rewardPaid, at: now, subject: node(key), value: amount.units, detail: merit.rawValue)
      case .slashed(let key, let amount, let offence):
        metrics.slashes.append((height, offence))
        record(
          .slashed, at: now, subject: node(key), value: amount.units,
          detail: offence.rawValue)
      case .committeeNarrowed(let since):
        let epoch = since.rawValue + l1.contracts.rules.idleEpochs
        metrics.firstNarrowedEpoch = metrics.firstNarrowedEpoch ?? Epoch(epoch)
        record(.committeeNarrowed, at: now, value: epoch)
      default: break
      }
    }
  }

  private mutating func recordPending(
    _ number: BlockNumber, _ slot: SlotNumber, _ proposer: Int?, _ height: UInt64, at now: Micros
  ) {
    guard let block = l1.contracts.block(number) else { return }
    let count = block.header.transactions
    record(
      .pendingBlock, at: now, actor: proposer, value: number.rawValue, count: Int(count),
      slot: slot)
    record(block.archive.bytes, like: Event(.blockHash, at: now, slot: slot.short))
    // The next proposer applies the effects.
    let work = pool.isFed ? scenario.application * UInt64(count) + .milliseconds(50) : 0
    if pool.isFed {
      record(.worldStateAdvanced, at: now + work, value: work.rawValue, slot: slot)
    }
    // Blocks that return after a reorganisation are measured once.
    if slot >= firstUnmeasured { measure(slot, advancing: work, at: now) }
    guard let submission = submissions[slot] else { return }
    record(
      .l1Finalized, at: now, actor: proposer, value: height, count: submission.signers.count,
      slot: slot)
    for node in submission.signers {
      record(.attestationOnL1, at: now, actor: node, subject: proposer, value: height, slot: slot)
    }
  }

  /// Records the latency of a slot's block, and the time to apply it.
  private mutating func measure(_ slot: SlotNumber, advancing work: Micros, at now: Micros) {
    if lastPending > 0 { metrics.updates.add(now - lastPending) }
    lastPending = now
    firstUnmeasured = slot.next
    if pool.isFed { metrics.advance.add(work) }
    guard let submission = submissions[slot] else { return }
    metrics.submit.add(now - submission.submittedAt)
    for transaction in submission.transactions {
      metrics.transactionLatency.add(now - transaction.sentAt)
    }
  }
}
