import Witan
import WitanEvents
import WitanText

/// The last phase of a run, which checks liveness. It repairs enough faults for the protocol to
/// promise progress, and then demands that progress. See `Documentation/Test/Simulator.md`.
struct FinalPhase {
  /// Thrown to end the final phase early, because the run has a violation or no quorum exists.
  private struct EarlyEndError: Error {}

  var run: Run
  /// Set if no quorum of correct members exists even after the repairs. Only in that case is a lack
  /// of progress not a violation.
  private(set) var excuse: NoProgressReason?

  /// `core` has the machines whose faults were repaired. `members` has those of them that are
  /// members of the current epoch and reach each other.
  private var core: NodeSet = []
  private(set) var members: [Int] = []
  let delay: Micros
  /// A generous time limit, for checks that may have to wait until the effects of earlier faults,
  /// such as long timeouts, have passed.
  let limit: Micros
  /// For each client, the tag (identifier) of the latest write that the final phase made it send.
  private var writes: [Int: UInt64] = [:]
  private(set) var ended: [UInt64: FinishedCall] = [:]
  private var nextApproval: Micros = 0

  init(of run: consuming Run) {
    let parameters = run.cluster.parameters
    delay = Repair.messageDelay(in: run.cluster)
    // Allow two views for each machine, with the longest timeout that the run can have reached:
    // faults can't have raised a timeout far beyond their own duration. The extra minute is for
    // clients, which repeat a request within half a minute, and may have to sign it again.
    let raised = min(Micros(parameters.maximumViewTimeout), run.cluster.now)
    let view = Micros(parameters.turn) + raised + delay * 32
    limit = .minutes(1) + view * UInt64(2 * run.cluster.machineCount)
    self.run = run
  }

  /// Runs the liveness checks, and records a violation in the run if one fails. After the first
  /// repairs, the clients continue at full speed for the time `sustain`. Without `checksTiming`, the
  /// phase ends once all clients are served and all replicas have caught up.
  mutating func judge(sustain: Micros, checksTiming: Bool) {
    var milestones: MilestoneWatch?
    var checkers: [any Checker] = []
    do {
      try repair(Repair.core(of: run.cluster))
      if sustain > 0 { run.sustainLoad(for: sustain) }
      try demandService()
      try repair(run.cluster.fabric.correctMachines)
      try demandConvergence()
      try demand(within: limit) { $0.unfinishedOperation }
      if run.certified > 0, !run.cluster.faulty.isEmpty { try demandFreshProofs() }
      // The steps below crash machines on purpose. Detach the milestone watch and the additional
      // checkers, so that they don't take those crashes for events of the scenario.
      milestones = run.milestones.take()
      swap(&checkers, &run.oracle.others)
      if checksTiming { try demandTimeliness() }
      milestones?.record(.settled)
      if checksTiming { try demandPromptRepair() }
    } catch {
      if excuse != nil { run.expectRecovery() }
    }
    run.oracle.others += checkers
    run.milestones = milestones ?? run.milestones
    if excuse != nil { run.milestones?.record(.excused) }
  }

  private mutating func demandTimeliness() throws {
    silenceByzantineMembers()
    // The limits below count the message delays of a client that calls each member.
    run.cluster.connectClientsDirectly()
    try demandSpeed()
    try demandIdleness()
    run.expectRecovery()
    try demandNormalTimeouts()
    try demandPromptFailover()
  }

  // MARK: Conditions

  private mutating func repair(_ machines: NodeSet) throws {
    if machines != core { Repair.apply(to: machines, in: &run.cluster) }
    core = machines
    try keepConditions()
  }

  /// Maintains the conditions for progress, as operators would: updates outdated programs, and
  /// lifts any restriction of clients. Ends the phase if the run has a violation or no quorum
  /// exists.
  private mutating func keepConditions() throws {
    if run.cluster.administration.isActive {
      for node in core { Repair.correctProgram(of: node, in: &run.cluster) }
      if run.cluster.governance.isRestricted, run.cluster.now >= nextApproval {
        run.cluster.approve(.restrict(false), by: .administrators)
        nextApproval = run.cluster.now + .seconds(2)
      }
    }
    run.processObservations()
    guard !run.hasFound, !run.hasVerdict else { throw EarlyEndError() }
    let connections = Connections(in: run.cluster, among: core)
    members = Array(connections.core)
    guard let reason = NoProgressReason(for: run.cluster, connections) else { return }
    if let stoppedMachine { try fail(stoppedMachine) }
    excuse = reason
    throw EarlyEndError()
  }

  /// Describes a repaired machine that isn't running, if any. That is a violation: otherwise a
  /// replica that refuses to start could remove the quorum, and so excuse the run from liveness.
  private var stoppedMachine: String? {
    core.first { !run.cluster.machines[$0].isUp }.map {
      "\(run.cluster.name(of: $0)) doesn't start"
    }
  }

