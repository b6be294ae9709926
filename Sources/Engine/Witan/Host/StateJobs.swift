/// The state of a checkpoint, held in memory until the state worker has saved it.
struct UnsavedCheckpoint: Sendable {
  let header: BlockHeader
  /// The application's part of the state, followed by the engine's part (sessions and governance).
  let maps: [StateMap]
  let members: Membership
  /// Whether `members` are those of a new epoch.
  let endsEpoch: Bool
  let plannedEnd: SequenceNumber
  let trace: [UInt64]
}

/// The work for the replica's `StateWorker`, one job at a time: checkpoints to save, and fetched
/// pages to store.
struct StateJobs: Sendable {
  enum Job: Sendable {
    case none, save, fetch
    /// A job is still running, but its result will be ignored, because the state was replaced or
    /// the transfer has a new target.
    case outdated
  }

  /// The maximum number of bytes of fetched pages that wait for the disk.
  static let storeLimit = 8 << 20

  /// The job in progress.
  private(set) var job = Job.none
  /// The checkpoints that wait to be saved, oldest first.
  private(set) var unsaved: [UnsavedCheckpoint] = []
  /// The bytes of state that blocks have changed since the last checkpoint was taken.
  var changedBytes = 0
  /// The last saved or installed state.
  private(set) var saved: CheckpointSummary?
  private(set) var schedule = SaveSchedule()
  /// Rises whenever a transfer has fetched pages, or has further stored ones to check.
  private(set) var transferSteps = 0
  /// The next job of a transfer: pages to store, and the roots of a new target.
  private var fetching: (pages: [Page], target: [Digest]?)?

  init(saved: CheckpointSummary?) { self.saved = saved }

  var canBegin: Bool { job == .none && (fetching != nil || !unsaved.isEmpty) }

  /// Whether more fetched pages wait for the disk than `storeLimit` allows. The engine drops
  /// incoming messages meanwhile, because they could bring further pages.
  @inline(__always)
  var isBehind: Bool {
    fetching.map { $0.pages.reduce(0) { $0 + $1.bytes.count } > Self.storeLimit } ?? false
  }

  mutating func enqueueSave(of checkpoint: UnsavedCheckpoint) { unsaved.append(checkpoint) }

  mutating func enqueueFetchedPages(_ pages: [Page]) {
    fetching = ((fetching?.pages ?? []) + pages, fetching?.target)
    transferSteps += 1
  }

  /// Starts a state transfer to these roots. If a job for the previous target is running, its
  /// result will be ignored.
  mutating func beginTransfer(to roots: [Digest]) {
    if job == .fetch { job = .outdated }
    fetching = (fetching?.pages ?? [], roots)
  }

  mutating func replaceState(by summary: CheckpointSummary?) {
    unsaved = []
    changedBytes = 0
    saved = summary
    if job != .none { job = .outdated }
  }

  /// Starts the next job, a save before a fetch, and returns its action, or nil if there is no
  /// work. The job's garbage collection keeps the states whose roots are in `kept`.
  mutating func beginNextJob(for replica: borrowing Replica, keeping kept: [Digest], at now: Micros)
    -> HostAction?
  {
    if !replica.isTrusted { unsaved = [] }
    if !replica.transfer.isActive { fetching = nil }
    if var maps = unsaved.first?.maps {
      job = .save
      for (part, root) in (saved?.roots ?? []).enumerated() {
        maps[part].rebase(on: root, of: saved?.sequence.rawValue ?? 0)
      }
      let save = StateJob(.save(maps, kept: replica.transfer.isActive ? nil : kept))
      return .work(save, after: Duration(schedule.beginJobWithDelay(as: replica.ownSeat, at: now)))
    }
    guard let (pages, target) = fetching.take() else { return nil }
    job = .fetch
    let own = replica.isTrusted ? saved?.roots ?? [] : []
    let fetch = StateJob(.fetch(pages, target: target, own: own, kept: kept))
    return .work(fetch, after: Duration(schedule.beginJobWithDelay(as: nil, at: now)))
  }

  /// Records the end of the running job. Returns false if its result is outdated and must be
  /// ignored.
  mutating func recordJobEnd(for replica: borrowing Replica, at now: Micros) -> Bool {
    schedule.recordJobEnd(at: now)
    switch exchange(&job, with: .none) {
    case .outdated: return false
    case .save: return replica.isTrusted
    case .fetch, .none: return replica.transfer.isActive
    }
  }

  /// Records that the oldest unsaved checkpoint was saved under these roots, and returns its record
  /// for the journal.
  mutating func recordSaved(_ roots: [Digest], in epoch: Epoch) -> CheckpointRecord {
    let checkpoint = unsaved.removeFirst()
    let header = checkpoint.header
    let summary = CheckpointSummary(
      sequence: header.height, lastBlock: header.digest, timestamp: header.timestamp,
      applicationRoot: roots[0], systemRoot: roots[1],
      epoch: checkpoint.endsEpoch ? epoch.next : epoch,
      members: checkpoint.members.digest, plannedEnd: checkpoint.plannedEnd)
    saved = summary
    let next = checkpoint.endsEpoch ? checkpoint.members : nil
    return CheckpointRecord(summary: summary, nextMembers: next, trace: checkpoint.trace)
  }
}
