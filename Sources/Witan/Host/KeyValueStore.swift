/// The example application: a key-value store with a digest of all executed requests, so that two
/// replicas have equal states only if they ran the same requests in the same order.
///
/// The store can require a deposit from its clients. A client that has withdrawn its deposit can
/// write only with a request that pays a new one. Replicas check this against their executed
/// states, which may differ: a correct leader can be refused for a request that depends on a recent
/// deposit. Therefore correct clients pay the deposit with every write, which is valid in every
/// state. An application whose clients can't do that must delay the effect of deposits by a window
/// of blocks.
public struct KeyValueStore: StateMachine {
  public private(set) var values: [[UInt8]: [UInt8]] = [:]
  /// The digest of all executed requests, in order.
  public private(set) var history = Digest.zero
  /// The number of executed requests.
  public private(set) var count: UInt64 = 0
  /// The members of the next epoch, if a client has requested a change.
  public private(set) var nextMembers: [Member]?
  /// Whether clients need a deposit to write. Initially all clients have one.
  public let needsDeposit: Bool
  private var withdrawn: Set<PublicKey> = []

  public init(needsDeposit: Bool = false) { self.needsDeposit = needsDeposit }

  public enum Operation: Equatable, Sendable, Canonical {
    /// Sets a value. The result is the previous value.
    case put(key: [UInt8], value: [UInt8])
    /// Reads a value in sequence with all other requests.
    case get(key: [UInt8])
    /// Changes the members from the next epoch on.
    case reconfigure([Member])
    /// An invalid operation: correct replicas neither propose it nor vote for it.
    case impossible
    /// Pays the client's deposit. Only valid if the store requires deposits, like `withdraw`.
    case deposit
    case withdraw
    /// Reads the list of the last `reconfigure`. The result is that operation, or empty.
    case nextMembers

    public var bytes: [UInt8] { encoded }

    package init?(_ bytes: [UInt8]) {
      guard let operation = try? Operation(decoding: bytes) else { return nil }
      self = operation
    }

    public func encode(to writer: inout ByteWriter) {
      switch self {
      case .put(let key, let value): writer.write(tag: 1, Entry(key: key, value: value))
      case .get(let key):
        writer.write(UInt8(2))
        writer.write(bytes: key)
      case .reconfigure(let members):
        writer.write(UInt8(3))
        writer.write(members)
      case .impossible: writer.write(UInt8(4))
      case .deposit: writer.write(UInt8(5))
      case .withdraw: writer.write(UInt8(6))
      case .nextMembers: writer.write(UInt8(7))
      }
    }

    public init(from reader: inout ByteReader) throws(Malformed) {
      switch try reader.readUInt8() {
      case 1:
        let entry = try Entry(from: &reader)
        self = .put(key: entry.key, value: entry.value)
      case 2: self = .get(key: try reader.readBytes("bytes of a key", limit: 4_096))
      case 3:
        self = .reconfigure(try reader.readArray("members", limit: 4_096, minimumSize: 44))
      case 4: self = .impossible
      case 5: self = .deposit
      case 6: self = .withdraw
      case 7: self = .nextMembers
      case let tag: throw .unknownTag(tag, of: "operation")
      }
    }
  }

  /// Whether all operations are valid, and the client has a deposit if it needs one.
  public func admits(_ request: Request) -> Bool { isPossible(request) && isCovered(request) }

  public func validate(_ block: Block) -> Verdict {
    guard block.requests.allSatisfy(isPossible) else {
      return .invalid(InvalidBlock(code: 10, "it contains an invalid operation"))
    }
    guard block.requests.allSatisfy(isCovered) else {
      return .invalid(InvalidBlock(code: 11, "a client without a deposit writes"))
    }
    return .valid
  }

  /// Whether a client has the deposit that it needs to write.
  package func hasDeposit(_ client: PublicKey) -> Bool { !withdrawn.contains(client) }

