import Witan
import WitanEvents

/// Checks each step of the correct machines as it happens, against the protocol's specification and
/// against the other rules in this folder. These checks look inside the hosts, so the `Oracle`,
/// which sees only observations, can't make them. A broken rule is passed on to the `Oracle` as an
/// observation.
///
/// Most checks apply only to *traced* machines, whose hosts record their steps.
struct StepChecker: Sendable {
  /// What is known about one machine.
  private struct Record: Sendable {
    /// Checks the machine's writes to its journal; nil unless the machine's steps are traced.
    var journal: JournalWatch?
    var timeouts = TimeoutRules()
    var transfers = TransferRules()
    var replies = ReplyRules()
    var traffic = TrafficRules()
  }

  /// The maximum number of adversaries' messages that a run checks against `MessageRules`. Checking
  /// all messages of a flood would take too long, and they are repetitive.
  private static let checkedLimit = 1_500

  private let genesis: Genesis
  private let scheme: SignatureScheme
  private var records: [Record] = []
  /// Nil unless the hosts are checked against the specification.
  private var conformance: Conformance?
  private var disclosures: DisclosureRules
  private var clocks: ClockRule
  /// The number of adversaries' messages that were checked against the `MessageRules`.
  private var checked = 0

  init(_ genesis: Genesis, scheme: SignatureScheme) {
    self.genesis = genesis
    self.scheme = scheme
    disclosures = DisclosureRules(genesis)
    clocks = ClockRule(genesis)
  }

  // MARK: The machines

  var isTracing: Bool { conformance != nil }

  mutating func addMachine(with clock: LocalClock) {
    records.append(Record())
    clocks.add(clock)
  }

  /// Starts to record the steps of all correct machines, and to check them against the
  /// specification.
  mutating func trace(_ machines: inout Machines, on fabric: borrowing Fabric) {
    conformance = Conformance(genesis, members: fabric.homes.count)
    for index in machines.indices {
      let journal = machines[index].disk.journal
      records[index].journal = JournalWatch(journal)
      for case .leftView(let change) in journal { conformance?.assume(change) }
      machines[index].host.engine.tracer.isOn = true
    }
    for index in fabric.byzantine.faulty { exempt(&machines[index]) }
  }

  /// Stops checking a machine against the specification, which from now on treats it as faulty and
  /// lets it sign anything.
  mutating func exempt(_ machine: inout Machine) {
    conformance?.model.facts.isCorrect[Int(machine.id.rawValue)] = false
    records[machine.index].journal = nil
    machine.host.engine.tracer.isOn = false
  }

  mutating func recordRestart(of machine: inout Machine, hasJournal: Bool) {
    records[machine.index].timeouts = TimeoutRules()
    if !hasJournal { records[machine.index].replies = ReplyRules() }
    guard records[machine.index].journal != nil else { return }
    records[machine.index].journal = JournalWatch()
    machine.host.engine.tracer.isOn = true
  }

  mutating func recordCopy(ofJournal original: UInt32, as copy: UInt32, of member: ReplicaID) {
    conformance?.copy(journal: original, as: copy, of: Int(member.rawValue))
  }

  mutating func record(_ clock: LocalClock, of machine: Int, at now: Micros) {
    clocks.set(clock, of: machine, at: now)
  }

  mutating func record(_ governance: Governance, before block: SequenceNumber) {
    disclosures.record(governance, before: block)
  }

  /// Whether the faulty machines exceed the fault bound among the members that this machine knows.
  /// That can happen to a machine that is some epochs behind, if the members that it knows have
  /// since left and misuse their old keys.
  private func exceedsFaultBound(at machine: inout Machine, on fabric: inout Fabric) -> Bool {
    machine.host.engine.replica.currentMembers.hasCorrectMember(
      fabric.byzantine.faulty.map { fabric.names[$0] })
  }

  // MARK: Time

  mutating func recordSuspicion(at machine: Int) { records[machine].timeouts.suspicions += 1 }

