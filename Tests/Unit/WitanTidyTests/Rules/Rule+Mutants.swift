extension Rule {
  /// Keeps the planted faults of `.ci/checks/mutants` applicable when the code changes.
  static let mutants = Rule("mutants are small patches that apply") { repository in
    repository.files.filter { $0.path.hasSuffix(".patch") }.flatMap { file in
      Mutant.problems(in: file, of: repository).map { Finding(path: file.path, problem: $0) }
    }
  }
}

/// A fault as a patch: a first line with its class and description, then the hunks for one file.
private struct Mutant {
  struct Hunk: Equatable {
    /// The lines before the change.
    var old = ""
    /// The lines after the change.
    var new = ""
    /// The number of added and removed lines.
    var changed = 0
  }

  /// Larger changes are rewrites.
  private static let mostChanges = 12

  /// The path of the changed file.
  private(set) var target = ""
  private(set) var hunks: [Hunk] = []

  init(_ lines: some Sequence<Substring>) {
    for line in lines {
      if line.hasPrefix("+++ b/") {
        target = String(line.dropFirst("+++ b/".count))
      } else if line.hasPrefix("@@") {
        hunks.append(Hunk())
      } else if !hunks.isEmpty, let mark = line.first {
        let text = line.dropFirst() + "\n"
        if mark != "+" { hunks[hunks.count - 1].old += text }
        if mark != "-" { hunks[hunks.count - 1].new += text }
        if mark != " " { hunks[hunks.count - 1].changed += 1 }
      }
    }
  }

  static func problems(in file: SourceFile, of repository: Repository) -> [String] {
    var problems: [String] = []
    if (file.lines.first ?? "").wholeMatch(of: /[SLV] [A-DFPT]\d+: \S.*[^.]/) == nil {
      problems.append(
        "the first line should contain class and fault, such as S F1: what goes wrong")
    }
    let mutant = Mutant(file.lines)
    guard let target = repository.files.first(where: { $0.path == mutant.target }),
      target.module != nil
    else { return problems + ["should change a file of Sources, not “\(mutant.target)”"] }
    for (index, hunk) in mutant.hunks.enumerated() {
      let places = Array(target.text.utf8).withUnsafeBytes { text in
        Array(hunk.old.utf8).withUnsafeBytes { text.count(of: $0) }
      }
      if hunk.old == hunk.new || places != 1 {
        problems.append("hunk \(index + 1) matches \(places) places of \(mutant.target), not one")
      }
    }
    if !(1...mostChanges).contains(mutant.hunks.reduce(0) { $0 + $1.changed }) {
      problems.append("should change 1 to \(mostChanges) lines")
    }
    return problems
  }
}
