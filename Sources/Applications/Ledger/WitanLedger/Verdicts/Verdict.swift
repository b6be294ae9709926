import Witan
import WitanProofs

/// The result of checking a claim. It depends only on the claim and the solver, so all correct
/// validators find the same.
public struct ClaimOutcome: Hashable, Sendable, CodableAsBytes {
  public let claim: Digest
  /// Whether the claim holds.
  public let isProved: Bool
  /// The solver's resource count.
  public let difficulty: UInt64
  /// Outcomes of different solvers never contradict each other.
  public let solver: SolverVersion

  /// The maximum difficulty of a claim, which keeps the sum of a block from overflowing.
  public static let difficultyLimit: UInt64 = 1 << 40

  /// Creates an outcome. The difficulty is clamped, and zero for a claim that isn't proved.
  public init(claim: Digest, isProved: Bool, difficulty: UInt64, solver: SolverVersion = .none) {
    self.claim = claim
    self.solver = solver
    self.isProved = isProved
    self.difficulty = isProved ? min(difficulty, Self.difficultyLimit) : 0
  }

  /// The outcome that a validator signs; nil if other machines may rule differently, because a
  /// signature could then cost stake.
  public init?(_ ruling: Ruling, on claim: Claim, by solver: SolverVersion = .none) {
    guard ruling.isReproducible else { return nil }
    self.init(
      claim: claim.digest, isProved: ruling.isProved, difficulty: ruling.difficulty, solver: solver)
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(claim)
    writer.write(isProved)
    writer.write(difficulty)
    writer.write(solver.rawValue)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    claim = try reader.readFixed()
    isProved = try reader.readFlag("outcome of a claim")
    difficulty = try reader.readUInt64()
    solver = SolverVersion(rawValue: try reader.readUInt32())
    guard difficulty <= Self.difficultyLimit, isProved || difficulty == 0 else {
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

  public static let encodedSize = 45 + 4 + 64

  public func encode(to writer: inout ByteWriter) {
    writer.write(outcome)
    writer.write(signer)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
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

  public init(from reader: inout ByteReader) throws(Malformed) {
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
