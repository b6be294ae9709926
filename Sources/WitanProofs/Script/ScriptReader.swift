/// A parser that accepts a restricted subset of SMT-LIB. It checks the syntax and names of all
/// commands; the solver checks the sorts.
struct ScriptReader {
  enum Purpose: Sendable {
    /// A claim: any accepted command, and at least one assertion.
    case claim
    /// A witness: function definitions only.
    case witness
  }

  /// A bound name with the list in which it occurs.
  struct Binding: Hashable {
    let name: String
    /// The position of the list.
    let list: Int
  }

  let bytes: [UInt8]
  let tokens: [ScriptToken]
  var position = 0
  /// All global names. Overloading isn't accepted.
  var names: Set<String> = []
  var bound: Set<Binding> = []
  /// The size of each definition after expansion.
  var sizes: [String: Int] = [:]
  var expansion = 0
  private(set) var purpose = Purpose.claim
  private var logic: String?
  private var status: Script.Status?
  private var information: [Script.Attribute] = []
  private var commands: [Script.Command] = []
  private var isEnded = false
  private var isAsserted = false
  private var line = 1
  private var counted = 0

  init(_ bytes: [UInt8], tokens: [ScriptToken]) {
    self.bytes = bytes
    self.tokens = tokens
  }

  mutating func script(of purpose: Purpose) throws(ScriptRefusal) -> Script {
    self.purpose = purpose
    var count = 0
    while position < tokens.count {
      count += 1
      guard count <= ScriptBounds.commands else {
        throw refusal(.tooMany(.commands, limit: ScriptBounds.commands))
      }
      try command()
    }
    guard isAsserted || purpose == .witness else { throw refusal(.nothingAsserted) }
    return Script(logic: logic, status: status, information: information, commands: commands)
  }

  private mutating func command() throws(ScriptRefusal) {
    let start = position
    guard current?.kind == .open else { throw expected(.command) }
    position += 1
    guard let word = current, word.kind == .symbol else { throw expected(.commandName) }
    let name = text(word)
    try checkPlace(of: name)
    position += 1
    var kind: Script.Command.Kind?
    var written: [Written] = []
    switch name {
    case "set-logic": kind = try setLogic()
    case "set-info": try setInfo()
    case "declare-sort", "define-sort", "declare-datatype", "declare-datatypes":
      kind = try sortCommand(name)
    case "declare-const": kind = .declaration(try constant())
    case "declare-fun": kind = .declaration(try function())
    case "define-fun": kind = .definition(try definition())
    case "define-fun-rec": written = try axioms(of: [try signature()])
    case "define-funs-rec": written = try recursiveDefinitions()
    case "assert":
      try term()
      isAsserted = true
      kind = .assertion
    // Standard endings of a script. The judge does this anyway.
    case "check-sat", "exit": isEnded = true
    default:
      position -= 1
      throw refusal(.command(shown(word)))
    }
    try close()
    if let kind { written = [(kind, text(start..<position))] }
    // Commands are in order, so newlines are counted once.
    let index = tokens[start].start
    line += bytes[counted..<index].count { $0 == UInt8(ascii: "\n") }
    counted = index
    commands += written.map { Script.Command(kind: $0.kind, text: $0.text, line: line) }
  }

  private func checkPlace(of name: String) throws(ScriptRefusal) {
    switch (name, purpose) {
    case ("define-fun", .witness): break
    case (_, .witness): throw refusal(.command(String(name.prefix(40))))
    // Nothing may follow `check-sat`, because some solvers would ignore later assertions.
    case ("exit", _): break
    case _ where isEnded && Vocabulary.commands.contains(name): throw refusal(.misplaced(name))
    case ("set-logic", _) where logic != nil || !commands.isEmpty:
      throw refusal(.misplaced(name))
    default: break
    }
  }

  // MARK: Attributes

  private mutating func setLogic() throws(ScriptRefusal) -> Script.Command.Kind {
    guard let word = current, word.kind == .symbol else { throw expected(.name) }
    let name = text(word)
    guard Vocabulary.logics.contains(name) else { throw refusal(.logic(shown(word))) }
    logic = name
    position += 1
    return .setLogic
  }

