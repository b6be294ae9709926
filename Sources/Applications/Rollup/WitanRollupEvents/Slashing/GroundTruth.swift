import Witan
import WitanEvents

/// The validators that are really at fault, which only the simulation knows.
struct GroundTruth: Sendable {
  enum Fault: String, Sendable, CaseIterable {
    /// Misses some of its duties.
    case lazy
    /// Misses most of its duties, or worse.
    case byzantine
    /// Never online.
    case absent
    /// Proposes blocks with a wrong state root, or commits a provable offence.
    case offender
  }

  private(set) var faults: [NodeID: Fault] = [:]
  private var firstFaults: [NodeID: Micros] = [:]

  mutating func record(_ epoch: EpochDuties, _ view: EpochView, _ validators: [ValidatorRecord]) {
    for (seat, member) in epoch.members.enumerated() {
      switch epoch.profiles[seat] {
      case 0 where !validators[Int(member.rawValue)].wasOnline: faults[member] = .absent
      case 0: break
      case 1: faults[member] = .lazy
      default: faults[member] = .byzantine
      }
      guard view.members[seat].missed > 0, firstFaults[member] == nil else { continue }
      let slot = epoch.slots.indices.first { view.result(ofSeat: seat, inSlot: $0).misses > 0 }
      firstFaults[member] = slot.map { epoch.slots[$0].start }
    }
    for slot in epoch.slots where slot.isWrong { blame(slot.author, since: slot.start) }
    for offence in view.offences { blame(offence.validator, since: offence.time) }
  }

  private mutating func blame(_ validator: NodeID, since time: Micros) {
    if faults[validator] == nil { faults[validator] = .offender }
    firstFaults[validator] = min(firstFaults[validator] ?? time, time)
  }

  /// The time since a validator's first fault.
  func span(of validator: NodeID, until time: Micros) -> Micros {
    time - (firstFaults[validator] ?? time)
  }
}
