import Testing
import WitanCrypto
import WitanSimulation

@testable import Witan

/// Real hosts on a network where nothing happens by itself: a test delivers, drops and forges
/// messages, fires timers, and moves the time.
///
/// No replica runs for a *faulty* member: messages to it are kept in `intercepted`, and the test
/// signs messages in its name (see ``MessageForger``).
struct ManualCluster: MessageForger {
  /// A message in flight.
  struct Envelope {
    let message: Message
    let from: Int
    let to: Int
  }

  /// A host with its disk, and a record of what it did.
  struct Node: HostHarness {
    let id: ReplicaID
    var signer: Signer
    /// The only element is the host. Tests aren't optimised, and copy a node whenever they look at it.
    private var storage: [Host]
    var disk: Disk = {
      var disk = Disk()
      disk.reportsSize = false
      return disk
    }()
    /// The pages before each job, for restarts from earlier records.
    var earlierPages: [MemoryPages] = []
    var reports: [Report] = []
    var replies: [Reply] = []
    var answers: [Answer] = []
    /// All messages that it sent, each with the number of records on its disk at that time.
    var sent: [Message] = []
    var recordsWhenSent: [Int] = []
    /// The actions that the latest event caused, and the application's immediate responses by
    /// their places.
    var latest: [HostAction] = []
    var responses: [Int: Response] = [:]
    var isUp = true
    /// The number of actions after which it crashes. Each record that it writes is one.
    var actionsLeft: Int?
    /// The action before which it crashed.
    var prevented: HostAction?
    /// Whether a job of the worker lasts until `finishJob`.
    var worksSlowly = false
    var job: HostAction?
    /// Replaces all rulings of its solver.
    var solverOutcome: Ruling.Outcome?

    init(id: ReplicaID, signer: Signer, host: Host) {
      self.id = id
      self.signer = signer
      storage = [host]
    }

    var host: Host {
      get { storage[0] }
      _modify { yield &storage[0] }
    }

    /// Reads the time in place, because a copy of the host is slow.
    var timerDue: Micros? {
      storage.withUnsafeBufferPointer { $0.baseAddress?.pointee.engine.timerDue }
    }

    func ruling(on claim: any Provable) -> Ruling {
      solverOutcome.map { Ruling($0) } ?? claim.solveInThisProcess()
    }

    var replica: Replica {
      get { host.engine.replica }
      set { host.engine.withReplica { $0 = newValue } }
    }
    var records: [Journal.Record] {
      get { disk.journal }
      set { disk.journal = newValue }
    }

    var recovery: Journal.Recovery { Journal.Recovery(records) }
  }

  let authority: SimulatedAuthority
  let genesis: Genesis
  /// The number of members in the first epoch. Other nodes are observers.
  let count: Int
  let faulty: Set<Int>
  let application: Deployment
  var nodes: [Node] = []
  var inFlight: [Envelope] = []
  /// Messages to faulty members.
  var intercepted: [Envelope] = []
  var now: Micros
  /// Whether `run` delivers a message; it drops the others.
  var delivers: (Envelope) -> Bool = { _ in true }
  /// The amount by which the time of day is ahead on all nodes.
  var clockOffset: Micros = 0
  /// Replaces the application's verdicts on blocks; nil leaves a block without verdict.
  var verdict: ((Int, Block) -> Verdict?)?
  /// Whether a node's application leaves a question open, until `answerWithheld`.
  var withholds: (Int, Question) -> Bool = { _, _ in false }
  var withheld: [(node: Int, question: Question)] = []

  init(
    _ count: Int = 4, powers: [VotingPower] = [], faulty: Set<Int> = [], observers: Int = 0,
    application: Deployment = .store,
    _ adjust: (inout Parameters) -> Void = { _ in }
  ) throws {
    var parameters = Parameters.withoutDelays
    (parameters.checkpointInterval, parameters.window) = (4, 16)
    adjust(&parameters)
    try self.init(
      powers: powers.isEmpty ? Array(repeating: 1, count: count) : powers, faulty: faulty,
      observers: observers, parameters: parameters, name: "cluster", at: .seconds(1),
      application: application)
  }

