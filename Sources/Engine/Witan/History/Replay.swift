/// New pages in one store, over the pages of a state that is only read.
struct LayeredPages: PageStore {
  var own: any PageStore
  let base: (any PageSource)?

  func page(_ digest: Digest) -> Page? { own.page(digest) ?? base?.page(digest) }

  mutating func write(_ pages: [Page], deleting: [Digest]) throws {
    try own.write(pages, deleting: deleting)
  }

  func digests(after digest: Digest, limit: Int) -> [Digest] {
    own.digests(after: digest, limit: limit)
  }
}

/// Saves states at checkpoints, as a replica does, so that they needn't fit into memory.
struct ReplayStore: Sendable {
  private var worker: StateWorker<LayeredPages>
  /// The roots of older states that are still read.
  var retained: [Digest] = []

  init(_ store: any PageStore, over base: (any PageSource)?) {
    worker = StateWorker(LayeredPages(own: store, base: base), cacheBytes: 64 << 20)
  }

  func reader() -> PageReader { PageReader(worker.pages, isHosted: true) }

  /// Saves maps that were frozen at this block, and lets them continue from their new roots.
  mutating func save(_ maps: inout [StateMap], at sequence: SequenceNumber) throws -> [Digest] {
    let kept = retained + maps.map(\.savedRoot)
    switch try worker.perform(StateJob(.save(maps, kept: kept))).outcome {
    case .saved(let roots):
      for index in maps.indices {
        maps[index].reader = reader()
        maps[index].rebase(on: roots[index], of: sequence.rawValue)
      }
      return roots
    case .damaged(let error): throw error
    case .missing, .complete: throw StateError.storeLost
    }
  }
}

/// Executes decided blocks as a replica does, and computes the states of their checkpoints.
///
/// A block's certificate also vouches for its claims, so this needs no solver.
struct Replay: Sendable {
  struct Step {
    /// The block as the application has seen it.
    let execution: Execution
    let entries: [HistoryEntry]
    let checkpoint: CheckpointSummary?
  }

  private(set) var application: Deployment
  private var sessions: SessionTable
  var store: ReplayStore
  /// The epoch of the next block.
  private(set) var epoch: Epoch
  private(set) var block: SequenceNumber
  private(set) var time: Timestamp

  /// `application` is in its first state, and stays in it unless a `checkpoint` is given.
  init(
    _ application: Deployment, of genesis: Genesis, from checkpoint: CheckpointSummary?,
    in store: ReplayStore
  ) {
    self.application = application
    self.store = store
    let reader = store.reader()
    if let checkpoint {
      self.application.restore(StateMap(root: checkpoint.applicationRoot, reader))
      sessions = SessionTable(StateMap(root: checkpoint.systemRoot, reader), of: genesis)
    } else {
      self.application.state.reader = reader
      sessions = SessionTable(of: genesis, reading: reader)
    }
    epoch = checkpoint?.epoch ?? genesis.firstEpoch
    block = checkpoint?.sequence ?? genesis.firstHeight
    time = checkpoint?.timestamp ?? genesis.timestamp
  }

  var governance: Governance { sessions.governance }

  /// The revision that the next block needs and this program lacks, or nil.
  var missingRevision: Int? {
    let needed = Int(governance.parameters.revision)
    if needed > application.settings.revision { return needed }
    return application.missingSupport.map { _ in application.revision }
  }

