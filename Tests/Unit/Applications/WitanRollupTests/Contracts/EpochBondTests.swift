import Testing
import Witan
import WitanCrypto
import WitanLedger

@testable import WitanRollup

/// Bonds of provers, and open races without a bond (B6, B8, B9).
struct EpochBondTests {
  private let prover = TestRollup.user

  /// Epoch 0 has two blocks. Bonds can be posted until slot 6, and its proof until slot 14.
  private func rollup(
    isBound: Bool, _ change: (inout RollupRules.Bonds) -> Void = { _ in }
  ) throws -> TestRollup {
    var bonds = RollupRules.Bonds()
    change(&bonds)
    var rollup = try TestRollup(stake: .tokens(200)) { $0.bonds = bonds }
    try rollup.reach(2)
    if isBound { try rollup.perform([.postBond(0)], from: prover) }
    try rollup.propose(in: 1)
    try rollup.reach(4)
    try rollup.propose(in: 3)
    return rollup
  }

  private func slashings(_ events: [ContractEvent]) -> [ContractEvent] {
    events.filter { if case .slashed = $0 { true } else { false } }
  }

  @Test func `B6 one bond can be posted per epoch, within the deadline`()
    throws
  {
    var rollup = try TestRollup { $0.bonds = RollupRules.Bonds() }
    let events = try rollup.perform([.postBond(0)], from: prover)
    #expect(events == [.bondPosted(0, prover, .tokens(50))])
    #expect(rollup.contracts.bond(of: 0)?.prover == prover)
    #expect(rollup.contracts.account(prover).balance == .tokens(950))
    expectRefusal(.bondPosted, rollup, [.postBond(0)], from: prover)
    // The next epoch hasn't started.
    expectRefusal(.bondsClosed, rollup, [.postBond(1)], from: prover)
    expectRefusal(.noBonds, try TestRollup(), [.postBond(0)], from: prover)
    try rollup.reach(4)
    expectRefusal(.insufficient, rollup, [.postBond(1)], from: TestRollup.owners[0])
    try rollup.reach(10)
    var punctual = rollup
    try punctual.perform([.postBond(1)], from: prover)
    try rollup.reach(11)
    expectRefusal(.bondsClosed, rollup, [.postBond(1)], from: prover)
  }

  @Test
  func
    `B8 only the bonded prover can prove its epoch; it shares the reward and gets its bond back`()
    throws
  {
    var rollup = try rollup(isBound: true)
    let proof = try rollup.proof(upTo: 2)
    expectRefusal(.notCoordinator, rollup, [proof], from: try rollup.coordinator(of: 0))
    expectRefusal(.notCoordinator, rollup, [proof], from: TestRollup.slasher)
    try rollup.reach(14)
    expectRefusal(.notCoordinator, rollup, [proof], from: TestRollup.slasher)
    try rollup.prove(upTo: 2, from: prover)
    #expect(rollup.contracts.head.proven == 2)
    // The prover gets 30 % of two tokens.
    #expect(rollup.contracts.account(prover).claimable == Amount(600_000))
    let events = try rollup.reach(15)
    #expect(events.contains(.bondReturned(0, prover, .tokens(50))))
    #expect(rollup.contracts.account(prover).balance == .tokens(1_000))
    #expect(rollup.contracts.bond(of: 0) == nil)
  }

  @Test func `B8 and B11 a prover that misses the deadline loses its bond`() throws {
    var rollup = try rollup(isBound: true)
    #expect(try slashings(rollup.reach(14)).isEmpty)
    let events = try rollup.reach(15)
    #expect(events.contains(.slashed(prover, .tokens(50), .noProof)))
    #expect(events.contains(.raceOpened(0)))
    #expect(rollup.contracts.treasury.burnt == .tokens(50))
    // B12: the proven chain doesn't advance until another prover submits a proof.
    #expect(rollup.contracts.head.proven == 0)
    try rollup.prove(upTo: 2, from: TestRollup.slasher)
    #expect(rollup.contracts.head.proven == 2)
  }

  @Test func `B8 the bond is returned if L1 had no block for the proof`() throws {
    var rollup = try rollup(isBound: true)
    let events = try rollup.reach(15)
    #expect(events.contains(.bondReturned(0, prover, .tokens(50))))
    #expect(events.contains(.raceOpened(0)))
    #expect(slashings(events).isEmpty)
  }

