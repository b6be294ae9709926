// Start here. This folder is the consensus protocol: a state machine without I/O. It implements
// Castro and Liskov's PBFT: the normal case (OSDI '99 §4.2), checkpoints (§4.3), state transfer
// (TOCS '02 §6.2) and retransmission (§5.2). `Documentation/Reference/Consensus.md` lists the
// differences from the papers.
//
// This file declares the replica's state, and each `Replica+…` file adds one part of the protocol.
// Read them in this order:
//
// 1. The interface: `Input` and `Effect` (what goes in and comes out), `Replica+Handle` (the
//    dispatch of inputs), `Position` (the stable checkpoint and its members).
// 2. The normal case: `Slot` (one sequence number), `SlotWindow` (the slots between the
//    watermarks), `VoteTally` (counting votes), `Replica+Agreement` (pre-prepare, prepare, commit),
//    `Replica+Locks` (storing prepared certificates), `Replica+Proposing` (the leader's side),
//    `Replica+Execution` (running decided blocks).
// 3. Checkpoints: `Replica+Checkpoints` (votes and garbage collection), `CheckpointBook` (their
//    data), `Lineage` (certified changes of members).
// 4. Replacing leaders: `Replica+Leader` (when to ask for a view change), `Pacemaker` (the lengths
//    of timeouts), `TimerTable` (the running timers), and then the folder `ViewChange`.
// 5. Early and lost messages: `Replica+EarlyMessages` and `EarlyMessages` (buffering),
//    `Replica+Status` and `StatusRounds` (retransmission), `Replica+Blocks` (fetching blocks),
//    `PeerAllowances` (rate limits), `Replica+Standing` (the health of peers).
// 6. Catching up and restarting: `Replica+StateTransfer` (the messages) and `StateTransfer` (whom
//    to ask for what), `Replica+Recovery` (a restart from the journal), `Rejoining` (a restart
//    without it).
// 7. The rest: `Replica+Evidence` and `EvidenceKeeper` (evidence of misbehaviour),
//    `Replica+Invariants` (self-checks), `Keyring` (key rotation), and the folder `Followers`
//    (nodes that execute blocks without voting).
//
// `Tests/KnownFaults.md` defines labels such as F25: flaws of other implementations of PBFT.

/// A PBFT replica as a value: inputs in, effects out. A `Host` runs it.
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
@_documentation(visibility: internal)
public struct Replica: Sendable {
  package enum Phase: Hashable, Sendable {
    /// Agreeing on blocks under the view's leader.
    case active
    /// Waiting for the view to open. Votes of earlier views are neither sent nor counted.
    case changingView
  }

  public let id: ReplicaID
  var keyring: Keyring
  let genesis: Genesis
  /// The latest revision (version of the application's rules) that this program implements.
  let revision: Int

  // The replica's stable checkpoint with its epoch, and the certified changes of members that it
  // knows. See "Catching up" in `Documentation/Reference/Consensus.md`.
  package private(set) var position: Position
  @usableFromInline var lineage: Lineage
  /// This replica's index among the members. It is nil, and the replica doesn't vote, if the
  /// replica isn't a member, lacks the key that the members know, is rejoining after the loss of
  /// its journal, is too old for the epoch's rules, or has stopped.
  private(set) var ownSeat: Seat?
  /// The invariant that this replica found violated. It handles no input after that.
  package private(set) var brokenInvariant: String?

  /// The current view, or the one that the replica is changing to.
  public internal(set) var view: View = 0 {
    didSet { leader = position.members.leader(of: view) }
  }
  /// The seat (index among the members) of the leader of `view`. It is cached, because every
  /// incoming prepare is checked against it.
  private(set) var leader = Seat(0)
  package internal(set) var phase: Phase = .active
  var now: Micros = 0
  /// The host's time of day, for the timestamps of blocks.
  var timeOfDay: Timestamp = 0
  /// The maximum by which a block's timestamp may be ahead of the time of day.
  var clockTolerance: Duration = .seconds(5)

  // Agreement.
  var window: SlotWindow
  var proposer = Proposer()
  /// The blocks that the application is validating, oldest first.
  var awaitedVerdicts: [(digest: Digest, sequence: SequenceNumber)] = []
  var early: EarlyMessages
  /// The value of `lastVotable`, the limit on voting ahead of execution, at the last call of
  /// `sendDeferredVotes`. Blocks above it may still be waiting for this replica's vote.
  var formerLastVotable: SequenceNumber = 0
  @usableFromInline var execution: ExecutionState

  // View changes.
  var viewChanges: ViewChangeBook
  var openedBy: OpenedView?
  /// Nil unless the replica has lost its journal.
  var rejoining: Rejoining?
  /// The last view that this replica entered. The votes in the slots belong to this view, even
  /// while `view` is already the one that the replica is changing to.
  var votedView: View = 0
  /// The last view in which this replica has voted for new blocks. The journal records only this
  /// view, not the individual prepares.
  var preparing: ViewID?
  /// The value of `preparing` that was restored at the last restart. The replica has forgotten
  /// which blocks it prepared in that view, so it must not prepare new ones there.
  var viewAtRestart: ViewID?

