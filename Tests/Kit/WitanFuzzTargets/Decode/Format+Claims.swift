import Witan
import WitanCrypto
import WitanLedger
import WitanProofs

extension Format {
  static let claims: [Format] = [
    Format(Claim.self, examples: [try Example.claim.claim]),
    Format(SignedClaim.self, examples: [try Example.claim]),
    Format(FalseVote.self, examples: [Example.falseVote, try Example.falseEndorsement]),
    Format(BlockExcerpt.self, examples: [BlockExcerpt(Example.blocks[0], at: [1])]),
    Format(
      Ruling.self,
      examples: [
        Ruling(.proved, resources: 512, size: 40),
        Ruling(.refuted("x = 3"), resources: 512, counterexample: [1]),
        Ruling(.rejected(.crashed(signal: 11))),
      ]),
  ]

  /// Responses of worker processes, which a claim may have compromised.
  static let workers: [Format] = [
    Format(MeasuredRuling.self, examples: [Example.measuredRuling])
  ]
}

extension Example {
  /// A satisfiable claim that spends from two accounts.
  static var claim: SignedClaim {
    get throws(FormatError) {
      let parties = [network.client(1), network.client(2)]
      let claim = try Claim(
        "nine has a root", script: Array("(declare-const x Int)\n(assert (= (* x x) 9))\n".utf8),
        expectation: .satisfiable(witness: Array("(define-fun x () Int 3)".utf8)),
        parties: parties.map(\.publicKey),
        spends: parties.map { Spend(owner: $0.publicKey, thing: network.chain) })
      return SignedClaim(claim, author: network.client(0), parties: parties, chain: network.chain)
    }
  }

  /// A vote for a block, with one of the block's requests.
  static var falseVote: FalseVote {
    let statement = Statement(.prepare, epoch: 0, sequence: 1, digest: blocks[0].digest)
    return FalseVote(vote: network.sign(statement, by: 2), block: BlockExcerpt(blocks[0], at: [1]))
  }

  static var falseEndorsement: FalseVote {
    get throws(FormatError) {
      let request = blocks[0].requests[1]
      return FalseVote(
        proved: network.sign(.endorsement(of: request.digest, in: 0, at: 1), by: 2),
        request: request,
        counterexample: .init(to: try claim.claim, values: [1]))
    }
  }

  static let measuredRuling = MeasuredRuling(
    Ruling(.proved, resources: 512, size: 40), wallTime: .milliseconds(3))
}
