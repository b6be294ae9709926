import Witan

/// The key-value store with further operations, which make blocks invalid.
///
/// It can require a deposit from its clients. A client that has withdrawn its deposit can write only
/// with a request that pays a new one. Replicas check this against their executed states, which may
/// differ: a correct leader can be refused for a request that depends on a recent deposit. Therefore
/// correct clients pay the deposit with every write, which is valid in every state. An application
/// whose clients can't do that must delay the effect of deposits by a window of blocks.
public struct SimulatedStore: MapApplication {
  /// An invalid operation: correct replicas neither propose it nor vote for it.
  public static let impossible: [UInt8] = [4]
  public static let deposit: [UInt8] = [5]
  public static let withdraw: [UInt8] = [6]

  public private(set) var store = ByteStore()
  /// Whether clients need a deposit to write. Initially all clients have one.
  public let needsDeposit: Bool
  /// The time from a request to the deadline that it sets, unless there is one; 0 for none.
  var delay: Micros = 0
  /// Whether half of the requests count as having true claims, so that they wait for a quorum's proofs.
  var hasClaims = false
  /// The second revision adds an entry when it takes effect.
  public internal(set) var revision = 1
  private static let deadlineKey = Array("deadline".utf8)

  /// The store begins with a number of entries, of sizes that fill leaves and pages of their own.
  public init(needsDeposit: Bool = false, entries: Int = 0) {
    self.needsDeposit = needsDeposit
    for index in 0..<entries {
      let stamp = UInt32(index).encoded
      store[stamp] = stamp + [UInt8](repeating: 0, count: index.isMultiple(of: 7) ? 1_500 : 900)
    }
    try? store.state.commit()
  }

  public var state: StateMap {
    get { store.state }
    _modify { yield &store.state }
  }

  public var nextMembers: [Member]? { store.nextMembers }

  public func answer(_ query: [UInt8], for reader: PublicKey) -> [UInt8]? {
    store.answer(query, for: reader)
  }

  public var deadline: Micros? {
    delay == 0 ? nil : store[Self.deadlineKey].flatMap { try? Micros(decoding: $0) }
  }

  public mutating func adopt(_ parameters: Parameters, in header: BlockHeader) {
    if revision > 1, parameters.revision > 1 {
      store[Array("migrated".utf8)] = header.height.encoded
    }
  }

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    guard delay > 0, deadline ?? 0 <= header.timestamp else { return }
    store[Self.deadlineKey] = requests.isEmpty ? nil : (header.timestamp + delay).encoded
  }

  public static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    try ByteStore.certifiedAnswer(to: query, in: state)
  }

  /// Whether a client has the deposit that it needs to write.
  func hasDeposit(_ client: PublicKey) -> Bool { !needsDeposit || store[client.bytes] == nil }

  /// Encodes operations as a correct client sends them: with a deposit if the store requires one,
  /// which the client can withdraw immediately.
  func covered(_ operations: [ByteStore.Operation], withdraws: Bool = false) -> [[UInt8]] {
    let bytes = operations.map(\.bytes)
    return needsDeposit ? [Self.deposit] + bytes + (withdraws ? [Self.withdraw] : []) : bytes
  }

  public func admits(_ request: Request) -> Bool {
    isPossible(request) && isCovered(request) && store.admits(request)
  }

  public func judge(_ request: Request, under parameters: Parameters) -> ProofStatus {
    hasClaims && request.digest.bytes[1] < 128 ? .proved : .noClaims
  }

  public func validate(_ block: Block) -> Verdict {
    guard block.requests.allSatisfy(isPossible) else {
      return .invalid(InvalidBlock(code: 10, "it contains an invalid operation"))
    }
    guard block.requests.allSatisfy(isCovered) else {
      return .invalid(InvalidBlock(code: 11, "a client without a deposit writes"))
    }
    return .valid
  }

  private func isPossible(_ request: Request) -> Bool {
    !request.operations.contains(Self.impossible)
  }

  private func isCovered(_ request: Request) -> Bool {
    hasDeposit(request.client) || request.operations.contains(Self.deposit)
      || !request.operations.contains {
        if case .put? = ByteStore.Operation($0) { true } else { false }
      }
  }

  /// A withdrawal is stored under the client's key.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    for operation in request.operations where needsDeposit {
      if operation == Self.deposit { store[request.client.bytes] = nil }
      if operation == Self.withdraw { store[request.client.bytes] = [] }
    }
    return store.apply(request, in: header)
  }
}
