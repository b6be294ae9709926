import Witan
import WitanProofs

/// The result of checking a claim. Correct validators may differ in it, as their solvers do.
public struct ClaimOutcome: Hashable, Sendable, CodableAsBytes {
  public enum Finding: UInt8, Sendable { case refuted, proved, undecided }

  public let claim: Digest
  public let finding: Finding
  /// The solver's work.
  public let difficulty: UInt64

  public var isProved: Bool { finding == .proved }

  /// The maximum difficulty of a claim, which keeps the sum of a block from overflowing.
  public static let difficultyLimit: UInt64 = 1 << 40

  /// Creates an outcome. The difficulty is clamped, and zero for a refuted claim.
  public init(claim: Digest, _ finding: Finding, difficulty: UInt64 = 0) {
    self.claim = claim
    self.finding = finding
    self.difficulty = finding == .refuted ? 0 : min(difficulty, Self.difficultyLimit)
  }

  /// The outcome that a validator signs. If its solver has no answer, it reports the whole budget.
  public init(_ ruling: Ruling, on claim: Claim) {
    self.init(
      claim: claim.digest, ruling.isProved ? .proved : ruling.isRefuted ? .refuted : .undecided,
      difficulty: ruling.isProved ? ruling.difficulty : UInt64(claim.budget))
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(claim)
    writer.write(finding.rawValue)
    writer.write(difficulty)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    claim = try reader.readFixed()
    let tag = try reader.readUInt8()
    guard let finding = Finding(rawValue: tag) else {
      throw .unknownTag(tag, of: "outcome of a claim")
    }
    self.finding = finding
    difficulty = try reader.readUInt64()
    guard difficulty <= Self.difficultyLimit, finding != .refuted || difficulty == 0 else {
      throw .invalid("difficulty of a claim")
    }
  }
}

/// A validator's signed verdict on a claim.
public struct SignedOutcome: Hashable, Sendable, CodableAsBytes {
  public let outcome: ClaimOutcome
  public let signer: ReplicaID
  /// The signature over the outcome and the network.
  public let signature: Signature

  /// Signs an outcome for the network with this genesis digest.
  public init(_ outcome: ClaimOutcome, by id: ReplicaID, with signer: Signer, chain: Digest) {
    let signature = Self.signedBytes(outcome, chain: chain).withUnsafeBytes { signer.sign($0) }
    self.init(outcome, by: id, signature: signature)
  }

  /// Creates a verdict without verifying its signature.
  public init(_ outcome: ClaimOutcome, by id: ReplicaID, signature: Signature) {
    self.outcome = outcome
    signer = id
    self.signature = signature
  }

  func isSigned(by key: PublicKey, in network: Ledger.Network) -> Bool {
    isSigned(by: key, chain: network.genesis.digest, scheme: network.scheme)
  }

  public func isSigned(by key: PublicKey, chain: Digest, scheme: SignatureScheme) -> Bool {
    Self.signedBytes(outcome, chain: chain).withUnsafeBytes {
      scheme.verifies(signature, of: $0, by: key)
    }
  }

  private static func signedBytes(_ outcome: ClaimOutcome, chain: Digest) -> [UInt8] {
    var writer = ByteWriter()
    writer.write(outcome)
    return Array("witan/1o".utf8) + chain.bytes + writer.bytes
  }

  public static let encodedSize = 41 + 4 + 64

  public func encode(to writer: inout ByteWriter) {
    writer.write(outcome)
    writer.write(signer)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    outcome = try ClaimOutcome(from: &reader)
    signer = try ReplicaID(from: &reader)
    signature = try reader.readFixed()
  }
}

/// Verdicts on one claim. Their order and their submitter affect no reward.
public struct VerdictCertificate: Equatable, Sendable, CodableAsBytes {
  /// All verdicts, including dissenting ones.
  public let verdicts: [SignedOutcome]

  public init(_ verdicts: [SignedOutcome]) { self.verdicts = verdicts }

  public func encode(to writer: inout ByteWriter) { writer.write(verdicts) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    verdicts = try reader.readArray(
      "verdicts", limit: EpochMembers.limit, minimumSize: SignedOutcome.encodedSize)
  }
}

/// A claim with a settled outcome.
public struct SettledClaim: Equatable, Sendable, CanonicalAsCBOR {
  public let outcome: ClaimOutcome
  /// The block in which it was settled.
  public let height: SequenceNumber
  public let time: Timestamp
  /// The epoch whose members share the reward.
  public let epoch: Epoch
  /// The reward for all members together.
  public let reward: Amount
  /// A bit for each member whose verdict was counted.
  var counted: [UInt8] = []

  /// Marks a member's verdict as counted. Returns false if it already was.
  mutating func count(seat: Int) -> Bool {
    while counted.count <= seat / 8 { counted.append(0) }
    let bit = UInt8(1) << (seat % 8)
    defer { counted[seat / 8] |= bit }
    return counted[seat / 8] & bit == 0
  }
}
