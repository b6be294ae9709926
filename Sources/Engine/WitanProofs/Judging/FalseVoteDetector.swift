import Witan

/// Detects votes for blocks that this replica refused, whether the vote or the refusal comes first.
///
/// The consensus core drops a view's votes when the view ends, and a refusal ends the view. The
/// host therefore records recent votes here and receives the evidence.
public struct FalseVoteDetector: Sendable {
  /// The number of votes and refused blocks to keep; the oldest are dropped first.
  public struct Memory: Hashable, Sendable {
    public var votes = 4_096
    public var blocks = 16

    public init() {}
  }

  private let memory: Memory
  private var votes: [SignedStatement] = []
  private var oldest = 0
  private var refused: [BlockExcerpt] = []

  public init(_ memory: Memory = Memory()) { self.memory = memory }

  /// Records a verified statement, and returns evidence if it is a vote for a refused block.
  public mutating func record(_ statement: SignedStatement) -> FalseVote? {
    guard FalseVote.vouches(statement.statement.kind) else { return nil }
    let block = refused.first { $0.header.digest == statement.statement.digest }
    if let block { return FalseVote(vote: statement, block: block) }
    if votes.count < memory.votes {
      votes.append(statement)
    } else {
      votes[oldest] = statement
      oldest = (oldest + 1) % memory.votes
    }
    return nil
  }

  /// Records a refused block, and returns evidence against all replicas that voted for it. Returns
  /// nothing if the block's claims aren't the reason, or if other replicas may judge differently.
  public mutating func refuse(_ block: Block, _ examiner: BlockExaminer) -> [FalseVote] {
    guard !refused.contains(where: { $0.header.digest == block.digest }),
      let (fault, indexes) = examiner.findFault(in: block.requests), fault.isReproducible
    else { return [] }
    let excerpt = BlockExcerpt(block, at: indexes)
    if refused.count >= memory.blocks { refused.removeFirst() }
    refused.append(excerpt)
    return votes.filter { $0.statement.digest == block.digest }
      .map { FalseVote(vote: $0, block: excerpt) }
  }
}
