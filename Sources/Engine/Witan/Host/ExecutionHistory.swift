/// How far a replica has ever executed. A restart or a repair takes its state back to a checkpoint,
/// but clients may still have its replies to later blocks, and it must not contradict those.
///
/// A block is *doubtful* if, when the replica started, the journal had a lock (prepared
/// certificate) for it but no decision. The replica may have executed the block before the restart,
/// or the block may never be decided. Until its state has reached these blocks, the replica answers
/// no fast read. It must still accept requests, because in an idle network only requests lead to
/// further blocks.
struct ExecutionHistory: Sendable {
  /// The highest block that is known to have been executed.
  private(set) var highest: SequenceNumber
  /// The last block that was applied to the present sessions. For a block that ends in a
  /// checkpoint, `Replica.executed` advances a little later than this value.
  private(set) var lastApplied: SequenceNumber = 0
  private let lastDoubtful: SequenceNumber
  /// The highest serial of each client in the doubtful blocks.
  private var doubtfulNumbers: [PublicKey: UInt64] = [:]

  init(in journal: Journal.Recovery) {
    highest = journal.lastDecided
    lastDoubtful = journal.lastLocked
    for slot in journal.slots where slot.sequence > highest {
      for request in slot.lock.flatMap({ slot.block($0.digest) })?.requests ?? [] {
        doubtfulNumbers[request.client] = max(request.serial, doubtfulNumbers[request.client] ?? 0)
      }
    }
  }

  mutating func recordApplied(_ sequence: SequenceNumber) {
    highest = max(highest, sequence)
    lastApplied = sequence
  }

  mutating func resetLastApplied() { lastApplied = 0 }

  /// Whether the state is recent enough for a fast read. It must include every block that this
  /// replica may have executed, and the stable checkpoint, which a new member may not have fetched
  /// yet. The epoch must also be certain to continue, or the next members may have written since.
  func allowsFastRead(at replica: Replica) -> Bool {
    replica.executed >= max(highest, lastDoubtful, replica.position.low)
      && replica.position.epochContinues(after: replica.executed)
  }

  /// Whether the replica may tell a client why its request is refused. It may not while its state
  /// lacks blocks that it has replied to, or that a stable checkpoint covers, because the request
  /// may have run in one of them.
  func allowsRefusal(at replica: Replica) -> Bool {
    max(replica.executed, lastApplied) >= max(highest, replica.position.low)
  }

  /// Whether the replica may answer a probe: a request with number 0, by which a client learns the
  /// latest block and its last request number. A replica that is merely slow answers even from
  /// behind the stable checkpoint, since it has forgotten none of its replies. Otherwise, with one
  /// faulty member silent, no client could begin a request until this replica had caught up.
  func allowsProbe(at replica: Replica) -> Bool {
    allowsRefusal(at: replica) || replica.executed >= highest && !replica.needsTransfer
  }

  /// Returns the client's highest serial in the blocks that this replica may have executed
  /// before its restart. Returns nil if that serial is below the request's, or if the state has
  /// reached those blocks.
  func numberPossiblyExecuted(covering request: Request, after executed: SequenceNumber) -> UInt64?
  {
    guard executed < lastDoubtful, let last = doubtfulNumbers[request.client] else { return nil }
    return last >= request.serial ? last : nil
  }

  /// Whether the replica's state is as recent as any that it has had before a restart or repair. A
  /// block that was locked before the restart doesn't count if a later view has dropped it, because
  /// it can't have been executed.
  func isCaughtUp(_ replica: Replica) -> Bool {
    guard replica.executed >= highest else { return false }
    guard replica.executed < lastDoubtful else { return true }
    let next = replica.executed.next
    guard replica.phase == .active, replica.window.contains(next) else { return false }
    let slot = replica.window[next]
    return slot.proposal == nil && slot.lock?.isDecided != true && !slot.isDecided
  }
}
