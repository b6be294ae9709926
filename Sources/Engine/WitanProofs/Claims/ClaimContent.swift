import Witan

/// The declarations, definitions and assertions of a claim of a contradiction, in a form in which two
/// claims can be compared.
///
/// If some assertions contradict each other, so does any script that contains them. That holds only
/// if each of their names means the same in both scripts. The declarations and definitions are
/// therefore compared too, after Witan's parser has resolved all names and sorts.
package struct ClaimContent: Sendable {
  private let commands: Set<String>

  /// Nil unless the claim is that of a contradiction, and its script is valid.
  package init?(_ claim: Claim) {
    guard claim.expectation == .unsatisfiable,
      let script = try? Script(ignoringOptionsOf: claim.script)
    else { return nil }
    commands = Set(script.commands.map { script.comparableText(of: $0) })
  }

  /// Whether a proof of this claim also proves the other one.
  package func isPart(of other: ClaimContent) -> Bool { commands.isSubset(of: other.commands) }
}

extension Script {
  /// A command's text without the generated names of functions and sorts, which depend on the
  /// commands before it. Each is replaced by its kind and by the bytes of the author's name, so that
  /// it can't be taken for a bound variable, a predefined function or another name.
  fileprivate func comparableText(of command: Command) -> String {
    var text = ""
    var word: [UInt8] = []
    for byte in command.text.utf8 {
      guard byte.isSeparator else {
        word.append(byte)
        continue
      }
      let whole = String(decoding: exchange(&word, with: []), as: UTF8.self)
      let tester = whole.hasPrefix("is-") ? "is-" : ""
      let name = String(whole.dropFirst(tester.count))
      if let spelling = spellings[name] {
        text += "\(tester)\(name.prefix(1))\(spelling.utf8.filter { $0 != UInt8(ascii: "|") })"
      } else {
        text += whole
      }
      text.unicodeScalars.append(Unicode.Scalar(byte))
    }
    return text
  }
}
