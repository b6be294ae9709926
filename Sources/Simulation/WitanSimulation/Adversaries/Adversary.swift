import Witan

/// Controls a Byzantine machine. It stands between the shipped replica and the network: it sees
/// what the replica sends and receives, and can send anything that its coalition's keys can sign.
///
/// The defaults follow the protocol.
public protocol Adversary: Sendable {
  /// The adversary takes control of its machine.
  mutating func begin(_ context: inout AdversaryContext)
  /// The replica sends a message. The adversary sends it, or anything else, with
  /// ``AdversaryContext/pass(_:to:after:)``.
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext)
  /// The replica replies to a client. Returns the reply to send; nil sends nothing.
  mutating func replaceReply(_ reply: Reply, _ context: inout AdversaryContext) -> Reply?
  /// The replica answers a client's read. Returns the answer to send; nil sends nothing.
  mutating func replaceAnswer(_ answer: Answer, _ context: inout AdversaryContext) -> Answer?
  /// Whether the replica receives a message that arrived.
  mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool
  /// Returns the application's response to a question, or another one.
  mutating func answer(
    _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
  )
    -> Response?
  /// The time set with ``AdversaryContext/wake(after:)`` has come, even if the machine is down.
  mutating func wake(_ context: inout AdversaryContext)
  /// Whether its machine counts as faulty. An adversary may follow the protocol at first.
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
  /// These replicas, by ID.
  case only(NodeSet)
  /// All others but these.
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

  /// The members of the audience among these nodes.
  func among(_ nodes: NodeSet) -> Audience {
    .only(NodeSet(nodes.filter { includes(ReplicaID(UInt32($0))) }))
  }

  /// The members of the audience outside these nodes.
  func outside(_ nodes: NodeSet) -> Audience {
    switch self {
    case .all: .allBut(nodes)
    case .one(let id): nodes.contains(Int(id.rawValue)) ? .only([]) : self
    case .only(let own): .only(NodeSet(own.filter { !nodes.contains($0) }))
    case .allBut(let own): .allBut(NodeSet(Array(own) + Array(nodes)))
    }
  }
}
