/// An application. Its state depends only on the executed requests and their order.
///
/// A ``Host`` runs it, orders the requests, keeps the states of checkpoints, and splits them into
/// chunks.
public protocol StateMachine: Sendable {
  /// The certified form of the state. The default is a Merkle tree over the snapshot's bytes.
  associatedtype Image: StateImage = ChunkTree

  /// The order in which requests are proposed. By default clients take turns.
  associatedtype Queue: RequestQueue = ClientTurns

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

  /// Answers a query from the present state.
  func answer(_ query: [UInt8]) -> [UInt8]

  /// Answers a query with a proof that can be checked against the root of this state, or returns
  /// nil if there is no proof. `image` is the image of this state. The absence of a value needs a
  /// proof, too.
  func prove(_ query: [UInt8], in image: Image) -> ProvedAnswer?

  /// Checks an answer to a query with nothing but a certified checkpoint. Clients use this to
  /// accept the answer of a single replica, which may be Byzantine: it must throw for every answer
  /// other than the one that `prove` returns.
  static func check(
    query: [UInt8], answer: [UInt8], proof: [UInt8], under state: CheckpointSummary
  ) throws(Unproved)

  /// The whole state as bytes. Equal states must have equal bytes on every replica.
  var snapshot: [UInt8] { get }

  /// Replaces the state by that of a snapshot. Throws if the bytes aren't valid.
  mutating func restore(_ snapshot: [UInt8]) throws

  /// The certified form of the present state.
  var image: Image { get }

  /// Whether this is the chunk at `index` under a root over `count` chunks.
  func verifies(
    _ chunk: [UInt8], proof: [Digest], at index: Int, of count: Int, root: Digest
  ) -> Bool

  /// Replaces the state by that of all verified chunks, in order.
  mutating func restore(chunks: [[UInt8]]) throws

  /// The members of the next epoch, or nil if they stay. Read after each block at which an epoch
  /// may end.
  var nextMembers: [Member]? { get }
}

extension [[UInt8]] {
  /// The concatenation. Copies whole arrays, while `joined()` copies single bytes.
  var concatenated: [UInt8] {
    var all: [UInt8] = []
    all.reserveCapacity(reduce(0) { $0 + $1.count })
    for part in self { all += part }
    return all
  }
}

extension StateMachine {
  public mutating func begin(_ requests: [Request], in header: BlockHeader) {}

  public mutating func end(_ header: BlockHeader) {}

  public func verifies(
    _ chunk: [UInt8], proof: [Digest], at index: Int, of count: Int, root: Digest
  ) -> Bool {
    Image.verifies(chunk, proof: proof, at: index, of: count, root: root)
  }

  public mutating func restore(chunks: [[UInt8]]) throws { try restore(chunks.concatenated) }

  public func admits(_ request: Request) -> Bool { true }

  public func isPaid(_ request: Request) -> Bool { true }

  public func validate(_ block: Block) -> Verdict { .valid }

  public func answer(_ query: [UInt8]) -> [UInt8] { [] }

  public func prove(_ query: [UInt8], in image: Image) -> ProvedAnswer? { nil }

  public static func check(
    query: [UInt8], answer: [UInt8], proof: [UInt8], under state: CheckpointSummary
  ) throws(Unproved) {
    throw .noCheck
  }

  public var nextMembers: [Member]? { nil }
}

extension StateMachine where Queue == ClientTurns {
  public var queue: ClientTurns { ClientTurns() }

  public func weigh(_ request: Request) {}
}

extension StateMachine where Image == ChunkTree {
  public var image: ChunkTree { ChunkTree(snapshot) }
}

/// A state under a Merkle root, split into chunks that can be verified separately.
public protocol StateImage: Sendable {
  /// Commits to every chunk and their number.
  var root: Digest { get }

  /// The number of chunks; at least one.
  var count: Int { get }

  /// A chunk with its proof, or nil if the index is out of range.
  func chunk(_ index: Int) -> (bytes: [UInt8], proof: [Digest])?

  /// Whether this is the chunk at `index` under a root over `count` chunks.
  static func verifies(
    _ bytes: [UInt8], proof: [Digest], at index: Int, of count: Int, root: Digest
  ) -> Bool
}

extension ChunkTree: StateImage {}

public struct ProvedAnswer: Equatable, Sendable {
  public let answer: [UInt8]
  /// The proof against the root of the state; never empty.
  public let proof: [UInt8]

  public init(answer: [UInt8], proof: [UInt8]) {
    self.answer = answer
    self.proof = proof
  }
}
