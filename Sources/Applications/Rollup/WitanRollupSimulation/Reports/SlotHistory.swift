import Witan
import WitanEvents
import WitanRollupEvents

/// The history of a network of validators, slot by slot, as the basis of key figures, charts and
/// tables.
package struct SlotHistory: EventView {
  package struct Slot: Sendable {
    package let result: SlotResult
    package let record: Record

    /// Whether its block is on L1.
    package var isFilled: Bool { result.outcome == .pending }
    /// Whether a block was proposed.
    package var isProposed: Bool { result.proposedAt != nil }
  }

  package struct Record: Sendable {
    package fileprivate(set) var transactions: UInt64 = 0
    /// The times at which the proposer received attestations.
    package fileprivate(set) var arrivals: [Micros] = []
    /// The number of attestations that a block needs.
    package fileprivate(set) var threshold = 0
    /// The time from the proposal to enough attestations, if there were enough.
    package fileprivate(set) var collecting: Micros?
    /// Online validators, and online members of the committee.
    package fileprivate(set) var available = 0
    package fileprivate(set) var session = 0
  }

  /// The head of a chain from a time on.
  package struct Tip: Hashable, Sendable {
    package let time: Micros
    package let number: UInt64
  }

  private var results = SlotResults()
  private var records = SlotTable<Record>()
  private var committee: [NodeID] = []
  package private(set) var pending: [Tip] = []
  package private(set) var proven: [Tip] = []
  package private(set) var finalised: [Tip] = []
  /// The time that blocks took to reach validators, in hundredths of a second.
  package private(set) var reaches: [UInt64: Int] = [:]
  package private(set) var validators = 0
  package private(set) var events = 0
  package private(set) var end: Micros = 0
  private var absent: Set<NodeID> = []
  /// The last proposal.
  private var proposal = (slot: Event.noSlot, proposer: NodeID.noNode, time: Micros(0))

  package init() {}

  package var slots: [Slot] {
    zip(records.slots, records.elements).compactMap { slot, record in
      results[slot].map { Slot(result: $0, record: record) }
    }
  }

  package mutating func add(_ event: Event) {
    events += 1
    end = max(end, event.time)
    // Most events are attestations, of which only those at the proposer matter here.
    if event.kind == .attestationReceived {
      let proposer =
        event.slot == proposal.slot ? proposal.proposer : results[event.slot]?.proposer ?? .noNode
      guard event.subject == proposer else { return }
    }
    results.add(event)
    switch event.kind {
    case .simulationStart: validators = Int(clamping: event.value)
    case .epochStart: committee = []
    case .committeeMember: committee.append(event.subject)
    case .nodeOffline: absent.insert(event.subject)
    case .nodeOnline: absent.remove(event.subject)
    case .pendingBlock: pending.append(Tip(time: event.time, number: event.value))
    case .provenBlock: proven.append(Tip(time: event.time, number: event.value))
    case .finalisedBlock: finalised.append(Tip(time: event.time, number: event.value))
    case .slotStart:
      // Accessing the record creates it.
      records[event.slot, default: Record()].transactions = 0
    case .slotEnd: close(event.slot)
    case .blockReceived:
      guard event.slot == proposal.slot, proposal.time <= event.time else { return }
      reaches[(event.time - proposal.time).rawValue / 10_000, default: 0] += 1
    default:
      if event.kind == .blockProposed { proposal = (event.slot, event.actor, event.time) }
      let proposer = results[event.slot]?.proposer
      change(event.slot) { $0.add(event, proposer: proposer) }
    }
  }

  private mutating func change(_ slot: UInt32, _ body: (inout Record) -> Void) {
    guard slot != Event.noSlot, let record = records[slot] else { return }
    body(&records[slot, default: record])
  }

  /// Validators come and go at the start of a slot, so presence at its end holds for all of it.
  private mutating func close(_ slot: UInt32) {
    let available = validators - absent.count
    let session = committee.count { !absent.contains($0) }
    let threshold = committee.count * 2 / 3 + 1
    change(slot) { record in
      record.available = max(0, available)
      record.session = session
      // Without enough attestations, the event of the threshold is missing.
      if record.threshold == 0 { record.threshold = threshold }
    }
  }
}

extension SlotHistory.Record {
  fileprivate mutating func add(_ event: Event, proposer: NodeID?) {
    switch event.kind {
    case .blockProposed: transactions = event.value
    case .attestationCreated:
      if event.actor == proposer { arrivals.append(event.time) }
    case .attestationReceived: arrivals.append(event.time)
    case .signaturesCollected:
      threshold = event.count
      collecting = Micros(event.value)
    default: break
    }
  }
}
