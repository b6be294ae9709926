import CWitanZ3

/// A decision procedure that is bounded by the resource counter alone.
///
/// Z3's default strategy isn't used, because for several logics it switches between engines by
/// wall-clock time. Otherwise a version keeps its defaults, which its makers test, unless they are
/// known to fail. A fault is assumed to last until the first tested version without it.
public enum SolverStrategy: Hashable, Sendable {
  /// The general solver for combined theories.
  case general
  /// The general solver with Z3's older arithmetic. For products of variables, the newer one
  /// overruns the resource counter in all tested versions.
  case polynomials
  /// The general solver without model-based quantifier instantiation. With arrays, Z3 4.8.12
  /// reports false contradictions if that finds no model.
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

  func makeSolver(in context: SolverContext) throws(SolverFault) -> Z3_solver {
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

  /// Options that are on by default, and with which this version of Z3 may prove false claims.
  var pitfalls: [String] {
    let version = SolverVersion.loaded
    // Z3 4.8.12 replaces a word everywhere by a value that it has in one case only.
    guard self != .bits else { return version < .debian13 ? ["context_solve"] : [] }
    var names = self == .patterns ? ["mbqi"] : []
    // Z3 4.8.12 and 4.13.3 treat a function as injective although that is asserted only for some
    // arguments.
    if version < .newest { names.append("refine_inj_axioms") }
    // In Z3 4.13.3, the older arithmetic derives wrong equations from polynomials with coefficients
    // of over 1,000 bits. No default uses that code, so later versions aren't trusted with it.
    if hasOlderArithmetic, version > .debian12 { names.append("arith.nl.grobner") }
    return names
  }

  /// In Z3 4.8.12, the newer arithmetic loses polynomials and reports false contradictions.
  private var hasOlderArithmetic: Bool {
    self == .polynomials || self != .bits && SolverVersion.loaded < .debian13
  }

  /// All settings that could otherwise differ between calls or users.
  func parameters(budget: UInt32?) -> [(name: String, value: UInt32)] {
    var parameters: [(name: String, value: UInt32)] = [("random_seed", 0)]
    if let budget { parameters.append(("rlimit", budget)) }
    if hasOlderArithmetic { parameters.append(("arith.solver", 2)) }
    return parameters
  }
}
