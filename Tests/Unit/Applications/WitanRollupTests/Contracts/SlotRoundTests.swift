import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanPropertyKit

@testable import WitanRollup

/// Lottery rounds of slots (B5 to B12).
struct SlotRoundTests {
  /// Three validators with a stake of 150 tokens each and a minimum of 100. All have entered slot 1.
  private func rollup(
    uncles: Int = 1, _ change: (inout RollupRules) -> Void = { _ in }
  ) throws -> (rollup: TestRollup, ranked: [PublicKey]) {
    var rollup = try TestRollup(validators: 3, stake: .tokens(150)) {
      $0.proposerSelection = .fernet(uncles: uncles)
      change(&$0)
    }
    try rollup.reach(1)
    let ranked = try rollup.enter(1, 0..<3)
    return (rollup, ranked)
  }

  private func slashed(_ events: [ContractEvent]) -> [PublicKey] {
    events.compactMap { if case .slashed(let key, _, .silence) = $0 { key } else { nil } }
  }

  @Test func `B7 a block can be revealed and added only during its round`() throws {
    var (rollup, ranked) = try rollup()
    let leader = ranked[0]
    let block = try rollup.submission(of: rollup.header(in: 1), seats: 0..<3)
    // The round of slot 1 lasts for three more slots.
    try rollup.reach(4)
    var punctual = rollup
    try punctual.perform([rollup.revelation(in: 1)], from: leader)
    try punctual.perform(block, from: leader)
    #expect(punctual.contracts.head.pending == 1)
    try rollup.reach(5)
    expectRefusal(.roundOver, rollup, [rollup.revelation(in: 1)], from: leader)
    expectRefusal(.roundOver, rollup, block, from: leader)
    expectRefusal(.roundOver, rollup, block, from: ranked[1])
  }

  @Test func `B7 only the leader and uncles can reveal a block, with matching effects`() throws {
    let (rollup, ranked) = try rollup()
    expectRefusal(.notProposer, rollup, [rollup.revelation(in: 1)], from: ranked[2])
    expectRefusal(.notProposer, rollup, [rollup.revelation(in: 2)], from: ranked[0])
    expectRefusal(
      .otherEffects, rollup, [.reveal(rollup.header(in: 1), effects: [9])], from: ranked[0])
    expectRefusal(.noLottery, try TestRollup(), [rollup.revelation(in: 1)], from: TestRollup.key(0))
    var revealed = rollup
    let events = try revealed.perform([rollup.revelation(in: 1)], from: ranked[0])
    #expect(events.contains(.revealed(1, ranked[0])))
    // Header and effects count as published.
    let block = try rollup.submission(of: rollup.header(in: 1), seats: 0..<3)
    try revealed.reach(2)
    try revealed.perform([block[2]], from: ranked[0])
    #expect(revealed.contracts.head.pending == 1)
  }

