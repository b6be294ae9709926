import CWitanZ3
import Witan

extension Script {
  /// Returns this script with each declared function replaced by its definition in `witness`, which
  /// is SMT-LIB text made of `define-fun` commands.
  func substituting(_ witness: [UInt8]) throws(ScriptError) -> Script {
    var reader = try ScriptReader(witness)
    return try reader.witness(of: self)
  }
}

extension Model {
  /// Formats this model as a witness: SMT-LIB text with a `define-fun` for each function that the
  /// script declares, under the script's own names.
  borrowing func witness(for script: Script) throws(SolverError) -> [UInt8] {
    var lines: [String] = []
    let values = interpretations
    for declaration in script.declarations {
      let interpretation: Interpretation
      if let value = values[declaration.name] {
        interpretation = value
      } else {
        // Z3's model gives this function no value, because any value satisfies the assertions. A
        // witness must define every function, so ask Z3 for an arbitrary value of the result sort.
        let sorts = script.commands.filter { $0.kind == .sort }.map(\.text)
        let sort = declaration.result.text
        let value = try value(
          of: "open", sort: sort, declarations: sorts + ["(declare-const open \(sort))"])
        interpretation = Interpretation(
          parameters: declaration.parameters.indices.map { "x!\($0)" }, body: value)
      }
      let parameters = zip(interpretation.parameters, declaration.parameters).map {
        "(\($0) \($1.text))"
      }
      lines.append(
        "(define-fun \(declaration.name) (\(parameters.joined(separator: " "))) "
          + "\(declaration.result.text) \(interpretation.body))")
    }
    return Array(script.spelling(lines.joined(separator: "\n")).utf8)
  }
}

extension Z3Solver {
  /// Verifies a witness by substituting its definitions and evaluating the assertions, without a
  /// search.
  func satisfaction(
    of script: Script, by witness: [UInt8], _ claim: Claim, in spare: inout SolverContext?
  ) throws(SolverError) -> Ruling {
    let closed: Script
    do {
      closed = try script.substituting(witness)
    } catch {
      return Ruling(.rejected(.witness(Ruling.clipped("\(error)"))))
    }
    let context = try spare.takeOrMake()
    // This solver never searches. It is created only to read the context's resource counter, which
    // measures the work against the claim's budget.
    let counter = try Solver(in: context)
    let parameters = Z3_mk_params(context.raw)
    Z3_params_inc_ref(context.raw, parameters)
    defer { Z3_params_dec_ref(context.raw, parameters) }
    Z3_params_set_uint(context.raw, parameters, context.symbol("rlimit"), claim.budget)
    var outcome = Ruling.Outcome.proved
    var index = 0
    try context.forEachAssertion(of: closed.solverText) { (assertion) throws(SolverError) in
      index += 1
      guard outcome == .proved else { return }
      let value = Z3_simplify_ex(context.raw, assertion, parameters)
      // Read the error code first, because the next call to Z3 resets it.
      let error = Z3_get_error_code(context.raw)
      if error == Z3_MEMOUT_FAIL { throw .outOfMemory }
      guard error == Z3_OK, counter.resources < UInt64(claim.budget) else {
        outcome = .undecided(.overBudget)
        return
      }
      switch Z3_get_bool_value(context.raw, value) {
      case Z3_L_TRUE: break
      case Z3_L_FALSE: outcome = .refuted("the witness breaks assertion \(index)")
      default: outcome = .undecided(.incomplete)
      }
    }
    // The claim's own witness refutes it, so its counterexample is empty.
    let counterexample: [UInt8]? = if case .refuted = outcome { claim.checked([]) } else { nil }
    return Ruling(
      outcome, resources: counter.resources, size: closed.tokenCount, counterexample: counterexample
    )
  }
}
