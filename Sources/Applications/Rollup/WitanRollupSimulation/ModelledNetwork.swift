import Witan
import WitanDraw

/// The links between a rollup's validators, with their partitions and losses.
struct ModelledNetwork: Sendable {
  private let scenario: RollupScenario
  private let dice: RunDice
  private(set) var mesh: Mesh
  /// The links between online validators on the same side of all partitions.
  private(set) var working: Mesh
  /// The deliveries and losses of the last message.
  private(set) var propagation: Propagation
  private var losses: RareEvents
  /// A bit for each partition and validator; empty without partitions.
  private var sides: [UInt64] = []
  private var lastRepair: (isOnline: [Bool], sides: [UInt64]) = ([], [])
  private var partCount = 1

  init(_ scenario: RollupScenario, isPrivate: [Bool], dice: RunDice, draw: Draw) {
    self.scenario = scenario
    self.dice = dice
    var sizes = scenario.mesh
    // Without gossip all nodes are neighbours.
    if !scenario.p2p {
      sizes.degree = 0
      sizes.low = 0
      sizes.high = 0
      sizes.lazy = 0
    }
    mesh = Mesh(
      count: scenario.validators, sizes: sizes, isPrivate: isPrivate,
      latency: scenario.latency, floor: scenario.latencyFloor.rawValue, draw: draw)
    working = mesh
    propagation = Propagation(count: scenario.validators)
    losses = RareEvents(probability: scenario.loss, draw: draw.split("loss"))
  }

  /// Applies the partitions of this time, and returns the validators that change sides.
  mutating func divide(at time: Micros) -> [(node: Int, side: UInt64)] {
    let present = scenario.partitions.enumerated().filter { $1.from <= time && time < $1.until }
    guard !present.isEmpty || !sides.isEmpty else { return [] }
    let next = (0..<scenario.validators).map { node in
      present.reduce(UInt64(0)) { bits, partition in
        let word = dice.dividing.narrowed(to: UInt64(partition.offset)).word(UInt64(node))
        return bits << 1 | (word < UInt64(share: partition.element.share) ? 1 : 0)
      }
    }
    let changed = next.indices.filter { next[$0] != side(of: $0) }
    sides = present.isEmpty ? [] : next
    return changed.map { ($0, next[$0]) }
  }

  private func side(of node: Int) -> UInt64 { sides.isEmpty ? 0 : sides[node] }

  /// Replaces the links that validators have lost, and returns the new ones.
  mutating func repair(among isOnline: [Bool]) -> [(node: Int, link: Mesh.Link)] {
    guard lastRepair != (isOnline, sides) else { return [] }
    lastRepair = (isOnline, sides)
    let links = mesh.repair(among: isOnline, sides: sides)
    working = mesh.among(isOnline, sides: sides)
    return links
  }

  /// The connected parts of the mesh, if their number has changed.
  mutating func changedParts(among isOnline: [Bool]) -> (count: Int, largest: Int)? {
    let parts = working.parts(isOnline)
    return exchange(&partCount, with: parts.count) == parts.count ? nil : parts
  }

  /// Sends a message by gossip, or else directly. It takes `tenths` of each link's latency.
  mutating func spread(
    from node: Int, to some: [Mesh.Link]?, among isOnline: [Bool], tenths: UInt32
  ) {
    guard !scenario.p2p else {
      return propagation.spread(
        from: node, to: some, over: working, tenths: tenths, losing: &losses)
    }
    let pairs = dice.making.narrowed(to: .max)
    let latency = scenario.latency
    let floor = scenario.latencyFloor.rawValue
    let receivers = isOnline.indices.map { isOnline[$0] && side(of: $0) == side(of: node) }
    propagation.send(from: node, to: receivers, losing: &losses) { other in
      let word = pairs.narrowed(to: UInt64(min(node, other))).word(UInt64(max(node, other)))
      let span = max(floor, latency.sample(word), 1)
      return UInt32(clamping: span / 10 * UInt64(tenths))
    }
  }
}
