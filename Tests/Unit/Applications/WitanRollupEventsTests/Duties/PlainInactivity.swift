import Witan
import WitanRollupEvents

@testable import WitanEvents

/// A reference implementation of the rules that searches the whole log for each validator and
/// slot.
struct PlainInactivity {
  /// The comparable members of an entry.
  struct Entry: Hashable {
    var proposals = 0
    var attestations = 0
    var proposedAt: Micros?
    var attestedAt: Micros?
    var rates = [0.0, 0.0]
    var why: [UInt32] = []
  }

  let events: [Event]
  let node: NodeID

  /// Finished epochs: the first slot of the next one has ended, or the simulation has.
  private var epochs: [Event] {
    let starts = events.filter { $0.kind == .epochStart }
    let isAllOver = events.contains { $0.kind == .simulationEnd }
    return starts.filter { start in
      isAllOver
        || starts.contains { next in
          next.slot > start.slot
            && events.contains { $0.kind == .slotEnd && $0.slot >= next.slot }
        }
    }
  }

  private func happened(_ kind: EventKind, in slot: UInt32, _ fits: (Event) -> Bool) -> Bool {
    events.contains { $0.kind == kind && $0.slot == slot && fits($0) }
  }

  private func slots(of epoch: Event) -> [Event] {
    let next = events.first { $0.kind == .epochStart && $0.slot > epoch.slot }?.slot ?? .max
    return events.filter { $0.kind == .slotStart && epoch.slot <= $0.slot && $0.slot < next }
  }

  private func isThere(in slot: Event) -> Bool {
    let end =
      events.first { $0.kind == .slotStart && $0.slot == slot.slot + 1 }?.time ?? Micros(.max)
    let moves = events.filter {
      ($0.kind == .nodeOnline || $0.kind == .nodeOffline) && $0.subject == node
    }
    let before = moves.last { $0.time <= slot.time }
    let during = moves.contains { slot.time < $0.time && $0.time < end }
    return before?.kind != .nodeOffline && !during
  }

  private func sawBlock(in slot: UInt32) -> Bool {
    happened(.blockReceived, in: slot) { $0.subject == node }
      || happened(.blockProposed, in: slot) { $0.actor == node }
      || happened(.pendingBlock, in: slot) { _ in true }
  }

  private func didAttest(_ validator: NodeID, in slot: UInt32) -> Bool {
    happened(.attestationReceived, in: slot) { $0.actor == validator && $0.subject == node }
      || happened(.attestationCreated, in: slot) { $0.actor == validator && validator == node }
      || happened(.attestationOnL1, in: slot) { $0.actor == validator }
  }

  /// Whether a member had to propose and to attest in a slot, and whether it did.
  private func duties(_ validator: NodeID, in slot: Event) -> (proposal: Bool?, attestation: Bool?)
  {
    let isAuthor = happened(.blockProposed, in: slot.slot) { $0.actor == validator }
    let didPropose = isAuthor && sawBlock(in: slot.slot)
    let isLeader = happened(.proposerAssigned, in: slot.slot) { $0.subject == validator }
    let isClear =
      sawBlock(in: slot.slot) && isThere(in: slot)
      && !happened(.blockProposed, in: slot.slot) { $0.detail == 1 }
      && !happened(.equivocationSeen, in: slot.slot) { $0.actor == node }
    return (
      isLeader && (didPropose || isThere(in: slot)) ? didPropose : nil,
      isClear && !isAuthor ? didAttest(validator, in: slot.slot) : nil
    )
  }

  /// Validators that missed duties since they were last active.
  func entries(window: Int) -> [NodeID: Entry] {
    let parties = Set(events.filter { $0.kind == .committeeMember }.map(\.subject))
    var entries: [NodeID: Entry] = [:]
    for node in parties {
      let entry = entry(of: node, window: window)
      if entry.proposals + entry.attestations > 0 { entries[node] = entry }
    }
    return entries
  }

  private func entry(of validator: NodeID, window: Int) -> Entry {
    var entry = Entry()
    var counts = [0, 0, 0, 0]
    for (index, epoch) in epochs.enumerated()
    where happened(.committeeMember, in: epoch.slot, { $0.subject == validator }) {
      for slot in slots(of: epoch) {
        let (proposal, attestation) = duties(validator, in: slot)
        if index >= epochs.count - window {
          counts[0] += proposal == nil ? 0 : 1
          counts[1] += proposal == false ? 1 : 0
          counts[2] += attestation == nil ? 0 : 1
          counts[3] += attestation == false ? 1 : 0
        }
        let didPropose =
          happened(.blockProposed, in: slot.slot) { $0.actor == validator }
          && sawBlock(in: slot.slot)
        if didPropose { entry.proposedAt = slot.time }
        if didAttest(validator, in: slot.slot) { entry.attestedAt = slot.time }
        if didPropose || didAttest(validator, in: slot.slot) {
          (entry.proposals, entry.attestations, entry.why) = (0, 0, [])
          continue
        }
        if proposal == false {
          entry.proposals += 1
          entry.why.append(slot.slot)
        }
        if attestation == false {
          entry.attestations += 1
          entry.why.append(slot.slot)
        }
      }
    }
    entry.rates = [(0, 1), (2, 3)].map { due, missed in
      counts[due] == 0 ? 0 : Double(counts[missed]) / Double(counts[due])
    }
    return entry
  }
}
