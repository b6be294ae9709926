/// A set of event kinds.
public struct EventKinds: Hashable, Sendable, ExpressibleByArrayLiteral {
  private var bits: SIMD4<UInt64>

  private init(bits: SIMD4<UInt64>) { self.bits = bits }

  public init(_ kinds: some Sequence<EventKind>) {
    bits = .zero
    for kind in kinds { bits[Int(kind.rawValue) >> 6] |= 1 << UInt64(kind.rawValue & 63) }
  }

  public init(arrayLiteral kinds: EventKind...) { self.init(kinds) }

  public func contains(_ kind: EventKind) -> Bool {
    bits[Int(kind.rawValue) >> 6] & 1 << UInt64(kind.rawValue & 63) != 0
  }

  public func union(_ other: EventKinds) -> EventKinds { EventKinds(bits: bits | other.bits) }

  public func subtracting(_ other: EventKinds) -> EventKinds {
    EventKinds(bits: bits & ~other.bits)
  }

  public func intersection(_ other: EventKinds) -> EventKinds {
    EventKinds(bits: bits & other.bits)
  }

  public var isEmpty: Bool { bits == .zero }
}

extension EventKinds {
  /// The kinds of replicas, and any that a study may have.
  public static let all = EventKinds(numbers: 0...EventKind.scenarioRun.rawValue)

  /// Messages that arrived or were lost: most events of a log, each of interest only to its
  /// receiver.
  public static let arrivals = EventKinds(numbers: 48...55).union([.messageReceived, .messageLost])

  /// Events in which the actor finds out something about the subject.
  public static let findings = EventKinds(numbers: 56...63).union(ofReplicas)

  public static let ofReplicas = EventKinds(all.members.filter(\.isOfReplicas))

  /// All kinds but the arrivals of messages.
  public static let actions = all.subtracting(arrivals)

  /// The stages of a cluster's block.
  public static let stagesOfBlock: EventKinds = [
    .proposalAccepted, .proposalRefused, .prepared, .decided, .executed, .claimsProved,
    .evidenceFound,
  ]

  private init(numbers: ClosedRange<UInt8>) { self.init(numbers.map(EventKind.init)) }

  /// The kinds, in the order of their numbers.
  package var members: [EventKind] { (UInt8.min...UInt8.max).map(EventKind.init).filter(contains) }
}
