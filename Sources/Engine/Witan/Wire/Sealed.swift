/// The part of a message after its signed statement. The statement contains the body's
/// `statementDigest`, so the signature covers the body, too.
public protocol StatementBody: Canonical, Equatable {
  var statementDigest: Digest { get }
}

extension StatementBody {
  public var statementDigest: Digest { encodedDigest }
}

/// A signed statement with its body. Decoding checks that the statement contains the body's digest.
public struct Sealed<Body: StatementBody>: Equatable, Sendable {
  public let signed: SignedStatement
  public let body: Body

  public var statement: Statement { signed.statement }
  public var signer: ReplicaID { signed.signer }

  init(signed: SignedStatement, body: Body) {
    self.signed = signed
    self.body = body
  }

  /// Creates and signs a statement for this body.
  package init(
    _ kind: StatementKind, _ body: Body, epoch: Epoch, view: View = 0,
    sequence: SequenceNumber = 0, by id: ReplicaID, with signer: Signer, chain: Digest
  ) {
    let statement = Statement(
      kind, epoch: epoch, view: view, sequence: sequence, digest: body.statementDigest)
    signed = statement.signed(by: id, with: signer, chain: chain)
    self.body = body
  }

  init(_ kind: StatementKind, from reader: inout ByteReader) throws(FormatError) {
    guard kind.body == Body.self || kind == .prePrepare && Body.self == CompactBlock.self else {
      throw .invalid("kind of the statement")
    }
    signed = try SignedStatement(kind, from: &reader)
    body = try Body(from: &reader)
    guard body.statementDigest == signed.statement.digest else {
      throw .invalid("statement's digest")
    }
  }
}

extension Sealed: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(signed)
    writer.write(body)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(StatementKind(from: &reader), from: &reader)
  }
}

extension StatementKind {
  /// The type of the body for this kind of statement, or nil if there is none.
  var body: (any StatementBody.Type)? {
    switch self {
    case .prepare, .commit, .checkpoint, .fetchBlock, .endorsement, .reply: nil
    case .prePrepare, .block: Block.self
    case .viewChange: ViewChangeBody.self
    case .newView: NewViewBody.self
    case .fetchViewChanges: ViewChangeQuery.self
    case .fetchRequests: MissingRequests.self
    case .status: StatusBody.self
    case .decision: Decision.self
    case .fetchState: StateQuery.self
    case .manifest: Manifest.self
    case .chunk: StateChunk.self
    case .answer: AnswerBody.self
    case .evidence: Evidence.self
    case .feed: Feed.self
    }
  }
}

extension Block: StatementBody {
  /// A statement about a block contains the digest of the block's header, not that of the encoded
  /// block.
  public var statementDigest: Digest { digest }
}
