import Testing
import Witan
import WitanLedger
import WitanProofs

@testable import WitanRollup

struct ValidatorTests {
  private let genesis = RollupGenesis(
    owner: TestRollup.key(9), validators: (0..<4).map(TestRollup.key))
  private let scheme = SignatureScheme.simulated(TestRollup.authority)

  private func payment(
    _ amount: Amount = .tokens(1), nonce: UInt64, by sender: Int = 9, chain: Digest? = nil
  ) -> RollupTransaction {
    RollupTransaction(
      amount, to: TestRollup.key(8), nonce: nonce, by: TestRollup.signer(sender),
      chain: chain ?? genesis.chain)
  }

  @Test func `a block has no forged, repeated, early or uncovered transaction`() throws {
    let wrong = [
      payment(7, nonce: 1, chain: .zero), payment(nonce: 0), payment(nonce: 2),
      payment(nonce: 0, by: 8),
    ]
    let state = try WorldState(genesis, scheme: scheme).executing(
      [payment(nonce: 0)] + wrong, in: 0)
    #expect(state.transactions == [payment(nonce: 0)] && state.header?.fees == 1_000)
  }

  @Test func `transactions that can't run don't displace one that can`() throws {
    let state = try WorldState(genesis, scheme: scheme).executing([payment(nonce: 0)], in: 0)
    var queue = TransactionQueue()
    for nonce: UInt64 in 1...3 { _ = try queue.add(payment(1, nonce: nonce, by: 8), in: state) }
    _ = try queue.add(payment(.tokens(600_000), nonce: 1), in: state)
    #expect(queue.ordered(in: state).first?.sender == genesis.owner)
    #expect(throws: LedgerRefusal.insufficient) {
      try queue.add(payment(.tokens(600_000), nonce: 2), in: state)
    }
    #expect(throws: LedgerRefusal.wrongNonce) {
      try queue.add(payment(nonce: 3), in: state, allowingGap: false)
    }
    #expect(throws: LedgerRefusal.crowded) { try queue.add(payment(nonce: 2_000), in: state) }
  }

  @Test func `a peer that floods is ignored for the rest of the slot`() throws {
    var validator = try RollupValidator(
      genesis, signer: TestRollup.signer(0), scheme: scheme, seed: 1, at: 0)
    validator.connect(1, at: 0)
    for nonce: UInt64 in 0..<1_024 {
      validator.receive([2] + payment(nonce: nonce, by: 7).encoded, from: 1, at: 0)
    }
    for (time, count) in [(0, 0), (genesis.slot, 1)] {
      validator.tick(at: time)
      validator.receive([2] + payment(nonce: 0).encoded, from: 1, at: time)
      #expect(validator.queue.count == count)
    }
  }

  @Test func `D19 a prover judges one claim per lane, and returns only proved ones`() throws {
    let first = try WorldState(genesis, scheme: scheme).executing([payment(nonce: 0)], in: 0)
    var headers = try [need(first.header), need(first.executing([], in: 1).header)]
    var prover = Prover(capacity: 1)
    func prove() throws -> [Claim] {
      for call in [.startEpoch(0)] + headers.map({ Prover.Call.addTx(0, $0) }) + [.finalizeEpoch(0)]
      { #expect(try prover.handle(call) == []) }
      while let claim = prover.nextJob() {
        #expect(prover.nextJob() == nil)
        prover.finish(claim, Judge().ruling(on: claim))
      }
      return try prover.handle(.finalizeEpoch(0))
    }
    #expect(throws: Prover.Refusal.notStarted) { try prover.handle(.finalizeEpoch(0)) }
    #expect(try prove() == EpochStatement(headers).claims)
    #expect(throws: Prover.Refusal.notNextBlock) { try prover.handle(.addTx(0, headers[0])) }
    headers[1].valueAfter = 0
    #expect(throws: Prover.Refusal.unproved) { try prove() }
  }

  @Test func `the largest block and the largest proof fit into a request`() throws {
    var state = try WorldState(genesis, scheme: scheme).executing(
      (0..<500).map { payment(nonce: $0) }, in: 0)
    let (header, signatures) = (
      try need(state.header), (0..<64).map { Attestation(seat: $0, signature: Signature()) }
    )
    let block: [ContractCall] = [
      .publish(header.encoded), .publish(state.transactions.flatMap(\.encoded)),
      .processPendingBlock(header, archive: .zero, signatures: signatures),
    ]
    let headers = try (0..<Prover.blockLimit).map { _ in
      state = state.executing([], in: 1)
      return try need(state.header)
    }
    let proof = try EpochProof(
      EpochStatement(headers), archive: .zero, at: 0, by: TestRollup.prover, chain: .zero)
    for calls in [block, [.processProvenBlock(1, archive: .zero, proof: proof)]] {
      #expect(Request.footprint(of: calls.map(\.encoded)) <= Parameters().requestByteLimit)
    }
  }
}
