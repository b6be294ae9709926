import Witan

/// Evidence that a replica voted for an invalid block: its signed pre-prepare or prepare, and the
/// invalid part of the block.
///
/// It can be verified with the genesis and the network's solver version. A correct replica examines
/// a block before it votes, or relies on a quorum that did, so it can't be convicted while at most
/// f are faulty. Only reproducible faults count: a crash of one machine's solver proves nothing.
public struct FalseVote: Equatable, Sendable, CodableAsBytes {
  /// The replica's signed vote.
  public let vote: SignedStatement
  /// The requests that make the block invalid.
  public let block: BlockExcerpt

  /// Creates evidence without verifying it.
  public init(vote: SignedStatement, block: BlockExcerpt) {
    self.vote = vote
    self.block = block
  }

  public var culprit: ReplicaID { vote.signer }

  /// The reason why evidence is rejected.
  public enum Fault: Error, Hashable, Sendable, CustomStringConvertible {
    /// The statement isn't a vote for a block.
    case noVote(StatementKind)
    /// The vote is for another block.
    case otherBlock
    /// The signer wasn't a member, or the epoch is unknown.
    case notMember(ReplicaID)
    /// The signature is wrong.
    case badSignature
    /// The requests contain no fault.
    case validBlock
    /// Other replicas may judge the block differently.
    case notReproducible(BlockFault)

    public var description: String {
      switch self {
      case .noVote(let kind): "a \(kind) isn't a vote for a block"
      case .otherBlock: "the statement is about another block"
      case .notMember(let id): "\(id) wasn't a member of that epoch"
      case .badSignature: "the signature isn't the signer's"
      case .validBlock: "the included requests contain no fault"
      case .notReproducible(let fault): "other replicas may judge differently: \(fault)"
      }
    }
  }

  /// Verifies the evidence against known memberships, and returns the block's fault.
  public func verify(by verifier: Verifier, _ examiner: BlockExaminer) throws(Fault) -> BlockFault {
    let members = verifier.members(of: vote.statement.epoch)?.members ?? []
    guard let member = members.first(where: { $0.id == culprit }) else { throw .notMember(culprit) }
    try verifyVote(key: member.key, chain: verifier.chain, scheme: examiner.scheme)
    return try verifyBlock(examiner)
  }

  /// Verifies that the culprit voted for this block, given its permanent key. Membership doesn't
  /// matter: a correct replica never votes for an invalid block.
  public func verifyVote(key: PublicKey, chain: Digest, scheme: SignatureScheme) throws(Fault) {
    let statement = vote.statement
    guard Self.vouches(statement.kind) else { throw .noVote(statement.kind) }
    guard statement.digest == block.header.digest, statement.sequence == block.header.height else {
      throw .otherBlock
    }
    guard statement.isSigned(vote.signature, by: key, chain: chain, scheme: scheme) else {
      throw .badSignature
    }
  }

  /// Verifies that the block is invalid, and returns its fault. An invalid subset of the requests
  /// is enough.
  public func verifyBlock(_ examiner: BlockExaminer) throws(Fault) -> BlockFault {
    guard let fault = examiner.examine(requests: block.requests).fault else { throw .validBlock }
    guard fault.isReproducible else { throw .notReproducible(fault) }
    return fault
  }

  /// Whether statements of this kind are votes for a block.
  static func vouches(_ kind: StatementKind) -> Bool { kind == .prePrepare || kind == .prepare }

  public func encode(to writer: inout ByteWriter) {
    writer.write(vote)
    writer.write(block)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    vote = try SignedStatement(from: &reader)
    block = try BlockExcerpt(from: &reader)
  }
}
