import Witan
import WitanEvents

/// The record of validator duties: proposals and attestations that were due in each slot, whether
/// they were made, and which nodes received them. All reports of missed duties and all slashing
/// models are computed from it.
///
/// ```
///   COMMITTEE_MEMBER, PROPOSER_ASSIGNED ─▶ duties ──────────┐
///   BLOCK_…, ATTESTATION_… ─▶ messages ─────────────────────┼─▶ EpochView: as a node saw it
///   L2_PENDING_BLOCK…, ATTESTATION_RECEIVED_L1 ─▶ L1 ───────┘
/// ```
///
/// The book reads events in the order of the log and takes two words per slot and node. Events
/// from an untrusted file can't break it: it ignores those that don't fit.
public struct DutyBook: EventView {
  /// Higher numbers aren't validators.
  static let validatorLimit = 1 << 17
  /// The limit of memory for all slots, in words: a gigabyte.
  private static let footprintLimit = 1 << 27

  /// The only node whose view is kept; nil for all nodes, and `NodeID.noNode` for none.
  public let observer: NodeID?
  public private(set) var syncPoint = SyncPoint()
  /// The epochs in memory, oldest first.
  private(set) var epochs: [EpochDuties] = []
  /// The number of finished epochs in memory. An epoch is finished after the first slot of the
  /// next one, so that L1 had time to include its attestations.
  private(set) var overCount = 0
  /// The number of finished epochs, including forgotten ones.
  private(set) var heardCount = 0
  private(set) var validators: [ValidatorRecord] = []
  private var footprint = 0
  /// The seats of the last epoch by validator; −1 for validators without a seat.
  private var seats: [Int16] = []

  public init(observer: NodeID? = nil) {
    self.observer = observer
  }

  public mutating func add(_ event: Event) {
    switch event.kind {
    case .attestationReceived: recordAttestation(event, seenBy: event.subject)
    case .blockReceived, .blockProposed: recordBlock(event)
    case .attestationCreated: recordAttestation(event, seenBy: event.actor)
    case .attestationOnL1:
      guard let (epoch, slot) = position(of: event.slot),
        let seat = seat(of: event.actor, in: epoch)
      else { return }
      _ = epochs[epoch].slots[slot].attested.insert(seat, in: SlotDuties.onL1)
    case .equivocationSeen: recordDoubt(event)
    case .callRefused where event.detail == Self.effectsUnavailable:
      guard let (epoch, slot) = position(of: event.slot) else { return }
      epochs[epoch].slots[slot].record(.withheldData, by: event.actor, at: event.time)
    case .epochStart: openEpoch(event)
    case .committeeMember: recordMember(event)
    case .slotStart: openSlot(event)
    case .proposerAssigned:
      guard let (epoch, slot) = position(of: event.slot) else { return }
      epochs[epoch].slots[slot].leader = event.subject
      epochs[epoch].slots[slot].assignedAt = event.time
    case .slotEnd:
      if let position = position(of: event.slot) { end(position.epoch) }
    case .simulationEnd: end(epochs.count)
    case .l1Block: syncPoint.l1Block = event.value
    case .pendingBlock: recordPending(event)
    case .blockHash: syncPoint.l2BlockHash.add(event)
    case .simulationStart:
      let count = min(event.value, UInt64(Self.validatorLimit))
      if count > 0 { _ = enrol(NodeID(Int(count) - 1), at: event.time) }
    case .validatorKey:
      guard enrol(event.subject, at: event.time) else { return }
      validators[Int(event.subject.rawValue)].key.add(event)
    case .nodeOnline, .nodeOffline:
      recordPresence(of: event.subject, event.kind == .nodeOnline, at: event.time)
    default: break
    }
  }

  /// The L1 rule that refuses a block without available effects.
  public static let effectsUnavailable: UInt8 = 11

  /// Whether the oldest epoch should be forgotten to keep `memory` epochs besides the present one.
  func isCrowded(by memory: Int) -> Bool {
    epochs.count > memory + 1 || (epochs.count > 2 && footprint > Self.footprintLimit / 2)
  }

  /// The proposer of a slot, if it is online.
  func leader(of slot: UInt32) -> NodeID? {
    guard let position = position(of: slot) else { return nil }
    let leader = epochs[position.epoch].slots[position.slot].leader
    return leader != .noNode && isOnline(leader) ? leader : nil
  }

  mutating func forgetEpoch() {
    footprint -= epochs.removeFirst().slots.reduce(0) { $0 + $1.footprint }
    overCount = max(0, overCount - 1)
  }

  /// The row of a node's view; nil if it isn't kept.
  @inline(__always)
  func row(of node: NodeID) -> Int? {
    guard let observer else { return Int(node.rawValue) }
    return node == observer ? 0 : nil
  }

  /// Events of older epochs are late and rare, so a linear search is enough there.
  @inline(__always)
  private func seat(of validator: NodeID, in epoch: Int) -> Int? {
    guard epoch == epochs.count - 1 else { return epochs[epoch].members.firstIndex(of: validator) }
    let index = Int(validator.rawValue)
    return index < seats.count && seats[index] >= 0 ? Int(seats[index]) : nil
  }

  @inline(__always)
  private func position(of slot: UInt32) -> (epoch: Int, slot: Int)? {
    var epoch = epochs.count - 1
    while epoch >= 0 {
      let first = epochs[epoch].firstSlot
      if slot >= first {
        let index = Int(slot - first)
        return index < epochs[epoch].slots.count ? (epoch, index) : nil
      }
      epoch -= 1
    }
    return nil
  }
}

