/// The result of one command or read of a ``ReplicatedApplication``. A reply has one for each
/// operation that was attempted.
@_documentation(visibility: internal)
public enum CallResult: Hashable, Canonical {
  /// The reply or answer, as ``CBOR``.
  case success([UInt8])
  /// The application's error, as ``CBOR``.
  case failure([UInt8])
  case aborted(AbortError)
  /// A later command of the same transaction failed.
  case rolledBack

  init(_ value: some Encodable, limit: Int = Bounds.rowBytes) {
    let bytes = try? CBOR.encode(value)
    self = bytes.flatMap { $0.count <= limit ? .success($0) : nil } ?? .aborted(.tooLarge)
  }

  init<Failure: Encodable>(_ error: any Error, of _: Failure.Type) {
    self =
      (error as? Failure).map { CallResult($0) }
      ?? .aborted(error as? AbortError ?? .undeclaredError)
    if case .success(let bytes) = self { self = .failure(bytes) }
  }

  /// The value. Throws the application's error, or ``AbortError``.
  public func get<Value: Decodable>(or failure: (some Decodable & Error).Type) throws -> Value {
    switch self {
    case .success(let bytes): return try CBOR.decode(from: bytes)
    case .failure(let bytes):
      if let error = try? CBOR.decode(failure, from: bytes) { throw error }
      throw ClientError.unreadableRefusal(bytes)
    case .aborted(let error): throw error
    case .rolledBack: throw FormatError.invalid("result")
    }
  }

  /// The results in a reply, such as that of a ``Receipt``.
  public static func all(in reply: [UInt8]) throws -> [CallResult] {
    try reply.withUnsafeBytes { bytes in
      var reader: ByteReader = ByteReader(bytes)
      var results: [CallResult] = []
      while reader.remaining > 0 { results.append(try reader.read()) }
      return results
    }
  }

  public func encode(to writer: inout ByteWriter) {
    let (tag, bytes): (UInt8, [UInt8]?) =
      switch self {
      case .success(let bytes): (0, bytes)
      case .failure(let bytes): (1, bytes)
      case .aborted(let error): (2, try? CBOR.encode(error))
      case .rolledBack: (3, nil)
      }
    writer.write(tag)
    if let bytes { writer.write(bytes: bytes) }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let tag = try reader.readUInt8()
    let bytes = tag < 3 ? try reader.readBytes("bytes of a result", limit: Bounds.replyBytes) : []
    switch (tag, tag == 2 ? try? CBOR.decode(AbortError.self, from: bytes) : nil) {
    case (0, _): self = .success(bytes)
    case (1, _): self = .failure(bytes)
    case (2, let error?): self = .aborted(error)
    case (3, _): self = .rolledBack
    default: throw .unknownTag(tag, of: "result")
    }
  }
}

/// A client's question to a ``ReplicatedApplication``.
package enum Reading: Hashable, Codable, Sendable {
  /// The answer is a `RowList`.
  case rows(range: RowRange, limit: Int)
  /// The answer is an ``EventBatch``.
  case events(after: EventCursor?)
  /// The application's own query.
  case query(bytes: [UInt8])

  package var question: [UInt8] { (try? CBOR.encode(self)) ?? [] }

  /// Whether a single replica can prove the answer.
  package var hasProof: Bool {
    if case .rows(let range, _) = self { range.isValid && range.isPublic } else { false }
  }

  /// The number of rows that one question reads at most.
  static let rowLimit = 512

  /// Builds the question of a fast read from operations that each read one row. The answer has the
  /// same format as the reply to a request with these operations.
  package static func question(for operations: [[UInt8]]) -> [UInt8] {
    var writer = ByteWriter()
    writer.write(Request.separateCalls[0])
    for operation in operations where operation != Request.separateCalls {
      writer.write(bytes: Array(operation.dropFirst()))
    }
    return writer.finish()
  }
}

extension CBOR {
  /// Decodes a client's command or query.
  static func decodeCall<Value: Decodable>(_ bytes: [UInt8]) throws(AbortError) -> Value {
    do { return try decodeStrictly(from: bytes) } catch { throw error as? AbortError ?? .malformed }
  }
}

extension Request {
  /// The marker of a shared request. If it is a request's first operation, each of the other
  /// operations is a transaction of its own. It can't be mistaken for a command, because no
  /// ``CBOR`` item begins with this byte.
  package static let separateCalls: [UInt8] = [0xFF]

  /// The operation that reads a row inside a request. For a private row it includes the epoch, and
  /// is valid only in that epoch. Otherwise a member could keep the signed request, and send it
  /// after its own removal to learn the row's later value.
  package static func operation(reading key: [UInt8], in epoch: Epoch) -> [UInt8] {
    separateCalls + key + suffix(ofRead: key[...], in: epoch)
  }

  /// Extracts the row's key from an operation that reads a row. Throws if the row is private, and
  /// the operation was made for another epoch.
  static func key(readBy operation: [UInt8], in epoch: Epoch) throws(AbortError) -> [UInt8] {
    let rest = operation.dropFirst()
    let suffix = suffix(ofRead: rest, in: epoch)
    guard rest.suffix(suffix.count) == suffix[...] else { throw .malformed }
    return Array(rest.dropLast(suffix.count))
  }

  private static func suffix(ofRead key: ArraySlice<UInt8>, in epoch: Epoch) -> [UInt8] {
    key.first ?? 0 < Access.private.rawValue ? [] : epoch.encoded
  }

  package var hasSeparateCalls: Bool {
    !operations.isEmpty && operations.slice(at: 0) == Self.separateCalls[...]
  }

  /// The operations that are commands of a ``ReplicatedApplication``, and not reads.
  public var commands: [[UInt8]] { operations.filter { $0.first != Self.separateCalls[0] } }
}
