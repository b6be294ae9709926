import Witan
import WitanLedger
import WitanProofs
import WitanSimulation

extension FalseVote: Denunciation {
  public var header: BlockHeader { block.header }

  public var offenceDigest: Digest { Offence(self).digest }
}

/// Detects, verifies and makes false claims for the simulator.
struct LedgerExaminer: ClaimExaminer {
  private struct Watch: VoteWatch {
    let examiner: BlockExaminer
    var detector = FalseVoteDetector()

    mutating func record(_ statement: SignedStatement) -> (any Denunciation)? {
      detector.record(statement)
    }

    mutating func refuse(_ block: Block) -> [any Denunciation] { detector.refuse(block, examiner) }
  }

  let examiner: BlockExaminer

  var voteWatch: any VoteWatch { Watch(examiner: examiner) }

  func verify(_ proof: any Denunciation, by verifier: Verifier) throws {
    _ = try FalseVote(decoding: proof.encoded).verify(by: verifier, examiner)
  }

  /// Invalid claims: refuted, unsigned, over budget, conflicting, writing files, or malformed.
  func falseClaims(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]]? {
    guard let author = context.signer(of: context.id) else { return nil }
    func claim(
      _ script: String, budget: UInt32 = 1_000, title: String = "a lie", spends: [Spend] = []
    ) -> SignedClaim? {
      SampleClaims.signed(
        "(set-info :status unsat)" + script, title, budget: budget, spends: spends, by: author,
        chain: context.chain)
    }
    let claims: [SignedClaim?]
    switch number % 6 {
    case 0: claims = [SampleClaims.falseClaim(number, by: author, chain: context.chain)]
    case 1:
      claims = [
        claim("(assert false)").map {
          SignedClaim(
            $0.claim, author: author.publicKey, signature: Signature(), countersignatures: [])
        }
      ]
    case 2: claims = [claim("(assert false)", budget: examiner.rules.claimBudget &+ 1)]
    case 3:
      let coin = Spend(owner: author.publicKey, thing: SHA256.hash([1]))
      claims = ["once", "twice"].map { claim("(assert false)", title: $0, spends: [coin]) }
    case 4:
      claims = [claim("(set-option :regular-output-channel \"witan-was-here\")(assert false)")]
    default:
      return SampleClaims.claim(number, by: author, chain: context.chain).map {
        [LedgerOperation.prove($0).encoded.dropLast()].map(Array.init)
      }
    }
    return claims.compactMap { $0.map { LedgerOperation.prove($0).encoded } }
  }
}
