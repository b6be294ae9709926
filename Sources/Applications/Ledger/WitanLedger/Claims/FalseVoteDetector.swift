import Witan
import WitanProofs

/// Detects votes for blocks that this replica refused, whether the vote or the refusal comes first.
///
/// The consensus core drops a view's votes when the view ends, and refusing a block ends the view.
/// The core therefore can't match votes with refused blocks itself. Instead, the host records
/// recent votes and refusals here, and gets evidence against the voters in return.
public struct FalseVoteDetector: Sendable {
  /// The number of votes and refused blocks to keep; the oldest are dropped first.
  static let limits = (votes: 4_096, blocks: 16)

  private struct RefusedBlock: Sendable {
    let block: BlockExcerpt
    var counterexample: FalseVote.Counterexample?

    /// Builds evidence from a vote for this refused block. Returns nil if the vote is for another
    /// block.
    func evidence(against vote: SignedStatement) -> FalseVote? {
      guard vote.statement.digest == block.header.digest else { return nil }
      return FalseVote(vote: vote, block: block, counterexample: counterexample)
    }
  }

  private var votes: [SignedStatement] = []
  private var oldest = 0
  private var refused: [RefusedBlock] = []

  public init() {}

  /// Records a verified statement, and returns evidence if it is a vote for a refused block.
  public mutating func record(_ statement: SignedStatement) -> FalseVote? {
    guard FalseVote.vouches(statement.statement.kind) else { return nil }
    if let evidence = refused.compactMap({ $0.evidence(against: statement) }).first {
      return evidence
    }
    if votes.count < Self.limits.votes {
      votes.append(statement)
    } else {
      votes[oldest] = statement
      oldest = (oldest + 1) % Self.limits.votes
    }
    return nil
  }

  /// Records a refused block, and returns evidence against all replicas that voted for it. Returns
  /// nothing unless the fault can be shown without a solver.
  public mutating func refuse(
    _ block: Block, _ examiner: BlockExaminer, asking solver: some ClaimSolver
  ) -> [FalseVote] {
    guard !refused.contains(where: { $0.block.header.digest == block.digest }),
      let found = Self.findFalseVote(in: block, examiner, asking: solver)
    else { return [] }
    if refused.count >= Self.limits.blocks { refused.removeFirst() }
    refused.append(found)
    return votes.compactMap(found.evidence)
  }

  private static func findFalseVote(
    in block: Block, _ examiner: BlockExaminer, asking solver: some ClaimSolver
  ) -> RefusedBlock? {
    if let (_, indexes) = examiner.findFormalError(in: block.requests) {
      return RefusedBlock(block: BlockExcerpt(block, at: indexes))
    }
    if let index = examiner.firstUnendorsed(of: block.requests, among: block.endorsements) {
      return RefusedBlock(block: BlockExcerpt(block, at: [index]))
    }
    for (index, request) in block.requests.enumerated() {
      let claims = ((try? examiner.claims(of: [request])) ?? []).map(\.claim)
      for (claim, ruling) in zip(claims, solver.rulings(on: claims)) {
        guard let values = ruling.counterexample else { continue }
        return RefusedBlock(
          block: BlockExcerpt(block, at: [index]), counterexample: .init(to: claim, values: values))
      }
    }
    return nil
  }
}
