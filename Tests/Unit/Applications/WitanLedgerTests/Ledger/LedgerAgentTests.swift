import Testing
import Witan
import WitanLedger
import WitanProofs
import WitanPropertyKit

struct LedgerAgentTests {
  /// Validator 3 equivocates, denies a true claim, and votes for a false claim. Requests are lost or overtaken.
  @Test func `validators settle a claim and report each offence once, and then fall silent`() {
    property(cases: 20) { draw in
      var bank = try Bank(fees: Fees())
      let claims = try ["(assert false)", "(assert true)"].map {
        try Claim("claim", script: Array($0.utf8))
      }
      try bank.announce(0, bank.proof(of: claims[0], by: 0))
      try bank.ask(0, bank.proof(of: claims[0], by: 0), bank.transfer(0, 1_000, .tokens(50)))
      let invalid = Block(
        height: 3, previous: .zero, proposer: 3, timestamp: 0, epoch: 0,
        requests: [bank.request(1, [bank.proof(of: claims[1], by: 1)])])
      let vote = Statement(.prepare, epoch: 0, view: 0, sequence: 3, digest: invalid.digest).signed(
        by: 3, with: Bank.validatorSigner(3), chain: bank.chain)
      var agents = (0..<4).map { index in
        var agent = LedgerAgent()
        let outcome = ClaimOutcome(
          claim: claims[0].digest, index < 3 ? .proved : .refuted, difficulty: 1_000_000)
        agent.add(bank.settle(outcome, by: [index]), at: 0)
        agent.add(bank.doubleSigning(3), at: 0)
        agent.add(
          .denounce(
            FalseVote(
              vote: vote, block: BlockExcerpt(invalid, at: [0]),
              counterexample: .init(to: claims[1], values: []))), at: 0)
        return agent
      }
      for second in 0..<24 {
        let due = (0..<4).map {
          (
            1_000 + $0,
            agents[$0].nextRequest(by: Bank.key(1_000 + $0), to: bank.ledger, at: bank.time)
          )
        }
        bank.time = bank.time + .seconds(second > 6 ? 20 : 0)
        try expect(second < 20 || due.allSatisfy(\.1.isEmpty))
        try bank.block(
          draw.shuffled(due).filter { !$1.isEmpty && (second > 6 || draw.chance(0.5)) })
      }
      try expectEqual(try (0..<4).map(bank.earned), [2_500_000, 2_500_000, 2_500_000, 0])
      try expectEqual(
        try (0..<4).map(bank.stake), [10_000, 10_000, 10_000, 7_600].map(Amount.tokens))
      try expect(try bank.ledger.record(.verdicts(claims[0].digest)) == nil && bank.total() == 0)
    }
  }
}
