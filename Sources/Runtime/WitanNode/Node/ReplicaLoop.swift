import Witan
import WitanText

/// Runs a host on the calling thread. This thread never waits for the disk, the network or many
/// signature checks.
final class ReplicaLoop<App: Replicated> {
  private var host: Host<App>
  private let storage: PatientStorage
  private let worker: ConditionLock<StateWorker<PatientStorage>>
  private let log: LogFunction
  private let transport: any Transport
  private let mailbox: Mailbox
  private let published: PublishedState
  private let inspections: Inspections<App>
  private let observer: (any NodeObserver)?
  private var responder: (any NodeResponder)?
  private var solver: SolverVersion?
  private let signer: Signer
  /// The time at which the responder is asked for a request.
  private var requestDue: Micros?
  private let handlers: [String: @Sendable ([UInt8]) -> [UInt8]?]
  /// Writes to the journal and the archive, in order.
  private let journal: WorkerPool
  /// Performs jobs on the state, which may take longer than a vote can wait.
  private let states: WorkerPool
  /// Reads pages for peers.
  private let readers: WorkerPool
  /// Answers queries, which may read many rows.
  private let answerers: WorkerPool
  private let checkers: WorkerPool
  private let checkerCount: Int
  /// Frames to check after this turn's actions.
  private var unchecked: [Unchecked] = []
  /// The number of frames that the checkers have.
  private var checking = 0
  /// The number of votes that this thread may still check in this turn. Other frames count as several.
  private var ownChecks = 0
  private var clients = ClientConnections()
  private var outgoing: [OutgoingFrame] = []
  private var connected: Set<ReplicaID> = []
  /// Limits the log's lines about connections.
  private var connectionLines = Allowance(burst: 64, perSecond: 1)
  /// Questions that the node answers on this thread. A single machine gets an eighth of them.
  private var questions = Allowance(burst: 1_024, perSecond: 2_048)
  private var metrics = NodeMetrics()
  /// Nil unless a write is in progress. The host requests one at a time.
  private var writeBegan: Micros?
  private var isDiskHanging = false
  /// Whether the next write replaces the journal, which may lack its owner or have records that the
  /// host doesn't know.
  private var isJournalStale = false
  private let owner: [UInt8]
  /// The epoch whose members the transport admits.
  private var admitted: Epoch = 0

  init(
    _ host: Host<App>, _ worker: StateWorker<PatientStorage>,
    _ configuration: NodeConfiguration, transport: any Transport,
    mailbox: Mailbox, published: PublishedState, inspections: Inspections<App>
  ) throws(Diagnostic) {
    self.host = host
    storage = worker.store
    self.worker = ConditionLock(worker)
    log = configuration.log
    self.transport = transport
    self.mailbox = mailbox
    self.published = published
    owner = Journal.Owner(genesis: configuration.genesis.digest, replica: host.replica.id).record
    self.inspections = inspections
    observer = configuration.observer
    responder = configuration.responder? { mailbox.append(.wake) }
    handlers = configuration.questions
    signer = Signer(configuration.key)
    requestDue = responder == nil ? nil : 0
    self.host.delegated = .all
    self.host.solvers = responder?.solvers
    self.host.auditPeriod = configuration.auditPeriod
    checkerCount = max(1, configuration.checkingThreads ?? SystemThread.processors)
    journal = try WorkerPool(threads: 1)
    answerers = try WorkerPool(threads: 1)
    states = try WorkerPool(threads: 1)
    readers = try WorkerPool(threads: 1)
    checkers = try WorkerPool(threads: checkerCount)
    // Enough that no thread runs out of work during a turn of the loop.
    self.host.checksAtOnce = 64 * checkerCount
  }

