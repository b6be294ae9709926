import CWitanZ3

/// The solver's answer to the question whether its assertions can all hold.
public enum Satisfiability: Hashable, Sendable {
  /// An assignment satisfies all assertions: see ``Solver/model()``.
  case sat
  /// The assertions contradict each other: see ``Solver/unsatCore()``.
  case unsat
  /// The budget was used up.
  case overBudget
  /// The solver gave up, because the theory is undecidable or its procedure is incomplete.
  case unknown
}

/// An incremental solver.
public struct Solver: ~Copyable {
  let context: SolverContext
  let raw: Z3_solver
  private let budget: UInt32?

  /// Creates a solver. The budget limits each check, in units of Z3's resource counter.
  public init(
    in context: SolverContext, strategy: SolverStrategy = .general, budget: UInt32? = nil
  ) throws(SolverError) {
    let solver = try strategy.makeSolver(in: context)
    do throws(SolverError) { try Self.configure(solver, strategy, budget, in: context) } catch {
      Z3_solver_dec_ref(context.raw, solver)
      throw error
    }
    raw = solver
    self.context = context
    self.budget = budget
  }

  private static func configure(
    _ solver: Z3_solver, _ strategy: SolverStrategy, _ budget: UInt32?, in context: SolverContext
  ) throws(SolverError) {
    let parameters = Z3_mk_params(context.raw)
    Z3_params_inc_ref(context.raw, parameters)
    defer { Z3_params_dec_ref(context.raw, parameters) }
    for (name, value) in strategy.parameters(budget: budget) {
      Z3_params_set_uint(context.raw, parameters, context.symbol(name), value)
    }
    // Turn off the options with which Z3 may prove false claims, and also `ctrl_c`. With that
    // option Z3 catches an interrupt signal and merely ends the check with `unknown`, but an
    // interrupt must end the process.
    for name in strategy.pitfalls + ["ctrl_c"] {
      Z3_params_set_bool(context.raw, parameters, context.symbol(name), false)
    }
    if strategy == .bits {
      Z3_params_set_bool(context.raw, parameters, context.symbol("blast_distinct"), true)
    }
    Z3_solver_set_params(context.raw, solver, parameters)
    try context.check()
  }

  deinit { Z3_solver_dec_ref(context.raw, raw) }

  /// Sets Z3's random seed, which changes the order of its search. Claims are always checked with
  /// the seed 0, so that their rulings are reproducible.
  func use(seed: UInt32) {
    let parameters = Z3_mk_params(context.raw)
    Z3_params_inc_ref(context.raw, parameters)
    defer { Z3_params_dec_ref(context.raw, parameters) }
    Z3_params_set_uint(context.raw, parameters, context.symbol("random_seed"), seed)
    Z3_solver_set_params(context.raw, raw, parameters)
  }

  /// Adds all assertions of a script.
  public func add(_ script: Script) throws(SolverError) {
    do throws(SolverError) { try add(text: script.solverText) } catch {
      throw script.placing(error)
    }
  }

  public func add(_ term: Term) throws(SolverError) {
    try add(text: Self.text(of: term))
  }

  /// Adds an assertion with a name that ``unsatCore()`` reports.
  public func add(_ term: Term, named name: String) throws(SolverError) {
    let tracker = Z3_mk_const(context.raw, context.symbol(name), Z3_mk_bool_sort(context.raw))
    try context.check()
    let text = Self.text(of: term)
    try context.forEachAssertion(of: text, isSearched: true) { (assertion) throws(SolverError) in
      Z3_solver_assert_and_track(context.raw, raw, assertion, tracker)
      try context.check()
    }
  }

  func add(text: String) throws(SolverError) {
    try context.forEachAssertion(of: text, isSearched: true) { (assertion) throws(SolverError) in
      Z3_solver_assert(context.raw, raw, assertion)
      try context.check()
    }
  }

  private static func text(of term: Term) -> String {
    (term.declarations + ["(assert \(term.text))"]).joined(separator: "\n")
  }

  /// Checks whether the assertions are satisfiable.
  public func check() throws(SolverError) -> Satisfiability {
    let before = resources
    let answer = Z3_solver_check(context.raw, raw)
    try context.check()
    switch answer {
    case Z3_L_TRUE: return .sat
    case Z3_L_FALSE: return .unsat
    default:
      // Z3 doesn't report running out of memory during a search as an error. It answers `unknown`,
      // and mentions the memory only in the text of its reason.
      let reason = Z3_solver_get_reason_unknown(context.raw, raw).map { String(cString: $0) } ?? ""
      if reason.contains("memory") || reason.contains("memout") { throw .outOfMemory }
      // Z3's reason doesn't reliably say that the budget ran out, so read the resource counter.
      if let budget, resources - before >= UInt64(budget) { return .overBudget }
      return .unknown
    }
  }

  /// The satisfying assignment. Call it after a check that returned `sat`.
  public func model() throws(SolverError) -> Model {
    let model = Z3_solver_get_model(context.raw, raw)
    try context.check()
    guard let model else { throw .failed("it gives no model") }
    return Model(model, in: context)
  }

  /// The names of contradicting assertions, sorted. Call it after a check that returned `unsat`.
  public func unsatCore() throws(SolverError) -> [String] {
    let core = Z3_solver_get_unsat_core(context.raw, raw)
    try context.check()
    Z3_ast_vector_inc_ref(context.raw, core)
    defer { Z3_ast_vector_dec_ref(context.raw, core) }
    return (0..<Z3_ast_vector_size(context.raw, core)).compactMap { index in
      let tracker = Z3_to_app(context.raw, Z3_ast_vector_get(context.raw, core, index))
      return Z3_get_app_decl(context.raw, tracker).map(context.name)
    }.sorted()
  }

  /// The work that Z3 has done in this solver's context so far, in the steps in which budgets are
  /// given. Z3 calls it the `rlimit count`.
  public var resources: UInt64 {
    let statistics = Z3_solver_get_statistics(context.raw, raw)
    Z3_stats_inc_ref(context.raw, statistics)
    defer { Z3_stats_dec_ref(context.raw, statistics) }
    for index in 0..<Z3_stats_size(context.raw, statistics)
    where Z3_stats_is_uint(context.raw, statistics, index) {
      if let name = Z3_stats_get_key(context.raw, statistics, index),
        String(cString: name) == "rlimit count"
      {
        return UInt64(Z3_stats_get_uint_value(context.raw, statistics, index))
      }
    }
    return 0
  }
}
