import Witan
import WitanGossip

/// A signed application message between nodes, on a topic or to one node.
public struct SignedMessage: Hashable, Sendable, Canonical {
  /// The maximum length of the content.
  public static let contentLimit = 1 << 20

  /// The sender.
  public let author: Int
  /// A number that distinguishes equal messages.
  public let number: UInt64
  /// The topic; nil for a message to one node.
  public let topic: Topic?
  public let content: [UInt8]
  private var signature = Signature()

  /// "witan/1n", little-endian: separates these signatures from all others.
  private static let domain: UInt64 = 0x6e31_2f6e_6174_6977

  init(
    author: Int, number: UInt64, topic: Topic?, content: [UInt8], signedBy signer: Signer,
    network: Digest
  ) {
    self.author = author
    self.number = number
    self.topic = topic
    self.content = content
    signature = statement(in: network).withBytes(signer.sign)
  }

  /// Whether the owner of a key signed the message for this network.
  func isAuthentic(_ scheme: SignatureScheme, by key: PublicKey, network: Digest) -> Bool {
    statement(in: network).withBytes { scheme.verifies(signature, of: $0, by: key) }
  }

  private func statement(in network: Digest) -> ByteWriter {
    var writer = ByteWriter()
    writer.write(Self.domain)
    writer.write(network)
    encodeFields(to: &writer)
    return writer
  }

  private func encodeFields(to writer: inout ByteWriter) {
    writer.write(UInt32(truncatingIfNeeded: author))
    writer.write(number)
    writer.write(topic != nil)
    writer.write(topic?.rawValue ?? 0)
    writer.write(bytes: content)
  }

  public func encode(to writer: inout ByteWriter) {
    encodeFields(to: &writer)
    writer.write(signature)
  }

  /// Decodes an untrusted message.
  public init(from reader: inout ByteReader) throws(Malformed) {
    author = Int(try reader.readUInt32())
    number = try reader.readUInt64()
    let hasTopic = try reader.readFlag("topic")
    let raw = try reader.readUInt16()
    guard hasTopic || raw == 0 else { throw .invalid("topic") }
    topic = hasTopic ? Topic(raw) : nil
    content = try reader.readBytes("note", limit: Self.contentLimit)
    signature = try reader.readFixed()
  }
}
