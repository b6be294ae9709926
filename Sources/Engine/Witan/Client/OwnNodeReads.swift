/// A member whose answers a caller takes on trust, because it is the caller's own node.
package struct OwnNode: Hashable, Sendable {
  package let id: ReplicaID
  /// A random number of the caller's process. With it, no answer to an earlier process fits this one's
  /// queries, even if the clock has gone back.
  let nonce: UInt64

  package init(_ id: ReplicaID, nonce: UInt64) {
    self.id = id
    self.nonce = nonce
  }
}

/// Linearisable reads that the caller's own node answers. An ordinary fast read needs a quorum at one
/// block, which is rare in a busy network over a wide area. Here the other members only report how far
/// they have executed, in *rounds* that all waiting reads share.
///
/// ```
/// step      a read waits until                                   then it
/// --------  ---------------------------------------------------  --------------------
/// waiting   a quorum has answered rounds that were sent after    asks the own node
///           it began, with no block above that of the own node
/// asked     the own node has answered, from the state at block s
/// answered  a quorum has reported s or a later block, at any     returns the answer
///           time
/// ```
///
/// The first quorum shares a correct member with that of each earlier write or read, so s is recent
/// enough. The second makes s as visible as an acknowledged write. Without it, a client elsewhere could
/// read an older value afterwards, from members that haven't executed s yet. The specification has these
/// rules as `finish-own-read`.
///
/// A read that takes too long ends without an answer, as does one that the own node refuses. Its caller
/// then reads from a quorum.
struct OwnNodeReads: Sendable {
  enum Action {
    case askAll(Query)
    case ask(Query, ReplicaID)
    /// The answer is nil if the read has failed.
    case finish(tag: UInt64, began: Micros, answer: (bytes: [UInt8], block: SequenceNumber)?)
  }

  private enum Step: Sendable {
    case waiting
    case asked(query: Digest)
    case answered([UInt8], block: SequenceNumber)
    case failed
  }

  private struct Read: Sendable {
    let tag: UInt64
    let question: [UInt8]
    let node: OwnNode
    let began: Micros
    /// The number of the first round that is sent after the read began.
    let round: Int
    var step = Step.waiting
  }

  private struct Round: Sendable {
    let query: Digest
    let sentAt: Micros
    /// The lowest block that each member has reported in this round or a later one.
    var blocks: [SequenceNumber?]
    /// The lowest block that the reports of some quorum don't exceed. It falls with further reports, so
    /// a faulty member gains nothing by being among the first with a high block.
    var leastBlock: SequenceNumber?
  }

  private var reads: [Read] = []
  /// The rounds from that of the oldest read on. Their numbers begin with `firstRound`.
  private var rounds: [Round] = []
  private var firstRound = 0
  /// The highest block that each member has reported.
  private var reached: [SequenceNumber?]
  /// The highest block that a quorum has reached.
  private var confirmed: SequenceNumber?
  /// The time at which `advance` must be called, even without an answer.
  private(set) var timerDue: Micros?

  /// Reports count only within one epoch, so each epoch needs a new value.
  init(among members: Membership) { reached = Array(repeating: nil, count: members.count) }

  var tags: [UInt64] { reads.map(\.tag) }

  mutating func begin(_ question: [UInt8], at node: OwnNode, tag: UInt64, now: Micros) {
    let round = firstRound + rounds.count
    reads.append(Read(tag: tag, question: question, node: node, began: now, round: round))
    timerDue = now
  }

  /// Returns false if no read has this tag.
  mutating func remove(_ tag: UInt64) -> Bool {
    guard let index = reads.firstIndex(where: { $0.tag == tag }) else { return false }
    reads.remove(at: index)
    if reads.isEmpty { dropUnusedRounds() }
    return true
  }

  // MARK: Answers

  func awaits(_ query: Digest) -> Bool {
    rounds.contains { $0.query == query } || index(ofReadAskedBy: query) != nil
  }

  private func index(ofReadAskedBy query: Digest) -> Int? {
    reads.firstIndex { if case .asked(query) = $0.step { true } else { false } }
  }

  /// Records an answer. `seat` is nil unless a member of the present epoch has signed it.
  mutating func record(_ answer: Answer, of seat: Seat?, among members: Membership) {
    let block = answer.statement.sequence
    guard let seat, case .result(let bytes) = answer.body.outcome else {
      // The own node refuses if it knows that it is behind, or if the key isn't permitted.
      for index in reads.indices where reads[index].node.id == answer.signer {
        if case .answered = reads[index].step { continue }
        reads[index].step = .failed
      }
      return
    }
    if let last = rounds.lastIndex(where: { $0.query == answer.body.query }) {
      for index in (0...last).reversed() {
        if let known = rounds[index].blocks[seat.index], known <= block { break }
        rounds[index].blocks[seat.index] = block
        rounds[index].leastBlock = Self.quorumBlock(in: rounds[index].blocks, members, by: <)
      }
    } else if let index = index(ofReadAskedBy: answer.body.query),
      reads[index].node.id == answer.signer
    {
      // A node that has just restarted may be behind its own report.
      let isRecent = leastBlock(for: reads[index]).map { $0 <= block } ?? false
      reads[index].step = isRecent ? .answered(bytes, block: block) : .failed
    }
    guard reached[seat.index].map({ $0 < block }) ?? true else { return }
    reached[seat.index] = block
    confirmed = Self.quorumBlock(in: reached, members, by: >)
  }

