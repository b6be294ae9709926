import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanPropertyKit
import WitanTestSupport

@testable import WitanRollup

struct TimetableTests {
  @Test func `slots and epochs are contiguous, and large numbers don't trap`() throws {
    let table = try #require(Timetable(slotLength: .seconds(36), slotsPerEpoch: 4))
    for slot in SlotNumber(0).rawValue..<20 {
      let slot = SlotNumber(slot)
      #expect(table.slot(at: table.start(of: slot)) == slot)
      #expect(table.slot(at: table.end(of: slot) - 1) == slot)
      #expect(table.end(of: slot) == table.start(of: slot.next))
      let epoch = table.epoch(of: slot)
      #expect(table.firstSlot(of: epoch) <= slot && slot <= table.lastSlot(of: epoch))
      #expect(table.position(of: slot) == Int(slot.rawValue % 4))
    }
    #expect(table.lastSlot(of: 1) == 7)
    #expect(Timetable(slotLength: 0, slotsPerEpoch: 4) == nil)
    #expect(Timetable(slotLength: 1, slotsPerEpoch: 0) == nil)
    #expect(table.start(of: SlotNumber(.max)) == Micros(.max))
    #expect(table.lastSlot(of: Epoch(.max)) == SlotNumber(.max))
    #expect(table.slot(at: Micros(.max)) < SlotNumber(.max))
  }

  @Test func `a committee's threshold is more than two thirds`() {
    #expect([1, 2, 3, 4, 6, 16, 48].map(Committee.threshold) == [1, 2, 3, 3, 5, 11, 33])
  }
}

