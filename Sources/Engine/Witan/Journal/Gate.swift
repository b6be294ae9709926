/// The only way out of a host: a step waits here until the records that bind it are durable, and
/// for no others. A request therefore waits for one sync: that of its block's lock.
///
/// ```
/// step                                   waits for
/// -------------------------------------  ---------------------------------------------------------
/// pre-prepare, prepare, status           the records of the whole replica: its view, its checkpoint
/// commit, decision, execution            those, and the locks and blocks up to its sequence
/// view-change, job on the state          all records, including decisions
/// ```
///
/// The type of a step decides whether it waits, not the code that adds it. The decision is made
/// when the step is taken, so that the order in which a replica lists records and messages doesn't
/// matter. Certificates that are read from a host, instead of being sent by it, come from `synced`.
struct Gate: Sendable {
  /// The part of a replica's progress that its journal contains.
  struct Progress: Sendable {
    var stable: CheckpointCertificate?
    /// The latest epoch whose members are known.
    var epoch: Epoch = 0
    /// The first sequence that isn't decided.
    var undecided: SequenceNumber = 0
  }

  /// The records for which a step waits.
  fileprivate enum Binding {
    case none, replica
    case locks(upTo: SequenceNumber)
    case all
  }

  /// A queue that reuses its storage, and moves its elements without copying them.
  private struct Queue: Sendable {
    private var entries: [Engine.Step?] = []
    private var head = 0

    var isEmpty: Bool { head == entries.count }

    mutating func append(_ step: consuming Engine.Step) { entries.append(step) }

    mutating func next() -> Engine.Step? {
      guard head < entries.count else { return nil }
      let step = entries[head].take()
      head += 1
      // Under constant load the queue may never be empty.
      if isEmpty || (head > 1_024 && head > entries.count / 2) {
        entries.removeFirst(head)
        head = 0
      }
      return step
    }
  }

  /// The maximum size of the messages that wait, and of the records, for example for a disk that
  /// hangs. Beyond it, messages are dropped, as the network may do.
  var byteLimit = Parameters().queueBytes

  private(set) var journal: JournalWriter
  private var added = Queue()
  /// Each with the position of the last record that binds it.
  private var waiting: [(step: Engine.Step, position: UInt64)] = []
  private var released = Queue()
  /// The position of the last record that is about the whole replica.
  private var replicaPosition: UInt64
  /// The locks and blocks that aren't durable yet.
  private var locks: [(sequence: SequenceNumber, position: UInt64)] = []
  /// The journal's position in the previous round.
  private var roundPosition: UInt64 = 0
  /// The last block whose execution has passed.
  private(set) var lastExecution: SequenceNumber = 0
  private(set) var waitingBytes = 0

  /// The progress that is durable, and the one that will be after the present write.
  private(set) var synced: Progress
  private var writing: Progress

  /// `initial` is the progress that needs no record.
  init(_ journal: JournalWriter, initial: Progress) {
    self.journal = journal
    replicaPosition = journal.position
    synced = initial
    writing = initial
  }

  /// Whether `next` or `nextWrite` may return something.
  @inline(__always)
  var hasWork: Bool { !added.isEmpty || journal.hasWork }

  /// Whether received messages must be dropped, because they could add further records.
  @inline(__always)
  var isFull: Bool { journal.pendingBytes > byteLimit }

  mutating func add(_ step: consuming Engine.Step) { added.append(step) }

  mutating func add(_ record: Journal.Record) {
    let before = journal.position
    journal.append(record)
    guard journal.position > before else { return }
    switch (record, record.sequence) {
    case (.decided, _): break
    case (_, let sequence?): locks.append((sequence, journal.position))
    case (_, nil): replicaPosition = journal.position
    }
  }

  /// Writes the decisions if no record has followed them for a whole round.
  mutating func beginRound() {
    if exchange(&roundPosition, with: journal.position) == journal.position { journal.flush() }
  }

  mutating func flush() { journal.flush() }

  /// Removes and returns the next step that may be performed.
  mutating func next() -> Engine.Step? {
    let step = released.next() ?? nextAdded()
    if case .act(.ask(.execute(let execution)))? = step { lastExecution = execution.sequence }
    return step
  }

  private mutating func nextAdded() -> Engine.Step? {
    while let step = added.next() {
      guard !journal.isDurable, case let position = position(of: step.binding),
        position > journal.durable
      else { return step }
      guard waitingBytes + step.droppableBytes <= byteLimit else { continue }
      if position == journal.position { journal.flush() }
      waitingBytes += step.droppableBytes
      waiting.append((step, position))
    }
    return nil
  }