  private mutating func silenceByzantineMembers() {
    for node in run.cluster.faulty {
      let coalition = run.cluster.machines[node].interceptor?.coalition ?? 0
      run.cluster.corrupt(node, with: TacticalAdversary(.omit(.all)), coalition: coalition)
      run.cluster.crash(machine: node)
    }
    run.cluster.closeConnectionsOfAdversaries()
  }

  // MARK: Service

  /// Demands that each client finishes its open calls and then gets a write executed, while the
  /// other clients keep up the load. The repaired replicas must then catch up.
  private mutating func demandService() throws {
    try demand(within: limit, underLoad: true) { phase in
      let unserved = phase.run.cluster.clients.indices.filter { !phase.isServed($0) }
      return unserved.first.map { "c\($0) isn't served" }
    }
    try demandConvergence()
  }

  /// Returns whether the client's latest test write has been executed. If not, and the client has
  /// no call in progress, starts a new write.
  private mutating func isServed(_ client: Int) -> Bool {
    if writes[client].flatMap({ ended[$0] })?.hasRun == true { return true }
    guard run.cluster.clients[client].unfinished == 0 else { return false }
    guard let call = run.nextWrite(by: client) else { return true }
    writes[client] = ask(call, by: client)
    return false
  }

  /// Starts a call at a client. Returns the tag under which its result will appear in `ended`.
  mutating func ask(_ call: ClientCall, by client: Int) -> UInt64 {
    run.asked += 1
    run.cluster.ask(client, .call(call, tag: run.asked))
    return run.asked
  }

  private mutating func demandConvergence() throws {
    let goal = run.oracle.state.frontier
    try demand(within: limit, underLoad: true) { $0.laggard(behind: goal) }
  }

  private func laggard(behind goal: SequenceNumber) -> String? {
    let followers = Repair.followers(fedBy: NodeSet(members), among: core, in: run.cluster)
    return (members + followers).first { run.oracle.agreement.executed(by: $0) < goal }
      .map { "\(run.cluster.name(of: $0)) doesn't reach block \(goal)" }
  }

  /// Describes something that is still unfinished, but must finish without further requests: a
  /// call, a change of epoch, or a member's joining or rejoining. Nil if nothing is left.
  private var unfinishedOperation: String? {
    if let stoppedMachine { return stoppedMachine }
    if let client = run.cluster.clients.indices.first(where: {
      run.cluster.clients[$0].unfinished > 0
    }) {
      return "c\(client) isn't served"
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
      if run.cluster.machines[node].isFit,
        let awaited = governance.awaited.first(where: { $0.id == id }),
        !governance.followers.contains(where: { $0.id == id && $0.key != awaited.key })
      {
        return "\(id) doesn't report that it is ready"
      }
    }
    return nil
  }

  // MARK: Timeouts

  /// The longest view timeout expected on good links without back-off: the minimum plus eight
  /// round trips, doubled to allow for variation in the machines' processing time.
  var normalTimeout: Micros {
    Micros(run.cluster.parameters.minimumViewTimeout) + delay * 32
  }

  /// Demands that the view timeouts return to normal, in two steps. Within seconds, each member
  /// must have measured its round trips again. Then, under load, the exponential back-off must
  /// shrink as leaders complete their turns without failure.
  private mutating func demandNormalTimeouts() throws {
    guard members.count > 1 else { return }
    let normal = normalTimeout
    func excess(_ phase: Self, over bound: (Replica) -> Micros) -> String? {
      phase.members.lazy.map(phase.run.cluster.replica(at:)).first { $0.viewTimeout > bound($0) }
        .map {
          "the timeout of \($0.id) doesn't return from \(Human.time($0.viewTimeout)) to normal"
        }
    }
    let laps = UInt64(1 + members.count / StatusBody.seatsAsked)
    try demand(within: .seconds(5) * laps + delay * 10) {
      excess($0) { normal * (1 << $0.backoff) }
    }
    try demand(within: limit, underLoad: true) { excess($0) { _ in normal * 4 } }
  }

  /// Crashes the leader of the latest open view, and demands that a write is executed within a few
  /// timeouts. Does nothing if the remaining members wouldn't be a quorum.
  private mutating func demandPromptFailover() throws {
    let replicas = members.map(run.cluster.replica(at:)).filter { $0.phase == .active }
    guard let latest = replicas.max(by: { ($0.epoch, $0.view) < ($1.epoch, $1.view) }),
      let leader = members.first(where: { run.cluster.name(of: $0) == latest.currentLeader })
    else { return }
    let rest = NodeSet(core.filter { $0 != leader })
    guard NoProgressReason(for: run.cluster, Connections(in: run.cluster, among: rest)) == nil
    else { return }
    core = rest
    run.cluster.crash(machine: leader)
    // The next leaders may be down or unable to vote as well, so allow one more view for each such
    // member.
    let voters = members.count { run.cluster.machines[$0].isFit }
    let views = UInt64(2 + max(0, latest.currentMembers.count - voters))
    try demandWrite(within: normalTimeout * 4 * views, "its leader's crash")
  }

  mutating func demandWrite(within span: Micros, _ event: String) throws {
    writes[0] = nil
    try demand(within: span) { $0.isServed(0) ? nil : "c0 isn't served after \(event)" }
  }

