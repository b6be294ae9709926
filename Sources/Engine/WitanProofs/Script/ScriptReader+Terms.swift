/// Parses terms. The text that is generated for each term is appended to `output`.
extension ScriptReader {
  struct Parsed {
    let sort: ScriptSort
    /// The term's first token, for error messages. `place` is the range of `output` that holds the
    /// text generated for the term.
    let token: ScriptToken
    let place: ClosedRange<Int>
    var hasNames = true
  }

  mutating func term() throws(ScriptError) -> Parsed {
    guard let token = current else { throw expected(.term) }
    let start = output.count
    let names = usedNames
    let special = try token.kind == .open ? binder() : literal(token)
    let sort = if let special { special } else { try application() }
    try grow(by: 1)
    script.usedSorts.insert(sort.head)
    return Parsed(
      sort: sort, token: token, place: start...output.count - 1, hasNames: usedNames > names)
  }

  /// Parses the remaining terms of the current list, and its closing parenthesis. In the output,
  /// each term is preceded by a space.
  mutating func operands() throws(ScriptError) -> [Parsed] {
    var terms: [Parsed] = []
    while hasMore {
      output.append(" ")
      terms.append(try term())
    }
    try close()
    output.append(")")
    return terms
  }

  /// Makes a term have the given sort, or throws. The only conversion is from an integer to a real,
  /// and it is made explicit in the output. A real is refused where an integer is needed, because
  /// Z3 would silently round it.
  mutating func convert(_ term: Parsed, to sort: ScriptSort) throws(ScriptError) {
    guard term.sort != sort else { return }
    guard term.sort == .int, sort == .real else {
      throw refusal(
        .mismatch(script.spelling(sort.text), found: script.spelling(term.sort.text)),
        at: term.token)
    }
    guard term.token.kind != .numeral else { return output[term.place.lowerBound] += ".0" }
    output[term.place.lowerBound] = "(to_real " + output[term.place.lowerBound]
    output[term.place.upperBound] += ")"
  }

  /// Converts one or more terms to their common sort.
  mutating func unify(_ terms: [Parsed]) throws(ScriptError) -> ScriptSort {
    let sort = terms[0].sort == .int && terms.contains { $0.sort == .real } ? .real : terms[0].sort
    for term in terms { try convert(term, to: sort) }
    return sort
  }

  private mutating func literal(_ token: ScriptToken) throws(ScriptError) -> ScriptSort? {
    let sort: ScriptSort
    switch token.kind {
    case .numeral: sort = .int
    case .decimal: sort = .real
    case .binary, .hexadecimal:
      sort = try bits((token.end - token.start - 2) * (token.kind == .binary ? 1 : 4))
    case .string: throw unknown(token)
    case .close, .keyword: throw expected(.term)
    case .open, .symbol, .quotedSymbol: return nil
    }
    position += 1
    output.append(text(token))
    return sort
  }

  // MARK: Bound variables

  private mutating func binder() throws(ScriptError) -> ScriptSort? {
    let sort: ScriptSort
    if take(opening: "let") {
      sort = try bindings()
    } else if take(opening: "forall") || take(opening: "exists") {
      sort = try quantifier(text(tokens[position - 1]))
    } else if take(opening: "match") {
      sort = try match()
    } else if take(opening: "!") {
      sort = try annotation()
    } else {
      return nil
    }
    try close()
    return sort
  }

  mutating func newLocal(_ sort: ScriptSort) -> Script.Function {
    localCount += 1
    return Script.Function(name: "v\(localCount)", result: sort)
  }

  mutating func term(
    binding names: [ScriptToken], to variables: [Script.Function]
  ) throws(ScriptError) -> Parsed {
    var seen: Set<Script.Name> = []
    for (token, variable) in zip(names, variables) {
      guard seen.insert(name(token)).inserted else {
        throw refusal(.declaredTwice(shown(token)), at: token)
      }
      locals[name(token), default: []].append(variable)
    }
    defer { for token in names { locals[name(token)]?.removeLast() } }
    return try term()
  }

  /// Parses a term, and binds it to a new variable by writing `(NAME TERM)`, as `let` needs it.
  /// Returns that variable.
  private mutating func boundTerm() throws(ScriptError) -> Script.Function {
    let start = output.count
    output.append("")
    let variable = try newLocal(term().sort)
    output[start] = "(\(variable.name) "
    output.append(")")
    return variable
  }

