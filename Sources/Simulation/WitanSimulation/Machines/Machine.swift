import Witan
import WitanDraw
import WitanEvents

/// A simulated machine: the production `Host` with its application, a disk and a clock.
///
/// This file has the machine's life: crashes, restarts, and what operators do to it. The
/// `+Delivery` file passes packets to the host, and `+Actions` performs what the host asks for.
package struct Machine: HostHarness, Sendable {
  package enum State: String, Sendable {
    case running
    /// The process is suspended. Its events are held back until it resumes.
    case paused
    /// Crashed or not started: messages to it are lost.
    case down
  }

  /// The machine's position in the cluster, which never changes. It is a plain `var`, like the
  /// other properties that are read for every message, because unoptimised builds copy the whole
  /// machine to read a `let` or a `private(set)` property.
  var index: Int
  package var id: ReplicaID
  package var state = State.running {
    didSet { isUp = state != .down }
  }
  /// Whether the machine is running or paused, as opposed to down.
  package var isUp = true
  /// Whether no adversary has been installed on the machine.
  var isHonest = true

  package var host: Host
  package var disk: Disk
  var processor: Processor
  var tasks: Tasks
  var timer = HostTimer()
  var clock: LocalClock
  /// Nil until the machine has a forwarded call, and the time for which its timer is set.
  var tunnel: Tunnel?
  var tunnelDue: Micros?
  /// The number of host actions that the machine still performs before it crashes; nil if no crash
  /// is pending.
  var actionsLeft: Int?
  /// Whether frames were put into the host's inbox, and a `.frames` event is scheduled to act on
  /// them.
  var hasNewFrames = false
  /// The last reported metrics.
  var gauges = ReplicaGauges()

  /// The replica's signing keys: its first key, then those that it was given for later epochs.
  private(set) var signers: [Signer]
  /// The trusted checkpoint from which the machine started when it had no journal. Every later
  /// restart needs the same checkpoint, so it is kept.
  private(set) var trusted: TrustedCheckpoint?
  /// The number of restarts.
  private(set) var life: UInt32 = 0
  /// The bug in the machine's program, if any, identified by the fault that planted it. Programs
  /// with different bugs compute different states, but send the same replies.
  private(set) var bug: Int?
  /// The last checkpoint at which the machine voted for a wrong state, because its program had a
  /// bug or its state had diverged; 0 if it never has.
  private(set) var lastWrongVote: SequenceNumber = 0
  /// Whether pages on its disk were ever damaged.
  private(set) var wasDamaged = false
  private(set) var interceptor: Interceptor?

  /// The application that the machine runs, in its initial state. An `install` fault replaces it
  /// with `latestProgram`, the application's newest revision.
  private var program: Deployment
  private let latestProgram: Deployment
  /// Whether the machine is down because its program lacks a revision that the network requires.
  private var isOutdated = false
  let solver: @Sendable (any Provable) -> Ruling
  private var lastCheckpoint: SequenceNumber = 0
  /// The events that arrived while the machine was paused. They are scheduled again when it
  /// resumes.
  private var missed: [ScheduledEvent] = []
  /// Copies of the disk that `wipe` and `roll-back` faults restore when they end, by the fault's
  /// number.
  private var copies: [Int: Disk] = [:]
  /// Where the machine's up-to-date journal ends, as serial numbers of writes. This is kept apart
  /// from the disk, so that a restart can reject an older copy of the journal, which may lack
  /// votes.
  private var ends = Journal.Ends<UInt64>()
  private var writes: UInt64 = 0
  private var diskDraw: Draw
  private let adversaryDraw: Draw

  /// The clock of a twin's second machine is ahead by this many microseconds, so that the two
  /// machines propose different blocks.
  private static let twinOffset: Int64 = 1_000

  init(
    _ index: Int, signer: Signer, application: Deployment, disk: consuming Disk, draw: Draw,
    in environment: borrowing Environment
  ) throws {
    let configuration = environment.configuration
    let genesis = environment.genesis
    let id = environment.fabric.names[index]
    disk.journal += configuration.origin.records(of: id, signer: signer, in: genesis)
    disk.owner = Journal.Owner(genesis: genesis.digest, replica: id)
    disk.syncTime = configuration.usualSyncTime
    let awaitsUpgrade =
      configuration.successor == nil && application.revision < application.settings.revision
    self.index = index
    self.id = id
    signers = [signer]
    program = (awaitsUpgrade ? application.predecessor : nil) ?? application
    latestProgram = application
    solver = configuration.solver(of: index)
    clock = LocalClock(from: configuration.origin.time)
    host = try Host(
      genesis: genesis, identity: id, signer: signer, scheme: environment.scheme,
      journal: disk.journal, pages: disk.worker.pages, at: clock.moment(at: 0),
      application: program)
    self.disk = disk
    processor = Processor(of: index, configuration)
    tasks = Tasks(draw: draw.split("attention"))
    diskDraw = draw.split("disk")
    adversaryDraw = draw.split("malice")

    if index >= configuration.names { clock.step(by: Self.twinOffset) }
    if configuration.asleep.contains(index) {
      state = .down
      isUp = false
    }
    configureHost(configuration)
  }

  private mutating func configureHost(_ configuration: Cluster.Configuration) {
    host.sources = configuration.sources(of: Int(id.rawValue))
    host.checkingThreads = configuration.cores
    host.solverConcurrency = max(SolverJob.fewestWorkers, configuration.cores)
    if let places = configuration.queuePlaces { host.limitQueues(to: places) }
  }

  /// The key with which the replica started.
  package var signer: Signer { signers[0] }

  /// Whether the machine can be expected to vote. It can't after the simulator has destroyed its
  /// journal, until it has sent a commit again.
  var isFit: Bool { !disk.awaitsFirstVote }

  /// The latest revision of the application that the installed program knows.
  var revision: Int { program.settings.revision }

  package var misbehaviour: MisbehaviourCounts { interceptor?.misbehaviour ?? MisbehaviourCounts() }

  package func ruling(on claim: any Provable) -> Ruling { solver(claim) }

  /// Gives the replica an additional signing key, for a later epoch.
  mutating func add(_ signer: Signer) {
    host.add(signer)
    signers.append(signer)
  }

  // MARK: Adversaries

  /// Gives an adversary control, in the coalition with this number.
  mutating func corrupt(
    with adversary: any Adversary, coalition: Int, in environment: inout Environment
  ) {
    isHonest = false
    interceptor = interceptor ?? Interceptor(draw: adversaryDraw)
    intercept { $0.install(adversary, coalition: coalition, at: &$1, in: &environment) }
  }

  /// Calls `body` with the machine's interceptor, which runs its adversary. Returns nil if the
  /// machine has no adversary.
  @discardableResult
  mutating func intercept<Result>(_ body: (inout Interceptor, inout Machine) -> Result?) -> Result?
  {
    guard var interceptor = interceptor.take() else { return nil }
    // Don't add `consume`: inside `defer`, unoptimised code of Swift 6.3 frees the value twice.
    defer { self.interceptor = interceptor }
    return body(&interceptor, &self)
  }

  // MARK: Pauses and crashes

  mutating func pause(on fabric: inout Fabric) {
    guard state == .running else { return }
    state = .paused
    fabric.emit(.reports, index, .paused)
  }

  mutating func resume(on fabric: inout Fabric) {
    guard state == .paused else { return }
    state = .running
    fabric.emit(.reports, index, .resumed)
    for event in missed { fabric.queue.schedule(event.ticket, at: fabric.now) }
    missed.removeAll()
  }

  /// Keeps an event until the pause ends. Returns false if the machine isn't paused.
  mutating func postpones(_ event: ScheduledEvent) -> Bool {
    guard state == .paused else { return false }
    missed.append(event)
    return true
  }

  /// Whether the machine can handle an event now. If the machine is paused, the event is kept until
  /// it resumes.
  mutating func isReady(for event: ScheduledEvent) -> Bool {
    !postpones(event) && state == .running
  }

  /// Crashes the machine. It loses everything that isn't on its disk, and its clients' connections
  /// break.
  mutating func crash(on fabric: inout Fabric) {
    guard isUp else { return }
    for event in missed {
      switch event.kind {
      case .delivery, .receipt, .verified: fabric.packets.settle(event.number)
      // An adversary outlives a crash of its machine, so its wake-ups and restarts stay scheduled.
      case .adversary, .restart: fabric.queue.schedule(event.ticket, at: fabric.now)
      default: break
      }
    }
    missed.removeAll()
    state = .down
    actionsLeft = nil
    hasNewFrames = false
    disk.losePower(&diskDraw)
    tasks.removeAll()
    timer.cancel()
    tunnel = nil
    tunnelDue = nil
    processor.reset(on: &fabric)
    for client in fabric.clients { fabric.breakConnection(between: index, client, at: fabric.now) }
    fabric.emit(.reports, index, .died)
  }

  /// Starts a crashed machine, and cancels a pending crash. A machine without a journal starts from
  /// the `recent` checkpoint, if one is given. Returns the reason if the machine stays down.
  @discardableResult
  mutating func restart(trusting recent: TrustedCheckpoint?, in environment: inout Environment)
    -> Observation.Unfitness?
  {
    actionsLeft = nil
    guard !isUp else { return nil }
    let unfitness = restore(trusting: recent, in: environment)
    if let unfitness {
      environment.fabric.emit(.reports, index, .unfit(unfitness))
      guard unfitness == .journalDamaged else { return unfitness }
    }
    environment.checker.recordRestart(of: &self, hasJournal: unfitness == nil)
    environment.connections?.recordRestart(of: index)
    environment.fabric.emit(.reports, index, .started(life: life))
    if environment.fabric.log.observed.contains(.seam), host.engine.replica.isTrusted {
      let root = host.application.state.savedRoot
      environment.fabric.emit(.seam, index, .restored(host.engine.replica.executed, root: root))
    }
    configureHost(environment.configuration)
    perform(in: &environment)
    renewAcceptedCopies()
    return nil
  }

  /// Takes the copies of the disk again that a restart would still accept. They contain the write
  /// that the crash has interrupted, and the checker has just learned how much of it survived. An
  /// old copy would decide that a second time, and show the checker the same steps again.
  private mutating func renewAcceptedCopies() {
    copies = copies.mapValues { copy in
      copy.number == disk.number && ends.acceptsJournal { $0 == copy.end } ? disk : copy
    }
  }

  /// Creates a new host from the disk. If the journal is missing, damaged or an outdated copy, the
  /// host starts without it, and the result is `journalDamaged`. Any other reason in the result
  /// means that the machine couldn't start.
  private mutating func restore(
    trusting recent: TrustedCheckpoint?, in environment: borrowing Environment
  ) -> Observation.Unfitness? {
    var records: [Journal.Record]?
    do {
      records = try (try? disk.stored()).map(
        Journal.Owner(genesis: environment.genesis.digest, replica: id).records)
      if !ends.acceptsJournal({ $0 == disk.end }) { records = nil }
      if records?.isEmpty ?? true, let recent,
        recent.certificate.sequence >= trusted?.certificate.sequence ?? 0
      {
        trusted = recent
      }
      host = try Host(
        genesis: environment.genesis, from: trusted, identity: id, signer: signer,
        others: Array(signers.dropFirst()), scheme: environment.scheme, journal: records ?? [],
        hasLostVotes: records == nil, nonce: UInt64(life) + 1, pages: disk.worker.pages,
        at: clock.moment(at: environment.fabric.now), application: program)
    } catch {
      isOutdated = error is OutdatedProgramError
      return switch error {
      case is OutdatedProgramError: .outdatedProgram
      case Journal.Owner.RecordsError.otherReplica: .foreignJournal
      case Host.StartError.outdatedStart: .outdatedStart
      default: .journalUnreadable
      }
    }
    if records == nil {
      disk.moveJournalAside(for: life + 1)
      ends.recordMissingJournal()
    } else {
      ends.recordStart { [end = disk.end] in $0 == end }
    }
    isOutdated = false
    state = .running
    life &+= 1
    return records == nil ? .journalDamaged : nil
  }

  /// Stops the machine, because the network requires a revision that its program doesn't know.
  mutating func stopAsOutdated(on fabric: inout Fabric) {
    isOutdated = true
    crash(on: &fabric)
  }

  // MARK: Its journal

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

  mutating func recordDivergence() { lastWrongVote = lastCheckpoint }

  // MARK: Faults of its disk

  /// Flips a bit of the journal, which is detected at the next restart.
  mutating func flipBit() { _ = disk.flipBit(&diskDraw) }

  /// Damages pages of the state, which is detected when they are read.
  mutating func damageState() {
    disk.damagePages(&diskDraw)
    wasDamaged = true
    host.replacePageSource(with: disk.worker.pages)
  }

  /// Removes one page from the disk of a machine that is down.
  mutating func lose(_ page: Digest) {
    disk.worker.store.pages[page] = nil
    wasDamaged = true
  }

  /// Fills the disk, or frees it. Like a node, a machine waits for space.
  mutating func setDisk(isFull: Bool, on fabric: inout Fabric) {
    disk.isFull = isFull
    for event in exchange(&disk.stalled, with: []) {
      fabric.queue.schedule(event.ticket, at: fabric.now)
    }
  }

  // MARK: Its operator

  /// Begins an operator's action on the machine, which may be a mistake such as wiping the disk.
  /// `neighbour` is another machine's disk, with which `misplace` tries to start this one.
  mutating func begin(
    _ operation: Fault.Operation, cause: Int, neighbour: Disk, trusting recent: TrustedCheckpoint?,
    in environment: inout Environment
  ) {
    switch operation {
    case .install: restart(trusting: recent, in: &environment) { $0.program = $0.latestProgram }
    case .bug:
      environment.fabric.emit(.reports, index, .flawed)
      restart(trusting: recent, in: &environment) { $0.bug = cause }
    case .rollBack:
      var copy = disk
      // Until a rejoining replica votes again, a restart may accept an older copy of its journal.
      // Give the copy its own number, so that the conformance checker can return to its state.
      if host.engine.replica.hasLostVotes {
        copy.number = 1 << 31 | UInt32(truncatingIfNeeded: cause)
        environment.checker.recordCopy(ofJournal: disk.number, as: copy.number, of: id)
      }
      copies[cause] = copy
    case .wipe:
      copies[cause] = disk
      restart(trusting: recent, in: &environment) { $0.mount(.missing) }
    case .misplace:
      guard neighbour.owner?.record != disk.owner?.record, (try? neighbour.stored().count) ?? 0 > 1
      else { return }
      crash(on: &environment.fabric)
      let own = exchange(&disk, with: neighbour)
      if restart(trusting: recent, in: &environment) == nil {
        environment.fabric.report("it runs with another replica's journal", at: index)
      }
      disk = own
    }
  }

  mutating func end(
    _ operation: Fault.Operation, cause: Int, trusting recent: TrustedCheckpoint?,
    in environment: inout Environment
  ) {
    switch operation {
    case .install, .misplace: restart(trusting: recent, in: &environment)
    case .bug: restart(trusting: recent, in: &environment) { $0.bug = nil }
    case .wipe, .rollBack:
      restart(trusting: recent, in: &environment) {
        $0.mount($0.copies.removeValue(forKey: cause) ?? $0.disk)
      }
    }
  }

  /// Crashes the machine, applies `change`, and starts the machine again. A machine that was
  /// already down stays down, unless it had stopped because of an outdated program.
  private mutating func restart(
    trusting recent: TrustedCheckpoint?, in environment: inout Environment,
    after change: (inout Machine) -> Void
  ) {
    let shouldRun = isUp || isOutdated
    crash(on: &environment.fabric)
    change(&self)
    if shouldRun { restart(trusting: recent, in: &environment) }
  }

  /// Replaces the content of the disk.
  private mutating func mount(_ other: Disk) {
    let old = exchange(&disk, with: other)
    disk.losePower(&diskDraw)
    disk.owner = old.owner
    disk.syncTime = old.syncTime
    disk.isFull = old.isFull
  }
}
