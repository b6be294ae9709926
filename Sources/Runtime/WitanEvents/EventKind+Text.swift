import WitanText

extension EventKind {
  /// The kind of this name, in any case.
  package init(named text: String) throws(Diagnostic) {
    guard let kind = Self.allCases.first(where: { $0.name == text.uppercased() }) else {
      let guess = Suggestion.nearest(to: String(text.prefix(64)), among: Self.allCases.map(\.name))
      throw Diagnostic(
        "isn't a kind of event", remedy: "did you mean \(guess ?? "BLOCK_PROPOSED")?")
    }
    self = kind
  }
}
