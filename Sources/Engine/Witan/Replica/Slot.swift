/// The state of the agreement on one sequence number.
///
/// ```
/// state     entered when                                      left by
/// --------  ------------------------------------------------  -------------------------------
/// empty     the window reaches the sequence, a view begins    a proposal
/// unlinked  there is a proposal, but not the preceding one    the preceding block
/// linked    the proposal follows the preceding block          the arrival of the block
/// asked     the application validates the block               its verdict
/// valid     the block is valid; this replica votes for it     a quorum of prepares
/// prepared  all earlier slots are prepared; sends the commit  a quorum of commits
/// decided   a quorum of commits and the block are here        a checkpoint one window later
/// ```
///
/// `Replica.advanceSlots(from:into:)` moves slots from state to state. A new view resets a slot to
/// empty, except for its lock, its decision and its blocks.
struct Slot: Sendable {
  /// The pre-prepare that was accepted in the current view, without the block's requests. It is
  /// read with every vote that completes a quorum, so it contains no references, which would make
  /// it expensive to copy.
  struct Proposal: Sendable {
    enum State: Sendable {
      case unlinked, linked, asked, valid, invalid
    }

    let header: BlockHeader
    let signature: Signature
    var acceptedAt: Micros
    var state: State
    /// Whether this replica has sent its vote. The leader's vote is the pre-prepare.
    var isVotedFor = false
    /// The time that the application needed to validate the block.
    var validationTime: Micros = 0
  }

  /// The sequence number that this slot currently holds. Slots are reused as the window moves.
  var sequence: SequenceNumber = 0
  var proposal: Proposal?
  /// The current view's prepares. The leader's proposal counts as its prepare.
  var prepares = VoteTally()
  var commits = VoteTally()
  /// The backups to which this replica, as the leader, has sent the requests that they lacked for
  /// this proposal. Each backup is served only once.
  var supplied: [Seat] = []
  /// Whether this replica is prepared in the current view, and has sent its commit.
  var isPrepared = false
  /// Whether this slot and all earlier ones in the window are prepared in this view or decided, and
  /// their blocks form a chain from the stable checkpoint. The next slot can become prepared only
  /// after that.
  var isAnchored = false
  /// The prepared or commit certificate from the latest view that this replica has for the
  /// sequence. The replica must show it in its view-changes. Set it with
  /// `Replica.adoptLock(_:into:)`, which also writes it to the journal.
  var lock: Lock? {
    didSet { lockDigest = lock?.digest }
  }
  /// The commit certificate, if the sequence is decided. The decided block is then in `blocks`.
  var decision: CommitCertificate? {
    didSet { decidedDigest = decision?.digest }
  }
  // The digests of `lock` and `decision` are cached because they are read with every vote, and
  // reading them through the certificates would copy the certificates.
  private(set) var lockDigest: Digest?
  private(set) var decidedDigest: Digest?
  /// The blocks known for this sequence: the proposed, the locked and the decided one, and the one
  /// that was stored last.
  private(set) var blocks: [Block] = []

  // Accessors for the fields of the proposal. Use these instead of going through `proposal`, which
  // would copy the whole slot.

  @inline(__always)
  var proposedDigest: Digest? { proposal?.header.digest }
  @inline(__always)
  var proposedHeader: BlockHeader? { proposal?.header }
  @inline(__always)
  var proposedAt: Micros? { proposal?.acceptedAt }
  @inline(__always)
  var state: Proposal.State? { proposal?.state }
  @inline(__always)
  var isVotedFor: Bool { proposal?.isVotedFor ?? false }
  @inline(__always)
  var isDecided: Bool { decidedDigest != nil }

  @inline(__always)
  func block(_ digest: Digest) -> Block? { blocks.first { $0.digest == digest } }

  /// The block of the current view's proposal, if it is here.
  var proposedBlock: Block? { proposedDigest.flatMap { block($0) } }

  var decidedBlock: Block? { decidedDigest.flatMap { block($0) } }

  /// The memory that this slot's blocks occupy, in bytes.
  var footprint: Int { blocks.reduce(0) { $0 + $1.footprint } }

  /// The decided block with its certificate.
  var decided: Decision? {
    guard let decision, let block = block(decision.digest) else { return nil }
    return Decision(certificate: decision, block: block)
  }

  /// Stores a block, and removes those that are neither proposed, locked nor decided.
  mutating func storeAndDropUnused(_ block: Block) {
    if !blocks.isEmpty {
      let counting = [proposedDigest, lockDigest, decidedDigest]
      blocks.removeAll { $0.digest == block.digest || !counting.contains($0.digest) }
    }
    blocks.append(block)
  }

  /// Stores a block and keeps the other blocks, as long as there are fewer than `limit`. A new
  /// leader may need several candidate blocks for one sequence until it has opened its view.
  mutating func add(_ block: Block, limit: Int) {
    if blocks.count < limit { blocks.append(block) } else { storeAndDropUnused(block) }
  }

  /// Reuses the storage for another sequence.
  mutating func reuse(for sequence: SequenceNumber) {
    forgetView()
    self.sequence = sequence
    lock = nil
    decision = nil
    blocks.removeAll(keepingCapacity: true)
  }

  /// Discards the votes and the lock, once a stable checkpoint covers the slot. Only the decision
  /// and its block are kept, for replicas that are behind.
  mutating func discardVotesAndLock() {
    forgetView()
    lock = nil
    dropUndecidedBlocks()
  }

  mutating func dropUndecidedBlocks() {
    if blocks.contains(where: { $0.digest != decidedDigest }) {
      blocks.removeAll { $0.digest != decidedDigest }
    }
  }

  /// Removes the proposal and the votes of the previous view. The lock, the decision and the blocks
  /// stay.
  mutating func forgetView() {
    proposal = nil
    prepares.reset()
    commits.reset()
    supplied = []
    isPrepared = false
    isAnchored = false
  }
}

/// The application's verdict on a proposed block.
public enum Verdict: Hashable, Sendable {
  /// Replicas may agree on the block.
  case valid
  /// Replicas must not agree on the block.
  case invalid(InvalidBlockError)
}

/// The reason why an application refuses a block.
public struct InvalidBlockError: Error, Hashable, Sendable, CustomStringConvertible {
  /// A code that the application defines.
  public let code: UInt32
  public let description: String

  public init(code: UInt32 = 0, _ description: String) {
    self.code = code
    self.description = description
  }

  /// The reason with which the engine itself, not the application, refuses a block whose timestamp
  /// is too far ahead of the replica's clock. None of the block's requests is at fault.
  static let future = InvalidBlockError(code: 1, "its timestamp is in the future")
}