  @Test func `B5 and B10 the best score leads, uncles follow, and they share the full reward`()
    throws
  {
    for (uncles, share) in [(0, 1_000), (1, 1_000), (2, 1_000), (2, 3_333), (2, 0), (2, 10_000)] {
      var (rollup, ranked) = try rollup(uncles: uncles) {
        $0.uncleShare = UInt64(share)
        $0.pendingReward = Amount(1_000_001)
      }
      #expect(rollup.contracts.proposers(of: 1) == Array(ranked.prefix(uncles + 1)))
      try rollup.reach(2)
      let block = try rollup.submission(of: rollup.header(in: 1, fees: 7), seats: 0..<3)
      try rollup.perform(block, from: ranked[0])
      let earned = ranked.map { rollup.contracts.account($0).claimable.units }
      let each = uncles == 0 ? 0 : 1_000_001 * UInt64(share) / 10_000 / UInt64(uncles)
      #expect(
        earned == [1_000_001 - each * UInt64(uncles)] + (1...2).map { $0 > uncles ? 0 : each })
      #expect(rollup.contracts.head.pending == 1)
    }
  }

  @Test func `B11 a leader that reveals nothing is slashed once, without an accusation`() throws {
    var (rollup, ranked) = try rollup()
    for slot in SlotNumber(2).rawValue...4 {
      #expect(slashed(try rollup.reach(SlotNumber(slot))).isEmpty)
    }
    let events = try rollup.reach(5)
    // 2 % of 150.
    #expect(events.contains(.slashed(ranked[0], .tokens(3), .silence)))
    #expect(slashed(events) == [ranked[0]])
    #expect(rollup.contracts.stake(of: ranked[0])?.amount == .tokens(147))
    #expect(rollup.contracts.stake(of: ranked[1])?.amount == .tokens(150))
    #expect(rollup.contracts.treasury.burnt == .tokens(3))
    for slot in UInt64(6)...12 { #expect(slashed(try rollup.reach(SlotNumber(slot))).isEmpty) }
    // The block number doesn't change, and later rounds work.
    #expect(rollup.contracts.head.pending == 0)
    try rollup.enter(12, 0..<3)
    try rollup.reach(13)
    try rollup.propose(in: 12)
    #expect(rollup.contracts.head.pending == 1)
  }

  @Test func `B11 a leader that revealed in time isn't slashed, whatever happens to the block`()
    throws
  {
    let (start, ranked) = try rollup()
    for slot in UInt64(1)...4 {
      var rollup = start
      try rollup.reach(SlotNumber(slot))
      try rollup.perform([rollup.revelation(in: 1)], from: ranked[0])
      let events = try rollup.reach(9)
      #expect(slashed(events).isEmpty && events.contains(.slotSkipped(1)))
    }
    // A pending block counts as revealed.
    var rollup = start
    try rollup.reach(2)
    try rollup.propose(in: 1)
    let events = try rollup.reach(9)
    #expect(slashed(events).isEmpty && !events.contains(.slotSkipped(1)))
  }

  @Test func `B11 a leader can't withdraw before it is slashed`() throws {
    var (rollup, ranked) = try rollup { $0.graceEpochs = 0 }
    let leader = ranked[0]
    try rollup.perform([.exitStake(leader)], from: leader)
    for slot in UInt64(2)...4 {
      expectRefusal(.graceRunning, rollup, [.withdraw(leader)], from: leader)
      try rollup.reach(SlotNumber(slot))
    }
    #expect(slashed(try rollup.reach(5)) == [leader])
    try rollup.perform([.withdraw(leader)], from: leader)
    #expect(rollup.contracts.account(leader).balance == .tokens(147))
  }

  @Test func `B11 a sequencer can't withdraw right after entering a slot`() throws {
    let (rollup, ranked) = try rollup { $0.graceEpochs = 0 }
    // The last one has no place in slot 1, and would lead slot 2.
    let last = ranked[2]
    let secret = try need(TestRollup.secrets.first { $0.publicKey == last })
    let entry = try need(Entry(for: 2, in: need(rollup.contracts.committee(of: 0)), by: secret))
    let leaving = [ContractCall.exitStake(last), .withdraw(last)]
    expectRefusal(.graceRunning, rollup, [.enter(2, entry)] + leaving, from: last)
    var free = rollup
    try free.perform(leaving, from: last)
    #expect(free.contracts.stake(of: last) == nil)
  }

  @Test func `B11 the leader isn't slashed if L1 had no block in the round`() throws {
    var (rollup, _) = try rollup()
    let events = try rollup.reach(9)
    #expect(slashed(events).isEmpty && events.contains(.slotSkipped(1)))
  }

  @Test func `B11 a validator slashed below the minimum leaves`() throws {
    var (rollup, ranked) = try rollup { $0.silenceShare = 5_000 }
    try rollup.reach(4)
    let events = try rollup.reach(5)
    #expect(events.contains(.left(ranked[0], due: 3)))
    #expect(rollup.contracts.validatorCount == 2)
  }

  @Test func `B12 an uncle takes over after one slot, and a slot without a block is skipped`()
    throws
  {
    var (rollup, ranked) = try rollup()
    var skipped = rollup
    #expect(try skipped.reach(5).contains(.slotSkipped(1)))
    // The leader reveals nothing, so its uncle can add a block one slot later.
    let block = try rollup.submission(of: rollup.header(in: 1), from: ranked[1], seats: 0..<3)
    try rollup.reach(2)
    expectRefusal(.notProposer, rollup, block, from: ranked[1])
    // The leader can't take over the block that was signed for its uncle.
    expectRefusal(.badSignature, rollup, block, from: ranked[0])
    try rollup.reach(3)
    expectRefusal(.badSignature, rollup, block, from: ranked[0])
    try rollup.perform(block, from: ranked[1])
    #expect(rollup.contracts.head.pending == 1)
    // The leader gets no reward and is slashed.
    #expect(rollup.contracts.account(ranked[0]).claimable == 0)
    let events = try rollup.reach(5)
    #expect(slashed(events) == [ranked[0]] && !events.contains(.slotSkipped(1)))
    // Without uncles, there is no substitute.
    var (alone, order) = try self.rollup(uncles: 0)
    let other = try alone.submission(of: alone.header(in: 1), seats: 0..<3)
    try alone.reach(3)
    expectRefusal(.notProposer, alone, other, from: order[1])
  }

  @Test func `B11 exactly the silent leaders are slashed, once each`() {
    property(cases: 20) { draw in
      var rollup = try TestRollup(validators: 4, stake: .tokens(1_000)) {
        $0.proposerSelection = .fernet(uncles: draw.integer(in: 0...2))
        $0.revealSlots = draw.integer(in: UInt64(3)...6)
      }
      let span = rollup.contracts.rules.revealSlots
      var (silent, seen): ([PublicKey], [PublicKey]) = ([], [])
      var (slot, rounds) = (UInt64(0), [SlotNumber: PublicKey]())
      var last = SlotNumber(0)
      for _ in 0..<12 {
        slot += draw.pick([1, 1, 1, 2, 7]) ?? 1
        let now = SlotNumber(slot)
        // The model: leaders of ended rounds that revealed nothing although L1 had a block.
        for round in rounds.keys.sorted() where round.advanced(by: span) < now {
          if let leader = rounds.removeValue(forKey: round), round < last { silent.append(leader) }
        }
        last = now
        seen += slashed(try rollup.reach(now))
        #expect(seen == silent)
        let entering = draw.shuffled(0..<4).prefix(draw.integer(in: 0...3))
        if let leader = try rollup.enter(now, entering).first { rounds[now] = leader }
        for (round, leader) in rounds.sorted(by: { $0.key < $1.key }) where draw.chance(0.2) {
          try rollup.perform([rollup.revelation(in: round)], from: leader)
          rounds[round] = nil
        }
      }
      draw.cover(atLeast: 0.5, "a validator is slashed", when: !seen.isEmpty)
    }
  }
}
