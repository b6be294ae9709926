import Witan

/// The index of a machine in a network.
public struct NodeIndex: Hashable, Comparable, Sendable, CustomStringConvertible,
  ExpressibleByIntegerLiteral
{
  public let rawValue: Int32

  public init(_ rawValue: Int32) { self.rawValue = rawValue }

  public init(_ number: Int) { rawValue = Int32(clamping: number) }

  public init(integerLiteral value: Int32) { rawValue = value }

  public var offset: Int { Int(rawValue) }

  public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  public var description: String { rawValue.description }
}

extension NodeIndex: Canonical {
  public func encode(to writer: inout ByteWriter) { writer.write(UInt32(bitPattern: rawValue)) }

  public init(from reader: inout ByteReader) throws(Malformed) {
    guard let index = Int32(exactly: try reader.readUInt32()) else { throw .invalid("machine") }
    self.init(index)
  }
}

/// A channel for messages. Subscribers get all messages of a topic.
public struct Topic: Hashable, Codable, Comparable, Sendable, CustomStringConvertible,
  ExpressibleByIntegerLiteral
{
  public let rawValue: UInt16

  public init(_ rawValue: UInt16) { self.rawValue = rawValue }

  public init(integerLiteral value: UInt16) { rawValue = value }

  public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  public var description: String { "topic \(rawValue)" }
}

/// The identity of a message: 64 bits of its digest.
///
/// The receiver computes it. If the sender could choose it, it could pass off a message as one
/// that was already seen.
public struct MessageID: Hashable, Codable, Comparable, Sendable, CustomStringConvertible,
  ExpressibleByIntegerLiteral
{
  public let rawValue: UInt64

  public init(_ rawValue: UInt64) { self.rawValue = rawValue }

  public init(integerLiteral value: UInt64) { rawValue = value }

  public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }

  public var description: String { "message \(rawValue)" }
}

/// A message of a topic.
public struct GossipMessage<Payload: Sendable>: Sendable {
  public let topic: Topic
  public let id: MessageID
  public let payload: Payload

  public init(topic: Topic, id: MessageID, payload: Payload) {
    self.topic = topic
    self.id = id
    self.payload = payload
  }
}

/// Control messages of GossipSub, combined into one packet.
public struct GossipControl: Hashable, Codable, Sendable {
  /// The sender joined or left a topic.
  public struct Subscription: Hashable, Codable, Sendable {
    public var topic: Topic
    public var isSubscribed: Bool

    public init(_ topic: Topic, isSubscribed: Bool) {
      self.topic = topic
      self.isSubscribed = isSubscribed
    }
  }

  /// The sender removed the receiver from its mesh.
  public struct Prune: Hashable, Codable, Sendable {
    public var topic: Topic
    /// The time for which the receiver must not ask to return.
    public var backoff: Micros

    public init(_ topic: Topic, backoff: Micros) {
      self.topic = topic
      self.backoff = backoff
    }
  }

  /// An announcement of messages that the receiver can request (IHAVE).
  public struct Have: Hashable, Codable, Sendable {
    public var topic: Topic
    public var ids: [MessageID]

    public init(_ topic: Topic, _ ids: [MessageID]) {
      self.topic = topic
      self.ids = ids
    }
  }

  public var subscriptions: [Subscription] = []
  /// Topics for which the sender added the receiver to its mesh.
  public var graft: [Topic] = []
  public var prune: [Prune] = []
  public var have: [Have] = []
  /// Requested messages (IWANT).
  public var want: [MessageID] = []

  public init() {}

  public var isEmpty: Bool {
    subscriptions.isEmpty && graft.isEmpty && prune.isEmpty && have.isEmpty && want.isEmpty
  }
}
