/// A client's signed list of operations, which is executed as a unit and at most once. Copies share
/// their storage.
public struct Request: Equatable, Sendable {
  /// The operations of a request. They share one buffer, from which each access copies its bytes.
  public struct Operations: RandomAccessCollection, Equatable, Sendable, ExpressibleByArrayLiteral {
    /// All operations in their encoded form: each is preceded by its length in 4 bytes.
    fileprivate var bytes: [UInt8] = []
    fileprivate var ends: [Int] = []

    public init(_ operations: [[UInt8]]) {
      bytes.reserveCapacity(operations.reduce(0) { $0 + 4 + $1.count })
      ends.reserveCapacity(operations.count)
      for operation in operations {
        withUnsafeBytes(of: UInt32(truncatingIfNeeded: operation.count).littleEndian) {
          bytes += $0
        }
        bytes += operation
        ends.append(bytes.count)
      }
    }

    public init(arrayLiteral operations: [UInt8]...) { self.init(operations) }

    public var startIndex: Int { 0 }
    public var endIndex: Int { ends.count }
    public subscript(index: Int) -> [UInt8] { Array(slice(at: index)) }

    /// The bytes of an operation, without copying them.
    func slice(at index: Int) -> ArraySlice<UInt8> { bytes[start(of: index)..<ends[index]] }

    private func start(of index: Int) -> Int { (index == 0 ? 0 : ends[index - 1]) + 4 }

    var hasEmptyOne: Bool { indices.contains { start(of: $0) == ends[$0] } }
    fileprivate var totalSize: Int { bytes.count - 4 * count }
  }

  @usableFromInline
  struct Content: Sendable {
    @usableFromInline let client: PublicKey
    @usableFromInline let number: UInt64
    @usableFromInline let expiry: SequenceNumber
    @usableFromInline let operations: Operations
    @usableFromInline var signature = Signature()
    @usableFromInline var digest = Digest.zero
    /// The digest of everything but the signature. The client signs this digest rather than the
    /// bytes, which Ed25519 would hash again, and more slowly.
    var bodyDigest = Digest.zero
    var footprint = 0

    func signedBytes(chain: Digest) -> ByteWriter {
      var writer = ByteWriter()
      writer.write(raw: "witan/1r")
      writer.write(chain)
      writer.write(bodyDigest)
      return writer
    }

    /// Sets both digests, the footprint and the signature, which `sign` supplies. The encoded body
    /// is hashed only once for both digests.
    mutating func seal(_ body: UnsafeRawBufferPointer, _ sign: (Content) -> Signature) {
      var hash = SHA256()
      hash.update(body)
      let prefix = hash
      bodyDigest = prefix.finish()
      footprint = Request.footprint(ofOperations: operations.count, bytes: operations.totalSize)
      signature = sign(self)
      hash.update(signature)
      digest = hash.finish()
    }

    /// Writes everything but the signature.
    func encode(to writer: inout ByteWriter) {
      writer.reserve(Request.minimumSize + operations.bytes.count)
      writer.write(client)
      writer.write(number)
      writer.write(expiry)
      writer.writeCount(operations.count)
      guard writer.isOutlining else {
        return operations.bytes.withUnsafeBytes { writer.write(raw: $0) }
      }
      for operation in operations { writer.write(bytes: operation) }
    }
  }

  @usableFromInline
  final class Storage: Sendable {
    @usableFromInline let content: Content

    init(_ content: Content) { self.content = content }
  }

  @usableFromInline let storage: Storage

  /// The client, identified by its key.
  @inlinable public var client: PublicKey { storage.content.client }
  /// The number that the client gave the request. Its highest six bits name one of the key's
  /// sessions, and the requests of each session run in the order of their numbers.
  @inlinable public var number: UInt64 { storage.content.number }
  /// The last sequence at which the request may run.
  @inlinable public var expiry: SequenceNumber { storage.content.expiry }
  /// The operations, which only the application interprets.
  @inlinable public var operations: Operations { storage.content.operations }
  /// The client's signature, which covers all fields above and the network's digest.
  @inlinable public var signature: Signature { storage.content.signature }
  /// The digest of all fields, including the signature.
  @inlinable public var digest: Digest { storage.content.digest }

  public static func == (a: Request, b: Request) -> Bool {
    a.storage === b.storage || a.digest == b.digest
  }

  public init(
    number: UInt64, expiry: SequenceNumber, operations: [[UInt8]], signer: Signer, chain: Digest
  ) {
    self.init(
      Content(
        client: signer.publicKey, number: number, expiry: expiry, operations: Operations(operations)
      )
    ) {
      $0.signedBytes(chain: chain).withBytes { signer.sign($0) }
    }
  }

  /// Creates a request with an existing signature, which isn't checked.
  public init(
    client: PublicKey, number: UInt64, expiry: SequenceNumber, operations: [[UInt8]],
    signature: Signature
  ) {
    self.init(
      Content(client: client, number: number, expiry: expiry, operations: Operations(operations))
    ) {
      _ in signature
    }
  }

  private init(_ content: Content, _ sign: (Content) -> Signature) {
    var content = content
    var writer = ByteWriter()
    content.encode(to: &writer)
    writer.withBytes { content.seal($0, sign) }
    storage = Storage(content)
  }

  /// The total size of the operations.
  public var operationBytes: Int { operations.totalSize }

  package func isSigned(chain: Digest, scheme: SignatureScheme) -> Bool {
    scheme.verifies(digest, in: chain) { scheme in
      storage.content.signedBytes(chain: chain).withBytes {
        scheme.verifies(signature, of: $0, by: client)
      }
    }
  }
}

extension Request: Canonical {
  static let minimumSize = 32 + 8 + 8 + 4 + 64

  public func encode(to writer: inout ByteWriter) {
    storage.content.encode(to: &writer)
    writer.write(signature)
  }

  /// Decodes a request. Throws if it has no operations, or an empty one.
  public init(from reader: inout ByteReader) throws(FormatError) {
    let start = reader.offset
    let client: PublicKey = try reader.read()
    let number = try reader.readUInt64()
    let expiry = try SequenceNumber(from: &reader)
    let count = try reader.readCount("operations", limit: Bounds.operations, minimumSize: 5)
    guard count > 0 else { throw .invalid("request without operations") }
    var operations: Operations = []
    operations.ends.reserveCapacity(count)
    let first = reader.offset
    for _ in 0..<count {
      let size = try reader.readCount(
        "bytes of an operation", limit: Bounds.operationBytes, minimumSize: 1)
      guard size > 0 else { throw .invalid("empty operation") }
      try reader.skip(size)
      operations.ends.append(reader.offset - first)
    }
    operations.bytes = Array(UnsafeRawBufferPointer(rebasing: reader.bytes[first..<reader.offset]))
    // Hash the received bytes directly. The encoding is canonical, so encoding the request again
    // would give the same bytes.
    let body = UnsafeRawBufferPointer(rebasing: reader.bytes[start..<reader.offset])
    let signature: Signature = try reader.readFixed()
    var content = Content(client: client, number: number, expiry: expiry, operations: operations)
    content.seal(body) { _ in signature }
    storage = Storage(content)
  }
}
