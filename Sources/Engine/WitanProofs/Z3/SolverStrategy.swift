import CWitanZ3

/// A decision procedure that is bounded by the resource counter alone.
///
/// Z3's default strategy isn't used, because for several logics it switches between engines by
/// wall-clock time. Its newer arithmetic isn't used either: its engine for polynomials ignores the
/// resource counter, and in Z3 4.8.12 it loses polynomials and reports false contradictions.
public enum SolverStrategy: Hashable, Sendable {
  /// The general solver for combined theories.
  case general
  /// The general solver without model-based quantifier instantiation. With arrays, Z3 4.8.12
  /// reports false contradictions if that finds no model.
  case patterns
  /// Bit-blasting for pure bit-vector problems.
  case bits

  init(for script: Script) {
    if script.hasQuantifiers {
      self = script.commands.contains { $0.text.contains("Array") } ? .patterns : .general
    } else {
      let isPure =
        script.usedSorts == ["Bool", "BitVec"]
        && script.declarations.allSatisfy(\.parameters.isEmpty)
      self = isPure ? .bits : .general
    }
  }

  /// The tactics that reduce bit vectors to SAT.
  private static let bitSteps = [
    "simplify", "propagate-values", "solve-eqs", "elim-uncnstr", "simplify", "max-bv-sharing",
    "bit-blast", "simplify", "sat",
  ]

  func makeSolver(in context: SolverContext) throws(SolverFault) -> Z3_solver {
    let solver: Z3_solver?
    switch self {
    case .general, .patterns: solver = Z3_mk_simple_solver(context.raw)
    case .bits: solver = try Self.pipeline(Self.bitSteps, in: context)
    }
    try context.check()
    guard let solver else { throw .failed("it gives no solver") }
    Z3_solver_inc_ref(context.raw, solver)
    return solver
  }

  private static func pipeline(
    _ steps: [String], in context: SolverContext
  ) throws(SolverFault) -> Z3_solver? {
    var whole: Z3_tactic?
    for step in steps {
      let next = Z3_mk_tactic(context.raw, step)
      try context.check()
      Z3_tactic_inc_ref(context.raw, next)
      guard let before = whole else {
        whole = next
        continue
      }
      whole = Z3_tactic_and_then(context.raw, before, next)
      Z3_tactic_inc_ref(context.raw, whole)
      Z3_tactic_dec_ref(context.raw, before)
      Z3_tactic_dec_ref(context.raw, next)
    }
    defer { if let whole { Z3_tactic_dec_ref(context.raw, whole) } }
    return Z3_mk_solver_from_tactic(context.raw, whole)
  }

  /// Options that are on by default, and with which some version of Z3 proves false claims.
  var pitfalls: [String] {
    // Z3 4.8.12 treats a function as injective although that is asserted only for some arguments.
    var general = ["refine_inj_axioms"]
    // Z3 4.13.3 derives wrong equations from polynomials with coefficients of over 1,000 bits.
    // Z3 4.8.12 doesn't, and proves more claims about products with this step.
    if SolverSelfTest.version != "4.8.12" { general.append("arith.nl.grobner") }
    return switch self {
    case .general: general
    case .patterns: general + ["mbqi"]
    // Z3 4.8.12 replaces a word everywhere by a value that it has in one case only.
    case .bits: ["context_solve"]
    }
  }

  /// All settings that could otherwise differ between runs or users.
  func parameters(budget: UInt32?) -> [(name: String, value: UInt32)] {
    var parameters: [(name: String, value: UInt32)] = []
    if let budget { parameters.append(("rlimit", budget)) }
    switch self {
    // Solver 2 is the arithmetic that respects the resource counter.
    case .general, .patterns: parameters += [("arith.solver", 2), ("random_seed", 0)]
    case .bits: parameters += [("random_seed", 0)]
    }
    return parameters
  }
}
