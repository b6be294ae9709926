import Testing
import Witan
import WitanLedger

@testable import WitanRollup

/// A committee of one, which signs whatever it likes.
struct ValidityProofTests {
  private let genesis = RollupGenesis(owner: TestRollup.key(9), validators: [TestRollup.key(0)])
  private let scheme = SignatureScheme.simulated(TestRollup.authority)
  private let proposer = TestRollup.key(0)
  private var contracts: Contracts
  private var chain: PendingChain

  init() throws {
    contracts = try genesis.contracts(scheme: scheme)
    chain = try PendingChain(genesis, scheme: scheme)
  }

  private mutating func reach(_ slot: SlotNumber) throws {
    try contracts.begin(
      L1Block(height: contracts.clock.height.next, time: contracts.rules.timetable.start(of: slot)))
  }

  /// Adds a block with payments to new keys, and returns its proof.
  @discardableResult
  private mutating func publish(
    _ count: UInt64 = 3, _ forge: (inout RollupHeader, inout [UInt8]) -> Void = { _, _ in }
  ) throws -> [ProofPart] {
    let before = chain.tip
    let first = before[genesis.owner].nonce
    let payments = (first..<first + count).map {
      RollupTransaction(
        1, to: TestRollup.key(100 + Int($0)), nonce: $0, by: TestRollup.signer(9),
        chain: genesis.chain)
    }
    var header = try need(before.executing(payments, in: contracts.currentSlot).header)
    var effects = payments.flatMap(\.encoded)
    header.number = contracts.head.pending.next
    header.previous = contracts.head.archive
    header.valueBefore = contracts.head.value
    forge(&header, &effects)
    header.effects = SHA256.hash(effects)
    header.valueAfter = try header.valueBefore.minus(header.fees)
    let signed = RollupHeader.signedBytes(
      archive: header.archive, proposer: proposer, chain: genesis.chain)
    let own = Attestation(seat: 0, signature: signed.withUnsafeBytes(TestRollup.signer(0).sign))
    try reach(header.slot.next)
    _ = try contracts.perform(
      [
        .publish(header.encoded), .publish(effects),
        .processPendingBlock(header, archive: header.archive, signatures: [own]),
      ], from: proposer)
    let block = try need(contracts.block(header.number))
    chain.follow(contracts.head, blocks: [block])
    return before.proof(of: block)
  }

  @discardableResult
  private mutating func verify(_ parts: [ProofPart], from sender: Int = 5) throws -> [ContractEvent]
  {
    try contracts.perform(parts.map(ContractCall.verify), from: TestRollup.key(sender))
  }

  private func refusal(of call: ContractCall) -> ContractError? {
    var copy = contracts
    do { _ = try copy.perform([call], from: proposer) } catch { return error }
    return nil
  }

  enum Forgery: CaseIterable { case root, signature, repetition, count, fees, trailingByte }

  @Test(arguments: Forgery.allCases)
  mutating func `D24 and D51 an invalid block is never proven, but pruned with its successors`(
    _ forgery: Forgery
  ) throws {
    let valid = try publish()
    let invalid = try publish { header, effects in
      switch forgery {
      case .root: header.stateRoot = .zero
      case .signature: effects[effects.count - 1] ^= 1
      case .repetition: effects = Array(effects.dropLast(144) + effects.prefix(144))
      case .count: header.transactions += 1
      case .fees: header.fees = 0
      case .trailingByte: effects.append(0)
      }
    }
    #expect(chain.invalid?.header.number == 2 && chain.tip.number == 1)
    try publish()
    try reach(4)
    #expect(refusal(of: .processProvenBlock(3, archive: contracts.head.archive)) == .badProof)
    #expect(try verify(valid + invalid).contains(.pruned(from: 2, proposer: proposer)))
    #expect(contracts.head.pending == 1 && contracts.block(3) == nil)
    #expect(contracts.stake(of: proposer)?.isActive == false && contracts.treasury.burnt > 0)
    #expect(refusal(of: .processProvenBlock(1, archive: chain.tip.archive)) == nil)
    try verify(publish())
    #expect(contracts.head.verified == 2 && contracts.head.stateRoot == chain.tip.root)
  }

