import Witan

/// The judge of liveness. It makes the conditions under which the protocol promises progress, and
/// then demands it. See `Documentation/Test/Simulator.md`.
struct FinalPhase {
  /// The run has a violation, or no quorum exists.
  private struct End: Error {}

  private(set) var run: Run
  /// The reason why no quorum exists. It is the only excuse for a lack of progress.
  private(set) var excuse: NoProgressReason?

  /// The repaired machines, and those of them that are members.
  private var core: NodeSet = []
  private var members: [Int] = []
  private let delay: Micros
  /// The time for any demand that may have to wait for the effects of earlier faults to pass.
  private let limit: Micros
  /// The tag of each client's latest call for this judge, and its result.
  private var calls: [Int: (tag: UInt64, end: FinishedCall?)] = [:]
  private var nextApproval: Micros = 0

  init(of run: consuming Run) {
    let parameters = run.cluster.parameters
    delay = run.cluster.messageDelay
    // Faults can't have raised a time-out far beyond their own duration. A client repeats its
    // request within half a minute, and may have to sign it anew.
    let raised = min(Micros(parameters.maximumViewTimeout), run.cluster.now)
    let view = Micros(parameters.turn) + raised + delay * 32
    limit = .minutes(1) + view * UInt64(2 * run.cluster.machineCount)
    self.run = run
  }

  /// Records a violation in the run if it isn't live. Clients first continue at full speed for
  /// `sustain`.
  mutating func judge(sustain: Micros) {
    var milestones: MilestoneWatch?
    do {
      try repair(run.cluster.chooseCore())
      if sustain > 0 { run.sustainLoad(for: sustain) }
      try demandService()
      try repair(run.cluster.correctMachines)
      try demandConvergence()
      try demand(within: limit) { $0.unfinishedOperation }
      // The remaining faults are the judge's own.
      milestones = run.milestones.take()
      silenceByzantineMembers()
      try demandPromptWrites()
      try demandRest()
      run.expectRecovery()
      try demandNormalTimeouts()
      try demandPromptFailover()
      milestones?.record(.settled)
    } catch {
      if excuse != nil { run.expectRecovery() }
    }
    run.milestones = milestones ?? run.milestones
    if excuse != nil { run.milestones?.record(.excused) }
  }

  // MARK: Conditions

  private mutating func repair(_ machines: NodeSet) throws {
    if machines != core { run.cluster.repair(machines) }
    core = machines
    try keepConditions()
  }

  /// Does what operators would after a change of the network, and checks that a quorum exists.
  private mutating func keepConditions() throws {
    if run.cluster.administration.isActive {
      for node in core { run.cluster.correctProgram(at: node) }
      if run.cluster.governance.isRestricted, run.cluster.now >= nextApproval {
        run.cluster.approve(.restrict(false), by: .administrators)
        nextApproval = run.cluster.now + .seconds(2)
      }
    }
    run.processObservations()
    guard !run.hasFound, run.violations.isEmpty else { throw End() }
    let connections = Connections(in: run.cluster, among: core)
    members = Array(connections.core)
    excuse = NoProgressReason(for: run.cluster, connections)
    if excuse != nil { throw End() }
  }

  private mutating func silenceByzantineMembers() {
    for node in run.cluster.faulty {
      let coalition = run.cluster.machines[node].coalition
      run.cluster.corrupt(node, with: TacticalAdversary(.omit(.all)), coalition: coalition)
      run.cluster.die(node)
    }
  }

  // MARK: Service

  /// Each client ends its calls, and then has a write executed, while the others go on.
  private mutating func demandService() throws {
    try demand(within: limit, underLoad: true) { phase in
      let unserved = phase.run.cluster.clients.indices.filter { !phase.isServed($0) }
      return unserved.first.map { "client \($0) isn't served" }
    }
    try demandConvergence()
  }

