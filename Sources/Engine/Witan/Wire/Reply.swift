/// The reason why a request or query was refused. The raw values are part of the encoding.
public enum Refusal: UInt8, CaseIterable, Sendable, CustomStringConvertible {
  /// The replica's queues, or the client's share of them, are full. Try again later.
  case busy = 1
  /// The request's expiry has passed, or is further ahead than the session horizon.
  case expired = 2
  /// A request of this client with this number or a higher one ran before.
  case stale = 3
  /// The request is so old that its client's session, which would show whether it has run, may have
  /// been evicted. The request may have run before, but won't run any more.
  case forgotten = 4
  /// The request or query exceeds the network's limits.
  case tooLarge = 5
  /// The replica isn't a member, or is catching up.
  case notServing = 6
  /// The application declined the request.
  case declined = 7
  /// The result is longer than a reply may be.
  case resultTooLong = 8
  /// No stable checkpoint is recent enough.
  case notYetCertified = 9
  /// The application can't prove an answer to this query. Use another kind of read.
  case unprovable = 10
  /// The network serves only listed clients, or the key may not change the network.
  case forbidden = 11
  /// The request has waited too long for the solver, behind other claims of its sender. Try again
  /// later. Requests without claims aren't affected.
  case solverBusy = 12

  /// Whether the replica has dropped the request only for lack of room or time.
  package var isBusy: Bool { self == .busy || self == .solverBusy }

  public var description: String {
    switch self {
    case .busy: "the replica is overloaded; try again later"
    case .solverBusy: "the replica's solver is overloaded; try again later"
    case .expired: "its expiry has passed, or is too far ahead"
    case .stale: "its number or a higher one ran before"
    case .forgotten: "it is too old to tell whether it ran"
    case .tooLarge: "it exceeds the network's limits"
    case .notServing: "the replica isn't serving"
    case .declined: "the application declined it"
    case .resultTooLong: "its result is too long"
    case .notYetCertified: "no certified state is recent enough"
    case .forbidden: "the network doesn't permit this key"
    case .unprovable: "the application can't prove an answer to it"
    }
  }
}

/// The outcome of a request or query.
public enum Outcome: Hashable, Sendable, Canonical {
  /// The request or query was executed, with this result.
  case result([UInt8])
  /// The request or query wasn't executed, unless the reason is `Refusal.resultTooLong`.
  case refused(Refusal)

  /// Hashes a result as one buffer. The synthesised implementation would hash the array byte by
  /// byte.
  public func hash(into hasher: inout Hasher) {
    switch self {
    case .result(let bytes): bytes.withUnsafeBytes { hasher.combine(bytes: $0) }
    case .refused(let refusal): hasher.combine(refusal)
    }
  }

  var isBusy: Bool { if case .refused(let refusal) = self { refusal.isBusy } else { false } }

  package var isExecuted: Bool {
    if case .refused(let refusal) = self { refusal == .resultTooLong } else { true }
  }

  public func encode(to writer: inout ByteWriter) {
    switch self {
    case .result(let bytes):
      writer.write(UInt8(0))
      writer.write(bytes: bytes)
    case .refused(let refusal): writer.write(refusal.rawValue)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let tag = try reader.readUInt8()
    if tag == 0 {
      self = .result(try reader.readBytes("bytes of a result", limit: Bounds.replyBytes))
      return
    }
    guard let refusal = Refusal(rawValue: tag) else { throw .unknownTag(tag, of: "outcome") }
    self = .refused(refusal)
  }
}

/// A replica's signed reply to a request.
///
/// One signature covers all replies of a block: the digest of the signed statement is the root of a
/// Merkle tree with a leaf for each reply, and each reply contains its path. The statement names
/// the sequence at which the request was executed or, for a refusal that wasn't ordered, the last
/// sequence that the replica has executed.
public struct Reply: Equatable, Sendable {
  public let signed: SignedStatement
  public let body: ReplyBody
  /// The index of this reply among the replies that share its signature, and the number of those
  /// replies.
  let index: UInt32
  let count: UInt32
  let path: [Digest]

  public var statement: Statement { signed.statement }
  public var signer: ReplicaID { signed.signer }

  /// Signs several replies with one signature.
  public static func signed(
    _ bodies: [ReplyBody], epoch: Epoch, view: View, sequence: SequenceNumber, by id: ReplicaID,
    with signer: Signer, chain: Digest
  ) -> [Reply] {
    func sign(_ root: Digest) -> SignedStatement {
      Statement(.reply, epoch: epoch, view: view, sequence: sequence, digest: root)
        .signed(by: id, with: signer, chain: chain)
    }
    guard bodies.count > 1 else {
      // A single reply, the common case under light load, needs no `MerkleTree` to be built.
      return bodies.map { body in
        let root = MerkleTree.root(over: body.leaf(at: 0), count: 1)
        return Reply(signed: sign(root), body: body, index: 0, count: 1, path: [])
      }
    }
    let tree = MerkleTree(leaves: bodies.enumerated().map { $1.leaf(at: $0) })
    let signed = sign(tree.root)
    return bodies.enumerated().map { index, body in
      Reply(
        signed: signed, body: body, index: UInt32(index), count: UInt32(bodies.count),
        path: tree.proof(of: index) ?? [])
    }
  }

