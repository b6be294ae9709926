/// An application that a ``Host`` can run. Its state depends only on the executed requests and
/// their order.
///
/// Most applications adopt ``ReplicatedApplication`` instead. To work with plain bytes, adopt ``MapApplication``,
/// or ``StateMachine`` for a small state.
public protocol Replicated: Sendable {
  /// The order in which requests are proposed. By default clients take turns.
  associatedtype Queue: RequestQueue = ClientTurns

  /// The name that must equal ``Genesis/applicationName``. By default both are empty.
  var applicationName: String { get }

  /// An empty queue.
  var queue: Queue { get }

  /// The weight of an admitted request in the queue.
  func weigh(_ request: Request) -> Queue.Weight

  /// Called before the requests of a block that will run.
  mutating func begin(_ requests: [Request], in header: BlockHeader)

  /// Called after all requests of a block have run.
  mutating func end(_ header: BlockHeader)

  /// Executes a request and returns its result.
  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8]

  /// Whether a request may be proposed at all. The result must depend only on the request and on
  /// constants, so that it is the same on every replica: if only leaders refused a request, all
  /// others would suspect each of them.
  func admits(_ request: Request) -> Bool

  /// Checks the claims of an admitted request, on arrival and before a vote. The result must depend only on
  /// the request and the parameters of the epoch. A request with claims is proposed only when a quorum has
  /// proved them, so that no vote waits for a solver.
  func judge(_ request: Request, under parameters: Parameters) -> ProofStatus

  /// Whether the client has paid for the work that its request causes. Called before `admits` when
  /// a request arrives, but never for a block, so the result may depend on the state. Once it is
  /// true for a request, it must be true in all later states: a leader that refused a request which
  /// others hold would be suspected.
  func isPaid(_ request: Request) -> Bool

  /// Whether replicas may agree on a block. Called before a replica votes for it, and before
  /// `admits` is called for its requests, so that an oversized block is refused early. A block of
  /// admitted requests should be refused only for what its proposer chose: their combination, their
  /// order, or the timestamp. A leader discards a request that is refused alone, but backups that
  /// hold it replace the leader, so that a verdict that depends on the state costs view changes.
  func validate(_ block: Block) -> Verdict

  /// Answers a client's query from the present state, or refuses it with nil.
  func answer(_ query: [UInt8], for reader: PublicKey) -> [UInt8]?

  /// Answers an attested read from the state of a checkpoint, or refuses it with nil. By default it
  /// has the answer of a certified read.
  func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: StateMap) -> [UInt8]?

  /// The time of day at which the application needs a block, even without requests. Read after each
  /// block.
  var deadline: Micros? { get }

  /// Answers a certified read from the state of a checkpoint, or returns nil if this query can't be
  /// read that way. The pages that it reads are the proof: a client runs the same function on them.
  /// Any client can ask, and sees all entries of those pages.
  static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]?

  /// The members of the next epoch, or nil if they stay. Read after each block at which an epoch
  /// may end.
  var nextMembers: [Member]? { get }

  /// The latest revision that this program has: by default 1. A network moves on to it by a ``NetworkChange``.
  var revision: Int { get }

  /// Called before the first block after a ``NetworkChange``, with members that may differ from `nextMembers`.
  mutating func appoint(_ members: [Member])

  /// Called after `appoint`, with the parameters, such as a later revision. An error is logged.
  mutating func adopt(_ parameters: Parameters, in header: BlockHeader) throws

  /// Makes `state` contain the present state.
  func save(to state: inout StateMap)

  /// Replaces the present state. Throws if it isn't valid.
  mutating func restore(from state: StateMap) throws

  /// Lets the host change how the application's map is stored, if it has one. Its entries stay.
  mutating func updateMap(_ update: (inout StateMap) -> Void)

  /// Calls `certifiedAnswer`. Only a type that wraps other applications implements this.
  func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]?
}

extension Replicated {
  public var applicationName: String { "" }

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {}

  public mutating func end(_ header: BlockHeader) {}

  public func admits(_ request: Request) -> Bool { true }

  public func judge(_ request: Request, under parameters: Parameters) -> ProofStatus { .noClaims }

  public func isPaid(_ request: Request) -> Bool { true }

  public func validate(_ block: Block) -> Verdict { .valid }

  public func answer(_ query: [UInt8], for reader: PublicKey) -> [UInt8]? { [] }

  public func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: StateMap)
    -> [UInt8]?
  {
    try? certifiedAnswer(to: query, in: state)
  }

  public var deadline: Micros? { nil }

  public static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    nil
  }

  public func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    try Self.certifiedAnswer(to: query, in: state)
  }

  public var nextMembers: [Member]? { nil }
  public var revision: Int { 1 }
  public mutating func appoint(_ members: [Member]) {}
  public mutating func adopt(_ parameters: Parameters, in header: BlockHeader) {}

  /// The root of the present state, which a genesis names as its `applicationRoot`. Zero if the state
  /// is damaged.
  public var root: Digest {
    var state = StateMap()
    save(to: &state)
    return (try? state.root) ?? .zero
  }

  /// Checks the answer to a certified read, which may come from a Byzantine replica, with nothing but
  /// a certified checkpoint.
  public static func check(
    query: [UInt8], answer: [UInt8], proof: [UInt8], under checkpoint: CheckpointSummary
  ) throws(Unproved) {
    let pages: StateProof
    do { pages = try StateProof(decoding: proof) } catch { throw .malformed(error) }
    let state = StateMap(root: checkpoint.applicationRoot, in: pages.source)
    guard let proved = try? certifiedAnswer(to: query, in: state), state.reader.failures == 0 else {
      throw .incomplete
    }
    guard proved == answer else { throw .otherAnswer }
  }
}

extension Replicated where Queue == ClientTurns {
  public var queue: ClientTurns { ClientTurns() }

  public func weigh(_ request: Request) {}
}

/// An application whose whole state is in a `StateMap`, which may be larger than memory. A
/// checkpoint costs what has changed.
///
/// A read that throws means that the replica's disk is damaged. The host notices that, whatever the
/// application does with the error: it discards the result, and repairs the state from its peers.
public protocol MapApplication: Replicated {
  var state: StateMap { get set }
}

extension MapApplication {
  public func save(to state: inout StateMap) { state = self.state }

  public mutating func restore(from state: StateMap) { self.state = state }

  public mutating func updateMap(_ update: (inout StateMap) -> Void) { update(&state) }
}
