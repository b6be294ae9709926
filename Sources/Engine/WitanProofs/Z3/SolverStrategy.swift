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

  /// Options that are on by default and unsound in Z3 4.8.12.
  var pitfalls: [String] {
    switch self {
    // Treats a function as injective although that is asserted only for some arguments.
    case .general: ["refine_inj_axioms"]
    case .patterns: ["refine_inj_axioms", "mbqi"]
    // Replaces a word everywhere by a value that it has in one case only.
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
