import Witan

/// Reduces a claim of a contradiction to the assertions that its proof needs.
///
/// Any solver can search for them, for any time: give it the `question`, and pass its output to
/// `claim(after:)`. The solver needn't be trusted, because the smaller claim is checked like any
/// other.
package struct ClaimReduction: Sendable {
  /// A command as the author wrote it.
  private struct Command: Sendable {
    let word: String
    let place: Range<Int>
    var usedNames: Set<Script.Name> = []
    var newNames: Set<Script.Name> = []
  }

  private let claim: Claim
  private let script: Script
  private var commands: [Command] = []

  /// Nil unless the claim is that of a contradiction, and has several assertions.
  package init?(_ claim: Claim) {
    guard claim.expectation == .unsatisfiable, let script = try? Script(claim.script),
      var reader = try? ScriptReader(claim.script)
    else { return nil }
    self.claim = claim
    self.script = script
    var unseen = Set(script.functions.keys).union(script.sorts.keys)
    while reader.current != nil {
      let first = reader.position
      guard (try? reader.skip()) != nil else { return nil }
      let command = Self.command(of: Array(reader.tokens[first..<reader.position]), reader, unseen)
      unseen.subtract(command.newNames)
      commands.append(command)
    }
    guard commands.count(where: { $0.word == "assert" }) > 1 else { return nil }
  }

  /// Finds the names of a command by its tokens alone. A bound variable may thus pass for a function
  /// of the same name, which only keeps a declaration too many.
  private static func command(
    of tokens: [ScriptToken], _ reader: ScriptReader, _ unseen: Set<Script.Name>
  ) -> Command {
    var command = Command(
      word: reader.text(tokens[1]), place: tokens[0].start..<tokens[tokens.count - 1].end)
    for (previous, token) in zip(tokens, tokens.dropFirst()) where token.isSymbol {
      let name = reader.name(token)
      command.usedNames.insert(name)
      if name.starts(with: "is-".utf8) { command.usedNames.insert(Array(name.dropFirst(3))) }
      if previous.kind == .keyword, reader.text(previous) == ":named" {
        command.newNames.insert(name)
      }
    }
    if Vocabulary.declarations.contains(command.word) {
      if tokens[2].isSymbol { command.newNames.insert(reader.name(tokens[2])) }
      if command.word.hasPrefix("declare-datatype") || command.word == "define-funs-rec" {
        command.newNames.formUnion(command.usedNames.intersection(unseen))
      }
    }
    return command
  }

  /// An SMT-LIB script that asks for the needed assertions, which solvers call an unsat core.
  package var question: String {
    var names: [Int: String] = [:]
    for (index, command) in commands.enumerated() where command.word == "assert" {
      names[command.place.lowerBound] = "a\(index)"
    }
    let lines = script.commands.map { command in
      guard command.kind == .assertion, let name = names[command.start] else { return command.text }
      return "(assert (! \(command.text.dropFirst("(assert ".count).dropLast()) :named \(name)))"
    }
    let head = ["(set-option :produce-unsat-cores true)", "(set-logic ALL)"]
    return (head + lines + ["(check-sat)", "(get-unsat-core)\n"]).joined(separator: "\n")
  }

  /// The claim with only the assertions that a solver's output names, and the declarations that they
  /// use. Nil if the solver has found no contradiction, or needs all assertions.
  package func claim(after output: String) -> Claim? {
    let words = output.split { $0.isWhitespace || $0 == "(" || $0 == ")" }
    guard words.contains("unsat") else { return nil }
    let core = Set(words.compactMap { $0.hasPrefix("a") ? Int($0.dropFirst()) : nil })
    var needed: Set<Script.Name> = []
    var kept: [Command] = []
    for (index, command) in commands.enumerated().reversed()
    where command.word == "assert" && core.contains(index) || command.word.hasPrefix("check-sat")
      || !command.newNames.isDisjoint(with: needed)
    {
      needed.formUnion(command.usedNames)
      kept.append(command)
    }
    let text = kept.reversed().flatMap { claim.script[$0.place] + [UInt8(ascii: "\n")] }
    guard
      kept.count(where: { $0.word == "assert" }) < commands.count(where: { $0.word == "assert" }),
      let smaller = try? Claim(
        claim.title, script: text, budget: claim.budget, attachment: claim.attachment),
      let part = ClaimContent(smaller), let whole = ClaimContent(claim), part.isPart(of: whole)
    else { return nil }
    return smaller
  }
}