  // MARK: Idleness

  /// The time for which one waiting request may keep a solver busy, if an adversary has given it an
  /// endless claim: a second, and another for each 500,000 steps of its budget, as
  /// `Documentation/Build/Claims.md` says.
  var longestClaim: Micros {
    .seconds(1) + .seconds(1) * UInt64(run.cluster.parameters.claimBudget) / 500_000
  }

  /// Demands that the cluster settles without further requests: the last write gets a stable
  /// checkpoint, due application alarms run, and all queues become empty.
  private mutating func demandIdleness() throws {
    let parameters = run.cluster.parameters
    let makesEmptyBlocks = parameters.certificationDelay > .zero
    let step = makesEmptyBlocks ? 1 : parameters.checkpointInterval
    let executed = run.oracle.state.frontier
    let goal = SequenceNumber(executed.rawValue / step * step)
    let soon = Timestamp(run.cluster.configuration.origin.time + run.cluster.now + .seconds(1))
    let alarm = run.oracle.state.reference.deadline.flatMap { $0 <= soon ? $0 : nil }
    try demand(within: limit) { phase in
      if makesEmptyBlocks, alarm != nil, alarm == phase.run.oracle.state.reference.deadline {
        return "an alarm doesn't run"
      }
      if let text = phase.laggard(behind: executed) { return text }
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
    try demand(within: limit, plusPerRequest: longestClaim, or: .leak) { phase in
      busy.removeAll { !phase.run.cluster.machines[$0.node].host.busyResources.contains($0.name) }
      return busy.first.map { "\(phase.run.cluster.name(of: $0.node)) doesn't reset \($0.name)" }
    }
  }

  /// Tests that a client isn't stuck with outdated Merkle proofs. It first makes several certified
  /// reads, so that faulty members collect proofs which they can replay. It then writes, and must
  /// be able to read the later state. Each read asks one member first, and tries the next member as
  /// long as the block that it needs has no certificate.
  private mutating func demandFreshProofs() throws {
    guard run.cluster.parameters.certificationDelay > .zero, run.draw.chance(0.25),
      let rows = run.workload.publicRows(of: 0, in: run)
    else { return }
    let complaint = "c0 can't read what is certified"
    let reads = run.cluster.machines.indices.map { _ in ClientCall.read(rows, certifiedAfter: 1) }
    _ = try time(of: Array(reads.prefix(8)), within: limit, complaint)
    writes[0] = nil
    try demand(within: limit) { $0.isServed(0) ? nil : "c0 isn't served" }
    let read = ClientCall.read(rows, certifiedAfter: run.oracle.state.frontier)
    _ = try time(of: [read], within: limit, complaint)
  }

  private mutating func demandCertifiedReads() throws {
    for client in run.cluster.clients.indices {
      guard let rows = run.workload.publicRows(of: client, in: run) else { continue }
      let tag = ask(.read(rows, limit: 1, certifiedAfter: 1), by: client)
      try demand(within: limit) {
        $0.ended[tag]?.hasRun == true ? nil : "c\(client) can't read what is certified"
      }
    }
  }

  // MARK: Waiting

  /// Runs the simulation until `missing` returns nil. If that takes longer than `span`, records a
  /// violation with the text that `missing` returned. With `underLoad`, each idle client begins a
  /// call after each check. The span grows by `allowance` for each request in the longest queue that
  /// a member has meanwhile, because an adversary's requests may still be on their way.
  ///
  /// The pauses between checks grow, or a long wait on fast links would take millions of events.
  /// They stay short compared with a leader's turn, because idle time doesn't count towards the
  /// turn, which would then hardly advance.
  mutating func demand(
    within span: Micros, plusPerRequest allowance: Micros = 0, underLoad: Bool = false,
    or kind: Violation.Kind = .liveness, _ missing: (inout Self) -> String?
  ) throws {
    let began = run.cluster.now
    var end = began + span
    let longest = max(delay * 5, Micros(run.cluster.parameters.turn) / 8)
    var pause = delay * 2
    while let text = missing(&self) {
      let waiting = members.map { run.cluster.machines[$0].host.waitingRequests }.max() ?? 0
      end = max(end, began + span + allowance * UInt64(waiting))
      guard run.cluster.now < end else {
        try fail("\(text) within \(Human.time(end - began))", kind)
      }
      if underLoad { run.askIdleClients() }
      try wait(for: min(end - run.cluster.now, pause))
      pause = min(longest, pause * 5 / 4)
    }
  }

  mutating func wait(for span: Micros) throws {
    var calls: [FinishedCall] = []
    run.pass(
      until: run.cluster.now + span,
      onObservations: {
        for observation in $0 {
          if case .finished(let call) = observation.event { calls.append(call) }
        }
      })
    for call in calls { ended[call.tag] = call }
    try keepConditions()
  }

  mutating func fail(_ text: String, _ kind: Violation.Kind = .liveness) throws -> Never {
    run.oracle.record(kind, text, at: run.cluster.now, story: run.stall)
    throw EarlyEndError()
  }
}
