import Witan

/// An application's evidence that a replica voted for an invalid block.
public struct Denunciation: Sendable {
  public let vote: SignedStatement
  /// The header of the invalid block.
  public let header: BlockHeader
  /// The evidence, in the application's own format.
  public let encoded: [UInt8]

  package init(of vote: SignedStatement, for header: BlockHeader, encoded: [UInt8]) {
    self.vote = vote
    self.header = header
    self.encoded = encoded
  }

  public var culprit: ReplicaID { vote.signer }
}
