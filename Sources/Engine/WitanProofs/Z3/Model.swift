import CWitanZ3

/// An assignment that satisfies a solver's assertions.
public struct Model: ~Copyable {
  private let context: SolverContext
  private let raw: Z3_model

  /// Wraps a Z3 model, and holds a reference to it until this value is destroyed.
  init(_ raw: Z3_model, in context: SolverContext) {
    self.context = context
    self.raw = raw
    Z3_model_inc_ref(context.raw, raw)
  }

  deinit { Z3_model_dec_ref(context.raw, raw) }

  /// The value of a term in this model, as SMT-LIB text. Constants that the model doesn't assign
  /// get arbitrary values.
  public func value(of term: Term) throws(SolverError) -> String {
    try value(of: term.text, sort: "\(term.sort)", declarations: term.declarations)
  }

  /// Evaluates the SMT-LIB expression `text`, which has the given sort, in this model.
  /// `declarations` are the commands that declare the names in it.
  func value(
    of text: String, sort: String, declarations: [String]
  ) throws(SolverError) -> String {
    // Z3 parses only assertions, so wrap the expression in an equation and extract it again.
    let question = "(declare-fun |witan value| () \(sort))"
    let equation = "(assert (= |witan value| \(text)))"
    var answer: String?
    let script = (declarations + [question, equation]).joined(separator: "\n")
    try context.forEachAssertion(of: script) { (equation) throws(SolverError) in
      let expression = Z3_get_app_arg(context.raw, Z3_to_app(context.raw, equation), 1)
      var value: Z3_ast?
      let isKnown = Z3_model_eval(context.raw, raw, expression, true, &value)
      try context.check()
      if isKnown { answer = Z3_ast_to_string(context.raw, value).map { String(cString: $0) } }
    }
    guard let answer else { throw .failed("it can't evaluate \(text.prefix(40))") }
    return answer
  }

  /// Whether any of the assertions evaluates to false in this model. An assertion with quantifiers
  /// often evaluates to neither true nor false, and then doesn't count as violated.
  func breaks(_ assertions: Z3_ast_vector?) -> Bool {
    Z3_ast_vector_inc_ref(context.raw, assertions)
    defer { Z3_ast_vector_dec_ref(context.raw, assertions) }
    return (0..<Z3_ast_vector_size(context.raw, assertions)).contains { index in
      var value: Z3_ast?
      return Z3_model_eval(
        context.raw, raw, Z3_ast_vector_get(context.raw, assertions, index), true, &value)
        && Z3_get_bool_value(context.raw, value) == Z3_L_FALSE
    }
  }

  /// The values of all constants, sorted by name.
  public var constants: [(name: String, value: String)] {
    let count = Z3_model_get_num_consts(context.raw, raw)
    return (0..<count).compactMap { index in
      guard let declaration = Z3_model_get_const_decl(context.raw, raw, index),
        var value = Z3_model_get_const_interp(context.raw, raw, declaration)
      else { return nil }
      // If Z3 eliminated a constant while solving, its value in the model is a term over other
      // constants. Evaluate that term to get a concrete value.
      var evaluated: Z3_ast?
      if Z3_model_eval(context.raw, raw, value, true, &evaluated), let evaluated {
        value = evaluated
      }
      // Z3 reuses the string buffer, so copy the text before the next call.
      return (context.name(of: declaration), text(value))
    }.sorted { ($0.name, $0.value) < ($1.name, $1.value) }
  }

  /// The definition of a function or constant in the model.
  struct Interpretation {
    /// The parameters' names.
    var parameters: [String]
    /// The value as a term over the parameters.
    var body: String
  }

  /// The definitions of the model's functions and constants, by name. Those to which Z3 assigned no
  /// value are missing.
  var interpretations: [String: Interpretation] {
    var result: [String: Interpretation] = [:]
    for (name, value) in constants {
      result[name] = Interpretation(parameters: [], body: value)
    }
    for index in 0..<Z3_model_get_num_funcs(context.raw, raw) {
      guard let declaration = Z3_model_get_func_decl(context.raw, raw, index),
        let function = Z3_model_get_func_interp(context.raw, raw, declaration)
      else { continue }
      result[context.name(of: declaration)] = interpretation(of: function)
    }
    return result
  }

  /// Converts Z3's representation of a function, a table of entries with a default value, to nested
  /// `ite` terms.
  private func interpretation(of function: Z3_func_interp) -> Interpretation {
    Z3_func_interp_inc_ref(context.raw, function)
    defer { Z3_func_interp_dec_ref(context.raw, function) }
    let parameters = (0..<Z3_func_interp_get_arity(context.raw, function)).map { "x!\($0)" }
    var body = text(Z3_func_interp_get_else(context.raw, function))
    for (index, parameter) in parameters.enumerated() {
      body.replace("(:var \(index))", with: parameter)
    }
    for index in (0..<Z3_func_interp_get_num_entries(context.raw, function)).reversed() {
      let entry = Z3_func_interp_get_entry(context.raw, function, index)
      Z3_func_entry_inc_ref(context.raw, entry)
      defer { Z3_func_entry_dec_ref(context.raw, entry) }
      let conditions = parameters.enumerated().map { position, parameter in
        "(= \(parameter) \(text(Z3_func_entry_get_arg(context.raw, entry, UInt32(position)))))"
      }
      let value = text(Z3_func_entry_get_value(context.raw, entry))
      let condition =
        conditions.count == 1 ? conditions[0] : "(and \(conditions.joined(separator: " ")))"
      body = "(ite \(condition) \(value) \(body))"
    }
    return Interpretation(parameters: parameters, body: body)
  }

  private func text(_ term: Z3_ast?) -> String {
    term.flatMap { Z3_ast_to_string(context.raw, $0) }.map { String(cString: $0) } ?? ""
  }
}