  private mutating func bindings() throws(ScriptError) -> ScriptSort {
    var names: [ScriptToken] = []
    var variables: [Script.Function] = []
    try open()
    repeat {
      output.append(names.isEmpty ? "(let (" : " ")
      try open()
      names.append(try newName())
      variables.append(try boundTerm())
      try close()
    } while take(.close) == nil
    output.append(") ")
    defer { output.append(")") }
    return try term(binding: names, to: variables).sort
  }

  private mutating func quantifier(_ word: String) throws(ScriptError) -> ScriptSort {
    let variables = try variables()
    guard !variables.isEmpty else { throw refusal(.arguments(word)) }
    let bound = variables.map { newLocal($0.sort) }
    output.append("(\(word) (\(bound.text)) ")
    try convert(term(binding: variables.map(\.token), to: bound), to: .bool)
    output.append(")")
    script.hasQuantifiers = true
    return .bool
  }

  /// Parses a `match` expression, and translates it into nested `ite` terms with the datatype's
  /// testers and selectors. SMT-LIB defines the meaning of `match` by this translation.
  private mutating func match() throws(ScriptError) -> ScriptSort {
    output.append("(let (")
    let subject = try boundTerm()
    output.append(")")
    var results: [Parsed] = []
    var tests: Set<String> = []
    try open()
    repeat {
      try open()
      let (test, names, parts) = try pattern(of: subject)
      let start = output.count
      let bound = parts.map { newLocal($0.result) }
      let values = zip(bound, parts).map { "(\($0.name) \($1.name))" }.joined(separator: " ")
      output += [" ", bound.isEmpty ? "" : "(let (\(values)) "]
      results.append(try term(binding: names, to: bound))
      output.append(bound.isEmpty ? "" : ")")
      try close()
      tests.insert(test)
      if hasMore { output[start] = " (ite \(test) " }
    } while take(.close) == nil
    guard tests.contains("true") || tests.count == script.constructorCounts[subject.result.head]
    else { throw refusal(.missingCase) }
    output.append(String(repeating: ")", count: results.count))
    return try unify(results)
  }

  /// Parses the pattern of one case of a `match`. Returns the condition under which the case
  /// applies, the variables that the pattern binds, and the terms that are their values.
  private mutating func pattern(of subject: Script.Function) throws(ScriptError) -> (
    String, [ScriptToken], [Script.Function]
  ) {
    let isList = take(.open) != nil
    let token = try newName()
    let names = isList ? try rest { (reader) throws(ScriptError) in try reader.newName() } : []
    guard let constructor = script.functions[name(token)], let selectors = constructor.selectors
    else {
      if isList { throw unknown(token) }
      return ("true", [token], [subject])
    }
    guard constructor.result.head == subject.result.head, names.count == selectors.count else {
      throw refusal(.arguments(shown(token)), at: token)
    }
    var values: [String: ScriptSort] = [:]
    var parts: [Script.Function] = []
    constructor.result.bind(to: subject.result, in: &values)
    for (selector, sort) in zip(selectors, constructor.parameters) {
      parts.append(
        .init(name: "(\(selector) \(subject.name))", result: try instance(of: sort, values)))
    }
    return ("(is-\(constructor.name) \(subject.name))", names, parts)
  }

  // MARK: Attributes

  /// Parses an annotated term, `(! TERM ATTRIBUTES…)`. Keeps the attributes that guide the
  /// instantiation of quantifiers, and `:named` if the name occurs elsewhere in the script. All
  /// other attributes are dropped.
  private mutating func annotation() throws(ScriptError) -> ScriptSort {
    let start = output.count
    let before = expansion
    output.append("")
    let term = try term()
    while let keyword = take(.keyword) {
      switch text(keyword) {
      case ":pattern":
        try open()
        output.append(" :pattern (")
        if let first = try operands().first { output[first.place.lowerBound - 1] = "" }
      case ":no-pattern":
        output.append(" :no-pattern ")
        _ = try self.term()
      case ":weight": output.append(" :weight \(try numeral())")
      case ":named" where !isWitness:
        let token = try newName()
        let size = expansion - before
        guard count(of: name(token)) != 1 else { continue }
        output.append(
          " :named \(try add(token) { .init(name: $0, result: term.sort, size: size) }.name)")
      default: if hasMore, current?.kind != .keyword { try skip() }
      }
    }
    guard output.count > term.place.upperBound + 1 else { return term.sort }
    output[start] = "(! "
    output.append(")")
    return term.sort
  }
}
