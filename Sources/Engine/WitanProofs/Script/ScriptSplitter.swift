/// Splits an SMT-LIB file into one script for each `check-sat`. Each script has the commands that
/// are still in effect at its `check-sat`, after any `pop` and `reset`. Unknown commands are
/// refused, because such a command could itself be a check, or change the meaning of a later one.
struct ScriptSplitter {
  private struct Command {
    let word: ScriptToken
    let place: Range<Int>
    let line: Int
    /// The number of `push` scopes that were open at this command. Zero if no `pop` removes the
    /// command, as for a global declaration.
    var level = 0
    var isAssertion = false
  }

  /// The maximum number of `check-sat` commands in a file.
  static let checkLimit = 16_384

  private var reader: ScriptReader
  private var active: [Command] = []
  private var information: [Command] = []
  /// The `(set-info :status …)` command that applies to the next `check-sat`, if there is one.
  private var status: [Command] = []
  private var level = 0
  private var hasScopes = false
  private var hasGlobalDeclarations = false
  private var hasExited = false
  /// The first assertion since the last `check-sat`. If there is still one at the end of the file,
  /// the file is refused, because no script would include that assertion.
  private var unasked: Command?
  private var scripts: [[UInt8]] = []
  private var totalBytes = 0

  /// Returns the scripts of a file. A file with no `check-sat`, or with a single one and no scopes
  /// or resets, is returned unchanged as one script.
  static func scripts(in bytes: [UInt8]) throws(ScriptError) -> [[UInt8]] {
    var splitter = ScriptSplitter(reader: try ScriptReader(bytes, isFile: true))
    while let start = splitter.reader.current?.start { try splitter.readCommand(at: start) }
    guard splitter.scripts.count > (splitter.hasScopes ? 0 : 1) else { return [bytes] }
    if let unasked = splitter.unasked { throw splitter.reader.refusal(.unasked, at: unasked.word) }
    return splitter.scripts
  }

  private init(reader: ScriptReader) { self.reader = reader }

  private mutating func readCommand(at start: Int) throws(ScriptError) {
    let word = try reader.commandName()
    let name = reader.text(word)
    guard !hasExited || Vocabulary.queries.contains(name) else {
      throw reader.refusal(.misplaced(reader.shown(word)), at: word)
    }
    if ["push", "pop", "reset", "reset-assertions"].contains(name) {
      return try changeScope(name, at: word)
    }
    let option = try name == "set-option" ? reader.option() : nil
    let argument = reader.current.map(reader.text)
    try reader.skipRest()
    try reader.close()
    var command = Command(
      word: word, place: start..<reader.tokens[reader.position - 1].end, line: reader.line)
    switch name {
    case "exit": hasExited = true
    case _ where option?.hasPrefix("global_decl") == true:
      guard active.isEmpty else { throw reader.refusal(.misplaced(name), at: word) }
      guard let isOn = argument.flatMap(Bool.init) else {
        throw reader.refusal(.expected(.boolean, found: "another value"), at: word)
      }
      hasGlobalDeclarations = isOn
    case _ where Vocabulary.queries.contains(name), "set-option", "set-logic": break
    case "set-info" where argument == ":status": status = [command]
    case "set-info": information.append(command)
    case "check-sat", "check-sat-assuming": try addScript(asking: command)
    case _ where Vocabulary.declarations.contains(name), "assert":
      command.isAssertion = name == "assert"
      if command.isAssertion || !hasGlobalDeclarations { command.level = level }
      if command.isAssertion { unasked = unasked ?? command }
      active.append(command)
    default: throw reader.refusal(.command(reader.shown(word)), at: word)
    }
  }

  private mutating func changeScope(_ name: String, at word: ScriptToken) throws(ScriptError) {
    let count = try !name.hasPrefix("reset") && reader.hasMore ? reader.numeral() : 1
    try reader.close()
    hasScopes = true
    switch name {
    case "push": level += count
    case "pop":
      guard count <= level else { throw reader.refusal(.misplaced(name), at: word) }
      level -= count
      active.removeAll { [level] in $0.level > level }
      if unasked?.level ?? 0 > level { unasked = nil }
    case "reset":
      level = 0
      active = []
      unasked = nil
    default:
      // For `reset-assertions`, remove only the assertions, because Z3 keeps the declarations. If
      // they were dropped here, the file could give a name a different meaning than it has in Z3.
      active.removeAll(where: \.isAssertion)
      unasked = nil
    }
  }

  private mutating func addScript(asking question: Command) throws(ScriptError) {
    guard scripts.count < Self.checkLimit else {
      throw reader.refusal(.tooMany(.checks, limit: Self.checkLimit), at: question.word)
    }
    let commands = (information + active + exchange(&status, with: []) + [question])
      .sorted { $0.place.lowerBound < $1.place.lowerBound }
    // Pad the script with empty lines, so that each command keeps its line number from the file and
    // errors point to the right line. Omit the padding if it could make the script too large.
    let keepsLines = commands.reduce(question.line) { $0 + $1.place.count } <= ScriptBounds.bytes
    let newline = UInt8(ascii: "\n")
    var text: [UInt8] = []
    var line = 1
    for command in commands {
      if keepsLines { text += repeatElement(newline, count: command.line - line) }
      text += reader.bytes[command.place]
      line = command.line + reader.bytes[command.place].count { $0 == newline }
    }
    totalBytes += text.count
    guard totalBytes <= ScriptBounds.claimBytesOfFile else {
      throw reader.refusal(
        .tooMany(.claimBytes, limit: ScriptBounds.claimBytesOfFile), at: question.word)
    }
    scripts.append(text)
    unasked = nil
  }
}