  // Checkpoints and state transfer.
  var checkpoints: CheckpointBook
  var transfer = StateTransfer()

  // Followers.
  var following = Following()
  var feeding = Feeding()

  // Time and peers.
  var pacemaker: Pacemaker
  /// The rate limits on answers to peers: one for each member, and one that all non-members share.
  var allowances: PeerAllowances
  var standings = Standings()
  var evidence = EvidenceKeeper()
  var timers = TimerTable()
  var rounds = StatusRounds()

  /// A replica at the beginning of a network, or as restored from its journal. Call `start` next.
  ///
  /// The application must have been restored to its state at `recovery.foundation` (the latest
  /// certified checkpoint that this replica has saved), or to its first state if there is none. If
  /// that state is damaged, pass `isTrusted: false`, and the replica fetches a state from its
  /// peers.
  init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, identity: ReplicaID,
    signer: Signer, others: [Signer] = [],
    scheme: SignatureScheme, recovering recovery: Journal.Recovery? = nil, isTrusted: Bool = true,
    hasLostVotes: Bool = false, revision: Int = .max
  ) {
    let checkpoint = checkpoint ?? genesis.checkpoint
    self.revision = revision
    id = identity
    keyring = Keyring(signer, others: others)
    self.genesis = genesis
    position = Position(genesis)
    lineage = Lineage(
      Verifier(genesis: genesis, from: checkpoint, scheme: scheme),
      recovered: recovery?.lineage ?? [])
    let parameters = genesis.parameters
    window = SlotWindow(low: 0, size: parameters.window)
    early = EarlyMessages(peers: genesis.members.count, parameters: parameters)
    execution = ExecutionState(lastBlock: genesis.digest, isTrusted: isTrusted)
    viewChanges = ViewChangeBook(peers: genesis.members.count)
    checkpoints = CheckpointBook(peers: genesis.members.count)
    pacemaker = Pacemaker(parameters: parameters)
    allowances = PeerAllowances(peers: genesis.members.count + 1)
    rejoining = hasLostVotes ? Rejoining() : recovery?.rejoining
    leader = genesis.members.leader(of: 0)
    updateOwnSeat()
    if recovery != nil || checkpoint != nil {
      restore(recovery ?? Journal.Recovery(), from: checkpoint)
    }
  }

  // MARK: The position

  /// Advances the replica to a later stable checkpoint, and to the epoch and members that it names.
  /// The checkpoint may come from votes, a state transfer, the journal or the operator. The window
  /// and all per-epoch state are updated here, so that they always match the position.
  ///
  /// A running replica calls `persistAndAdopt(_:into:)`, which also writes the journal.
  mutating func adopt(_ next: Position) {
    guard position.precedes(next) else { return }
    let isNewEpoch = next.epoch > position.epoch
    position = next
    window.advance(to: next.low)
    window.trim(to: parameters.windowBytes / 2, executed: execution.executed)
    checkpoints.removeCandidates(upTo: next.low)
    guard isNewEpoch else { return }
    // An epoch begins in view 0, without votes and locks. The tables that are indexed by seat are
    // reset, because the same index may belong to a different member in the new epoch.
    updateOwnSeat()
    view = 0
    votedView = 0
    phase = .active
    openedBy = nil
    window.beginEpoch(size: parameters.window)
    viewChanges = ViewChangeBook(peers: members.count)
    checkpoints.beginEpoch(peers: members.count)
    early = EarlyMessages(peers: members.count, parameters: parameters)
    allowances = PeerAllowances(peers: members.count + 1)
    standings.beginEpoch()
    transfer.forgetPeers()
    pacemaker.beginEpoch(of: members, parameters: parameters)
  }

  /// The position after a certified state, or nil if the members that it names aren't known.
  func position(after certificate: CheckpointCertificate) -> Position? {
    Position(
      after: certificate, members: lineage.members(of: certificate.summary.epoch), of: genesis)
  }

  /// Selects the key by which the current members know this replica, and sets `ownSeat` to the
  /// replica's index among them if it may vote, or else to nil.
  mutating func updateOwnSeat() {
    keyring.switchKey(for: id, among: members)
    let mayVote = rejoining == nil && parameters.missingSupport(ofRevision: revision) == nil
    ownSeat = members.seat(of: id).flatMap {
      mayVote && members[$0].key == signer.publicKey ? $0 : nil
    }
  }

  /// Stops for good, because this replica's state is inconsistent: further votes might harm the
  /// network.
  mutating func stop(because invariant: String, into effects: inout Effects) {
    brokenInvariant = invariant
    ownSeat = nil
    timers = TimerTable()
    effects.removeAll()
    effects.report(.brokenInvariant(invariant))
  }

  // MARK: Properties

  // Accessors that are called for every vote or block, here and in other files, are either inlined
  // or declared `mutating` although they change nothing. Without that, the compiler would copy the
  // replica, more than two thousand bytes, for each call.

  /// The parameters of the current epoch.
  @inline(__always)
  public var parameters: Parameters { position.parameters }
  @inlinable package var verifier: Verifier { _read { yield lineage.verifier } }
  @inline(__always)
  var stable: CheckpointCertificate? { position.stable }
  /// The digest of the genesis, which identifies the network.
  @inline(__always)
  var chain: Digest { genesis.digest }
  @inline(__always)
  var signer: Signer { keyring.signer }
  @inline(__always)
  var members: Membership { position.members }
  @inline(__always)
  var quorum: Quorum { position.members.quorum }
  @inline(__always)
  var isLeader: Bool { ownSeat == leader }

  /// Whether this replica restarted in its current view and has forgotten which blocks it prepared
  /// there. It then prepares no new blocks until the next view, because it might contradict an
  /// earlier prepare. It still sends commits.
  @inline(__always)
  package var isAbstaining: Bool { viewAtRestart == ViewID(view, in: position.epoch) }

  public var epoch: Epoch { position.epoch }
  package var currentMembers: Membership { position.members }
  package var currentLeader: ReplicaID { position.members[leader].id }
  @inlinable public var executed: SequenceNumber { execution.executed }
  /// The digest of the last executed block.
  @inlinable package var lastBlock: Digest { execution.lastBlock }
  /// The sequence of the last stable checkpoint, or zero before the first one.
  package var stableSequence: SequenceNumber { position.low }
  /// Whether the replica only follows the others, because it has lost its journal: see
  /// `Rejoining`.
  public var hasLostVotes: Bool { rejoining != nil }
  /// The first checkpoint that isn't certified because the members' states differ.
  public var split: StateSplit? { checkpoints.split }

  /// The application revision or protocol version that the latest known epoch requires and this
  /// program lacks, or nil if the program is recent enough.
  var missingSupport: OutdatedProgramError? {
    verifier.parameters.missingSupport(ofRevision: revision)
  }

  package var gatheredEvidence: [Evidence] { evidence.evidence }
  /// The time that a request, or the opening of a view, may take at present.
  package var viewTimeout: Micros { pacemaker.viewTimeout }
  /// The time that a leader gets beyond the view timeout, for its own work.
  package var timeoutExtension: Micros {
    pacemaker.timeoutExtension(for: proposer.demand.validationTime)
  }
  /// The number of times that the view timeout is currently doubled.
  package var backoff: UInt64 { pacemaker.backoff }
  /// The current length of a turn: the time for which a leader may lead before it is replaced.
  package var turn: Micros { pacemaker.turn }

  /// The next timer, or nil if none runs.
  package var nextTimer: (kind: Timer, due: Micros)? { timers.first }

  /// Whether the members that were removed by the latest known change must still be allowed to
  /// connect. Until the new members have certified a checkpoint of their own, the removed ones may
  /// be the only replicas with the state.
  package var needsFormerMembers: Bool {
    position.epoch < verifier.latestEpoch || stable?.endsEpoch != false
  }

  // MARK: Statements

  /// The reason to refuse a message of another epoch than the current one.
  @inline(__always)
  func epochError(for epoch: Epoch) -> MessageError? {
    epoch == position.epoch ? nil : epoch < position.epoch ? .staleEpoch : .futureView
  }

  /// Signs a statement without a body.
  func sign(
    _ kind: StatementKind, view: View, sequence: SequenceNumber, digest: Digest
  ) -> SignedStatement {
    Statement(kind, epoch: position.epoch, view: view, sequence: sequence, digest: digest)
      .signed(by: id, with: signer, chain: chain)
  }

  /// Rebuilds a member's signed statement of this epoch from a stored vote. Tallies and slots keep
  /// only the digest and the signature, so the caller supplies the other fields.
  func signedStatement(
    _ kind: StatementKind, _ vote: (digest: Digest, signature: Signature), view: View = 0,
    at sequence: SequenceNumber, by signer: ReplicaID
  ) -> SignedStatement {
    SignedStatement(
      statement: Statement(
        kind, epoch: position.epoch, view: view, sequence: sequence, digest: vote.digest),
      signer: signer, signature: vote.signature)
  }

  /// Signs a statement with a body.
  func seal<Body>(
    _ kind: StatementKind, _ body: Body, view: View, sequence: SequenceNumber
  ) -> Sealed<Body> {
    Sealed(
      kind, body, epoch: position.epoch, view: view, sequence: sequence, by: id, with: signer,
      chain: chain)
  }
}

@usableFromInline
struct ExecutionState: Sendable {
  @usableFromInline var executed: SequenceNumber = 0
  @usableFromInline var lastBlock: Digest
  /// The block that the application is executing.
  var inFlight: Block?
  /// For each checkpoint that is executed but not yet saved, the size of its changes in bytes,
  /// oldest first.
  var unsaved: [Int] = []
  /// False if the application's state is damaged, or differs from the certified state. No block is
  /// executed until the state has been replaced.
  var isTrusted = true
}
