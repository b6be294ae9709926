/// A rule that the whole repository follows.
struct Rule: Sendable, CustomStringConvertible {
  let description: String
  let check: @Sendable (Repository) -> [Finding]

  init(_ description: String, check: @escaping @Sendable (Repository) -> [Finding]) {
    self.description = description
    self.check = check
  }

  /// A rule that checks each Swift file by itself.
  init(_ description: String, each check: @escaping @Sendable (SourceFile) -> [Finding]) {
    self.init(description) { $0.files.filter(\.isSwift).flatMap(check) }
  }
}

/// A violation of a rule.
struct Finding: Hashable, Sendable, CustomStringConvertible {
  var path: String
  /// Nil when the whole file is meant.
  var line: Int?
  /// The problem and its remedy.
  var problem: String

  var description: String { "\(path)\(line.map { ":\($0)" } ?? ""): \(problem)" }
}
