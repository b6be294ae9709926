import Witan
import WitanEvents

/// Runs all checkers on a cluster, and passes each checker the observations that it needs.
///
/// ```swift
/// var oracle = Oracle(watching: &cluster)
/// while cluster.step() { oracle.watch(&cluster) }
/// print(oracle.violations)
/// ```
package struct Oracle: Sendable {
  /// The observations that the checkers need.
  package static let watch: Watch = [.reports, .seam, .messages, .clients]

  /// The shared context of the checkers.
  package private(set) var context: CheckerContext
  package private(set) var agreement: AgreementChecker
  package private(set) var validity: ValidityChecker
  package private(set) var state: StateChecker
  package private(set) var certificates: CertificateChecker
  /// Violations that the simulated machines report themselves, such as a step that breaks the
  /// specification or an invariant.
  private var lapses = Findings()
  package private(set) var accountability: AccountabilityChecker
  package private(set) var linearisability: LinearisabilityChecker
  package private(set) var completions: CompletionChecker
  private var deliveries: DeliveryChecker
  private var settlements: SettlementChecker
  /// `claims` is nil unless the application is one of the key-value stores. `model` is nil unless
  /// it is the mixed store.
  private var claims: ClaimChecker?
  private var model: ModelChecker?
  package private(set) var memory = MemoryChecker()
  /// Additional checkers. They receive all observations.
  package var others: [any Checker] = []
  /// The violations found by the run's final phase, which checks liveness.
  package private(set) var liveness = Findings()
  private var log: StepLog
  /// The stories that were told before the log could forget their steps.
  private var stories: [Violation: FailureStory?] = [:]
  /// The block whose execution revealed the first fork. It is kept until the disks have been
  /// audited.
  private var unaudited: BlockHeader?
  /// The node that each read in progress trusts, if any.
  private var ownNodes: [CallName: ReplicaID] = [:]
  private var corruptions = 0
  private var knownEpoch: Epoch = 0
  /// `inspectedAt` is the cluster's count of events at the last periodic inspection of a replica's
  /// memory. `nextInspected` is the machine whose turn is next.
  private var inspectedAt: UInt64 = 0
  private var nextInspected = 0
  /// A machine whose memory is inspected at once, out of turn. It has just begun to replace its
  /// state, or has just suspected its leader and still holds all of that leader's proposals.
  private var urgent: Int?

  /// Creates an oracle without a cluster.
  package init(_ context: CheckerContext) {
    self.context = context
    log = StepLog(context)
    agreement = AgreementChecker(context)
    validity = ValidityChecker(context)
    state = StateChecker(context)
    certificates = CertificateChecker(context)
    accountability = AccountabilityChecker(context)
    linearisability = LinearisabilityChecker(context)
    completions = CompletionChecker(context)
    deliveries = DeliveryChecker(context)
    settlements = SettlementChecker(context)
    if context.simulated.isStore { claims = ClaimChecker(context) }
    if context.simulated == .mixed { model = ModelChecker(context) }
  }

  /// Creates an oracle for a cluster that hasn't received any requests yet, and makes the cluster
  /// record the observations that the checkers need.
  package init(watching cluster: inout Cluster) {
    self.init(CheckerContext(of: cluster))
    corruptions = cluster.fabric.byzantine.changes
    cluster.watch.formUnion(Self.watch)
    cluster.beginConformance()
  }

  /// Whether no checker has found a violation. The findings of the final phase don't count.
  package var isSafe: Bool { findings.allSatisfy { $0.count == 0 } }

  /// The number of violations that the checkers and the final phase have found.
  package var violationCount: Int { findings.reduce(liveness.count) { $0 + $1.count } }

  /// All violations, by time. The first of each kind has its story.
  package var violations: [Violation] {
    var kinds: Set<Violation.Kind> = []
    return plainViolations.map { found in
      var violation = found
      if found.node >= 0 { violation.nodeName = context.label(of: found.node) }
      if kinds.insert(found.kind).inserted { violation.story = found.story ?? story(of: found) }
      return violation
    }
  }

  private var plainViolations: [Violation] {
    let all = (findings + [liveness]).flatMap(\.violations).enumerated()
    return all.sorted { ($0.element.time, $0.offset) < ($1.element.time, $1.offset) }
      .map(\.element)
  }

  private func story(of violation: Violation) -> FailureStory? {
    stories[violation] ?? HeightStory(of: violation, in: log, context)?.told()
  }

  /// Where the cluster that this oracle has watched is stuck.
  package func stall(of cluster: Cluster) -> FailureStory { StallStory(of: cluster, log).told() }

  private mutating func remember(_ observation: Observation) {
    let count = log.count
    log.observe(observation, in: context)
    guard log.count != count, log.count.isMultiple(of: UInt64(StepLog.kept / 4)), !isSafe else {
      return
    }
    var kinds: Set<Violation.Kind> = []
    for found in plainViolations where kinds.insert(found.kind).inserted {
      stories.updateValue(story(of: found), forKey: found)
    }
  }

  /// The milestones (noteworthy situations, counted to measure test coverage) that the checkers of
  /// deliveries, claims and the store's model have seen.
  var reached: Milestones {
    deliveries.reached.union(claims?.reached ?? []).union(model?.model.reached ?? [])
  }

  /// Whether a violation of a kind was found.
  func hasFound(_ kind: Violation.Kind) -> Bool {
    (findings + [liveness]).contains { $0.violations.contains { $0.kind == kind } }
  }

  private var findings: [Findings] {
    [
      agreement.findings, validity.findings, state.findings, certificates.findings,
      lapses, accountability.findings, linearisability.findings,
      completions.findings, memory.findings, deliveries.findings, claims?.findings ?? Findings(),
      model?.findings ?? Findings(), settlements.findings,
    ] + others.map(\.findings)
  }

  /// Exempts machines from all checks from now on.
  package mutating func distrust(_ nodes: NodeSet) {
    context.distrust(nodes)
    agreement.context.distrust(nodes)
    validity.context.distrust(nodes)
    state.context.distrust(nodes)
    certificates.context.distrust(nodes)
    accountability.context.distrust(nodes)
    linearisability.context.distrust(nodes)
    completions.context.distrust(nodes)
    deliveries.context.distrust(nodes)
    settlements.context.distrust(nodes)
    claims?.context.distrust(nodes)
    for index in others.indices { others[index].context.distrust(nodes) }
  }

  // MARK: Observing

  /// Processes observations that the caller took from the cluster, and occasionally inspects a
  /// replica. The cluster isn't changed: it is `inout` only to avoid a copy.
  package mutating func watch(_ observations: [Observation], in cluster: inout Cluster) {
    recordCorruptions(in: &cluster)
    for observation in observations { observe(observation) }
    inspectPeriodically(at: &cluster)
  }

  /// Exempts machines that became faulty.
  mutating func recordCorruptions(in cluster: inout Cluster) {
    guard cluster.fabric.byzantine.changes != corruptions else { return }
    corruptions = cluster.fabric.byzantine.changes
    distrust(cluster.faulty)
  }

  /// Checks the memory and invariants of the replicas in rotation. The interval is counted in
  /// simulator events instead of blocks, because a flood may prevent all decisions. After a fork,
  /// this also audits the disks at once.
  ///
  /// An inspection visits every slot of the window, which is expensive. So each replica is
  /// inspected only about once in a few dozen blocks.
  mutating func inspectPeriodically(at cluster: inout Cluster) {
    if let fork = unaudited.take() {
      accountability.audit(fork: fork.height, in: fork.epoch, of: cluster)
    }
    if let node = urgent.take() { memory.inspect(at: [node], of: cluster, context: context) }
    let pause = max(128, cluster.configuration.parameters.window) * UInt64(cluster.machineCount)
    guard cluster.events - inspectedAt >= pause else { return }
    inspectedAt = cluster.events
    memory.inspect(at: CollectionOfOne(nextInspected), of: cluster, context: context)
    nextInspected = (nextInspected + 1) % cluster.machineCount
  }

  mutating func auditDisks(of cluster: Cluster) { accountability.auditDisks(of: cluster) }

  /// Checks the memory and invariants of all correct replicas.
  package mutating func inspect(at cluster: Cluster) {
    memory.inspect(at: 0..<cluster.machineCount, of: cluster, context: context)
  }

  /// A read from the own node promises nothing if that node has become faulty, or runs a program with a
  /// bug. The checkers see such a read as unanswered.
  private mutating func withoutMisplacedTrust(_ observation: Observation) -> Observation {
    switch observation.event {
    case .called(let call, let tag):
      ownNodes[CallName(client: observation.node, tag: tag)] = call.ownNode?.id
    case .finished(let call):
      guard
        let node = ownNodes.removeValue(forKey: CallName(client: observation.node, tag: call.tag)),
        context.isFaulty(node) || state.flawed.contains(where: { context.names[$0] == node })
      else { break }
      let failed = FinishedCall(
        time: call.time, client: call.client, tag: call.tag, result: .failure(.unanswered(nil)))
      return Observation(time: observation.time, node: observation.node, event: .finished(failed))
    default: break
    }
    return observation
  }

  package mutating func observe(_ observation: Observation) {
    let observation = withoutMisplacedTrust(observation)
    if !others.isEmpty {
      for index in others.indices { others[index].observe(observation) }
    }
    remember(observation)
    completions.observe(observation)
    deliveries.observe(observation)
    settlements.observe(observation)
    claims?.observe(observation)
    model?.observe(observation)
    switch observation.event {
    case .sent(.manifest, _): certificates.observe(observation)
    case .replied, .answered, .clientRestarted:
      validity.observe(observation)
      state.observe(observation)
    case .sent(.checkpoint, _), .sent(.status, _), .presented, .reached, .flawed:
      state.observe(observation)
    case .executed(let execution): observe(execution, observation)
    case .validated, .asked, .governed: validity.observe(observation)
    case .installed, .restored:
      agreement.observe(observation)
      state.observe(observation)
    case .started: agreement.observe(observation)
    case .report(let report): observe(report, observation)
    case .denounced: accountability.observe(observation)
    case .called, .finished:
      linearisability.observe(observation)
      state.observe(observation)
    case .lapsed(let detail, let kind, let height):
      // Ignore steps that break the specification once there is a fork. A fork needs more than f
      // faulty members, and the specification is proved only within that bound.
      guard context.isCorrect(observation.node), kind != .conformance || agreement.forks.isEmpty
      else { return }
      lapses.add(kind, at: observation, height, detail: detail)
    case .unfit(.journalUnreadable) where context.isCorrect(observation.node):
      lapses.add(
        .invariant, at: observation, detail: "it can't start: its own journal is unreadable")
    case .unfit: state.observe(observation)
    case .sent, .delivered, .lost, .died, .diskFull, .paused, .resumed, .planned, .requested,
      .fired, .stands, .accounted, .parted, .written, .misbehaved, .queried, .gotReply, .gotAnswer:
      break
    }
  }

  private mutating func observe(_ execution: Execution, _ observation: Observation) {
    let forks = agreement.forks.count
    agreement.observe(observation)
    if forks == 0, !agreement.forks.isEmpty { unaudited = execution.header }
    let frontier = state.frontier
    certificates.observe(observation)
    validity.observe(observation)
    state.observe(observation)
    if state.frontier > frontier {
      validity.record(state.reference.output.replies, to: execution.requests)
      model?.compare(execution, by: state.reference, observation)
    }
  }

  private mutating func observe(_ report: Report, _ observation: Observation) {
    switch report {
    case .decided: certificates.observe(observation)
    case .transferBegan, .damaged:
      agreement.observe(observation)
      urgent = observation.node
    case .stable:
      certificates.observe(observation)
      state.observe(observation)
      followEpoch()
    case .enteredEpoch:
      certificates.observe(observation)
      validity.observe(observation)
      state.observe(observation)
      followEpoch()
    case .evidence, .falseEndorsement, .rejected, .invalidChunk: accountability.observe(observation)
    case .brokenInvariant(let invariant) where context.isCorrect(observation.node):
      lapses.add(.invariant, at: observation, detail: invariant)
    case .suspected: urgent = observation.node
    case .diverged, .split:
      agreement.observe(observation)
      state.observe(observation)
    default: break
    }
  }

  /// Hands the verifier of a new epoch to the checkers that need it.
  private mutating func followEpoch() {
    while knownEpoch < certificates.epoch {
      knownEpoch = knownEpoch.next
      accountability.verifiers[knownEpoch] = certificates.verifier(for: knownEpoch)
    }
  }

  /// Records a violation found by the run's final phase, which checks liveness.
  mutating func record(
    _ kind: Violation.Kind, _ detail: String, at time: Micros, story: FailureStory? = nil
  ) {
    liveness.add(kind, node: -1, time: time, detail: detail, story: story)
  }
}
