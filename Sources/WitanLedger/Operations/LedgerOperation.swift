import Witan
import WitanProofs

/// An operation of the ledger, in the name of the request's client.
public enum LedgerOperation: Equatable, Sendable {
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
  /// Settles a claim with a quorum's verdicts, or adds missing verdicts to a settled one.
  case settle(VerdictCertificate)
  /// Submits evidence of a protocol violation.
  case convict(Evidence)
  /// Submits a validator's signed verdict that contradicts the quorum's.
  case refute(SignedOutcome)
  /// Registers a ring of keys for anonymous attributions.
  case formRing([PublicKey])
  /// Attributes the client's theorem to an anonymous member of a ring.
  case attribute(theorem: Digest, ring: Digest, signature: RingSignature)
  /// Records a claim as proved. Every replica judges it before voting for the block.
  indirect case prove(SignedClaim)
  /// Submits a vote for an invalid block. Every replica judges that block before voting.
  indirect case denounce(FalseVote)
  /// Pays in advance for a claim or a report without revealing it: see ``Ledger/deposit(for:by:)``.
  /// Only that operation can return the amount.
  case deposit(commitment: Digest, amount: Amount)

  static let provingTag: UInt8 = 11
  static let denouncingTag: UInt8 = 12

  public static func carriesClaim(_ bytes: [UInt8]) -> Bool { bytes.first == provingTag }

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

  var isAttribution: Bool {
    if case .attribute = self { true } else { false }
  }

  /// The account nonce that the operation uses, if any.
  var spends: UInt64? {
    switch self {
    case .transfer(_, _, let nonce), .stake(_, _, let nonce): nonce
    default: nil
    }
  }
}

extension LedgerOperation: Canonical {
  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .transfer(let receiver, let amount, let nonce):
      writer.write(UInt8(1))
      writer.write(receiver)
      writer.write(amount)
      writer.write(nonce)
    case .register(let id, let key, let signature):
      writer.write(UInt8(2))
      writer.write(id)
      writer.write(key)
      writer.write(signature)
    case .stake(let id, let amount, let nonce):
      writer.write(UInt8(3))
      writer.write(id)
      writer.write(amount)
      writer.write(nonce)
    case .unstake(let id, let amount):
      writer.write(UInt8(4))
      writer.write(id)
      writer.write(amount)
    case .withdraw(let id): writer.write(tag: 5, id)
    case .settle(let certificate): writer.write(tag: 6, certificate)
    case .convict(let evidence): writer.write(tag: 7, evidence)
    case .refute(let verdict): writer.write(tag: 8, verdict)
    case .formRing(let keys):
      writer.write(UInt8(9))
      writer.write(keys)
    case .attribute(let theorem, let ring, let signature):
      writer.write(UInt8(10))
      writer.write(theorem)
      writer.write(ring)
      writer.write(signature.tag)
      writer.write(signature.challenge)
      writer.write(signature.responses)
    case .prove(let claim): writer.write(tag: Self.provingTag, claim)
    case .denounce(let vote): writer.write(tag: Self.denouncingTag, vote)
    case .deposit(let commitment, let amount):
      writer.write(tag: 13, commitment)
      writer.write(amount)
    }
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    switch try reader.readUInt8() {
    case 1:
      let receiver: PublicKey = try reader.readFixed()
      let amount = try Amount(from: &reader)
      self = .transfer(to: receiver, amount: amount, nonce: try reader.readUInt64())
    case 2:
      let id = try ReplicaID(from: &reader)
      let key: PublicKey = try reader.readFixed()
      self = .register(id, key: key, signature: try reader.readFixed())
    case 3:
      let id = try ReplicaID(from: &reader)
      let amount = try Amount(from: &reader)
      self = .stake(id, amount: amount, nonce: try reader.readUInt64())
    case 4:
      let id = try ReplicaID(from: &reader)
      self = .unstake(id, amount: try Amount(from: &reader))
    case 5: self = .withdraw(try ReplicaID(from: &reader))
    case 6: self = .settle(try VerdictCertificate(from: &reader))
    case 7: self = .convict(try Evidence(from: &reader))
    case 8: self = .refute(try SignedOutcome(from: &reader))
    case 9:
      self = .formRing(
        try reader.readFixedArray("keys of a ring", limit: RingSignature.ringSizes.upperBound))
    case 10: self = try Self.attribution(from: &reader)
    case Self.provingTag: self = .prove(try SignedClaim(from: &reader))
    case Self.denouncingTag: self = .denounce(try FalseVote(from: &reader))
    case 13: self = .deposit(commitment: try reader.readFixed(), amount: try Amount(from: &reader))
    case let tag: throw .unknownTag(tag, of: "ledger operation")
    }
  }

  private static func attribution(from reader: inout ByteReader) throws(Malformed) -> Self {
    let theorem: Digest = try reader.readFixed()
    let ring: Digest = try reader.readFixed()
    let tag: PublicKey = try reader.readFixed()
    let challenge: Scalar = try reader.readFixed()
    let responses: [Scalar] = try reader.readFixedArray(
      "answers of a ring", limit: RingSignature.ringSizes.upperBound)
    return .attribute(
      theorem: theorem, ring: ring,
      signature: RingSignature(tag: tag, challenge: challenge, responses: responses))
  }
}
