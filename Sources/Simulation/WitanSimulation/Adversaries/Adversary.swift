import Witan

/// Controls a Byzantine machine. The machine runs an ordinary replica, and the adversary stands
/// between that replica and the network. It sees what the replica sends and receives, and can send
/// anything that it can sign with the keys of its coalition (the adversaries that cooperate with
/// it).
///
/// The default implementations change nothing, so the machine follows the protocol.
public protocol Adversary: AdversaryChoice {
  /// Called when the adversary takes control of its machine.
  mutating func begin(_ context: inout AdversaryContext)
  /// Called when the replica wants to send a message. Nothing is sent unless the adversary passes
  /// this message, or any other, to ``AdversaryContext/pass(_:to:after:)``.
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext)
  /// Called when the replica replies to a client's request. Returns the reply to send, or nil to
  /// send nothing.
  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply?
  /// Called when the replica answers a client's read. Returns the answer to send, or nil to send
  /// nothing.
  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer?
  /// Called when a message arrives. Returns false to hide the message from the replica.
  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool
  /// Called when the replica asks its application something, such as whether a block is valid.
  /// Returns the response that the replica gets: the application's honest one, or another.
  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  )
    -> Response?
  /// Called when the delay given to ``AdversaryContext/wake(after:)`` has passed, even if the
  /// machine is down.
  mutating func wake(_ context: inout AdversaryContext)
  /// Whether the adversary's machine counts as faulty, which exempts it from the checkers. This is
  /// false for an adversary that still follows the protocol and attacks only later.
  var isFaulty: Bool { get }
}

extension Adversary {
  public mutating func begin(_ context: inout AdversaryContext) {}

  public mutating func send(
    _ message: Message, to audience: Audience, _ context: inout AdversaryContext
  ) {
    context.pass(message, to: audience)
  }

  public mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply? {
    reply
  }

  public mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer?
  { answer }

  public mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
    true
  }

  public mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  ) -> Response? { response }

  public mutating func wake(_ context: inout AdversaryContext) {}

  public var isFaulty: Bool { true }
}

/// The receivers of an adversary's message.
public enum Audience: Hashable, Sendable {
  case all
  case one(ReplicaID)
  /// Only the replicas with these IDs.
  case only(NodeSet)
  /// All other replicas, except those with these IDs.
  case allBut(NodeSet)

  public init(_ receiver: ReplicaID?) { self = receiver.map(Audience.one) ?? .all }

  public init(_ receivers: some Sequence<ReplicaID>) {
    self = .only(NodeSet(receivers.map { Int($0.rawValue) }))
  }

  public func includes(_ id: ReplicaID) -> Bool {
    let node = Int(id.rawValue)
    return switch self {
    case .all: true
    case .one(let other): other == id
    case .only(let nodes): nodes.contains(node)
    case .allBut(let nodes): !nodes.contains(node)
    }
  }

  /// This audience, restricted to the replicas in `nodes`.
  func among(_ nodes: NodeSet) -> Audience {
    .only(NodeSet(nodes.filter { includes(ReplicaID(UInt32($0))) }))
  }

  /// This audience without the replicas in `nodes`.
  func outside(_ nodes: NodeSet) -> Audience {
    switch self {
    case .all: .allBut(nodes)
    case .one(let id): nodes.contains(Int(id.rawValue)) ? .only([]) : self
    case .only(let own): .only(NodeSet(own.filter { !nodes.contains($0) }))
    case .allBut(let own): .allBut(NodeSet(Array(own) + Array(nodes)))
    }
  }
}
