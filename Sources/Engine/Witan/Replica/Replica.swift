/// A PBFT replica as a value: inputs in, effects out. A ``Host`` runs it.
///
/// The effect of each input depends on the replica's phase:
///
/// ```
/// input                       active                          changing view
/// --------------------------  ------------------------------  --------------------------------
/// pre-prepare, prepare,       agreement                       stored until the view opens
///   commit of this view
/// ... of a later view         stored, within a quota          stored, within a quota
/// ... of an earlier view      refused                         refused
/// view-change                 stored; joins if f + 1 ask      stored; the leader opens the view
///                             for a later view                with a quorum
/// new-view                    enters a later view             enters this view or a later one
/// ... without all its         leaves for that view, and       waits for them until the
///   view-changes              asks for them                   view-change timer fires
/// checkpoint, decision,       the same in both phases
///   state
/// progress timer              suspects the leader             doesn't run
/// view-change timer           doesn't run                     suspects the next leader
/// turn timer                  asks for the next view          doesn't run
/// ```
///
/// A replica that isn't a member of the epoch follows decisions and doesn't vote.
public struct Replica: Sendable {
  public enum Phase: Hashable, Sendable {
    /// Agreeing on blocks under the view's leader.
    case active
    /// Waiting for the view to open. Votes of earlier views are neither sent nor counted.
    case changingView
  }

  public let id: ReplicaID
  /// Signs with the key that the present members know.
  var signer: Signer
  var keyring: [Signer]
  let genesis: Genesis
  /// The parameters of the current epoch.
  public private(set) var parameters: Parameters
  /// The latest revision of the application that this program has.
  let revision: Int
  /// The digest of the genesis, which identifies the network.
  let chain: Digest
  public internal(set) var verifier: Verifier

  // Position.
  var current: CurrentEpoch {
    didSet { leader = current.members.leader(of: view) }
  }
  var lineage: [EpochChange] = []
  /// The current view, or the one that the replica is changing to.
  public internal(set) var view: View = 0 {
    didSet { leader = current.members.leader(of: view) }
  }
  /// Stored because each prepare needs it.
  private(set) var leader = Seat(0)
  public internal(set) var phase: Phase = .active
  var now: Micros = 0
  /// The host's time of day, for the timestamps of blocks.
  var timeOfDay: Timestamp = 0
  /// The maximum by which a block's timestamp may be ahead of the time of day.
  var clockTolerance: Duration = .seconds(5)
  /// Distinguishes this run of the replica from earlier ones, and the time at which it began.
  var run: (nonce: UInt64, start: Micros) = (0, 0)

  // Agreement.
  var window: SlotWindow
  var proposer = Proposer()
  /// The blocks that the application is validating, oldest first.
  var awaitedVerdicts: [(digest: Digest, sequence: SequenceNumber)] = []
  var early: EarlyMessages
  @usableFromInline var execution: ExecutionState

  // View changes.
  var viewChanges: ViewChangeBook
  /// A new-view with missing view-changes, which the replica waits for.
  var awaited: Opening?
  var openedBy: OpenedView?
  /// The blocks that this replica has requested in this round to open a view.
  var requestedBlocks: Set<Digest> = []
  /// The blocks that members got in this view because this replica is locked on them.
  var servedBlocks: Set<ServedBlock> = []
  /// The time since which a quorum is known to wait for the view to open.
  var openingSince: Micros?
  /// Nil unless the replica has lost its journal.
  var rejoining: Rejoining?
  /// The view to which the votes in the slots belong: the last one that was open here.
  var votedView: View = 0
  /// The last view in which this replica has prepared new blocks, and that view as of its last restart.
  var preparing: ViewID?
  var viewAtRestart: ViewID?

  // Checkpoints and state transfer.
  var stable: CheckpointCertificate? {
    didSet { plannedEnd = stable?.summary.plannedEnd ?? 0 }
  }
  /// Stored because each proposal needs it.
  private(set) var plannedEnd: SequenceNumber = 0
  var checkpoints: CheckpointBook
  var transfer = StateTransfer()