  init(
    powers: [VotingPower], faulty: Set<Int> = [], observers: Int, parameters: Parameters,
    name: String, at now: Micros, application: Deployment = .store
  ) throws {
    let authority = SimulatedAuthority(seed: 7)
    let members = powers.enumerated().map {
      Member(id: $0.replicaID, key: authority.signer(UInt64($0)).publicKey, power: $1)
    }
    self.authority = authority
    self.faulty = faulty
    self.application = application
    self.now = now
    count = powers.count
    genesis = try Genesis(
      name: name, members: members, parameters: parameters, applicationName: "store",
      applicationRoot: application.root)
    for index in 0..<count + observers {
      let (id, signer) = (index.replicaID, authority.signer(UInt64(index)))
      nodes.append(Node(id: id, signer: signer, host: try host(id, signer)))
    }
    for index in correct { perform(at: index) }
  }

  func host(
    _ id: ReplicaID, _ signer: Signer, from checkpoint: TrustedCheckpoint? = nil,
    journal: [Journal.Record] = [], hasLostVotes: Bool = false,
    pages: any PageSource = MemoryPages()
  ) throws -> Host {
    var host = try Host(
      genesis: genesis, from: checkpoint, identity: id, signer: signer, scheme: scheme,
      journal: journal, hasLostVotes: hasLostVotes, pages: pages, at: moment,
      application: application)
    host.delegated = .all
    return host
  }

  /// The nodes that run a replica.
  var correct: [Int] { nodes.indices.filter { !faulty.contains($0) } }
  var moment: Moment { Moment(now, timeOfDay: Timestamp(now + clockOffset)) }

  subscript(index: Int) -> Replica { nodes[index].replica }

  // MARK: Messages

  /// Delivers a message over its signer's connection or another's, and returns why it was refused.
  @discardableResult
  mutating func send(_ message: Message, to index: Int, from sender: Int? = nil) -> MessageError? {
    let peer = sender.map { nodes[$0].id } ?? message.signed?.signer ?? 0
    do throws(MessageError) {
      let verified = try nodes[index].replica.verifier.verify(message, from: peer)
      let count = nodes[index].reports.count
      handle(.message(verified), at: index)
      for case .rejected(let rejection, _, _) in nodes[index].reports[count...] {
        return rejection
      }
      return nil
    } catch { return error }
  }

  /// Delivers a message to all correct replicas, and what follows from it.
  mutating func broadcast(_ message: Message) {
    for index in correct { send(message, to: index) }
    run()
  }

  /// Delivers messages until none is in flight.
  mutating func run() {
    var count = 0
    while !inFlight.isEmpty, count < 100_000 {
      let envelope = inFlight.removeFirst()
      if delivers(envelope) { deliver(envelope) }
      count += 1
    }
  }

  /// Delivers the chosen messages, and none that follow from them.
  mutating func deliver(where isChosen: (Envelope) -> Bool) {
    let chosen = inFlight.filter(isChosen)
    inFlight.removeAll(where: isChosen)
    for envelope in chosen { deliver(envelope) }
  }

  private mutating func deliver(_ envelope: Envelope) {
    if faulty.contains(envelope.to) {
      intercepted.append(envelope)
    } else if nodes[envelope.to].isUp {
      send(envelope.message, to: envelope.to, from: envelope.from)
    }
  }

  // MARK: Time

  /// Lets time pass. Timers fire when they are due, and messages arrive at once if `isConnected`.
  mutating func elapse(_ span: Micros, isConnected: Bool = true) {
    let end = now + span
    if isConnected { run() }
    while let (index, due) = nextTimer, due <= end {
      now = max(now, due)
      handle(.timer, at: index)
      if isConnected { run() }
    }
    now = end
  }

  /// Lets time pass in small steps until a condition holds.
  mutating func elapse(atMost span: Micros = .seconds(60), until isDone: (ManualCluster) -> Bool) {
    let end = now + span
    while !isDone(self), now < end { elapse(.milliseconds(10)) }
  }

  private var nextTimer: (Int, Micros)? {
    var next: (Int, Micros)?
    for index in correct where nodes[index].isUp {
      guard let due = nodes[index].timerDue else { continue }
      if let next, next.1 <= due { continue }
      next = (index, due)
    }
    return next
  }

