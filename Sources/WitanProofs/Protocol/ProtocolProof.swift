/// A property of the protocol that was checked by the solver.
public struct ProtocolProof: Hashable, Sendable {
  /// The property in words.
  public let statement: String
  /// The sizes and weights for which it was checked.
  public let scope: String
  /// The expected result: `unsat` for a proof, `sat` for an example.
  public let expected: Satisfiability
  /// The solver's result.
  public let found: Satisfiability
  /// The assumptions of the proof, or the steps of the example.
  public let details: [String]
  /// The work, in units of Z3's resource counter.
  public let resources: UInt64

  public var isProved: Bool { found == expected }

  /// Checks all properties.
  public static func all() throws(SolverFault) -> [ProtocolProof] {
    var proofs = try QuorumProofs.all()
    proofs.append(try ViewChangeModel(keepsCertificateRule: true).agreement())
    proofs.append(try ViewChangeModel(keepsCertificateRule: false).agreement())
    return proofs
  }

  /// Checks whether named assumptions are consistent.
  static func ask(
    _ statement: String, scope: String, expecting expected: Satisfiability,
    _ assumptions: [(name: String, term: Term)],
    example: (borrowing Model) throws(SolverFault) -> [String] = { _ throws(SolverFault) in [] }
  ) throws(SolverFault) -> ProtocolProof {
    let solver = try Solver(in: SolverContext(), budget: 50_000_000)
    for (name, term) in assumptions { try solver.add(term, named: name) }
    let found = try solver.check()
    var details = found == .sat ? try example(solver.model()) : []
    if found == .unsat {
      details =
        try ["Z3 found that the following is impossible:"] + solver.unsatCore().map { "- \($0)" }
    }
    return ProtocolProof(
      statement: statement, scope: scope, expected: expected, found: found, details: details,
      resources: solver.resources)
  }
}
