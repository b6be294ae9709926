import CZ3
import Witan

extension Script {
  /// Replaces the script's declarations with the definitions of a witness.
  func substituting(_ witness: Script) throws(WitnessFault) -> String {
    var definitions: [String: (command: Script.Command, signature: Script.Declaration)] = [:]
    for command in witness.commands {
      if case .definition(let declaration) = command.kind {
        definitions[declaration.name] = (command, declaration)
      }
    }
    for declaration in declarations {
      guard let (_, signature) = definitions[declaration.name] else {
        throw .missing(declaration.name)
      }
      guard signature.parameters == declaration.parameters, signature.result == declaration.result
      else { throw .otherSort(declaration.name) }
    }
    guard definitions.count == declarations.count else { throw .undeclared }
    // Sorts come first because functions depend on them; the script's own definitions may use both.
    let sorts = commands.filter { $0.kind == .sort || $0.kind == .setLogic }
    let rest = commands.filter {
      switch $0.kind {
      case .definition, .assertion: true
      case .setLogic, .sort, .declaration: false
      }
    }
    return (sorts + witness.commands + rest).map(\.text).joined(separator: "\n")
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
        guard declaration.parameters.isEmpty else {
          throw .failed("it gives no value for \(declaration.name)")
        }
        // The model leaves this constant open, so any value will do.
        let sorts = script.commands.filter { $0.kind == .sort }.map(\.text)
        let name = "(declare-fun \(declaration.spelling) () \(declaration.result))"
        let value = try value(
          of: declaration.spelling, sort: declaration.result, declarations: sorts + [name])
        interpretation = Interpretation(parameters: [], body: value)
      }
      let parameters = zip(interpretation.parameters, declaration.parameters).map {
        "(\($0) \($1))"
      }
      lines.append(
        "(define-fun \(declaration.spelling) (\(parameters.joined(separator: " "))) "
          + "\(declaration.result) \(interpretation.body))")
    }
    return Array(lines.joined(separator: "\n").utf8)
  }
}

/// The reason why a witness is rejected.
enum WitnessFault: Error, Hashable, Sendable, CustomStringConvertible {
  case missing(String)
  case otherSort(String)
  case undeclared

  var description: String {
    switch self {
    case .missing(let name): "it gives no value for \(name)"
    case .otherSort(let name): "its \(name) has another sort than declared"
    case .undeclared: "it defines functions that aren't declared"
    }
  }
}

extension Judge {
  /// Verifies a witness by substituting its definitions and evaluating the assertions, without a
  /// search.
  func satisfaction(
    of script: Script, by witness: [UInt8], _ claim: Claim, in spare: inout SolverContext?
  ) throws(SolverFault) -> Ruling {
    let text: String
    do {
      text = try script.substituting(Script(witness: witness))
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
    try context.forEachAssertion(of: text) { (assertion) throws(SolverFault) in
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
    return Ruling(outcome, resources: counter.resources, size: claim.tokenCount)
  }
}
