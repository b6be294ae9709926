import Witan
import WitanEvents
import WitanRollup
import WitanRollupEvents

/// Proposers that equivocate: both blocks are valid by themselves.
extension RollupRun {
  /// Sends each block to half of the proposer's neighbours. Validators that receive both know of
  /// the equivocation, and attest to neither unless they already have.
  mutating func equivocate(
    _ slot: SlotNumber, _ one: Prepared, by proposer: Int
  ) {
    var other = one
    other.effects.append(1)
    other.header.effects = SHA256.hash(other.effects)
    other.header.stateRoot = SHA256.hash(one.header.stateRoot.bytes)
    metrics.equivocations += 1
    let blocks = [one, other]
    let neighbours = Array(network.working.rows[proposer])
    let deliveries = [0, 1].map { half in
      let block = blocks[half]
      let some = neighbours.indices.filter { $0 % 2 == half }.map { neighbours[$0] }
      record(
        .blockProposed, at: block.time, actor: proposer, value: UInt64(block.header.transactions),
        detail: 2, slot: slot)
      spread(from: proposer, to: some, tenths: 10)
      recordLosses(at: block.time, slot, of: 0)
      return network.propagation.deliveries
    }
    var doubts = [Micros](repeating: Micros(.max), count: keys.count)
    var firsts = deliveries
    for node in keys.indices where node != proposer {
      let first = deliveries[0][node].arrival <= deliveries[1][node].arrival ? 0 : 1
      let second = 1 - first
      let (early, late) = (deliveries[first][node], deliveries[second][node])
      guard early.isDelivered else { continue }
      record(
        .blockReceived, at: one.time + Micros(UInt64(early.arrival)), actor: proposer,
        subject: node, value: UInt64(UInt32(bitPattern: early.relay)), count: Int(early.hops),
        slot: slot)
      // Only the first block that arrives gets an attestation.
      firsts[second][node].arrival = Propagation.never
      guard late.isDelivered else { continue }
      doubts[node] = one.time + Micros(UInt64(late.arrival))
      record(
        .equivocationSeen, at: doubts[node], actor: node, subject: proposer,
        value: UInt64(UInt32(bitPattern: late.relay)), count: Int(late.hops), slot: slot)
      convicts.insert(proposer)
    }
    let votes = zip(blocks, firsts).map {
      attest(slot, $0, by: proposer, $1, doubtedAt: doubts)
    }
    // Submit the block with more attestations. Both have the same transactions.
    let best = votes[0].count >= votes[1].count ? 0 : 1
    submit(slot, blocks[best], by: proposer, votes[best])
  }
}
