import Witan
import WitanLedger

/// A user's signed payment on the rollup. A block's effects are its transactions, one after the
/// other.
public struct RollupTransaction: Hashable, Sendable, CodableAsBytes {
  public let sender: PublicKey
  public let receiver: PublicKey
  public let amount: Amount
  /// The number of the sender's earlier transactions.
  public let nonce: UInt64
  private var signature = Signature()

  static let size = 144

  public init(
    _ amount: Amount, to receiver: PublicKey, nonce: UInt64, by signer: Signer, chain: Digest
  ) {
    sender = signer.publicKey
    self.receiver = receiver
    self.amount = amount
    self.nonce = nonce
    signature = signedBytes(chain).withUnsafeBytes(signer.sign)
  }

  /// The identity, which doesn't depend on the signature.
  public var digest: Digest { SHA256.hash(Array(encoded.dropLast(Signature.byteCount))) }

  private func signedBytes(_ chain: Digest) -> [UInt8] {
    Array("witan/1T".utf8) + chain.bytes + digest.bytes
  }

  func isSigned(for chain: Digest, _ scheme: SignatureScheme) -> Bool {
    signedBytes(chain).withUnsafeBytes { scheme.verifies(signature, of: $0, by: sender) }
  }

  static func all(in effects: [UInt8]) -> [Self] {
    stride(from: 0, to: effects.count, by: size).compactMap {
      try? Self(decoding: Array(effects[$0...].prefix(size)))
    }
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(sender)
    writer.write(receiver)
    writer.write(amount)
    writer.write(nonce)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    sender = try reader.read()
    receiver = try reader.read()
    amount = try reader.read()
    nonce = try reader.read()
    signature = try reader.read()
  }
}
