import WitanEvents

/// A validator's duty to attest in a slot, with the nodes that did and didn't receive its
/// attestation.
public struct AttestationRecord: Hashable, Sendable {
  public let slot: UInt32
  public let hasAttested: Bool
  public let isOnL1: Bool
  /// The number of other nodes that were online and had the block.
  public let witnesses: Int
  /// Those of them that didn't receive the attestation by gossip.
  public let unaware: [NodeID]
}

extension DutyBook {
  /// Each attestation that was due from a validator in finished epochs.
  public func attestations(of validator: NodeID) -> [AttestationRecord] {
    epochs[..<overCount].flatMap { epoch -> [AttestationRecord] in
      guard let seat = epoch.members.firstIndex(of: validator) else { return [] }
      return epoch.slots.compactMap { slot in
        guard SlotView(slot, seenBy: nil).asksForAttestations, slot.author != validator else {
          return nil
        }
        let witnesses = slot.nodes.indices.filter { node in
          let state = slot.nodes[node]
          return NodeID(node) != validator && state.isThere && !state.isDoubtful
            && state.arrival != SlotDuties.never
        }
        return AttestationRecord(
          slot: slot.number, hasAttested: slot.attested.contains(seat, in: SlotDuties.made),
          isOnL1: slot.attested.contains(seat, in: SlotDuties.onL1), witnesses: witnesses.count,
          unaware: witnesses.filter { !slot.attested.contains(seat, in: SlotDuties.row(of: $0)) }
            .map { NodeID($0) })
      }
    }
  }
}

extension EventLog {
  /// The nodes that received blocks, the one with the most first. It was online most and is best
  /// connected, so its view is the most complete.
  public var listeners: [NodeID] {
    var blocks = Tally()
    var count = 0
    for event in self where event.kind == .blockReceived {
      guard event.subject.rawValue < DutyBook.validatorLimit else { continue }
      blocks[event.subject] += 1
      count = Swift.max(count, Int(event.subject.rawValue) + 1)
    }
    return (0..<count).map { NodeID($0) }.filter { blocks[$0] > 0 }.sorted {
      blocks[$0] == blocks[$1] ? $0 < $1 : blocks[$0] > blocks[$1]
    }
  }
}