  /// The block with which the members' reports, taken in this order, become a quorum.
  private static func quorumBlock(
    in blocks: [SequenceNumber?], _ members: Membership,
    by precedes: (SequenceNumber, SequenceNumber) -> Bool
  ) -> SequenceNumber? {
    let reports = zip(members.members, blocks).compactMap { member, block in
      block.map { (power: member.power, block: $0) }
    }
    var power: VotingPower = 0
    for report in reports.sorted(by: { precedes($0.block, $1.block) }) {
      power += report.power
      if members.quorum.isReached(by: power) { return report.block }
    }
    return nil
  }

  private func leastBlock(for read: Read) -> SequenceNumber? {
    read.round - firstRound < rounds.count ? rounds[read.round - firstRound].leastBlock : nil
  }

  // MARK: Steps

  /// Takes each read as far as it can go, and begins a round if one is due.
  mutating func advance(
    among members: Membership, at now: Micros, makeQuery: ([UInt8]) -> Query
  ) -> [Action] {
    var actions = finishReads(at: now)
    dropUnusedRounds()
    var asked = reads.count { if case .asked = $0.step { true } else { false } }
    for index in reads.indices where asked < AdmissionLimits.ownNodeQueries {
      guard case .waiting = reads[index].step, isReadyToAsk(reads[index], among: members) else {
        continue
      }
      let query = makeQuery(reads[index].question)
      reads[index].step = .asked(query: query.digest)
      actions.append(.ask(query, reads[index].node.id))
      asked += 1
    }
    if let due = nextRoundDue(among: members), due <= now, let node = reads.last?.node {
      // Any answer to a fast read names its block, so ask for a row that doesn't exist.
      let query = makeQuery(Reading.question(for: [ReadStrategy.barrier + node.nonce.encoded]))
      let blocks = [SequenceNumber?](repeating: nil, count: members.count)
      rounds.append(Round(query: query.digest, sentAt: now, blocks: blocks))
      actions.append(.askAll(query))
    }
    timerDue = reads.first.map { oldest in
      let deadline = oldest.began + AdmissionLimits.longestOwnNodeRead
      return min(deadline, nextRoundDue(among: members) ?? deadline)
    }
    return actions
  }

  private mutating func finishReads(at now: Micros) -> [Action] {
    var actions: [Action] = []
    reads.removeAll { [confirmed] read in
      switch read.step {
      case .answered(let bytes, let block) where confirmed.map({ block <= $0 }) == true:
        actions.append(.finish(tag: read.tag, began: read.began, answer: (bytes, block)))
      case _ where now - read.began >= AdmissionLimits.longestOwnNodeRead, .failed:
        actions.append(.finish(tag: read.tag, began: read.began, answer: nil))
      default: return false
      }
      return true
    }
    return actions
  }

  private mutating func dropUnusedRounds() {
    let first = reads.first?.round ?? firstRound + rounds.count
    rounds.removeFirst(first - firstRound)
    firstRound = first
    if reads.isEmpty { timerDue = nil }
  }

  private func isReadyToAsk(_ read: Read, among members: Membership) -> Bool {
    guard let least = leastBlock(for: read), let seat = members.seat(of: read.node.id) else {
      return false
    }
    return reached[seat.index].map { $0 >= least } ?? false
  }

  /// Nil if there are no reads.
  private func nextRoundDue(among members: Membership) -> Micros? {
    guard let newest = reads.last else { return nil }
    guard let latest = rounds.last else { return 0 }
    let interval = AdmissionLimits.readRoundInterval
    // New reads wait for the latest round to end, so that they share the next one.
    let isNew = newest.round == firstRound + rounds.count
    if isNew { return latest.leastBlock == nil ? latest.sentAt + interval : 0 }
    // For a read that waits for a member to execute, ask again with growing pauses.
    let blocked = reads.last { read in
      switch read.step {
      case .waiting: leastBlock(for: read) != nil && !isReadyToAsk(read, among: members)
      case .answered: true
      case .asked, .failed: false
      }
    }
    guard let blocked else { return latest.sentAt + AdmissionLimits.readRoundRepetition }
    return latest.sentAt + max(.milliseconds(1), min((latest.sentAt - blocked.began) / 4, interval))
  }
}
