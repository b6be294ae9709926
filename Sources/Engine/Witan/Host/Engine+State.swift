/// The stored state: checkpoints, transfers and damage. Everything that may take long is a job for
/// the replica's `StateWorker`, one at a time.
extension Engine {
  mutating func replacePageSource(with pages: any PageSource) {
    sessions.state.reader = PageReader(pages, isHosted: true)
  }

  // MARK: Jobs

  mutating func beginNextStateJob() {
    let kept = keptRoots
    if let work = stateJobs.beginNextJob(for: replica, keeping: kept, at: now.uptime) {
      add(.act(work))
    }
  }

  /// The roots of the states that garbage collection must keep, because a restart, a peer's state
  /// transfer or a query may still read them.
  var keptRoots: [Digest] {
    let journal = gate.journal.fold
    let records = [journal.foundation, replica.checkpoints.foundation].compactMap(\.self)
    return (records + journal.images + replica.checkpoints.earlier).flatMap(\.summary.roots)
      + (stateJobs.saved?.roots ?? []) + queries.roots
  }

  mutating func onStateJobDone(_ done: StateJob.Done) {
    let isSave = stateJobs.job == .save
    let isCurrent = stateJobs.recordJobEnd(for: replica, at: now.uptime)
    if isSave { statistics.saves.record(stateJobs.schedule.lastDuration) }
    replacePageSource(with: done.pages)
    if isCurrent, case .saved(let roots) = done.outcome { return recordSaved(roots) }
    add(.rebase(nil))
    switch done.outcome {
    case .missing(let digests, let hasWork) where isCurrent:
      if hasWork { stateJobs.enqueueFetchedPages([]) }
      feed(.missing(digests))
    case .complete where isCurrent: feed(.stored)
    case .damaged(let error) where isCurrent || error == .storeLost:
      if replica.isTrusted { recordDamage() } else { feed(.damaged) }
    default: break
    }
  }

  // MARK: Checkpoints

  /// Completes the state of a checkpoint by adding the sessions and members to the application's
  /// state, and queues it for saving. Execution continues meanwhile; only this replica's vote for
  /// the checkpoint waits for the save.
  mutating func beginCheckpoint(
    after execution: Execution, of application: StateMap, nextMembers: [Member]?,
    skipsReadiness: Bool
  ) {
    let header = execution.header
    let present = sessions.governance.members.digest
    do {
      try sessions.updateMembersAtCheckpoint(
        after: execution, named: nextMembers, skipsReadiness: skipsReadiness)
    } catch {
      if hasReports { add(.act(.report(.impossibleMembers(header.height, error)))) }
    }
    let members = sessions.governance.members
    sessions.flush()
    sessions.state.freeze(as: header.height.rawValue, deltaThreshold: Int(execution.deltaThreshold))
    stateJobs.enqueueSave(
      of: UnsavedCheckpoint(
        header: header, maps: [application, sessions.state], members: members,
        endsEpoch: members.digest != present, plannedEnd: sessions.governance.plannedEnd,
        trace: exchange(&checksums, with: [])))
    let bytes = exchange(&stateJobs.changedBytes, with: 0)
    feed(.executed(header.height, checkpointBytes: bytes))
    statistics.recordSaveWait(isWaiting: replica.awaitsSaves, at: now.uptime)
  }

  private mutating func recordSaved(_ roots: [Digest]) {
    let record = stateJobs.recordSaved(roots, in: replica.epoch)
    let sequence = record.summary.sequence
    sessions.state.rebase(on: roots[1], of: sequence.rawValue)
    add(.rebase(record.summary))
    feed(.saved(record))
    statistics.recordSaveWait(isWaiting: replica.awaitsSaves, at: now.uptime)
    if sessions.governance.plannedEnd > sequence { updateNeedForEmptyBlock() }
  }

  // MARK: Empty blocks

  mutating func recordNewState(isCheckpoint: Bool) {
    emptyBlocks.recordStateChange(isCheckpoint: isCheckpoint, at: now.uptime)
    feed(.notice(.newState))
  }

  /// Tells the replica whether a block is due even without requests. This is called on each tick of
  /// the status timer, which limits the rate of empty blocks. Those before a change of the network
  /// are exempt, because waiting for each decision would take minutes between continents.
  mutating func updateNeedForEmptyBlock() {
    var demand = replica.proposer.demand
    demand.needsBlock = emptyBlocks.isDue(
      for: replica, under: sessions.governance, jobs: stateJobs, at: now)
    demand.lastEmptyBlock =
      demand.needsBlock && demand.ready == 0 ? sessions.governance.plannedEnd : 0
    if demand != replica.proposer.demand { feed(.demand(demand)) }
  }

