extension Rule {
  /// The modules that only compute, without clocks, files or threads, each with the libraries that
  /// it may import. `Package.swift` says which targets may import each other, and the release build
  /// of `.ci/run` checks it.
  static let pureModules: [String: Set<String>] = [
    "WitanText": [], "WitanDraw": [], "WitanSpecification": [], "Witan": [], "WitanLedger": [],
    "WitanRollup": [],
    "WitanGossip": [],
    "WitanCrypto": ["CWitanCrypto", "CWitanSodium", "Synchronization"],
    "WitanState": ["CWitanCrypto", "Synchronization"],
    "WitanProofs": ["CWitanZ3", "Synchronization"],
  ]

  static let layers = Rule("a pure module imports only other pure modules") { file in
    guard let module = file.module, let allowed = pureModules[module] else { return [] }
    let kinds: Set<Substring> = [
      "struct", "class", "enum", "protocol", "func", "var", "let", "typealias", "actor",
    ]
    return file.codeLines.enumerated().compactMap { index, line in
      guard line.holds("import ") else { return nil }
      let path = line.split(separator: " ").drop { $0 != "import" }.dropFirst()
      guard let imported = path.first(where: { !kinds.contains($0) })?.split(separator: ".").first,
        pureModules[String(imported)] == nil, !allowed.contains(String(imported))
      else { return nil }
      return Finding(
        path: file.path, line: index + 1,
        problem: "\(module) must not import \(imported): it has to stay free of I/O and clocks")
    }
  }
}
