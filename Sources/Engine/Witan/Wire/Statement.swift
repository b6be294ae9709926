/// The kind of a signed statement. The raw values are part of the encoding.
public enum StatementKind: UInt8, CaseIterable, Sendable {
  /// The leader proposes a block: ⟨PRE-PREPARE, v, n, d⟩ (OSDI '99 §4.2).
  case prePrepare = 1
  /// A backup accepts the proposal: ⟨PREPARE, v, n, d, i⟩.
  case prepare = 2
  /// A replica has a prepared certificate: ⟨COMMIT, v, n, d, i⟩.
  case commit = 3
  /// A replica's state after a sequence: ⟨CHECKPOINT, n, d, i⟩ (§4.3).
  case checkpoint = 4
  /// A replica leaves a view: ⟨VIEW-CHANGE, v+1, n, C, P, i⟩ (§4.4).
  case viewChange = 5
  /// A leader opens a view: ⟨NEW-VIEW, v+1, V, O⟩ (§4.4).
  case newView = 6
  /// Says how far a replica has come, so that others can send what it lacks (TOCS §5.2).
  case status = 7
  /// Asks for the block with the statement's digest.
  case fetchBlock = 8
  /// Answers with a block.
  case block = 9
  /// Sends a decided block with its certificate.
  case decision = 10
  /// Asks for a stable checkpoint, or for pages of its state.
  case fetchState = 11
  /// Answers with a checkpoint's certificate and the epoch changes that lead to it.
  case manifest = 12
  /// Answers with a chunk of a checkpoint's state.
  case chunk = 13
  /// Replies to a client's request.
  case reply = 14
  /// Answers a client's query.
  case answer = 15
  /// Asks for view-changes that a new-view names.
  case fetchViewChanges = 16
  /// Sends evidence that a member is faulty.
  case evidence = 17
  /// The sender's solver has proved the claims (logical statements) of the request with the
  /// statement's digest: see ``Statement/endorsement(of:in:at:)``.
  case endorsement = 18
  /// Asks the leader for requests that its proposal names by their digests.
  case fetchRequests = 19
  /// A message between a follower, which doesn't vote, and a node that sends it blocks.
  case feed = 20
}

/// The signed part of a message: its kind, view and sequence, and a digest of the rest.
@frozen
public struct Statement: Hashable, Sendable {
  public let kind: StatementKind
  /// The epoch in whose membership the receiver looks up the signer's key.
  public let epoch: Epoch
  /// The view, or zero if there is none.
  public let view: View
  /// The sequence, or zero if there is none.
  public let sequence: SequenceNumber
  /// The digest of the block, state or body.
  public let digest: Digest

  @inlinable
  public init(
    _ kind: StatementKind, epoch: Epoch, view: View = 0, sequence: SequenceNumber = 0,
    digest: Digest
  ) {
    self.kind = kind
    self.epoch = epoch
    self.view = view
    self.sequence = sequence
    self.digest = digest
  }

  /// The size of the signed bytes: "witan/1s", the network's digest, then kind, epoch, view,
  /// sequence and digest.
  private static let signedSize = 8 + 32 + 1 + 8 + 8 + 8 + 32

  private static let domain: UInt64 = 0x7331_2f6e_6174_6977  // "witan/1s", little-endian

  /// Calls `body` with the bytes to sign. They contain the network's digest, so that a signature
  /// isn't valid on another network.
  func withSignedBytes<Result>(
    chain: Digest, _ body: (UnsafeRawBufferPointer) -> Result
  ) -> Result {
    withUnsafeTemporaryAllocation(byteCount: Self.signedSize, alignment: 8) { buffer in
      buffer.storeBytes(of: Self.domain.littleEndian, toByteOffset: 0, as: UInt64.self)
      buffer.storeBytes(of: chain, toByteOffset: 8, as: Digest.self)
      buffer.storeBytes(of: kind.rawValue, toByteOffset: 40, as: UInt8.self)
      buffer.storeBytes(of: epoch.rawValue.littleEndian, toByteOffset: 41, as: UInt64.self)
      buffer.storeBytes(of: view.rawValue.littleEndian, toByteOffset: 49, as: UInt64.self)
      buffer.storeBytes(of: sequence.rawValue.littleEndian, toByteOffset: 57, as: UInt64.self)
      buffer.storeBytes(of: digest, toByteOffset: 65, as: Digest.self)
      return body(UnsafeRawBufferPointer(buffer))
    }
  }

  /// Signs the statement as replica `id`. `chain` is the network's digest.
  public func signed(
    by id: ReplicaID, with signer: Signer, chain: Digest
  ) -> SignedStatement {
    let signature = withSignedBytes(chain: chain) { signer.sign($0) }
    return SignedStatement(statement: self, signer: id, signature: signature)
  }

  /// Whether this is the signature of `key` for this statement. `chain` is the network's digest.
  public func isSigned(
    _ signature: Signature, by key: PublicKey, chain: Digest, scheme: SignatureScheme
  ) -> Bool {
    withSignedBytes(chain: chain) { scheme.verifies(signature, of: $0, by: key) }
  }
}

/// A statement with its signer and signature. A vote consists of only this.
@frozen
public struct SignedStatement: Equatable, Sendable {
  public let statement: Statement
  public let signer: ReplicaID
  /// The signature, which covers the statement and the network's digest.
  public let signature: Signature

  /// Creates a signed statement from its parts. The signature isn't checked.
  @inlinable
  public init(statement: Statement, signer: ReplicaID, signature: Signature) {
    self.statement = statement
    self.signer = signer
    self.signature = signature
  }

  static let encodedSize = 8 + 8 + 8 + 32 + 4 + 64
  /// The memory that a statement takes in a list.
  static let footprint = 136

  /// Decodes everything after the kind, which the caller has already read as the frame's tag.
  init(_ kind: StatementKind, from reader: inout ByteReader) throws(FormatError) {
    statement = try Statement(
      kind, epoch: reader.read(), view: reader.read(), sequence: reader.read(),
      digest: reader.read())
    signer = try reader.read()
    signature = try reader.read()
  }
}

extension SignedStatement: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(statement.kind)
    writer.write(statement.epoch)
    writer.write(statement.view)
    writer.write(statement.sequence)
    writer.write(statement.digest)
    writer.write(signer)
    writer.write(signature)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(StatementKind(from: &reader), from: &reader)
  }
}

extension StatementKind: Canonical {
  public func encode(to writer: inout ByteWriter) { writer.write(rawValue) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let tag = try reader.readUInt8()
    guard let kind = StatementKind(rawValue: tag) else { throw .unknownTag(tag, of: "statement") }
    self = kind
  }
}