  /// Encodes operations as a correct client sends them: with a deposit if the store requires one,
  /// which the client can withdraw immediately.
  package func covered(_ operations: [Operation], withdraws: Bool = false) -> [[UInt8]] {
    let all = needsDeposit ? [.deposit] + operations + (withdraws ? [.withdraw] : []) : operations
    return all.map(\.bytes)
  }

  private func isPossible(_ request: Request) -> Bool {
    !request.operations.contains { $0.first == 4 && Operation($0) == .impossible }
  }

  private func isCovered(_ request: Request) -> Bool {
    guard !hasDeposit(request.client) else { return true }
    let operations = request.operations.map { Operation($0) }
    return operations.contains(.deposit)
      || !operations.contains { if case .put = $0 { true } else { false } }
  }

  /// Executes a request. Unknown operations change only the history.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    var hash = SHA256()
    hash.update(history)
    hash.update(request.digest)
    history = hash.finish()
    count += 1
    var result: [UInt8] = []
    for bytes in request.operations {
      switch Operation(bytes) {
      case .put(let key, let value): result = values.updateValue(value, forKey: key) ?? []
      case .get(let key): result = values[key] ?? []
      case .reconfigure(let members): nextMembers = members
      case .nextMembers: result = nextMembers.map { Operation.reconfigure($0).bytes } ?? []
      case .deposit where needsDeposit: withdrawn.remove(request.client)
      case .withdraw where needsDeposit: withdrawn.insert(request.client)
      case .deposit, .withdraw, .impossible, nil: result = bytes
      }
    }
    return result
  }

  public func answer(_ query: [UInt8]) -> [UInt8] { values[query] ?? [] }

  /// The encoded state: history, count, number of entries, the offset at which each entry ends, the
  /// entries sorted by key, the next members, and the clients without a deposit.
  ///
  /// Proofs are sound because the positions of the offsets are known in advance (see
  /// ``SortedEntries``).
  public var snapshot: [UInt8] {
    let sorted = values.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    var writer = ByteWriter()
    writer.write(history)
    writer.write(count)
    writer.writeCount(sorted.count)
    var end = 0
    for (key, value) in sorted {
      end += 8 + key.count + value.count
      writer.write(UInt64(end))
    }
    for (key, value) in sorted { writer.write(Entry(key: key, value: value)) }
    writer.write(nextMembers != nil)
    if let nextMembers { writer.write(nextMembers) }
    if needsDeposit {
      writer.writeCount(withdrawn.count)
      for client in withdrawn.sorted() { writer.write(client) }
    }
    return writer.finish()
  }

  public mutating func restore(_ snapshot: [UInt8]) throws {
    self = try snapshot.withUnsafeBytes { bytes in
      var reader = ByteReader(bytes)
      var store = KeyValueStore(needsDeposit: needsDeposit)
      store.history = try reader.readFixed()
      store.count = try reader.readUInt64()
      let count = try reader.readCount("entries", limit: 1 << 24, minimumSize: 16)
      var ends: [UInt64] = []
      for _ in 0..<count { ends.append(try reader.readUInt64()) }
      let start = reader.remaining
      for end in ends {
        let entry = try Entry(from: &reader)
        store.values[entry.key] = entry.value
        guard end == start - reader.remaining else { throw Malformed.invalid("end of an entry") }
      }
      if try reader.readFlag("next members") {
        store.nextMembers = try reader.readArray("members", limit: 4_096, minimumSize: 44)
      }
      if needsDeposit {
        let count = try reader.readCount("clients", limit: 1 << 24, minimumSize: 32)
        for _ in 0..<count { store.withdrawn.insert(try reader.readFixed()) }
      }
      try reader.finish()
      return store
    }
  }
}

extension KeyValueStore {
  struct Entry {
    let key: [UInt8]
    let value: [UInt8]
  }
}

extension KeyValueStore.Entry: Canonical {
  func encode(to writer: inout ByteWriter) {
    writer.write(bytes: key)
    writer.write(bytes: value)
  }

  init(from reader: inout ByteReader) throws(Malformed) {
    key = try reader.readBytes("bytes of a key", limit: 4_096)
    value = try reader.readBytes("bytes of a value", limit: 65_536)
  }
}
