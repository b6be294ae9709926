/// How far a replica has ever executed. A restart or a repair takes its state back to a checkpoint,
/// but clients may still have its replies to later blocks, and it must not contradict those.
///
/// A block is *doubtful* if the journal had its lock at the start, but no decision. The replica may
/// have executed it, or it may never be decided. Until its state has reached these blocks, the
/// replica answers no fast read. It must still serve requests: in an idle network, only those lead
/// to further blocks.
struct ExecutionHistory: Sendable {
  /// The highest block that is known to have been executed.
  private(set) var highest: SequenceNumber
  /// The last block that was applied to the present sessions. At a checkpoint, the replica counts
  /// it a little later.
  private(set) var lastApplied: SequenceNumber = 0
  private let lastDoubtful: SequenceNumber
  /// The highest request number of each client in the doubtful blocks.
  private var doubtfulNumbers: [PublicKey: UInt64] = [:]

  init(in journal: Journal.Recovery) {
    highest = journal.lastDecided
    lastDoubtful = journal.lastLocked
    for slot in journal.slots where slot.sequence > highest {
      for request in slot.lock.flatMap({ slot.block($0.digest) })?.requests ?? [] {
        doubtfulNumbers[request.client] = max(request.number, doubtfulNumbers[request.client] ?? 0)
      }
    }
  }

  mutating func recordApplied(_ sequence: SequenceNumber) {
    highest = max(highest, sequence)
    lastApplied = sequence
  }

  mutating func recordReplacedState() { lastApplied = 0 }

  /// A fast read also needs the stable checkpoint, which a new member may not have fetched yet. And
  /// if the epoch may have ended with the state, other members may have written since.
  func allowsFastRead(at replica: Replica) -> Bool {
    replica.executed >= max(highest, lastDoubtful, replica.position.low)
      && replica.position.continues(after: replica.executed)
  }

  /// False if the state lacks blocks that this replica has replied to, or that are certified. The
  /// refused request may have run in one of them.
  func allowsRefusal(at replica: Replica) -> Bool {
    max(replica.executed, lastApplied) >= max(highest, replica.position.low)
  }

  /// A replica that is only slow answers a probe, even from behind the stable checkpoint: it has
  /// forgotten nothing that it has replied to. If a faulty member stays silent, no client could
  /// otherwise begin a request for as long as this replica is behind.
  func allowsProbe(at replica: Replica) -> Bool {
    allowsRefusal(at: replica) || replica.executed >= highest && !replica.needsTransfer
  }

  /// Nil unless this request, or a later one of its client, is in a doubtful block that the state
  /// lacks.
  func doubtfulNumber(covering request: Request, after executed: SequenceNumber) -> UInt64? {
    guard executed < lastDoubtful, let last = doubtfulNumbers[request.client] else { return nil }
    return last >= request.number ? last : nil
  }

  /// Whether the state is as recent as any that this replica has had. A locked block that a later
  /// view has dropped was never executed.
  func isReached(by replica: Replica) -> Bool {
    guard replica.executed >= highest else { return false }
    guard replica.executed < lastDoubtful else { return true }
    let next = replica.executed.next
    guard replica.phase == .active, replica.window.contains(next) else { return false }
    let slot = replica.window[next]
    return slot.proposal == nil && slot.lock?.isDecided != true && !slot.isDecided
  }
}
