import Witan
import WitanDraw
import WitanSimulation

/// Adversaries up to the fault bound, with a fifth of all messages lost, a fifth duplicated, and a
/// temporary partition.
struct ToleranceCase: Hashable, Sendable {
  /// The voting powers.
  let weights: [UInt64]
  /// The adversaries, assigned in turn.
  let adversaries: [String]

  /// Small networks, two of them with different voting powers.
  static let networks: [[UInt64]] =
    [7, 10, 4, 5, 6, 8, 9].map { Array(repeating: 1, count: $0) }
    + [[2, 2, 1, 1, 1], [5, 4, 3, 2, 1, 1]]

  /// All cases: every adversary alone on every network, and every pair where two are tolerated. The
  /// sample comes first.
  static let all: [ToleranceCase] = {
    let rest = networks.flatMap { weights in
      names.map { ToleranceCase(weights: weights, adversaries: [$0]) }
        + (isRoomy(weights) ? pairs.map { ToleranceCase(weights: weights, adversaries: $0) } : [])
    }
    let first = Set(sample)
    return sample + rest.filter { !first.contains($0) }
  }()

  /// Every adversary once alone and once in a pair.
  static let sample: [ToleranceCase] = {
    let roomy = networks.filter(isRoomy)
    let alone = names.enumerated().map { index, name in
      ToleranceCase(weights: networks[index % networks.count], adversaries: [name])
    }
    let paired = (0..<(names.count + 1) / 2).map { index in
      ToleranceCase(
        weights: roomy[index % roomy.count],
        adversaries: [names[index], names[(index + names.count / 2) % names.count]])
    }
    return alone + paired
  }()

  private static let names = Adversaries.all.map(\.name)
  private static let pairs = names.indices.flatMap { first in
    names[(first + 1)...].map { [names[first], $0] }
  }

  private static func isRoomy(_ weights: [UInt64]) -> Bool {
    // The lightest members decide how many are tolerated.
    let (lightest, bound) = (weights.sorted().prefix(2).reduce(0, +), faultBound(weights))
    return lightest <= bound
  }

  private static func faultBound(_ weights: [UInt64]) -> UInt64 {
    Quorum(total: VotingPower(weights.reduce(0, +))).faultBound.rawValue
  }

  // MARK: As a scenario

  /// The scenario. The seed determines the faulty replicas and the partition.
  func scenario(seed: UInt64) -> Scenario {
    var draw = Draw(seed: seed).split("hardship")
    var scenario = Scenario()
    scenario.replicas = weights.count
    if Set(weights).count > 1 { scenario.weights = weights }
    scenario.clients = 2
    scenario.blocks = 10
    scenario.quality = LinkQuality(
      latency: .uniform(low: 5_000, high: 30_000), loss: 0.2, duplicate: 0.2)
    scenario.checkpoint = 4
    scenario.window = 8
    scenario.batch = 4
    scenario.viewTimeout = .seconds(1)
    scenario.limit = .seconds(600)
    scenario.seed = draw.next()
    let attackers = attackers(&draw)
    for (index, name) in adversaries.enumerated() {
      let machines = stride(from: index, to: attackers.count, by: adversaries.count).map {
        attackers[$0]
      }
      var role = AdversaryRole(name, machines: NodeSet(machines))
      // An endless flood costs thousands of times as much; a quarter of the bursts is enough.
      if name == "flooding-peer" { role.trigger = Trigger(until: .seconds(3), chance: 0.25) }
      scenario.adversaries.append(role)
    }
    let machines = draw.shuffled(0..<scenario.machines)
    let side = draw.integer(in: 1...machines.count - 1)
    scenario.faults = [
      Fault(
        .partition([NodeSet(machines[..<side]), NodeSet(machines[side...])]),
        from: .milliseconds(300), until: .seconds(2))
    ]
    return scenario
  }

  /// Random machines up to the fault bound, at least one for each adversary.
  private func attackers(_ draw: inout Draw) -> [Int] {
    let bound = Self.faultBound(weights)
    while true {
      var (attackers, power): ([Int], UInt64) = ([], 0)
      for machine in draw.shuffled(weights.indices) where power + weights[machine] <= bound {
        power += weights[machine]
        attackers.append(machine)
      }
      if attackers.count >= adversaries.count { return attackers }
    }
  }
}

extension ToleranceCase: CustomStringConvertible {
  var description: String {
    let network =
      Set(weights).count > 1
      ? "votes of \(weights.map(String.init).joined(separator: ","))" : "\(weights.count) replicas"
    return "\(adversaries.joined(separator: " and ")) among \(network)"
  }
}
