/// Variants of a script that reveal sort errors which Z3 would otherwise miss. Each command is on
/// one line, so that errors can be mapped to the script.
extension Script {
  /// The script with its functions declared instead of defined; nil if no error can be missed. The
  /// definitions remain under reserved names.
  ///
  /// Z3 expands definitions, and rounds a real argument where the function expects an integer. It
  /// then proves the claim for the rounded value. For a declared function it reports an error
  /// instead.
  var declaredText: String? {
    guard mayRound else { return nil }
    return commands.enumerated().map { index, command in
      // Keep the other commands, because the logic determines whether 6 is a real.
      guard case .definition(let function) = command.kind else { return command.text }
      let sorts = function.parameters.joined(separator: " ")
      let definition = command.text.dropFirst("(define-fun \(function.spelling)".count)
      return "(declare-fun \(function.spelling) (\(sorts)) \(function.result)) "
        + "(define-fun d!\(index)\(definition)"
    }.joined(separator: "\n")
  }

  /// Whether the script may convert reals to integers, judging by its words: it has functions,
  /// integers and reals.
  private var mayRound: Bool {
    let hasFunctions = commands.contains { command in
      switch command.kind {
      // A witness defines declared functions.
      case .declaration(let function), .definition(let function): !function.parameters.isEmpty
      case .setLogic, .sort, .assertion: false
      }
    }
    return hasFunctions && has("Int") && has("Real", "real", ".", "/")
  }

  /// Maps the line number of a solver error to the script.
  func placing(_ fault: SolverFault) -> SolverFault {
    guard case .illFormed(let message, let line?) = fault else { return fault }
    let location = commands.indices.contains(line - 1) ? commands[line - 1].line : nil
    return .illFormed(message, line: location)
  }
}
