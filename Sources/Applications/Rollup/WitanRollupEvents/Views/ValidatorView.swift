import Witan
import WitanEvents

/// A validator's state at a time: the blocks and attestations that it received, the heads of its
/// chains, its peers and its presence.
///
/// The state is that after the last event. `memory` is the number of past slots to keep.
public struct ValidatorView: EventView {
  /// The numbers of the last blocks; zero before the first one.
  public struct Tips: Hashable, Sendable {
    public internal(set) var pending: UInt64 = 0
    public internal(set) var proven: UInt64 = 0
    public internal(set) var finalised: UInt64 = 0
  }

  public struct Partition: Hashable, Sendable {
    /// One if the network isn't partitioned.
    public internal(set) var parts = 1
    /// The number of validators in the largest part; nil if the network never was partitioned.
    public internal(set) var largest: UInt64?
  }

  /// The default number of past slots.
  public static let usualMemory: UInt32 = 8

  public let validator: NodeID
  public private(set) var isOnline = true
  /// The last time at which the validator came online or went offline.
  public private(set) var changedAt: Micros?
  /// Whether the validator is online again but still fetches missed blocks.
  public private(set) var isCatchingUp = false
  /// The heads of the chains when the validator was last online.
  public private(set) var tips = Tips()
  public private(set) var partition = Partition()
  /// The blocks and attestations that it received.
  public private(set) var observed: ObservedSlots
  private var l1 = Tips()

  public init(of validator: NodeID, memory: UInt32 = Self.usualMemory) {
    self.validator = validator
    observed = ObservedSlots(of: validator, memory: memory)
  }

  /// The peers that forwarded messages to it, by number.
  public var peers: [NodeID] {
    let sightings = observed.slots.flatMap { $0.attestations + [$0.block].compactMap(\.self) }
    return Set(sightings.map(\.relay)).subtracting([.noNode]).sorted()
  }

  public mutating func add(_ event: Event) {
    switch event.kind {
    case .pendingBlock: learn(event.value, \.pending)
    case .provenBlock: learn(event.value, \.proven)
    case .finalisedBlock: learn(event.value, \.finalised)
    case .partitionChanged:
      partition = Partition(parts: event.count, largest: event.value)
    case .nodeOffline where event.subject == validator: change(false, at: event.time)
    case .nodeOnline where event.subject == validator: change(true, at: event.time)
    case .nodeSynced where event.subject == validator: isCatchingUp = false
    default: break
    }
    observed.add(event)
  }

  private mutating func learn(_ number: UInt64, _ chain: WritableKeyPath<Tips, UInt64>) {
    l1[keyPath: chain] = number
    if isOnline { tips[keyPath: chain] = number }
  }

  private mutating func change(_ isOnline: Bool, at time: Micros) {
    self.isOnline = isOnline
    changedAt = time
    isCatchingUp = isOnline && tips.pending != l1.pending
    // A validator that comes online reads L1, and one that goes offline has followed it so far.
    tips = l1
  }
}

extension EventLog {
  /// A validator's state at a time.
  public func view(
    of validator: NodeID, at time: Micros, memory: UInt32 = ValidatorView.usualMemory
  ) -> ValidatorView {
    var view = ValidatorView(of: validator, memory: memory)
    for event in self {
      guard event.time <= time else { break }
      // Most events are messages to other validators.
      if event.subject == validator || !EventKinds.arrivals.contains(event.kind) {
        view.add(event)
      }
    }
    return view
  }
}