  @Test func `B8 the deadline for proofs is configurable`() throws {
    var rollup = try rollup(isBound: true) { $0.proofSlots = 1_000 }
    try rollup.reach(400)
    let proof = try rollup.proof(upTo: 2)
    expectRefusal(.notCoordinator, rollup, [proof], from: TestRollup.slasher)
    try rollup.prove(upTo: 2, from: prover)
    #expect(rollup.contracts.head.proven == 2)
  }

  @Test func `B9 and B11 without a bond the coordinator is slashed and any prover can prove`()
    throws
  {
    var rollup = try rollup(isBound: false)
    let coordinator = try rollup.coordinator(of: 0)
    try rollup.reach(6)
    let proof = try rollup.proof(upTo: 2)
    expectRefusal(.notCoordinator, rollup, [proof], from: prover)
    let events = try rollup.reach(7)
    #expect(events.contains(.slashed(coordinator, .tokens(8), .noProver)))
    #expect(events.contains(.raceOpened(0)))
    try rollup.prove(upTo: 2, from: prover)
    // The winner of a race gets the full reward.
    #expect(rollup.contracts.account(prover).claimable == .tokens(2))
  }

  @Test func `B9 the coordinator isn't slashed if L1 had no block after its epoch`() throws {
    var rollup = try TestRollup { $0.bonds = RollupRules.Bonds() }
    try rollup.reach(2)
    try rollup.propose(in: 1)
    let events = try rollup.reach(7)
    #expect(events.contains(.raceOpened(0)))
    #expect(slashings(events).isEmpty)
  }

  @Test func `B9 a coordinator can't withdraw before it is slashed`() throws {
    // With short epochs, the grace period ends before the deadline for bonds.
    var rollup = try TestRollup(slotsPerEpoch: 2) { $0.bonds = RollupRules.Bonds() }
    let coordinator = try rollup.coordinator(of: 0)
    try rollup.perform([.exitStake(coordinator)], from: coordinator)
    try rollup.reach(1)
    try rollup.propose(in: 0)
    try rollup.reach(4)
    expectRefusal(.graceRunning, rollup, [.withdraw(coordinator)], from: coordinator)
    let events = try rollup.reach(5)
    #expect(events.contains(.slashed(coordinator, .tokens(4), .noProver)))
    try rollup.perform([.withdraw(coordinator)], from: coordinator)
    #expect(rollup.contracts.account(coordinator).balance == .tokens(96))
  }

  @Test func `B9 an open race gives the full reward only for its own epoch`()
    throws
  {
    var rollup = try rollup(isBound: true)
    let proposers = [try rollup.proposer(of: 1), try rollup.proposer(of: 3)]
    try rollup.reach(6)
    try rollup.propose(in: 5)
    // Epoch 0 is reserved for its prover until slot 14; the deadline for bonds of epoch 1 has passed.
    try rollup.reach(11)
    let events = try rollup.prove(upTo: 3, from: TestRollup.slasher)
    #expect(rollup.contracts.account(TestRollup.slasher).claimable == Amount(1_600_000))
    for proposer in proposers {
      #expect(events.contains(.rewarded(proposer, Amount(700_000), .proven)))
    }
  }

  @Test func `B9 without races, coordinators prove epochs without a bond`() throws {
    var rollup = try rollup(isBound: false) { $0.isRace = false }
    let events = try rollup.reach(7)
    #expect(!events.contains(.raceOpened(0)))
    let proof = try rollup.proof(upTo: 2)
    expectRefusal(.notCoordinator, rollup, [proof], from: prover)
    try rollup.prove(upTo: 2, from: try rollup.coordinator(of: 0))
    #expect(rollup.contracts.head.proven == 2)
  }

  @Test func `B11 nothing is due for an epoch without pending blocks`() throws {
    var rollup = try TestRollup { $0.bonds = RollupRules.Bonds() }
    try rollup.perform([.postBond(0)], from: prover)
    var events: [ContractEvent] = []
    for slot in UInt64(1)...20 {
      events += try rollup.reach(SlotNumber(slot))
      // A later block belongs to another epoch.
      if slot == 8 { try rollup.propose(in: 7) }
    }
    #expect(events.contains(.bondReturned(0, prover, .tokens(50))))
    #expect(slashings(events) == [.slashed(try rollup.coordinator(of: 1), .tokens(4), .noProver)])
  }

  @Test func `B8 the prover of a later epoch can prove an earlier one too`() throws {
    var rollup = try rollup(isBound: false) { $0.isRace = false }
    try rollup.perform([.postBond(1)], from: prover)
    try rollup.reach(8)
    try rollup.prove(upTo: 2, from: prover)
    #expect(rollup.contracts.head.proven == 2)
  }
}
