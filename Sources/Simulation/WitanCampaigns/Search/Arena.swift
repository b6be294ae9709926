import Witan
import WitanDraw
import WitanSimulation

/// The scenarios that a search may try: clusters, and rules for a coalition at the fault bound.
package struct Arena: Sendable {
  package let goal: StrategySearch.Goal
  /// The number of replicas; nil is seven, or four with or without deposits or new members.
  package var replicas: Int?
  /// The cluster to attack, with its faults; nil if clusters are drawn. Its adversaries are the
  /// first attack that is tried.
  package var cluster: Scenario?
  /// The costs of drawn clusters.
  package var costs = Costs.measured

  /// An attack with more rules is hard to understand and slow to run.
  private static let ruleLimit = 6

  package init(_ goal: StrategySearch.Goal) { self.goal = goal }

  /// Whether all scenarios have the same cluster. Throughputs can only be compared then.
  private var isFixed: Bool { cluster != nil || goal == .throughput }

  /// A random cluster with a few random rules.
  func scenario(_ draw: inout Draw) -> Scenario {
    var scenario = cluster ?? drawCluster(&draw)
    scenario.story = []
    scenario.adversaries = []
    var first = AdversaryRole(.censor, machines: Self.coalition(in: scenario, &draw))
    if !isFixed, replicas == nil, scenario.replicas == 4, scenario.application == .store,
      scenario.weights.isEmpty, draw.chance(0.2)
    {
      first.machines = scenario.replaceQuorum(&draw)
      first.trigger.phase = .retired
      scenario.blocks = 20
    }
    for _ in 0..<draw.integer(in: 1...4) {
      scenario.adversaries.append(AdversaryRole(drawing: &draw, beside: first, in: scenario))
    }
    if goal == .safety, cluster == nil { drawFaults(of: &scenario, &draw) }
    Self.slowFloods(in: &scenario)
    return scenario
  }

  /// With more than seven replicas, a single run with a fast flood would take minutes.
  private static func slowFloods(in scenario: inout Scenario) {
    guard scenario.replicas > 7 else { return }
    let least = Micros.milliseconds(UInt64(scenario.replicas * scenario.replicas))
    for (index, rule) in scenario.adversaries.enumerated() {
      guard let period = rule.tactic?.period, period < least else { continue }
      scenario.adversaries[index].tactic = rule.tactic?.with(period: least)
    }
  }

  private func drawCluster(_ draw: inout Draw) -> Scenario {
    var scenario = Scenario()
    scenario.costs = costs
    scenario.replicas = replicas ?? (goal != .throughput && draw.chance(0.5) ? 7 : 4)
    guard goal != .throughput else {
      // A turn has about 40 blocks.
      scenario.viewTimeout = .milliseconds(500)
      scenario.checkpoint = 4
      scenario.window = 8
      scenario.blocks = 40 * UInt64(scenario.replicas)
      scenario.limit = .seconds(3_600)
      return scenario
    }
    // Most runs are short, and those of four replicas try what doesn't depend on their number.
    scenario.blocks = scenario.replicas > 4 && draw.chance(0.8) ? 3 : 12
    // Delays for a given number of replicas are those with the default view timeout.
    if goal == .safety || replicas == nil { scenario.viewTimeout = .milliseconds(300) }
    if draw.chance(0.3) {
      scenario.checkpoint = 4
      scenario.window = 8
    }
    if draw.chance(0.3) { scenario.clients = 2 }
    if draw.chance(0.3) { scenario.quality.latency = .uniform(low: 10_000, high: 30_000) }
    if replicas == nil, scenario.replicas == 4, draw.chance(0.3) {
      scenario.application = .deposits
    }
    if replicas == nil, draw.chance(0.3) { scenario.drawStakes(&draw) }
    if goal == .liveness, draw.chance(0.2) {
      // The load lasts until f + 2 leaders had their turns, which count only the time with work.
      let turns = UInt64((scenario.replicas - 1) / 3 + 2)
      scenario.clients = 2
      scenario.sustain = scenario.viewTimeout * 8 * turns
    }
    return scenario
  }

  /// As many members as the fault bound allows in each membership; usually successive leaders.
  private static func coalition(in scenario: Scenario, _ draw: inout Draw) -> NodeSet {
    let all = Array(0..<scenario.replicas)
    let first = draw.chance(0.3) ? draw.integer(in: 0...all.count - 1) : 0
    var probe = scenario
    probe.adversaries = [AdversaryRole(.censor, machines: [])]
    for member in draw.chance(0.2) ? draw.shuffled(all) : Array(all[first...] + all[..<first]) {
      probe.adversaries[0].machines.insert(member)
      if !probe.isWithinFaultBound { probe.adversaries[0].machines.remove(member) }
    }
    return probe.adversaries[0].machines
  }

  /// Whether any member may be faulty.
  package var hasRoomForFaults: Bool {
    var draw = Draw(seed: 1)
    return !Self.coalition(in: cluster ?? drawCluster(&draw), &draw).isEmpty
  }

  /// Replaces the faults of links and machines. All of them end.
  private func drawFaults(of scenario: inout Scenario, _ draw: inout Draw) {
    var draft = ScenarioDraft(ScenarioSpace(profile: .viewchange), Catalogue(), &draw)
    draft.scenario = scenario
    draft.scenario.faults = []
    draft.drawFaults(&draw)
    scenario.faults =
      scenario.faults.filter { $0.effect.seats != nil }
      + draft.scenario.faults.filter { $0.effect.seats == nil }
  }

  /// Adds, removes, moves or changes a rule, or takes one from another scenario.
  func mutate(
    _ scenario: inout Scenario, inWhichWereSent sent: MessageKinds = [],
    borrowingFrom other: Scenario, _ draw: inout Draw
  ) {
    let index = draw.integer(in: 0...scenario.adversaries.count - 1)
    let position = draw.integer(in: 0...scenario.adversaries.count)
    var rule = scenario.adversaries[index]
    rule.machines = NodeSet(scenario.adversaries.flatMap(\.machines))
    switch draw.integer(in: 0...(goal == .safety && cluster == nil ? 15 : 13)) {
    case 0...3:
      rule = AdversaryRole(drawing: &draw, beside: rule, in: scenario, against: sent)
      scenario.adversaries.insert(rule, at: position)
    case 4...7:
      guard var borrowed = draw.pick(other.adversaries),
        borrowed.isOfFormerMembers == rule.isOfFormerMembers
      else { return }
      borrowed.machines = rule.machines
      if other.machines != scenario.machines { borrowed.victims = nil }
      scenario.adversaries.insert(borrowed, at: position)
    case 8...10:
      rule = scenario.adversaries[index]
      rule.mutate(&draw, in: scenario, against: sent)
      scenario.adversaries[index] = rule
    case 11:
      if scenario.adversaries.count > 1 { scenario.adversaries.remove(at: index) }
    case 12:
      if draw.chance(0.5), let one = draw.pick(Array(rule.machines)) { rule.machines = [one] }
      scenario.adversaries[index] = rule
    case 13: scenario.seed = draw.integer(in: 1...999)
    default: drawFaults(of: &scenario, &draw)
    }
    if scenario.adversaries.count > Self.ruleLimit {
      scenario.adversaries.remove(at: draw.integer(in: 0...Self.ruleLimit))
    }
    Self.slowFloods(in: &scenario)
  }

  /// Whether the harm in a simpler scenario can be compared with that in another.
  func admits(_ simpler: Scenario, insteadOf scenario: Scenario) -> Bool {
    var same = simpler
    same.adversaries = scenario.adversaries
    same.seed = scenario.seed
    return same == scenario
      || !isFixed && simpler.replicas == scenario.replicas && simpler.costs == scenario.costs
  }
}
