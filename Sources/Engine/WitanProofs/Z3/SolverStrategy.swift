import CWitanZ3

/// The way in which Z3 solves a problem. Each strategy is limited only by Z3's count of steps, and
/// doesn't depend on time.
///
/// Z3's default strategy isn't used, because for several logics it switches between engines by
/// wall-clock time. Apart from that, each version of Z3 keeps its default settings, which its
/// makers test, unless a setting is known to be faulty. A fault is assumed to be present in all
/// versions before the first one that was tested and found free of it.
public enum SolverStrategy: Hashable, Sendable {
  /// The general solver for combined theories.
  case general
  /// The general solver with Z3's older arithmetic solver, for products of variables. On those, the
  /// newer arithmetic solver exceeds its limit of steps in all tested versions.
  case polynomials
  /// The general solver without model-based quantifier instantiation (MBQI). In scripts with
  /// arrays, Z3 4.8.12 reports false contradictions when MBQI finds no model.
  case patterns
  /// Bit-blasting for pure bit-vector problems.
  case bits

  init(for script: Script) {
    let hasArrays = { script.commands.contains { $0.text.contains("Array") } }
    if script.hasQuantifiers, SolverVersion.loaded < .debian13, hasArrays() {
      self = .patterns
    } else if !script.isLinear {
      self = .polynomials
    } else {
      let isPure =
        !script.hasQuantifiers && script.usedSorts == ["Bool", "BitVec"]
        && script.declarations.allSatisfy(\.parameters.isEmpty)
      self = isPure ? .bits : .general
    }
  }

  /// The tactics that reduce bit vectors to SAT.
  private static let bitSteps = [
    "simplify", "propagate-values", "solve-eqs", "elim-uncnstr", "simplify", "max-bv-sharing",
    "bit-blast", "simplify", "sat",
  ]

  func makeSolver(in context: SolverContext) throws(SolverError) -> Z3_solver {
    let solver: Z3_solver?
    switch self {
    case .general, .polynomials, .patterns: solver = Z3_mk_simple_solver(context.raw)
    case .bits: solver = try Self.pipeline(Self.bitSteps, in: context)
    }
    try context.check()
    guard let solver else { throw .failed("it gives no solver") }
    Z3_solver_inc_ref(context.raw, solver)
    return solver
  }

  private static func pipeline(
    _ steps: [String], in context: SolverContext
  ) throws(SolverError) -> Z3_solver? {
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

  /// The options to turn off: Z3 enables them by default, but the loaded version may prove false
  /// claims with them.
  var pitfalls: [String] {
    let version = SolverVersion.loaded
    // With `context_solve`, Z3 4.8.12 replaces a bit-vector variable everywhere by a value that the
    // variable has in only one case of the formula.
    guard self != .bits else { return version < .debian13 ? ["context_solve"] : [] }
    var names = self == .patterns ? ["mbqi"] : []
    // With `refine_inj_axioms`, Z3 4.8.12 and 4.13.3 treat a function as injective although that is
    // asserted only for some arguments.
    if version < .newest { names.append("refine_inj_axioms") }
    // In Z3 4.13.3, the Gröbner step of the older arithmetic solver derives wrong equations from
    // polynomials with coefficients of over 1,000 bits. Z3's default settings don't use that code,
    // so the step is turned off in all versions after 4.8.12 rather than trusted to be fixed.
    if hasOlderArithmetic, version > .debian12 { names.append("arith.nl.grobner") }
    return names
  }

  /// Whether to select Z3's older arithmetic solver. It is used for products of variables, and for
  /// all arithmetic before Z3 4.13.3, because the newer solver of Z3 4.8.12 loses polynomials and
  /// reports false contradictions.
  private var hasOlderArithmetic: Bool {
    self == .polynomials || self != .bits && SolverVersion.loaded < .debian13
  }

  /// The numeric settings for Z3: a fixed random seed, so that results are reproducible, the limit
  /// of steps, and the choice of arithmetic solver.
  func parameters(budget: UInt32?) -> [(name: String, value: UInt32)] {
    var parameters: [(name: String, value: UInt32)] = [("random_seed", 0)]
    if let budget { parameters.append(("rlimit", budget)) }
    if hasOlderArithmetic { parameters.append(("arith.solver", 2)) }
    return parameters
  }
}
