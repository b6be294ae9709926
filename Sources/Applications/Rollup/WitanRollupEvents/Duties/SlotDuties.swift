import Witan
import WitanEvents

/// The duties of a slot, with the nodes that received its block and attestations.
struct SlotDuties: Sendable {
  /// The knowledge of a node about a slot, attestations aside.
  struct NodeState: Sendable {
    /// The arrival of the block, in microseconds after the start of the slot.
    var arrival = SlotDuties.never
    /// Whether the node was online for the whole slot.
    var isThere: Bool
    /// Whether the node saw two different blocks.
    var isDoubtful = false
  }

  static let never = UInt32.max
  /// The first two rows of `attested`: attestations made, and attestations on L1.
  static let made = 0
  static let onL1 = 1
  private static let firstNode = 2

  let number: UInt32
  let start: Micros
  /// The assigned proposer.
  var leader = NodeID.noNode
  var assignedAt: Micros = 0
  /// The validator that proposed a block.
  var author = NodeID.noNode
  var proposedAt: Micros = 0
  /// Whether the block's state root is wrong, which each node finds out that executes it.
  var isWrong = false
  /// The time at which the block was on L1, if ever.
  var pendingAt: Micros?
  var offences: [Offence] = []
  var nodes: [NodeState]
  /// Attestations by seat, with a row for each node that records views.
  var attested: BitTable

  init(_ number: UInt32, at start: Micros, seats: Int, isThere: some Collection<Bool>) {
    self.number = number
    self.start = start
    nodes = isThere.map { NodeState(isThere: $0) }
    attested = BitTable(rows: nodes.count + Self.firstNode, columns: seats)
  }

  /// Memory in words, including misses that may be recorded for each seat.
  var footprint: Int { nodes.count + attested.wordCount + 8 * attested.columns }

  @inline(__always)
  static func row(of node: Int) -> Int { firstNode + node }

  /// Records an offence once.
  mutating func record(_ kind: Offence.Kind, by validator: NodeID, at time: Micros) {
    guard validator.rawValue < DutyBook.validatorLimit,
      !offences.contains(where: { $0.kind == kind && $0.validator == validator })
    else { return }
    offences.append(Offence(kind: kind, validator: validator, slot: number, time: time))
  }

  mutating func recordBlock(of validator: NodeID, at time: Micros, by node: Int) {
    if author == .noNode { author = validator }
    let since = UInt32(clamping: (time - start).rawValue)
    nodes[node].arrival = min(nodes[node].arrival, since)
  }
}

/// A provable offence: two conflicting signatures, or a refusal by L1.
public struct Offence: Hashable, Sendable {
  public enum Kind: String, Hashable, Sendable, CaseIterable {
    /// Proposed two blocks in a slot.
    case equivocation
    /// Attested to two blocks in a slot.
    case doubleAttestation = "double attestation"
    /// Sent a block to L1 without publishing its effects.
    case withheldData = "withheld data"
  }

  public let kind: Kind
  public let validator: NodeID
  public let slot: UInt32
  /// The first time that a node saw it.
  public let time: Micros
}
