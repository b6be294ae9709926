extension Rule {
  static let noMarks = Rule("nothing is marked as unfinished") { repository in
    // These tests contain the marks.
    repository.files.filter {
      !$0.path.hasPrefix("Tests/TidyTests/") && $0.text.holds("TODO", "FIXME", "XXX", "HACK")
    }.flatMap { file in
      findings(#/\b(?:TODO|FIXME|XXX|HACK)\b/#, in: file) {
        "remove \($0): finish it or open an issue"
      }
    }
  }

  static let plainNames = Rule("types and folders aren't called Util, Helper, Common or Manager") {
    $0.files.flatMap { file -> [Finding] in
      var names = file.folders.map { (name: $0, line: nil as Int?) }
      for (index, line) in file.codeLines.enumerated()
      where line.holds("Util", "Helper", "Common", "Manager", "Misc") {
        let declaration = #/\b(?:struct|class|enum|actor|protocol|typealias)\s+(\w+)/#
        names += line.matches(of: declaration).map { (String($0.1), index + 1) }
      }
      return names.filter { $0.name.holds("Util", "Helper", "Common", "Manager", "Misc") }
        .compactMap { name, line in
          // A word ends before the next capital: "Commonwealth" is allowed.
          name.firstMatch(
            of: #/(?:Util(?:s|ity|ities)?|Helpers?|Common|Managers?|Misc)(?![a-z])/#
          ).map {
            Finding(
              path: file.path, line: line,
              problem: "\(name): replace \"\($0.0)\" by what it does")
          }
        }
    }
  }

  /// The formatter rejects `try!` and `as!`.
  static let noFatalErrors = Rule("Sources don't call fatalError") { file in
    guard file.path.hasPrefix("Sources/") else { return [] }
    return file.codeLines.enumerated().filter { $0.element.holds("fatalError(") }.map {
      Finding(path: file.path, line: $0.offset + 1, problem: "throw an error instead of fatalError")
    }
  }

  /// A signature or digest of one kind must never be valid as another kind.
  static let domainTags = Rule("each domain tag belongs to one purpose") { repository in
    var owners: [Substring: String] = [:]
    var findings: [Finding] = []
    for file in repository.files
    where file.isSwift && file.module != nil && file.text.holds("witan/1") {
      for (index, line) in file.lines.enumerated() where line.holds("witan/1") {
        // Comments count only where they spell a tag that is written as a number.
        guard !line.holds("///") || line.holds("little-endian"),
          let tag = line.firstMatch(of: #/"witan/1\w/#)?.0.dropFirst(),
          let other = owners.updateValue(file.path, forKey: tag)
        else { continue }
        findings.append(Finding(path: file.path, line: index + 1, problem: "\(other) uses \(tag)"))
      }
    }
    return findings
  }

  static let plainWords = Rule("comments and articles are plain technical English") { repository in
    repository.files.filter { $0.module != nil }.flatMap { file in
      let text = file.lines.map { line in
        file.isSwift ? line.firstRange(of: "//").map { line[$0.lowerBound...] } ?? "" : line
      }
      .map { $0.replacing(#/`[^`]+`/#, with: "") }
      // The first lines of comments.
      let heads = zip(text, [""] + text).map { $1.isEmpty ? $0 : "" }
      return findings(
        #/\b(?i:(?:no|some|every)body|whoever|so many|liars?|would else|comes to|hangs on)\b/#,
        in: file, text
      ) { "\"\($0)\": name the role, the number or the condition" }
        + findings(#/^\/\/\/ (?:What|How|Who|Whose|Where)\b/#, in: file, heads) {
          "\"\($0) …\": begin with a noun"
        }
    }
  }

  private static func findings(
    _ pattern: Regex<Substring>, in file: SourceFile, _ lines: [Substring]? = nil,
    problem: (Substring) -> String
  ) -> [Finding] {
    (lines ?? file.lines).enumerated().compactMap { index, line in
      line.isEmpty
        ? nil
        : line.firstMatch(of: pattern).map {
          Finding(path: file.path, line: index + 1, problem: problem($0.0))
        }
    }
  }
}
