import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// Adds random rules to the Byzantine replicas. In the strategies profile they usually replace
  /// the named adversary.
  mutating func drawStrategies(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .strategy)) else { return }
    let named = scenario.adversaries
    var rules: [AdversaryRole] = []
    for role in named {
      for _ in 0..<draw.integer(in: 1...4) {
        var rule = AdversaryRole(drawing: &draw, beside: role, in: scenario)
        if let period = rule.tactic?.period { limit(&rule, period: period) }
        rules.append(rule)
      }
    }
    if profile == .strategies {
      scenario.adversaries = named.filter { $0.adversary == Adversaries.twin || draw.chance(0.25) }
    }
    scenario.adversaries += rules
  }

  /// Floods cost thousands of times as much as other rules, so that they are short, and slower in
  /// large clusters.
  private func limit(_ rule: inout AdversaryRole, period: Micros) {
    let copies = UInt64(rule.machines.count * scenario.machines * scenario.machines)
    let least = Micros.milliseconds(isCustom ? 200 : copies / 8)
    rule.tactic = rule.tactic?.with(period: max(period, least))
    if period < .milliseconds(200), rule.trigger.until == nil {
      rule.trigger.until = rule.trigger.from + .seconds(2)
    }
  }

  mutating func drawCosts(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .costs)) else { return }
    scenario.costs = .measured
    if draw.chance(0.25) { scenario.cores = 1 }
  }

  /// Twins that weigh between f + 1 and 2f, on a network whose two sides both have a quorum.
  ///
  /// Rules and cuts make views fail on either side, so that the two decisions may be many views
  /// apart.
  mutating func drawFork(_ draw: inout Draw) {
    var sides: (twins: [Int], first: [Int], second: [Int])?
    for _ in 0..<64 where sides == nil {
      scenario.replicas = draw.integer(in: 4...13)
      let largest: UInt64 = draw.pick([1, 1, 2, 10, 1_000]) ?? 1
      scenario.weights =
        largest == 1 ? [] : (0..<scenario.replicas).map { _ in draw.integer(in: 1...largest) }
      sides = drawSides(&draw)
    }
    if sides == nil {
      scenario.replicas = 4
      scenario.weights = []
    }
    let (twins, first, second) = sides ?? ([0, 1], [2], [3])
    // The chance 0 leaves it to the partition which replicas each twin reaches.
    let role = AdversaryRole(
      Adversaries.twin, machines: NodeSet(twins), trigger: Trigger(chance: 0))
    scenario.adversaries = [role]
    let copies = twins.indices.map { scenario.replicas + $0 }
    let groups = [NodeSet(twins + first), NodeSet(copies + second)]
    scenario.faults = [Fault(.partition(groups), from: 0, until: .seconds(20))]
    scenario.blocks = 6
    scenario.operations = 1
    scenario.viewTimeout = .milliseconds(200)
    scenario.quality.latency = .uniform(low: 5_000, high: 15_000)
    if draw.chance(0.5) {
      scenario.checkpoint = 2
      scenario.window = 4
    }
    if draw.chance(0.5) {
      // One side prepares blocks in several views before it may decide one.
      let failing = Trigger(views: 0...View(draw.integer(in: 0...3)))
      let victims = draw.chance(0.5) ? NodeSet(first) : NodeSet(second)
      scenario.adversaries.append(
        AdversaryRole(.omit([.commit]), machines: role.machines, trigger: failing, victims: victims)
      )
    }
    for _ in 0..<draw.integer(in: 0...2) {
      var rule = AdversaryRole(drawing: &draw, beside: role, in: scenario)
      rule.trigger.until = rule.trigger.from + .seconds(1)
      if rule.tactic?.period == nil { scenario.adversaries.append(rule) }
    }
    scenario.seed = 1 + draw.choice(upTo: 999_999)
  }

  /// Random twins and two groups of correct members; nil unless each group is a quorum with them.
  private func drawSides(_ draw: inout Draw) -> (twins: [Int], first: [Int], second: [Int])? {
    let all = draw.shuffled(0..<scenario.replicas)
    func power(_ members: [Int]) -> UInt64 { members.reduce(0) { $0 + weight(of: $1) } }
    let quorum = Quorum(total: VotingPower(power(all)))
    let bound = quorum.faultBound.rawValue
    let twins = Array(all.prefix(draw.integer(in: all.count / 3...all.count * 2 / 3))).sorted()
    var first: [Int] = []
    var second: [Int] = []
    for member in all.dropFirst(twins.count) {
      if power(first) <= power(second) { first.append(member) } else { second.append(member) }
    }
    guard power(twins) > bound, power(twins) <= 2 * bound,
      [first, second].allSatisfy({ quorum.isReached(by: VotingPower(power(twins + $0))) })
    else { return nil }
    return (twins, first, second)
  }
}

extension Scenario {
  /// Replaces a quorum of equal members in an early epoch, and returns those that leave.
  mutating func replaceQuorum(_ draw: inout Draw) -> NodeSet {
    let leaving = Int(Quorum(total: VotingPower(UInt64(replicas))).threshold.rawValue)
    reserve = leaving
    checkpoint = draw.integer(in: 1...4)
    window = max(2, checkpoint * draw.integer(in: 2...4))
    epoch = checkpoint * draw.integer(in: 1...2)
    let seats = (leaving..<leaving + replicas).map { Fault.Effect.Seat($0, weight: 1) }
    faults.append(Fault(.reconfigure(seats), from: .milliseconds(draw.integer(in: 0...200))))
    return NodeSet(0..<leaving)
  }
}
