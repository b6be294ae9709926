/// The reason why a proof isn't accepted.
public enum Unproved: Error, Hashable, Sendable, CustomStringConvertible {
  case noProof
  /// The client has no function for checking proofs.
  case noCheck
  case malformed(Malformed)
  /// A page that the answer depends on is missing, or the query has no provable answer.
  case incomplete
  /// The certified state gives another answer.
  case otherAnswer

  public var description: String {
    switch self {
    case .noProof: "there is no proof"
    case .noCheck: "this client can't check proofs; give it the application's check"
    case .malformed(let fault): "the proof can't be read: \(fault)"
    case .incomplete: "the proof doesn't contain the part of the state that is asked for"
    case .otherAnswer: "the certified state gives another answer"
    }
  }
}
