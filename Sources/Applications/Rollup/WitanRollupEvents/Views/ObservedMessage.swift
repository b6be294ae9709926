import Witan
import WitanEvents

/// A block or an attestation, as an observer first saw it.
public struct ObservedMessage: Hashable, Sendable {
  public enum Way: UInt8, Sendable {
    /// Made by the observer, or seen by an observer of all nodes.
    case made
    /// Received from a peer.
    case received
  }

  public let author: NodeID
  public let time: Micros
  public let way: Way
  /// The number of hops from its author.
  public let hops: Int
  /// The peer that forwarded it, if recorded.
  public let relay: NodeID

  init(of event: Event) {
    author = event.actor
    time = event.time
    way = EventKinds.arrivals.contains(event.kind) ? .received : .made
    hops = way == .received ? event.count : 0
    relay = way == .received ? NodeID(Int(truncatingIfNeeded: event.value)) : .noNode
  }
}

/// A slot as an observer saw it.
public struct ObservedSlot: Hashable, Sendable {
  public let slot: UInt32
  public internal(set) var start: Micros?
  public internal(set) var proposer: NodeID = .noNode
  /// The first observed of its block.
  public internal(set) var block: ObservedMessage?
  /// Each validator's first attestation, in order of arrival.
  public private(set) var attestations: [ObservedMessage] = []
  /// The validators whose attestations are on L1.
  public internal(set) var onL1: [NodeID] = []
  /// The block's number on L1.
  public internal(set) var number: UInt64?
  private var authors: Set<NodeID> = []

  init(slot: UInt32) { self.slot = slot }

  mutating func record(_ attestation: ObservedMessage) {
    if authors.insert(attestation.author).inserted { attestations.append(attestation) }
  }
}
