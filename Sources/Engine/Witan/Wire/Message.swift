// Start here. This folder defines what replicas and clients send to each other, how it is encoded,
// and how it is verified. The messages of agreement are those of Castro and Liskov, "Practical
// Byzantine Fault Tolerance" (OSDI '99): requests and replies (§4.1), the three phases (§4.2),
// checkpoints (§4.3) and view changes (§4.4). The status is from §5.2 of their TOCS '02 paper. The
// papers don't cover the encoding, chained blocks, voting power, epochs, followers or evidence.
// Documentation/Reference/Protocol.md specifies the bytes that clients see.
//
// Received bytes are decoded into a `Message`, which a `Verifier` turns into a `Verified` value. A
// replica accepts only verified messages. After this file, read:
//
// 1. Signing: Statement (the signed part of a message), Sealed (a statement with its body) and
//    Counters (views, sequence numbers and epochs).
// 2. Members: ReplicaID, VotingPower, Quorum (the quorum rule), Membership, Membership+Leaders (who
//    leads each view) and SeatSet (a set of members).
// 3. Agreement: Block, CompactBlock (a proposal by digests), SignatureSet, PreparedCertificate,
//    CommitCertificate, Lock (either certificate), Checkpoint and ViewChange.
// 4. Catching up: Status (retransmission), State (state transfer) and Feed (blocks for followers).
// 5. Clients: Call, Request, Request+Footprint (the size that limits count), Query, Reply,
//    MerkleTree (one signature for many replies) and MerkleProofError (why a Merkle proof is
//    refused).
// 6. Configuration: Genesis, Parameters and TrustedCheckpoint (a later starting point).
// 7. Verification: Verifier, Verified, Verifier+Nested (the bodies of messages), Verifier+Terms
//    (which blocks an epoch's members may certify), Verifier+Clients (replies and answers),
//    Verifier+Horizon (the known epochs) and MessageError (why an input is refused).
// 8. Evidence of misbehaviour: Evidence and Evidence+Verification.
// 9. Encoding: Canonical, ByteWriter, ByteReader, Bounds (size limits), FormatError (decoding
//    errors) and WirePart (a message as a tree of fields, for the simulator).
//
// `Tests/KnownFaults.md` defines labels such as F25: flaws of other implementations of PBFT.

/// An unverified message between replicas. A replica only accepts verified ones.
///
/// The enum is `indirect` because a message is created once and then passed on many times.
public indirect enum Message: Equatable, Sendable {
  /// The leader proposes a block.
  case prePrepare(Sealed<Block>)
  /// A pre-prepare that has only the digests of the requests that the receiver should already have
  /// from their clients.
  case compactPrePrepare(Sealed<CompactBlock>)
  /// Asks the leader for the requests of a compact pre-prepare that the sender hasn't received.
  case fetchRequests(Sealed<MissingRequests>)
  /// A backup votes for a proposal.
  case prepare(SignedStatement)
  /// A replica votes to decide a block.
  case commit(SignedStatement)
  /// A replica votes for its state at a checkpoint.
  case checkpoint(SignedStatement)
  /// A replica leaves its view.
  case viewChange(ViewChange)
  /// The next leader opens its view.
  case newView(NewView)
  /// Tells peers how far the sender has come, so that they can send what it lacks.
  case status(Status)
  /// Asks for the block with the statement's digest.
  case fetchBlock(SignedStatement)
  /// Asks for view-changes that a new-view names.
  case fetchViewChanges(Sealed<ViewChangeQuery>)
  /// The answer to `fetchBlock`.
  case block(Sealed<Block>)
  case decision(Sealed<Decision>)
  /// Asks for a checkpoint or a chunk of its state.
  case fetchState(Sealed<StateQuery>)
  /// A stable checkpoint, with the epoch changes that lead to it.
  case manifest(Sealed<Manifest>)
  /// A chunk of a checkpoint's state.
  case chunk(Sealed<StateChunk>)
  /// Evidence that a member is faulty.
  case evidence(Sealed<Evidence>)
  /// The sender's solver has proved the claims (logical statements) of a client's request.
  case endorsement(SignedStatement)
  /// A message between a follower, which doesn't vote, and a node that sends it blocks.
  case feed(Sealed<Feed>)
  /// A client's request, forwarded by a replica.
  case request(Request)

  /// Whether this is a status or a request for state, with which the sender only asks for what it
  /// lacks.
  var asksForHelp: Bool { kind == .status || kind == .fetchState }

  /// Whether a replica other than the signer may deliver this message. The messages of agreement,
  /// evidence, endorsements and clients' requests may be relayed. Questions and their answers may
  /// not, because they concern only two replicas.
  package var mayBeRelayed: Bool {
    // A compact pre-prepare must come from the leader itself, because the receiver may have to ask
    // the leader for missing requests.
    if case .compactPrePrepare = self { return false }
    return kind.map { $0.isExclusive || $0 == .evidence || $0 == .endorsement } ?? true
  }

  static let requestTag: UInt8 = 32
  static let compactTag: UInt8 = 34

  /// The kind of the signed statement, or nil for a client's request.
  public var kind: StatementKind? {
    switch self {
    case .prePrepare, .compactPrePrepare: .prePrepare
    case .fetchRequests: .fetchRequests
    case .prepare: .prepare
    case .commit: .commit
    case .checkpoint: .checkpoint
    case .viewChange: .viewChange
    case .newView: .newView
    case .status: .status
    case .fetchBlock: .fetchBlock
    case .fetchViewChanges: .fetchViewChanges
    case .block: .block
    case .decision: .decision
    case .fetchState: .fetchState
    case .manifest: .manifest
    case .chunk: .chunk
    case .evidence: .evidence
    case .endorsement: .endorsement
    case .feed: .feed
    case .request: nil
    }
  }

  /// The signed statement, or nil for a client's request, which its client signed.
  public var signed: SignedStatement? {
    switch self {
    case .prepare(let signed), .commit(let signed), .checkpoint(let signed),
      .fetchBlock(let signed), .endorsement(let signed):
      signed
    case .prePrepare(let sealed), .block(let sealed): sealed.signed
    case .compactPrePrepare(let sealed): sealed.signed
    case .fetchRequests(let sealed): sealed.signed
    case .viewChange(let sealed): sealed.signed
    case .newView(let sealed): sealed.signed
    case .fetchViewChanges(let sealed): sealed.signed
    case .status(let sealed): sealed.signed
    case .decision(let sealed): sealed.signed
    case .fetchState(let sealed): sealed.signed
    case .manifest(let sealed): sealed.signed
    case .chunk(let sealed): sealed.signed
    case .evidence(let sealed): sealed.signed
    case .feed(let sealed): sealed.signed
    case .request: nil
    }
  }
}

