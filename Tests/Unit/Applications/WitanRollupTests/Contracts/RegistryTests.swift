import Testing
import Witan
import WitanCrypto
import WitanLedger

@testable import WitanRollup

struct RegistryTests {
  private let user = TestRollup.user

  @Test func `D30 a staked key waits in the queue until the governance activates it`() throws {
    var rollup = try TestRollup()
    let events = try rollup.perform([.stake(user, .tokens(100))], from: user)
    #expect(events == [.staked(validator: user, amount: .tokens(100))])
    #expect(rollup.contracts.stake(of: user)?.state == .queued)
    #expect(rollup.contracts.account(user).balance == .tokens(900))
    #expect(rollup.contracts.validatorCount == 8)
    expectRefusal(.notGovernance, rollup, [.addValidator(user)], from: user)
    expectRefusal(.notGovernance, rollup, [.addValidator(user)], from: TestRollup.owners[0])
    try rollup.govern([.addValidator(user)])
    #expect(rollup.contracts.stake(of: user)?.state == .active(index: 8))
    #expect(rollup.contracts.validatorCount == 9)
  }

  @Test func `D30 a stake that was slashed below the minimum in the queue can't be activated`()
    throws
  {
    var rollup = try TestRollup()
    try rollup.perform([.stake(user, .tokens(100))], from: user)
    try rollup.perform([.slash([user])], from: TestRollup.slasher)
    #expect(throws: ContractError.belowMinimum) { try rollup.govern([.addValidator(user)]) }
    #expect(rollup.contracts.stake(of: user)?.state == .queued)
  }

  @Test func `a stake below the minimum is topped up from the validator's funds`()
    throws
  {
    let key = TestRollup.key(1)
    // Ten of 100 tokens are slashed. Rewards are used before the balance, and nothing if both aren't enough.
    let cases: [(earned: UInt64, owned: UInt64, left: (UInt64, UInt64), stake: UInt64)] = [
      (20, 1, (8, 1), 102), (5, 20, (0, 13), 102), (6, 5, (0, 0), 101), (5, 4, (5, 4), 90),
    ]
    for (earned, owned, left, stake) in cases {
      var rollup = try TestRollup()
      try rollup.govern([.allocateRewards(key, .tokens(owned))])
      try rollup.perform([.pullRewards], from: key)
      try rollup.govern([.allocateRewards(key, .tokens(earned))])
      var named = rollup
      try named.perform([.slash([key])], from: TestRollup.slasher)
      #expect(named.contracts.validatorCount == 7, "the slasher removes it in any case")
      _ = try rollup.contracts.change(in: rollup.contracts.clock) {
        draft in
        try draft.slashStake(1_000, of: key, for: .noContribution)
      }
      let account = rollup.contracts.account(key)
      #expect(account.claimable == .tokens(left.0) && account.balance == .tokens(left.1))
      #expect(rollup.contracts.stake(of: key)?.amount == .tokens(stake))
      #expect(rollup.contracts.validatorCount == (stake < 100 ? 7 : 8))
    }
  }

  @Test func `invalid stakes are refused`() throws {
    let rollup = try TestRollup()
    let least = Amount.tokens(100)
    expectRefusal(.notYourKey, rollup, [.stake(TestRollup.key(77), least)], from: user)
    expectRefusal(.belowMinimum, rollup, [.stake(user, Amount(least.units - 1))], from: user)
    expectRefusal(.insufficient, rollup, [.stake(user, .tokens(1_001))], from: user)
    expectRefusal(
      .stakedAlready, rollup, [.stake(TestRollup.key(0), least)], from: TestRollup.key(0))
    expectRefusal(.notStaked, rollup, [.exitStake(user)], from: user)
    expectRefusal(.notYourKey, rollup, [.exitStake(TestRollup.key(0))], from: user)
    expectRefusal(.notStaked, rollup, [.withdraw(user)], from: user)
    expectRefusal(.graceRunning, rollup, [.withdraw(TestRollup.key(0))], from: TestRollup.key(0))
    expectRefusal(.notActive, rollup, [.attestTip(0, 0, archive: .zero)], from: user)
  }

