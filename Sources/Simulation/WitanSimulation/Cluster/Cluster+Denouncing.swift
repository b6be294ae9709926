import Witan

/// Correct machines collect proof against replicas that vote for blocks with false claims.
extension Cluster {
  /// A machine receives a vote.
  @inline(__always)
  mutating func watchVote(_ message: Message, at index: Int) {
    guard machines[index].falseVoteDetector != nil, let signed = message.signed,
      let proof = machines[index].falseVoteDetector?.record(signed)
    else { return }
    emit(.reports, index, .denounced(proof))
  }

  /// A machine's application rejected a block.
  mutating func denounce(_ block: Block, at index: Int) {
    guard let proofs = machines[index].falseVoteDetector?.refuse(block) else { return }
    for proof in proofs { emit(.reports, index, .denounced(proof)) }
  }
}
