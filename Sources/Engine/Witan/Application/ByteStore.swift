/// The smallest ``MapApplication``: values by key, as plain bytes. The simulator attacks the protocol
/// with it.
///
/// Its state also has a digest of all executed requests, so that two replicas have equal states only
/// if they ran the same requests in the same order.
public struct ByteStore: MapApplication {
  /// The first bytes of the keys in the map.
  private static let historyKey: [UInt8] = [0]
  private static let membersKey: [UInt8] = [1]
  private static let valuePrefix: [UInt8] = [2]

  public var state = StateMap()

  public init() {}

  /// The result of a request is that of its last operation.
  public enum Operation: Equatable, Sendable, Canonical {
    /// Sets a value. The result is the previous value.
    case put(key: [UInt8], value: [UInt8])
    /// Reads a value in sequence with all other requests.
    case get(key: [UInt8])
    /// Changes the members from the next epoch on.
    case reconfigure([Member])

    public var bytes: [UInt8] { encoded }

    package init?(_ bytes: [UInt8]) {
      guard let operation = try? Operation(decoding: bytes) else { return nil }
      self = operation
    }

    public func encode(to writer: inout ByteWriter) {
      func write(_ tag: UInt8, _ parts: [UInt8]...) {
        writer.write(tag)
        for part in parts { writer.write(bytes: part) }
      }
      switch self {
      case .put(let key, let value): write(1, key, value)
      case .get(let key): write(2, key)
      case .reconfigure(let members):
        write(3)
        writer.write(members)
      }
    }

    public init(from reader: inout ByteReader) throws(Malformed) {
      func bytes() throws(Malformed) -> [UInt8] {
        try reader.readBytes("bytes of a key or value", limit: Bounds.operationBytes)
      }
      switch try reader.readUInt8() {
      case 1: self = try .put(key: bytes(), value: bytes())
      case 2: self = .get(key: try bytes())
      case 3:
        self = .reconfigure(try reader.readArray("members", limit: 4_096, minimumSize: 44))
      case let tag: throw .unknownTag(tag, of: "operation")
      }
    }
  }

  /// The answer to a certified read.
  public enum Finding: Equatable, Sendable {
    /// The key has no value. This differs from an empty value.
    case absent
    case value([UInt8])

    public var bytes: [UInt8] {
      switch self {
      case .absent: [0]
      case .value(let value): [1] + value
      }
    }

    /// Decodes an answer. Returns nil if it isn't valid.
    public init?(_ bytes: [UInt8]) {
      switch bytes.first {
      case 0 where bytes.count == 1: self = .absent
      case 1: self = .value(Array(bytes.dropFirst()))
      default: return nil
      }
    }
  }

  // MARK: Reading

  public subscript(key: [UInt8]) -> [UInt8]? {
    get { try? state.value(of: Self.valuePrefix + key) }
    set { state.put(Self.valuePrefix + key, newValue) }
  }

  /// The digest of all executed requests, in order.
  public var history: Digest { state.record(Self.historyKey) ?? .zero }

  /// The members of the next epoch, if a client has requested a change.
  public var nextMembers: [Member]? {
    if case .reconfigure(let members)? = state.record(Self.membersKey) as Operation? {
      members
    } else {
      nil
    }
  }

  /// The query is a key.
  public func answer(_ query: [UInt8], for reader: PublicKey) -> [UInt8]? { self[query] ?? [] }

  /// The query is a key, and the answer a ``Finding``.
  public static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    (try state.value(of: valuePrefix + query).map(Finding.value) ?? .absent).bytes
  }

  // MARK: Executing

  /// Executes a request. Unknown operations, and keys that are too long, change only the history.
  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    state.put(Self.historyKey, SHA256.hash(history.bytes + request.digest.bytes).bytes)
    var result: [UInt8] = []
    for (index, bytes) in request.operations.enumerated() {
      let operation = Operation(bytes)
      // The other operations read nothing, and so never wait for the disk.
      if index == request.operations.count - 1 { result = operation.map(self.result) ?? bytes }
      switch operation {
      case .put(let key, let value): self[key] = value
      case .reconfigure: state.put(Self.membersKey, bytes)
      case .get, nil: break
      }
    }
    return result
  }

  private func result(of operation: Operation) -> [UInt8] {
    switch operation {
    case .put(let key, _), .get(let key): self[key] ?? []
    case .reconfigure: []
    }
  }
}
