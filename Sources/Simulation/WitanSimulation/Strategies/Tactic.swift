import Witan

/// One way to deviate from the protocol. A tactic together with the conditions under which it
/// applies is a rule (an ``AdversaryRole``), and all rules of a machine are its strategy. See
/// `Documentation/Test/Fuzzing.md`.
package enum Tactic: Hashable, Sendable {
  /// Doesn't send messages of these kinds.
  case omit(MessageKinds)
  /// Hides incoming messages of these kinds from the adversary's own replica. The coalition still
  /// learns them.
  case ignore(MessageKinds)
  /// Sends messages of these kinds late, by a percentage of the replica's view timeout.
  case delay(MessageKinds, percent: UInt64)
  /// Changes one field of these messages, and signs them again.
  case alter(MessageKinds, Alteration)
  /// Sends the victims a conflicting version of messages of these kinds, such as a second valid
  /// block and the votes for that block.
  case equivocate(MessageKinds)
  /// Changes random fields of messages of these kinds, and signs them again.
  case forge(MessageKinds)
  /// Fills the replica's view-changes with the oldest or latest prepared certificate that the
  /// coalition can assemble for each sequence number. After the first view, it also sends the
  /// view-change for the next view as soon as a view opens.
  case present(Age)
  /// Records the oldest or latest message of these kinds from each replica outside the coalition,
  /// and periodically sends it to all replicas but its signer.
  case replay(Age, MessageKinds, every: Micros)
  /// Repeatedly makes up these messages. Certificates are signed with the coalition's keys.
  case invent(MessageKinds, every: Micros)
  /// Repeatedly submits random operations of the key-value store, as a client.
  case submit(every: Micros)
  /// Proposes no requests of every second client.
  case censor

  /// A change of one field of a message.
  package enum Alteration: String, CaseIterable, Sendable {
    case nextView = "next-view"
    case previousView = "previous-view"
    case nextSequence = "next-sequence"
    case previousSequence = "previous-sequence"
    /// Makes the message refer to another block or state. A view-change loses its last certificate.
    case otherContent = "other-content"
  }

  /// Which to choose of several certificates for one sequence number, or of several messages of one
  /// kind and signer.
  package enum Age: String, CaseIterable, Sendable {
    case oldest, latest
  }

  /// The kinds of message that the tactic applies to, or nil if it takes no such argument.
  package var kinds: MessageKinds? {
    switch self {
    case .omit(let kinds), .ignore(let kinds), .delay(let kinds, _), .alter(let kinds, _),
      .equivocate(let kinds), .forge(let kinds), .replay(_, let kinds, _), .invent(let kinds, _):
      kinds
    case .present, .submit, .censor: nil
    }
  }

  /// The interval at which the tactic acts on its own, or nil if it only reacts to the replica.
  package var period: Micros? {
    switch self {
    case .replay(_, _, let period), .invent(_, let period), .submit(let period): period
    default: nil
    }
  }

  /// The same tactic for other messages, or at another interval.
  package func with(kinds new: MessageKinds? = nil, period other: Micros? = nil) -> Tactic {
    switch self {
    case .omit(let kinds): .omit(new ?? kinds)
    case .ignore(let kinds): .ignore(new ?? kinds)
    case .delay(let kinds, let percent): .delay(new ?? kinds, percent: percent)
    case .alter(let kinds, let alteration): .alter(new ?? kinds, alteration)
    case .forge(let kinds): .forge(new ?? kinds)
    case .equivocate(let kinds): .equivocate(new ?? kinds)
    case .replay(let age, let kinds, let period): .replay(age, new ?? kinds, every: other ?? period)
    case .invent(let kinds, let period): .invent(new ?? kinds, every: other ?? period)
    case .submit(let period): .submit(every: other ?? period)
    case .present, .censor: self
    }
  }
}

/// A set of kinds of message, including replies and answers to clients.
public struct MessageKinds: Hashable, Sendable, ExpressibleByArrayLiteral {
  package var bits: UInt32 = 0

  /// Creates a set of kinds. A nil element stands for a client's request that a replica forwards.
  public init(_ kinds: some Sequence<StatementKind?>) {
    for kind in kinds { bits |= Self.bit(kind) }
  }

  public init(arrayLiteral kinds: StatementKind?...) { self.init(kinds) }

  public static let all = MessageKinds(each)

  package static let each: [StatementKind?] = StatementKind.allCases + [nil]

  public func contains(_ kind: StatementKind?) -> Bool { bits & Self.bit(kind) != 0 }

  package var members: [StatementKind?] { Self.each.filter(contains) }

  private static func bit(_ kind: StatementKind?) -> UInt32 { 1 << UInt32(kind?.rawValue ?? 0) }
}
