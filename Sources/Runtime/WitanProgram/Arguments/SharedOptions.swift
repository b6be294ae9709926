/// When to colour the output.
enum ColorChoice: String, CaseIterable, Sendable {
  case never
  /// On a terminal, unless `NO_COLOR` is set.
  case auto
  case always
}

/// The options that every command has.
package struct SharedOptions: Hashable, Sendable {
  var json = false
  var color = ColorChoice.auto

  static let parameters: [Parameter<SharedOptions>] = [
    .flag("json", \.json, "print JSON only"),
    .option("color", \.color, .oneOf(placeholder: "WHEN"), "colour: never, auto or always"),
  ]

  static let syntax: [ParameterSyntax] = parameters.described(with: SharedOptions()) + [help]

  /// The parser handles `--help` itself.
  static let help = ParameterSyntax(
    role: .flag, name: "help", placeholder: "", help: "print this help")
}