  /// Returns when the node has to stop. Throws if a write failed.
  func run(replacingJournal: Bool) throws {
    isJournalStale = replacingJournal
    defer {
      mailbox.close()
      // Bounded: one write and one job at most.
      published.update { $0.isRunning = false }
      for queue in [journal, states, readers, answerers, checkers] { queue.finish() }
    }
    performActions()
    while true {
      for event in mailbox.take(until: requestDue.map { min($0, host.alarm ?? $0) } ?? host.alarm) {
        switch event {
        case .received(let events): handle(events)
        case .host(let event): handle(event)
        case .checked(let frames):
          checking -= frames.count
          for frame in frames { handle(frame) }
        case .submitted(let request):
          host.handle(.request(request), at: SystemClock.now)
          send(.request(request.value), to: nil)
        case .wake: resume()
        case .failed(let error): throw error
        case .stop: return
        }
      }
      if let alarm = host.alarm, alarm <= SystemClock.uptime {
        host.handle(.alarm, at: SystemClock.now)
      }
      if let requestDue, requestDue <= SystemClock.uptime { submitOwnRequest() }
      performActions()
    }
  }

  private func submitOwnRequest() {
    let now = SystemClock.now
    requestDue = now.uptime + .milliseconds(250)
    guard !host.replica.lacksState,
      let operations = responder?.nextRequest(to: host.application, at: now.timeOfDay),
      !operations.isEmpty
    else { return }
    let request = Request(
      number: now.timeOfDay.rawValue,
      expiry: host.replica.executed.advanced(by: host.replica.parameters.requestLifetime),
      operations: operations, signer: signer, chain: host.verifier.chain)
    if let verified = try? host.verifier.verify(request) { mailbox.append(.submitted(verified)) }
  }

  private func resume() {
    for response in responder?.resume({ host.respond(to: $0) }) ?? [] {
      host.handle(.response(response), at: SystemClock.now)
    }
    for inspection in inspections.take() { inspection.run(&host) }
  }

  private func handle(_ event: HostEvent) {
    switch event {
    case .written, .archived:
      metrics.journalWrites += 1
      metrics.journalTime = metrics.journalTime + (SystemClock.uptime - (writeBegan.take() ?? 0))
    default: break
    }
    host.handle(event, at: SystemClock.now)
  }

  private func handle(_ checked: Checked) {
    if let (key, connection) = checked.client, let (number, isQuery) = checked.call {
      clients.add(.init(key: key, number: number, isQuery: isQuery), from: connection)
    }
    if case .chunk(let chunk)? = checked.message {
      metrics.fetchedBytes += UInt64(chunk.body.byteCount)
    }
    if let observer, let message = checked.message { observer.received(message) }
    if responder != nil, let signed = checked.message?.signed {
      responder?.observe(.received(signed), at: SystemClock.timeOfDay)
    }
    host.handle(.checked(checked), at: SystemClock.now)
  }

  /// While the disk is full or hangs, frames are dropped: the records that they cause would fill the
  /// memory. The replica catches up later.
  private func handle(_ events: [TransportEvent]) {
    let isStalled = isDiskHanging || (writeBegan != nil && published.status.isDiskFull)
    for event in events {
      if isStalled, case .frame(_, from: .replica) = event { continue }
      handle(event)
    }
  }

  private func handle(_ event: TransportEvent) {
    switch event {
    case .frame(let frame, .client(let connection)) where NodeQuestion.isQuestion(frame):
      guard questions.take(at: SystemClock.uptime), let (id, question) = NodeQuestion.read(frame)
      else { return }
      let answer = Array((["id": .unsigned(id), "result": result(of: question)] as JSON).text.utf8)
      _ = questions.charge(NodeQuestion.surcharge(for: answer), at: SystemClock.uptime)
      outgoing.append(OutgoingFrame(answer, to: .client(connection)))
    case .frame(let frame, let source):
      metrics.receivedFrames += 1
      if case .client(let connection) = source { clients.open(connection) }
      host.handle(.frame(frame, from: source), at: SystemClock.now)
    case .clientLeft(let connection): clients.remove(connection)
    case .connected(let id):
      connected.insert(id)
      if connectionLines.take(at: SystemClock.uptime) { log(.info, "\(id) is connected") }
    case .disconnected(let id, let reason):
      connected.remove(id)
      if connectionLines.take(at: SystemClock.uptime) {
        log(.notice, "lost the connection to \(id): \(reason)")
      }
    case .unreachable(let id, let address, let reason):
      log(.warning, "can't reach \(id) at \(address): \(reason)")
    case .dropped(let id, let count):
      metrics.droppedFrames += UInt64(count)
      log(.notice, "dropped \(count) frames for \(id), which doesn't read them")
    }
  }