  @Test mutating func `a proposer can't withdraw before its blocks are verified`() throws {
    let parts = try publish()
    _ = try contracts.perform([.exitStake(proposer)], from: proposer)
    try reach(100)
    #expect(refusal(of: .withdraw(proposer)) == .graceRunning)
    try verify(parts)
    #expect(refusal(of: .withdraw(proposer)) == nil)
  }

  @Test mutating func `a large witness comes in parts, and a wrong one proves nothing`() throws {
    for _ in 0..<7 { try verify(publish(400)) }
    let parts = try publish(400)
    try #require(parts.count > 1 && parts.allSatisfy { $0.witness.count <= ProofPart.byteLimit })
    #expect(chain.isProof(parts) && !chain.isProof(parts.dropLast()))
    var padded = parts
    padded[0].witness = try StateProof(parts.flatMap { try StateProof(decoding: $0.witness).pages })
      .encoded
    #expect(!chain.isProof(padded))
    let pages = try StateProof(decoding: parts[0].witness).pages
    for missing in pages.prefix(8) {
      var part = parts[0]
      part.witness = StateProof(pages.filter { $0 != missing }).encoded
      #expect(refusal(of: .verify(part)) == .badProof)
    }
    for range in [parts[1].transactions, -1..<3, 0..<0, 0..<401] {
      #expect(
        refusal(of: .verify(ProofPart(block: 8, transactions: range, witness: parts[0].witness)))
          == .badProof)
    }
    try verify([parts[0]])
    try verify([ProofPart(block: 8, transactions: 0..<1, witness: parts[0].witness)], from: 6)
    try verify(Array(parts.dropFirst()))
    #expect(contracts.head.verified == 8)
  }

  @Test mutating func `D19 a prover makes the witnesses that a coordinator asks for`() throws {
    let parts = try publish() + publish(0)
    try publish()
    var prover = Prover(chain)
    #expect(throws: Prover.OrderError.notStarted) { try prover.handle(.finalizeEpoch(0)) }
    for call in [.startEpoch(0)] + chain.unproven.prefix(2).map({ Prover.Call.addTx(0, $0) }) {
      _ = try prover.handle(call)
    }
    while prover.work() {}
    #expect(try prover.handle(.finalizeEpoch(0)) == parts)
    let first = chain.unproven[0]
    #expect(throws: Prover.OrderError.notNextBlock) { try prover.handle(.addTx(0, first)) }
  }

  @Test mutating func `D20 the coordinator asks once for the proof of each block`() throws {
    var coordinator = ProofCoordinator()
    func calls() -> [Prover.Call] {
      (0..<4).compactMap { _ in coordinator.nextProverCall(for: 0, of: chain, at: 0) }
    }
    try publish()
    try publish()
    #expect(calls() == [.startEpoch(0)] + chain.unproven.map { .addTx(0, $0) })
    #expect(calls() == [])
    try publish()
    #expect(calls().first == .addTx(0, chain.unproven[2]))
  }

  @Test mutating func `a saved chain continues after its last verified block`() throws {
    try verify(publish())
    try publish()
    var restored = try PendingChain(genesis, scheme: scheme, saved: chain.saved)
    restored.follow(contracts.head, blocks: [try need(contracts.block(2))])
    #expect(
      restored.tip.root == chain.tip.root && restored.unproven == chain.unproven
        && restored.transactions == 6)
    var other = genesis
    other.start = 1
    #expect((try? PendingChain(other, scheme: scheme, saved: chain.saved)) == nil)
    #expect((try? PendingChain(genesis, scheme: scheme, saved: chain.saved.dropLast(56))) == nil)
  }
}
