import Testing
import Witan
import WitanCrypto
import WitanLedger

@testable import WitanRollup

/// The confirmation rules of the pending chain, each violated separately.
struct PendingChainTests {
  /// A rollup in slot 2, without blocks.
  private func rollup() throws -> TestRollup {
    var rollup = try TestRollup()
    try rollup.reach(2)
    return rollup
  }

  private func expect(
    _ refusal: ContractError, _ rollup: TestRollup, seats: [Int]? = nil,
    sourceLocation: SourceLocation = #_sourceLocation, _ change: (inout RollupHeader) -> Void
  ) throws {
    var header = rollup.header(in: 0)
    change(&header)
    let calls = try rollup.submission(of: header, seats: seats ?? Array(0..<5))
    let proposer = try rollup.proposer(of: 0)
    expectRefusal(refusal, rollup, calls, from: proposer, sourceLocation: sourceLocation)
  }

  @Test func `D13 a valid block is added and emits an event`() throws {
    var rollup = try rollup()
    let proposer = try rollup.proposer(of: 0)
    let events = try rollup.propose(in: 0)
    #expect(events.contains(.pendingBlockProcessed(block: 1, slot: 0, proposer: proposer)))
    #expect(rollup.contracts.head.pending == 1)
    #expect(rollup.contracts.block(1)?.proposer == proposer)
    try rollup.reach(3)
    try rollup.propose(in: 2)
    #expect(rollup.contracts.head.pending == 2)
  }

  @Test func `D6 block numbers are consecutive`() throws {
    let rollup = try rollup()
    for number in [2, 0, BlockNumber(.max)] {
      try expect(.notNextNumber, rollup) { $0.number = number }
    }
  }

  @Test func `D7 and D8 the slot must be after the tip's and must have ended`() throws {
    var rollup = try rollup()
    try rollup.propose(in: 1)
    for slot: SlotNumber in [0, 1, 2, 3] {
      let calls = try rollup.submission(of: rollup.header(in: slot), seats: 0..<5)
      let refusal: ContractError = slot < 2 ? .slotNotAfterTip : .slotNotPast
      expectRefusal(refusal, rollup, calls, from: try rollup.proposer(of: slot))
    }
  }

  @Test func `D9 the sender must be the slot's proposer`() throws {
    let rollup = try rollup()
    let proposer = try rollup.proposer(of: 0)
    let calls = try rollup.submission(of: rollup.header(in: 0), seats: 0..<5)
    for index in 0..<8 where TestRollup.key(index) != proposer {
      expectRefusal(.notProposer, rollup, calls, from: TestRollup.key(index))
    }
    expectRefusal(.notProposer, rollup, calls, from: TestRollup.user)
  }

  @Test
  func `D10 more than two thirds of the committee must have signed this block`()
    throws
  {
    let rollup = try rollup()
    try expect(.tooFewSignatures, rollup, seats: Array(0..<4)) { _ in }
    try expect(.tooFewSignatures, rollup, seats: []) { _ in }
    try expect(.malformedSignatures, rollup, seats: [0, 1, 2, 3, 3]) { _ in }
    try expect(.malformedSignatures, rollup, seats: [1, 0, 2, 3, 4]) { _ in }
    let header = rollup.header(in: 0)
    var other = header
    other.transactions += 1
    let signatures = try rollup.signatures(on: other, by: 0..<5)
    let proposer = try rollup.proposer(of: 0)
    expectRefusal(
      .badSignature, rollup,
      [
        .publish(header.encoded), .publish(TestRollup.effects),
        .processPendingBlock(header, archive: header.archive, signatures: signatures),
      ], from: proposer)
    var outside = try rollup.signatures(on: header, by: 0..<5)
    outside[4] = Attestation(seat: 6, signature: outside[4].signature)
    expectRefusal(
      .malformedSignatures, rollup,
      [.processPendingBlock(header, archive: header.archive, signatures: outside)], from: proposer)
  }

  @Test func `D11 and D12 header and effects must be published`() throws {
    let rollup = try rollup()
    let proposer = try rollup.proposer(of: 0)
    let calls = try rollup.submission(of: rollup.header(in: 0), seats: 0..<5)
    expectRefusal(.headerUnavailable, rollup, [calls[1], calls[2]], from: proposer)
    expectRefusal(.effectsUnavailable, rollup, [calls[0], calls[2]], from: proposer)
    // The proposer can publish them earlier.
    var early = rollup
    try early.perform([calls[0], calls[1]], from: proposer)
    try early.perform([calls[2]], from: proposer)
    #expect(early.contracts.head.pending == 1)
  }

  @Test func `a block must build on the tip, match its archive and conserve value`() throws {
    let rollup = try rollup()
    try expect(.notOnTip, rollup) { $0.previous = SHA256.hash([9]) }
    try expect(.unbalancedBlock, rollup) { $0.valueAfter = Amount($0.valueAfter.units + 1) }
    try expect(.unbalancedBlock, rollup) { $0.fees = 1 }
    try expect(.unbalancedBlock, rollup) {
      $0.valueBefore = 5
      $0.valueAfter = 5
    }
    let header = rollup.header(in: 0)
    expectRefusal(
      .wrongArchive, rollup,
      [
        .processPendingBlock(
          header, archive: .zero, signatures: try rollup.signatures(on: header, by: 0..<5))
      ], from: try rollup.proposer(of: 0))
  }

  @Test func `an epoch without an L1 block has no committee and no blocks`() throws {
    var rollup = try rollup()
    let header = rollup.header(in: 5)
    try rollup.reach(13)
    #expect(rollup.contracts.committee(of: 1) == nil && rollup.contracts.committee(of: 3) != nil)
    expectRefusal(
      .noCommittee, rollup,
      [.processPendingBlock(header, archive: header.archive, signatures: [])],
      from: TestRollup.key(0))
  }

  @Test
  func `D27 the proposer of a pending block gets a reward, limited by the funds`()
    throws
  {
    var rollup = try TestRollup { $0.pendingReward = .tokens(60) }
    try rollup.reach(3)
    let (first, second) = (try rollup.proposer(of: 0), try rollup.proposer(of: 1))
    try rollup.propose(in: 0, fees: 7)
    #expect(rollup.contracts.account(first).claimable == .tokens(60))
    try rollup.propose(in: 1)
    #expect(rollup.contracts.account(second).claimable == .tokens(40))
    #expect(rollup.contracts.treasury.rewards == 0)
    let events = try rollup.perform([.pullRewards], from: first)
    #expect(events == [.pulled(account: first, amount: .tokens(60))])
    #expect(rollup.contracts.account(first).balance == .tokens(60))
    expectRefusal(.nothingToPull, rollup, [.pullRewards], from: first)
  }
}
