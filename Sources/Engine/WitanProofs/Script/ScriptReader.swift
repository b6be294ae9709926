/// A parser for a subset of SMT-LIB 2.6. It resolves all names, checks all sorts, and generates the
/// text that the solver reads. The parser is recursive, which is safe because the lexer has already
/// limited the nesting of parentheses.
struct ScriptReader {
  typealias Variable = (token: ScriptToken, sort: ScriptSort)

  /// The definition of a recursive function.
  struct Equation {
    let name: String
    let variables: [Script.Function]
    let body: String

    var axiom: String {
      guard !variables.isEmpty else { return "(= \(name) \(body))" }
      let call = "(\(name) \(variables.map(\.name).joined(separator: " ")))"
      return "(forall (\(variables.text)) (! (= \(call) \(body)) :pattern (\(call))))"
    }
  }

  let bytes: [UInt8]
  let tokens: [ScriptToken]
  var position = 0
  var script = Script()
  /// The text generated so far for the term that is being parsed. It is kept in pieces, so that a
  /// conversion can later be wrapped around a subterm.
  var output: [String] = []
  /// The number of times that a declared, defined or bound name has been used so far. If parsing a
  /// term doesn't increase it, the term consists only of literals and predefined functions.
  var usedNames = 0
  /// The bound variables in scope, by name. If several have the same name, the innermost is last.
  var locals: [Script.Name: [Script.Function]] = [:]
  var localCount = 0
  var sortParameters: [Script.Name: ScriptSort] = [:]
  /// The generated names of the datatypes whose declaration is being parsed.
  var unfinished: Set<String> = []
  /// The size that the script so far would have if each use of a definition were replaced by its
  /// body.
  var expansion = 0
  /// The number of times that each name occurs in the script. `count(of:)` fills it on first use.
  private var occurrences: [Script.Name: Int] = [:]
  /// The equations of each group of mutually recursive functions. The key is the index in
  /// `script.commands` of the group's last declaration, after which the equations will be inserted.
  private var recursions: [Int: [Equation]] = [:]
  var checksOptions = true
  private(set) var isWitness = false
  private var isEnded = false
  private(set) var line = 1
  private var counted = 0

  /// Splits the text into tokens. Set `isFile` for a file that may contain many claims, to which
  /// higher size limits apply than to a single script.
  init(_ bytes: [UInt8], isFile: Bool = false) throws(ScriptError) {
    self.bytes = bytes
    tokens = try ScriptLexer.tokens(of: bytes, isFile: isFile)
  }

  mutating func claim() throws(ScriptError) -> Script {
    for _ in 0..<ScriptBounds.commands {
      guard current != nil else { break }
      try command(commandName())
      try close()
    }
    guard current == nil else { throw refusal(.tooMany(.commands, limit: ScriptBounds.commands)) }
    guard script.commands.contains(where: { $0.kind == .assertion }) else {
      throw refusal(.nothingAsserted)
    }
    if !recursions.isEmpty { addEquations() }
    return script
  }

  /// Parses a witness, which must have a `define-fun` for each function that `claim` declares.
  /// Returns that script with the definitions in place of the declarations. A definition can use
  /// the script's sorts and the witness's earlier definitions.
  mutating func witness(of claim: Script) throws(ScriptError) -> Script {
    script = claim
    isWitness = true
    script.commands.removeAll { $0.kind != .sort }
    script.functions = claim.functions.filter(\.value.isOfDatatype)
    var missing = Set(claim.declarations.map(\.name))
    while current != nil {
      let word = try commandName()
      guard text(word) == "define-fun" else { throw refusal(.command(shown(word)), at: word) }
      let (token, variables, result) = try signature()
      guard var function = claim.functions[name(token)], missing.remove(function.name) != nil,
        function.parameters == variables.map(\.sort), function.result == result
      else { throw refusal(.undeclared(shown(token)), at: token) }
      let body = try body(over: variables, of: result)
      function.size = body.size
      script.functions[name(token)] = function
      emit(
        .definition,
        "(define-fun \(function.name) (\(body.variables.text)) \(result.text) \(body.text))")
      try close()
    }
    if let name = missing.min() { throw refusal(.undefined(claim.spelling(name))) }
    script.commands += claim.commands.filter { $0.kind == .definition || $0.kind == .assertion }
    return script
  }

