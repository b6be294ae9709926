/// The reason why a Merkle proof isn't accepted.
public enum MerkleProofError: Error, Hashable, Sendable, CustomStringConvertible {
  case noProof
  case malformed(FormatError)
  /// A page that the answer depends on is missing, or the query has no provable answer.
  case incomplete
  /// The certified state gives another answer.
  case otherAnswer

  public var description: String {
    switch self {
    case .noProof: "there is no proof"
    case .malformed(let error): "the proof can't be read: \(error)"
    case .incomplete: "the proof doesn't contain the part of the state that is asked for"
    case .otherAnswer: "the certified state gives another answer"
    }
  }
}