  /// Whether a client's latest write has run. If it has none, or that has failed, it begins one.
  private mutating func isServed(_ client: Int) -> Bool {
    switch calls[client]?.end?.result {
    case .success?: return true
    case .failure(let failure)? where failure.effect == .ran: return true
    default: break
    }
    guard run.cluster.unfinished(of: client) == 0 else { return false }
    run.asked += 1
    let commands = run.workload.write(UInt8(truncatingIfNeeded: run.asked), by: client, in: run)
    guard !commands.isEmpty else { return true }
    calls[client] = (run.asked, nil)
    run.cluster.ask(client, .call(ClientCall(.commands(commands)), tag: run.asked))
    return false
  }

  private mutating func demandConvergence() throws {
    let goal = run.oracle.state.frontier
    try demand(within: limit, underLoad: true) { phase in
      let followers = phase.run.cluster.followers(fedBy: NodeSet(phase.members), among: phase.core)
      return (phase.members + followers).first {
        phase.run.oracle.agreement.executed(by: $0) < goal
      }
      .map { "\(phase.run.cluster.name(of: $0)) doesn't reach block \(goal)" }
    }
  }

  /// What must end without further requests.
  private var unfinishedOperation: String? {
    if let client = run.cluster.clients.indices.first(where: { run.cluster.unfinished(of: $0) > 0 })
    {
      return "client \(client) isn't served"
    }
    let governance = run.cluster.governance
    if governance.plannedEnd > 0 { return "block \(governance.plannedEnd) doesn't end the epoch" }
    for node in members {
      let id = run.cluster.name(of: node)
      if run.cluster.replica(at: node).hasLostVotes,
        governance.parameters.certificationDelay > .zero
      {
        return "\(id) doesn't vote again"
      }
      if run.cluster.isFit(node), governance.awaited.contains(where: { $0.id == id }) {
        return "\(id) doesn't report that it is ready"
      }
    }
    return nil
  }

  // MARK: Promptness

  /// A write needs five message delays, or seven if the client first asks for the latest block.
  private var promptWrite: Micros { delay * 10 + Micros(run.cluster.parameters.batchDelay) }

  /// Some writes meet a change of leader, so three must be prompt before six are slow.
  private mutating func demandPromptWrites() throws {
    try demand(within: limit) { phase in
      let hasBacklog = phase.members.allSatisfy { phase.run.cluster.waitingRequests(at: $0) > 0 }
      return hasBacklog ? "the waiting requests aren't executed" : nil
    }
    var prompt = 0
    var slow: [Micros] = []
    while prompt < 3 {
      let time = try timeWrite(within: limit)
      if time <= promptWrite { prompt += 1 } else { slow.append(time) }
      if slow.count == 6 {
        try fail("writes take \(slow.sorted()[3]) on good links, where \(promptWrite) is enough")
      }
    }
  }

  private mutating func timeWrite(within span: Micros, _ occasion: String = "") throws -> Micros {
    let began = run.cluster.now
    calls[0] = nil
    try demand(within: span) { $0.isServed(0) ? nil : "client 0 isn't served" + occasion }
    return (calls[0]?.end?.time ?? began) - began
  }

  /// Eight round trips, with room for the variation of the work.
  private var normalTimeout: Micros {
    Micros(run.cluster.parameters.minimumViewTimeout) + delay * 32
  }

  /// Round trips are measured again within seconds. Doublings are undone by turns that go well.
  private mutating func demandNormalTimeouts() throws {
    guard members.count > 1 else { return }
    let normal = normalTimeout
    func excess(_ phase: Self, over bound: (Replica) -> Micros) -> String? {
      phase.members.lazy.map(phase.run.cluster.replica(at:)).first { $0.viewTimeout > bound($0) }
        .map { "the time-out of \($0.id) doesn't return from \($0.viewTimeout) to normal" }
    }
    let laps = UInt64(1 + members.count / StatusBody.seatsAsked)
    try demand(within: .seconds(5) * laps + promptWrite) {
      excess($0) { normal * (1 << $0.backoff) }
    }
    try demand(within: limit, underLoad: true) { excess($0) { _ in normal * 4 } }
  }

