import Witan
import WitanEvents
import WitanRollup
import WitanRollupEvents

extension RollupRun {
  /// Records each link once, and the validators that are offline at the beginning.
  mutating func recordMesh() {
    for node in keys.indices {
      for link in network.mesh.rows[node] where link.end > node {
        record(.meshLink, at: 0, actor: node, subject: Int(link.end), value: UInt64(link.delay))
      }
      if !population.isOnline[node] { record(.nodeOffline, at: 0, subject: node) }
    }
  }

  /// Updates presence and partitions at the start of a slot.
  mutating func churn(at start: Micros) {
    let slot = slot
    let contracts = l1.contracts
    let head = contracts.head.pending
    var changes: [(Int, Bool)] = []
    population.churn(in: slot.rawValue) { changes.append(($0, $1)) }
    for (node, isOnline) in changes {
      record(isOnline ? .nodeOnline : .nodeOffline, at: start, subject: node, slot: slot)
      if isOnline {
        catchUp(node, to: head, contracts, at: start)
      } else {
        knownBlocks[node] = head
      }
    }
    let there = population.isOnline.count { $0 }
    metrics.available.sum += there
    metrics.available.least = min(metrics.available.least, there)
    metrics.available.most = max(metrics.available.most, there)
    for (node, side) in network.divide(at: start) {
      record(.sideTaken, at: start, subject: node, value: side, slot: slot)
    }
    guard scenario.p2p else { return }
    for (node, link) in network.repair(among: population.isOnline) {
      record(.meshLink, at: start, actor: node, subject: Int(link.end), value: UInt64(link.delay))
    }
    if let parts = network.changedParts(among: population.isOnline) {
      record(
        .partitionChanged, at: start, value: UInt64(parts.largest), count: parts.count, slot: slot)
    }
  }

  /// A validator that returns fetches missed blocks from L1 and applies them before it takes part
  /// again.
  private mutating func catchUp(
    _ node: Int, to head: BlockNumber, _ contracts: Contracts, at start: Micros
  ) {
    guard head > knownBlocks[node] else { return }
    var span: Micros = 0
    for number in knownBlocks[node].next.rawValue...head.rawValue {
      span = span + syncSpan(of: BlockNumber(number), contracts)
    }
    syncedAt[node] = start + span
    metrics.catchUp.add(span)
    record(
      .nodeSynced, at: start + span, subject: node, value: span.rawValue,
      count: Int(head.distance(after: knownBlocks[node])), slot: slot)
  }

  /// The time to fetch a block from L1 and apply its effects.
  func syncSpan(of number: BlockNumber, _ contracts: Contracts) -> Micros {
    // A round trip for the data, and the execution of the effects.
    let transactions = contracts.block(number)?.header.transactions ?? 0
    return .milliseconds(50) + scenario.application * UInt64(transactions)
  }

  /// Once per epoch, the owner slashes all validators that were seen to equivocate.
  mutating func slashConvicts(at time: Micros) {
    let named = convicts.sorted().filter { l1.contracts.stake(of: keys[$0]) != nil }
    convicts = []
    guard !named.isEmpty else { return }
    l1.submit(
      .init(
        sender: nil, signer: owner, calls: [.slash(named.map { keys[$0] })], slot: slot,
        notBefore: time, sentAt: time))
  }
}
