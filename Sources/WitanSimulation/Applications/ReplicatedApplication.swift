import Witan

/// The application of a simulated cluster: a built-in one, or any other state machine.
public struct ReplicatedApplication: StateMachine {
  /// The application itself.
  public private(set) var machine: any StateMachine
  /// Saves a failing cast for each block.
  private let hasAccounts: Bool
  /// The share of requests that are valid alone, but not with another such request.
  private let exclusive: Double

  public init(_ machine: any StateMachine, exclusive: Double = 0) {
    self.machine = machine
    self.exclusive = exclusive
    hasAccounts = machine is any AccountingApplication
  }

  /// The key-value store; nil for another application.
  public var store: KeyValueStore? { machine as? KeyValueStore }

  var accounts: (any AccountingApplication)? {
    hasAccounts ? machine as? any AccountingApplication : nil
  }

  /// A copy for one replica.
  func replicated(judging judge: ClaimJudge) -> Self {
    accounts.map { Self($0.replicated(judging: judge), exclusive: exclusive) } ?? self
  }

  /// The approximate number of entries, to estimate how long a state transfer takes.
  var size: Int { store?.values.count ?? accounts?.entryCount ?? machine.snapshot.count / 64 }

  /// The expected answer to a certified read.
  func finding(_ question: [UInt8]) -> [UInt8] {
    guard let store else { return machine.answer(question) }
    return (store.values[question].map { KeyValueStore.Finding.value($0) } ?? .absent).bytes
  }

  /// The check that clients apply to certified reads.
  var proofCheck: LightClient.ProofCheck {
    func check<Application: StateMachine>(_: Application) -> LightClient.ProofCheck {
      Application.check
    }
    return check(machine)
  }

  public func validate(_ block: Block) -> Verdict {
    guard exclusive > 0,
      block.requests.count(where: { Double($0.digest.bytes[0]) < exclusive * 256 }) > 1
    else { return machine.validate(block) }
    return .invalid(InvalidBlock(code: 12, "it contains two exclusive requests"))
  }

  // MARK: Forwarding

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    machine.begin(requests, in: header)
  }

  public mutating func end(_ header: BlockHeader) { machine.end(header) }

  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    machine.apply(request, in: header)
  }

  public func admits(_ request: Request) -> Bool { machine.admits(request) }
  public func isPaid(_ request: Request) -> Bool { machine.isPaid(request) }
  public func answer(_ query: [UInt8]) -> [UInt8] { machine.answer(query) }
  public var snapshot: [UInt8] { machine.snapshot }
  public var nextMembers: [Member]? { machine.nextMembers }
  public mutating func restore(_ snapshot: [UInt8]) throws { try machine.restore(snapshot) }
  public mutating func restore(chunks: [[UInt8]]) throws { try machine.restore(chunks: chunks) }

  /// The queue of any application.
  public struct Queue: RequestQueue {
    fileprivate var base: any RequestQueue

    public mutating func append(_ request: Request, weight: any Sendable) {
      base.append(request, erasedWeight: weight)
    }

    public mutating func remove(_ digests: [Digest]) { base.remove(digests) }

    public mutating func next(count: Int, bytes: Int) -> [Digest] {
      base.next(count: count, bytes: bytes)
    }
  }

  public var queue: Queue { Queue(base: machine.queue) }

  public func weigh(_ request: Request) -> any Sendable {
    func weigh(_ application: some StateMachine) -> any Sendable { application.weigh(request) }
    return weigh(machine)
  }

  /// The certified state of any application.
  public struct Image: StateImage {
    fileprivate let base: any StateImage

    public var root: Digest { base.root }
    public var count: Int { base.count }

    public func chunk(_ index: Int) -> (bytes: [UInt8], proof: [Digest])? { base.chunk(index) }

    /// Verifies chunks of the default image only. Hosts ask the application, which knows its image.
    public static func verifies(
      _ bytes: [UInt8], proof: [Digest], at index: Int, of count: Int, root: Digest
    ) -> Bool {
      ChunkTree.verifies(bytes, proof: proof, at: index, of: count, root: root)
    }
  }

  public var image: Image { Image(base: machine.image) }

  public func verifies(
    _ chunk: [UInt8], proof: [Digest], at index: Int, of count: Int, root: Digest
  ) -> Bool {
    machine.verifies(chunk, proof: proof, at: index, of: count, root: root)
  }

  public func prove(_ query: [UInt8], in image: Image) -> ProvedAnswer? {
    func prove<Application: StateMachine>(_ application: Application) -> ProvedAnswer? {
      (image.base as? Application.Image).flatMap { application.prove(query, in: $0) }
    }
    return prove(machine)
  }
}

extension RequestQueue {
  fileprivate mutating func append(_ request: Request, erasedWeight: any Sendable) {
    if let weight = erasedWeight as? Weight { append(request, weight: weight) }
  }
}
