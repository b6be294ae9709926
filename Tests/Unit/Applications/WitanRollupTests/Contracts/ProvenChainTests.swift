import Synchronization
import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanProofs
import WitanPropertyKit

@testable import WitanRollup

struct ProvenChainTests {
  /// A rollup in the last slot of epoch 1, with two blocks in epoch 0 and one in epoch 1.
  private func rollup() throws -> TestRollup {
    var rollup = try TestRollup()
    try rollup.reach(4)
    try rollup.propose(in: 1)
    try rollup.propose(in: 3)
    try rollup.reach(7)
    try rollup.propose(in: 5)
    return rollup
  }

  @Test func `D25 and D28 a proof covers all blocks of an epoch and rewards their proposers`()
    throws
  {
    var rollup = try rollup()
    let coordinator = try rollup.coordinator(of: 0)
    let proposers = try [1, 3].map { try rollup.proposer(of: SlotNumber($0)) }
    let call = try rollup.proof(upTo: 2)
    let events = try rollup.perform([call], from: coordinator)
    #expect(events.first == .provenBlockProcessed(2, coordinator: coordinator))
    #expect(rollup.contracts.head.proven == 2)
    for proposer in proposers {
      #expect(events.contains(.rewarded(proposer, .tokens(1), .proven)))
    }
  }

  @Test
  func `D22 the sender must be the coordinator of the epoch, or of a later one that has ended`()
    throws
  {
    var rollup = try rollup()
    let call = try rollup.proof(upTo: 2)
    let coordinator = try rollup.coordinator(of: 0)
    for index in 0..<8 where TestRollup.key(index) != coordinator {
      expectRefusal(.notCoordinator, rollup, [call], from: TestRollup.key(index))
    }
    try rollup.reach(8)
    let next = try rollup.coordinator(of: 1)
    var late = rollup
    try late.prove(upTo: 2, from: next)
    #expect(late.contracts.head.proven == 2)
    // Both epochs can be proven at once.
    try rollup.prove(upTo: 3, from: next)
    #expect(rollup.contracts.head.proven == 3)
  }

  @Test
  func `D21 and D23 a proof must cover all pending blocks of an epoch that has ended`()
    throws
  {
    let rollup = try rollup()
    let coordinator = try rollup.coordinator(of: 0)
    expectRefusal(.epochRunning, rollup, [try rollup.proof(upTo: 3)], from: coordinator)
    expectRefusal(.epochIncomplete, rollup, [try rollup.proof(upTo: 1)], from: coordinator)
    guard case .processProvenBlock(let last, let archive, let proof) = try rollup.proof(upTo: 2)
    else {
      return
    }
    expectRefusal(
      .notPending, rollup, [.processProvenBlock(last, archive: .zero, proof: proof)],
      from: coordinator)
    for number in [BlockNumber(0), 4, BlockNumber(.max)] {
      expectRefusal(
        .notPending, rollup, [.processProvenBlock(number, archive: archive, proof: proof)],
        from: coordinator)
    }
    var proven = rollup
    let call = ContractCall.processProvenBlock(last, archive: archive, proof: proof)
    try proven.perform([call], from: coordinator)
    expectRefusal(.provenAlready, proven, [call], from: coordinator)
  }

  @Test func `D24 a proof must be for these blocks, signed by its prover, and for this network`()
    throws
  {
    let rollup = try rollup()
    let coordinator = try rollup.coordinator(of: 0)
    guard case .processProvenBlock(let last, let archive, let proof) = try rollup.proof(upTo: 2),
      case .processProvenBlock(_, let other, let wrong) = try rollup.proof(upTo: 3)
    else { return }
    let headers = try (1...2).map {
      try #require(rollup.contracts.block(BlockNumber(UInt64($0)))).header
    }
    let statement = EpochStatement(headers)
    let prover = rollup.signer(of: coordinator)
    func made(
      on archive: Digest = archive, of claims: [Claim]? = nil, author: Signer? = nil,
      chain: Digest = TestRollup.chain
    ) throws -> EpochProof {
      EpochProof(
        ClaimBatch(
          previous: archive, timestamp: 0,
          claims: try (claims ?? statement.claims).map {
            SignedClaim($0, author: author ?? prover, chain: chain)
          }, proposer: prover, chain: chain))
    }
    let claim = try #require(try statement.claims.first)
    let bent = [
      wrong, try made(on: other), try made(of: []), try made(of: [claim, claim]),
      try made(of: try EpochStatement([headers[0]]).claims), try made(author: TestRollup.prover),
      try made(chain: .zero),
    ]
    for proof in bent {
      expectRefusal(
        .badProof, rollup, [.processProvenBlock(last, archive: archive, proof: proof)],
        from: coordinator)
    }
    var proven = rollup
    for proof in [proof, try made()] {
      proven.contracts = rollup.contracts
      try proven.perform(
        [.processProvenBlock(last, archive: archive, proof: proof)], from: coordinator)
      #expect(proven.contracts.head.proven == 2)
    }
  }

  /// Records claims and returns a fixed ruling.
  private final class StubAdjudicator: Adjudicator {
    let asked = Mutex<[Claim]>([])
    let ruling: Ruling.Outcome

    init(_ ruling: Ruling.Outcome) { self.ruling = ruling }

