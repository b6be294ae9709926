import Testing

/// Each rule reports violations, and accepts similar code that is right.
@Suite struct RuleTests {
  private func findings(_ rule: Rule, _ text: String, at path: String) -> [String] {
    rule.check(Repository(SourceFile(path, text))).map(\.description)
  }

  @Test func `a file that is too long is found`() {
    let path = "Sources/Witan/Long.swift"
    let long = String(repeating: "\n", count: 500)
    #expect(
      findings(.shortFiles, long, at: path) == [
        "\(path): has 501 lines, 500 are allowed; split it by subject"
      ])
    #expect(findings(.shortFiles, String(long.dropLast()), at: path) == [])
  }

  @Test func `a function that is too long is found`() {
    let path = "Sources/Witan/Long.swift"
    func source(_ head: String, _ lines: Int) -> String {
      "struct S {\n  \(head) {\n" + String(repeating: "    work()\n", count: lines - 2) + "  }\n}\n"
    }
    for head in ["func long(_ a: [Int] = { [] }()) throws -> Int", "init()", "var long: Int"] {
      #expect(findings(.shortFunctions, source(head, 71), at: path).count == 1, "\(head)")
      #expect(findings(.shortFunctions, source(head, 70), at: path) == [], "\(head)")
    }
    #expect(
      findings(.shortFunctions, source("func long()", 71), at: path) == [
        "\(path):2: func long has 71 lines, 70 are allowed; split it"
      ])
    let wrapped = source("func wrapped(\n    _ a: Int\n  ) -> A\n  where A: B\n  {", 68)
    #expect(findings(.shortFunctions, wrapped.replacing("{ {", with: "{"), at: path).count == 1)
  }

  @Test func `T13 a domain tag with two purposes is found`() {
    let path = "Sources/Witan/A.swift"
    #expect(findings(.domainTags, "f(\"witan/1a\")\ng(\"witan/1a\")", at: path).count == 1)
    #expect(findings(.domainTags, "f(\"witan/1a\")\ng(\"witan/1A\")", at: path) == [])
  }

  @Test func `long types and closures aren't functions`() {
    let body = String(repeating: "    work()\n", count: 80)
    for head in ["struct S", "protocol P", "let a = b", "extension A where B: C"] {
      #expect(findings(.shortFunctions, "  \(head) {\n\(body)  }\n", at: "A.swift") == [])
    }
    let requirement = "  func required()\n\n  struct S {\n\(body)  }\n"
    #expect(findings(.shortFunctions, requirement, at: "A.swift") == [])
  }

  @Test func `an import that makes a pure module impure is found`() {
    let path = "Sources/Witan/A.swift"
    for text in [
      "import Foundation", "import Glibc", "@preconcurrency import Dispatch", "import WitanNode",
      "public import struct WitanSimulation.Cluster", "  import CSodium",
      "@_spi(Inside) import Synchronization",
    ] {
      #expect(findings(.layers, text, at: path).count == 1, "\(text)")
    }
    for text in ["import WitanCrypto", "// import Foundation", "let text = \"import Glibc\""] {
      #expect(findings(.layers, text, at: path) == [], "\(text)")
    }
    #expect(findings(.layers, "import Foundation", at: "Sources/WitanCommand/A.swift") == [])
    #expect(findings(.layers, "import Foundation", at: "Tests/WitanTests/A.swift") == [])
  }

  @Test func `a module without a landing page is found`() {
    let code = SourceFile("Sources/WitanNews/A.swift", "")
    let path = "Sources/WitanNews/WitanNews.docc/WitanNews.md"
    #expect(Rule.landingPages.check(Repository(code)).map(\.path) == [path])
    let wrong = SourceFile(path, "# News\n")
    #expect(Rule.landingPages.check(Repository(code, wrong)).count == 1)
    let right = SourceFile(path, "# ``WitanNews``\n\nWhat it is.\n")
    #expect(Rule.landingPages.check(Repository(code, right)) == [])
    let library = SourceFile("Sources/CSodium/module.modulemap", "")
    #expect(Rule.landingPages.check(Repository(library)) == [])
  }

  @Test func `a mark left behind is found`() {
    for mark in ["TODO", "FIXME", "XXX", "HACK"] {
      let text = "let a = 1\n// \(mark): later\n"
      #expect(findings(.noMarks, text, at: "Sources/Witan/A.swift").count == 1)
      #expect(findings(.noMarks, text, at: "README.md").count == 1)
    }
    #expect(findings(.noMarks, "let HACKED = todo", at: "Sources/Witan/A.swift") == [])
  }

  @Test func `a name that says nothing is found`() {
    let path = "Sources/Witan/A.swift"
    for name in ["ByteUtils", "TestHelper", "SessionManager", "Common", "MiscTypes", "HashUtility"]
    {
      #expect(findings(.plainNames, "struct \(name) {}", at: path).count == 1, "\(name)")
      #expect(findings(.plainNames, "", at: "Sources/Witan/\(name)/A.swift").count == 1)
      #expect(findings(.plainNames, "", at: "Sources/Witan/\(name).swift").count == 1)
    }
    for text in ["struct Commonwealth {}", "FileManager.default", "// class FooManager"] {
      #expect(findings(.plainNames, text, at: path) == [], "\(text)")
    }
  }

  @Test func `a fatal error is found`() {
    let text = "fatalError(\"no\")"
    #expect(findings(.noFatalErrors, text, at: "Sources/Witan/A.swift").count == 1)
    #expect(findings(.noFatalErrors, "// \(text)", at: "Sources/Witan/A.swift") == [])
    #expect(findings(.noFatalErrors, text, at: "Tests/WitanTests/A.swift") == [])
  }

  @Test func `vague words in comments are found`() {
    let path = "Sources/WitanDraw/A.swift"
    for text in [
      "/// Whoever calls it.", "a() // so many", "/// What it does.", "/// A sum comes to 3.",
    ] {
      #expect(findings(.plainWords, text, at: path).count == 1, "\(text)")
    }
    for text in ["/// A number.", "/// Whether it is one.", "let nobody = 1"] {
      #expect(findings(.plainWords, text, at: path) == [], "\(text)")
    }
  }

  @Test func `mutants that don't apply or lack a description are found`() {
    let code = SourceFile("Sources/Witan/A.swift", "func a() {\n  b()\n  c()\n}\n")
    let good = """
      S F6: a is done without b

      --- a/Sources/Witan/A.swift
      +++ b/Sources/Witan/A.swift
      @@ -1,3 +1,2 @@
       func a() {
      -  b()
         c()

      """
    func problems(_ patch: String) -> [String] {
      Rule.mutants.check(Repository(code, SourceFile("Tests/Mutants/no-b.patch", patch)))
        .map(\.problem)
    }
    #expect(problems(good) == [])
    #expect(
      problems(good.replacing("-  b()", with: "-  d()")) == [
        "hunk 1 matches 0 places of Sources/Witan/A.swift, not one"
      ])
    #expect(
      problems(good.replacing("S F6: a", with: "a")) == [
        "the first line should contain class and fault, such as S F1: what goes wrong"
      ])
    #expect(problems(good.replacing("A.swift", with: "B.swift")).count == 1)
    #expect(
      problems(good.replacing("-  b()", with: "   b()")) == [
        "hunk 1 matches 1 places of Sources/Witan/A.swift, not one", "should change 1 to 12 lines",
      ])
  }

  @Test func `iterating in hash order is found`() {
    let path = "Sources/Witan/A.swift"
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
      let outside = "Sources/WitanNode/A.swift"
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
