import Witan
import WitanDraw
import WitanSimulation

extension Scenario {
  /// Draws a random scenario. The smallest choices give the simplest one: four replicas without
  /// faults.
  ///
  /// Progress can always be judged in the end: the replicas that are Byzantine, crash for good or
  /// have damaged disks stay within the fault bound in every epoch, and all other faults end. Only
  /// the profiles canary and forks exceed the bound.
  ///
  /// If the catalogue has your own applications, the scenario runs one of them. It is then shorter,
  /// has at most 13 replicas and frequent checkpoints, and no floods or changes of members.
  public init(drawing draw: inout Draw, profile: Profile = .default, in catalogue: Catalogue) {
    self.init(drawing: &draw, from: ScenarioSpace(profile: profile), in: catalogue)
  }

  init(drawing draw: inout Draw, from space: ScenarioSpace, in catalogue: Catalogue) {
    let isThinned = space.profile == .default && catalogue.applications.allSatisfy(\.isBuiltIn)
    self.init(space, catalogue, &draw)
    while isThinned, draw.chance(1 - retention) { self = Scenario(space, catalogue, &draw) }
  }

  private init(_ space: ScenarioSpace, _ catalogue: Catalogue, _ draw: inout Draw) {
    let profile = space.profile
    var draft = ScenarioDraft(space, catalogue, &draw)
    guard !profile.choosesClusters else {
      if profile == .forks {
        draft.drawFork(&draw)
        draft.drawCosts(&draw)
      } else {
        draft.drawConsortium(&draw)
      }
      self = draft.scenario
      return
    }
    draft.drawCluster(&draw)
    draft.drawNetwork(&draw)
    draft.drawFaultyReplicas(&draw)
    draft.drawFaults(&draw)
    draft.scenario.seed = 1 + draw.choice(upTo: 999_999)
    draft.drawApplication(&draw)
    draft.drawSustainedLoad(&draw)
    draft.drawValidationTimes(&draw)
    draft.drawMemory(&draw)
    draft.drawCustomAdversaries(&draw)
    draft.drawBlocks(&draw)
    draft.drawStart(&draw)
    draft.drawStrategies(&draw)
    draft.drawStraggler(&draw)
    draft.drawRivalLocks(&draw)
    draft.drawCosts(&draw)
    draft.drawClients(&draw)
    draft.drawState(&draw)
    if draw.chance(profile.share(of: .certificationDelay)) {
      draft.scenario.certificationDelay = .milliseconds(draw.pick([0, 50, 5]) ?? 0)
    }
    draft.drawOperations(&draw)
    if draw.chance(profile.share(of: .endorsedRequests)), !draft.isCustom,
      draft.scenario.application.isStore
    {
      draft.scenario.solver = .simulated
      draft.attackClaims(&draw)
    }
    draft.drawIsolation(&draw)
    draft.drawEpisodes(&draw)
    draft.drawWorkTimes(&draw)
    draft.drawOrigin(&draw)
    draft.drawAbsence(&draw)
    draft.drawLargeValues(&draw)
    draft.drawBudget(&draw)
    draft.drawThresholds(&draw)
    draft.drawFloods(&draw)
    draft.drawFollowers(&draw)
    draft.drawLength(&draw)
    draft.drawLinks(&draw)
    self = draft.scenario
  }
}

/// A scenario while it is drawn.
struct ScenarioDraft {
  let space: ScenarioSpace
  var profile: Profile { space.profile }
  let catalogue: Catalogue
  /// Whether the application is a user's own.
  let isCustom: Bool
  var scenario = Scenario()
  private(set) var features: Set<Feature> = []
  /// The unreliable replicas, from which no progress is expected. They stay within the fault bound.
  private(set) var unreliable: [Int] = []
  /// Those of them that crash for good, and those with damaged disks.
  private(set) var dying: [Int] = []
  private(set) var damaged: [Int] = []
  /// The light members, if they are a majority of the seats within the fault bound.
  private var light: [Int] = []