extension SignedStatement {
  /// Decodes the prepare or commit in a frame, without verifying it. Returns nil for any other
  /// frame, without decoding it.
  init?(vote frame: [UInt8]) {
    guard frame.count > 1, let kind = StatementKind(rawValue: frame[1]),
      kind == .prepare || kind == .commit, let vote = try? Message(decoding: frame).signed
    else { return nil }
    self = vote
  }
}

extension Statement {
  /// Decodes the statement with which a frame begins, without verifying it or decoding the body.
  /// Returns nil unless the statement is of the given kind.
  init?(_ kind: StatementKind, beginning frame: [UInt8]) {
    let start = frame.count > 1 && frame[1] == Message.compactTag ? 2 : 1
    guard frame.count > start, frame[start] == kind.rawValue,
      let signed = try? SignedStatement(
        decoding: Array(frame[start...].prefix(1 + SignedStatement.encodedSize)))
    else { return nil }
    self = signed.statement
  }
}

extension Message: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ByteWriter.formatVersion)
    // A statement begins with its kind, which is the tag of the frame.
    switch self {
    case .prepare(let signed), .commit(let signed), .checkpoint(let signed),
      .fetchBlock(let signed), .endorsement(let signed):
      writer.write(signed)
    case .prePrepare(let sealed), .block(let sealed): writer.write(sealed)
    case .compactPrePrepare(let sealed): writer.write(tag: Self.compactTag, sealed)
    case .fetchRequests(let sealed): writer.write(sealed)
    case .viewChange(let sealed): writer.write(sealed)
    case .newView(let sealed): writer.write(sealed)
    case .fetchViewChanges(let sealed): writer.write(sealed)
    case .status(let sealed): writer.write(sealed)
    case .decision(let sealed): writer.write(sealed)
    case .fetchState(let sealed): writer.write(sealed)
    case .manifest(let sealed): writer.write(sealed)
    case .chunk(let sealed): writer.write(sealed)
    case .evidence(let sealed): writer.write(sealed)
    case .feed(let sealed): writer.write(sealed)
    case .request(let request): writer.write(tag: Self.requestTag, request)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    guard reader.remaining <= Bounds.frameBytes else {
      throw .tooLong("bytes of a frame", count: reader.remaining, limit: Bounds.frameBytes)
    }
    try reader.readVersion()
    let tag = try reader.readUInt8()
    if tag == Self.requestTag {
      self = .request(try Request(from: &reader))
      return
    }
    if tag == Self.compactTag {
      self = .compactPrePrepare(try Sealed(from: &reader))
      return
    }
    guard let kind = StatementKind(rawValue: tag) else { throw .unknownTag(tag, of: "message") }
    switch kind {
    case .prePrepare: self = .prePrepare(try Sealed(kind, from: &reader))
    case .fetchRequests: self = .fetchRequests(try Sealed(kind, from: &reader))
    case .prepare: self = .prepare(try SignedStatement(kind, from: &reader))
    case .commit: self = .commit(try SignedStatement(kind, from: &reader))
    case .checkpoint: self = .checkpoint(try SignedStatement(kind, from: &reader))
    case .viewChange: self = .viewChange(try Sealed(kind, from: &reader))
    case .newView: self = .newView(try Sealed(kind, from: &reader))
    case .status: self = .status(try Sealed(kind, from: &reader))
    case .fetchBlock: self = .fetchBlock(try SignedStatement(kind, from: &reader))
    case .fetchViewChanges: self = .fetchViewChanges(try Sealed(kind, from: &reader))
    case .block: self = .block(try Sealed(kind, from: &reader))
    case .decision: self = .decision(try Sealed(kind, from: &reader))
    case .fetchState: self = .fetchState(try Sealed(kind, from: &reader))
    case .manifest: self = .manifest(try Sealed(kind, from: &reader))
    case .chunk: self = .chunk(try Sealed(kind, from: &reader))
    case .evidence: self = .evidence(try Sealed(kind, from: &reader))
    case .endorsement: self = .endorsement(try SignedStatement(kind, from: &reader))
    case .feed: self = .feed(try Sealed(kind, from: &reader))
    case .reply, .answer: throw .unknownTag(tag, of: "message")
    }
  }
}
