import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanProofs
import WitanPropertyKit

struct ProvedClaimTests {
  private func claim(
    _ bank: Bank, _ title: String, _ script: String = "(assert false)", budget: UInt32 = 1_000,
    spends: [Spend] = []
  ) throws -> SignedClaim {
    SignedClaim(
      try Claim(title, script: Array(script.utf8), budget: budget, spends: spends),
      author: Bank.signer(0), chain: bank.chain)
  }

  private func block(
    _ requests: [Request], at height: SequenceNumber = 1, in epoch: Epoch = 0, time: Timestamp = 1
  )
    -> Block
  {
    Block(
      height: height, previous: .zero, proposer: 0, timestamp: time, epoch: epoch,
      requests: requests)
  }

  /// Denounces a validator's vote for a block with these claims, signed by `signer`.
  private func denunciation(
    _ bank: Bank, of id: UInt32, for claims: [SignedClaim], kind: StatementKind = .prepare,
    in epoch: Epoch = 0, signer: Int? = nil
  ) -> LedgerOperation {
    var bank = bank
    let block = block(
      [bank.request(3, claims.map { .prove($0) })], at: 4, in: epoch, time: bank.time)
    let vote = Statement(kind, epoch: epoch, view: 0, sequence: 4, digest: block.digest).signed(
      by: ReplicaID(id), with: Bank.validatorSigner(signer ?? Int(id)), chain: bank.chain)
    return .denounce(
      FalseVote(
        vote: vote, block: BlockExcerpt(block, at: [0]),
        counterexample: .init(to: claims[0].claim, values: [])))
  }

  @Test("A claim is recorded once and marks its spends")
  func proves() throws {
    var bank = try Bank()
    let coin = Spend(owner: Bank.key(0), thing: SHA256.hash([1]))
    let first = try claim(bank, "a", spends: [coin])
    #expect(try bank.ask(1, .prove(first)) == .done)
    #expect(try bank.ledger.record(.proof(first.claim.digest)) != nil)
    #expect(try bank.theorem(first.claim.theorem)?.author == Bank.key(0))
    #expect(try bank.ledger.record(.spend(coin.encodedDigest)) == .mark(1))
    #expect(try bank.ask(2, .prove(first)) == .refused(.proved, operation: 0))
    let second = try claim(bank, "b", spends: [coin])
    #expect(try bank.ask(1, .prove(second)) == .refused(.spent, operation: 0))
    #expect(try bank.ledger.record(.proof(second.claim.digest)) == nil)
    #expect(try bank.total() == 0)
  }

  @Test("A theorem about a function that may not terminate is new only once")
  func recursiveTheorem() throws {
    var bank = try Bank()
    let script = "(define-fun-rec f ((n Int)) Int (f (f n)))(assert (< (f 1) (f 1)))"
    for (number, isFirst) in [true, false].enumerated() {
      let signed = try claim(bank, "a", script + " ; attempt \(number)")
      #expect(Z3Solver().ruling(on: signed.claim).isProved)
      #expect(try bank.ask(1, .prove(signed)) == .done)
      guard case .proof(let proved)? = try bank.ledger.record(.proof(signed.claim.digest)) else {
        throw LedgerError.unproved
      }
      #expect(proved.isFirst == isFirst)
    }
  }

  @Test("A request is admitted only if its claims are proved")
  func admits() throws {
    var bank = try Bank()
    let good = try LedgerOperation.prove(claim(bank, "a"))
    #expect(bank.ledger.accepts(bank.request(1, [good])))
    let refuted = try LedgerOperation.prove(claim(bank, "a", "(assert true)"))
    #expect(!bank.ledger.accepts(bank.request(1, [good, refuted])))
    let hostile = try LedgerOperation.prove(claim(bank, "a", "(reset)(assert false)"))
    #expect(!bank.ledger.accepts(bank.request(1, [hostile])))
    var blind = bank.ledger
    blind.network = nil
    #expect(!blind.accepts(bank.request(1, [good])))
    #expect(blind.accepts(bank.request(1, [try bank.transfer(1, 2, 5)])))
  }

