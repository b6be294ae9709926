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
  public static let all = EventKinds(EventKind.allCases)

  /// Messages that arrived or were lost: most events of a log, each of interest only to its
  /// receiver.
  public static let arrivals: EventKinds = [
    .blockReceived, .attestationReceived, .messageDropped, .messageReceived, .messageLost,
  ]

  /// Events in which the actor finds out something about the subject.
  public static let findings = EventKinds([.blockVerified, .equivocationSeen]).union(ofReplicas)

  public static let ofReplicas = EventKinds(EventKind.allCases.filter(\.isOfReplicas))

  /// All kinds but messages and pieces of text.
  public static let actions = all.subtracting(arrivals).subtracting([.textPiece])

  /// Events that all nodes know of: time, assignments and L1.
  public static let known: EventKinds = [
    .simulationStart, .simulationEnd, .epochStart, .epochEnd, .slotStart, .slotEnd,
    .committeeSelected, .proposerAssigned, .pendingBlock, .provenBlock,
    .finalisedBlock, .l1Finalized, .l1Reorganised,
  ]

  /// The stages of a block, from its proposer to L1.
  public static let key: EventKinds = [
    .proposerAssigned, .blockProposed, .equivocationSeen,
    .signaturesCollected, .l1Submission, .callRefused, .l1Finalized, .pendingBlock,
    .proposalAccepted, .proposalRefused, .prepared, .decided, .executed, .claimsProved,
    .faultProved,
  ]
}