struct ChainTests {
  @Test func `D3 each chain is a prefix of the one before, however L1 reorganises`() {
    property(cases: 12) { draw in
      var rollup = try TestRollup()
      var chain = L1Chain(rollup.contracts, finality: draw.integer(in: 1...6))
      var finalised: [BlockNumber: Digest] = [:]
      var slot: UInt64 = 0
      for _ in 0..<30 {
        if draw.chance(0.3) { chain.reorganise(draw.integer(in: 0...7)) }
        slot = max(slot + 1, chain.contracts.currentSlot.rawValue + 1)
        let block = L1Block(
          height: chain.head.height.next, time: rollup.timetable.start(of: SlotNumber(slot)))
        let (proposes, proves) = (draw.chance(0.7), draw.chance(0.5))
        rollup.contracts = chain.contracts
        try chain.append(block) { (contracts) throws(ContractError) in
          try contracts.begin(block)
        }
        rollup.contracts = chain.contracts
        if proposes, slot > rollup.contracts.head.nextSlot.rawValue,
          rollup.contracts.committee(of: rollup.timetable.epoch(of: SlotNumber(slot - 1))) != nil
        {
          try rollup.propose(in: SlotNumber(slot - 1))
        }
        if proves { try prove(&rollup) }
        chain = try replaceHead(of: chain, by: rollup.contracts)
        let tips = ChainTips(chain)
        #expect(tips.finalised <= tips.proven && tips.proven <= tips.pending)
        for number in 1...max(1, tips.finalised.rawValue) where tips.finalised > 0 {
          let number = BlockNumber(number)
          let archive = chain.contracts.block(number)?.archive
          #expect(archive != nil && archive == chain.final.block(number)?.archive)
          // Finalised blocks never change.
          if let known = finalised[number] { #expect(known == archive) }
          finalised[number] = archive
        }
        // Every block commits to the one before it.
        for number in 1...max(1, tips.pending.rawValue) where tips.pending > 0 {
          let own = chain.contracts.block(BlockNumber(number))
          let before = chain.contracts.block(BlockNumber(number - 1))?.archive ?? .zero
          #expect(own?.header.previous == before)
        }
      }
      draw.cover(atLeast: 0.2, "something is final", when: !finalised.isEmpty)
    }
  }

  /// Proves all blocks that the last epoch's coordinator can prove.
  private func prove(_ rollup: inout TestRollup) throws {
    let epoch = rollup.contracts.currentEpoch
    guard epoch > 0, let committee = rollup.contracts.committee(of: epoch.previous) else { return }
    let ended = (1...max(1, rollup.contracts.head.pending.rawValue)).last { number in
      rollup.contracts.block(BlockNumber(number)).map {
        rollup.timetable.epoch(of: $0.header.slot) < epoch
      } ?? false
    }
    guard let last = ended.map(BlockNumber.init(_:)), last > rollup.contracts.head.proven,
      !committee.members.isEmpty
    else { return }
    try rollup.prove(upTo: last, from: rollup.coordinator(of: epoch.previous))
  }

  /// Replaces the state after the last block.
  private func replaceHead(of chain: L1Chain, by contracts: Contracts) throws -> L1Chain {
    var chain = chain
    let block = chain.head
    guard chain.reorganise(1) == 1 else { return chain }
    try chain.append(block) { (next) throws(ContractError) in next = contracts }
    return chain
  }

  @Test func `a final block is never reverted`() throws {
    var chain = L1Chain(try TestRollup().contracts, finality: 3)
    for height in 1...10 {
      let block = L1Block(
        height: L1Height(UInt64(height)), time: .seconds(12 * UInt64(height)))
      try chain.append(block) { (contracts) throws(ContractError) in try contracts.begin(block) }
    }
    #expect(chain.revocable == 3)
    #expect(chain.reorganise(100) == 3)
    #expect(chain.head.height == 7 && chain.contracts.clock.height == 7)
    #expect(chain.reorganise(1) == 0)
  }
}

struct InactivityTests {
  /// Runs slots in which only these validators are online, and returns the filled slots.
  private func run(
    _ rollup: inout TestRollup, slots: Range<UInt64>, present: Set<PublicKey>
  ) throws -> [SlotNumber] {
    var filled: [SlotNumber] = []
    for slot in slots {
      try rollup.reach(SlotNumber(slot + 1))
      let contracts = rollup.contracts
      let epoch = rollup.timetable.epoch(of: SlotNumber(slot))
      if let committee = contracts.committee(of: epoch),
        let proposer = contracts.proposer(of: SlotNumber(slot)), present.contains(proposer)
      {
        let seats = committee.members.indices.filter { present.contains(committee.members[$0]) }
        let calls = try rollup.submission(of: rollup.header(in: SlotNumber(slot)), seats: seats)
        if (try? rollup.contracts.perform(calls, from: proposer)) != nil {
          filled.append(SlotNumber(slot))
        }
      }
      for key in present.sorted() {
        let (head, now) = (rollup.contracts.head, SlotNumber(slot + 1))
        guard
          try contracts.rules.needsPresence(of: need(contracts.stake(of: key)), at: head, in: now)
        else { continue }
        _ = try rollup.contracts.perform(
          [.attestTip(now, head.pending, archive: head.archive)], from: key)
      }
    }
    return filled
  }

  @Test func `C15 blocks resume within a bounded time if at least one validator is online`() {
    property(cases: 12) { draw in
      let validators = draw.integer(in: 1...20)
      let idleEpochs = draw.integer(in: UInt64(1)...3)
      let size = draw.integer(in: 1...12)
      var rollup = try TestRollup(validators: validators) {
        $0.idleEpochs = idleEpochs
        $0.committeeSize = size
      }
      let everyone = Set((0..<validators).map(TestRollup.key))
      let before = draw.integer(in: UInt64(0)...3) * 4
      _ = try run(&rollup, slots: 0..<before, present: everyone)
      let count = draw.integer(in: 1...max(1, validators / 2))
      let left = Set(draw.shuffled(0..<validators).prefix(count).map(TestRollup.key))
      let end = before + 4 * 3 * (idleEpochs + 3)
      let filled = try run(&rollup, slots: before..<end, present: left)
      // An online committee may be drawn earlier by chance, but never later.
      let marks = [before] + filled.map(\.rawValue) + [end]
      let longest = zip(marks, marks.dropFirst()).map { $1 - $0 }.max() ?? 0
      #expect(longest <= 4 * (idleEpochs + 3), "\(filled)")
    }
  }