  // MARK: Transfers

  /// Reads the pages that a peer has requested for its state transfer. Each peer gets only as many
  /// concurrent reads as a correct transfer asks for, so that it can't crowd out other peers.
  mutating func readPagesForPeer(_ ticket: ChunkTicket) {
    guard reads.count(where: { $0 == ticket.replica }) < StateTransfer.breadth else { return }
    reads.append(ticket.replica)
    add(.act(.read(PageRequest(ticket: ticket, source: sessions.state.reader.source))))
  }

  /// The application has installed a stored state, or failed to.
  mutating func finishInstall(of summary: CheckpointSummary, succeeded: Bool) {
    let reader = sessions.state.reader
    let failures = reader.failures
    let table = SessionTable(StateMap(root: summary.systemRoot, reader), of: replica.genesis)
    guard succeeded, reader.failures == failures else {
      feed(.installed(summary.sequence, succeeded: false))
      // Mark this replica's own state as damaged. The next transfer then checks every page, instead
      // of skipping the pages that the target shares with that state.
      return recordDamage()
    }
    replaceState(by: table, saved: summary)
    // Remove the waiting requests that have run or expired in the installed state.
    let void = mempool.removeUnrunnable {
      table.treatment(of: $0, at: summary.sequence.next) != .run
    }
    withdraw(void.map(\.digest))
    feed(.installed(summary.sequence, succeeded: true))
    tracer.record(.installed(lastBlock: summary.lastBlock, summary.sequence))
    // Handle the removed requests again if their clients are still waiting, which sends the stored
    // results. If a faulty member withholds its replies, clients need this replica's for a quorum.
    for request in void where !connections.receivers(for: request.digest).isEmpty {
      onRequest(request, isForwarded: false)
    }
  }

  // MARK: Damage

  /// Runs `body`. If it hit a page of the session table that can't be read, marks the state as
  /// damaged and returns nil.
  mutating func detectingDamage<Result>(_ body: (inout Engine) -> Result) -> Result? {
    let failures = sessions.state.reader.failures
    let result = body(&self)
    guard sessions.state.reader.failures != failures else { return result }
    recordDamage()
    return nil
  }

  /// Marks this replica's state as damaged. It is repaired by a state transfer, like a state that
  /// differs from the certified one.
  mutating func recordDamage() {
    guard replica.isTrusted else { return }
    if hasReports { add(.act(.report(.damaged))) }
    feed(.damaged)
    // Before the first stable checkpoint, no peer has a state to transfer. But no block has been
    // garbage collected either, so return to the first state and execute all blocks again.
    if replica.stableSequence == 0 { add(.rewind) }
  }

  /// Resets the sessions after the application has returned to its first state, and has the replica
  /// execute all blocks again.
  mutating func rewindToFirstState() {
    let first = SessionTable(of: replica.genesis, reading: sessions.state.reader)
    replaceState(by: first, saved: nil)
    feed(.rewound)
    tracer.record(.installed(lastBlock: replica.chain, 0))
  }

  private mutating func replaceState(by table: SessionTable, saved summary: CheckpointSummary?) {
    sessions = table
    history.resetLastApplied()
    updateAdmittedFollowers(asOf: summary?.sequence ?? 0)
    executing = nil
    stateJobs.replaceState(by: summary)
    statistics.recordSaveWait(isWaiting: false, at: now.uptime)
    checksums = []
    recordNewState(isCheckpoint: true)
    for question in postponed {
      mempool.recordResumed(question, at: now.uptime)
      ask(question)
    }
    postponed = []
  }

  mutating func recoverFromFailedRead(in question: Question) {
    switch question {
    case .query(let ticket, _, let checkpoint):
      sendQueryResult(ticket, QueryResult(outcome: .refused(.notServing), at: replica.executed))
      // A failed read of an old checkpoint is no sign of damage: its pages may have been garbage
      // collected.
      if let checkpoint, replica.checkpoints.servableState(at: checkpoint.sequence) == nil {
        return
      }
    case .offer, .validate:
      let low = replica.window.low
      postponed.removeAll {
        if case .validate(let block) = $0 { block.header.height <= low } else { false }
      }
      postponed.append(question)
    default: break
    }
    recordDamage()
  }
}