  init(_ space: ScenarioSpace, _ catalogue: Catalogue, _ draw: inout Draw) {
    self.space = space
    self.catalogue = catalogue
    isCustom = catalogue.applications.contains { !$0.isBuiltIn }
    draw.beginSpan("features")
    for feature in Feature.drawnFirst where draw.chance(profile.share(of: feature)) {
      features.insert(feature)
    }
    draw.endSpan()
    if space.faulty != nil { features.subtract([.weights, .adversary]) }
    // The episode of rival locks has to know the first leaders.
    if has(.rivalLocks) { features.remove(.weights) }
    guard isCustom else { return }
    // Only the store has an operation that changes the members.
    features.subtract([.reconfiguration, .realSignatures, .rivalLocks])
    features.insert(.smallWindow)
    scenario.blocks = 8
  }

  func has(_ feature: Feature) -> Bool { features.contains(feature) }

  /// The median latency.
  var latency: Micros { Micros(scenario.quality.latency.sample(1 << 63)) }

  var hasFloods: Bool { scenario.has(adversary: Adversaries.flooder) }

  // MARK: The cluster

  mutating func drawCluster(_ draw: inout Draw) {
    draw.beginSpan("cluster")
    defer { draw.endSpan() }
    // A scenario with 31 replicas costs 60 times as much as one with 4, and rarely finds more.
    if has(.manyReplicas) {
      switch draw.integer(in: 0...(isCustom || profile == .strategies ? 13 : 19)) {
      case 0...11: scenario.replicas = draw.integer(in: 5...7)
      case 12...17: scenario.replicas = draw.integer(in: 8...13)
      default: scenario.replicas = draw.integer(in: 14...31)
      }
    }
    // With seven members, more correct ones can hold the older of two rival locks than the later one.
    if has(.rivalLocks), draw.chance(0.9) { scenario.replicas = 7 }
    scenario.replicas = space.replicas ?? max(scenario.replicas, 3 * (space.faulty ?? 0) + 1)
    if has(.weights) { drawWeights(&draw) }
    if has(.manyClients) {
      scenario.clients = draw.integer(in: 2...(profile == .overload ? 32 : 5))
    }
    // From less than the shortest answer to long enough for a view change.
    if has(.impatientClients) {
      scenario.clientTimeout = .milliseconds(50 * draw.integer(in: 1...40))
    }
    if profile == .overload { scenario.operations = draw.integer(in: 4...64) }
    let hasEpochs = has(.epochs) || has(.reconfiguration)
    if has(.smallWindow) || hasEpochs {
      scenario.checkpoint = draw.integer(in: 1...(isCustom ? 4 : 8))
      scenario.window = max(2, scenario.checkpoint * draw.integer(in: 2...4))
    }
    if hasEpochs { scenario.epoch = scenario.checkpoint * draw.integer(in: 1...4) }
    if has(.reconfiguration) { scenario.reserve = draw.integer(in: 0...2) }
    if has(.smallBatch) { scenario.batch = draw.integer(in: 1...4) }
    if has(.shortViewTimeout) {
      scenario.viewTimeout = .milliseconds(50 * draw.integer(in: 2...20))
    }
    if has(.slowSyncs) { scenario.sync = .milliseconds(draw.integer(in: 1...20)) }
    if has(.realSignatures) { scenario.signatures = .real }
  }

  private mutating func drawWeights(_ draw: inout Draw) {
    if scenario.replicas <= Self.turnLimit, draw.chance(0.25) { return drawLightMajority(&draw) }
    if draw.chance(0.5) { return scenario.drawStakes(&draw) }
    let largest: UInt64 = [2, 10, 1_000, 1_000_000][draw.integer(in: 0...3)]
    scenario.weights = (0..<scenario.replicas).map { _ in draw.integer(in: 1...largest) }
  }

  /// With more replicas it takes too long until all have led or been replaced.
  private static let turnLimit = 13

  /// A few heavy members and many light ones, which hold most seats and may all be faulty.
  private mutating func drawLightMajority(_ draw: inout Draw) {
    let count = scenario.replicas
    let heavy = draw.integer(in: 1...max(1, count / 4))
    let least = (2 * (count - heavy) + heavy) / heavy
    let weight = UInt64(least + draw.integer(in: 0...2))
    let order = draw.chance(0.5) ? draw.shuffled(0..<count) : Array(0..<count)
    light = Array(order.dropLast(heavy))
    scenario.weights = (0..<count).map { light.contains($0) ? 1 : weight }
  }

