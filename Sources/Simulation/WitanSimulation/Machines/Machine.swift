import Witan
import WitanDraw
import WitanEvents

/// A simulated machine: the shipped host with its application, a disk and a clock.
package struct Machine: HostHarness, Sendable {
  enum State: Equatable, Sendable {
    case running
    /// Suspended: events wait for it.
    case paused
    /// Crashed or not started: messages to it are lost.
    case down
  }

  /// Constant. Unoptimised builds copy the whole machine to read a `let` or a `private(set)`
  /// property, so this is a `var`, like `isUp` and `isHonest`.
  package var id: ReplicaID
  package let signer: Signer
  /// Keys added after the start.
  var laterSigners: [Signer] = []
  /// The checkpoint from which it started without a journal; every later start needs it, too.
  var trusted: TrustedCheckpoint?
  package var host: Host
  /// The installed application and its latest revision, in their first state.
  var program: Deployment
  let latestProgram: Deployment
  /// Programs with different bugs have different states, but the same replies.
  var bug: Int?
  /// The last checkpoint that it has taken, and the last one at which its state wasn't that of the
  /// others.
  var lastCheckpoint: SequenceNumber = 0
  var lastWrongVote: SequenceNumber = 0
  var solver: @Sendable (any Provable) -> Ruling = { $0.judgeInThisProcess() }
  /// Whether it is down because of its program.
  var isOutdated = false
  package var disk = Disk()
  /// The copies of its disk, by the fault that took them.
  var copies: [Int: Disk] = [:]
  /// The ends of its journal, which are the numbers of its writes.
  var ends = Journal.Ends<UInt64>()
  var writes: UInt64 = 0
  var clock = LocalClock()
  var processor = Processor()
  var state = State.running {
    didSet { isUp = state != .down }
  }
  /// Whether it is running or suspended.
  package var isUp = true
  /// The number of restarts. Events for earlier lives are ignored.
  var life: UInt32 = 0
  /// The number of actions before a crash; nil if none is pending.
  var actionsLeft: Int?
  /// Whether its host sends reports. A new host always does.
  var isObserved = true
  /// Nil unless the journal is checked.
  var journalWatch: JournalWatch?
  var timeouts = TimeoutRules()
  /// The state that correct members have at least, by the offers that this machine got in its
  /// present life.
  var oldestUsefulState: SequenceNumber = 0
  /// The receivers of its latest questions for a state, and the epoch that it knew of then.
  var stateQuestions: (receivers: [ReplicaID], knownEpoch: Epoch) = ([], 0)
  /// The last block whose results it has sent with this journal.
  var repliedUpTo: SequenceNumber = 0
  /// The highest number of each client whose result it has sent, with its block.
  var repliedNumbers: [PublicKey: (number: UInt64, sequence: SequenceNumber, at: Micros)] = [:]
  /// The executions in progress, by their tasks.
  var executions: [UInt32: ExecutionJob] = [:]
  /// The events that occurred while it was suspended.
  var missed: [UInt64] = []
  /// The actions in progress, by number.
  var tasks: [UInt32: HostAction] = [:]
  /// The number of the last task, in all lives.
  var lastTask: UInt32 = 0
  /// Whether frames have arrived that the host's next turn will look at.
  var hasTurn = false
  /// The time and number of the next alarm.
  var alarm: (due: Micros, number: UInt32)?
  var alarms: UInt32 = 0
  /// The last reported metrics.
  var gauges = ReplicaGauges()
  /// Whether pages on its disk were ever damaged.
  var wasDamaged = false
  var adversary: (any Adversary)? {
    didSet { isHonest = adversary == nil }
  }
  /// Whether it has no adversary. It is read with every delivery.
  var isHonest = true
  /// The misbehaviour of its adversary.
  var misbehaviour = MisbehaviourCounts()
  /// The number of its adversary's coalition.
  var coalition = 0
  /// The random choices of the adversary.
  var adversaryDraw: Draw
  /// The random failures of the disk.
  var diskDraw: Draw
  /// The random durations of tasks.
  var taskDraw: Draw

  init(
    id: ReplicaID, signer: Signer, genesis: Genesis, scheme: SignatureScheme,
    application: Deployment, beginningWith former: Deployment? = nil,
    disk: Disk, clock: LocalClock, diskDraw: Draw
  ) throws {
    self.disk = disk
    self.clock = clock
    self.id = id
    self.signer = signer
    host = try Host(
      genesis: genesis, identity: id, signer: signer, scheme: scheme,
      journal: disk.journal, pages: disk.worker.pages, at: clock.moment(at: 0),
      application: former ?? application)
    program = former ?? application
    latestProgram = application
    self.disk.owner = Journal.Owner(genesis: genesis.digest, replica: id)
    self.diskDraw = diskDraw.split("disk")
    adversaryDraw = diskDraw.split("malice")
    taskDraw = diskDraw.split("attention")
  }

  package func ruling(on claim: any Provable) -> Ruling { solver(claim) }

  /// Notes where the journal ends after the write in progress.
  mutating func recordEndOfJournal() {
    guard let (records, isWhole) = disk.writing else { return }
    writes += 1
    disk.end = writes
    ends.record([writes], after: records, isWhole: isWhole)
  }

  mutating func recordCheckpoints(in records: [Journal.Record]) {
    for case .checkpoint(let own) in records {
      lastCheckpoint = max(lastCheckpoint, own.summary.sequence)
      if bug != nil { lastWrongVote = max(lastWrongVote, own.summary.sequence) }
    }
  }

  /// Crashes the machine.
  mutating func die() {
    state = .down
    actionsLeft = nil
    disk.losePower(&diskDraw)
    missed.removeAll()
    tasks = [:]
    hasTurn = false
    timeouts = TimeoutRules()
    alarm = nil
  }
}