  private func result(of question: NodeQuestion) -> JSON {
    guard question.method != "status" else { return published.status.json }
    return .optional(handlers[question.method]?(question.argument)) { .string(Hex.encode($0)) }
  }

  // MARK: Actions

  private func performActions() {
    ownChecks = 64
    while let action = host.next() { perform(action) }
    if !outgoing.isEmpty {
      metrics.sentFrames += UInt64(outgoing.count)
      transport.send(exchange(&outgoing, with: []))
    }
    if !unchecked.isEmpty { submitChecks(exchange(&unchecked, with: [])) }
    admitMembers()
    watchDisk()
    followSolver()
    let replica = host.replica
    published.update { status in
      status.replica = replica.id
      status.epoch = replica.epoch
      status.view = replica.view
      status.leader = replica.currentLeader
      status.executed = replica.executed
      status.stable = replica.stableSequence
      status.connected = connected
      status.isSplit = replica.split != nil
      status.isRejoining = replica.hasLostVotes
      status.lacksState = replica.lacksState
      status.hasSeat = replica.hasVotingPower
      status.isDiskHanging = isDiskHanging
      status.waitingRequests = host.waitingRequests
      status.solverProblem = responder?.problem
      status.metrics = metrics
    }
  }

  private func watchDisk() {
    let wasHanging = isDiskHanging
    isDiskHanging = writeBegan.map { SystemClock.uptime - $0 > .seconds(5) } ?? false
    guard isDiskHanging, !wasHanging, !published.status.isDiskFull else { return }
    log(.error, "a write has taken five seconds: the node doesn't vote until it ends")
  }

  /// A replica needs the latest members before it enters their epoch: they have the state.
  private func admitMembers() {
    let verifier = host.verifier
    guard verifier.latestEpoch > admitted else { return }
    for epoch in [verifier.latestEpoch.previous, verifier.latestEpoch] where epoch > admitted {
      if let members = verifier.members(of: epoch) { transport.admit(members.members) }
    }
    transport.limitRequests(to: Int(verifier.parameters.requestByteLimit))
    admitted = verifier.latestEpoch
  }

  /// Waking two threads takes longer than a few signatures. And votes that are checked one after the other
  /// reach their quorum before the last ones are checked.
  private func check(_ frame: Unchecked) {
    guard ownChecks > 0, frame.isVote || checking == 0 && frame.byteCount < 4_096 else {
      return unchecked.append(frame)
    }
    ownChecks -= frame.isVote ? 1 : 8 + frame.byteCount / 128
    handle(frame.checked())
  }

  private func submitChecks(_ frames: [Unchecked]) {
    checking += frames.count
    let share = min(16, (frames.count + checkerCount - 1) / checkerCount)
    for start in stride(from: 0, to: frames.count, by: share) {
      let part = frames[start..<min(start + share, frames.count)]
      checkers.submit { [mailbox] in mailbox.append(.checked(part.map { $0.checked() })) }
    }
  }