  /// The time at which a timer fires; nil if it doesn't run.
  func due(_ timer: Witan.Timer, at index: Int) -> Micros? { nodes[index].replica.timers[timer] }

  /// Moves the time to when a timer is due and fires that timer alone.
  @discardableResult
  mutating func fire(_ timer: Witan.Timer, at index: Int) -> Bool {
    guard let due = due(timer, at: index) else { return false }
    now = max(now, due)
    act(at: index) {
      $0.engine.now = $1
      $0.engine.onTimer(timer)
    }
    return true
  }

  /// Has a replica leave for a view.
  mutating func leave(_ index: Int, for view: View, because suspicion: Suspicion = .joined) {
    act(at: index) { $0.engine.leave(for: view, because: suspicion, at: $1) }
  }

  /// Has a replica suspect its leader, as when its progress timer fires.
  mutating func suspectLeader(at index: Int) {
    let replica = self[index]
    leave(
      index, for: replica.view.next,
      because: .noProgress(waited: Duration(replica.viewTimeout)))
  }

  // MARK: Actions

  mutating func handle(_ event: HostEvent, at index: Int) {
    act(at: index) { $0.handle(event, at: $1) }
  }

  private mutating func act(
    at index: Int, _ body: (inout Host, Moment) -> Void
  ) {
    nodes[index].latest = []
    nodes[index].responses = [:]
    body(&nodes[index].host, moment)
    perform(at: index)
  }

  /// Performs what a host asks for, until it has no more to do or its node crashes.
  mutating func perform(at index: Int) {
    while nodes[index].isUp, let action = nodes[index].host.next() {
      if survives(action, at: index) { perform(action, at: index) }
    }
  }

  private mutating func perform(_ action: HostAction, at index: Int) {
    nodes[index].latest.append(action)
    nodes[index].begin(action)
    switch action {
    case .work:
      if nodes[index].job != nil { Issue.record("r\(index) has two jobs at once") }
      nodes[index].earlierPages.append(nodes[index].disk.worker.store)
      if nodes[index].worksSlowly {
        nodes[index].job = action
      } else {
        nodes[index].complete(action, at: moment)
      }
    case .send(let message, let receiver): send(message, from: index, to: receiver)
    case .reply(let reply, _): nodes[index].replies.append(reply)
    case .answer(let answer, _): nodes[index].answers.append(answer)
    case .ask(let question):
      if let response = respond(to: question, at: index) {
        nodes[index].responses[nodes[index].latest.count - 1] = response
        nodes[index].host.handle(.response(response), at: moment)
      }
    case .report(let report): nodes[index].reports.append(report)
    default: nodes[index].complete(action, at: moment)
    }
  }

  private mutating func send(_ message: Message, from index: Int, to receiver: ReplicaID?) {
    nodes[index].sent.append(message)
    nodes[index].recordsWhenSent.append(nodes[index].records.count)
    let receivers = receiver.map { [$0] } ?? nodes[index].replica.members.members.map(\.id)
    for to in receivers.map({ Int($0.rawValue) }) where to != index && to < nodes.count {
      inFlight.append(Envelope(message: message, from: index, to: to))
    }
  }

  private mutating func respond(to question: Question, at index: Int) -> Response? {
    if withholds(index, question) {
      withheld.append((index, question))
      return nil
    }
    if let verdict, case .validate(let block) = question {
      return verdict(index, block).map { .validated(block.digest, $0) }
    }
    return nodes[index].host.respond(to: question)
  }

  /// Answers the questions that the applications left open.
  mutating func answerWithheld() {
    withholds = { _, _ in false }
    let waiting = withheld
    withheld = []
    for (index, question) in waiting {
      if let response = nodes[index].host.respond(to: question) {
        handle(.response(response), at: index)
      }
    }
  }
}

extension Engine {
  mutating func leave(for view: View, because suspicion: Suspicion, at moment: Moment) {
    now = moment
    var effects = effects
    withReplica {
      $0.now = moment.uptime
      $0.sendViewChange(for: view, because: suspicion, into: &effects)
    }
    self.effects = effects
    performEffects()
  }
}
