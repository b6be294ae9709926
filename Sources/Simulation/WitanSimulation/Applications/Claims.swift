import Witan

// The simulator's view of claims and accounts. WitanLedgerSimulation implements it, so that other
// applications need neither the ledger nor Z3.

/// The judge of a simulated ledger's claims.
public enum ClaimJudge: String, CaseIterable, Hashable, Sendable {
  /// Claims aren't used.
  case none
  /// By the status that a claim's script declares. In the store, half of the requests count as proved.
  case simulated
  /// By Z3.
  case real
}

/// Proof that a replica voted for a block with false claims.
public protocol Denunciation: Sendable {
  var vote: SignedStatement { get }
  /// The header of the invalid block.
  var header: BlockHeader { get }
  /// Equal for all proofs of the same offence.
  var offenceDigest: Digest { get }
  var encoded: [UInt8] { get }
}

extension Denunciation {
  public var culprit: ReplicaID { vote.signer }
}

/// Evidence that a client can submit to the application.
package enum Charge: Sendable {
  /// Evidence of equivocation.
  case evidence(Evidence)
  case falseVote(any Denunciation)
}

/// Matches a machine's received votes with the blocks that it rejects.
package protocol VoteWatch: Sendable {
  mutating func record(_ statement: SignedStatement) -> (any Denunciation)?
  mutating func refuse(_ block: Block) -> [any Denunciation]
}

package protocol ClaimExaminer: Sendable {
  /// A watch that has seen no votes.
  var voteWatch: any VoteWatch { get }
  func verify(_ proof: any Denunciation, by verifier: Verifier) throws
  /// Operations with invalid claims, of a kind that depends on the number.
  func falseClaims(_ number: UInt64, _ context: AdversaryContext) -> [[UInt8]]?
}

/// An application with accounts, and possibly with claims.
package protocol AccountingApplication: Replicated {
  var claimExaminer: (any ClaimExaminer)? { get }
  /// The state transition of the last block, if it is recorded.
  var lastTransition: (any Sendable)? { get }
  /// The result of the last block.
  func blockAccount(of execution: Execution) -> BlockAccount
  /// A copy for one replica, which shares no cache with others.
  func replicated(judging judge: ClaimJudge) -> Self
}