  private func perform(_ action: HostAction) {
    let storage = storage.storage
    observer?.performs(action)
    // A new file costs about as much as a mebibyte of records, so the journal counts as larger, and takes
    // longer to double. Members differ in this, so that they don't all pause for a rewrite together.
    let overhead = (4 + Int(host.replica.id.rawValue % 4)) << 18
    switch action {
    case .write(let records) where !isJournalStale:
      write { .written(journalSize: try storage.append(records.map(\.encoded)) + overhead) }
    case .write(let records), .rewrite(let records):
      isJournalStale = false
      let journal = EncodedJournal(owner: owner, records: records[...])
      write { .written(journalSize: try storage.replaceJournal(with: journal) + overhead) }
    case .archive(let records, let end):
      write {
        try storage.archive(records.map(\.encoded), until: end)
        return .archived
      }
    case .work(let job, let delay):
      submit(to: states) { [worker] in
        SystemClock.sleep(for: delay)
        return .worked(try worker.enter { worker in Result { try worker.perform(job) } }.get())
      }
    case .read(let request): submit(to: readers) { request.read() }
    case .send(let message, let replica): send(message, to: replica)
    case .reply(let reply):
      send(reply.encoded, for: .init(key: reply.body.client, number: reply.body.number))
    case .answer(let answer):
      let body = answer.body
      send(answer.encoded, for: .init(key: body.client, number: body.number, isQuery: true))
    case .check(let frame): check(frame)
    case .ask(let question): ask(question)
    case .report(let report): record(report)
    }
  }

  private func ask(_ question: Question) {
    if case .query = question, let answer = host.detach(question) {
      return answerers.submit { [mailbox] in
        if let response = answer() { mailbox.append(.host(.response(response))) }
      }
    }
    followSolver()
    let response =
      responder == nil
      ? host.respond(to: question)
      : responder?.respond(to: question) { host.respond(to: $0) }
    guard let response else { return }
    if case .execute(let execution) = question, case .executed(let result) = response {
      observer?.executed(execution, with: result.results, on: host)
      responder?.observe(.executed(execution, host.application), at: SystemClock.timeOfDay)
    }
    host.handle(.response(response), at: SystemClock.now)
  }

  private func followSolver() {
    guard case let needed = host.replica.parameters.solver, solver != needed else { return }
    solver = needed
    responder?.use(needed)
  }

  private func write(_ work: @escaping @Sendable () throws -> HostEvent) {
    writeBegan = SystemClock.uptime
    submit(to: journal) { [storage] in try storage.waitingForSpace(work) }
  }

  /// Performs work on another thread, and reports its result to the host. An error ends the node.
  private func submit(to pool: WorkerPool, _ work: @escaping @Sendable () throws -> HostEvent) {
    pool.submit { [mailbox] in
      do { mailbox.append(.host(try work())) } catch { mailbox.append(.failed(error)) }
    }
  }

  private func send(_ message: Message, to receiver: ReplicaID?) {
    let bytes = message.encoded
    let isBulk = message.isBulk || bytes.count > 64 << 10
    guard let receiver else {
      for member in host.replica.currentMembers.members where member.id != host.replica.id {
        outgoing.append(OutgoingFrame(bytes, to: .replica(member.id), isBulk: isBulk))
      }
      return
    }
    outgoing.append(OutgoingFrame(bytes, to: .replica(receiver), isBulk: isBulk))
  }

  private func send(_ frame: [UInt8], for call: ClientConnections.Call) {
    for connection in clients.takeReceivers(for: call) {
      outgoing.append(OutgoingFrame(frame, to: .client(connection)))
    }
  }

  private func record(_ report: Report) {
    switch report {
    case .executed(let execution):
      metrics.executedBlocks += 1
      metrics.executedRequests += UInt64(execution.requests.count)
    case .enteredView(_, let view, _) where view > 0: metrics.viewChanges += 1
    case .rejected: metrics.refusedFrames += 1
    case .evidence(let proof): responder?.observe(.found(proof), at: SystemClock.timeOfDay)
    case .outdated(let lack): mailbox.append(.failed(lack))
    default: break
    }
    if let (level, text) = report.logMessage { log(level, text) }
    if published.reports.isHeard { published.reports.send(report) }
  }
}

/// Encodes each record when it is written.
private struct EncodedJournal: Sequence, IteratorProtocol, Sendable {
  var owner: [UInt8]?
  var records: ArraySlice<Journal.Record>

  mutating func next() -> [UInt8]? { owner.take() ?? records.popFirst()?.encoded }
}

extension Message {
  /// Whether this answers a replica that catches up.
  fileprivate var isBulk: Bool {
    switch self {
    case .chunk, .manifest, .decision, .block: true
    default: false
    }
  }
}
