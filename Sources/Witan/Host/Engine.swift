/// The part of a ``Host`` that doesn't depend on the application's type: the replica and its
/// timers, the journal, and the clients' requests, sessions and queries.
@usableFromInline
package struct Engine: Sendable {
  /// The host's next step.
  @usableFromInline
  enum Step: Sendable {
    case act(HostAction)
    /// Keep a copy of the application's state for a checkpoint.
    case keepState(SequenceNumber, mayEndEpoch: Bool)
    case releaseStates(before: SequenceNumber)
    case serve(ChunkTicket)
    indirect case beginInstall(CheckpointSummary)
    case verifyChunk(StateChunk)
    indirect case finishInstall(CheckpointSummary)
  }

  @usableFromInline package internal(set) var replica: Replica
  var now: Moment {
    didSet { replica.timeOfDay = now.timeOfDay }
  }
  /// The time of the next timer, as of the last call of `next()` that returned nil.
  package private(set) var alarm: Micros?
  var effects = Effects()
  private(set) var gate: Gate
  /// The time at which the present append to the journal began.
  private var writeBegan: Micros?
  /// The time for which stake can be slashed: an audit may need the records that the journal drops.
  var auditPeriod = LightClient.trustingPeriod

  // Clients.
  var mempool = Mempool()
  var sessions: SessionTable
  var queries = Queries()
  /// The limits of the next block.
  private var room = (count: 0, bytes: 0)
  /// The last sequence that may have been executed before this run, or before the state was
  /// replaced. Clients may have received answers up to there.
  var executedBefore: SequenceNumber

  // Execution and states.
  private var executing: (plan: ExecutionPlan, execution: Execution)?
  /// The state of the last checkpoint. The replica learns of it once it is saved.
  private var unsaved: (sequence: SequenceNumber, report: Input)?
  /// The checkpoint whose state is being saved. Only one save runs at a time: two saves for one
  /// checkpoint may have different states.
  private var saving: SequenceNumber?
  /// Whether a newer state has to be saved after this one.
  private var isReplaced = false
  /// The sessions at checkpoints, served to other replicas.
  private var sessionImages: [(sequence: SequenceNumber, image: SessionImage)] = []
  /// The sessions of the state that is being fetched.
  private var fetchedSessions: [[Session]] = []
  private var fetched: CheckpointSummary?

  /// Frames that wait to be checked, and the number of checks in progress.
  private(set) var inbox: Inbox<[UInt8]>?
  private var inboxEpoch: Epoch = 0
  var checks = 0
  var checksAtOnce = 1

  init(
    _ replica: Replica, _ sessions: SessionTable, recovering records: [Journal.Record],
    _ recovery: Journal.Recovery, nonce: UInt64, at now: Moment
  ) {
    self.replica = replica
    self.sessions = sessions
    self.now = now
    // The records of the last run may not have reached the disk.
    gate = Gate(
      JournalWriter(records, window: replica.parameters.window),
      initial: records.isEmpty ? replica.progress : Gate.Progress())
    executedBefore = recovery.lastDecided
    if let foundation = recovery.foundation?.summary.sequence {
      sessionImages = [(foundation, sessions.image)]
    }
    self.replica.timeOfDay = now.timeOfDay
    self.replica.start(at: now.uptime, nonce: nonce, into: &effects)
    performEffects()
  }

  var hasReports: Bool {
    get { effects.hasReports }
    set { effects.hasReports = newValue }
  }

  // MARK: Steps

  mutating func add(_ step: consuming Step) { gate.add(step) }

  mutating func ask(_ question: consuming Question) { gate.add(.act(.ask(question))) }

  /// Removes and returns the next step without copying it. Writes come last, so that each contains
  /// as many records as possible.
  @usableFromInline
  mutating func next() -> Step? {
    if let step = gate.next() { return step }
    if gate.hasWork,
      let write = gate.nextWrite(
        reaching: replica.progress, archivingUntil: now.timeOfDay + auditPeriod)
    {
      if case .write = write { writeBegan = now.uptime }
      return .act(write)
    }
    if inbox != nil, let check = nextCheck() { return check }
    alarm = replica.timers.first?.due
    return nil
  }

  /// Passes an input to the replica and performs its effects.
  @inline(__always)
  mutating func feed(_ input: Input) {
    replica.handle(input, at: now.uptime, into: &effects)
    performEffects()
  }

  @inline(__always)
  mutating func performEffects() { if !effects.list.isEmpty { drainEffects() } }

  private mutating func drainEffects() {
    while let effect = effects.next() { perform(effect) }
  }

  private mutating func perform(_ effect: consuming Effect) {
    switch consume effect {
    case .persist(let record): gate.add(record, sessions: sessions.image.sessions)
    case .send(let message, let receiver): add(.act(.send(message, to: receiver)))
    case .report(let report): add(.act(.report(report)))
    case .ask(let question):
      if case .assemble(let count, let bytes) = question { room = (count, bytes) }
      ask(question)
    case .beganView:
      let requests = mempool.beginView()
      if !requests.isEmpty { ask(.returned(requests)) }
    case .proposed(let block):
      withdraw(mempool.recordProposed(block.requests.lazy.map(\.digest)).map(\.digest))
    case .returned(let requests):
      let ready = mempool.recordReturned(requests.lazy.map(\.digest))
      if !ready.isEmpty { ask(.returned(ready)) }
    case .discard(let digest): if mempool.remove(digest) { withdraw([digest]) }
    case .serve(let ticket): serve(ticket)
    case .beginInstall(let summary):
      fetched = summary
      fetchedSessions = Array(repeating: [], count: Int(summary.sessionChunks))
      add(.beginInstall(summary))
    case .verifyChunk(let chunk): judge(chunk)
    case .execute(let block, let isCheckpoint, let mayEndEpoch):
      let plan = ExecutionPlan(block, &sessions)
      let execution = Execution(
        block: block, requests: plan.running, isCheckpoint: isCheckpoint, mayEndEpoch: mayEndEpoch)
      executing = (plan, execution)
      ask(.execute(execution))
    case .releaseStates(let sequence):
      sessionImages.removeAll { $0.sequence < sequence }
      add(.releaseStates(before: sequence))
      add(.act(.deleteStates(before: sequence)))
    case .finishInstall(let summary): add(.finishInstall(summary))
    }
  }

  mutating func withdraw(_ digests: [Digest]) {
    if !digests.isEmpty { ask(.withdraw(digests)) }
  }

  // MARK: Events

  @usableFromInline
  mutating func handle(_ event: consuming HostEvent, at moment: Moment) {
    now = Moment(uptime: max(now.uptime, moment.uptime), timeOfDay: moment.timeOfDay)
    switch consume event {
    case .message(let message): receive(message)
    case .request(let request): receive(request.value, isForwarded: false)
    case .query(let query, let connection): receive(query.value, from: connection)
    case .alarm: fireTimers()
    case .written(let size):
      gate.recordWritten(journalSize: size)
      if let began = writeBegan.take() { replica.pacemaker.addSync(now.uptime - began) }
    case .archived: gate.recordArchived()
    case .saved(let sequence): recordSaved(sequence)
    case .response(let response): respond(response)
    case .frame(let frame, let source): receive(frame, from: source)
    case .checked(let checked): receive(checked)
    }
    recordDemand()
  }

  /// Returns false if there is neither a step nor a new alarm, as after most votes.
  @usableFromInline
  mutating func deliver(_ message: Verified<Message>, at moment: Moment) -> Bool {
    now = Moment(uptime: max(now.uptime, moment.uptime), timeOfDay: moment.timeOfDay)
    receive(message)
    recordDemand()
    return gate.hasWork || inbox != nil || alarm != replica.timers.first?.due
  }

  @inline(__always)
  private mutating func receive(_ message: Verified<Message>) {
    if case .request(let request) = message.value {
      receive(request, isForwarded: true)
    } else if !gate.isFull {
      feed(.message(message))
    }
  }

  private mutating func fireTimers() {
    while let (timer, due) = replica.timers.first, due <= now.uptime { fire(timer) }
  }

  mutating func fire(_ timer: Timer) {
    if timer == .status || timer == .progress { assessLeader() }
    feed(.timer(timer))
  }

  // MARK: Checking

  private mutating func nextCheck() -> Step? {
    if inboxEpoch != replica.epoch { inbox?.beginEpoch(replica.members) }
    inboxEpoch = replica.epoch
    guard checks < checksAtOnce, let (frame, source) = inbox?.next() else {
      return nil
    }
    checks += 1
    return .act(.check(Unchecked(frame: frame, source: source, verifier: replica.verifier)))
  }

  /// The inbox is created on first use: a node that checks frames itself needs none.
  private mutating func receive(_ frame: [UInt8], from source: Inbox<[UInt8]>.Source) {
    var inbox = self.inbox.take() ?? Inbox(members: replica.members, parameters: replica.parameters)
    _ = inbox.add(frame, bytes: frame.count, from: source)
    self.inbox = consume inbox
  }

  private mutating func receive(_ checked: Checked) {
    checks = max(0, checks - 1)
    switch checked.result {
    case .message(let message): receive(message)
    case .request(let request): receive(request.value, isForwarded: false)
    case .query(let query):
      if case .client(let connection) = checked.source { receive(query.value, from: connection) }
    case .refused(let rejection):
      inbox?.charge(rejection, to: checked.source)
      report(rejection)
    }
  }

  // MARK: The application's responses

  @usableFromInline
  mutating func respond(_ response: Response) {
    switch response {
    case .admitted(let digest):
      mempool.admit(digest, at: now.uptime)
      // The request may have been proposed or executed in the meantime.
      if mempool[digest] == nil || mempool.isProposed(digest) { withdraw([digest]) }
    case .declined(let digest): decline(digest)
    case .assembled(let digests):
      let requests = proposable(digests)
      // The application chose only requests that can't run any more: ask again.
      guard digests.isEmpty || !requests.isEmpty else {
        return ask(.assemble(count: room.count, bytes: room.bytes))
      }
      // Otherwise the replica would ask for the same requests again.
      recordDemand()
      feed(.proposal(requests))
    case .validated: feed(.response(response))
    case .executed(let result): finish(result)
    case .answered(let ticket, let result): answer(ticket, result)
    }
    recordDemand()
  }

  /// A block was executed: replies to its clients, and takes a checkpoint if one is due.
  private mutating func finish(_ result: ExecutionResult) {
    guard let (plan, execution) = executing, execution.sequence == result.sequence,
      execution.requests.count == result.results.count
    else { return }
    executing = nil
    if hasReports { add(.act(.report(.executed(execution)))) }
    reply(to: plan, result.results)
    withdraw(remove(plan.block))
    if execution.isCheckpoint {
      add(.keepState(execution.sequence, mayEndEpoch: execution.mayEndEpoch))
    } else {
      feed(.executed(execution.sequence, nil))
    }
  }

  // MARK: States

  /// The host has kept the application's state for a checkpoint. It is saved before the replica
  /// votes for it.
  mutating func recordKept(
    _ sequence: SequenceNumber, root: Digest, chunks: Int, nextMembers: [Member]?
  ) {
    let changes = sessions.takeCheckpoint()
    sessionImages.append((sequence, sessions.image))
    let digests = StateDigests(
      application: (root, UInt32(chunks)),
      sessions: (sessions.image.root, UInt32(sessions.image.count)), changes: changes,
      nextMembers: nextMembers)
    save(sequence, reporting: .executed(sequence, digests))
  }

  private mutating func save(_ sequence: SequenceNumber, reporting report: Input) {
    unsaved = (sequence, report)
    isReplaced = saving != nil
    if !isReplaced { beginSaving(sequence) }
  }

  private mutating func beginSaving(_ sequence: SequenceNumber) {
    saving = sequence
    add(.act(.save(sequence)))
  }

  private mutating func recordSaved(_ sequence: SequenceNumber) {
    guard let state = unsaved, saving == sequence else { return }
    saving = nil
    guard !isReplaced else {
      isReplaced = false
      return beginSaving(state.sequence)
    }
    unsaved = nil
    feed(state.report)
  }

  private mutating func serve(_ ticket: ChunkTicket) {
    guard case .sessions(let index) = ticket.address else { return add(.serve(ticket)) }
    let image = sessionImages.first { $0.sequence == ticket.sequence }?.image
    let chunk = image?.chunk(Int(index)).map {
      StateChunk(address: ticket.address, bytes: $0.bytes, proof: $0.proof)
    }
    feed(.served(ticket, chunk))
  }

  private mutating func judge(_ chunk: StateChunk) {
    guard let fetched, case .sessions(let index) = chunk.address else {
      return add(.verifyChunk(chunk))
    }
    let sessions = try? SessionChunk(decoding: chunk.bytes)
    let isValid =
      sessions?.verifies(
        pageSlots: SessionImage.pageSlots(replica.parameters), proof: chunk.proof, at: Int(index),
        of: Int(fetched.sessionChunks), root: fetched.sessionsRoot) ?? false
    if isValid { fetchedSessions[Int(index)] = sessions?.sessions ?? [] }
    recordVerifying(chunk, isValid: isValid)
  }

  /// A chunk of the state that is being fetched was verified.
  mutating func recordVerifying(_ chunk: StateChunk, isValid: Bool) {
    guard let fetched else { return }
    feed(.chunkVerified(chunk.address, of: fetched.sequence, isValid: isValid))
  }

  /// The application has installed a state, or failed to.
  mutating func recordInstalled(_ summary: CheckpointSummary, succeeded: Bool) {
    let list = SessionList(fetchedSessions.joined())
    (fetched, fetchedSessions) = (nil, [])
    guard succeeded,
      var table = try? SessionTable(
        parameters: replica.parameters, sessions: list, root: summary.sessionsRoot)
    else { return feed(.installed(summary.sequence, nil)) }
    executing = nil
    executedBefore = max(executedBefore, replica.executed)
    let changes = table.takeCheckpoint()
    sessions = table
    // Requests that ran in the installed state needn't wait any more.
    withdraw(mempool.removeVoid { sessions.judge($0, at: summary.sequence.next) != .run })
    // If this replica's own state was wrong, so were all later ones.
    sessionImages.removeAll { $0.sequence >= summary.sequence }
    sessionImages.append((summary.sequence, sessions.image))
    save(summary.sequence, reporting: .installed(summary.sequence, changes))
  }
}