  @Test func `a validator that leaves isn't drawn again, and withdraws after the grace period`()
    throws
  {
    var rollup = try TestRollup()
    let key = TestRollup.key(3)
    let events = try rollup.perform([.exitStake(key)], from: key)
    #expect(events == [.left(validator: key, due: 2)])
    #expect(rollup.contracts.validatorCount == 7)
    expectRefusal(.leavingAlready, rollup, [.exitStake(key)], from: key)
    for slot in 1..<8 {
      try rollup.reach(SlotNumber(UInt64(slot)))
      expectRefusal(.graceRunning, rollup, [.withdraw(key)], from: key)
    }
    #expect(rollup.contracts.committee(of: 1)?.members.contains(key) == false)
    try rollup.reach(8)
    try rollup.perform([.withdraw(key)], from: key)
    #expect(rollup.contracts.account(key).balance == .tokens(100))
    #expect(rollup.contracts.stake(of: key) == nil)
  }

  @Test func `only the governance can remove a validator`() throws {
    var rollup = try TestRollup()
    let key = TestRollup.key(2)
    expectRefusal(.notGovernance, rollup, [.removeValidator(key)], from: key)
    try rollup.govern([.removeValidator(key)])
    #expect(rollup.contracts.stake(of: key)?.state == .leaving(due: 2))
    #expect(throws: ContractError.notActive) { try rollup.govern([.removeValidator(key)]) }
    #expect(throws: ContractError.leavingAlready) { try rollup.govern([.addValidator(key)]) }
    #expect(throws: ContractError.activeAlready) {
      try rollup.govern([.addValidator(TestRollup.key(1))])
    }
    #expect(throws: ContractError.notStaked) { try rollup.govern([.addValidator(user)]) }
  }

  @Test func `the list of validators stays contiguous`() throws {
    for order in [[0, 1, 2, 3, 4], [4, 3, 2, 1, 0], [2, 0, 4, 1, 3]] {
      var rollup = try TestRollup(validators: 5)
      for (gone, index) in order.enumerated() {
        try rollup.perform(
          [.exitStake(TestRollup.key(index))], from: TestRollup.key(index))
        let left = order[(gone + 1)...].map {
          rollup.contracts.stake(of: TestRollup.key($0))?.state
        }
        let places = Set(left.compactMap { $0 })
        #expect(places == Set((0..<left.count).map { .active(index: UInt64($0)) }))
      }
      #expect(rollup.contracts.validatorCount == 0)
    }
  }

  @Test func `the current sequencer is the proposer of the current slot`() throws {
    var rollup = try TestRollup()
    for slot in 0..<12 {
      try rollup.reach(SlotNumber(UInt64(slot)))
      #expect(rollup.contracts.currentSlot == SlotNumber(UInt64(slot)))
      #expect(rollup.contracts.currentEpoch == Epoch(UInt64(slot / 4)))
      let committee = try #require(rollup.contracts.committee(of: rollup.contracts.currentEpoch))
      #expect(rollup.contracts.currentSequencer == committee.members[slot % 6])
    }
  }

  @Test
  func `a committee is determined before its epoch starts`()
    throws
  {
    var rollup = try TestRollup()
    for epoch in 1...6 {
      let foreseen = rollup.contracts.committeeToBe(of: Epoch(UInt64(epoch)))
      try rollup.reach(SlotNumber(UInt64(4 * epoch)))
      #expect(rollup.contracts.committee(of: Epoch(UInt64(epoch))) == foreseen)
      #expect(foreseen?.members.count == 6)
      #expect(foreseen.map { Set($0.members).count } == 6)
    }
  }
}

