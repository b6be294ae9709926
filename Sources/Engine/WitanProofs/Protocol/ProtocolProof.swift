import WitanSpecification

/// A property of the protocol that was checked by the solver.
package struct ProtocolProof: Hashable, Sendable {
  /// The property in words.
  package let statement: String
  /// The networks that the check covers, in words: their numbers of members and voting powers.
  package let scope: String
  /// The expected result: `unsat` for a proof, `sat` for an example.
  package let expected: Satisfiability
  /// The solver's result.
  package let found: Satisfiability
  /// The assumptions of the proof, or the steps of the example.
  package let details: [String]
  /// The work, in units of Z3's resource counter.
  package let resources: UInt64

  package var isProved: Bool { found == expected }

  /// Runs all checks: it proves the quorum rule and the specification's theorems, and finds for
  /// each action of the specification a state in which that action can happen.
  package static func all() throws(SolverError) -> [ProtocolProof] {
    try QuorumProofs.all() + [safety(), possibility(of: Action.allCases)]
  }

  /// Proves the specification's theorems, and stops at the first counterexample. If `rule` names a
  /// rule, the protocol is checked without it, so that the counterexample shows what the rule is
  /// for.
  package static func safety(without rule: String? = nil) throws(SolverError) -> ProtocolProof {
    let obligations = Obligation.all(without: rule)
    let isChanged: (Obligation) -> Bool = { $0.action?.rules.contains { $0.name == rule } ?? false }
    var found = Satisfiability.unsat
    var details = [String]()
    var resources = UInt64(0)
    for obligation in obligations.filter(isChanged) + obligations.filter({ !isChanged($0) }) {
      // With quantifiers, Z3's search either ends quickly or doesn't end, depending on its version
      // and random seed. So try several seeds with a small budget each, instead of one long search.
      var answer = Satisfiability.unknown
      for seed in 0..<UInt32(6) where answer != .unsat && answer != .sat {
        answer = try solve(obligation.script, budget: 1_000_000, seed: seed, &resources).answer
      }
      guard answer != .unsat else { continue }
      let (small, solution) = try solve(obligation.smallScript, budget: 50_000_000, &resources)
      found = small == .sat ? .sat : .unknown
      details +=
        small == .sat
        ? obligation.describe(solution) : ["Z3 can neither prove nor refute \(obligation.name)."]
      if found == .sat { break }
    }
    if found == .unsat {
      details =
        ["All \(obligations.count) obligations hold under these assumptions:"]
        + Obligation.assumed.map { "- \($0)" }
    }
    return ProtocolProof(
      statement:
        "each height has one decided block and one certified state; no correct member signs conflicting "
        + "statements or votes beyond its epoch; a fast read sees each acknowledged write",
      scope: rule.map { "without \($0)" }
        ?? "any members, weights, views, heights, epochs, crashes and lost journals",
      expected: .unsat, found: found, details: details, resources: resources)
  }

  static func possibility(of actions: [Action]) throws(SolverError) -> ProtocolProof {
    var details = [String]()
    var resources = UInt64(0)
    for action in actions
    where try solve(Obligation.enabling(action).smallScript, budget: 50_000_000, &resources).answer
      != .sat
    {
      details.append("No state was found in which \(action.name) can happen.")
    }
    return ProtocolProof(
      statement: "each of the \(actions.count) actions can happen",
      scope: "in a small state that satisfies all invariants",
      expected: .sat, found: details.isEmpty ? .sat : .unknown, details: details,
      resources: resources)
  }

  private static func solve(
    _ script: String, budget: UInt32, seed: UInt32 = 0, _ resources: inout UInt64
  ) throws(SolverError) -> (answer: Satisfiability, solution: [(name: String, value: String)]) {
    let solver = try Solver(in: SolverContext(), budget: budget)
    if seed > 0 { solver.use(seed: seed) }
    try solver.add(text: script)
    let answer = try solver.check()
    resources += solver.resources
    return (answer, answer == .sat ? try solver.model().constants : [])
  }

  /// Asks Z3 whether the named assumptions can all hold. The result's details list the assumptions
  /// that contradict each other, or else the lines that `example` makes from Z3's model.
  static func ask(
    _ statement: String, scope: String, expecting expected: Satisfiability,
    _ assumptions: [(name: String, term: Term)],
    example: (borrowing Model) throws(SolverError) -> [String] = { _ throws(SolverError) in [] }
  ) throws(SolverError) -> ProtocolProof {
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