  private func position(of binding: Binding) -> UInt64 {
    switch binding {
    case .none: 0
    case .replica: replicaPosition
    case .locks(let last): max(replicaPosition, locks.last { $0.sequence <= last }?.position ?? 0)
    case .all: journal.position
    }
  }

  /// The next write, which contains all records that lead to `progress`.
  mutating func nextWrite(
    reaching progress: Progress, archivingUntil end: Timestamp
  ) -> HostAction? {
    writing = progress
    return journal.next(archivingUntil: end)
  }

  mutating func recordWritten(journalSize: Int) {
    journal.recordWritten(journalSize: journalSize)
    synced = writing
    let durable = journal.durable
    for (step, position) in waiting where position <= durable {
      waitingBytes -= step.droppableBytes
      released.append(step)
    }
    waiting.removeAll { $0.position <= durable }
    locks.removeAll { $0.position <= durable }
  }

  mutating func recordArchived() { journal.recordArchived() }
}

extension Replica {
  var progress: Gate.Progress {
    Gate.Progress(stable: stable, epoch: verifier.latestEpoch, undecided: firstUndecided)
  }
}

extension Host {
  /// The last stable checkpoint that is durable, or nil before the first one.
  public var stableCheckpoint: CheckpointCertificate? { engine.gate.synced.stable }

  /// The certified change to an epoch, once it is durable and while it is known.
  public func change(to epoch: Epoch) -> EpochChange? {
    epoch <= engine.gate.synced.epoch ? engine.replica.lineage.change(to: epoch) : nil
  }

  /// The changes of members between two epochs, as far as they are durable and known.
  package func lineage(after first: Epoch = 0, to last: Epoch) -> ArraySlice<EpochChange> {
    let later = engine.replica.verifier.latestEpoch.distance(
      after: min(last, engine.gate.synced.epoch))
    return engine.replica.lineage.changes(after: first).dropLast(Int(clamping: later))
  }

  /// The decided block at a sequence with its certificate, once its lock is durable and while it is
  /// kept.
  public func decision(at sequence: SequenceNumber) -> Decision? {
    let isBound = sequence < engine.gate.synced.undecided || sequence <= engine.gate.lastExecution
    return isBound ? engine.replica.window.decision(at: sequence) : nil
  }

  /// Has the latest decisions written at once, as before a planned stop. Otherwise the replica
  /// would have to learn them from its peers again.
  public mutating func flushJournal() { engine.gate.flush() }
}

extension Engine.Step {
  /// Steps wait for all records unless they are listed here. A job on the state must, because it
  /// collects the states that the journal no longer needs.
  fileprivate var binding: Gate.Binding {
    switch self {
    case .act(.send(let message, _)): message.binding
    case .act(.report(.rejected)), .act(.check), .act(.read), .rebase: .none
    // These follow from an execution or an installation, which has waited.
    case .act(.reply), .act(.report(.executed)), .freeze: .none
    case .act(.answer(let answer, _)):
      answer.body.certification != nil || !answer.body.lineage.isEmpty ? .replica : .none
    // Without its lock, a power failure of all replicas could lose a block whose results a client
    // has.
    case .act(.ask(.execute(let execution))): .locks(upTo: execution.sequence)
    case .act(.ask): .none
    case .act(.report(.prepared(let sequence, _, _))): .locks(upTo: sequence)
    // The certificate may contain this replica's commit.
    case .act(.report(.decided(let certificate, _))): .locks(upTo: certificate.sequence)
    case .act(.report(.evidence)): .all
    case .act(.report): .replica
    default: .all
    }
  }

  /// The approximate memory of a message that shares its blocks and certificates with the replica.
  /// Zero for steps that must not be dropped.
  fileprivate var droppableBytes: Int {
    switch self {
    case .act(.send): 512
    case .act(.answer(let answer, _)): 1_024 + 2 * (answer.body.certification?.proof.count ?? 0)
    default: 0
    }
  }
}

extension Message {
  fileprivate var binding: Gate.Binding {
    switch self {
    case .request, .block, .chunk: .none
    // After a restart, a replica prepares no new blocks in this view, so it needn't remember these.
    case .prePrepare, .compactPrePrepare, .prepare: .replica
    case .status, .fetchBlock, .fetchRequests, .proved: .replica
    case .commit(let vote): .locks(upTo: vote.statement.sequence)
    case .decision(let decision): .locks(upTo: decision.body.sequence)
    // Its blocks have been executed, so their locks are durable.
    case .feed: .replica
    default: .all
    }
  }
}