  /// Crashes the leader, if the others are still a quorum.
  private mutating func demandPromptFailover() throws {
    let replicas = members.map(run.cluster.replica(at:))
    guard let latest = replicas.max(by: { ($0.epoch, $0.view) < ($1.epoch, $1.view) }),
      let leader = members.first(where: { run.cluster.name(of: $0) == latest.currentLeader })
    else { return }
    let rest = NodeSet(core.filter { $0 != leader })
    guard NoProgressReason(for: run.cluster, Connections(in: run.cluster, among: rest)) == nil
    else { return }
    core = rest
    run.cluster.die(leader)
    // The leaders that follow may be absent, too.
    let voters = members.count(where: run.cluster.isFit)
    let views = UInt64(2 + max(0, latest.currentMembers.count - voters))
    _ = try timeWrite(within: normalTimeout * 4 * views, " after its leader's crash")
  }

  // MARK: Rest

  /// Without requests, the last write is certified, alarms run, and all queues become empty.
  private mutating func demandRest() throws {
    let parameters = run.cluster.parameters
    let makesEmptyBlocks = parameters.certificationDelay > .zero
    let step = makesEmptyBlocks ? 1 : parameters.checkpointInterval
    let goal = SequenceNumber(run.oracle.state.frontier.rawValue / step * step)
    let soon = Timestamp(run.cluster.configuration.origin.time + run.cluster.now + .seconds(1))
    let alarm = run.oracle.state.reference.deadline.flatMap { $0 <= soon ? $0 : nil }
    try demand(within: limit) { phase in
      if makesEmptyBlocks, alarm != nil, alarm == phase.run.oracle.state.reference.deadline {
        return "an alarm doesn't run"
      }
      return phase.members.first {
        max(phase.run.cluster.replica(at: $0).stableSequence, phase.run.cluster.genesis.firstHeight)
          < goal
      }
      .map { "\(phase.run.cluster.name(of: $0)) has no certificate for block \(goal)" }
    }
    if run.certified > 0 { try demandCertifiedReads() }
    var busy = members.flatMap { node in
      run.cluster.machines[node].host.busyResources.map { (node: node, name: $0) }
    }
    try demand(within: limit, or: .leak) { phase in
      busy.removeAll { !phase.run.cluster.machines[$0.node].host.busyResources.contains($0.name) }
      return busy.first.map { "\(phase.run.cluster.name(of: $0.node)) doesn't reset \($0.name)" }
    }
  }

  private mutating func demandCertifiedReads() throws {
    calls = [:]
    for client in run.cluster.clients.indices {
      guard let rows = run.workload.publicRows(of: client, in: run) else { continue }
      run.asked += 1
      calls[client] = (run.asked, nil)
      run.cluster.ask(client, .call(.read(rows, limit: 1, provedAfter: 1), tag: run.asked))
    }
    try demand(within: limit) { phase in
      phase.calls.keys.sorted().first { (try? phase.calls[$0]?.end?.result.get()) == nil }
        .map { "client \($0) can't read what is certified" }
    }
  }

  // MARK: Waiting

  /// Runs until nothing is missing. Under load, each idle client begins a call after each look.
  ///
  /// Looks become rarer, or a long wait on fast links would take millions of events. They stay
  /// frequent enough for the leader's turn to pass.
  private mutating func demand(
    within span: Micros, underLoad: Bool = false, or kind: Violation.Kind = .liveness,
    _ missing: (inout Self) -> String?
  ) throws {
    let end = run.cluster.now + span
    let longest = max(delay * 5, Micros(run.cluster.parameters.turn) / 8)
    var pause = delay * 2
    while let text = missing(&self) {
      guard run.cluster.now < end else { try fail("\(text) within \(span)", kind) }
      if underLoad { run.askIdleClients() }
      var ended: [FinishedCall] = []
      run.pass(
        until: min(end, run.cluster.now + pause),
        onObservations: {
          for observation in $0 {
            if case .finished(let call) = observation.event { ended.append(call) }
          }
        })
      for call in ended where calls[call.client]?.tag == call.tag { calls[call.client]?.end = call }
      pause = min(longest, pause * 5 / 4)
      try keepConditions()
    }
  }

  private mutating func fail(_ text: String, _ kind: Violation.Kind = .liveness) throws -> Never {
    run.oracle.record(kind, "\(text): \(run.diagnosis)", at: run.cluster.now)
    throw End()
  }
}
