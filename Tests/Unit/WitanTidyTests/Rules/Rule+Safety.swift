extension Rule {
  /// The formatter rejects `try!` and `as!`.
  static let noFatalErrors = Rule("Sources don't call fatalError") { file in
    guard file.path.hasPrefix("Sources/") else { return [] }
    return file.codeLines.enumerated().filter { $0.element.holds("fatalError(") }.map {
      Finding(path: file.path, line: $0.offset + 1, problem: "throw an error instead of fatalError")
    }
  }

  static let errorNames = Rule("the name of an error type ends in Error") { file in
    guard file.path.hasPrefix("Sources/") || file.path.hasPrefix("Tests/Kit/") else { return [] }
    return file.codeLines.enumerated().compactMap { index, line in
      guard line.holds(" Error"),
        let name = line.firstMatch(of: #/(?:struct|enum|class) (\w+):[\w, ]* ?\bError\b/#)?.1,
        !name.hasSuffix("Error")
      else { return nil }
      return Finding(path: file.path, line: index + 1, problem: "end the name \(name) in Error")
    }
  }

  static let portable = Rule("only CWitanSystem depends on the platform") { file in
    let foreign =
      ["import Glibc", "import Darwin"] + (file.module == nil ? [] : ["import Foundation"])
    return file.codeLines.enumerated().filter { foreign.contains(String($0.element)) }.map {
      Finding(
        path: file.path, line: $0.offset + 1, problem: "add a function to CWitanSystem instead")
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
}
