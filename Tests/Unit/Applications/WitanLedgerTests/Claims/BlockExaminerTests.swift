import Testing
import Witan
import WitanCrypto
import WitanProofs

@testable import WitanLedger

struct BlockExaminerTests {
  private let authority = SimulatedAuthority(seed: 1)
  private let chain = SHA256.hash([7])

  private var examiner: BlockExaminer {
    BlockExaminer(
      rules: ProofRules(claimBudget: 1_000, blockBudget: 2_500), chain: chain,
      scheme: .simulated(authority))
  }

  private func claim(
    _ title: String, budget: UInt32 = 500, spends: [Spend] = []
  ) throws -> SignedClaim {
    let claim = try Claim(
      title, script: Array("(assert false)".utf8), budget: budget, spends: spends)
    return SignedClaim(claim, author: authority.signer(1), chain: chain)
  }

  private func fault(_ claims: [SignedClaim]) -> BlockError? { examiner.screen(claims) }

  @Test func `faults that don't need the solver are found without it`() throws {
    let coin = Spend(owner: authority.signer(1).publicKey, thing: SHA256.hash([1]))
    let forged = SignedClaim(
      try claim("f").claim, author: authority.signer(2).publicKey, signature: Signature(),
      countersignatures: [])
    #expect(try fault([claim("a"), forged]) == .claim(1, .unsigned(forged.author)))
    #expect(try fault([claim("a"), claim("a")]) == .claim(1, .repeated(0)))
    #expect(try fault([claim("a", budget: 1_001)]) == .claim(0, .budget(1_001, limit: 1_000)))
    #expect(
      try fault([claim("a", budget: 1_000), claim("b", budget: 1_000), claim("c", budget: 1_000)])
        == .blockBudget(3_000, limit: 2_500))
    #expect(
      try fault([claim("a", spends: [coin]), claim("b"), claim("c", spends: [coin])])
        == .claim(2, .conflict(with: 0, over: coin)))
    let elsewhere = SignedClaim(try claim("a").claim, author: authority.signer(1))
    #expect(fault([elsewhere]) == .claim(0, .unsigned(elsewhere.author)))
    #expect(try fault([claim("a", spends: [coin]), claim("b")]) == nil)
  }

  @Test func `operations of requests contain claims`() throws {
    func block(_ operations: [[UInt8]]) -> Block {
      let request = Request(
        number: 1, expiry: 9, operations: operations, signer: authority.signer(5), chain: chain)
      return Block(
        height: 1, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, requests: [request])
    }
    let claims = try [claim("a"), claim("b")]
    #expect(try examiner.claims(of: block(claims.map(\.encoded)).requests) == claims)
    let rubbish = examiner.findFormalError(in: block([claims[0].encoded, [1, 2, 3]]).requests)
    guard case .claim(1, .malformed)? = rubbish?.error else {
      Issue.record("\(String(describing: rubbish))")
      return
    }
  }

  @Test func `the self-test refuses a solver that proves everything, or nothing`() {
    struct Credulous: ClaimSolver {
      func rulings(on claims: [Claim]) -> [Ruling] { claims.map { _ in Ruling(.proved) } }
    }
    #expect(SolverSelfTest.findProblem() == nil)
    #expect(SolverSelfTest.findProblem(asking: Credulous())?.contains("a false claim") == true)
    #expect(SolverSelfTest.findProblem(asking: Rulings()) != nil)
  }
}
