import Witan
import WitanEvents

/// Blocks and attestations as one validator received them, or as all of them were made.
///
/// ```swift
/// var one = ObservedSlots(of: NodeID(12))
/// var all = ObservedSlots()
/// one.add(contentsOf: log)
/// all.add(contentsOf: log)
/// one.discrepancies(with: all)  // attestations that never reached validator 12
/// ```
public struct ObservedSlots: EventView {
  /// The validator; nil for an observer of all of them.
  public let validator: NodeID?
  /// The number of past slots to keep.
  public let memory: UInt32
  private var table = SlotTable<ObservedSlot>()
  private var epochs = SlotTable<ObservedEpoch>()

  private struct ObservedEpoch: Sendable {
    var number: UInt64 = 0
    var committee: [NodeID] = []
  }

  public init(of validator: NodeID? = nil, memory: UInt32 = .max) {
    self.validator = validator
    self.memory = max(1, memory)
  }

  public var slots: [ObservedSlot] { table.elements }

  public subscript(slot: UInt32) -> ObservedSlot? { table[slot] }

  public func committee(of slot: UInt32) -> [NodeID] { epochs.last(upTo: slot)?.committee ?? [] }

  public func epoch(of slot: UInt32) -> UInt64? { epochs.last(upTo: slot)?.number }

  public var epochNumbers: [UInt64] { epochs.elements.map(\.number) }

  public mutating func add(_ event: Event) {
    let slot = event.slot
    guard slot != Event.noSlot else { return }
    switch event.kind {
    case .epochStart: epochs[slot, default: ObservedEpoch()].number = event.value
    case .committeeMember: epochs[slot, default: ObservedEpoch()].committee.append(event.subject)
    case .slotStart: begin(slot, at: event.time)
    case .proposerAssigned: record(slot) { $0.proposer = event.subject }
    case .pendingBlock: record(slot) { $0.number = event.value }
    case .attestationOnL1: record(slot) { $0.onL1.append(event.actor) }
    case .blockProposed, .blockReceived:
      guard sees(event, made: .blockProposed) else { return }
      record(slot) { $0.block = $0.block ?? ObservedMessage(of: event) }
    case .attestationCreated, .attestationReceived:
      guard sees(event, made: .attestationCreated) else { return }
      record(slot) { $0.record(ObservedMessage(of: event)) }
    default: return
    }
  }

  /// An observer of all nodes sees messages when they are made; a validator sees its own and those
  /// that it received.
  private func sees(_ event: Event, made: EventKind) -> Bool {
    guard let validator else { return event.kind == made }
    return event.kind == made ? event.actor == validator : event.subject == validator
  }

  private mutating func begin(_ slot: UInt32, at time: Micros) {
    table[slot, default: ObservedSlot(slot: slot)].start = time
    guard slot >= memory else { return }
    let first = slot - memory + 1
    table.forget(before: first)
    // The epoch of the first slot may have begun before it.
    if let start = epochs.slots.last(where: { $0 <= first }) { epochs.forget(before: start) }
  }

  /// Late events of forgotten slots are ignored.
  private mutating func record(_ slot: UInt32, _ change: (inout ObservedSlot) -> Void) {
    if memory < .max, let last = table.slots.last, last >= memory, slot <= last - memory { return }
    change(&table[slot, default: ObservedSlot(slot: slot)])
  }
}

/// An attestation that only one of two validators received.
public struct Discrepancy: Hashable, Sendable {
  public let slot: UInt32
  public let attester: NodeID
  public let first: ObservedMessage?
  public let second: ObservedMessage?
}

extension ObservedSlots {
  /// Attestations that only one of two validators received, by slot and attester. Those on L1 are
  /// known to both.
  public func discrepancies(with other: ObservedSlots) -> [Discrepancy] {
    let slots = Set(slots.map(\.slot)).union(other.slots.map(\.slot))
    return slots.sorted().flatMap { slot -> [Discrepancy] in
      let table = [self[slot], other[slot]]
      let known = Set(table.flatMap { $0?.onL1 ?? [] })
      let seen = table.map { observed in
        Dictionary((observed?.attestations ?? []).map { ($0.author, $0) }) { first, _ in first }
      }
      return Set(seen[0].keys).symmetricDifference(seen[1].keys).subtracting(known).sorted().map {
        Discrepancy(slot: slot, attester: $0, first: seen[0][$0], second: seen[1][$0])
      }
    }
  }
}