  mutating func commandName() throws(ScriptError) -> ScriptToken {
    guard let start = current?.start, take(.open) != nil else { throw expected(.command) }
    line += bytes[counted..<start].count { $0 == UInt8(ascii: "\n") }
    counted = start
    guard let word = take(.symbol) else { throw expected(.commandName) }
    return word
  }

  mutating func emit(_ kind: Script.Command.Kind, _ text: String) {
    script.commands.append(Script.Command(kind: kind, text: text, line: line, start: counted))
  }

  private mutating func command(_ word: ScriptToken) throws(ScriptError) {
    let command = text(word)
    defer { isEnded = isEnded || command == "exit" || command.hasPrefix("check-sat") }
    switch command {
    case _ where Vocabulary.queries.contains(command), "set-logic": try skipRest()
    case "set-info": try setInfo()
    case "set-option":
      if checksOptions { _ = try option() }
      try skipRest()
    // Refuse declarations and assertions after `check-sat` or `exit`. A solver that ran the
    // original script wouldn't include them in its answer, so they mustn't affect the ruling.
    case _ where isEnded: throw refusal(.misplaced(shown(word)), at: word)
    case "declare-sort", "define-sort", "declare-datatype", "declare-datatypes":
      try sortCommand(command)
    case "declare-const": _ = try declare(newName(), [], sort())
    case "declare-fun":
      _ = try declare(
        newName(), list { (reader) throws(ScriptError) in try reader.sort() }, sort())
    case "define-const": try define((newName(), [], sort()))
    case "define-fun": try define(signature())
    case "define-fun-rec": try defineRecursively([signature()])
    case "define-funs-rec":
      let signatures = try groups { (reader) throws(ScriptError) in try reader.signature() }
      try open()
      try defineRecursively(signatures)
      try close()
    case "assert": try assertion()
    case "check-sat":
      if !script.commands.contains(where: { $0.kind == .assertion }) {
        emit(.assertion, "(assert true)")
      }
    case "check-sat-assuming":
      _ = try list { (reader) throws(ScriptError) in try reader.assertion() }
    default: throw refusal(.command(shown(word)), at: word)
    }
  }

  /// Parses the keyword of a `set-option` command, and returns it in normalised form. Throws unless
  /// the option is known not to change the meaning of a formula.
  mutating func option() throws(ScriptError) -> String {
    guard let token = take(.keyword) else { throw expected(.keyword) }
    let name = text(token).dropFirst().lowercased().replacing("-", with: "_")
    guard Vocabulary.harmlessOptions.contains(name) else {
      throw refusal(.option(shown(token)), at: token)
    }
    return name
  }

  private mutating func setInfo() throws(ScriptError) {
    guard let keyword = take(.keyword) else { throw expected(.keyword) }
    // Attributes that begin with `:witan-` are read only from the header at the start of a claim
    // file. Refuse them anywhere else, where they would be silently ignored.
    if text(keyword).hasPrefix(ClaimFile.keywordPrefix) {
      throw refusal(.misplaced(shown(keyword)), at: keyword)
    }
    let start = position
    try skipRest()
    let value = tokens[start..<position].map(text).joined(separator: " ")
    if text(keyword) == ":status", !isEnded { script.status = Script.Status(rawValue: value) }
    script.information.append(Script.Attribute(keyword: text(keyword), value: value))
  }

  private mutating func assertion() throws(ScriptError) {
    emit(.assertion, "(assert \(try body(over: [], of: .bool).text))")
  }

  // MARK: Functions

  private typealias Signature = (token: ScriptToken, variables: [Variable], result: ScriptSort)

  private mutating func signature() throws(ScriptError) -> Signature {
    try (newName(), variables(), sort())
  }

  mutating func variables() throws(ScriptError) -> [Variable] {
    try groups { (reader) throws(ScriptError) in try (reader.newName(), reader.sort()) }
  }

