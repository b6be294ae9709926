import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// Load for several turns. A turn costs as many blocks as fit into it, so the view timeout is
  /// short, and fast networks, large clusters, expensive features and users' applications are left
  /// out.
  mutating func drawSustainedLoad(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .sustainedLoad)), scenario.replicas <= 7, !hasFloods,
      latency > .milliseconds(2), scenario.solver == .none, scenario.signatures == .simulated,
      !isCustom
    else { return }
    scenario.viewTimeout = .milliseconds(100)
    let turn = max(.milliseconds(400), .milliseconds(200) + latency * 32)
    scenario.sustain = .milliseconds(turn.rawValue / 1_000 * draw.integer(in: 4...16))
  }

  /// Most faults show within a few thousand events, so many short scenarios find more than a few
  /// long ones. Some features need a long one. The events of a block grow with the square of the
  /// replicas.
  mutating func drawLength(_ draw: inout Draw) {
    guard !isCustom, !profile.exceedsFaultBound else { return }
    let isLong = draw.chance(0.05) || scenario.needsLength
    scenario.eventLimit = UInt64(scenario.replicas * scenario.machines) * (isLong ? 2_000 : 200)
  }

  /// Limits on blocks, and what the adversaries that attack them need.
  mutating func drawBlocks(_ draw: inout Draw) {
    let isStore = !isCustom && scenario.application.isStore
    let fillsWindow = scenario.has(adversary: Adversaries.windowFiller)
    if draw.chance(profile.share(of: .smallBlocks)) || fillsWindow, isStore {
      // A request of a client, or a list of all members, must fit.
      let largest = 512 + 128 * UInt64(scenario.operations) + 64 * UInt64(scenario.machines)
      scenario.blockBytes = max(1_024, largest) * draw.integer(in: 1...3)
    }
    if draw.chance(profile.share(of: .batchDelay)) {
      scenario.batchDelay = .milliseconds(draw.pick([0, 0, 1, 5]) ?? 0)
    }
    if draw.chance(profile.share(of: .exclusiveRequests)), isStore {
      scenario.exclusive = draw.pick([1, 0.5]) ?? 1
    }
    if scenario.has(adversary: Adversaries.epochChurner), isStore, scenario.checkpoint <= 8 {
      scenario.epoch = scenario.checkpoint
      scenario.clients = max(2, scenario.clients)
    }
  }

  /// Replaces the faults by a straggler: a correct member that hears nothing until it has left the
  /// view alone, and whose messages are then mostly lost for a while. The unreliable members only
  /// help to agree on blocks, so that checkpoints need its votes. Other faults would end the view
  /// for all.
  mutating func drawStraggler(_ draw: inout Draw) {
    let all = 0..<scenario.replicas
    guard draw.chance(min(profile.share(of: .strategy), profile.share(of: .cut)) / 2),
      !unreliable.isEmpty, space.faulty != 0, !hasFormerMembers,
      let straggler = draw.pick(all.filter { !unreliable.contains($0) })
    else { return }
    let others = NodeSet(all.filter { $0 != straggler })
    let begins = moment(&draw) / 4
    let returns = begins + scenario.viewTimeout + .milliseconds(draw.integer(in: 100...1_000))
    let lossy = Fault.Effect.link(from: [straggler], to: others, Fault.LinkChange(loss: 0.8))
    scenario.faults = [
      Fault(.cut(from: others, to: [straggler]), from: begins, until: returns),
      Fault(lossy, from: returns, until: returns + .seconds(3)),
    ]
    let tactic = Tactic.omit([.checkpoint, .manifest, .viewChange])
    scenario.adversaries = [AdversaryRole(tactic, machines: NodeSet(unreliable))]
    if scenario.checkpoint <= 8, draw.chance(0.75) { scenario.epoch = scenario.checkpoint }
  }

  /// Faults of clients, several calls at once, and direct delivery.
  mutating func drawClients(_ draw: inout Draw) {
    if draw.chance(profile.share(of: .cutClients)) {
      let all = 0..<scenario.machines
      let unreached = NodeSet(draw.shuffled(all).prefix(draw.integer(in: 1...all.count)))
      let begins = moment(&draw)
      add(.cutClients(unreached), from: begins, until: end(of: begins, &draw))
    }
    if draw.chance(profile.share(of: .restartClients)) {
      for _ in 0..<draw.integer(in: 1...2) {
        scenario.faults.append(Fault(.restartClients, from: moment(&draw)))
      }
    }
    scenario.faults.sort { $0.begins < $1.begins }
    // The clients of other built-in applications wait for each result, and so do those that pause.
    if draw.chance(profile.share(of: .manyCalls)), isCustom || scenario.application.isStore,
      !scenario.has(.shortMemory), scenario.clients <= 5
    {
      scenario.calls = draw.pick([2, 3, 4, 6]) ?? 2
    }
    if draw.chance(profile.share(of: .directDelivery)) { scenario.delivery = .direct }
  }

  /// What a real network meets only under a load that is too slow to simulate: other forms of
  /// proposals and checkpoints, and full queues.
  mutating func drawThresholds(_ draw: inout Draw) {
    if draw.chance(profile.share(of: .digests)) { scenario.digestThreshold = 0 }
    if draw.chance(profile.share(of: .deltas)) { scenario.deltaThreshold = draw.integer(in: 0...2) }
    if draw.chance(profile.share(of: .smallQueues)) {
      // Service is promised to as many addresses as a real node has room for, with one request
      // each. For a single call with claims, a statement of each member waits in these queues too.
      // The final phase has two requests of one client in flight.
      let statements = scenario.solver == .none ? 0 : scenario.replicas + scenario.reserve
      let least = scenario.clients + 1 + statements
      scenario.queuePlaces = max(least, draw.integer(in: 4...16))
    }
  }

  /// One or two short floods of a stranger, whose frames take time.
  mutating func drawFloods(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .flood)), !isCustom, scenario.application.isStore,
      scenario.usesInbox
    else { return }
    scenario.costs = .measured
    for _ in 0..<draw.integer(in: 1...2) {
      let begins = moment(&draw)
      // Each request may need a block of its own.
      let span = Micros.milliseconds(draw.integer(in: 10...(scenario.batch < 8 ? 40 : 150)))
      add(.flood(draw.pick(Flood.allCases) ?? .smallWrites), from: begins, until: begins + span)
    }
    scenario.faults.sort { $0.begins < $1.begins }
  }

  /// Starts from trusted checkpoints. The reserve then starts late, without a journal.
  mutating func drawStart(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .trustedStart)), scenario.reserve > 0 || !damaged.isEmpty
    else { return }
    scenario.start = .checkpoint
    for newcomer in scenario.replicas..<scenario.replicas + scenario.reserve {
      let crash = Fault(.crash([newcomer]), from: 0, until: end(of: moment(&draw), &draw))
      scenario.faults.insert(crash, at: 0)
    }
  }

  /// A large state that a replica has to fetch, and outages, crashes and damage while it does.
  mutating func drawState(_ draw: inout Draw) {
    // Damage needs no tolerance of faults, but some correct member must have the state.
    let spare = unreliable.isEmpty && scenario.replicas >= 4 && scenario.weights.isEmpty
    let victims = spare && !has(.reconfiguration) ? [draw.integer(in: 0...3)] : damaged
    guard let victim = draw.pick(victims), !isCustom else { return }
    var time = moment(&draw)
    if draw.chance(profile.share(of: .largeState)), scenario.replicas <= 7 {
      scenario.entries = draw.integer(in: 200...2_000)
      let begins = draw.chance(0.5) ? 0 : time
      time = end(of: time, &draw)
      add(.crash([victim]), from: begins, until: time)
      let slow = Fault.Effect.slowDisk([victim], .milliseconds(draw.integer(in: 10...100)))
      add(slow, from: time, until: time + .seconds(2))
      if draw.chance(0.1) {
        // An outage for which every back-off grows to its limit.
        let alone = (0..<scenario.machines).map { NodeSet([$0]) }
        let begins = end(of: time, &draw)
        time = begins + .seconds(draw.integer(in: 30...300))
        add(.partition(alone), from: begins, until: time)
      }
      for _ in 0..<draw.integer(in: 0...2) {
        let begins = end(of: time, &draw)
        time = end(of: begins, &draw)
        add(.crash([victim]), from: begins, until: time)
      }
    }
    if draw.chance(profile.share(of: .damage)) {
      for _ in 0..<draw.integer(in: 1...4) {
        add(.damage([victim]), from: time, until: nil)
        time = end(of: time, &draw)
      }
    }
    scenario.faults.sort { $0.begins < $1.begins }
  }
}

extension Scenario {
  /// Draws weights like the stakes of public networks: a Pareto distribution of shape 1.
  mutating func drawStakes(_ draw: inout Draw) {
    weights = (0..<replicas).map { _ in 100_000 / (1_000 - draw.integer(in: 0...UInt64(999))) }
  }
}