    func rulings(on claims: [Claim]) -> [Ruling] {
      asked.withLock { $0 += claims }
      return claims.map { _ in Ruling(ruling) }
    }
  }

  @Test func `D24 the adjudicator must prove each claim, and is asked once per claim`()
    throws
  {
    let call = try rollup().proof(upTo: 2)
    let coordinator = try rollup().coordinator(of: 0)
    func contracts(_ adjudicator: some Adjudicator) throws -> Contracts {
      var other = try rollup()
      other.contracts.adjudicator = adjudicator
      return other.contracts
    }
    for outcome in [Ruling.Outcome.refuted("no"), .undecided(.overBudget), .undecided(.incomplete)]
    {
      var contracts = try contracts(StubAdjudicator(outcome))
      #expect(throws: ContractRefusal.badProof) {
        try contracts.perform([call], from: coordinator)
      }
    }
    // T11: replicas ask their solvers before they vote, and execution asks none.
    let state = try rollup().contracts
    var replica = Deployment(state.application, state: state.state)
    let request = Request(
      client: coordinator, number: 1, expiry: 9, operations: [call.encoded], signature: Signature())
    #expect(replica.objection(to: [request]) == nil)
    #expect(
      replica.objection(to: [request]) { _ in Ruling(.rejected(.crashed(signal: 11))) } != nil)
    let header = BlockHeader(
      height: 999, previous: .zero, proposer: 0, timestamp: Timestamp(state.clock.time), epoch: 0,
      payload: .zero)
    replica.execute(BlockInput(header, requests: [request]))
    #expect(Contracts(replica)?.head.proven == 2)
    let stub = StubAdjudicator(.proved)
    let before = try contracts(CachingAdjudicator(stub))
    for _ in 0..<3 {
      // L1 reverts the block, and it is submitted again.
      var branch = before
      _ = try branch.perform([call], from: coordinator)
    }
    let asked = stub.asked.withLock { $0.count }
    #expect(asked == 1)
  }

  @Test func `Z3 proves a statement exactly if its blocks conserve value`() throws {
    property(cases: 40) { draw in
      var value: UInt64 = draw.integer(in: 0...1_000_000)
      var headers: [RollupHeader] = []
      for index in 0..<draw.integer(in: 1...5) {
        let fees = draw.integer(in: UInt64(0)...value)
        headers.append(
          RollupHeader(
            number: BlockNumber(UInt64(index + 1)), slot: SlotNumber(UInt64(index)),
            previous: .zero, stateRoot: .zero, effects: .zero, transactions: 1,
            fees: Amount(fees), valueBefore: Amount(value), valueAfter: Amount(value - fees)))
        value -= fees
      }
      if draw.chance(0.6) {
        let position = draw.integer(in: 0...headers.count - 1)
        let other = Amount(draw.integer(in: UInt64(0)...1_000_000))
        switch draw.integer(in: 0...2) {
        case 0: headers[position].fees = other
        case 1: headers[position].valueBefore = other
        default: headers[position].valueAfter = other
        }
      }
      let statement = EpochStatement(headers)
      let rulings = TestRollup.adjudicator.rulings(on: try statement.claims)
      #expect(rulings.allSatisfy(\.isProved) == statement.holds)
      draw.cover(atLeast: 0.2, "it holds", when: statement.holds)
      draw.cover(atLeast: 0.2, "it doesn't", when: !statement.holds)
    }
  }

  /// Blocks that conserve value.
  private func headers(_ count: UInt64) -> [RollupHeader] {
    (0..<count).map { index in
      let before = Amount.tokens(1_000_000).units - index
      return RollupHeader(
        number: BlockNumber(index + 1), slot: SlotNumber(index), previous: .zero,
        stateRoot: .zero, effects: .zero, transactions: 1, fees: 1,
        valueBefore: Amount(before), valueAfter: Amount(before - 1))
    }
  }

  @Test func `the proof of the longest epoch fits into an L1 block`() throws {
    let statement = EpochStatement(headers(RollupRules.slotLimit))
    let proof = try EpochProof(
      statement, archive: .zero, at: 0, by: TestRollup.prover, chain: TestRollup.chain)
    #expect(try TestRollup().contracts.network.examiner.screen(proof.block.claims) == nil)
    #expect(proof.encoded.count < Bounds.blockBytes / 2)
  }

  @Test func `a long statement is split into linked claims`() throws {
    let size = EpochStatement.blocksPerClaim
    var headers = headers(UInt64(2 * size + 2))
    let claims = try EpochStatement(headers).claims
    #expect(claims.count == 3)
    let enough = UInt64(Claim.defaultBudget) / 4
    #expect(
      TestRollup.adjudicator.rulings(on: claims).allSatisfy { $0.isProved && $0.resources < enough }
    )
    // Create value between the first two claims.
    for index in size..<headers.count {
      headers[index].valueBefore = Amount(headers[index].valueBefore.units + 1)
      headers[index].valueAfter = Amount(headers[index].valueAfter.units + 1)
    }
    #expect(!EpochStatement(headers).holds)
    let verdicts = TestRollup.adjudicator.rulings(on: try EpochStatement(headers).claims).map(
      \.isProved)
    #expect(verdicts == [true, false, true])
  }
}
