import CWitanZ3
import Witan

extension Script {
  /// Replaces the script's declarations with the definitions of a witness.
  func substituting(_ witness: [UInt8]) throws(ScriptRefusal) -> Script {
    var reader = try ScriptReader(witness)
    return try reader.witness(of: self)
  }
}

extension Model {
  /// Formats the assignment as a witness.
  borrowing func witness(for script: Script) throws(SolverFault) -> [UInt8] {
    var lines: [String] = []
    let values = interpretations
    for declaration in script.declarations {
      let interpretation: Interpretation
      if let value = values[declaration.name] {
        interpretation = value
      } else {
        // The model leaves it open, so any value will do.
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

extension Judge {
  /// Verifies a witness by substituting its definitions and evaluating the assertions, without a
  /// search.
  func satisfaction(
    of script: Script, by witness: [UInt8], _ claim: Claim, in spare: inout SolverContext?
  ) throws(SolverFault) -> Ruling {
    let closed: Script
    do {
      closed = try script.substituting(witness)
    } catch {
      return Ruling(.rejected(.witness(Ruling.clipped("\(error)"))))
    }
    let context = try spare.takeOrMake()
    // Needed only for its resource counter.
    let counter = try Solver(in: context)
    let parameters = Z3_mk_params(context.raw)
    Z3_params_inc_ref(context.raw, parameters)
    defer { Z3_params_dec_ref(context.raw, parameters) }
    Z3_params_set_uint(context.raw, parameters, context.symbol("rlimit"), claim.budget)
    var outcome = Ruling.Outcome.proved
    var index = 0
    try context.forEachAssertion(of: closed.solverText) { (assertion) throws(SolverFault) in
      index += 1
      guard outcome == .proved else { return }
      let value = Z3_simplify_ex(context.raw, assertion, parameters)
      // Read the error code first, because the next call to Z3 resets it.
      let fault = Z3_get_error_code(context.raw)
      if fault == Z3_MEMOUT_FAIL { throw .outOfMemory }
      guard fault == Z3_OK, counter.resources < UInt64(claim.budget) else {
        outcome = .undecided(.overBudget)
        return
      }
      switch Z3_get_bool_value(context.raw, value) {
      case Z3_L_TRUE: break
      case Z3_L_FALSE: outcome = .refuted("the witness breaks assertion \(index)")
      default: outcome = .undecided(.incomplete)
      }
    }
    return Ruling(outcome, resources: counter.resources, size: closed.tokenCount)
  }
}
