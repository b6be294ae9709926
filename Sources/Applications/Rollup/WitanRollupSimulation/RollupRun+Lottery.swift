import Witan
import WitanEvents
import WitanRollup

extension RollupRun {
  /// The phase in which a round failed.
  enum Phase: UInt8 {
    /// No validator entered.
    case proposing = 1
    /// Neither the leader nor an uncle revealed a block.
    case revealing = 2
    /// There weren't enough attestations in time.
    case attesting = 3
    /// The block wasn't on L1 at the end of the round.
    case skipped = 4
  }

  mutating func fail(
    _ slot: SlotNumber, _ phase: Phase, at time: Micros, by node: Int? = nil
  ) {
    guard scenario.selection == .fernet else { return }
    record(.roundFailed, at: time, subject: node, detail: phase.rawValue, slot: slot)
  }

  /// L1 reports entries only with its next block, so validators enter at the start of the slot
  /// before. For the first slot of an epoch they wait for L1's last block before it, since the
  /// committee and the scores depend on it.
  mutating func enterAhead(_ slot: SlotNumber) throws {
    guard scenario.selection == .fernet, slot > 0 else { return }
    let isFirst = table.position(of: slot) == 0
    let ahead = isFirst ? min(scenario.l1Interval, scenario.slot) : scenario.slot
    let time = table.start(of: slot) - ahead
    try advanceL1(upTo: time)
    enterLottery(slot, at: time)
  }

  /// Eligible validators enter the lottery of a slot before it begins, or at its start.
  mutating func enterLottery(_ slot: SlotNumber, at time: Micros) {
    let epoch = table.epoch(of: slot)
    guard let seats = l1.contracts.committeeToBe(of: epoch) else { return }
    var tickets: [Int: UInt8] = [:]
    for key in seats.members {
      guard let node = node(key), population.isOnline[node] else { continue }
      // A member enters one ticket for each of its seats.
      let ticket = tickets[node, default: 0]
      tickets[node] = ticket + 1
      if ticket == 0 { record(.sequencerAvailable, at: time, actor: node, slot: slot) }
      guard let entry = Entry(for: slot, in: seats, by: secrets[node], ticket: ticket) else {
        continue
      }
      let score = entry.score.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
      record(.proposalCommitted, at: time, actor: node, value: score, slot: slot)
      // The slots of an epoch open with the epoch.
      let opening = table.start(of: table.firstSlot(of: epoch))
      submit(
        [.enter(slot, entry)], by: node, for: slot, at: time, notBefore: max(time, opening))
    }
  }
}