  /// Throws if a page can't be read or written.
  mutating func execute(_ next: Block, listing: Bool) throws -> Step {
    let before = governance
    let plan = ExecutionPlan(next, &sessions)
    let log = listing ? TransactionLog(of: next.header) : nil
    let result = application.executeBlock(plan.execution, recordingIn: log)
    let replies = plan.finish(with: result, &sessions)
    guard application.state.reader.failures + sessions.state.reader.failures == 0 else {
      throw StateError.storeLost
    }
    block = next.header.height
    time = next.header.timestamp
    let execution = plan.execution.completed(by: result)
    var entries = log.map { $0.entries + otherEntries(of: execution, replies, before) } ?? []
    for index in entries.indices { entries[index].tables = application.currentTables }
    let checkpoint = execution.isCheckpoint ? try takeCheckpoint(after: execution) : nil
    if let checkpoint, checkpoint.epoch > epoch {
      epoch = checkpoint.epoch
      if listing {
        entries.append(HistoryEntry(.epoch(epoch, governance.members), in: next.header))
      }
    }
    return Step(execution: execution, entries: entries, checkpoint: checkpoint)
  }

  private mutating func takeCheckpoint(after execution: Execution) throws -> CheckpointSummary {
    let present = governance.members.digest
    let named = execution.asksForMembers ? application.nextMembers : nil
    // Replicas ignore members that can't form an epoch.
    try? sessions.updateMembersAtCheckpoint(
      after: execution, named: named, skipsReadiness: application.skipsReadiness)
    sessions.flush()
    var maps = [application.state, sessions.state]
    for index in maps.indices {
      maps[index].freeze(as: block.rawValue, deltaThreshold: Int(execution.deltaThreshold))
    }
    let roots = try store.save(&maps, at: block)
    application.state = maps[0]
    sessions.state = maps[1]
    let members = governance.members.digest
    return CheckpointSummary(
      sequence: block, lastBlock: execution.header.digest, timestamp: time,
      applicationRoot: roots[0],
      systemRoot: roots[1], epoch: members == present ? epoch : epoch.next, members: members,
      plannedEnd: governance.plannedEnd)
  }

  /// The entries of the requests that the application hasn't seen.
  private func otherEntries(of execution: Execution, _ replies: [ReplyBody], _ before: Governance)
    -> [HistoryEntry]
  {
    let outcomes = Dictionary(replies.map { ($0.request, $0.outcome) }) { first, _ in first }
    let ran = Set(execution.requests.map(\.digest))
    var governance = before
    return execution.block.requests.filter { !ran.contains($0.digest) }.compactMap { request in
      let outcome = outcomes[request.digest]
      if request.isDirective {
        guard case .approve(let change)? = request.directive, case .result(let bytes)? = outcome,
          let approval = try? CBOR.decode(Approval.self, from: bytes)
        else { return nil }
        var approvers: [PublicKey] = []
        if approval == .counted || approval == .adopted {
          approvers =
            governance.approvers(of: change, at: time).filter { $0 != request.client } + [
              request.client
            ]
          _ = governance.approve(change, by: request.client, at: time)
        }
        return HistoryEntry(
          .approval(change, approval, approvers: approvers), in: execution.header,
          by: request.client)
      }
      let commands = request.commands(of: application.commandType)
      var reason =
        execution.waiting.contains(request)
        ? "the block's budget was used up" : "the request has run before"
      if case .refused(let refusal)? = outcome { reason = "\(refusal)" }
      return commands.isEmpty
        ? nil
        : HistoryEntry(.notRun(commands, reason: reason), in: execution.header, by: request.client)
    }
  }
}

/// An application's state after some block of a history. It may be read from files, which exist for as
/// long as this value does.
public struct RecordedState: Sendable {
  public let block: SequenceNumber
  public let time: Timestamp
  package let map: StateMap

  /// The tables. All of them can be read.
  public var snapshot: Snapshot { Snapshot(map) }
  /// The revision that was in effect.
  public var revision: Int { map.revision }

  /// A copy of the state in memory, from which a new network can begin. It has no stored events,
  /// because their cursors name blocks of the recorded network.
  package func copiedWithoutEvents() throws -> StateMap {
    var copy = StateMap()
    var rows = map.entries()
    while let (key, value) = try rows.next() {
      if !key.starts(with: ReservedKey.events()) { try copy.set(key, to: value) }
    }
    copy.totals.latest = .start
    copy.totals.dropped = .start
    try copy.commit()
    return copy
  }
}
