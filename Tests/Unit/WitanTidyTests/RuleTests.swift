import Testing

/// Each rule reports violations, and accepts similar code that is right.
struct RuleTests {
  private func findings(_ rule: Rule, _ text: String, at path: String) -> [String] {
    rule.check(Repository(SourceFile(path, text))).map(\.description)
  }

  @Test func `T13 a domain tag with two purposes is found`() {
    let path = "Sources/Engine/Witan/A.swift"
    #expect(findings(.domainTags, "f(\"witan/1a\")\ng(\"witan/1a\")", at: path).count == 1)
    #expect(findings(.domainTags, "f(\"witan/1a\")\ng(\"witan/1A\")", at: path) == [])
  }

  @Test func `an import that makes a pure module impure is found`() {
    let path = "Sources/Engine/Witan/A.swift"
    for text in [
      "import Foundation", "import Glibc", "@preconcurrency import Dispatch", "import WitanNode",
      "public import struct WitanSimulation.Cluster", "  import CWitanSodium",
      "@_spi(Inside) import Synchronization",
    ] {
      #expect(findings(.purity, text, at: path).count == 1, "\(text)")
    }
    for text in ["import WitanCrypto", "// import Foundation", "let text = \"import Glibc\""] {
      #expect(findings(.purity, text, at: path) == [], "\(text)")
    }
    #expect(
      findings(.purity, "import Foundation", at: "Sources/Command/WitanCommand/A.swift") == [])
    #expect(
      findings(.purity, "import Foundation", at: "Tests/Unit/Engine/WitanTests/A.swift") == [])
  }

  @Test(arguments: [
    ("Runtime/WitanService", 1), ("Applications/Ledger/WitanLedgerNode", 1),
    ("Applications/Ledger/WitanLedgerSimulation", 0),
  ])
  func `an import of the simulator by a node is found`(folder: String, count: Int) {
    let repository = Repository(
      SourceFile("Sources/Simulation/WitanSimulation/A.swift", ""),
      SourceFile("Sources/\(folder)/A.swift", "import WitanSimulation"))
    #expect(Rule.layers.check(repository).count == count)
  }

  @Test func `a guide that names a missing test is found`() {
    let repository = Repository(
      SourceFile("Tests/A.swift", "struct OldTests {}"),
      SourceFile("Sources/Documentation/Operate/Threats.md", "`OldTests`, `GoneTests`"))
    #expect(
      Rule.namedChecks.check(repository).map(\.problem) == ["name what has replaced GoneTests"])
  }

  @Test(arguments: [
    ("enum Denied: UInt8, Error {", 1), ("struct Full: Error {}", 1),
    ("enum DeniedError: UInt8, Error {", 0), ("struct Report: CustomError {", 0),
  ])
  func `an error type with another name is found`(text: String, count: Int) {
    #expect(findings(.errorNames, text, at: "Sources/Engine/Witan/A.swift").count == count)
  }

  @Test func `a fatal error is found`() {
    let text = "fatalError(\"no\")"
    #expect(findings(.noFatalErrors, text, at: "Sources/Engine/Witan/A.swift").count == 1)
    #expect(findings(.noFatalErrors, "// \(text)", at: "Sources/Engine/Witan/A.swift") == [])
    #expect(findings(.noFatalErrors, text, at: "Tests/Unit/Engine/WitanTests/A.swift") == [])
  }

  @Test func `iterating in hash order is found`() {
    let path = "Sources/Engine/Witan/A.swift"
    let declarations = """
      var votes: [ReplicaID: [Vote]] = [:]
      let seen: Set<Digest> = []
      var made = [Int: String]()
      var list: [Vote] = []

      """
    for loop in [
      "for (id, vote) in votes {", "for vote in self.votes.values {", "for id in seen where id {",
      "for key in made.keys {", "seen.forEach { use($0) }", "votes.values.forEach(use)",
    ] {
      #expect(findings(.noHashOrder, declarations + loop, at: path).count == 1, "\(loop)")
      let outside = "Sources/Runtime/WitanNode/A.swift"
      #expect(findings(.noHashOrder, declarations + loop, at: outside) == [])
    }
    for loop in [
      "for vote in list {", "for id in votes.keys.sorted() {", "list.forEach(use)",
      "for id in seen { // any order: only the sum counts", "for vote in votes[id] {",
      "// any order: each is looked at alone\nfor id in seen {",
    ] {
      #expect(findings(.noHashOrder, declarations + loop, at: path) == [], "\(loop)")
    }
  }

  @Test func `comments and the contents of literals aren't code`() {
    let cases = [
      ("a // b", "a "), (#"f("a { b // c") {"#, #"f(") {"#), (#"f("\"{") {"#, #"f(") {"#),
      ("\"\"\"\n } \"\n\"\"\" c", "\n\n c"), ("\"open\nnext", "\"\nnext"),
    ]
    for (source, code) in cases {
      #expect(SourceFile("A.swift", source).codeLines.joined(separator: "\n") == code)
    }
  }
}