extension DutyBook {
  @inline(__always)
  private mutating func recordAttestation(_ event: Event, seenBy node: NodeID) {
    let isOwn = event.kind == .attestationCreated
    // Most events of a log are attestations that other nodes received.
    let row = row(of: node)
    guard row != nil || isOwn, let (epoch, slot) = position(of: event.slot),
      let seat = seat(of: event.actor, in: epoch)
    else { return }
    if isOwn { _ = epochs[epoch].slots[slot].attested.insert(seat, in: SlotDuties.made) }
    guard let row, row < epochs[epoch].slots[slot].nodes.count,
      !epochs[epoch].slots[slot].attested.insert(seat, in: SlotDuties.row(of: row))
    else { return }
    // Nodes record each attestation once: a second one is for another block.
    epochs[epoch].slots[slot].record(.doubleAttestation, by: event.actor, at: event.time)
  }

  private mutating func recordBlock(_ event: Event) {
    let isOwn = event.kind == .blockProposed
    let row = row(of: isOwn ? event.actor : event.subject)
    guard row != nil || isOwn, let (epoch, slot) = position(of: event.slot) else { return }
    if isOwn {
      epochs[epoch].slots[slot].author = event.actor
      epochs[epoch].slots[slot].proposedAt = event.time
      if event.detail == 1 { epochs[epoch].slots[slot].isWrong = true }
    }
    guard let row, row < epochs[epoch].slots[slot].nodes.count else { return }
    epochs[epoch].slots[slot].recordBlock(of: event.actor, at: event.time, by: row)
  }

  private mutating func recordDoubt(_ event: Event) {
    guard let (epoch, slot) = position(of: event.slot) else { return }
    epochs[epoch].slots[slot].record(.equivocation, by: event.subject, at: event.time)
    guard let row = row(of: event.actor), row < epochs[epoch].slots[slot].nodes.count else {
      return
    }
    epochs[epoch].slots[slot].nodes[row].isDoubtful = true
  }
}

extension DutyBook {
  private mutating func recordMember(_ event: Event) {
    guard !epochs.isEmpty, enrol(event.subject, at: event.time) else { return }
    let index = Int(event.subject.rawValue)
    while seats.count <= index { seats.append(-1) }
    guard seats[index] < 0 else { return }
    let seat = epochs[epochs.count - 1].appoint(event.subject, profile: event.detail)
    if let seat { seats[index] = Int16(seat) }
  }

  private mutating func end(_ count: Int) {
    guard count > overCount else { return }
    heardCount += count - overCount
    overCount = count
  }

  private mutating func openEpoch(_ event: Event) {
    guard event.slot != Event.noSlot else { return }
    if let last = epochs.last {
      guard event.slot >= last.firstSlot + UInt32(last.slots.count) else { return }
      for member in last.members { seats[Int(member.rawValue)] = -1 }
    }
    epochs.append(EpochDuties(number: event.value, firstSlot: event.slot))
  }

  private mutating func openSlot(_ event: Event) {
    guard let epoch = epochs.last, event.slot != Event.noSlot,
      event.slot == epoch.firstSlot + UInt32(epoch.slots.count)
    else { return }
    let isThere = observer.map { [isOnline($0)] } ?? validators.map(\.isOnline)
    guard footprint < Self.footprintLimit else { return }
    let slot = SlotDuties(
      event.slot, at: event.time, seats: epoch.members.count, isThere: isThere)
    footprint += slot.footprint
    epochs[epochs.count - 1].slots.append(slot)
  }

  private mutating func recordPending(_ event: Event) {
    syncPoint.l2Block = event.value
    syncPoint.l2BlockHash = Fingerprint()
    guard let (epoch, slot) = position(of: event.slot) else { return }
    epochs[epoch].slots[slot].pendingAt = event.time
    if epochs[epoch].slots[slot].author == .noNode {
      epochs[epoch].slots[slot].author = event.actor
    }
  }

  private mutating func recordPresence(of node: NodeID, _ isOnline: Bool, at time: Micros) {
    guard enrol(node, at: time) else { return }
    validators[Int(node.rawValue)].isOnline = isOnline
    // A node that was offline before the first epoch never was online.
    if isOnline || epochs.isEmpty { validators[Int(node.rawValue)].wasOnline = isOnline }
    // A node that left or joined during a slot wasn't online for all of it.
    guard let row = row(of: node), let epoch = epochs.indices.last,
      let slot = epochs[epoch].slots.indices.last,
      row < epochs[epoch].slots[slot].nodes.count
    else { return }
    epochs[epoch].slots[slot].nodes[row].isThere =
      isOnline && time == epochs[epoch].slots[slot].start
  }

  /// Adds a validator and all with lower numbers; returns false if the number is too large.
  private mutating func enrol(_ validator: NodeID, at time: Micros) -> Bool {
    let index = Int(validator.rawValue)
    guard index < Self.validatorLimit else { return false }
    if validators.count <= index {
      let missing = index + 1 - validators.count
      validators += repeatElement(ValidatorRecord(joinedAt: time), count: missing)
    }
    return true
  }

  fileprivate func isOnline(_ node: NodeID) -> Bool {
    let index = Int(node.rawValue)
    return index >= validators.count || validators[index].isOnline
  }
}
