import Witan

@testable import WitanEvents
@testable import WitanRollupEvents

/// Events of a small run, built slot by slot, as seen by node 0, which isn't a validator.
struct DutyScenario {
  /// The events of a slot.
  struct Turn {
    var leader: Int
    /// The proposer of a block that the node receives.
    var gossiped: Int?
    /// The proposer of a block on L1.
    var onL1: Int?
    /// Validators whose attestations the node receives.
    var heard: [Int] = []
    /// Validators whose attestations are on L1.
    var signed: [Int] = []
    /// Whether the block's state root is wrong.
    var isWrong = false
    /// Whether the node sees a second block.
    var isDoubled = false
    /// Whether the node is offline.
    var isAway = false
  }

  static let slot: Micros = .seconds(12)
  /// The observer.
  static let node = NodeID(0)

  private(set) var events: [Event] = [Event(.simulationStart, at: 0, value: 8)]
  private var slotCount: UInt32 = 0
  private var epochCount: UInt64 = 0

  /// Adds an epoch with a committee and its slots.
  mutating func tell(_ committee: [Int], profile: UInt8 = 0, _ turns: [Turn]) {
    let start = Self.slot * UInt64(slotCount)
    events.append(Event(.epochStart, at: start, slot: slotCount, value: epochCount))
    for (seat, member) in committee.enumerated() {
      events.append(
        Event(
          .committeeMember, at: start, slot: slotCount, subject: NodeID(member),
          value: UInt64(seat), detail: profile))
    }
    for turn in turns { tell(turn) }
    events.append(
      Event(.epochEnd, at: Self.slot * UInt64(slotCount), slot: slotCount - 1, value: epochCount))
    epochCount += 1
  }

  private mutating func tell(_ turn: Turn) {
    let (slot, start) = (slotCount, Self.slot * UInt64(slotCount))
    func event(
      _ kind: EventKind, after span: Micros, by actor: Int? = nil, to subject: Int? = nil,
      detail: UInt8 = 0
    ) -> Event {
      Event(
        kind, at: start + span, slot: slot, actor: actor.map { NodeID($0) } ?? .noNode,
        subject: subject.map { NodeID($0) } ?? .noNode, detail: detail)
    }
    events.append(event(.slotStart, after: 0))
    if turn.isAway { events.append(event(.nodeOffline, after: 0, to: 0)) }
    events.append(event(.proposerAssigned, after: 0, to: turn.leader))
    if let author = turn.gossiped ?? turn.onL1 {
      events.append(
        event(.blockProposed, after: .seconds(1), by: author, detail: turn.isWrong ? 1 : 0))
    }
    if let author = turn.gossiped {
      events.append(event(.blockReceived, after: .seconds(2), by: author, to: 0))
    }
    if turn.isDoubled, let author = turn.gossiped {
      events.append(event(.equivocationSeen, after: .seconds(2), by: 0, to: author))
    }
    for member in turn.heard {
      events.append(event(.attestationCreated, after: .seconds(3), by: member))
      events.append(event(.attestationReceived, after: .seconds(4), by: member, to: 0))
    }
    if let author = turn.onL1 {
      events.append(event(.pendingBlock, after: .seconds(6), by: author))
    }
    for member in turn.signed {
      events.append(event(.attestationOnL1, after: .seconds(6), by: member, to: turn.onL1))
    }
    events.append(event(.slotEnd, after: Self.slot))
    if turn.isAway { events.append(event(.nodeOnline, after: Self.slot, to: 0)) }
    slotCount += 1
  }

  /// The report at the end of the run.
  var report: Inactivity {
    var watch = InactivityWatch(trusting: Self.node)
    watch.add(contentsOf: events)
    watch.add(Event(.simulationEnd, at: Self.slot * UInt64(slotCount)))
    return watch.report()
  }
}
