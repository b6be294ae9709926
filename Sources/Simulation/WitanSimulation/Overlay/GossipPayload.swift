import Witan
import WitanGossip

/// A message published over gossip, shared by all nodes that relay it.
final class GossipPayload: Sendable {
  enum Content: Sendable {
    /// For all listeners.
    case decision(DecisionMessage)
    /// For the subscribers of its topic.
    case signed(SignedMessage)
    /// Arbitrary bytes from a Byzantine neighbour.
    case altered([UInt8])
  }

  let content: Content
  let sender: Int
  /// The first 64 bits of a digest of the whole content.
  let messageID: MessageID
  let size: Int

  init(_ content: Content, from sender: Int) {
    self.content = content
    self.sender = sender
    var writer = ByteWriter()
    Self.write(content, to: &writer)
    size = writer.count
    let digest = writer.withBytes { SHA256.hash($0) }
    messageID = MessageID(digest.bytes.prefix(8).reduce(0) { $0 << 8 | UInt64($1) })
  }

  private static func write(_ content: Content, to writer: inout ByteWriter) {
    switch content {
    case .decision(let message): writer.write(message)
    case .signed(let message): writer.write(message)
    case .altered(let bytes): bytes.forEach { writer.write($0) }
    }
  }

  /// A copy with one flipped bit.
  func altered(by word: UInt64) -> GossipPayload {
    var writer = ByteWriter()
    Self.write(content, to: &writer)
    var bytes = writer.bytes
    let bit = word % UInt64(max(1, bytes.count * 8))
    if !bytes.isEmpty { bytes[Int(bit / 8)] ^= 1 << UInt8(bit % 8) }
    return GossipPayload(.altered(bytes), from: sender)
  }
}

/// The verdict of a node on a payload.
typealias GossipValidation = GossipRouter<GossipPayload>.ValidationResult

/// A decision for listeners.
struct DecisionMessage: Sendable {
  let decision: Decision
  /// The last change of epochs, if any.
  let lineage: [EpochChange]
}

extension DecisionMessage: Canonical {
  func encode(to writer: inout ByteWriter) {
    writer.write(decision)
    writer.write(lineage)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    decision = try Decision(from: &reader)
    lineage = try reader.readArray("lineage", limit: 1, minimumSize: 1)
  }
}
