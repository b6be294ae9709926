import Testing
import Witan
import WitanSpecification
import WitanTestSupport

@testable import WitanProofs

struct ProtocolProofTests {
  /// The tests of `witan prove-protocol` do this in every run of `.ci/run`.
  @Test(.sweep) func `the specification is proved, and each action can happen`() throws {
    let proofs = try ProtocolProof.all().suffix(2)
    for proof in proofs { #expect(proof.isProved, "\(proof.statement): \(proof.found)") }
    #expect(proofs.map(\.expected) == [.unsat, .sat])
  }

  @Test func `the quorum rule is proved`() throws {
    let proofs = try QuorumProofs.all()
    for proof in proofs { #expect(proof.isProved, "\(proof.statement): \(proof.found)") }
    #expect(proofs.map(\.expected) == [.unsat, .unsat, .unsat, .unsat, .sat])
    let five = proofs[4].details
    #expect(
      five == [
        "f = 1, a quorum is 3", "only in quorum A: 2", "only in quorum B: 2", "in both: 1",
        "in neither: 0",
      ])
  }

  /// `.ci/nightly proof` removes each rule.
  @Test(
    arguments: ["send-commit.durable", "lock.in-order", "adopt.with-members", "read.recent"].sweep(
      every: 4))
  func `there is a counterexample without a rule`(rule: String) throws {
    let proof = try ProtocolProof.safety(without: rule)
    #expect(
      proof.found == .sat && proof.details[0].hasPrefix("The step \(rule.prefix { $0 != "." })("))
  }

  @Test func `replicas compute the proved formula`() {
    for weight in UInt64(1)...2_000 {
      let quorum = Quorum(total: VotingPower(weight))
      #expect(quorum.faultBound.rawValue == (weight - 1) / 3)
      #expect(quorum.threshold.rawValue == 2 * weight / 3 + 1)
    }
    let most = Quorum(total: VotingPower.totalLimit)
    let wide = VotingPower.totalLimit.rawValue
    #expect(most.threshold.rawValue == 2 * wide / 3 + 1)
  }
}
