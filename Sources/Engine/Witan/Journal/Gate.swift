/// The only way out of a host: a step that may depend on the journal waits here until all records
/// that were added so far are durable.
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

  /// A queue that reuses its storage, and moves its elements without copying them.
  private struct Queue: Sendable {
    private var entries: [(step: Engine.Step?, position: UInt64)] = []
    private var head = 0

    var isEmpty: Bool { head == entries.count }

    mutating func append(_ step: consuming Engine.Step, position: UInt64 = 0) {
      entries.append((step, position))
    }

    mutating func next(upTo position: UInt64 = 0) -> Engine.Step? {
      guard head < entries.count, entries[head].position <= position else { return nil }
      let step = entries[head].step.take()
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
  private var waiting = Queue()
  private(set) var waitingBytes = 0

  /// The progress that is durable, and the one that will be after the present write.
  private(set) var synced: Progress
  private var writing: Progress

  /// `initial` is the progress that needs no record.
  init(_ journal: JournalWriter, initial: Progress) {
    self.journal = journal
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

  mutating func add(_ record: Journal.Record) { journal.append(record) }

  /// Removes and returns the next step that may be performed.
  mutating func next() -> Engine.Step? {
    if let step = waiting.next(upTo: journal.durable) {
      waitingBytes -= step.droppableBytes
      return step
    }
    while let step = added.next() {
      guard !journal.isDurable, step.dependsOnJournal else { return step }
      guard waitingBytes + step.droppableBytes <= byteLimit else { continue }
      waitingBytes += step.droppableBytes
      waiting.append(step, position: journal.position)
    }
    return nil
  }

  /// The next write, which contains all records that lead to `progress`.
  mutating func nextWrite(reaching progress: Progress, archivingUntil end: Timestamp) -> HostAction?
  {
    writing = progress
    return journal.next(archivingUntil: end)
  }

  mutating func recordWritten(journalSize: Int) {
    journal.recordWritten(journalSize: journalSize)
    synced = writing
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

  /// The decided block at a sequence with its certificate, once it is durable and while it is kept.
  public func decision(at sequence: SequenceNumber) -> Decision? {
    sequence < engine.gate.synced.undecided ? engine.replica.window.decision(at: sequence) : nil
  }
}

extension Engine.Step {
  /// False only for steps that can neither contain a vote nor change what a restart finds. A job
  /// does, because it collects the states that the journal no longer needs.
  fileprivate var dependsOnJournal: Bool {
    switch self {
    case .act(.send(.request, _)), .act(.send(.block, _)), .act(.send(.chunk, _)),
      .act(.report(.rejected)), .act(.check), .act(.read), .rebase:
      false
    // These follow from an execution or an installation, which has waited.
    case .act(.reply), .act(.report(.executed)), .freeze: false
    case .act(.answer(let answer, _)):
      answer.body.certification != nil || !answer.body.lineage.isEmpty
    case .act(.ask(let question)): if case .execute = question { true } else { false }
    default: true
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
