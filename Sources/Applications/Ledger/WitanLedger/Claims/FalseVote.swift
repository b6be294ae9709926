import Witan
import WitanProofs

/// Evidence that a replica voted for an invalid block: its signed pre-prepare or prepare, and the
/// invalid part of the block. Its statement that it has proved a request with a false claim counts
/// as such a vote too.
///
/// Anyone can verify the evidence without a solver: the block has a wrong signature, conflicting
/// claims, a claim without endorsements, or a claim with a counterexample. An exceeded budget, a solver's answer or a script that
/// the parser refuses is no evidence, because correct members may differ on those.
///
/// A correct replica examines a block before it votes, and relies on a quorum's solvers. But those
/// can be wrong, so a counterexample alone doesn't show that the replica has cheated.
public struct FalseVote: Equatable, Sendable, CodableAsBytes {
  /// The replica's signed vote.
  public let vote: SignedStatement
  public let subject: Subject
  /// The values that refute one of the block's claims. Nil if the block is invalid for a reason
  /// that needs no counterexample, such as a wrong signature.
  public let counterexample: Counterexample?

  /// What the replica has voted for.
  public enum Subject: Equatable, Sendable {
    /// The requests that make a block invalid.
    case block(BlockExcerpt)
    /// A request of which the replica has said that it has proved it.
    case request(Request)
  }

  /// Values that refute a claim: see `Claim/isRefuted(by:)`.
  public struct Counterexample: Equatable, Sendable, Canonical {
    /// The digest of the claim that the values refute.
    public let claim: Digest
    public let values: [UInt8]

    public init(to claim: Claim, values: [UInt8]) {
      self.claim = claim.digest
      self.values = values
    }

    fileprivate init(_ refutation: Refutation) {
      claim = refutation.claim
      values = refutation.counterexample
    }

    public func encode(to writer: inout ByteWriter) {
      writer.write(claim)
      writer.write(bytes: values)
    }

    public init(from reader: inout ByteReader) throws(FormatError) {
      claim = try reader.readFixed()
      values = try reader.readBytes("bytes of a counterexample", limit: Claim.scriptBytes)
    }
  }

  /// Creates evidence without verifying it.
  public init(vote: SignedStatement, block: BlockExcerpt, counterexample: Counterexample? = nil) {
    self.vote = vote
    subject = .block(block)
    self.counterexample = counterexample
  }

  /// Creates evidence against a statement of the kind `.proved`, without verifying it.
  public init(proved vote: SignedStatement, request: Request, counterexample: Counterexample) {
    self.vote = vote
    subject = .request(request)
    self.counterexample = counterexample
  }

  /// Both types have the same encoding.
  public init(_ evidence: FalseEndorsement) {
    self.init(
      proved: evidence.statement, request: evidence.request,
      counterexample: Counterexample(evidence.refutation))
  }

  public var culprit: ReplicaID { vote.signer }

  /// Nil unless the vote is for a block.
  public var block: BlockExcerpt? { if case .block(let block) = subject { block } else { nil } }

  /// The requests that contain the fault.
  public var requests: [Request] {
    switch subject {
    case .block(let block): block.requests
    case .request(let request): [request]
    }
  }

  /// The time of the offence. The culprit has signed it, so a reporter can't choose it.
  public var time: Timestamp { block?.header.timestamp ?? vote.statement.endorsedAt }

  /// The reason why evidence is rejected.
  public enum VerificationError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The statement isn't a vote for a block.
    case noVote(StatementKind)
    /// The vote is for another block.
    case otherBlock
    /// The vote's signer wasn't a member in the vote's epoch, or that epoch is unknown.
    case notMember(ReplicaID)
    /// The signature is wrong.
    case badSignature
    /// The requests that the evidence includes are valid.
    case validBlock

    public var description: String {
      switch self {
      case .noVote(let kind): "a \(kind) isn't a vote for a block"
      case .otherBlock: "the statement is about another block"
      case .notMember(let id): "\(id) wasn't a member of that epoch"
      case .badSignature: "the signature isn't the signer's"
      case .validBlock: "the included requests are valid"
      }
    }
  }

  /// Verifies the evidence against known memberships, and returns the block's fault.
  public func verify(by verifier: Verifier, _ examiner: BlockExaminer) throws(VerificationError)
    -> BlockError
  {
    let members = verifier.members(of: vote.statement.epoch)?.members ?? []
    guard let member = members.first(where: { $0.id == culprit }) else { throw .notMember(culprit) }
    try verifyVote(key: member.key, chain: verifier.chain, scheme: examiner.scheme)
    return try verifyBlock(examiner)
  }

  /// Verifies that the culprit voted for this block, given its permanent key. Membership doesn't
  /// matter: a correct replica never votes for an invalid block.
  public func verifyVote(key: PublicKey, chain: Digest, scheme: SignatureScheme)
    throws(VerificationError)
  {
    let statement = vote.statement
    switch subject {
    case .block(let block):
      guard Self.vouches(statement.kind) else { throw .noVote(statement.kind) }
      guard statement.digest == block.header.digest, statement.sequence == block.header.height
      else { throw .otherBlock }
    case .request(let request):
      guard statement.kind == .endorsement else { throw .noVote(statement.kind) }
      guard statement.digest == request.digest else { throw .otherBlock }
    }
    guard statement.isSigned(vote.signature, by: key, chain: chain, scheme: scheme) else {
      throw .badSignature
    }
  }

  /// Verifies that the block is invalid, and returns its fault. Only the requests in the excerpt
  /// are examined, because a fault among them makes the whole block invalid.
  public func verifyBlock(_ examiner: BlockExaminer) throws(VerificationError) -> BlockError {
    guard let counterexample else {
      if let (error, _) = examiner.findFormalError(in: requests) { return error }
      guard let block, examiner.firstUnendorsed(of: requests, among: block.endorsements) != nil
      else { throw .validBlock }
      return .unendorsed
    }
    guard let claims = try? examiner.claims(of: requests).map(\.claim),
      let index = claims.firstIndex(where: { $0.digest == counterexample.claim }),
      claims[index].isRefuted(by: counterexample.values)
    else { throw .validBlock }
    return .claim(index, .refuted)
  }

  /// The claim in the block that the counterexample is meant to refute. Nil if there is no
  /// counterexample, or the included requests don't contain that claim.
  public func disputedClaim(_ examiner: BlockExaminer) -> Claim? {
    guard let counterexample, let claims = try? examiner.claims(of: requests) else {
      return nil
    }
    return claims.first { $0.claim.digest == counterexample.claim }?.claim
  }

  /// Whether statements of this kind are votes for a block.
  static func vouches(_ kind: StatementKind) -> Bool { kind == .prePrepare || kind == .prepare }

  public func encode(to writer: inout ByteWriter) {
    writer.write(vote)
    switch subject {
    case .block(let block):
      writer.write(block)
      writer.write(counterexample)
    case .request(let request):
      writer.write(request)
      counterexample?.encode(to: &writer)
    }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    vote = try SignedStatement(from: &reader)
    if vote.statement.kind == .endorsement {
      subject = .request(try Request(from: &reader))
      counterexample = try Counterexample(from: &reader)
    } else {
      subject = .block(try BlockExcerpt(from: &reader))
      counterexample = try reader.readOptional("counterexample")
    }
  }
}
