import Witan
import WitanEvents

/// A validator's duties in a slot, and whether it fulfilled them.
public struct DutyResult: OptionSet, Sendable {
  public let rawValue: UInt8

  public init(rawValue: UInt8) { self.rawValue = rawValue }

  public static let attested = DutyResult(rawValue: 1)
  public static let missedAttestation = DutyResult(rawValue: 2)
  public static let proposed = DutyResult(rawValue: 4)
  public static let missedProposal = DutyResult(rawValue: 8)
  public static let attestationDue = DutyResult(rawValue: 16)
  /// Signs that the validator was online.
  static let activity: DutyResult = [.attested, .proposed]

  var misses: Int {
    (contains(.missedAttestation) ? 1 : 0) + (contains(.missedProposal) ? 1 : 0)
  }
}

/// The duties of a committee in an epoch, as one node saw them or as they really were.
///
/// * A proposer doesn't have to attest in its own slot. It fulfilled its duty if the node received
/// the
///   block from peers or from L1, whether or not enough members attested to it.
/// * An attestation is due only if the node received exactly one block, and that block is valid.
/// * The node reports no miss in a slot during which it was offline for some of the time.
public struct EpochView: Sendable {
  /// The duties of a member of the committee.
  public struct Member: Hashable, Sendable {
    public let validator: NodeID
    public internal(set) var proposalsDue = 0
    public internal(set) var proposalsMissed = 0
    public internal(set) var attestationsDue = 0
    public internal(set) var attestationsMissed = 0
    /// The number of due attestations that the node made or received from peers.
    public internal(set) var seenByGossip = 0
    /// The number of due attestations on L1.
    public internal(set) var seenOnL1 = 0

    /// Whether the validator attested or proposed.
    public internal(set) var isActive = false
    /// The number of duties missed since the validator was last active in this epoch.
    public internal(set) var streak = 0

    public var due: Int { proposalsDue + attestationsDue }
    public var missed: Int { proposalsMissed + attestationsMissed }
    /// The share of attestations missed; zero if none were due.
    public var missedShare: Double {
      attestationsDue == 0 ? 0 : Double(attestationsMissed) / Double(attestationsDue)
    }
  }

  /// The node whose view this is; nil for what really happened.
  public let observer: NodeID?
  public let number: UInt64
  public let slots: Range<UInt32>
  /// The committee, by seat.
  public private(set) var members: [Member]
  /// The number of slots with a block that the node knows of.
  public private(set) var blocks = 0
  /// The number of blocks on L1.
  public private(set) var blocksOnL1 = 0
  /// Provable offences, by slot.
  public private(set) var offences: [Offence] = []
  /// By slot, and within a slot by seat.
  private var results: [DutyResult]

  /// - Parameter node: The node and the row of its records; nil for what really happened.
  init(_ epoch: EpochDuties, seenBy node: (id: NodeID, row: Int)?) {
    observer = node?.id
    number = epoch.number
    let first = epoch.slots.first?.number ?? epoch.firstSlot
    slots = first..<first + UInt32(epoch.slots.count)
    members = epoch.members.map { Member(validator: $0) }
    results = []
    results.reserveCapacity(members.count * epoch.slots.count)
    for slot in epoch.slots {
      offences += slot.offences
      if slot.pendingAt != nil { blocksOnL1 += 1 }
      record(slot, SlotView(slot, seenBy: node?.row))
    }
  }

  public func result(ofSeat seat: Int, inSlot slot: Int) -> DutyResult {
    results[slot * members.count + seat]
  }