  /// Whether the signed statement covers the body: `path` must lead from the body to the Merkle
  /// root in the statement.
  private var isCovered: Bool {
    statement.kind == .reply && count <= Bounds.blockRequests
      && MerkleTree.verifies(
        body.leaf(at: Int(index)), proof: path, at: Int(index), of: Int(count),
        root: statement.digest)
  }
}

extension Reply: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(signed)
    writer.write(body)
    writer.write(index)
    writer.write(count)
    writer.write(path)
  }

  /// Throws if the statement doesn't cover the body.
  public init(from reader: inout ByteReader) throws(FormatError) {
    signed = try reader.read()
    body = try reader.read()
    index = try reader.read()
    count = try reader.read()
    path = try reader.readArray(
      "digests of a reply's path", limit: Bounds.pathLength, minimumSize: Digest.byteCount)
    guard isCovered else { throw .invalid("reply's digest") }
  }
}

/// The content of a reply. For an executed request, it is the same from every correct replica.
public struct ReplyBody: Canonical, Hashable {
  public let client: PublicKey
  public let number: UInt64
  /// The digest of the request. The number alone doesn't identify it, because a client can sign
  /// several requests with one number.
  public let request: Digest
  public var outcome: Outcome
  /// Why the application declined the request, in printable ASCII. Different replicas may give
  /// different reasons.
  public private(set) var reason = ""
  /// Whether the request can never run, because it was declined for a claim (a logical statement
  /// for the solver) that is false or malformed.
  public private(set) var isFinal = false
  /// If the request is refused as stale, the highest number of its client that has run. Otherwise
  /// zero.
  package private(set) var lastNumber: UInt64 = 0

  private static let reasonLimit = 1_024
  private static let printable: ClosedRange<UInt8> = 0x20...0x7E

  package init(declining request: Request, reason: String, isFinal: Bool) {
    self.init(to: request, outcome: .refused(.declined))
    self.isFinal = isFinal
    let bytes = reason.utf8.prefix(Self.reasonLimit).map { Self.printable.contains($0) ? $0 : 0x20 }
    self.reason = String(decoding: bytes, as: UTF8.self)
  }

  package init(stale request: Request, after lastNumber: UInt64) {
    self.init(to: request, outcome: .refused(.stale))
    self.lastNumber = lastNumber
  }

  package init(to request: Request, outcome: Outcome) {
    client = request.client
    number = request.number
    self.request = request.digest
    self.outcome = outcome
  }

  fileprivate func leaf(at index: Int) -> Digest {
    var writer = ByteWriter()
    encode(to: &writer)
    return writer.withBytes { MerkleTree.leaf($0, at: index) }
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(client)
    writer.write(number)
    writer.write(request)
    writer.write(outcome)
    if outcome == .refused(.declined) {
      writer.write(bytes: Array(reason.utf8))
      writer.write(isFinal)
    }
    if outcome == .refused(.stale) { writer.write(lastNumber) }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    client = try reader.read()
    number = try reader.read()
    request = try reader.read()
    outcome = try reader.read()
    if outcome == .refused(.stale) { lastNumber = try reader.read() }
    guard outcome == .refused(.declined) else { return }
    let bytes = try reader.readBytes("bytes of a reason", limit: Self.reasonLimit)
    guard bytes.allSatisfy(Self.printable.contains) else { throw .invalid("reason") }
    reason = String(decoding: bytes, as: UTF8.self)
    isFinal = try reader.readFlag("finality of a refusal")
  }
}

/// A replica's signed answer to a query. The statement names the sequence of the state from which
/// the answer was read.
public typealias Answer = Sealed<AnswerBody>

public struct AnswerBody: StatementBody {
  /// The Merkle proof of a certified read.
  public struct Certification: Equatable, Sendable, Canonical {
    /// The stable checkpoint that contains the application's root.
    public let certificate: CheckpointCertificate
    /// The application's proof of the result against the root in `certificate`. It is never empty.
    public let proof: [UInt8]

    public init(certificate: CheckpointCertificate, proof: [UInt8]) {
      self.certificate = certificate
      self.proof = proof
    }

    public func encode(to writer: inout ByteWriter) {
      writer.write(certificate)
      writer.write(bytes: proof)
    }

    /// Throws if the proof is empty.
    public init(from reader: inout ByteReader) throws(FormatError) {
      certificate = try CheckpointCertificate(from: &reader)
      proof = try reader.readBytes("bytes of a proof", limit: Bounds.queryBytes)
      guard !proof.isEmpty else { throw .invalid("proof of an answer") }
    }
  }

  public let client: PublicKey
  /// The digest of the query that this answers. The query's number wouldn't identify it: anyone can
  /// repeat a query, and a client may use a number again.
  public let query: Digest
  public let outcome: Outcome
  /// For a certified read, the epoch changes after the latest epoch that the client knows, up to
  /// `Bounds.lineage` of them. Even a refusal includes them, because the client needs them to
  /// verify the answer's signature.
  public let lineage: [EpochChange]
  /// The Merkle proof of a certified read. Nil for a refusal.
  public let certification: Certification?

  public init(
    client: PublicKey, query: Digest, outcome: Outcome, lineage: [EpochChange] = [],
    certification: Certification? = nil
  ) {
    self.client = client
    self.query = query
    self.outcome = outcome
    self.lineage = lineage
    self.certification = certification
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(client)
    writer.write(query)
    writer.write(outcome)
    writer.write(lineage)
    writer.write(certification)
  }

  /// Throws if a refusal has a proof.
  public init(from reader: inout ByteReader) throws(FormatError) {
    client = try reader.read()
    query = try reader.read()
    outcome = try Outcome(from: &reader)
    lineage = try reader.readArray("epoch changes", limit: Bounds.lineage, minimumSize: 200)
    certification = try reader.readOptional("certification")
    if case .refused = outcome, certification != nil { throw .invalid("proof of a refusal") }
  }
}
