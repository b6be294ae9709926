import Witan
import WitanDraw
import WitanEvents

/// A simulated machine: the shipped host with its application, a disk and a clock.
package struct Machine: Sendable {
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
  package var host: Host<AnyReplicated>
  /// The installed application and its latest revision, in their first state.
  var program: AnyReplicated
  let latestProgram: AnyReplicated
  /// Whether it is down because of its program.
  var isOutdated = false
  var disk = Disk()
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
  /// Whether its host sends reports, as each does at first.
  var isObserved = true
  /// Nil unless the journal is checked.
  var journalWatch: JournalWatch?
  /// The events that occurred while it was suspended.
  var missed: [UInt64] = []
  /// The requests and blocks that its application is validating, by number.
  var validations: [UInt32: Question] = [:]
  /// The frames from its inbox that are being checked, by number.
  var checks: [UInt32: Unchecked] = [:]
  /// The number of the last validation or check, in all lives.
  var lastValidation: UInt32 = 0
  /// The time and number of the next alarm.
  var alarm: (due: Micros, number: UInt32)?
  var alarms: UInt32 = 0
  /// The last reported metrics.
  var gauges = ReplicaGauges()
  /// Whether pages on its disk were ever damaged.
  var wasDamaged = false
  /// The votes for blocks with claims; nil without claims.
  var falseVoteDetector: (any VoteWatch)?
  /// Examines claims; nil if the application has none.
  var examiner: (any ClaimExaminer)?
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
  /// The random durations of validations.
  var validationDraw: Draw

  init(
    id: ReplicaID, signer: Signer, genesis: Genesis, scheme: SignatureScheme,
    application: AnyReplicated, beginningWith former: AnyReplicated? = nil,
    diskDraw: Draw
  ) throws {
    self.id = id
    self.signer = signer
    host = try Host(
      genesis: genesis, identity: id, signer: signer, scheme: scheme,
      at: Moment(uptime: 0, timeOfDay: 0), application: former ?? application)
    program = former ?? application
    latestProgram = application
    disk.owner = Journal.Owner(genesis: genesis.digest, replica: id)
    examiner = application.accounts?.claimExaminer
    falseVoteDetector = examiner?.voteWatch
    self.diskDraw = diskDraw.split("disk")
    adversaryDraw = diskDraw.split("malice")
    validationDraw = diskDraw.split("attention")
  }

  /// Crashes the machine.
  mutating func die() {
    state = .down
    actionsLeft = nil
    disk.losePower(&diskDraw)
    missed.removeAll()
    validations = [:]
    checks = [:]
    falseVoteDetector = examiner?.voteWatch
    alarm = nil
  }
}
