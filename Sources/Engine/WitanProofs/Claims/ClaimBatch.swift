import Witan

/// A signed batch of claims, as stored in a `.block` file.
///
/// One party makes it, such as a rollup's prover. What replicas agree on is a ``ProofBlock``.
public struct ClaimBatch: Hashable, Sendable, Canonical {
  public let previous: Digest
  public let proposer: PublicKey
  /// The proposer's clock.
  public let timestamp: Timestamp
  public let claims: [SignedClaim]
  /// The proposer's signature over the digest.
  public let signature: Signature
  /// The identity of the block. It covers every field except the signature.
  public let digest: Digest

  public static let claimLimit = 4_096

  /// Creates and signs a block.
  public init(
    previous: Digest = .zero, timestamp: Timestamp, claims: [SignedClaim], proposer: Signer,
    chain: Digest = .zero
  ) {
    let digest = Self.digest(
      previous: previous, proposer: proposer.publicKey, timestamp: timestamp, claims: claims)
    self.init(
      previous: previous, proposer: proposer.publicKey, timestamp: timestamp, claims: claims,
      signature: Self.signedBytes(digest, chain: chain).withUnsafeBytes { proposer.sign($0) },
      digest: digest)
  }

  private init(
    previous: Digest, proposer: PublicKey, timestamp: Timestamp, claims: [SignedClaim],
    signature: Signature, digest: Digest
  ) {
    self.previous = previous
    self.proposer = proposer
    self.timestamp = timestamp
    self.claims = claims
    self.signature = signature
    self.digest = digest
  }

  /// Whether the proposer signed the block for this network.
  public func isSigned(chain: Digest, scheme: SignatureScheme) -> Bool {
    Self.signedBytes(digest, chain: chain).withUnsafeBytes {
      scheme.verifies(signature, of: $0, by: proposer)
    }
  }

  private static func signedBytes(_ digest: Digest, chain: Digest) -> [UInt8] {
    Array("witan/1Q".utf8) + chain.bytes + digest.bytes
  }

  private static func digest(
    previous: Digest, proposer: PublicKey, timestamp: Timestamp, claims: [SignedClaim]
  ) -> Digest {
    var writer = ByteWriter()
    writer.write(bytes: Array("witan/1P".utf8))
    writer.write(previous)
    writer.write(proposer)
    writer.write(timestamp)
    writer.write(claims.map(\.digest))
    return SHA256.hash(writer.bytes)
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(previous)
    writer.write(proposer)
    writer.write(timestamp)
    writer.write(claims)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    let previous: Digest = try reader.readFixed()
    let proposer: PublicKey = try reader.readFixed()
    let timestamp = try Timestamp(from: &reader)
    let claims: [SignedClaim] = try reader.readArray(
      "claims of a block", limit: Self.claimLimit, minimumSize: SignedClaim.minimumSize)
    self.init(
      previous: previous, proposer: proposer, timestamp: timestamp, claims: claims,
      signature: try reader.readFixed(),
      digest: Self.digest(
        previous: previous, proposer: proposer, timestamp: timestamp, claims: claims))
  }
}

extension ClaimBatch {
  private static let mark = Array("witan block 1\n".utf8)

  /// The contents of a `.block` file: a line with the format's name, then the canonical encoding.
  public var file: [UInt8] { Self.mark + encoded }

  public init(file bytes: [UInt8]) throws(Malformed) {
    guard bytes.starts(with: Self.mark) else { throw .invalid("first line of a block's file") }
    try self.init(decoding: Array(bytes.dropFirst(Self.mark.count)))
  }
}
