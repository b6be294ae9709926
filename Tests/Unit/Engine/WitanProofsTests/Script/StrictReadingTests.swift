import Testing

@testable import WitanProofs

/// Text that means something else to z3, or to a human, is never proved.
struct StrictReadingTests {
  @Test(
    arguments: [
      ("(push)(assert false)(check-sat)(pop)(check-sat-using smt)", .command("check-sat-using")),
      ("(set-option :global-decls |true|)", .expected(.boolean, found: "another value")),
      ("(push)(maximize 1)(pop)(assert false)(check-sat)", .command("maximize")),
      ("(push)(assert false)(check-sat)(pop)(assert true)", .unasked),
      ("(push)(assert false)(check-sat)(pop)(exit)(check-sat)", .misplaced("check-sat")),
      (";\r(assert false);\r; a comment\n(assert true)", .character(13)),
      ("(assert false)\r(assert true) ", .character(13)),
      (
        "(assert false)(check-sat)(check-sat)(set-option :rewriter.hi_div0 false)",
        .option(":rewriter.hi_div0")
      ),
    ] as [(String, ScriptError.Reason)])
  func `F107 what isn't understood is refused, wherever it stands`(
    _ text: String, _ reason: ScriptError.Reason
  ) {
    let refusal = #expect(throws: ScriptError.self) {
      try ScriptSplitter.scripts(in: Array(text.utf8))
    }
    #expect(refusal?.reason == reason)
  }

  @Test func `a file may be larger than a claim`() throws {
    let question =
      "(push)(assert false)(check-sat)(pop);\(String(repeating: "-", count: 1_000))\r\n"
    let parts = try ClaimFile.parts(of: Array(String(repeating: question, count: 300).utf8))
    #expect(try parts.count == 300 && Script(parts[299]).commands.map(\.line) == [300])
  }

  @Test(arguments: [
    ("(ite (<= n 0) 0 (+ 1 (f (- n 1) m l)))", true), ("(ite (< n m) (f (+ n 1) m l) 0)", true),
    ("(match l ((nil 0) ((cons h t) (f (+ n h) m t))))", true),
    ("(ite (= l nil) 0 (f n m (tail l)))", true),
    ("(ite (and (> n 0) (> m 0)) (f (- n 1) (f n (- m 1) l) l) 0)", true),
    ("(+ 1 (f n m l))", false), ("(+ 1 (f n m (tail l)))", false),
    ("(ite (= l nil) (+ 1 (f n m (tail l))) 0)", false),
    ("(ite (<= n 0) (f (- n 1) m l) 0)", false), ("(ite (> n 0) (+ 1 (f (- n 0) m l)) 0)", false),
    ("(ite (< n m) (f (+ n 1) (+ m 1) l) 0)", false),
    ("(ite (or (> n 0) true) (f (- n 1) m l) 0)", false),
    ("(+ 1 (ite (> n 0) (f (- n 1) m l) (f (+ n 1) m l)))", false),
  ])
  func `a recursive function gets its equation only if it terminates`(
    _ body: String, _ terminates: Bool
  ) throws {
    let definitions = """
      (declare-datatype L ((nil) (cons (head Int) (tail L))))(define-fun-rec f ((n Int) (m Int) (l L)) Int \(body))
      """
    func outcome(_ assertion: String) throws -> String {
      Z3Solver().ruling(
        on: try Claim("f", script: Array("\(definitions)(assert \(assertion))".utf8))
      )
      .outcome.word
    }
    #expect(try outcome("(distinct (f 0 0 nil) 0)") == (terminates ? "proved" : "rejected"))
    #expect(try outcome("(let ((f 0)) (= f 0))") == "refuted")
  }
}
