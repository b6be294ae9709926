import Witan
import WitanProofs

/// An operation of the ledger, in the name of the request's client.
public enum LedgerOperation: Equatable, Sendable, CanonicalAsCBOR {
  /// Transfers an amount; `nonce` is the account's next unused number.
  case transfer(to: PublicKey, amount: Amount, nonce: UInt64)
  /// Registers a validator. The validator's key signs the owner's request.
  case register(ReplicaID, key: PublicKey, signature: Signature)
  /// Stakes an amount; `nonce` is the account's next unused number.
  case stake(ReplicaID, amount: Amount, nonce: UInt64)
  /// Withdraws an amount from the stake; it is paid out by `withdraw` after the delay.
  case unstake(ReplicaID, amount: Amount)
  /// Pays out unstaked value whose delay has passed.
  case withdraw(ReplicaID)
  /// Answers a roll call, with a member's own key.
  case attend(UInt64)
  /// Submits verdicts on a claim. It is settled once a quorum has given one.
  case settle(VerdictCertificate)
  /// Submits evidence of a protocol violation.
  case convict(Evidence)
  /// Registers a ring of keys for anonymous attributions.
  case formRing([PublicKey])
  /// Attributes the client's theorem to an anonymous member of a ring.
  case attribute(theorem: Digest, ring: Digest, signature: RingSignature)
  /// Records a claim as proved. Every replica checks it before voting for the block.
  indirect case prove(SignedClaim)
  /// Submits a vote for an invalid block.
  indirect case denounce(FalseVote)
  /// Pays in advance for a claim or a report without revealing it: see ``Ledger/deposit(for:by:)``.
  /// Only that operation can return the amount.
  case deposit(commitment: Digest, amount: Amount)

  /// Whether an admitted operation is of a case, without decoding it: it begins with the name.
  static func matches(_ bytes: [UInt8], _ name: String) -> Bool {
    bytes.first == 0xA1 && bytes.dropFirst(2).starts(with: name.utf8)
  }

  public static func carriesClaim(_ bytes: [UInt8]) -> Bool { matches(bytes, "prove") }

  static func needsSolver(_ bytes: [UInt8]) -> Bool {
    carriesClaim(bytes) || matches(bytes, "denounce")
  }

  /// The bytes that a validator's key signs to register.
  public static func registration(
    _ id: ReplicaID, owner: PublicKey, chain: Digest
  ) -> [UInt8] {
    Array("witan/1v".utf8) + chain.bytes + owner.bytes + id.encoded
  }

  /// The bytes that a ring member signs to attribute a theorem.
  public static func attribution(theorem: Digest, ring: Digest, chain: Digest) -> [UInt8] {
    Array("witan/1A".utf8) + chain.bytes + theorem.bytes + ring.bytes
  }

  /// Commits a client to this operation. A copy of the commitment is useless to other clients.
  public func commitment(by client: PublicKey) -> Digest {
    SHA256.hash(Array("witan/1D".utf8) + client.bytes + encoded)
  }

  /// The identity of a ring.
  public static func ringDigest(_ keys: [PublicKey]) -> Digest {
    var hash = SHA256()
    for key in keys { hash.update(key) }
    return hash.finish()
  }

  /// Whether the operation has a ring signature or a counterexample.
  static func needsVerification(_ bytes: [UInt8]) -> Bool {
    matches(bytes, "attribute") || matches(bytes, "denounce")
  }

  /// The account nonce that the operation uses, if any.
  var spends: UInt64? {
    switch self {
    case .transfer(_, _, let nonce), .stake(_, _, let nonce): nonce
    default: nil
    }
  }
}