  mutating func recordStart(
    of action: HostAction, asTask task: UInt32, at machine: Int, _ uptime: Micros
  ) {
    switch action {
    case .solve: return
    case .write, .checkInBackground: records[machine].timeouts.begin(task: task, at: uptime)
    default: break
    }
    records[machine].timeouts.beginWork(task, at: uptime)
  }

  mutating func recordEnd(ofTask task: UInt32, at machine: Int, _ uptime: Micros) {
    records[machine].timeouts.end(task: task, at: uptime)
  }

  /// Records how long correct peers' answers to this machine's round-trip probes have waited in its
  /// inbox. The replica measures that wait as part of the round trip, so it justifies a longer
  /// timeout.
  private mutating func recordWaits(
    of frames: [Unchecked], at machine: inout Machine, on fabric: inout Fabric
  ) {
    for unchecked in frames where unchecked.frame.dropFirst().first == StatementKind.status.rawValue
    {
      guard case .replica(let peer) = unchecked.source,
        !fabric.homes(of: peer).contains(where: fabric.byzantine.intercepted.contains),
        case .status(let status)? = try? Message(decoding: unchecked.frame),
        status.body.probe.isAnswer
      else { continue }
      let roundTrip = machine.clock.monotonic(at: fabric.now) - status.body.probe.sentAt
      records[machine.index].timeouts.add(roundTripUntilCheck: roundTrip)
    }
  }

  func checkTime(of header: BlockHeader, at machine: inout Machine, on fabric: inout Fabric) {
    guard !clocks.allows(header.timestamp, within: machine.host.clockTolerance, at: fabric.now)
    else { return }
    fabric.report("it validates a block from the future", kind: .invalid, at: machine.index)
  }

  /// Checks a machine's timeouts and the sizes of its waiting requests. This is skipped while the
  /// machine has unfinished tasks, because two things wait for a write to the journal: the report
  /// of a failed view, and the revision of the mempool when a view begins.
  func checkAfterTimer(_ machine: inout Machine, on fabric: inout Fabric) {
    guard machine.tasks.isEmpty else { return }
    let problem = records[machine.index].timeouts.problem(of: machine.host.engine.replica)
    fabric.report(problem, kind: .timeout, at: machine.index)

    // No waiting request may exceed the size limit, because a request that fits into no block would
    // hold up all that follow it. The limit changes only between epochs, so epoch 0 needs no check.
    guard machine.host.engine.replica.epoch > 0, machine.host.engine.replica.phase == .active else {
      return
    }
    let limit = max(
      machine.host.engine.replica.parameters.requestByteLimit,
      machine.host.governance.parameters.requestByteLimit)
    if machine.host.oldestWaitingRequests(64).contains(where: { $0.footprint > limit }) {
      fabric.report("a waiting request exceeds the limit of \(limit) bytes", at: machine.index)
    }
  }

  // MARK: What arrives

  mutating func checkArrival(of packet: UInt32, at machine: inout Machine, on fabric: inout Fabric)
  {
    let sender = fabric.packets[packet].sender
    guard sender < fabric.names.count else { return }
    let content = fabric.packets.content(at: packet)
    let isHonest = !fabric.byzantine.intercepted.contains(sender)
    if case .message(.status(let status)) = content, status.body.probe.isAnswer,
      isHonest || !fabric.byzantine.faulty.contains(sender)
        || exceedsFaultBound(at: &machine, on: &fabric)
    {
      let roundTrip = machine.clock.monotonic(at: fabric.now) - status.body.probe.sentAt
      records[machine.index].timeouts.add(roundTrip: roundTrip)
    }
    if case .message(.request(let request)) = content {
      records[machine.index].traffic.recordCopy(of: request.digest, from: fabric.names[sender])
    }
    guard !isHonest, checked < Self.checkedLimit else { return }
    let name = fabric.names[sender]
    if case .message(let message) = content {
      // Most messages of an adversary are its own votes, so check only about a quarter of those.
      guard !message.isVote || message.signed?.signer != name || fabric.events.isMultiple(of: 4)
      else { return }
      checked += 1
    }
    let forgery = forgery(in: content, from: name, acceptedBy: machine.host)
    fabric.report(
      forgery.map { "it accepts from \(name) \($0)" }, kind: .forgery, at: machine.index)
  }

