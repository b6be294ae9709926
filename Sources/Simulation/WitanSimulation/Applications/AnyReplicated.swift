import Witan

/// The application of a simulated cluster: a built-in one, or any other.
public struct AnyReplicated: Replicated {
  /// The application itself.
  public private(set) var machine: any Replicated
  /// Saves a failing cast for each block.
  private let hasAccounts: Bool
  /// The share of requests that are valid alone, but not with another such request.
  private let exclusive: Double
  /// Programs with different bugs have different states, but the same replies.
  var bug: Int?

  public init(_ machine: any Replicated, exclusive: Double = 0) {
    self.machine = machine
    self.exclusive = exclusive
    hasAccounts = machine is any AccountingApplication
  }

  public var applicationName: String { machine.applicationName }

  /// The key-value store; nil for another application.
  public var store: ByteStore? { simulatedStore?.store }

  var simulatedStore: SimulatedStore? { machine as? SimulatedStore }

  var accounts: (any AccountingApplication)? {
    hasAccounts ? machine as? any AccountingApplication : nil
  }

  /// A copy for one replica.
  func replicated(judging judge: ClaimJudge) -> Self {
    accounts.map { Self($0.replicated(judging: judge), exclusive: exclusive) } ?? self
  }

  /// The expected answer to a certified read, or to a reader's attested one.
  func finding(_ question: [UInt8], for reader: PublicKey? = nil) -> [UInt8]? {
    var state = StateMap()
    save(to: &state)
    if let reader { return attestedAnswer(to: question, for: reader, in: state) }
    return try? certifiedAnswer(to: question, in: state)
  }

  /// The check that clients apply to certified reads.
  var proofCheck: LightClient.ProofCheck {
    func check<Application: Replicated>(_: Application) -> LightClient.ProofCheck {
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

  public mutating func end(_ header: BlockHeader) {
    machine.end(header)
    if let bug { machine.updateMap { try? $0.set([0xFF, 0xFF, 0xFF], to: UInt64(bug).encoded) } }
  }

  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    machine.apply(request, in: header)
  }

  public func admits(_ request: Request) -> Bool { machine.admits(request) }
  public func judge(_ request: Request, under parameters: Parameters) -> ProofStatus {
    machine.judge(request, under: parameters)
  }
  public func isPaid(_ request: Request) -> Bool { machine.isPaid(request) }
  public var deadline: Micros? { machine.deadline }
  public var revision: Int { machine.revision }
  public mutating func appoint(_ members: [Member]) { machine.appoint(members) }
  public mutating func adopt(_ parameters: Parameters, in header: BlockHeader) throws {
    try machine.adopt(parameters, in: header)
  }
  public var nextMembers: [Member]? { machine.nextMembers }
  public func save(to state: inout StateMap) { machine.save(to: &state) }
  public mutating func restore(from state: StateMap) throws { try machine.restore(from: state) }
  public mutating func updateMap(_ update: (inout StateMap) -> Void) { machine.updateMap(update) }

  public func answer(_ query: [UInt8], for reader: PublicKey) -> [UInt8]? {
    machine.answer(query, for: reader)
  }

  public func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: StateMap)
    -> [UInt8]?
  {
    machine.attestedAnswer(to: query, for: reader, in: state)
  }

  public func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    try machine.certifiedAnswer(to: query, in: state)
  }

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
    func weigh(_ application: some Replicated) -> any Sendable { application.weigh(request) }
    return weigh(machine)
  }
}

extension RequestQueue {
  fileprivate mutating func append(_ request: Request, erasedWeight: any Sendable) {
    if let weight = erasedWeight as? Weight { append(request, weight: weight) }
  }
}
