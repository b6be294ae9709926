import CWitanZ3

/// The result of a check.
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
  ) throws(SolverFault) {
    let solver = try strategy.makeSolver(in: context)
    do throws(SolverFault) { try Self.configure(solver, strategy, budget, in: context) } catch {
      Z3_solver_dec_ref(context.raw, solver)
      throw error
    }
    raw = solver
    self.context = context
    self.budget = budget
  }

  private static func configure(
    _ solver: Z3_solver, _ strategy: SolverStrategy, _ budget: UInt32?, in context: SolverContext
  ) throws(SolverFault) {
    let parameters = Z3_mk_params(context.raw)
    Z3_params_inc_ref(context.raw, parameters)
    defer { Z3_params_dec_ref(context.raw, parameters) }
    for (name, value) in strategy.parameters(budget: budget) {
      Z3_params_set_uint(context.raw, parameters, context.symbol(name), value)
    }
    // An interrupt must end the process. By default Z3 handles it by ending the check with
    // `unknown`.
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

  /// Changes the order of the search. Rulings on claims always use the seed 0.
  func use(seed: UInt32) {
    let parameters = Z3_mk_params(context.raw)
    Z3_params_inc_ref(context.raw, parameters)
    defer { Z3_params_dec_ref(context.raw, parameters) }
    Z3_params_set_uint(context.raw, parameters, context.symbol("random_seed"), seed)
    Z3_solver_set_params(context.raw, raw, parameters)
  }

  /// Adds all assertions of a script.
  public func add(_ script: Script) throws(SolverFault) {
    do throws(SolverFault) { try add(text: script.solverText) } catch {
      throw script.placing(error)
    }
  }

  public func add(_ term: Term) throws(SolverFault) {
    try add(text: Self.text(of: term))
  }

  /// Adds an assertion with a name that ``unsatCore()`` reports.
  public func add(_ term: Term, named name: String) throws(SolverFault) {
    let tracker = Z3_mk_const(context.raw, context.symbol(name), Z3_mk_bool_sort(context.raw))
    try context.check()
    let text = Self.text(of: term)
    try context.forEachAssertion(of: text, isSearched: true) { (assertion) throws(SolverFault) in
      Z3_solver_assert_and_track(context.raw, raw, assertion, tracker)
      try context.check()
    }
  }

  func add(text: String) throws(SolverFault) {
    try context.forEachAssertion(of: text, isSearched: true) { (assertion) throws(SolverFault) in
      Z3_solver_assert(context.raw, raw, assertion)
      try context.check()
    }
  }

  private static func text(of term: Term) -> String {
    (term.declarations + ["(assert \(term.text))"]).joined(separator: "\n")
  }

  /// Checks whether the assertions are satisfiable.
  public func check() throws(SolverFault) -> Satisfiability {
    let before = resources
    let answer = Z3_solver_check(context.raw, raw)
    try context.check()
    switch answer {
    case Z3_L_TRUE: return .sat
    case Z3_L_FALSE: return .unsat
    default:
      // Out of memory isn't reported as an error, only in the reason's text.
      let reason = Z3_solver_get_reason_unknown(context.raw, raw).map { String(cString: $0) } ?? ""
      if reason.contains("memory") || reason.contains("memout") { throw .outOfMemory }
      // The reason isn't reliable for an exceeded budget, but the counter is.
      if let budget, resources - before >= UInt64(budget) { return .overBudget }
      return .unknown
    }
  }

  /// The satisfying assignment. Call it after a check that returned `sat`.
  public func model() throws(SolverFault) -> Model {
    let model = Z3_solver_get_model(context.raw, raw)
    try context.check()
    guard let model else { throw .failed("it gives no model") }
    return Model(model, in: context)
  }

  /// The names of contradicting assertions, sorted. Call it after a check that returned `unsat`.
  public func unsatCore() throws(SolverFault) -> [String] {
    let core = Z3_solver_get_unsat_core(context.raw, raw)
    try context.check()
    Z3_ast_vector_inc_ref(context.raw, core)
    defer { Z3_ast_vector_dec_ref(context.raw, core) }
    return (0..<Z3_ast_vector_size(context.raw, core)).compactMap { index in
      let tracker = Z3_to_app(context.raw, Z3_ast_vector_get(context.raw, core, index))
      return Z3_get_app_decl(context.raw, tracker).map(context.name)
    }.sorted()
  }

  /// The context's resource counter.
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
