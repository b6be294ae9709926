extension Rule {
  /// The threat model and Consensus.md name what checks each promise and mechanism.
  static let namedChecks = Rule("the tests and checkers that guides name exist") { repository in
    var types: Set<Substring> = []
    for file in repository.files where file.isSwift {
      for line in file.lines where line.holds("struct ") {
        types.formUnion(line.split { !$0.isLetter })
      }
    }
    let guides = repository.files.filter {
      $0.path.hasSuffix("/Threats.md") || $0.path.hasSuffix("/Consensus.md")
    }
    return guides.flatMap { guide in
      guide.text.matches(of: #/`(\w+(?:Tests|Checker|Rules?|Model))`/#).map(\.1)
        .filter { !types.contains($0) }
        .map { Finding(path: guide.path, problem: "name what has replaced \($0)") }
    }
  }
}