  private mutating func setInfo() throws(ScriptRefusal) {
    guard let word = current, word.kind == .keyword else { throw expected(.keyword) }
    let keyword = text(word)
    guard Vocabulary.information.contains(keyword) else {
      throw refusal(.attribute(shown(word)))
    }
    position += 1
    let start = position
    if keyword == ":status" {
      guard let word = current, let said = Script.Status(rawValue: text(word)) else {
        throw expected(.value)
      }
      guard status == nil else { throw refusal(.misplaced(keyword)) }
      status = said
      position += 1
    } else {
      guard current?.kind != .close else { throw expected(.value) }
      try attributeValue()
    }
    information.append(Script.Attribute(keyword: keyword, value: text(start..<position)))
  }

  /// A literal, a symbol, or a nested list of these.
  private mutating func attributeValue() throws(ScriptRefusal) {
    var depth = 0
    repeat {
      guard let token = current else { throw expected(.closing) }
      if token.kind == .open { depth += 1 }
      if token.kind == .close { depth -= 1 }
      guard depth <= ScriptBounds.depth else {
        throw refusal(.tooMany(.depth, limit: ScriptBounds.depth))
      }
      position += 1
    } while depth > 0
  }

  // MARK: Functions

  private mutating func constant() throws(ScriptRefusal) -> Script.Declaration {
    let name = try newName()
    return Script.Declaration(
      name: self.name(name), spelling: text(name), parameters: [], result: try sort())
  }

  private mutating func function() throws(ScriptRefusal) -> Script.Declaration {
    let name = try newName()
    try open()
    var parameters: [String] = []
    while current?.kind != .close { parameters.append(try sort()) }
    try close()
    return Script.Declaration(
      name: self.name(name), spelling: text(name), parameters: parameters, result: try sort())
  }

  /// Definitions are expanded at each use.
  private mutating func definition() throws(ScriptRefusal) -> Script.Declaration {
    let name = try newName()
    let parameters = try self.parameters().map(\.sort)
    let result = try sort()
    sizes[self.name(name)] = try term()
    return Script.Declaration(
      name: self.name(name), spelling: text(name), parameters: parameters, result: result)
  }

  private mutating func parameters() throws(ScriptRefusal) -> [(name: String, sort: String)] {
    let list = position
    try open()
    var parameters: [(name: String, sort: String)] = []
    while current?.kind != .close {
      try open()
      let start = position
      try boundName(in: list)
      parameters.append((text(start..<position), try sort()))
      try close()
    }
    try close()
    return parameters
  }

  // MARK: Recursive functions

  private typealias Written = (kind: Script.Command.Kind, text: String)
  private typealias Signature = (function: Script.Declaration, variables: [String])

  /// All signatures, followed by all bodies.
  private mutating func recursiveDefinitions() throws(ScriptRefusal) -> [Written] {
    try open()
    var signatures: [Signature] = []
    while current?.kind != .close {
      try open()
      signatures.append(try signature())
      try close()
    }
    try close()
    try open()
    let written = try axioms(of: signatures)
    try close()
    return written
  }

  private mutating func signature() throws(ScriptRefusal) -> Signature {
    let name = try newName()
    let parameters = try parameters()
    let function = Script.Declaration(
      name: self.name(name), spelling: text(name), parameters: parameters.map(\.sort),
      result: try sort())
    return (function, parameters.map(\.name))
  }

  /// Parses the bodies, and returns declarations and equations, which is how SMT-LIB defines
  /// recursion. Z3's own recursive functions ignore the budget.
  private mutating func axioms(of signatures: [Signature]) throws(ScriptRefusal) -> [Written] {
    var written: [Written] = signatures.map { function, _ in
      let sorts = function.parameters.joined(separator: " ")
      return (
        .declaration(function), "(declare-fun \(function.spelling) (\(sorts)) \(function.result))"
      )
    }
    for (function, variables) in signatures {
      let start = position
      try term()
      let body = text(start..<position)
      let call = "(\(function.spelling) \(variables.joined(separator: " ")))"
      let bound = zip(variables, function.parameters).map { "(\($0) \($1))" }.joined(separator: " ")
      let axiom =
        variables.isEmpty
        ? "(= \(function.spelling) \(body))"
        : "(forall (\(bound)) (! (= \(call) \(body)) :pattern (\(call))))"
      written.append((.assertion, "(assert \(axiom))"))
    }
    return written
  }
}
