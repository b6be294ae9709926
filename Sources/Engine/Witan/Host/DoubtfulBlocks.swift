/// The blocks that a replica had locked before its restart, without a decision in its journal. It
/// may have executed them and replied to their clients. Or they may never be decided.
///
/// Until its state has reached them, the replica answers no fast read. It must still serve
/// requests: in an idle network, only those lead to further blocks.
struct DoubtfulBlocks: Sendable {
  let last: SequenceNumber
  /// The highest request number of each client in them.
  private var numbers: [PublicKey: UInt64] = [:]

  init(in journal: Journal.Recovery) {
    last = journal.lastLocked
    let decided = journal.lastDecided
    for slot in journal.slots where slot.sequence > decided {
      for request in slot.lock.flatMap({ slot.block($0.digest) })?.requests ?? [] {
        numbers[request.client] = max(request.number, numbers[request.client] ?? 0)
      }
    }
  }

  /// The highest number of a client that may have run, although the state after a block doesn't
  /// show it.
  func lastNumber(of client: PublicKey, after executed: SequenceNumber) -> UInt64? {
    executed < last ? numbers[client] : nil
  }
}