  @Test("Claims with the same spend can't be in one block")
  func misfits() throws {
    var bank = try Bank()
    let coin = Spend(owner: Bank.key(0), thing: SHA256.hash([1]))
    let requests = try ["a", "b"].map { title in
      let operation = try LedgerOperation.prove(claim(bank, title, spends: [coin]))
      return bank.request(title == "a" ? 1 : 2, [operation])
    }
    for request in requests {
      #expect(bank.ledger.accepts(request))
      #expect(bank.ledger.deployment.validateExceptClaims(block([request])) == .valid)
    }
    guard case .invalid(let reason) = bank.ledger.deployment.validateExceptClaims(block(requests))
    else {
      Issue.record("the block is valid")
      return
    }
    #expect(reason.description == "two claims spend the same thing")
  }

  @Test("Requests with the same claim are never proposed together")
  func twins() throws {
    var bank = try Bank()
    let proof = try LedgerOperation.prove(claim(bank, "a"))
    var host = HostedApplication(bank.ledger.deployment)
    for client in 1...2 {
      _ = host.respond(to: .returned([bank.request(client, [proof])]))
    }
    let response = host.respond(to: .assemble(count: 9, bytes: 9_999))
    guard case .assembled(let digests)? = response else {
      Issue.record("no block was assembled")
      return
    }
    #expect(digests.count == 1)
  }

