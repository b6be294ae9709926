import Witan
import WitanEvents
import WitanRollup
import WitanRollupEvents

extension RollupRun {
  /// Records each link once, and the validators that are offline at the beginning.
  mutating func recordMesh() {
    for node in keys.indices {
      for link in mesh.rows[node] where link.end > node {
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
    let isDivided = divide(at: start)
    guard scenario.p2p else { return }
    if isDivided || !changes.isEmpty || slot == 0 {
      for (node, link) in mesh.repair(among: population.isOnline, sides: sides) {
        record(.meshLink, at: start, actor: node, subject: Int(link.end), value: UInt64(link.delay))
      }
      ways = mesh.among(population.isOnline, sides: sides)
    }
    let parts = ways.parts(population.isOnline)
    if parts.count != partsBefore {
      record(
        .partitionChanged, at: start, value: UInt64(parts.largest), count: parts.count, slot: slot)
      partsBefore = parts.count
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

  /// Updates the sides of the active partitions; returns whether they changed.
  private mutating func divide(at start: Micros) -> Bool {
    let present = scenario.partitions.enumerated().filter { $1.from <= start && start < $1.until }
    guard !present.isEmpty || !sides.isEmpty else { return false }
    let before = sides
    sides = []
    if !present.isEmpty {
      let dice = dice.dividing
      sides = keys.indices.map { node in
        present.reduce(UInt64(0)) { bits, partition in
          let word = dice.narrowed(to: UInt64(partition.offset)).word(UInt64(node))
          return bits << 1 | (word < UInt64(share: partition.element.share) ? 1 : 0)
        }
      }
    }
    guard sides != before else { return false }
    for node in keys.indices {
      let old = before.isEmpty ? 0 : before[node]
      let new = sides.isEmpty ? 0 : sides[node]
      if old != new { record(.sideTaken, at: start, subject: node, value: new, slot: slot) }
    }
    return true
  }

  /// The nodes that can receive messages from a node without gossip.
  func audience(of node: Int) -> [Bool] {
    guard !sides.isEmpty else { return population.isOnline }
    return population.isOnline.indices.map { population.isOnline[$0] && sides[$0] == sides[node] }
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
