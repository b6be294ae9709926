import Witan
import WitanProofs

/// A claim with the signatures of its author and of its parties, the other keys that the claim
/// names as required signers.
public struct SignedClaim: Hashable, Sendable, CodableAsBytes {
  public let claim: Claim
  public let author: PublicKey
  public let signature: Signature
  /// The parties' signatures, in the order of `Claim/parties`.
  public let countersignatures: [Signature]
  /// The identity of the signed claim, including its signatures.
  public let digest: Digest

  /// Signs a claim. Parties without a signer get a zero signature, to be replaced later.
  ///
  /// `chain` is the digest of the network's genesis, which prevents replay on another network; use
  /// zero for a claim outside any network.
  public init(
    _ claim: Claim, author: Signer, parties: [Signer] = [], chain: Digest = .zero
  ) {
    let bytes = Self.signedBytes(of: claim, author: author.publicKey, chain: chain)
    self.init(
      claim, author: author.publicKey, signature: bytes.withUnsafeBytes { author.sign($0) },
      countersignatures: claim.parties.map { party in
        let signer = parties.first { $0.publicKey == party }
        return signer.map { signer in bytes.withUnsafeBytes { signer.sign($0) } } ?? Signature()
      })
  }

  /// Creates a signed claim without verifying it.
  public init(
    _ claim: Claim, author: PublicKey, signature: Signature, countersignatures: [Signature]
  ) {
    self.claim = claim
    self.author = author
    self.signature = signature
    self.countersignatures = countersignatures
    var writer = ByteWriter()
    Self.encode(claim, author, signature, countersignatures, to: &writer)
    digest = SHA256.hash(writer.bytes)
  }

  /// The bytes that the author and parties sign.
  static func signedBytes(of claim: Claim, author: PublicKey, chain: Digest) -> [UInt8] {
    var writer = ByteWriter()
    writer.write(bytes: Array("witan/1C".utf8))
    writer.write(chain)
    writer.write(author)
    writer.write(claim)
    return writer.bytes
  }

  /// Verifies the signatures of the author and the parties, and that the owner of each spent item
  /// is among them. Returns the first missing or wrong signature, or nil. Doesn't use the solver.
  public func signatureError(chain: Digest, scheme: SignatureScheme) -> ClaimError? {
    let bytes = Self.signedBytes(of: claim, author: author, chain: chain)
    let isRight = { (signature: Signature, key: PublicKey) in
      bytes.withUnsafeBytes { scheme.verifies(signature, of: $0, by: key) }
    }
    guard isRight(signature, author) else { return .unsigned(author) }
    guard countersignatures.count == claim.parties.count else {
      return .unsigned(claim.parties.last ?? author)
    }
    for (party, signature) in zip(claim.parties, countersignatures)
    where !isRight(signature, party) {
      return .unsigned(party)
    }
    let identities = Set(claim.parties + [author])
    for spend in claim.spends where !identities.contains(spend.owner) {
      return .unsigned(spend.owner)
    }
    return nil
  }

  private static func encode(
    _ claim: Claim, _ author: PublicKey, _ signature: Signature,
    _ countersignatures: [Signature], to writer: inout ByteWriter
  ) {
    writer.write(claim)
    writer.write(author)
    writer.write(signature)
    writer.write(countersignatures)
  }

  public func encode(to writer: inout ByteWriter) {
    Self.encode(claim, author, signature, countersignatures, to: &writer)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let claim = try Claim(from: &reader)
    _ = try claim.terms
    let author: PublicKey = try reader.readFixed()
    let signature: Signature = try reader.readFixed()
    self.init(
      claim, author: author, signature: signature,
      countersignatures: try reader.readFixedArray("countersignatures", limit: Claim.partyLimit))
  }
}