  /// Describes a packet that a host's verifier accepts, although it breaks a rule.
  private func forgery(in content: Packet.Content, from sender: ReplicaID, acceptedBy host: Host)
    -> String?
  {
    let verifier = host.engine.replica.verifier
    switch content {
    case .message(let message):
      guard (try? verifier.verify(message, from: sender)) != nil else { return nil }
      let rules = MessageRules(message, from: sender, to: host, in: genesis, scheme: scheme)
      return rules.broken.map { "a \(message.kind?.name ?? "request") against the rule that \($0)" }
    case .request(let request) where !request.isSigned(chain: genesis.digest, scheme: scheme):
      return (try? verifier.verify(request)).map { _ in "a request that its client hasn't signed" }
    case .query(let query) where !query.isSigned(chain: genesis.digest, scheme: scheme):
      return (try? verifier.verify(query)).map { _ in "a query that its client hasn't signed" }
    default: return nil
    }
  }

  // MARK: What leaves

  mutating func check(
    _ reply: Reply, over connections: [UInt64], at machine: inout Machine, on fabric: inout Fabric
  ) {
    let index = machine.index
    if machine.isHonest {
      var problem = records[index].replies.problem(
        of: reply, afterExecuting: machine.host.engine.replica.executed)
      if problem == nil, !connections.isEmpty, machine.host.engine.tracer.isOn {
        problem = records[index].replies.problemOfProbe(answeredBy: reply, at: fabric.now)
      }
      fabric.report(problem, at: index)
    }
    records[index].replies.record(reply, at: fabric.now)
  }

  /// Checks the traced steps that have become durable, and then an action of the host, including
  /// each statement of the machine's own that the action makes known.
  mutating func check(
    _ action: borrowing HostAction, at machine: inout Machine, on fabric: inout Fabric
  ) {
    checkSteps(of: &machine, on: &fabric)
    let member = Int(machine.id.rawValue)
    var own = OwnStatements(id: machine.id)
    own.add(action, of: &machine.host)
    switch copy action {
    case .write(let written): checkWrite(written, isWhole: false, at: &machine, on: &fabric)
    case .rewrite(let written): checkWrite(written, isWhole: true, at: &machine, on: &fabric)
    case .ask(.offer(let request)):
      records[machine.index].traffic.recordOffer(of: request.digest, at: fabric.now)
    case .send(.endorsement(let endorsement), nil):
      let problem = records[machine.index].traffic.problem(
        ofAnnouncing: endorsement.statement.digest)
      fabric.report(problem, kind: .storm, at: machine.index)
    case .send(let message, let receiver?):
      checkTraffic(message, to: receiver, from: &machine, on: &fabric)
      let problem = disclosures.problem(of: message, to: receiver, by: machine.host)
      fabric.report(problem, kind: .disclosure, at: machine.index)
    case .check(let frame): recordWaits(of: [frame], at: &machine, on: &fabric)
    case .checkInBackground(let frames): recordWaits(of: frames, at: &machine, on: &fabric)
    case .ask(.execute(let execution)):
      // Tell the specification of this block's decision even if its record isn't durable yet. A
      // decision is a fact about the network rather than this member's own state, so a crash can't
      // undo it.
      for case .record(.decided(let certificate)) in machine.disk.steps
      where certificate.sequence == execution.sequence {
        conformance?.record(.record(.decided(certificate)), of: member)
      }
      conformance?.execute(execution.header, by: member)
      reportDeviation("executes #\(execution.sequence)", at: &machine, on: &fabric)
    default: break
    }
    for statement in own.all(among: { conformance?.members(of: $0) }) {
      if [.prePrepare, .prepare, .status].contains(statement.kind) {
        checkEarly(statement, at: &machine, on: &fabric)
      }
      conformance?.send(statement, of: member)
      reportDeviation("lets out its \(statement.words)", at: &machine, on: &fabric)
    }
  }

