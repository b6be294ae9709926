import Witan

/// A block executed by a quorum of correct members.
public struct DecidedBlock: Sendable {
  public let block: Block
  public var sequence: SequenceNumber { block.header.height }
  public var digest: Digest { block.digest }
  public var proposer: ReplicaID { block.header.proposer }
  /// The view in which it was decided.
  public let view: View
  /// The time at which a quorum had executed it.
  public let time: Micros
  /// The time since its proposal.
  public let finality: Micros
  /// The number of requests that ran.
  public let requests: Int
  /// The members that committed to it, by the first certificate of a correct machine.
  public let voters: [ReplicaID]
}