  private mutating func record(_ slot: SlotDuties, _ view: SlotView) {
    if view.hasBlock { blocks += 1 }
    for seat in members.indices {
      var result: DutyResult = []
      let validator = members[seat].validator
      if validator == slot.author, view.hasBlock { result.insert(.proposed) }
      if validator == slot.leader, view.isWitnessed || result.contains(.proposed) {
        members[seat].proposalsDue += 1
        if !result.contains(.proposed) {
          result.insert(.missedProposal)
          members[seat].proposalsMissed += 1
        }
      }
      let isHeard = slot.attested.contains(seat, in: view.row)
      let isOnL1 = slot.attested.contains(seat, in: SlotDuties.onL1)
      if isHeard || isOnL1 { result.insert(.attested) }
      if view.asksForAttestations, validator != slot.author {
        result.insert(.attestationDue)
        members[seat].attestationsDue += 1
        if isHeard { members[seat].seenByGossip += 1 }
        if isOnL1 { members[seat].seenOnL1 += 1 }
        if !result.contains(.attested) {
          result.insert(.missedAttestation)
          members[seat].attestationsMissed += 1
        }
      }
      members[seat].record(result)
      results.append(result)
    }
  }
}

extension EpochView.Member {
  /// A validator that misses one duty and fulfils another in the same slot is active.
  fileprivate mutating func record(_ result: DutyResult) {
    if !result.isDisjoint(with: .activity) {
      isActive = true
      streak = 0
    } else {
      streak += result.misses
    }
  }
}

extension [EpochView] {
  /// The attestation duties of each validator in all of these epochs, the largest share of misses
  /// first.
  public var totals: [EpochView.Member] {
    var totals: [NodeID: EpochView.Member] = [:]
    for member in flatMap(\.members) {
      var total = totals[member.validator] ?? .init(validator: member.validator)
      total.attestationsDue += member.attestationsDue
      total.attestationsMissed += member.attestationsMissed
      total.seenByGossip += member.seenByGossip
      total.seenOnL1 += member.seenOnL1
      totals[member.validator] = total
    }
    return totals.values.sorted {
      ($1.missedShare, $0.validator) < ($0.missedShare, $1.validator)
    }
  }
}

/// The state of a slot as a node saw it.
struct SlotView {
  /// The row of the attestations that the node received.
  let row: Int
  /// Whether the node has a block, from peers or from L1.
  let hasBlock: Bool
  /// Whether the node was online for the whole slot.
  let isWitnessed: Bool
  /// Whether all members but the proposer had to attest.
  let asksForAttestations: Bool

  init(_ slot: SlotDuties, seenBy node: Int?) {
    if let node {
      row = SlotDuties.row(of: node)
      let state = slot.nodes[node]
      hasBlock = state.arrival != SlotDuties.never || slot.pendingAt != nil
      isWitnessed = state.isThere
      asksForAttestations = hasBlock && isWitnessed && !slot.isWrong && !state.isDoubtful
    } else {
      row = SlotDuties.made
      hasBlock = slot.author != .noNode
      isWitnessed = true
      let isDoubtful = slot.offences.contains { $0.kind == .equivocation }
      asksForAttestations = hasBlock && !slot.isWrong && !isDoubtful
    }
  }
}

extension DutyBook {
  /// All finished epochs in memory, as a node saw them, or as they really were for nil. Given a
  /// range, only its slots count.
  public func views(
    seenBy node: NodeID?, slots: ClosedRange<UInt32> = 0...UInt32.max
  ) -> [EpochView] {
    (0..<overCount).compactMap { index in
      var epoch = epochs[index]
      epoch.slots.removeAll { !slots.contains($0.number) }
      return epoch.slots.isEmpty ? nil : view(epoch, seenBy: node)
    }
  }

  /// A finished epoch, counted back from the last one; nil if the epoch or the node's view of it
  /// isn't in memory.
  public func view(back count: Int, seenBy node: NodeID?) -> EpochView? {
    (0..<overCount).contains(count) ? view(epochs[overCount - 1 - count], seenBy: node) : nil
  }

  /// The committee of a finished epoch by seat, counted back from the last one.
  public func committee(back count: Int) -> [NodeID]? {
    (0..<overCount).contains(count) ? epochs[overCount - 1 - count].members : nil
  }

  func view(_ epoch: EpochDuties, seenBy node: NodeID?) -> EpochView? {
    guard let node else { return EpochView(epoch, seenBy: nil) }
    guard let row = row(of: node), epoch.slots.allSatisfy({ row < $0.nodes.count }) else {
      return nil
    }
    return EpochView(epoch, seenBy: (node, row))
  }
}