  /// Registers a function under a newly generated name, which is passed to `make`. Throws if the
  /// script already has a function with the same written name, because overloading isn't supported.
  mutating func add(
    _ token: ScriptToken, _ make: (String) -> Script.Function
  ) throws(ScriptError) -> Script.Function {
    let function = make("f\(script.functions.count)")
    guard script.functions.updateValue(function, forKey: name(token)) == nil else {
      throw refusal(.declaredTwice(shown(token)), at: token)
    }
    script.spellings[function.name] = text(token)
    return function
  }

  private mutating func declare(
    _ token: ScriptToken, _ parameters: [ScriptSort], _ result: ScriptSort
  ) throws(ScriptError) -> String {
    let function = try add(token) { .init(name: $0, parameters: parameters, result: result) }
    script.declarations.append(function)
    let head =
      parameters.isEmpty ? "const \(function.name)" : "fun \(function.name) (\(parameters.text))"
    emit(.declaration, "(declare-\(head) \(result.text))")
    return function.name
  }

  private mutating func body(
    over variables: [Variable], of sort: ScriptSort
  ) throws(ScriptError) -> (variables: [Script.Function], text: String, size: Int) {
    output = []
    localCount = 0
    let before = expansion
    let bound = variables.map { newLocal($0.sort) }
    try convert(term(binding: variables.map(\.token), to: bound), to: sort)
    return (bound, output.joined(), expansion - before)
  }

  private mutating func define(_ signature: Signature) throws(ScriptError) {
    let (token, variables, result) = signature
    let body = try body(over: variables, of: result)
    let function = try add(token) {
      .init(name: $0, parameters: variables.map(\.sort), result: result, size: body.size)
    }
    emit(
      .definition,
      "(define-fun \(function.name) (\(body.variables.text)) \(result.text) \(body.text))")
  }

  /// Parses a group of recursive definitions. Z3's own support for recursive functions ignores the
  /// budget. So the functions are only declared, and their bodies are kept as equations, which
  /// `addEquations()` asserts later.
  private mutating func defineRecursively(_ signatures: [Signature]) throws(ScriptError) {
    var names: [String] = []
    for (token, variables, result) in signatures {
      names.append(try declare(token, variables.map(\.sort), result))
    }
    for (name, signature) in zip(names, signatures) {
      let known = script.functions.count
      let (bound, body, _) = try body(over: signature.variables, of: signature.result)
      // Refuse `:named` in the body of a recursive function. A name for a term that contains a
      // recursive call would hide that call from the termination check.
      guard script.functions.count == known else { throw refusal(.misplaced(":named")) }
      recursions[script.commands.count - 1, default: []].append(
        Equation(name: name, variables: bound, body: body))
    }
  }

  /// Asserts the defining equations of those recursive functions that later commands use. A
  /// function that can't be shown to terminate gets no equation, and is noted in
  /// `script.doubtfulFunction`.
  private mutating func addEquations() {
    var used: Set<String> = []
    func use(_ text: String) {
      for word in text.utf8.split(whereSeparator: \.isSeparator) {
        used.insert(String(decoding: word, as: UTF8.self))
      }
    }
    for (index, command) in script.commands.enumerated().reversed() {
      if command.kind != .declaration { use(command.text) }
      guard let group = recursions[index], group.contains(where: { used.contains($0.name) }) else {
        continue
      }
      guard Termination.isShown(for: group, in: script) else {
        script.doubtfulFunction = script.spelling(group[0].name)
        continue
      }
      for equation in group.reversed() {
        use(equation.body)
        let axiom = Script.Command(
          kind: .assertion, text: "(assert \(equation.axiom))", line: command.line,
          start: command.start)
        script.commands.insert(axiom, at: index + 1)
        if !equation.variables.isEmpty { script.hasQuantifiers = true }
      }
    }
  }

  /// The number of times that a name occurs in the script.
  mutating func count(of sought: Script.Name) -> Int {
    if occurrences.isEmpty {
      for token in tokens where token.isSymbol { occurrences[name(token), default: 0] += 1 }
    }
    return occurrences[sought] ?? 0
  }
}

extension [Script.Function] {
  /// These variables in SMT-LIB syntax, each with its sort: `(v1 Int) (v2 Bool)`.
  var text: String { map { "(\($0.name) \($0.result.text))" }.joined(separator: " ") }
}
