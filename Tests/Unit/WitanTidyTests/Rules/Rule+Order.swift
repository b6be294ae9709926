extension Rule {
  /// Hash tables are iterated in another order in each run, which breaks replay.
  ///
  /// The rule knows a table by its declaration in the same file. A comment that begins with
  /// `// any order:`, on the line or above it, explains why the order doesn't matter.
  static let noHashOrder = Rule("pure modules never iterate in hash order") { file in
    guard let module = file.module, pureModules[module] != nil else { return [] }
    let tables = tables(declaredIn: file)
    guard !tables.isEmpty else { return [] }
    return file.codeLines.enumerated().compactMap { index, code in
      guard code.holds("for ", "forEach"), let name = iterated(in: code), tables.contains(name),
        !file.lines[max(0, index - 1)...index].contains(where: { $0.contains("any order:") })
      else { return nil }
      return Finding(
        path: file.path, line: index + 1,
        problem: "iterates over \(name) in hash order; sort it, or explain with // any order:")
    }
  }

  /// The name of the collection over which a line iterates, without views like `keys`.
  private static func iterated(in code: Substring) -> Substring? {
    if let match = code.firstMatch(of: #/\bfor\s+.*?\bin\s+([^{]*)/#), !match.1.contains(".sorted")
    {
      let expression = match.1.split(separator: " where ").first ?? match.1
      return expression.split { $0 == "." || $0 == " " }
        .last { !["keys", "values", "indices", "enumerated()"].contains($0) }
    }
    return code.firstMatch(of: #/\b(\w+)(?:\.keys|\.values)?\.forEach\b/#)?.1
  }

  /// The variables whose type or initial value is a set or a dictionary.
  private static func tables(declaredIn file: SourceFile) -> Set<Substring> {
    let typed = #/\b(?:var|let)\s+(\w+)\s*:\s*(?:Set<|Dictionary<|\[[\w.<>]+\s*:\s*[^\]]+\])/#
    let made =
      #/\b(?:var|let)\s+(\w+)\s*=\s*(?:Set[<(]|Dictionary[<(]|\[[\w.<>]+\s*:\s*[\w.<>\[\]?]+\]\()/#
    return Set(
      file.codeLines.filter { $0.holds("var ", "let ") && $0.holds("Set", "Dictionary", "[") }
        .flatMap { line in (line.matches(of: typed) + line.matches(of: made)).map(\.1) })
  }
}
