/// A question that a host asks its application. If its topic is in `Host.delegated`, the node
/// receives it as an `.ask` action, and returns the `Response` later.
@_documentation(visibility: internal)
public enum Question: Sendable {
  /// May this request be proposed?
  case offer(Request)
  /// Add these requests to the end of the queue for proposals, in this order. They have just been
  /// endorsed, or this leader has taken them from its queue in vain. In that case the list contains
  /// all waiting requests of the clients concerned. Needs no response.
  case returned([Request])
  /// Forget the requests or blocks with these digests: the requests no longer need to be admitted
  /// or proposed, and the blocks no longer need to be validated. Needs no response.
  case withdraw([Digest])
  /// Which requests should the next block contain? `bytes` limits the sum of their
  /// ``Request/footprint``s.
  case assemble(count: Int, bytes: Int)
  /// May replicas agree on this block?
  case validate(Block)
  /// Execute this block.
  case execute(Execution)
  /// Answer this query from the latest state, or from the state of a checkpoint.
  indirect case query(QueryTicket, [UInt8], under: CheckpointSummary?)

  /// A set of question topics.
  public struct Topics: OptionSet, Sendable {
    public let rawValue: UInt8

    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The validation of requests and blocks.
    public static let validation = Topics(rawValue: 1)
    /// The order of proposals, and the execution of blocks.
    public static let blocks = Topics(rawValue: 2)
    public static let queries = Topics(rawValue: 4)
    public static let all = Topics(rawValue: 0xFF)
  }

  /// The digest of the request or block that is being checked.
  package var subject: Digest? {
    switch self {
    case .offer(let request): request.digest
    case .validate(let block): block.digest
    default: nil
    }
  }

  var topics: Topics {
    switch self {
    case .offer, .withdraw, .validate: .validation
    case .returned, .assemble, .execute: .blocks
    case .query: .queries
    }
  }
}

/// An application's answer to a `Question`.
@_documentation(visibility: internal)
public enum Response: Sendable {
  /// The request may be proposed.
  case admitted(Digest)
  /// This replica's solver has proved the request's claims. Once a quorum has proved them too, a
  /// `.returned` question puts the request into the queue for proposals.
  case proved(Digest)
  /// A quorum has proved the request's claims, and this replica's solver hasn't decided them. If the
  /// solver is still at work, another response follows.
  case endorsed(Digest)
  /// The request must not be proposed. `isFinal` is true if its claims can never be proved.
  indirect case declined(
    Digest, reason: String = "", isFinal: Bool = false, refutation: Refutation? = nil)
  /// The requests of the next block, in order.
  case assembled([Digest])
  case validated(Digest, Verdict)
  indirect case executed(ExecutionResult)
  indirect case answered(QueryTicket, QueryResult)
  /// The application needed a part of the state that can't be read.
  indirect case damaged(Question)
}

/// The result of executing a block.
@_documentation(visibility: internal)
public struct ExecutionResult: Sendable {
  public let sequence: SequenceNumber
  /// A result for each request that ran, in order. Requests beyond the last result were skipped
  /// because the block's budget had run out, and wait for another block.
  public let results: [[UInt8]]
  /// The cost of each request that ran, in the same order as `results`.
  var costs: [Int] = []
  var changedBytes = 0
  /// A checksum of the block's writes and results.
  var checksum: UInt64 = 0
  /// The reason why the application couldn't adopt new parameters.
  var failure: String?
  var alarmFailures: [String] = []

  package init(sequence: SequenceNumber, results: [[UInt8]]) {
    self.sequence = sequence
    self.results = results
  }
}

/// Identifies a query.
@_documentation(visibility: internal)
public struct QueryTicket: Hashable, Sendable {
  public let client: PublicKey
  /// The digest of the query.
  public let query: Digest
  /// The connection on which the query arrived, which is the only one that gets the answer.
  let connection: UInt64
  /// Whether this is an attested read, which is answered from a checkpoint without a Merkle proof.
  var isAttested = false
  /// The epoch in which the query arrived.
  var epoch: Epoch = 0
}

/// An application's answer to a query.
@_documentation(visibility: internal)
public struct QueryResult: Sendable {
  public let outcome: Outcome
  /// The last sequence executed in the state that answered.
  public let sequence: SequenceNumber
  /// For a certified read, the Merkle proof of the result against the root of the checkpoint's
  /// state.
  public let proof: [UInt8]
  /// The cost of the rows that were read, and of the answer and its proof.
  private(set) var cost: Int

  package init(outcome: Outcome, at sequence: SequenceNumber, proof: [UInt8] = []) {
    self.outcome = outcome
    self.sequence = sequence
    self.proof = proof
    cost = 1 + proof.count / Meter.unitBytes
    if case .result(let answer) = outcome { cost += answer.count / Meter.unitBytes }
  }

  init(_ answer: [UInt8]?, at sequence: SequenceNumber, cost: Int = 0) {
    self.init(outcome: answer.map { .result($0) } ?? .refused(.declined), at: sequence)
    self.cost += cost
  }
}
