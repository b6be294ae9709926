import WitanCrypto

/// Proof that a request is part of a decided block. Only the genesis is needed to check it.
///
/// ```swift
/// var client = LightClient(genesis: genesis, timeOfDay: 0)
/// try client.verify(receipt)
/// ```
///
/// With that time of day, no members are too old to be trusted. So the receipt is as reliable as the
/// keys of former members are secret.
///
/// Two valid receipts for different blocks at one height prove that the network has forked. An
/// ``Audit`` of their certificates convicts the members who signed both.
public struct Receipt: Equatable, Sendable, Canonical {
  public let request: Request
  /// The changes of members from the genesis to the block's epoch.
  public let lineage: [EpochChange]
  public let certificate: CommitCertificate
  public let header: BlockHeader
  /// The digests of the block's requests, in order.
  public let digests: [Digest]

  /// Nil if the block doesn't contain a request with this digest.
  public init?(for digest: Digest, in decision: Decision, lineage: [EpochChange] = []) {
    guard let request = decision.block.requests.first(where: { $0.digest == digest }) else {
      return nil
    }
    (self.request, self.lineage, certificate) = (request, lineage, decision.certificate)
    header = decision.block.header
    digests = decision.block.requests.map(\.digest)
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    writer.write(request)
    writer.write(lineage)
    writer.write(certificate)
    writer.write(header)
    writer.write(digests)
  }

  /// Throws if the block doesn't contain the request.
  public init(from reader: inout ByteReader) throws(Malformed) {
    try reader.readVersion()
    request = try reader.read()
    // The bytes that follow limit the number.
    lineage = try reader.readArray("epoch changes", limit: .max, minimumSize: 200)
    (certificate, header) = try (reader.read(), reader.read())
    digests = try reader.readArray(
      "requests of a block", limit: Bounds.blockRequests, minimumSize: Digest.byteCount)
    guard digests.contains(request.digest), header.payload == Block.payload(of: digests) else {
      throw .invalid("receipt")
    }
  }
}

extension LightClient {
  /// Checks that a quorum decided the block that contains the request. Follows the changes of
  /// members in the receipt.
  public mutating func verify(_ receipt: Receipt) throws(Fault) {
    try follow(receipt.lineage)
    try verify(receipt.certificate, of: receipt.header)
  }
}
