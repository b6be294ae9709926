import WitanText

/// The description of an option, flag or operand. Help and completions are generated from it.
package struct ParameterSyntax: Hashable, Sendable {
  package enum Role: Hashable, Sendable {
    /// `--name`
    case flag
    /// `--name VALUE`, at most once.
    case option
    /// `--name VALUE`, any number of times.
    case repeatableOption
    /// A value without a name.
    case operand(Arity)
  }

  /// The number of values that an operand takes.
  package enum Arity: Hashable, Sendable {
    case one
    case optional
    case any
    /// At least one.
    case some
  }

  package var role: Role
  /// The name without its dashes; for an operand the placeholder.
  package var name: String
  /// Stands for the value in help; empty for a flag.
  package var placeholder: String
  package var help: String
  var defaultText: String?
  /// The values that a shell offers.
  package var candidates: Candidates = .none
  /// The heading under which help lists it.
  package var group = "Options"
  /// The files that the command reads if the value is a folder.
  var filesInFolder: [String] = []

  package var isOperand: Bool { if case .operand = role { true } else { false } }
  package var takesValue: Bool { role != .flag }
  /// Whether the command writes the file that the value names.
  var isWritten: Bool { Self.isWritten(name) }

  /// Whether options of this name write a file. All commands follow this convention.
  static func isWritten(_ name: some StringProtocol) -> Bool {
    name == "out" || name == "events" || name.hasPrefix("save")
  }

  /// `--loss P`, `--json` or `FILE…`.
  var spelling: String {
    switch role {
    case .flag: "--\(name)"
    case .option, .repeatableOption: "--\(name) \(placeholder)"
    case .operand(.one): placeholder
    case .operand(.optional): "[\(placeholder)]"
    case .operand(.any): "[\(placeholder)…]"
    case .operand(.some): "\(placeholder)…"
    }
  }

  /// The help with the default, and whether the option is repeatable.
  var fullHelp: String {
    let notes = [
      role == .repeatableOption ? "repeatable" : nil, defaultText.map { "default: \($0)" },
    ].compactMap(\.self)
    return notes.isEmpty ? help : "\(help) (\(notes.joined(separator: "; ")))"
  }
}
