import Witan

/// The state of one machine at a time, restored from events.
///
/// After a restart it may have more than the machine itself: votes that the machine hadn't written
/// to its journal stay here until the view ends or the block is decided.
public struct ReplicaSnapshot: Sendable {
  public enum Standing: String, CaseIterable, Sendable {
    case running
    /// The machine is suspended and will continue without noticing.
    case halted
    case down
  }

  public let name: ReplicaID
  public private(set) var standing = Standing.running
  public private(set) var epoch: Epoch = 0
  /// The view that it is in or waits for.
  public private(set) var view: View = 0
  /// Whether it is in the view, and doesn't wait for it.
  public private(set) var isActive = true
  public private(set) var executed: SequenceNumber = 0
  /// The digest's first bytes of the last executed block; nil at genesis, and after a state
  /// transfer.
  public private(set) var block: UInt64?
  /// The latest state root that was reported, by its first bytes.
  public private(set) var state: (sequence: SequenceNumber, root: UInt64)?
  /// The last stable checkpoint; 0 is the genesis.
  public private(set) var stable: SequenceNumber = 0
  /// The number of requests in its mempool.
  public private(set) var waiting: UInt64 = 0
  /// Replicas against which it has evidence.
  public private(set) var convicted: [ReplicaID] = []
  /// Its part of a partitioned network.
  public private(set) var part: UInt64 = 0
  /// The number of parts.
  public private(set) var parts = 1
  private var leader: ReplicaID?
  private var book: [SequenceNumber: ReplicaSlot] = [:]
  private let window: UInt64

  init(name: ReplicaID, window: UInt64) {
    self.name = name
    self.window = window
  }

  /// Blocks after the stable checkpoint.
  public var slots: [(sequence: SequenceNumber, slot: ReplicaSlot)] {
    book.filter { $0.value.isVisible }.sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
  }

  // MARK: Updates

  mutating func record(_ event: ClusterEvent) {
    switch event {
    case .messageSent(let message, _): vote(message, of: name)
    case .messageReceived(let message, let signer): vote(message, of: signer.replica)
    case .machineStarted, .machineResumed: standing = .running
    case .machineHalted: standing = .halted
    case .machineDied: standing = .down
    case .machineParted(let own, let count):
      part = own
      parts = count
    case .epochEntered(let next, _): epoch = next
    case .viewEntered(let next, let leader): enter(next, under: leader)
    case .viewAwaited(let next):
      view = next
      isActive = false
    case .mempoolChanged(let requests, _): waiting = requests
    case .faultProved(let conviction):
      if !convicted.contains(conviction.culprit) { convicted.append(conviction.culprit) }
    default: recordProgress(event)
    }
  }

  private mutating func recordProgress(_ event: ClusterEvent) {
    switch event {
    case .proposalAccepted(let sequence, let digest, let inView):
      book[sequence, default: ReplicaSlot()].propose(digest, in: inView)
      if view == inView, let leader { book[sequence]?.voteOfLeader(leader, in: view) }
    case .proposalRefused(let sequence, _, _): book[sequence]?.refuse()
    case .prepared(let sequence, _, let inView):
      book[sequence, default: ReplicaSlot()].prepare(in: inView)
    case .decided(let sequence, let digest, let inView, _):
      book[sequence, default: ReplicaSlot()].decide(digest, in: inView)
    case .executed(let sequence, let digest, _, _):
      book[sequence, default: ReplicaSlot()].execute(digest)
      executed = sequence
      block = digest
    case .checkpointReached(let sequence, let root): state = (sequence, root)
    case .checkpointStable(let sequence, let digest):
      if sequence == executed { block = digest }
      settle(upTo: sequence)
    case .stateInstalled(let sequence, let root): install(root, after: sequence)
    case .stateRestored(let sequence, let root): restore(root, after: sequence)
    default: break
    }
  }

  private mutating func enter(_ view: View, under leader: ReplicaID) {
    self.view = view
    isActive = true
    self.leader = leader
    for sequence in book.keys {
      book[sequence]?.begin(view)
      // A replica accepts the proposals of a new view before it enters the view.
      book[sequence]?.voteOfLeader(leader, in: view)
    }
  }

  private mutating func vote(_ message: MessageSummary, of voter: ReplicaID) {
    guard let kind = message.kind, kind == .prepare || kind == .commit
    else { return }
    // Keep two windows of votes: a replica that is behind stores early votes.
    guard let sequence = message.sequence, sequence > stable,
      sequence <= stable.advanced(by: window).advanced(by: window)
    else { return }
    book[sequence, default: ReplicaSlot()].vote(
      .init(kind: kind, view: message.view, block: message.digest), of: voter)
  }

  private mutating func settle(upTo sequence: SequenceNumber) {
    guard sequence > stable else { return }
    stable = sequence
    book = book.filter { $0.key > sequence }
  }

  /// A state transfer replaced its state.
  private mutating func install(_ root: UInt64, after sequence: SequenceNumber) {
    executed = sequence
    block = nil
    state = (sequence, root)
    settle(upTo: sequence)
  }

  /// The machine restarted from the state on its disk. If it has a later checkpoint, the next
  /// event reports it.
  private mutating func restore(_ root: UInt64, after sequence: SequenceNumber) {
    if executed != sequence { block = nil }
    executed = sequence
    stable = sequence
    state = (sequence, root)
    for key in book.keys { book[key]?.remember(isInState: key <= sequence) }
  }
}
