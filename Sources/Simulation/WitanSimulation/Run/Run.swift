import Witan
import WitanDraw
import WitanEvents

/// A cluster under load, observed by all checkers. Clients send requests until every correct
/// machine has executed enough blocks, or the time is up.
///
/// ```swift
/// var run = try Run(.init(replicas: 4, seed: 1), blocks: 20)
/// run.cluster.cast([AdversaryRole("silent", machines: [3])])
/// run.run(until: .seconds(60)) { block in print(block.sequence, block.finality) }
/// print(run.isSafe, run.isDone, run.violations, run.stall)
/// ```
package struct Run: Sendable {
  /// The behaviour of a faulty machine, and its consequences.
  package struct Culprit: Sendable {
    package let machine: Int
    /// The machine's replica ID.
    package let name: ReplicaID
    /// The number of messages sent, by kind.
    package internal(set) var sent: [StatementKind: UInt64] = [:]
    /// The number of times that correct replicas suspected this replica while it was the leader.
    package internal(set) var suspicions: UInt64 = 0
    /// The number of this replica's messages that correct replicas rejected for a reason that
    /// proves a fault.
    package internal(set) var refusals: UInt64 = 0
    /// The time at which a correct replica first reported evidence against this replica.
    package internal(set) var convictedAt: Micros?
  }

  private struct Progress: Sendable {
    var digest: Digest?
    var view: View = 0
    var voters: [ReplicaID] = []
    var executedBy: Set<ReplicaID> = []
    var power: VotingPower = 0
  }

  /// The cluster. Inject adversaries and faults here.
  package var cluster: Cluster
  package var oracle: Oracle
  /// The last block to decide.
  package let target: SequenceNumber
  package let load: Load
  /// Whether the checkers observe the run.
  package let isChecked: Bool
  /// The views that correct replicas entered after the first one of an epoch.
  package private(set) var viewChanges: Set<ViewID> = []
  /// The views that correct replicas asked for because they suspected the leader.
  package private(set) var suspicions: Set<ViewID> = []
  /// The time from each block's proposal to its execution by a quorum of correct members.
  package private(set) var finalities: [Micros] = []
  /// The latencies of requests, and the times without progress.
  package private(set) var waits = ClientWaits()
  /// The time at which a quorum had executed the target.
  package private(set) var targetDecidedAt: Micros?
  /// The last sequence number executed by a quorum.
  package private(set) var decidedFinally: SequenceNumber = 0
  /// The time at which a quorum had executed `decidedFinally`.
  package private(set) var lastDecision: Micros?
  /// Collects the milestones (notable situations) that the run reaches; nil if they aren't needed.
  var milestones: MilestoneWatch?

  /// The number of claims in the blocks that a quorum executed.
  package private(set) var claims = 0
  /// The behaviour of the faulty machines.
  package private(set) var culprits: [Culprit] = []
  private var indexes: [Int: Int] = [:]
  private var corruptions = 0
  private var members: Membership
  private var epoch: Epoch = 0
  private var proposedAt: [Digest: Micros] = [:]
  private var pending: [SequenceNumber: Progress] = [:]
  private var executed: [SequenceNumber]
  private var mayBeDone = false
  private var observations: [Observation] = []
  package var draw: Draw
  package internal(set) var asked: UInt64 = 0
  let workload: any Workload
  private let isOfStore: Bool
  /// The latest stable checkpoint of a correct machine.
  package private(set) var certified: SequenceNumber = 0
  var cursors = EventCursors()
  /// Storage in which the application's workload can keep its own state during the run.
  package var workloadState: (any Sendable)?
  var isAsking = true
  var paused = PausedClients()
  /// The events recorded so far; nil if the caller collects the batches from the observations
  /// itself.
  var recorded: [Event]?
  /// The kind of violation that decides the verdict; nil if any does. A run that seeks a kind has its
  /// final phase despite violations of other kinds.
  package internal(set) var sought: Violation.Kind?
  /// Whether the first violation of the sought kind ends the run.
  var endsAtVerdict = false
  /// For a run that ends at its first safety violation: the count of events at which to look for
  /// one next. Other runs leave this at `.max`.
  var nextLook: UInt64 = .max
  /// Whether a violation that ends the run was found: see `endsAtVerdict` and `nextLook`.
  private(set) var hasFound = false
  var eventLimit = UInt64.max
  /// Whether a violation leaves nothing for the final phase to find.
  var hasVerdict: Bool { sought.map(oracle.hasFound) ?? (oracle.violationCount > 0) }
  var isStopped: Bool { hasFound || cluster.events >= eventLimit }

  /// Creates a run whose target is to decide `blocks` blocks. If `isChecked` is false, no checkers
  /// observe the run, and it only collects statistics.
  package init(
    _ configuration: Cluster.Configuration, blocks: UInt64, load: Load = Load(),
    isChecked: Bool = true
  ) throws {
    var configuration = configuration
    configuration.clients = max(1, configuration.clients)
    configuration.watch.formUnion([.reports, .seam, .clients])
    configuration.isChecked = isChecked
    cluster = try Cluster(configuration)
    oracle = isChecked ? Oracle(watching: &cluster) : Oracle(CheckerContext(of: cluster))
    target = cluster.genesis.firstHeight.advanced(by: blocks)
    self.load = load
    workload = configuration.application.workload
    isOfStore = configuration.application.isStore
    self.isChecked = isChecked
    members = cluster.genesis.members
    executed = Array(repeating: 0, count: cluster.machineCount)
    draw = cluster.draw.split("load")
    for client in 0..<configuration.clients {
      for _ in 0..<load.calls { askNext(client) }
    }
  }

  // MARK: Results

  /// Whether every running correct member has executed the target.
  package var isDone: Bool { executedByAwaited >= target }

  /// The number of blocks executed by every running correct member.
  package var decided: SequenceNumber {
    SequenceNumber(executedByAwaited.distance(after: cluster.genesis.firstHeight))
  }

  /// Whether no client waits, and no running correct member is behind.
  var isIdle: Bool {
    executedByAwaited >= decidedFinally && cluster.clients.allSatisfy { $0.engine.unfinished == 0 }
  }

  var executedByAwaited: SequenceNumber {
    executed.indices.lazy.filter(isAwaited).map { executed[$0] }.min() ?? 0
  }

  /// Whether no safety violation was found.
  package var isSafe: Bool { oracle.isSafe }

  /// The violations, by time.
  package var violations: [Violation] { oracle.violations }

  /// The evidence of equivocation that correct replicas reported.
  package var reportedEvidence: [Evidence] { oracle.accountability.evidence }

  /// What the cluster currently waits for.
  package var stall: FailureStory { oracle.stall(of: cluster) }

  /// The reason why no progress can currently be demanded; nil if it can.
  package var noProgressReason: NoProgressReason? { NoProgressReason(for: cluster) }

  private func isAwaited(_ node: Int) -> Bool {
    oracle.context.isCorrect(node) && cluster.machines[node].isUp
      && members.seat(of: cluster.machines[node].id) != nil
  }

  // MARK: Running

  /// Runs until all blocks are decided or the time is up. The callbacks receive each decided block
  /// and all observations.
  package mutating func run(
    until limit: Micros, onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }, unless isCancelled: () -> Bool = { false }
  ) {
    defer { processObservations(onDecision: onDecision, onObservations: onObservations) }
    mayBeDone = true
    while !isStopped, !isCancelled() {
      if mayBeDone {
        mayBeDone = false
        if isDone { return }
      }
      guard let next = cluster.nextTime(), next <= limit else { return cluster.wait(until: limit) }
      step(onDecision: onDecision, onObservations: onObservations)
    }
  }

  /// Runs until a time, regardless of decisions.
  package mutating func pass(
    until moment: Micros, onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }
  ) {
    while !isStopped, let next = cluster.nextTime(), next <= moment {
      step(onDecision: onDecision, onObservations: onObservations)
    }
    processObservations(onDecision: onDecision, onObservations: onObservations)
    if !isStopped { cluster.wait(until: moment) }
  }

  /// Processes the next event; returns false if there is none. Observations that nothing reacts to,
  /// such as deliveries and metrics, may be passed on only later, by
  /// ``processObservations(onDecision:onObservations:)``.
  @discardableResult
  package mutating func step(
    onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }
  ) -> Bool {
    guard cluster.step() else { return false }
    while paused.waitsForTime, isAsking, let client = paused.next(at: cluster.now) {
      askNext(client)
    }
    if cluster.fabric.log.hasNews {
      processObservations(onDecision: onDecision, onObservations: onObservations)
    }
    return true
  }

  /// Processes all pending observations.
  package mutating func processObservations(
    onDecision: (DecidedBlock) -> Void = { _ in },
    onObservations: ([Observation]) -> Void = { _ in }
  ) {
    while cluster.hasObservations {
      cluster.fabric.log.take(into: &observations)
      onObservations(observations)
      recordCorruptions()
      if isChecked { oracle.recordCorruptions(in: &cluster) }
      // Move the observations into a local array, so that the loop can modify the run. Each
      // observation goes to every observer before the next one is read.
      var batch: [Observation] = []
      swap(&batch, &observations)

      for observation in batch {
        if isChecked { oracle.observe(observation) }
        record(observation, onDecision)
        if !isOfStore { workload.observe(observation, in: &self) }
        if milestones != nil, !oracle.context.faulty.contains(observation.node) {
          milestones?.observe(observation)
        }
      }
      if isChecked { oracle.inspectPeriodically(at: &cluster) }
      if endsAtVerdict { hasFound = hasVerdict }
      if cluster.events >= nextLook {
        hasFound = !oracle.isSafe
        nextLook = cluster.events + 128
      }
      swap(&batch, &observations)
    }
  }

  private mutating func recordCorruptions() {
    guard cluster.fabric.byzantine.changes != corruptions else { return }
    corruptions = cluster.fabric.byzantine.changes
    if !isChecked { oracle.distrust(cluster.faulty) }
    for machine in cluster.faulty where indexes[machine] == nil {
      indexes[machine] = culprits.count
      culprits.append(Culprit(machine: machine, name: cluster.name(of: machine)))
    }
  }

  private mutating func record(_ observation: Observation, _ onDecision: (DecidedBlock) -> Void) {
    switch observation.event {
    case .written(let batch): recorded? += batch
    case .asked where observation.node < cluster.machineCount + cluster.clients.count:
      waits.recordRequest(of: observation.node, at: observation.time)
    case .finished(let finished):
      waits.recordEnd(of: observation.node, at: observation.time)
      cursors.record(finished)
      continueLoad(of: finished.client)
    case .sent(let message, _):
      if oracle.context.faulty.contains(observation.node), let index = indexes[observation.node],
        let kind = message.kind
      {
        culprits[index].sent[kind, default: 0] += 1
      }
    case .executed(let execution): record(execution, observation, onDecision)
    case .installed(let summary): record(observation.node, at: summary.sequence)
    case .restored(let sequence, _): record(observation.node, at: sequence)
    case .died, .started, .unfit, .paused, .resumed: mayBeDone = true
    case .report(let report):
      if oracle.context.isCorrect(observation.node) { record(report, observation) }
    case .denounced(let found):
      if oracle.context.isCorrect(observation.node) {
        blame(found.culprit) { $0.convictedAt = $0.convictedAt ?? observation.time }
      }
    default: break
    }
  }

  private mutating func record(_ node: Int, at sequence: SequenceNumber) {
    executed[node] = sequence
    if sequence >= target { mayBeDone = true }
  }

  // MARK: Counting

  private mutating func record(_ report: Report, _ observation: Observation) {
    switch report {
    case .accepted(_, let digest, _):
      if proposedAt[digest] == nil { proposedAt[digest] = observation.time }
    case .decided(let certificate, let header):
      guard pending[header.height]?.digest == nil, header.height > decidedFinally else { return }
      pending[header.height, default: Progress()].digest = header.digest
      waits.recordDecision(at: observation.time)
      pending[header.height]?.view = certificate.view
      pending[header.height]?.voters = certificate.commits.seats.compactMap { seat in
        seat.index < members.count ? members[seat].id : nil
      }
    case .falseEndorsement(let evidence):
      blame(evidence.culprit) { $0.convictedAt = $0.convictedAt ?? observation.time }
    case .stable(let certificate): certified = max(certified, certificate.sequence)
    case .suspected(let leader, let view, _):
      suspicions.insert(ViewID(view, in: cluster.replica(at: observation.node).epoch))
      blame(leader) { $0.suspicions += 1 }
    case .enteredView(let epoch, let view, _) where view > 0:
      viewChanges.insert(ViewID(view, in: epoch))
    case .rejected(let rejection, _, let sender?) where rejection.impliesFaultySender:
      blame(sender) { $0.refusals += 1 }
    case .evidence(let found):
      blame(found.culprit) { $0.convictedAt = $0.convictedAt ?? observation.time }
    case .enteredEpoch(let epoch, let members):
      guard epoch > self.epoch else { return }
      self.epoch = epoch
      self.members = members
      mayBeDone = true
    default: break
    }
  }

  private mutating func blame(_ name: ReplicaID, _ record: (inout Culprit) -> Void) {
    for index in culprits.indices where culprits[index].name == name { record(&culprits[index]) }
  }

  private mutating func record(
    _ execution: Execution, _ observation: Observation, _ onDecision: (DecidedBlock) -> Void
  ) {
    let sequence = execution.sequence
    record(observation.node, at: sequence)
    guard sequence > decidedFinally, oracle.context.isCorrect(observation.node) else { return }
    let name = cluster.machines[observation.node].id
    guard let seat = members.seat(of: name),
      pending[sequence, default: Progress()].executedBy.insert(name).inserted
    else { return }
    pending[sequence]?.power += members[seat].power
    guard let progress = pending[sequence], isFinal(progress) else { return }
    decidedFinally = sequence
    lastDecision = observation.time

    if sequence >= target, targetDecidedAt == nil { targetDecidedAt = observation.time }
    pending[sequence] = nil
    while isAsking, let client = paused.next(afterBlock: sequence) { askNext(client) }
    let header = execution.header
    let finality = observation.time - (proposedAt[header.digest] ?? observation.time)
    proposedAt[header.digest] = nil
    forgetOldProposals()
    finalities.append(finality)
    if cluster.configuration.solverKind != .none {
      claims += workload.claimCount(of: execution.requests)
    }
    onDecision(
      DecidedBlock(
        block: execution.block, view: progress.view,
        time: observation.time, finality: finality, requests: execution.requests.count,
        voters: progress.voters))
  }

  /// Whether a block counts as final, which it does once a quorum of correct members has executed
  /// it. Beyond the fault bound the correct members aren't a quorum, so it is also enough that all
  /// of them have executed it.
  private func isFinal(_ progress: Progress) -> Bool {
    if members.quorum.isReached(by: progress.power) { return true }
    guard progress.executedBy.count + culprits.count >= members.count else { return false }
    return members.members.allSatisfy { member in
      progress.executedBy.contains(member.id) || culprits.contains { $0.name == member.id }
    }
  }

  /// Bounds the run's memory by dropping the entries for proposals that were never decided, and for
  /// sequence numbers that some machines skipped.
  private mutating func forgetOldProposals() {
    let window = Int(cluster.configuration.parameters.window)
    if pending.count > 2 * window {
      let last = decidedFinally
      pending = pending.filter { $0.key > last }
    }
    guard proposedAt.count > 8 * window else { return }
    let recent = cluster.now - .seconds(600)
    proposedAt = proposedAt.filter { $0.value >= recent }
  }
}