  private mutating func checkTraffic(
    _ message: Message, to receiver: ReplicaID, from machine: inout Machine, on fabric: inout Fabric
  ) {
    var problem: String?
    switch message {
    case .request(let request):
      problem = records[machine.index].traffic.problem(
        ofCopying: request.digest, to: receiver, by: machine.host.engine.replica, at: fabric.now)
    // An adversary can send its copies as raw frames, which aren't counted.
    case .endorsement(let endorsement)
    where !fabric.homes(of: receiver).contains(where: fabric.byzantine.intercepted.contains):
      problem = records[machine.index].traffic.problem(
        ofEndorsing: endorsement.statement.digest, to: receiver, among: fabric.names.count)
    default: break
    }
    fabric.report(problem, kind: .storm, at: machine.index)
  }

  /// Checks the step that produced a pre-prepare, prepare or status ahead of the steps that aren't
  /// durable yet. Such a message may be sent before earlier locks and decisions are synced, because
  /// its rules in the specification read nothing that those records change.
  private mutating func checkEarly(
    _ statement: Statement, at machine: inout Machine, on fabric: inout Fabric
  ) {
    for step in machine.disk.steps {
      if case .record(let record) = step, record.sequence == nil { return }
      guard case .message(let message, _) = step, message.signed?.statement == statement else {
        continue
      }
      conformance?.record(step, of: Int(machine.id.rawValue))
      return reportDeviation(step.words, at: &machine, on: &fabric)
    }
  }

  /// Checks the steps that have become durable.
  mutating func checkSteps(of machine: inout Machine, on fabric: inout Fabric) {
    if !machine.host.engine.tracer.outputs.isEmpty {
      machine.disk.steps += machine.host.engine.tracer.takeOutputs()
    }
    guard let steps = machine.disk.takeDurableSteps() else { return }
    let index = machine.index
    let member = Int(machine.id.rawValue)
    conformance?.use(journal: machine.disk.number, by: member)
    for step in steps {
      conformance?.record(step, of: member)
      reportDeviation(step.words, at: &machine, on: &fabric)
      let problem = records[index].transfers.problem(
        of: step, at: &machine, among: fabric.names.count, in: genesis)
      fabric.report(problem, at: index)
      fabric.report(disclosures.problemOfFeed(step, by: machine.host), kind: .disclosure, at: index)
    }
  }

  private mutating func checkWrite(
    _ written: [Journal.Record], isWhole: Bool, at machine: inout Machine, on fabric: inout Fabric
  ) {
    let replied = records[machine.index].replies.repliedUpTo
    let problems = records[machine.index].journal?.problems(
      ofWriting: written, isWhole: isWhole, by: &machine.host, repliedUpTo: replied)
    for problem in problems ?? [] { fabric.report(problem, at: machine.index) }
  }

  /// Reports the rule of the specification that the last step broke, if any. The machine is then
  /// exempted from further checks, because its later steps would only repeat the finding.
  private mutating func reportDeviation(
    _ step: @autoclosure () -> String, at machine: inout Machine, on fabric: inout Fabric
  ) {
    guard let rule = conformance?.broken.take(), machine.host.engine.tracer.isOn else { return }
    // The rule `leave.after-quorum` demands a quorum that the replica infers from the word of f + 1
    // members. That inference is sound only within the fault bound, so don't report it beyond.
    if rule.name != "leave.after-quorum" || !exceedsFaultBound(at: &machine, on: &fabric) {
      let detail = "it \(step()), which breaks the rule \(rule.name). \(rule.explanation)"
      fabric.report(detail, kind: .conformance, height: rule.height, at: machine.index)
    }
    exempt(&machine)
  }
}