  // Time and peers.
  var pacemaker: Pacemaker
  /// The time since which the leader has had a request that it hasn't proposed.
  var overdueSince: Micros = 0
  /// One for each seat, and one for all other replicas.
  var allowances: PeerAllowances
  /// The latest status of each seat. Empty until the first one.
  var standings: [(standing: StatusBody.Standing, at: Micros)?] = []
  /// The time until which a member is taken to be rejoining.
  var rejoiningUntil: Micros = 0
  var evidence = EvidenceKeeper()
  var timers = TimerTable()
  var statusRound: UInt64 = 0
  var manifestRound = 0
  /// The first seat that receives the next status.
  var firstAsked = 0
  /// The number of times that all seats have received a status.
  var statusLaps = 0

  /// A replica at the beginning of a network, or as restored from its journal. Call `start` next.
  ///
  /// The application must have been restored to its state at `recovery.foundation`, or its first
  /// state if there is none. If that state is damaged, pass `isTrusted: false`, and it is fetched
  /// from others.
  init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, identity: ReplicaID,
    signer: Signer, others: [Signer] = [],
    scheme: SignatureScheme, recovering recovery: Journal.Recovery? = nil, isTrusted: Bool = true,
    hasLostVotes: Bool = false, revision: Int = .max
  ) {
    let checkpoint = checkpoint ?? genesis.checkpoint
    self.revision = revision
    id = identity
    self.signer = signer
    keyring = [signer] + others
    self.genesis = genesis
    parameters = genesis.parameters
    chain = genesis.digest
    verifier = Verifier(genesis: genesis, from: checkpoint, scheme: scheme)
    current = CurrentEpoch(epoch: 0, members: genesis.members, id: identity, key: signer.publicKey)
    window = SlotWindow(low: 0, size: parameters.window)
    early = EarlyMessages(peers: genesis.members.count, parameters: parameters)
    execution = ExecutionState(lastBlock: genesis.digest, isTrusted: isTrusted)
    viewChanges = ViewChangeBook(peers: genesis.members.count)
    checkpoints = CheckpointBook(peers: genesis.members.count)
    pacemaker = Pacemaker(parameters: parameters)
    allowances = PeerAllowances(peers: genesis.members.count + 1)
    rejoining = hasLostVotes ? Rejoining() : recovery?.rejoining
    setEpoch(0, members: genesis.members)
    if recovery != nil || checkpoint != nil {
      restore(recovery ?? Journal.Recovery(), from: checkpoint)
    }
  }

  // Functions that are called with every vote or block are inlined here and elsewhere, or are
  // `mutating` although they change nothing. Otherwise the compiler would copy the replica, more
  // than two thousand bytes, for each call.

  @inline(__always)
  var members: Membership { current.members }
  @inline(__always)
  var quorum: Quorum { current.members.quorum }
  @inline(__always)
  var isLeader: Bool { current.seat == leader }

  /// Whether this replica has forgotten which blocks it prepared in its view. It still commits.
  @inline(__always)
  package var isAbstaining: Bool { viewAtRestart == ViewID(view, in: current.epoch) }

  public var epoch: Epoch { current.epoch }
  public var currentMembers: Membership { current.members }
  public var currentLeader: ReplicaID { current.members[leader].id }
  @inlinable public var executed: SequenceNumber { execution.executed }
  /// The digest of the last executed block.
  @inlinable public var lastBlock: Digest { execution.lastBlock }
  /// The sequence of the last stable checkpoint, or zero before the first one.
  public var stableSequence: SequenceNumber { window.low }
  /// Whether the replica only follows the others, because it has lost its journal: see ``Rejoining``.
  public var hasLostVotes: Bool { rejoining != nil }
  /// The first checkpoint that isn't certified because the members' states differ.
  public var split: StateSplit? { checkpoints.split }

  /// What this program lacks for the latest known epoch.
  var missingSupport: Outdated? { verifier.parameters.missingSupport(ofRevision: revision) }

  public var gatheredEvidence: [Evidence] { evidence.evidence }
  /// The time that a request, or the opening of a view, may take at present.
  package var viewTimeout: Micros { pacemaker.viewTimeout }
  /// The number of times that the view time-out is doubled.
  package var backoff: UInt64 { pacemaker.backoff }
  /// The present length of a leader's turn.
  package var turn: Micros { pacemaker.turn }

  /// The next timer, or nil if none runs.
  package var nextTimer: (kind: Timer, due: Micros)? { timers.first }
  /// The certified change to an epoch, while it is known.
  func change(to epoch: Epoch) -> EpochChange? {
    lineage(after: epoch.previous).first { $0.certificate.summary.epoch == epoch }
  }

  /// Adds another key of this replica, for the epochs in which the members know it by that key. The
  /// last eight are kept.
  mutating func add(_ signer: Signer) {
    keyring.append(signer)
    if keyring.count > 8 { keyring.removeFirst() }
  }

  /// The key by which these members know this replica, if it has the key.
  func key(among members: Membership) -> Signer? {
    members.seat(of: id).flatMap { seat in
      keyring.last { $0.publicKey == members[seat].key }
    }
  }

  /// Sets the epoch, and selects the key by which its members know this replica. Without that key
  /// it has no seat.
  mutating func setEpoch(_ epoch: Epoch, members: Membership) {
    if let known = key(among: members) { signer = known }
    parameters = verifier.parameters(of: members)
    pacemaker.parameters = parameters
    let mayVote = rejoining == nil && parameters.missingSupport(ofRevision: revision) == nil
    current = CurrentEpoch(
      epoch: epoch, members: members, id: id, key: mayVote ? signer.publicKey : nil)
  }

  /// The reason to refuse a message of another epoch than the current one.
  @inline(__always)
  func wrongEpoch(_ epoch: Epoch) -> Rejection? {
    epoch == current.epoch ? nil : epoch < current.epoch ? .staleEpoch : .futureView
  }

  /// Signs a statement without a body.
  func sign(
    _ kind: StatementKind, view: View, sequence: SequenceNumber, digest: Digest
  ) -> SignedStatement {
    Statement(kind, epoch: current.epoch, view: view, sequence: sequence, digest: digest)
      .signed(by: id, with: signer, chain: chain)
  }

  /// Restores a member's signed statement of this epoch from its vote, of which only digest and
  /// signature are stored.
  func signedStatement(
    _ kind: StatementKind, _ vote: (digest: Digest, signature: Signature), view: View = 0,
    at sequence: SequenceNumber, by signer: ReplicaID
  ) -> SignedStatement {
    SignedStatement(
      statement: Statement(
        kind, epoch: current.epoch, view: view, sequence: sequence, digest: vote.digest),
      signer: signer, signature: vote.signature)
  }

  /// Signs a statement with a body.
  func seal<Body>(
    _ kind: StatementKind, _ body: Body, view: View, sequence: SequenceNumber
  ) -> Sealed<Body> {
    Sealed(
      kind, body, epoch: current.epoch, view: view, sequence: sequence, by: id, with: signer,
      chain: chain)
  }
}

/// A block that a member got because a view may have to propose it.
struct ServedBlock: Hashable, Sendable {
  let seat: Seat
  let digest: Digest
}

/// An epoch with its members, and this replica's seat among them.
struct CurrentEpoch: Sendable {
  let epoch: Epoch
  let members: Membership
  /// Nil if the replica isn't a member, lacks the key that the members know, or is silent.
  let seat: Seat?

  init(epoch: Epoch, members: Membership, id: ReplicaID, key: PublicKey?) {
    self.epoch = epoch
    self.members = members
    seat = members.seat(of: id).flatMap { members[$0].key == key ? $0 : nil }
  }
}

@usableFromInline
struct ExecutionState: Sendable {
  @usableFromInline var executed: SequenceNumber = 0
  @usableFromInline var lastBlock: Digest
  /// The block that the application is executing.
  var inFlight: Block?
  /// The number of executed checkpoints whose states aren't saved yet.
  var unsaved = 0
  /// False if the state is damaged, or differs from the certified one. Nothing is executed on it
  /// then.
  var isTrusted = true
}
