import Witan

/// The blocks that members have reported to one client, by which `CompletionChecker` judges its reads from
/// the own node.
struct OwnNodeReports: Sendable {
  private typealias Blocks = [Epoch: [ReplicaID: SequenceNumber]]

  private struct Read {
    let node: ReplicaID
    /// The number of queries that the client had sent when the read began.
    let earlierQueries: Int
    /// The lowest block that each member has reported in its answers to later queries.
    var lowest: Blocks = [:]
    /// The blocks from which the own node has answered them.
    var ownBlocks: Set<SequenceNumber> = []
  }

  private var reads: [UInt64: Read] = [:]
  private var highest: Blocks = [:]
  private(set) var queryCount = 0

  mutating func recordQuery() { queryCount += 1 }

  mutating func begin(at node: ReplicaID, tag: UInt64) {
    reads[tag] = Read(node: node, earlierQueries: queryCount)
  }

  /// Records a member's answer to a fast read. `position` is the number of queries before its own.
  mutating func record(_ statement: Statement, of member: ReplicaID, toQueryAt position: Int) {
    let (epoch, block) = (statement.epoch, statement.sequence)
    for tag in reads.keys.sorted() {
      guard var read = reads[tag], position >= read.earlierQueries else { continue }
      read.lowest[epoch, default: [:]][member] = min(read.lowest[epoch]?[member] ?? block, block)
      if member == read.node { read.ownBlocks.insert(block) }
      reads[tag] = read
    }
    highest[epoch, default: [:]][member] = max(highest[epoch]?[member] ?? block, block)
  }

  /// Ends a call. Returns whether it is a read that may return the own node's state at this block: one
  /// quorum has been no further since the read began, and another has been at least as far.
  mutating func end(
    _ tag: UInt64, at block: SequenceNumber?, memberships: [Epoch: Membership]
  ) -> Bool {
    guard let read = reads.removeValue(forKey: tag), let block, read.ownBlocks.contains(block)
    else {
      return false
    }
    func hasQuorum(in blocks: Blocks, where matches: (SequenceNumber) -> Bool) -> Bool {
      // A client may hear of an epoch before any correct replica reports it.
      blocks.contains { epoch, reports in
        memberships[epoch]?.hasQuorum(reports.filter { matches($0.value) }.keys.sorted()) ?? true
      }
    }
    return hasQuorum(in: read.lowest) { $0 <= block } && hasQuorum(in: highest) { $0 >= block }
  }
}
