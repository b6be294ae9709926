import Witan
import WitanDraw

/// Faults that are injected while a cluster runs.
extension Cluster {
  /// The reason why a machine can't be restarted.
  package enum Failure: Error, Equatable, Sendable {
    /// The machine's disk is unusable.
    case unfit(ReplicaID, Observation.Unfitness)
  }

  // MARK: The network

  /// The conditions of the network.
  package var conditions: Conditions {
    get { fabric.network.conditions }
    set { fabric.network.set(newValue) }
  }

  /// Splits the network into groups. Replicas in no group are isolated.
  package mutating func partition(_ groups: [[ReplicaID]]) {
    partition(groups.map { NodeSet($0.flatMap(fabric.homes(of:))) }, cause: Self.byHand)
  }

  /// Splits the network into groups, in addition to other cuts.
  mutating func partition(_ groups: [NodeSet], cause: Int) {
    fabric.network.cut(Cut.between(groups, of: machines.count, cause: cause))
    emitParts()
  }

  /// Drops messages from some machines to others, in one direction.
  package mutating func cut(from senders: NodeSet, to receivers: NodeSet) {
    cut(from: senders, to: receivers, cause: Self.byHand)
  }

  mutating func cut(from senders: NodeSet, to receivers: NodeSet, cause: Int) {
    fabric.network.cut([Cut(cause: cause, senders: senders, receivers: receivers)])
    emitParts()
  }

  /// Holds messages from some machines to others until the network is healed.
  package mutating func clog(from senders: NodeSet, to receivers: NodeSet) {
    clog(from: senders, to: receivers, cause: Self.byHand)
  }

  mutating func clog(from senders: NodeSet, to receivers: NodeSet, cause: Int) {
    fabric.network.clog(Clog(cause: cause, senders: senders, receivers: receivers))
    emitParts()
  }

  /// Changes the quality of some links.
  package mutating func set(_ quality: LinkQuality, from senders: NodeSet, to receivers: NodeSet) {
    fabric.network.set(quality, from: senders, to: receivers, cause: Self.byHand)
  }

  /// Changes the quality of all links of a node, replacing an earlier change; nil removes it.
  package mutating func setQuality(_ quality: LinkQuality?, of node: Int) {
    let cause = Self.byHand - 1 - node
    mend(cause)
    guard let quality else { return }
    let all = NodeSet(0..<fabric.network.nodes)
    fabric.network.set(quality, from: [node], to: all, cause: cause)
    fabric.network.set(quality, from: all, to: [node], cause: cause)
  }

  /// Removes all cuts, clogs and changes of links. Held messages are sent.
  package mutating func heal() { mend(nil) }

  /// Removes the network faults of a cause, or all of them.
  mutating func mend(_ cause: Int?) {
    fabric.mend(cause)
    faultPlan.losses.removeAll { $0.cause == cause ?? $0.cause }
    emitParts()
  }

  /// The times at which a test's own message arrives: none if it is lost, and two if it is
  /// duplicated. A link that is clogged or damages the message loses it.
  package mutating func arrivals(ofBytes size: Int, from sender: Int, to receiver: Int) -> [Micros]
  {
    let message = fabric.network.nextMessage(from: sender)
    let fate = fabric.network.fate(of: message, from: sender, to: receiver, bytes: size, at: now)
    return fate.flippedBit == nil ? [fate.arrival, fate.echo].compactMap(\.self) : []
  }

  /// Whether messages can get through from one node to another.
  package func carries(from sender: Int, to receiver: Int) -> Bool {
    fabric.network.carries(from: sender, to: receiver)
  }

  /// The cause of faults that aren't planned.
  static let byHand = -1

  // MARK: Machines

  /// The state of a machine.
  package enum Standing: String, CaseIterable, Sendable {
    case running
    /// Suspended: it continues later as if no time had passed.
    case halted
    /// Crashed or not started.
    case down
  }

  package func standing(of machine: Int) -> Standing {
    switch machines[machine].state {
    case .running: .running
    case .paused: .halted
    case .down: .down
    }
  }

  /// Crashes a machine, which loses all that isn't on its disk.
  package mutating func crash(_ id: ReplicaID) { die(Int(id.rawValue)) }

  /// Crashes a machine after a number of actions.
  package mutating func crash(_ id: ReplicaID, afterActions count: Int) {
    let index = Int(id.rawValue)
    if machines[index].isUp { machines[index].actionsLeft = count }
  }

  /// Restarts a crashed machine from its disk, and cancels a pending crash.
  package mutating func restart(_ id: ReplicaID) throws {
    if let unfitness = restart(Int(id.rawValue)) { throw Failure.unfit(id, unfitness) }
  }

  /// Suspends a machine. It continues later as if no time had passed.
  package mutating func pause(_ machine: Int) {
    guard machines[machine].state == .running else { return }
    machines[machine].state = .paused
    fabric.emit(.reports, machine, .paused)
  }

  /// Resumes a machine, which now processes what it missed.
  package mutating func resume(_ machine: Int) {
    guard machines[machine].state == .paused else { return }
    machines[machine].state = .running
    fabric.emit(.reports, machine, .resumed)
    for ticket in machines[machine].missed { fabric.queue.schedule(ticket, at: fabric.now) }
    machines[machine].missed.removeAll()
  }

  /// Changes a machine's clock: `drift` in millionths, `step` in microseconds.
  package mutating func setClock(_ machine: Int, drift: Int64? = nil, step: Int64 = 0) {
    faultPlan.latestTimeShown = max(
      faultPlan.latestTimeShown, machines[machine].clock.timeOfDay(at: fabric.now))
    if let drift { machines[machine].clock.set(drift: drift, at: fabric.now) }
    machines[machine].clock.step(by: step)
  }

