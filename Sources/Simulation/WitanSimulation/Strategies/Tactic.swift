import Witan

/// One way to deviate from the protocol. With its conditions it is a rule (an ``AdversaryRole``),
/// and the rules of a machine are its strategy. See `Documentation/Test/Fuzzing.md`.
package enum Tactic: Hashable, Sendable {
  /// Doesn't send these messages.
  case omit(MessageKinds)
  /// Hides these messages from its own replica. The coalition still knows them.
  case ignore(MessageKinds)
  /// Sends these messages late, by a percentage of its replica's view time-out.
  case delay(MessageKinds, percent: UInt64)
  /// Changes one field of these messages, and signs them again.
  case alter(MessageKinds, Alteration)
  /// Sends its victims a conflicting version of these messages: a second valid block, and the votes
  /// for it.
  case equivocate(MessageKinds)
  /// Changes any field of these messages, and signs them again.
  case forge(MessageKinds)
  /// Shows in its view-changes, for each sequence number, the oldest or latest prepared certificate
  /// that the coalition can assemble. After the first view it sends them ahead of time.
  case present(Age)
  /// Repeatedly sends all others the oldest or latest of these messages of each other member.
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
    /// Another block or state; for a view-change, one lock less.
    case otherContent = "other-content"
  }

  /// A choice among messages or certificates for the same place.
  package enum Age: String, CaseIterable, Sendable {
    case oldest, latest
  }

  /// The messages that it concerns; nil if it has no choice.
  package var kinds: MessageKinds? {
    switch self {
    case .omit(let kinds), .ignore(let kinds), .delay(let kinds, _), .alter(let kinds, _),
      .equivocate(let kinds), .forge(let kinds), .replay(_, let kinds, _), .invent(let kinds, _):
      kinds
    case .present, .submit, .censor: nil
    }
  }

  /// The interval at which it acts; nil if it only reacts.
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

  /// Nil is a client's request that a replica forwards.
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