  @Test
  func `C15 a single online validator is enough`()
    throws
  {
    for validators in [1, 2, 5] {
      for idleEpochs in (UInt64(1)...3).sweep(every: 2) {
        for before in (UInt64(0)...4).sweep(every: 3) {
          var rollup = try TestRollup(validators: validators) {
            $0.idleEpochs = idleEpochs
            $0.committeeSize = 3
          }
          let everyone = Set((0..<validators).map(TestRollup.key))
          _ = try run(&rollup, slots: 0..<before, present: everyone)
          let last = before + 4 * (idleEpochs + 3)
          let filled = try run(
            &rollup, slots: before..<last + 8, present: [TestRollup.key(Int(before) % validators)])
          // After that time it is the whole committee and fills every slot.
          let tail = filled.filter { $0.rawValue >= last }
          #expect(tail.count == 8, "\(validators) validators, \(idleEpochs), \(before): \(filled)")
        }
      }
    }
  }

  @Test func `a validator that returns and attests to the tip is drawn again`() throws {
    var rollup = try TestRollup(validators: 8)
    _ = try run(&rollup, slots: 0..<24, present: [TestRollup.key(0)])
    let alone = try #require(rollup.contracts.committee(of: 6))
    #expect(alone.members == [TestRollup.key(0)])
    for index in 1..<8 {
      _ = try rollup.contracts.perform(rollup.presence, from: TestRollup.key(index))
    }
    try rollup.reach(28)
    #expect(rollup.contracts.committee(of: 7)?.members.count == 6)
  }

  @Test func `attestations to the tip aren't needed while blocks are accepted`() throws {
    var rollup = try TestRollup(validators: 8)
    for slot in UInt64(0)..<40 {
      try rollup.reach(SlotNumber(slot + 1))
      // One block in every second epoch is enough.
      if slot % 8 == 3 { try rollup.propose(in: SlotNumber(slot)) }
    }
    #expect(rollup.contracts.head.seenSince == 0)
    #expect(rollup.contracts.committee(of: 9)?.members.count == 6)
  }

  @Test func `epochs without an L1 block don't count as absence`()
    throws
  {
    var rollup = try TestRollup()
    try rollup.reach(4)
    try rollup.propose(in: 3)
    // One validator is present in epoch 2. L1 has no block in epoch 3.
    try rollup.reach(8)
    _ = try rollup.contracts.perform(rollup.presence, from: TestRollup.key(0))
    try rollup.reach(16)
    #expect(rollup.contracts.committee(of: 4)?.members.count == 6)
    try rollup.reach(20)
    #expect(rollup.contracts.committee(of: 5)?.members.count == 6)
    _ = try rollup.contracts.perform(rollup.presence, from: TestRollup.key(1))
    try rollup.reach(24)
    #expect(rollup.contracts.committee(of: 6)?.members == [TestRollup.key(1)])
  }

  @Test func `presence takes attestations to the tip in successive recent slots`() throws {
    var rollup = try TestRollup()
    try rollup.reach(8)
    let key = TestRollup.key(0)
    expectRefusal(.notOnTip, rollup, [.attestTip(8, 0, archive: TestRollup.chain)], from: key)
    for slots: [SlotNumber] in [[3], [10], [8, 8]] {
      expectRefusal(.slotClosed, rollup, slots.map { .attestTip($0, 0, archive: .zero) }, from: key)
    }
    #expect(
      try rollup.perform([4, 6, 7, 8].map { .attestTip($0, 0, archive: .zero) }, from: key) == [])
    #expect(
      try rollup.perform([.attestTip(9, 0, archive: .zero)], from: key) == [
        .present(validator: key)
      ])
  }

  @Test func `if no validator was seen, the committee is drawn from all`() throws {
    var rollup = try TestRollup(validators: 8)
    for slot in UInt64(1)...24 { try rollup.reach(SlotNumber(slot)) }
    #expect(rollup.contracts.head.seenSince > 0)
    #expect(rollup.contracts.committee(of: 6)?.members.count == 6)
  }
}