  /// Fills a machine's disk, or frees it. Like a node, a machine waits for space.
  package mutating func setDisk(_ machine: Int, isFull: Bool) {
    machines[machine].disk.isFull = isFull
    for event in machines[machine].disk.stalled {
      fabric.queue.schedule(event.ticket, at: fabric.now)
    }
    machines[machine].disk.stalled = []
  }

  /// Changes the time that a machine's disk needs for a sync.
  package mutating func setDisk(_ machine: Int, syncTime: Micros) {
    machines[machine].disk.syncTime = syncTime
  }

  /// Flips a bit on a machine's disk, which is detected at the next restart.
  package mutating func flipBit(_ machine: Int) {
    var diskDraw = machines[machine].diskDraw
    _ = machines[machine].disk.flipBit(&diskDraw)
    machines[machine].diskDraw = diskDraw
  }

  /// Damages pages of a machine's state, which is detected when they are read.
  package mutating func damageState(_ machine: Int) {
    var diskDraw = machines[machine].diskDraw
    machines[machine].disk.damagePages(&diskDraw)
    machines[machine].diskDraw = diskDraw
    machines[machine].wasDamaged = true
    machines[machine].host.read(from: machines[machine].disk.worker.pages)
  }

  mutating func die(_ index: Int) {
    guard machines[index].isUp else { return }
    for ticket in machines[index].missed {
      guard let event = ScheduledEvent(ticket: ticket) else { continue }
      switch event.kind {
      case .delivery, .receipt, .verified: fabric.packets.settle(event.number)
      // Adversaries survive a crash.
      case .adversary: fabric.queue.schedule(ticket, at: fabric.now)
      case .alarm, .clientAlarm, .brokenConnection, .clientTurn, .task, .turn, .planned, .flood:
        break
      }
    }
    machines[index].die()
    resetProcessor(at: index)
    for client in clients.indices {
      fabric.breakConnection(between: index, machines.count + client, at: fabric.now)
    }
    fabric.emit(.reports, index, .died)
  }

  /// The latest stable checkpoint of a running correct machine, as an operator would fetch it.
  var recentCheckpoint: TrustedCheckpoint? {
    let faulty = faulty
    return machines.indices.filter { machines[$0].isUp && !faulty.contains($0) }.compactMap {
      let members = replica(at: $0).currentMembers
      let verifier = machines[$0].host.verifier
      return machines[$0].host.stableCheckpoint.flatMap {
        try? TrustedCheckpoint($0, members: members, formerMembers: verifier.members(of: $0.epoch))
      }
    }.max { $0.certificate.sequence < $1.certificate.sequence }
  }

  mutating func configureHost(at index: Int) {
    machines[index].host.sources = sources(of: Int(fabric.names[index].rawValue))
    machines[index].host.checkingThreads = configuration.cores
    machines[index].host.solverConcurrency = configuration.cores
  }

  mutating func restart(_ index: Int) -> Observation.Unfitness? {
    machines[index].actionsLeft = nil
    guard !machines[index].isUp else { return nil }
    let recent = configuration.start == .checkpoint ? recentCheckpoint : nil
    let unfitness = machines[index].restore(
      genesis: genesis, trusting: recent, scheme: scheme, at: fabric.now)
    if let unfitness {
      fabric.emit(.reports, index, .unfit(unfitness))
      guard unfitness == .journalDamaged else { return unfitness }
    }
    let life = machines[index].life
    fabric.emit(.reports, index, .started(life: life))
    if fabric.log.observed.contains(.seam), machines[index].host.engine.replica.isTrusted {
      let executed = machines[index].host.engine.replica.executed
      let root = machines[index].host.application.state.savedRoot
      fabric.emit(.seam, index, .restored(executed, root: root))
    }
    configureHost(at: index)
    perform(at: index)
    return nil
  }
}

extension Machine {
  /// Restores the machine from its disk, or without it if the journal is damaged. A machine without
  /// a journal starts from the `recent` checkpoint.
  fileprivate mutating func restore(
    genesis: Genesis, trusting recent: TrustedCheckpoint?, scheme: SignatureScheme, at now: Micros
  ) -> Observation.Unfitness? {
    var records: [Journal.Record]?
    do {
      records = try (try? disk.stored()).map(
        Journal.Owner(genesis: genesis.digest, replica: id).records)
      if !ends.admits({ $0 == disk.end }) { records = nil }
      if records?.isEmpty ?? true, let recent,
        recent.certificate.sequence >= trusted?.certificate.sequence ?? 0
      {
        trusted = recent
      }
      host = try Host(
        genesis: genesis, from: trusted, identity: id, signer: signer, others: laterSigners,
        scheme: scheme, journal: records ?? [], hasLostVotes: records == nil,
        nonce: UInt64(life) + 1,
        pages: disk.worker.pages, at: clock.moment(at: now), application: program)
    } catch {
      isOutdated = error is Outdated
      return switch error {
      case is Outdated: .outdatedProgram
      case Journal.Owner.Failure.otherReplica: .foreignJournal
      case Host.Failure.outdatedStart: .outdatedStart
      default: .journalUnreadable
      }
    }
    if records == nil {
      disk.moveJournalAside(for: life + 1)
      ends.recordLoss()
      repliedUpTo = 0
      repliedNumbers = [:]
    } else {
      ends.recordStart { [end = disk.end] in $0 == end }
    }
    isOutdated = false
    executions = [:]
    if journalWatch != nil {
      journalWatch = JournalWatch()
      host.engine.isTraced = true
    }
    isObserved = true
    state = .running
    life &+= 1
    return records == nil ? .journalDamaged : nil
  }
}
