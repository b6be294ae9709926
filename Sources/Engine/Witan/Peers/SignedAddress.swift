/// A node's address, signed by the node. Any other node may forward it.
@_documentation(visibility: internal)
public struct SignedAddress<Address: Hashable & Canonical>: Hashable, Sendable, Canonical {
  public let subject: PublicKey
  public let address: Address
  /// Orders the records of one node: the record with the largest number is the newest.
  public let sequence: UInt64
  public let signature: Signature

  /// "witan/1a", little-endian: separates these signatures from all others.
  static var domain: UInt64 { 0x6131_2f6e_6174_6977 }

  /// The size of an encoded record without its address.
  static var overhead: Int { PublicKey.byteCount + 8 + Signature.byteCount }

  /// An unverified record.
  public init(subject: PublicKey, address: Address, sequence: UInt64, signature: Signature) {
    self.subject = subject
    self.address = address
    self.sequence = sequence
    self.signature = signature
  }

  /// Signs a record for a network.
  public init(signedBy signer: Signer, network: Digest, address: Address, sequence: UInt64) {
    let unsigned = SignedAddress(
      subject: signer.publicKey, address: address, sequence: sequence, signature: Signature())
    self.init(
      subject: unsigned.subject, address: address, sequence: sequence,
      signature: unsigned.statement(network).withBytes(signer.sign))
  }

  /// Whether the signature is valid for the network.
  public func isAuthentic(_ scheme: SignatureScheme, network: Digest) -> Bool {
    statement(network).withBytes { scheme.verifies(signature, of: $0, by: subject) }
  }

  /// The signed bytes. They include the network, so that the record isn't valid on another one.
  private func statement(_ network: Digest) -> ByteWriter {
    var writer = ByteWriter()
    writer.write(Self.domain)
    writer.write(network)
    encodeClaims(to: &writer)
    return writer
  }

  private func encodeClaims(to writer: inout ByteWriter) {
    writer.write(subject)
    writer.write(address)
    writer.write(sequence)
  }

  public func encode(to writer: inout ByteWriter) {
    encodeClaims(to: &writer)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      subject: reader.read(), address: reader.read(), sequence: reader.readUInt64(),
      signature: reader.read())
  }
}