  @Test("A vote for an invalid block costs a twentieth of the stake, once")
  func denounces() throws {
    var bank = try Bank()
    let (holds, fails) = (try claim(bank, "c"), try claim(bank, "c", "(assert true)"))
    let guilty = denunciation(bank, of: 2, for: [fails])
    #expect(try LedgerOperation(decoding: guilty.encoded) == guilty)
    #expect(bank.ledger.accepts(bank.request(1, [guilty])))
    #expect(try bank.ask(1, guilty) == .done)
    #expect(try bank.stake(2) == .tokens(9_500))
    #expect(
      bank.ledger.events == [.slashed(validator: 2, offence: .falseVote, amount: .tokens(500))])
    #expect(try bank.ask(1, guilty) == .refused(.punished, operation: 0))
    let innocent = denunciation(bank, of: 3, for: [holds])
    #expect(try bank.ask(1, innocent) == .refused(.noOffence, operation: 0))
    // A further field, which execution would ignore.
    var padded = innocent.encoded + [0x63, 0x78, 0x78, 0x78, 0]
    padded[10] += 1
    #expect(try CBOR.decode(LedgerOperation.self, from: padded) == innocent)
    #expect(
      !bank.ledger.accepts(
        Request(
          client: PublicKey(), number: 1, expiry: 1, operations: [padded], signature: Signature())))
    let commit = denunciation(bank, of: 3, for: [fails], kind: .commit)
    #expect(try bank.ask(1, commit) == .refused(.noOffence, operation: 0))
    let forged = denunciation(bank, of: 3, for: [fails], signer: 2)
    #expect(try bank.ask(1, forged) == .refused(.noOffence, operation: 0))
    #expect(try bank.total() == 0)
  }

  @Test("A vote for an invalid block is punished in any epoch, but once in a term")
  func denouncesLater() throws {
    var bank = try Bank()
    let lie = try claim(bank, "c", "(assert true)")
    for epoch in [Epoch(1), 17, 1_000] {
      let guilty = denunciation(bank, of: 2, for: [lie], in: epoch)
      #expect(bank.ledger.accepts(bank.request(1, [guilty])))
      #expect(try bank.ask(1, guilty) == .done)
      let again = denunciation(bank, of: 2, for: [try claim(bank, "d", "(assert (< 0 1))")])
      #expect(try bank.ask(1, again) == .refused(.punished, operation: 0))
      bank.time = bank.time + bank.ledger.economy.term
    }
    #expect(try bank.stake(2) == Amount(8_573_750_000))
    // A lagging replica may not know the newest validators, but must admit the same requests.
    let unknown = denunciation(bank, of: 9, for: [lie])
    #expect(bank.ledger.accepts(bank.request(1, [unknown])))
    #expect(try bank.ask(1, unknown) == .refused(.unknownValidator, operation: 0))
  }

  @Test func `T11 a vote for a claim that a quorum's solvers prove is no offence`() throws {
    var bank = try Bank()
    let lie = try claim(bank, "c", "(assert true)")
    let report = denunciation(bank, of: 2, for: [lie])
    let request = bank.request(1, [report])
    #expect(bank.ledger.accepts(request))
    #expect(bank.ledger.deployment.objection(to: [request]) { _ in Ruling(.proved) } != nil)
    // The members have mended their solvers since they voted.
    var later = bank
    later.time = later.time + .hours(2)
    #expect(try later.ask(1, report) == .refused(.noOffence, operation: 0))
    try bank.ask(0, .prove(claim(bank, "another title", "(assert true)")))
    #expect(try bank.ask(1, report) == .refused(.noOffence, operation: 0))
  }

  @Test func `T10 only a validator's vote brings the claim of a report to the solver`() throws {
    var bank = try Bank(fees: Fees())
    for signer in [2, 3] {
      let report = denunciation(bank, of: 2, for: [try claim(bank, "c")], signer: signer)
      let request = bank.request(1, [report])
      #expect(bank.ledger.isPaid(request) == (signer == 2))
    }
  }

  @Test func `T10 a denunciation pays for its verification, even if it is refused`() throws {
    var bank = try Bank(fees: Fees())
    let report = denunciation(bank, of: 2, for: [try claim(bank, "c")])
    #expect(try bank.ask(1, report) == .refused(.noOffence, operation: 0))
    #expect(try bank.balance(1) == .tokens(999))
  }

  /// Proves a claim, and settles it with these validators' difficulties.
  private func settle(_ difficulties: [(validator: Int, UInt64)], in bank: inout Bank) throws
    -> SettledClaim?
  {
    let signed = try claim(bank, "c")
    try bank.announce(0, .prove(signed))
    try bank.ask(0, .prove(signed))
    for (validator, difficulty) in difficulties {
      let outcome = ClaimOutcome(claim: signed.claim.digest, .proved, difficulty: difficulty)
      try bank.ask(0, bank.settle(outcome, by: [validator]))
    }
    guard case .claim(let settled)? = try bank.ledger.record(.claim(signed.claim.digest)) else {
      return nil
    }
    return settled
  }

  @Test func `F104 faulty members can't move a difficulty beyond the range of the correct ones`() {
    property(cases: 30) { draw in
      let tokens = (0..<7).map { _ in draw.integer(in: UInt64(1_000)...4_000) }
      var bank = try Bank(validators: 7, stakes: tokens.map(Amount.tokens))
      let faulty = (1...7).count { 3 * tokens.prefix($0).reduce(0, +) < tokens.reduce(0, +) }
      let lie = draw.chance(0.5) ? 0 : ClaimOutcome.difficultyLimit
      let verdicts = (0..<7).map { ($0, $0 < faulty ? lie : draw.integer(in: UInt64(900)...1_100)) }
      try expect((900...1_100).contains(settle(verdicts, in: &bank)?.outcome.difficulty ?? 0))
      try expect(
        (0..<7).allSatisfy { try bank.earned($0) > 0 && bank.stake($0) == .tokens(tokens[$0]) })
    }
  }

  @Test(arguments: [1, 400_000, 1_685_648, ClaimOutcome.difficultyLimit])
  func `T6 a claim earns at most twice what it burns, however it is padded`(_ difficulty: UInt64)
    throws
  {
    var bank = try Bank(fees: Fees())
    let settled = try #require(try settle((0..<4).map { ($0, difficulty) }, in: &bank))
    #expect(try settled.reward > 0 && settled.reward <= bank.ledger.supply().burnt.times(2))
  }
}

extension Ledger {
  fileprivate func accepts(_ request: Request) -> Bool {
    deployment.admits(request) && deployment.objection(to: [request]) == nil
  }
}
