import Witan
import WitanDraw
import WitanSimulation

/// All ways in which a cluster with twins can go through a few rounds: the choice of the twins, and
/// in each round the partition of the machines into one or two groups (*Twins*, OPODIS '20). Both
/// twins run the shipped replica; the partitions make them equivocate.
///
/// A round is a span of time, long enough to replace a leader and open the next view. After the
/// last round the network is whole, and all requests must be executed.
///
/// The partitions are enumerated; their exact times are drawn, seeded by the index. The effect of a
/// cut depends on the phase of the agreement that it interrupts: if every cut came at the same
/// instant, either all or no replicas would have decided. So a round begins up to one agreement
/// later than its span, and for one message delay only one side is cut off.
///
/// Omitted without loss:
///
/// * Rounds with three or more groups. A third group is isolated, like a group without a quorum in
///   another round.
/// * The leader of a round. Leaders follow from views, and views from the previous rounds.
/// * Scenarios that only swap two twins, which run the same code with the same key.
package struct TwinsSpace: Sendable {
  package let replicas: Int
  package let rounds: Int
  package let twins: Int
  /// The possible choices of twins.
  private let identities: [[Int]]
  /// The number of partitions in a round: the first machine is on one side, each other on either.
  private let placements: UInt64
  /// The number of indices, including scenarios that only swap twins.
  package let indexCount: UInt64
  private let stride: UInt64

  static let round = Micros.milliseconds(600)
  static let delay = Micros.milliseconds(10)
  /// The message delays between two requests of a client: request, three phases and reply.
  private static let delaysPerAgreement: UInt64 = 5
  /// The largest supported number of indices.
  private static let limit: UInt64 = 1 << 48

  /// Creates the space; nil if it is empty or too large to count.
  package init?(replicas: Int, rounds: Int, twins: Int = 1) {
    guard replicas > 0, rounds > 0, twins > 0, twins <= replicas, replicas + twins <= 48 else {
      return nil
    }
    self.replicas = replicas
    self.rounds = rounds
    self.twins = twins
    identities = Self.subsets(of: replicas, size: twins)
    placements = 1 << UInt64(replicas + twins - 1)
    var indexCount = UInt64(identities.count)
    for _ in 0..<rounds {
      let (product, isTooLarge) = indexCount.multipliedReportingOverflow(by: placements)
      guard !isTooLarge, product <= Self.limit else { return nil }
      indexCount = product
    }
    self.indexCount = indexCount
    stride = Self.stride(through: indexCount)
  }

  /// The number of distinct scenarios.
  ///
  /// By Burnside's lemma it is the mean, over all ways to swap twins, of the number of scenarios
  /// that stay the same. Those have both machines of each swapped pair on one side; if all replicas
  /// are swapped, also those with the pairs on different sides, since that only exchanges the
  /// sides.
  package var count: UInt64 {
    let exchanges: UInt64 = 1 << UInt64(twins)
    var sum: UInt64 = 0
    for exchange in 0..<exchanges {
      var same = placements >> UInt64(exchange.nonzeroBitCount)
      if exchange.nonzeroBitCount == replicas { same += 1 << UInt64(twins - 1) }
      sum += (0..<rounds).reduce(1) { product, _ in product * same }
    }
    return sum / exchanges * UInt64(identities.count)
  }

  /// The scenario at an index; nil if it equals that of another index with twins swapped.
  ///
  /// Consecutive indices give dissimilar scenarios, so that the first few are a sample of all.
  package func scenario(at index: UInt64) -> Scenario? {
    var number = indexCount.dividingFullWidth((index % indexCount).multipliedFullWidth(by: stride))
      .remainder
    var draw = Draw(seed: number)
    let names = identities[Int(number % UInt64(identities.count))]
    number /= UInt64(identities.count)
    var ways: [UInt64] = []
    for _ in 0..<rounds {
      ways.append(number % placements)
      number /= placements
    }
    for exchange in 1..<UInt64(1) << UInt64(twins) {
      let other = ways.map { exchanged($0, exchange, of: names) }
      if other.lexicographicallyPrecedes(ways) { return nil }
    }
    return scenario(names, ways, &draw)
  }

  private func scenario(_ names: [Int], _ ways: [UInt64], _ draw: inout Draw) -> Scenario {
    var scenario = Scenario()
    scenario.replicas = replicas
    scenario.quality.latency = .fixed(Self.delay.rawValue)
    scenario.viewTimeout = .milliseconds(100)
    scenario.checkpoint = 4
    scenario.window = 8
    scenario.operations = 1
    // More than can be decided, so that requests are pending in every round.
    scenario.blocks = 1_000
    scenario.limit = Self.round * UInt64(rounds) + Self.delay * Self.delaysPerAgreement
    // The twins talk to all machines: the partitions separate them.
    scenario.adversaries = [
      AdversaryRole(Adversaries.twin, machines: NodeSet(names), trigger: Trigger(chance: 0))
    ]
    // Offset the twins' clocks so that the two copies propose different blocks of the same
    // requests.
    let seconds = NodeSet(replicas..<replicas + twins)
    scenario.faults.append(Fault(.step(seconds, micros: 1_000), from: 0))
    // In half delays: while a message is on its way, or just after one arrived.
    let begins = ways.indices.map { index in
      Self.round * UInt64(index) + Self.delay / 2
        * draw.integer(in: 0...2 * Self.delaysPerAgreement)
    }
    for (index, way) in ways.enumerated() {
      let isSideZeroFirst = draw.chance(0.5)
      guard way != 0 else { continue }
      let ends = index + 1 < rounds ? begins[index + 1] : scenario.limit
      let sides = (0...1).map { side in
        NodeSet((0..<replicas + twins).filter { (way << 1) >> UInt64($0) & 1 == side })
      }
      // An unchanged partition continues without a one-way cut.
      guard index == 0 || way != ways[index - 1] else {
        scenario.faults.append(Fault(.partition(sides), from: begins[index], until: ends))
        continue
      }
      let (deaf, heard) = isSideZeroFirst ? (sides[0], sides[1]) : (sides[1], sides[0])
      let whole = begins[index] + Self.delay
      scenario.faults.append(
        Fault(.cut(from: heard, to: deaf), from: begins[index], until: whole))
      scenario.faults.append(Fault(.partition(sides), from: whole, until: ends))
    }
    return scenario
  }

  /// The same partition with some twins swapped, selected by the bits of `exchange`. The lowest bit
  /// of a partition is the side of the second machine; the first is on side 0.
  private func exchanged(_ way: UInt64, _ exchange: UInt64, of names: [Int]) -> UInt64 {
    var sides = way << 1
    for (index, name) in names.enumerated() where exchange >> UInt64(index) & 1 == 1 {
      let first = UInt64(name)
      let second = UInt64(replicas + index)
      guard sides >> first & 1 != sides >> second & 1 else { continue }
      sides ^= 1 << first | 1 << second
    }
    if sides & 1 == 1 { sides ^= (placements << 1) - 1 }
    return sides >> 1
  }

  private static func subsets(of count: Int, size: Int) -> [[Int]] {
    guard size > 0 else { return [[]] }
    return (0..<count).flatMap { last in
      subsets(of: last, size: size - 1).map { $0 + [last] }
    }
  }

  /// A stride coprime to the count, near the golden section, which spreads consecutive indices
  /// well.
  private static func stride(through count: UInt64) -> UInt64 {
    var step = count / 1_000 * 618 + count % 1_000 * 618 / 1_000 | 1
    func divisor(_ a: UInt64, _ b: UInt64) -> UInt64 { b == 0 ? a : divisor(b, a % b) }
    while divisor(count, step) != 1 { step += 2 }
    return step
  }
}
