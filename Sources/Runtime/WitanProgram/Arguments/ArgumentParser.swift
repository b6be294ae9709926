import WitanText

/// Parses arguments into the fields to which the parameters are bound.
///
/// `--name value` and `--name=value` are equivalent, `--` ends the options, and `-` is an operand.
/// Options and operands may be mixed.
struct ArgumentParser<Root: Sendable>: Sendable {
  let parameters: [Parameter<Root>]

  static func asksForHelp(_ arguments: [String]) -> Bool {
    arguments.prefix { $0 != "--" }.contains { $0 == "--help" || $0 == "-h" }
  }

  func parse(_ arguments: [String], into root: inout Root) throws(WitanError) {
    var rest = arguments[...]
    var operands: [String] = []
    var given: Set<String> = []
    while let argument = rest.popFirst() {
      if argument == "--" {
        operands += rest
        break
      }
      if argument.hasPrefix("-"), argument != "-" {
        try parseOption(argument, &rest, &given, into: &root)
      } else {
        operands.append(argument)
      }
    }
    try assign(operands, into: &root)
  }

  private func parseOption(
    _ argument: String, _ rest: inout ArraySlice<String>, _ given: inout Set<String>,
    into root: inout Root
  ) throws(WitanError) {
    let parts = argument.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    let spelling = parts.first.map(String.init) ?? argument
    let parameter = try option(spelled: spelling)
    let isNew = given.insert(spelling).inserted
    switch parameter.syntax.role {
    case .flag:
      guard parts.count == 1 else {
        throw WitanError("\(spelling) takes no value", remedy: "give \(spelling) alone")
      }
      try parameter.apply(&root, "")
    case .option where !isNew:
      throw WitanError("\(spelling) is given twice", remedy: "give it once")
    case .option, .repeatableOption, .operand:
      let value = parts.count == 2 ? String(parts[1]) : takeValue(&rest)
      guard let value else {
        throw WitanError(
          "\(spelling) needs a value", remedy: "give \(parameter.syntax.spelling)")
      }
      try parameter.parse(value, into: &root, calling: "\(spelling) \(value.quotedIfNeeded)")
    }
  }

  /// The next argument, unless it is an option. It may begin with one dash: -5.
  private func takeValue(_ rest: inout ArraySlice<String>) -> String? {
    guard let next = rest.first, !next.hasPrefix("--") else { return nil }
    return rest.popFirst()
  }

  private func option(spelled spelling: String) throws(WitanError) -> Parameter<Root> {
    let options = parameters.filter { !$0.syntax.isOperand }
    if let found = options.first(where: { "--\($0.syntax.name)" == spelling }) { return found }
    let problem = "there is no option \(spelling.quotedIfNeeded)"
    let spellings = options.map { "--\($0.syntax.name)" } + ["--help"]
    let guess = spellings.contains("-\(spelling)") ? "-\(spelling)" : spelling
    let hint = spelling.hasPrefix("--") ? "" : "; put -- before an operand that begins with a dash"
    throw WitanError(
      problem,
      remedy: Suggestion.remedy(for: guess, among: spellings) ?? "see --help for the options\(hint)"
    )
  }

  private func assign(_ texts: [String], into root: inout Root) throws(WitanError) {
    var rest = texts[...]
    for parameter in parameters {
      guard case .operand(let arity) = parameter.syntax.role else { continue }
      let name = parameter.syntax.placeholder
      if rest.isEmpty, arity == .one || arity == .some {
        throw WitanError("\(name) is missing", remedy: "give \(parameter.syntax.help)")
      }
      let isMany = arity == .any || arity == .some
      for text in isMany ? rest : rest.prefix(1) {
        try parameter.parse(text, into: &root, calling: text.quotedIfNeeded)
        rest.removeFirst()
      }
    }
    if let surplus = rest.first {
      throw WitanError(
        "unexpected argument \(surplus.quotedIfNeeded)", remedy: "remove it")
    }
  }
}
