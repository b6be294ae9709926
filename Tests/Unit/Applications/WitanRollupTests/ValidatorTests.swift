import Testing
import Witan
import WitanLedger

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
    #expect(throws: LedgerError.insufficient) {
      try queue.add(payment(.tokens(600_000), nonce: 2), in: state)
    }
    #expect(throws: LedgerError.wrongNonce) {
      try queue.add(payment(nonce: 3), in: state, allowingGap: false)
    }
    #expect(throws: LedgerError.crowded) { try queue.add(payment(nonce: 2_000), in: state) }
  }

  @Test func `a peer that floods is ignored for the rest of the slot`() throws {
    var validator = try RollupValidator(
      PendingChain(genesis, scheme: scheme), signer: TestRollup.signer(0), seed: 1, at: 0)
    validator.connect(1)
    for nonce: UInt64 in 0..<1_024 {
      validator.onFrame([1] + payment(nonce: nonce, by: 7).encoded, from: 1, at: 0)
    }
    for (time, count) in [(0, 0), (genesis.slot, 1)] {
      validator.tick(at: time)
      validator.onFrame([1] + payment(nonce: 0).encoded, from: 1, at: time)
      #expect(validator.queue.count == count)
    }
  }

  @Test func `a vote is forwarded only once its signer is known to be on the committee`() throws {
    let contracts = try genesis.contracts(scheme: scheme)
    let status = try contracts.application.answer(
      genesis.owner, for: genesis.owner, in: contracts.snapshot)
    let header = try need(WorldState(genesis, scheme: scheme).executing([], in: 0).header)
    let proposer = try need(status.committee.proposer(of: 0))
    for (key, isForwarded) in [(proposer, true), (TestRollup.key(7), false)] {
      var validator = try RollupValidator(
        PendingChain(genesis, scheme: scheme), signer: TestRollup.signer(8), seed: 1, at: 0)
      for peer: ReplicaID in [1, 2] { validator.connect(peer) }
      validator.tick(at: .seconds(1))
      let signed = RollupHeader.signedBytes(
        archive: header.archive, proposer: key, chain: genesis.chain)
      let signature = signed.withUnsafeBytes(TestRollup.authority.signer(for: key).sign)
      let vote = RollupValidator.Vote(
        header: header, proposer: key, signer: key, signature: signature, effects: [])
      let frame = [0] + vote.encoded
      func hasForwarded() -> Bool {
        validator.effects.contains { if case .send(frame, _) = $0 { true } else { false } }
      }
      validator.onFrame(frame, from: 1, at: .seconds(1))
      #expect(!hasForwarded())
      validator.follow(status, blocks: [], at: .seconds(1))
      #expect(hasForwarded() == isForwarded)
    }
  }

  @Test func `the largest block fits into a request`() throws {
    let state = try WorldState(genesis, scheme: scheme).executing(
      (0..<500).map { payment(nonce: $0) }, in: 0)
    let (header, signatures) = (
      try need(state.header), (0..<64).map { Attestation(seat: $0, signature: Signature()) }
    )
    let block: [ContractCall] = [
      .publish(header.encoded), .publish(state.transactions.flatMap(\.encoded)),
      .processPendingBlock(header, archive: .zero, signatures: signatures),
    ]
    #expect(Request.footprint(of: block.map(\.encoded)) <= Parameters().requestByteLimit)
  }
}