struct GovernanceTests {
  @Test func `D29 an approved proposal is executed once, in the name of the governance`() throws {
    var rollup = try TestRollup()
    let grant = ContractCall.allocateRewards(RollupRules.rollup, .tokens(50))
    let (ada, bob) = (TestRollup.owners[0], TestRollup.owners[1])
    expectRefusal(.notOwner, rollup, [.propose([grant])], from: TestRollup.key(0))
    expectRefusal(.emptyProposal, rollup, [.propose([])], from: ada)
    expectRefusal(.emptyProposal, rollup, [.propose([.execute(0)])], from: ada)
    expectRefusal(.noProposal, rollup, [.approve(0)], from: ada)
    try rollup.perform([.propose([grant])], from: ada)
    try rollup.perform([.approve(0)], from: ada)
    expectRefusal(.approvedAlready, rollup, [.approve(0)], from: ada)
    expectRefusal(.notOwner, rollup, [.approve(0)], from: TestRollup.key(0))
    expectRefusal(.tooFewApprovals, rollup, [.execute(0)], from: ada)
    try rollup.perform([.approve(0)], from: bob)
    expectRefusal(.notOwner, rollup, [.execute(0)], from: TestRollup.key(0))
    try rollup.perform([.execute(0)], from: ada)
    #expect(rollup.contracts.treasury.rewards == .tokens(150))
    #expect(rollup.contracts.treasury.free == .tokens(450))
    expectRefusal(.executedAlready, rollup, [.execute(0)], from: ada)
    expectRefusal(.executedAlready, rollup, [.approve(0)], from: TestRollup.owners[2])
  }

  @Test func `proposals are executed atomically`() throws {
    var rollup = try TestRollup()
    let before = rollup.contracts.treasury
    #expect(throws: ContractError.insufficient) {
      try rollup.govern([
        .allocateRewards(TestRollup.user, .tokens(500)), .allocateRewards(TestRollup.user, 1),
      ])
    }
    #expect(rollup.contracts.treasury == before)
    #expect(rollup.contracts.account(TestRollup.user).claimable == 0)
  }

  @Test func `D32 granted rewards can be pulled by their owner`() throws {
    var rollup = try TestRollup()
    expectRefusal(
      .notGovernance, rollup, [.allocateRewards(TestRollup.user, 1)], from: TestRollup.user)
    try rollup.govern([.allocateRewards(TestRollup.user, .tokens(20))])
    expectRefusal(.nothingToPull, rollup, [.pullRewards], from: TestRollup.key(0))
    try rollup.perform([.pullRewards], from: TestRollup.user)
    #expect(rollup.contracts.account(TestRollup.user).balance == .tokens(1_020))
  }

  @Test func `C14 one call slashes a list of validators and removes those below the minimum`()
    throws
  {
    var rollup = try TestRollup { $0.slashShare = 1_000 }
    let keys = [TestRollup.key(1), TestRollup.key(4)]
    expectRefusal(.notSlasher, rollup, [.slash(keys)], from: TestRollup.owners[0])
    expectRefusal(.emptyList, rollup, [.slash([])], from: TestRollup.slasher)
    expectRefusal(.duplicateKey, rollup, [.slash([keys[0], keys[0]])], from: TestRollup.slasher)
    let events = try rollup.perform([.slash(keys)], from: TestRollup.slasher)
    for key in keys {
      #expect(events.contains(.slashed(validator: key, amount: .tokens(10), offence: .named)))
      #expect(rollup.contracts.stake(of: key)?.amount == .tokens(90))
      #expect(rollup.contracts.stake(of: key)?.state == .leaving(due: 2))
    }
    #expect(rollup.contracts.treasury.burnt == .tokens(20))
    // A leaving stake can still be slashed.
    try rollup.perform([.slash([keys[0]])], from: TestRollup.slasher)
    #expect(rollup.contracts.stake(of: keys[0])?.amount == .tokens(81))
  }

  @Test func `C14 a withdrawn stake doesn't protect others on the list`() throws {
    var rollup = try TestRollup()
    let keys = [TestRollup.key(3), TestRollup.key(4)]
    try rollup.perform([.exitStake(keys[0])], from: keys[0])
    try rollup.reach(8)
    try rollup.perform([.withdraw(keys[0])], from: keys[0])
    let events = try rollup.perform([.slash(keys)], from: TestRollup.slasher)
    #expect(events.first == .slashed(validator: keys[1], amount: .tokens(10), offence: .named))
    #expect(rollup.contracts.account(keys[0]).balance == .tokens(100))
  }

  @Test func `the slasher's payload matches the documentation`() {
    let call = ContractCall.slash([TestRollup.key(0), TestRollup.key(1)])
    #expect(
      call.encoded
        == (try? CBOR.encode(["slash": ["_0": [0, 1].map { TestRollup.key($0).bytes }]])))
  }
}