  /// The time to validate a request or block: often longer than agreement takes, but never enough
  /// to exhaust the view timeout alone.
  mutating func drawValidationTimes(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .slowVerdicts)) else { return }
    let longest = min(scenario.viewTimeout / 2, .milliseconds(10 * draw.integer(in: 1...20)))
    scenario.validationTime = .uniform(low: 0, high: longest.rawValue)
  }

  /// Short-lived requests, and room for few sessions. The run lasts until a session was evicted,
  /// unless that takes too long. Half of the adversaries exploit evicted sessions.
  mutating func drawMemory(_ draw: inout Draw) {
    let isFloodedForEver = scenario.adversaries.contains {
      $0.adversary == Adversaries.flooder && $0.trigger.until == nil
    }
    guard draw.chance(profile.share(of: .shortMemory)), !isFloodedForEver, scenario.solver == .none,
      scenario.window < 64, scenario.clients <= 5
    else { return }
    // The first client never pauses.
    scenario.clients = max(2, scenario.clients)
    // A request is valid for at least half of the horizon. It may be overtaken by two requests of
    // each other client; with a shorter horizon all clients could expire each other's requests for
    // ever.
    let least = max(scenario.window, 8 * UInt64(scenario.clients))
    scenario.horizon = least * draw.integer(in: 1...2)
    if scenario.horizon < 60 {
      scenario.blocks = max(scenario.blocks, min(64, 2 * scenario.horizon))
    }
    scenario.sessions = draw.integer(in: 1...3)
    guard profile.adversaries.contains(Adversaries.replayer),
      [.store, .mixed].contains(scenario.application),
      scenario.twins.isEmpty
    else { return }
    for index in scenario.adversaries.indices where draw.chance(0.5) {
      guard scenario.adversaries[index].adversary != Adversaries.formerMember else { continue }
      scenario.adversaries[index].adversary = Adversaries.replayer
    }
  }

  /// Times for the work that a node does on other threads.
  mutating func drawWorkTimes(_ draw: inout Draw) {
    // These adversaries attack with the time that their requests take.
    if [Adversaries.slowBlocks, Adversaries.requestCopier].contains(where: scenario.has(adversary:))
    {
      let most = max(1, scenario.viewTimeout.rawValue / 1_000)
      scenario.unitTimes = (0..<draw.integer(in: 1...3)).map { _ in
        Micros(draw.integer(in: most / 4...most))
      }
      // A full block then takes at most a view timeout. With the default budget it would take twenty,
      // and simulating the flood that arrives meanwhile would take minutes.
      if scenario.application.isStore { scenario.budget = 500 }
    }
    guard draw.chance(profile.share(of: .slowWork)) else { return }
    func time(upTo most: Micros) -> Distribution {
      .uniform(low: 0, high: min(most, .milliseconds(draw.pick([2, 20, 200]) ?? 2)).rawValue)
    }
    scenario.executionTime = time(upTo: scenario.viewTimeout / 8)
    scenario.saveTime = time(upTo: .seconds(1))
    scenario.queryTime = time(upTo: .seconds(1))
    if scenario.solver != .none || isCustom {
      // The simulator cuts this off at each claim's time limit.
      let longest = Micros.milliseconds(draw.pick([2, 20, 200, 2_000, 30_000]) ?? 2)
      scenario.solverTime = .uniform(low: 0, high: longest.rawValue)
      scenario.solverSlowness = (0..<draw.integer(in: 1...3)).map { _ in draw.integer(in: 1...4) }
      if scenario.solver != .none, draw.chance(0.5) { scenario.cores = 2 }
    }
  }

  /// Numbers just below a power of two, so that the run crosses it.
  mutating func drawOrigin(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .oldNetwork)), scenario.application.isStore
    else { return }
    func below(_ bits: [UInt64], by most: UInt64) -> UInt64 {
      draw.chance(0.7) ? 1 << (draw.pick(bits) ?? 32) - draw.integer(in: 1...most) : 0
    }
    scenario.origin.height = below([16, 31, 32, 53], by: 16)
    scenario.origin.view = has(.rivalLocks) ? 0 : below([16, 31, 32], by: 3)
    scenario.origin.time = .milliseconds(below([22, 31, 32, 38], by: 2_000))
  }

  // MARK: The network

  mutating func drawLinks(_ draw: inout Draw) {
    if draw.chance(profile.share(of: .streams)), scenario.allowsStreams {
      scenario.links = .streams
    }
  }

  mutating func drawNetwork(_ draw: inout Draw) {
    draw.beginSpan("network")
    defer { draw.endSpan() }
    let typical: UInt64 = [20_000, 1_000, 5_000, 50_000][draw.integer(in: 0...3)]
    scenario.quality.latency = has(.jitter) ? jitter(typical, &draw) : .fixed(typical)
    func share(_ feature: Feature, _ most: Int, _ draw: inout Draw) -> Double {
      has(feature) ? Double(draw.integer(in: 1...most)) / 100 : 0
    }
    scenario.quality.loss = share(.loss, 25, &draw)
    if let loss = space.loss {
      let point =
        loss.lowerBound + (loss.upperBound - loss.lowerBound) * Double(draw.integer(in: 0...20))
        / 20
      scenario.quality.loss = min(
        max((point * 1_000).rounded() / 1_000, loss.lowerBound), loss.upperBound)
    }
    scenario.quality.duplicate = share(.duplicates, 30, &draw)
    scenario.quality.reorder = share(.reordering, 30, &draw)
    scenario.quality.corrupt = share(.corruption, 5, &draw)
    if has(.bandwidth) { scenario.bandwidth = draw.integer(in: 1...16) << 20 }
    if has(.lateSynchrony) {
      scenario.stabilisation = .milliseconds(draw.integer(in: 1...5_000))
      scenario.bound = .milliseconds(draw.integer(in: 10...500))
    }
  }

  private func jitter(_ typical: UInt64, _ draw: inout Draw) -> Distribution {
    switch draw.integer(in: 0...3) {
    case 0: .uniform(low: typical / 5, high: typical * 2)
    case 1: .normal(mean: typical, deviation: typical / 2)
    case 2: .exponential(mean: typical)
    default: .lognormal(median: typical, sigma: 0.8)
    }
  }

  // MARK: Weighing

  func weight(of machine: Int) -> UInt64 {
    scenario.weights.indices.contains(machine) ? scenario.weights[machine] : 1
  }

  func bound(among machines: [Int]) -> UInt64 {
    let total = machines.reduce(UInt64(0)) { $0 + weight(of: $1) }
    return Quorum(total: VotingPower(total)).faultBound.rawValue
  }

  // MARK: Unreliable replicas

  mutating func drawFaultyReplicas(_ draw: inout Draw) {
    draw.beginSpan("attackers")
    defer { draw.endSpan() }
    if let faulty = space.faulty, faulty > 0 {
      unreliable = Array(orderOfSuspicion(Array(0..<scenario.replicas), &draw).prefix(faulty))
      return cast(unreliable, &draw)
    }
    guard has(.adversary) || has(.death) || has(.flip) else { return }
    let all = Array(0..<scenario.replicas)
    let bound = bound(among: all)
    let order = orderOfSuspicion(all, &draw)
    var power: UInt64 = 0
    if profile == .canary {
      for machine in order where power <= bound {
        power += weight(of: machine)
        unreliable.append(machine)
      }
      // Without a correct member, nothing can be violated and the run never ends.
      if unreliable.count == all.count { unreliable.removeFirst() }
      return cast(unreliable, &draw)
    }
    let most = max(light.count, draw.integer(in: 1...max(1, scenario.replicas / 3)))
    for machine in order where power + weight(of: machine) <= bound && unreliable.count < most {
      power += weight(of: machine)
      unreliable.append(machine)
    }
    let fates: [Feature] = [.adversary, .death, .flip].filter(has)
    var faulty: [Int] = []
    for (index, machine) in unreliable.enumerated() {
      // Each feature that is switched on affects some replica, if there are enough.
      let fate = index < fates.count ? fates[index] : draw.pick(fates)
      switch fate {
      case .death: dying.append(machine)
      case .flip: damaged.append(machine)
      default: faulty.append(machine)
      }
    }
    if !faulty.isEmpty { cast(faulty, &draw) }
  }

  /// The order in which replicas become unreliable. Most adversaries need to lead: the canary
  /// usually takes the first leaders, and the view-change profile often those of the next views.
  private func orderOfSuspicion(_ all: [Int], _ draw: inout Draw) -> [Int] {
    switch profile {
    case .canary where draw.chance(0.8): all
    case .canary: draw.shuffled(all)
    case _ where !light.isEmpty: light
    case .viewchange where draw.chance(0.5): all.dropFirst() + [0]
    // In a short scenario, only the first leader is sure to get its turn.
    case _ where draw.chance(0.5): all
    default: draw.shuffled(all)
    }
  }

  private mutating func cast(_ faulty: [Int], _ draw: inout Draw) {
    let isOne = has(.coalition) || profile == .canary || !light.isEmpty
    let groups = isOne ? [faulty] : faulty.map { [$0] }
    if groups.count == 1, canReplaceMembers, draw.chance(0.08) { return castFormerMembers(&draw) }
    let names = profile.adversaries.filter {
      switch $0 {
      case Adversaries.formerMember: false
      case Adversaries.epochChurner: !isCustom
      // A dozen floods cost too much.
      case Adversaries.flooder: light.isEmpty && !isCustom
      default: true
      }
    }
    for (index, group) in groups.enumerated() {
      // The others each tell a few lies, and the liar tells all the rest.
      guard
        let name = names.contains(Adversaries.liar) && draw.chance(0.5)
          ? Adversaries.liar : draw.pick(names)
      else { continue }
      var role = AdversaryRole(name, machines: NodeSet(group), coalition: isOne ? 0 : index)
      if has(.trigger), name != Adversaries.liar {
        role.trigger = Trigger(drawing: &draw, withPhases: false)
      }
      if profile == .canary, name == "double-voter", group.count > 1 {
        // Double votes need two blocks, which the first leader proposes.
        var leader = role
        leader.adversary = "equivocating-leader"
        leader.machines = NodeSet(group.prefix(1))
        role.machines = NodeSet(group.dropFirst())
        scenario.adversaries.append(leader)
      }
      if name == Adversaries.flooder && (scenario.replicas > 4 || draw.chance(0.9)) {
        // An endless flood costs thousands of times as much; in a small cluster a few are endless.
        role.trigger.until = role.trigger.from + .milliseconds(draw.integer(in: 100...3_000))
      }
      if has(.victims), profile != .canary {
        let others = (0..<scenario.replicas).filter { !group.contains($0) }
        role.victims = some(of: others, &draw)
      }
      scenario.adversaries.append(role)
    }
  }

  /// Whether members turn Byzantine after they leave. Rules may have replaced their named
  /// adversary.
  var hasFormerMembers: Bool { scenario.adversaries.contains(where: \.isOfFormerMembers) }

  /// Former members matter if a quorum can leave and newcomers weigh as much.
  private var canReplaceMembers: Bool {
    !isCustom && space.faulty == nil && profile.adversaries.contains(Adversaries.formerMember)
      && scenario.weights.isEmpty
      && scenario.replicas <= Self.turnLimit && dying.isEmpty && damaged.isEmpty
  }

  /// Replaces a quorum of the members in an early epoch; they become former members.
  private mutating func castFormerMembers(_ draw: inout Draw) {
    let leaving = scenario.replaceQuorum(&draw)
    scenario.adversaries.append(AdversaryRole(Adversaries.formerMember, machines: leaving))
    unreliable = Array(leaving)
    // A member that stays may lose its disk, and start again among the former members.
    guard draw.chance(0.5) else { return }
    features.insert(.flip)
    damaged = [leaving.count]
    unreliable += damaged
  }

  /// A random non-empty subset.
  func some(of machines: [Int], _ draw: inout Draw) -> NodeSet {
    let count = draw.integer(in: 1...max(1, machines.count * 2 / 3))
    return NodeSet(draw.shuffled(machines).prefix(count))
  }
}
