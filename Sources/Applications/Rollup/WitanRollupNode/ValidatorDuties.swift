import Witan
import WitanEvents
import WitanRollup
import WitanRollupEvents
import WitanService

/// Turns a validator's reports on slots into the events from which `node_getSlashable` is computed.
struct ValidatorDuties: Sendable {
  static let memory = 64
  /// The events name an observer that isn't a validator.
  private static let observer = NodeID(1 << 30)

  /// The epoch in which the stakes were last read.
  var stakesEpoch: Epoch?
  private var stakes: [PublicKey: StakeRecord] = [:]
  private var watch = InactivityWatch(trusting: observer, memory: memory)
  private var nextSlot: SlotNumber?

  mutating func enrol(_ all: [(key: PublicKey, value: StakeRecord)], _ table: Timetable) {
    stakes = Dictionary(all.map { ($0, $1) }) { first, _ in first }
    for (key, stake) in all.sorted(by: { $0.value.id < $1.value.id }) {
      let joined = table.start(
        of: table.firstSlot(of: stake.isActive ? stake.firstEpoch : stake.lastSeen))
      for part in Fingerprint(key.bytes)?.events(
        like: Event(.validatorKey, at: joined, subject: NodeID(stake.id))) ?? []
      { watch.add(part) }
    }
  }

  mutating func add(_ report: RollupValidator.SlotReport, of validator: RollupValidator) {
    let table = validator.state.rules.timetable
    let slot = report.slot
    func node(_ key: PublicKey?) -> NodeID {
      key.flatMap { stakes[$0] }.map { NodeID($0.id) } ?? .noNode
    }
    func record(_ kind: EventKind, by actor: NodeID = .noNode, to subject: NodeID = Self.observer) {
      watch.add(
        Event(
          kind, at: table.start(of: slot), slot: UInt32(clamping: slot.rawValue), actor: actor,
          subject: subject, value: report.committee.epoch.rawValue))
    }
    if exchange(&nextSlot, with: slot.next) != slot || table.position(of: slot) == 0 {
      record(.epochStart)
      for member in report.committee.members { record(.committeeMember, to: node(member)) }
    }
    record(.slotStart)
    record(.proposerAssigned, to: node(report.proposer))
    if report.hasBlock { record(.blockReceived, by: node(report.proposer)) }
    for key in Set(report.attesters) where report.hasBlock {
      record(.attestationReceived, by: node(key))
    }
    guard table.position(of: slot.next) == 0 else { return }
    watch.finishEpoch()
    watch.add(Event(.l1Block, at: 0, value: validator.status?.clock.height.rawValue ?? 0))
    watch.add(Event(.pendingBlock, at: 0, value: validator.state.number.rawValue))
    for part in Fingerprint(validator.state.archive.bytes)?.events(like: Event(.blockHash, at: 0))
      ?? []
    { watch.add(part) }
  }

  /// Validators that have left aren't listed.
  func report(window: Int) -> JSON {
    let active = Set(stakes.values.filter(\.isActive).map { NodeID($0.id) })
    var report = watch.report(window: window)
    report.validators.removeAll { !active.contains($0.validator) }
    return report.json
  }
}
