import Witan

/// Proofs about the size of a quorum. They run the same generic code as the replicas, but on
/// symbolic numbers, so they cover the formula that is really used.
enum QuorumProofs {
  /// An unbounded integer in place of a machine word. The rule only subtracts a smaller number and
  /// divides, so nothing can overflow.
  private struct Symbolic: QuorumNumber {
    let term: Term

    init(_ term: Term) { self.term = term }
    init(integerLiteral value: UInt64) { term = .number(Int(clamping: value)) }

    static func - (a: Self, b: Self) -> Self { Self(a.term - b.term) }
    static func / (a: Self, b: Self) -> Self { Self(a.term / b.term) }
  }

  private static let total = Symbolic(.int("W"))
  private static let bound = Quorum.faultBound(of: total)
  private static let threshold = Quorum.threshold(of: total)
  /// Four variables for two quorums A and B: the total voting power of the members that are only in
  /// A, only in B, in both, or in neither. These sums cover any number of members with any voting
  /// powers.
  private static let parts = ["only in quorum A", "only in quorum B", "in both", "in neither"].map(
    Term.int)

  static func all() throws(SolverError) -> [ProtocolProof] {
    [
      try meeting(
        threshold.term, "any two quorums share a correct replica", "all n and all weights", .unsat),
      try ask(
        "the correct replicas form a quorum if the faulty ones have at most f voting power", .unsat,
        [
          ("there is a member", total.term >= 1),
          ("the correct replicas don't form a quorum", total.term - bound.term < threshold.term),
        ]),
      try ask(
        "the fault bound f is less than a third of the voting power",
        .unsat,
        [
          ("there is a member", total.term >= 1),
          ("f is at least a third of the voting power", bound.term * 3 >= total.term),
        ]),
      try ask(
        "a quorum has more than two thirds of the voting power", .unsat,
        [
          ("there is a member", total.term >= 1),
          ("a quorum has at most two thirds", threshold.term * 3 <= total.term * 2),
        ]),
      try meeting(
        bound.term * 2 + 1, "with a weaker rule, 2f + 1, quorums need not share a correct replica",
        "n = 5", .sat,
        [("there are five of weight one", total.term .== 5)]),
    ]
  }

  private static func ask(
    _ statement: String, _ expected: Satisfiability, _ assumptions: [(name: String, term: Term)]
  ) throws(SolverError) -> ProtocolProof {
    try ProtocolProof.ask(
      statement, scope: "all n and all weights", expecting: expected, assumptions)
  }

  /// Asks Z3 whether two sets of members, each with a voting power of at least `quorum`, can
  /// overlap in faulty members only.
  private static func meeting(
    _ quorum: Term, _ statement: String, _ scope: String, _ expected: Satisfiability,
    _ more: [(name: String, term: Term)] = []
  ) throws(SolverError) -> ProtocolProof {
    let assumptions: [(name: String, term: Term)] = [
      ("there is a member", total.term >= 1),
      ("no voting power is negative", Term.all(parts.map { $0 >= 0 })),
      ("each member is in A, in B, in both or in neither", Term.sum(parts) .== total.term),
      ("a set A of members is a quorum", parts[0] + parts[2] >= quorum),
      ("a set B of members is a quorum", parts[1] + parts[2] >= quorum),
      ("the members in both A and B have at most f voting power", parts[2] <= bound.term),
    ]
    return try ProtocolProof.ask(
      statement, scope: scope, expecting: expected, assumptions + more
    ) { (model) throws(SolverError) in
      var lines = [
        "f = \(try model.value(of: bound.term)), a quorum is \(try model.value(of: quorum))"
      ]
      for part in parts {
        let name = part.text.split(separator: "|").joined()
        lines.append("\(name): \(try model.value(of: part))")
      }
      return lines
    }
  }
}
