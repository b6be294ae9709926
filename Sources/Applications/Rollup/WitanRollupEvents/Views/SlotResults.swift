import Witan
import WitanEvents

/// The result of a slot.
public struct SlotResult: Hashable, Sendable {
  /// The last stage that a slot's block reached.
  public enum Outcome: String, Sendable, CaseIterable {
    case running
    /// No block was proposed.
    case missed
    /// A block was proposed, and isn't on L1 yet.
    case proposed
    case tooFew = "too few attestations"
    /// There were enough attestations, but after the deadline.
    case tooLate = "too late"
    case refused
    case pending
  }

  public let slot: UInt32
  public internal(set) var epoch: UInt64?
  public internal(set) var start: Micros?
  public internal(set) var duration: Micros = 0
  /// The time into the slot until which attestations count; half of it unless it was recorded.
  public internal(set) var deadline: Micros = 0
  /// The number of members.
  public internal(set) var committee = 0
  public internal(set) var proposer: NodeID = .noNode
  /// The time of the first proposal.
  public internal(set) var proposedAt: Micros?
  /// The number of attestations made.
  public internal(set) var made = 0
  /// The number of attestations that the proposer received, its own included.
  public internal(set) var received = 0
  /// The number of them that arrived before the deadline.
  public internal(set) var receivedInTime = 0
  /// The time at which the proposer sent the block to L1 or gave up.
  public internal(set) var submittedAt: Micros?
  /// The block's number on L1.
  public internal(set) var number: UInt64?
  public internal(set) var outcome = Outcome.running
  /// The L1 block that contains it.
  fileprivate var l1Height: UInt64 = 0
}

/// The results of all slots.
public struct SlotResults: EventView {
  private var results = SlotTable<SlotResult>()
  private var epoch: UInt64?
  private var committee = 0
  private var l1Height: UInt64 = 0

  public init() {}

  public var slots: [SlotResult] { results.elements }

  public subscript(slot: UInt32) -> SlotResult? { results[slot] }

  public mutating func add(_ event: Event) {
    switch event.kind {
    case .epochStart: epoch = event.value
    case .committeeSelected: committee = event.count
    case .slotStart:
      change(event) {
        $0.start = event.time
        $0.duration = Micros(event.value)
        $0.deadline = $0.duration / 2
      }
    case .proposerAssigned:
      change(event) {
        $0.proposer = event.subject
        if event.value > 0 { $0.deadline = min(Micros(event.value), $0.duration) }
      }
    case .blockProposed:
      change(event) {
        $0.proposer = event.actor
        $0.proposedAt = $0.proposedAt ?? event.time
        $0.outcome = .proposed
      }
    case .attestationCreated:
      change(event) {
        $0.made += 1
        if event.actor == $0.proposer { $0.countArrival(at: event.time) }
      }
    case .attestationReceived:
      change(event) { if event.subject == $0.proposer { $0.countArrival(at: event.time) } }
    case .l1Submission:
      change(event) {
        $0.submittedAt = event.time
        $0.outcome = [.proposed, .tooLate, .tooFew][min(2, Int(event.detail))]
      }
    case .callRefused: change(event) { if $0.outcome == .proposed { $0.outcome = .refused } }
    case .pendingBlock:
      let height = l1Height
      change(event) {
        $0.number = event.value
        $0.outcome = .pending
        $0.l1Height = height
      }
    case .l1Block: l1Height = event.value
    case .l1Reorganised: takeBack(to: event.value)
    case .slotEnd: change(event) { if $0.outcome == .running { $0.outcome = .missed } }
    default: return
    }
  }

  /// L1 dropped its blocks from a height on. Events report them again if they return.
  private mutating func takeBack(to height: UInt64) {
    // Blocks are in the order of their slots.
    for result in slots.reversed() where result.outcome == .pending {
      guard result.l1Height >= height else { break }
      results[result.slot, default: result].number = nil
      results[result.slot, default: result].outcome = .proposed
    }
  }

  private mutating func change(_ event: Event, _ body: (inout SlotResult) -> Void) {
    guard event.slot != Event.noSlot else { return }
    var result = SlotResult(slot: event.slot)
    result.epoch = epoch
    result.committee = committee
    body(&results[event.slot, default: result])
  }
}

extension SlotResult {
  fileprivate mutating func countArrival(at time: Micros) {
    received += 1
    if let start, time <= start + deadline { receivedInTime += 1 }
  }
}
