import Witan
import WitanDraw
import WitanSimulation

/// Searches for the strategy with which members within the fault bound do the most harm.
///
/// ```
/// random rules ──▶ candidates ──▶ trials ──▶ for each situation, the simplest
///                      ▲                     and the most harmful scenario
///                      └────── mutation ◀────────────┘
/// ```
///
/// It uses no named adversary. The same seed gives the same candidates, however many threads run
/// the trials of a generation, if the results are added in order.
package struct StrategySearch: Sendable {
  /// The kind of harm to maximise.
  package enum Goal: String, CaseIterable, Sendable {
    /// The longest time that a request waits, on a network without faults.
    case liveness
    /// The commits for a block that is then abandoned, on a network with faults.
    case safety
    /// The time for each request, while all members take their turns as leaders.
    case throughput
  }

  /// A scenario and its effects.
  package struct Result: Sendable {
    package let scenario: Scenario
    package let verdict: Violation?
    package var longestWait: Micros = 0
    /// Requests per second.
    package var throughput = 0.0
    package var abandonedCommits = 0
    package var situations: [UInt64] = []
    /// The kinds of message that correct replicas sent.
    package var sent: MessageKinds = []
    package var events: UInt64 = 0

    package init(_ scenario: Scenario, verdict: Violation?) {
      self.scenario = scenario
      self.verdict = verdict
    }

    /// Runs a scenario.
    package init(of scenario: Scenario) throws {
      let trial = try Trial(of: scenario) {
        [Impact($0, blocks: scenario.blocks)]
      }
      guard let impact = Impact(in: trial) else {
        preconditionFailure("a trial keeps its checkers")
      }
      self.scenario = scenario
      verdict = trial.verdict
      events = trial.events
      longestWait = impact.longestWait
      throughput = impact.throughput
      abandonedCommits = impact.abandonedCommits
      sent = impact.sent
      // Each kind of cluster has its own situations, or the most fragile kind would displace the
      // others.
      let cluster =
        UInt64(scenario.replicas) << 2 | (scenario.reserve > 0 ? 2 : 0)
        | (scenario.application == .deposits ? 1 : 0)
      situations = impact.situations.map { $0 ^ cluster }
    }

    /// The harm that it did.
    package func harm(_ goal: Goal) -> Double {
      switch goal {
      case .liveness: Double(longestWait.rawValue) / 1e6
      case .safety: Double(abandonedCommits)
      case .throughput: 1 / max(throughput, 1e-9)
      }
    }
  }

  /// The scenarios kept for a situation.
  private struct Niche {
    var simplest: Result
    var worst: Result
    /// The number of runs that reached it, or continued from it.
    var visits = 1
  }

  /// Scenarios that take about equally long to run.
  private struct Weight: Hashable {
    let machines: Int
    let viewTimeout: Micros
    /// The shortest interval at which a rule sends.
    let period: Micros?

    init(_ scenario: Scenario) {
      machines = scenario.machines
      viewTimeout = scenario.viewTimeout
      period = scenario.adversaries.compactMap { $0.tactic?.kinds == nil ? nil : $0.tactic?.period }
        .min()
    }
  }

  /// The number of candidates between two changes of the kept scenarios.
  package static let generation = 32

  package let arena: Arena
  /// The first violation, or else the most harmful scenario so far.
  package private(set) var worst: Result?
  package private(set) var runs: UInt64 = 0
  private var niches: [Niche] = []
  private var indexes: [UInt64: Int] = [:]
  private var efforts: [Weight: (runs: Double, events: Double)] = [:]
  /// The scenarios that run first: the given attack, and those that were just kept, each without
  /// one of its rules.
  private var urgent: [Scenario] = []
  private var draw: Draw

  package init(in arena: Arena, seed: UInt64) {
    self.arena = arena
    draw = Draw(seed: seed)
    if let attack = arena.cluster, !attack.adversaries.isEmpty { urgent = [attack] }
  }

  /// The number of distinct situations so far.
  package var situations: Int { niches.count }

  /// The next scenario to run. A flood takes a hundred times as long as other rules, so that
  /// candidates are passed over in proportion to the events of similar ones.
  package mutating func candidate() -> Scenario {
    if let scenario = urgent.popLast() { return scenario }
    let usual = 2 * (efforts.values.map { $0.events / $0.runs }.min() ?? 1)
    while true {
      let parent = niches.isEmpty || draw.chance(0.15) ? nil : parent()
      let scenario = parent.map { mutated($0) } ?? arena.scenario(&draw)
      // The given attack may combine present and former members.
      guard scenario.isWithinFaultBound else { continue }
      var events = efforts[Weight(scenario)].map { $0.events / $0.runs } ?? usual
      if let parent, Weight(parent.scenario) == Weight(scenario) { events = Double(parent.events) }
      if draw.chance(max(0.002, usual / max(1, events))) { return scenario }
    }
  }

  private mutating func mutated(_ parent: Result) -> Scenario {
    var scenario = parent.scenario
    // The victims of a rule only make sense in a cluster of the same size.
    let others = (0..<4).map { _ in niches[draw.integer(in: 0...niches.count - 1)].simplest }
    let other = (others.first { $0.scenario.machines == scenario.machines } ?? parent).scenario
    repeat {
      arena.mutate(&scenario, inWhichWereSent: parent.sent, borrowingFrom: other, &draw)
    } while draw.chance(0.3)
    return scenario
  }

  package mutating func add(_ result: Result) {
    runs += 1
    let effort = efforts[Weight(result.scenario)] ?? (0, 0)
    efforts[Weight(result.scenario)] = (effort.runs + 1, effort.events + Double(result.events + 1))
    let goal = arena.goal
    if worst?.verdict == nil,
      result.verdict != nil || result.harm(goal) > worst?.harm(goal) ?? -1
    {
      worst = result
    }
    var isNews = false
    for situation in result.situations {
      guard let position = indexes[situation] else {
        indexes[situation] = niches.count
        niches.append(Niche(simplest: result, worst: result))
        isNews = true
        continue
      }
      niches[position].visits += 1
      if result.size.rules < niches[position].simplest.size.rules {
        niches[position].visits = 1
        isNews = true
      }
      if result.size < niches[position].simplest.size { niches[position].simplest = result }
      if isWorse(result, than: niches[position].worst) { niches[position].worst = result }
    }
    let rules = result.scenario.adversaries
    for index in rules.indices where isNews && rules.count > 1 {
      urgent.append(result.scenario)
      urgent[urgent.count - 1].adversaries.remove(at: index)
    }
  }

  /// Small gains don't pay for more rules.
  private func isWorse(_ result: Result, than other: Result) -> Bool {
    let harm = result.harm(arena.goal)
    let known = other.harm(arena.goal)
    return result.size < other.size ? harm >= known : harm > known * 1.02
  }

  /// A scenario to continue from: usually that of a rare situation.
  private mutating func parent() -> Result {
    if let worst, draw.chance(0.1) { return worst }
    let some = (0..<12).map { _ in draw.integer(in: 0...niches.count - 1) }
    let rarest = some.min { niches[$0].visits < niches[$1].visits } ?? 0
    niches[rarest].visits += 1
    return draw.chance(0.75) ? niches[rarest].simplest : niches[rarest].worst
  }

  /// The simplest scenario that has the violation of a result, or else does nearly as much harm.
  package func shrunk(
    _ result: Result, budget: Int, by run: @escaping (Scenario) throws -> Result = Result.init(of:)
  ) throws -> Result {
    let kind = result.verdict?.kind
    let least = result.harm(arena.goal) * 0.99
    var shrinker = ScenarioShrinker(result.scenario, kind: kind ?? .liveness, budget: budget) {
      [arena] (candidate) -> Bool in
      guard kind != nil || arena.admits(candidate, insteadOf: result.scenario),
        let found = try? run(candidate)
      else { return false }
      return kind == nil ? found.harm(arena.goal) >= least : found.verdict?.kind == kind
    }
    shrinker.shrink()
    return shrinker.best == result.scenario ? result : try run(shrinker.best)
  }
}

extension StrategySearch.Result {
  /// Rules that act at intervals or at random count several times: what they cause is often luck,
  /// and disappears with the next mutation.
  fileprivate var size: (rules: Int, events: UInt64) {
    let unsteady = scenario.adversaries.count { $0.tactic?.period != nil || $0.trigger.chance < 1 }
    return (scenario.adversaries.count + 2 * unsteady, events)
  }
}
