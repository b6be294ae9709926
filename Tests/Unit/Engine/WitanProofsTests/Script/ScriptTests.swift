import Testing

@testable import WitanProofs

struct ScriptTests {
  private func refusal(_ text: String) -> ScriptError? {
    do throws(ScriptError) {
      _ = try Script(text)
      return nil
    } catch { return error }
  }

  @Test func `the solver's text is generated from the tokens`() throws {
    let script = try Script(
      """
      ; a comment with (assert false) in it
      (set-info :source |nothing (assert false) here|)
      (set-logic QF_LIA)
      (declare-const   x Int) (declare-fun f (Int |Int|) Bool)
      (assert (and (> x 2) ; trailing
        (f x x)))
      (check-sat)
      (exit)
      """)
    #expect(
      script.solverText == """
        (declare-const f0 Int)
        (declare-fun f1 (Int Int) Bool)
        (assert (and (> f0 2) (f1 f0 f0)))
        """)

    #expect(script.information.map(\.keyword) == [":source"])
    #expect(script.commands.map(\.line) == [4, 4, 5])
  }

  @Test func `strings, quoted symbols and comments can't hide commands`() throws {
    let script = try Script(
      """
      (set-info :notes "say ""(exit)"" ; |no|")
      (declare-const |a ; b ( "| Int)
      (assert (= |a ; b ( "| 3))
      """)
    #expect(script.commands.count == 2)
    #expect(script.spellings["f0"] == "|a ; b ( \"|")
  }

  @Test func `a script can state its status`() throws {
    #expect(try Script("(set-info :status unsat)(assert false)").status == .unsat)
    #expect(try Script("(set-info :status sat)(assert true)").status == .sat)
    #expect(try Script("(assert true)").status == nil)
  }

  /// Invalid scripts with the line, column and text of the error.
  static let refusals: [(String, String)] = [
    (
      "(set-option :regular-output-channel \"x\")",
      "1:13 the option :regular-output-channel isn't known to be harmless; remove it"
    ),
    ("(asert true)", "1:2 the command asert isn't admitted"),
    ("(|assert| true)", "1:2 expected the name of a command, found |assert|"),
    ("(assert true", "1:13 expected ), found the end"),
    ("(assert (and true)", "1:19 expected ), found the end"),
    ("assert true", "1:1 expected a command in parentheses, found assert"),
    ("(assert true))", "1:14 this closing parenthesis has no counterpart"),
    ("", "1:1 there is no assertion"),
    ("(declare-const x Int)", "1:22 there is no assertion"),
    ("(assert \"abc)", "1:9 this string isn't closed"),
    ("(assert |abc)", "1:9 this quoted symbol isn't closed"),
    ("(assert |a\\b|)", "1:11 the character 0x5c isn't allowed here"),
    ("(assert \u{0})", "1:9 the character 0x0 isn't allowed here"),
    ("(assert ; \u{7}\n true)", "1:11 the character 0x7 isn't allowed here"),
    ("(assert é)", "1:9 the character 0xc3 isn't allowed here"),
    ("(assert \"é\" é)", "1:13 the character 0xc3 isn't allowed here"),
    ("(assert 007)", "1:9 this isn't a valid SMT-LIB number"),
    ("(assert 1.)", "1:9 this isn't a valid SMT-LIB number"),
    ("(assert 12ab)", "1:9 this isn't a valid SMT-LIB number"),
    ("(assert #xZ)", "1:9 this isn't a valid SMT-LIB number"),
    ("(assert (= -5 3))", "1:12 SMT-LIB has no negative numbers; write (- 5) for -5"),
    ("(assert #z)", "1:9 the character 0x23 isn't allowed here"),
    ("(assert (and :named x))", "1:14 expected a term, found :named"),
    (
      "(define-fun and ((a Bool)) Bool true)",
      "1:13 and is reserved; choose another name"
    ),
    ("(declare-const |true| Bool)", "1:16 |true| is reserved; choose another name"),
    ("(assert (let ((not true)) not))", "1:16 not is reserved; choose another name"),
    ("(assert (forall ((+ Int)) true))", "1:19 + is reserved; choose another name"),
    ("(declare-const x Int)(declare-const |x| Bool)", "1:37 |x| is already declared"),
    ("(assert (not (< 5)))", "1:15 < can't have these arguments"),
    ("(assert (|=| 5))", "1:10 |=| can't have these arguments"),
    ("(assert ((_ <) 5))", "1:14 expected a number, found )"),
    ("(assert (let ((x true) (x false)) x))", "1:25 x is already declared"),
    ("(assert (forall ((x Int) (|x| Bool)) x))", "1:27 |x| is already declared"),
    ("(define-fun f ((x Int) (x Bool)) Bool x)(assert true)", "1:25 x is already declared"),
    (
      "(declare-const x (=> Int Int))(assert true)",
      "1:19 => is neither declared nor part of an accepted theory"
    ),
    (
      "(assert (forall ((x (=> Int Int))) true))",
      "1:22 => is neither declared nor part of an accepted theory"
    ),
    (
      "(assert (= (str.len s) 1))",
      "1:13 Z3 isn't reliable for str.len; use numbers or a datatype"
    ),
    (
      "(assert (distinct \"a\" \"b\"))",
      "1:19 Z3 isn't reliable for \"a\"; use numbers or a datatype"
    ),

    (
      "(declare-const x Float32)(assert true)",
      "1:18 Z3 isn't reliable for Float32; use Real, or integers in a smaller unit"
    ),
    (
      "(assert (= 1.0 (root-obj (^ (+ x 1) 3000) 1)))",
      "1:27 Z3 isn't reliable for ^; write a product"
    ),
    ("(declare-const x (Array 3 Int))", "1:25 expected a sort, found 3"),
    ("(declare-datatype T ((and)))", "1:23 and is reserved; choose another name"),
    ("(assert (lambda ((x Int)) x))", "1:18 expected a name, found ("),
    ("(assert (push 1))", "1:10 push is neither declared nor part of an accepted theory"),
    (
      "(declare-datatype P ((mk (a Bool))))(assert (match (mk false) (((mk true) true))))",
      "1:69 true is reserved; choose another name"
    ),
    ("(assert (let ((x true)) x false))", "1:27 expected ), found false"),
    ("(assert (let ((x false))))", "1:25 expected a term, found )"),
    ("(assert (= ((_ repeat 65537) #b1) #b1))", "1:23 too many units in an index; at most 65536"),
    ("(declare-const x (_ BitVec 8193))", "1:28 too many bits in a word; at most 8192"),
    (
      "(assert (distinct (_ bv1 65536) (_ bv1 65536)))",
      "1:33 too many bits in a word; at most 8192"
    ),
    ("(assert (= (_ bvhex1 65536) x))", "1:15 bvhex1 can't have these arguments"),
    (
      "(declare-const x (_ bv 65536))", "1:21 bv is neither declared nor part of an accepted theory"
    ),
    ("(assert true)(check-sat)(assert false)", "1:26 assert isn't allowed here"),
    ("(assert true)(check-sat)(check-sat)", "1:26 check-sat isn't allowed here"),
    ("(include \"/etc/passwd\")", "1:2 the command include isn't admitted"),
    ("(declare-const x)", "1:17 expected a sort, found )"),
    ("(assert)", "1:8 expected a term, found )"),
  ]

  @Test(arguments: refusals)
  func `an error names the problem, line and column`(_ text: String, _ reason: String) {
    let found = refusal(text)
    #expect(found.map { "\($0.line):\($0.column) \($0.reason)" } == reason)
  }

  @Test func `quoted words are never syntax`() {
    for word in Vocabulary.reserved.sorted() {
      #expect(refusal("(assert (|\(word)| ((true false)) true))") != nil)
    }
  }

  /// In the style of verifiers and of other solvers' tests, with the outcome of each question.
  @Test(arguments: [
    (
      "(set-option :produce-models true)(set-logic AUFBVFPDTNIRA)(set-info :smt-lib 2)(assert false)(check-sat)(get-model)",
      "proved"
    ),
    (
      "(declare-sort uni 0)(declare-fun bool () uni)(declare-const k!0 uni)(assert (! (distinct bool k!0 bool) :named is-even))",
      "proved"
    ),
    ("(declare-const r Real)(assert (> r 1))(assert (< (* 2 r) 3))", "refuted"),
    (
      "(declare-datatypes () ((List (nil) (cons (head Int) (tail List)))))(declare-const l List)(assert (= l (cons 1 l)))",
      "proved"
    ),
    (
      "(declare-const p Bool)(assert p)(push 1)(assert (not p))(check-sat)(pop 1)(check-sat)(check-sat-assuming ((not p)))",
      "proved refuted proved"
    ),
    (
      "(push 2)(declare-const x Int)(assert (< x x))(pop 1)(declare-const x Bool)(assert x)(check-sat)",
      "refuted"
    ),
    (
      "(declare-const a (_ BitVec 1))(declare-const b (_ BitVec 1))(declare-const c (_ BitVec 1))(assert (distinct a b c))",
      "proved"
    ),
    ("(assert false)(check-sat)(push)(assert true)(pop)", "proved"),
    ("(set-option :rlimit 0)(set-option :TIMEOUT 1)(assert false)", "proved"),
    (
      "(set-option :global-decls true)(push)(define-const p Bool false)(pop)(assert p)(check-sat)",
      "proved"
    ),
    (
      "(define-const p Bool true)(reset-assertions)(define-const p Bool false)(assert p)(check-sat)",
      "rejected"
    ),
    (
      "(declare-datatype B (par (T) ((b (c T)))))(declare-datatype E ((e (f (B E)))))(assert false)",
      "rejected"
    ),
    ("(assert (distinct (bv2nat #xD) 13))", "proved"),
  ])
  func `files of other tools are read`(_ text: String, _ outcomes: String) throws {
    let claims = try ClaimFile.parts(of: Array(text.utf8)).map { try Claim("part", script: $0) }
    #expect(Z3Solver().rulings(on: claims).map(\.outcome.word).joined(separator: " ") == outcomes)
  }

  @Test func `invalid UTF-8 is reported with its position`() {
    let bytes = Array("(assert true)\n; ".utf8) + [0xC3, 0x28] + Array("\n".utf8)
    #expect(throws: ScriptError(.invalidUTF8, at: 16, in: bytes)) { try Script(bytes) }
    #expect(ScriptError(.invalidUTF8, at: 16, in: bytes).line == 2)
  }

  @Test func `every limit is exact`() {
    func nested(_ depth: Int) -> String {
      "(assert " + String(repeating: "(not ", count: depth) + "true"
        + String(repeating: ")", count: depth) + ")"
    }
    #expect(refusal(nested(ScriptBounds.depth)) == nil)
    #expect(refusal(nested(ScriptBounds.depth + 1))?.reason == .tooMany(.depth, limit: 512))
    func numbered(_ digits: Int) -> String {
      "(assert (= 1 1\(String(repeating: "0", count: digits - 1))))"
    }
    #expect(refusal(numbered(ScriptBounds.digits)) == nil)
    #expect(refusal(numbered(ScriptBounds.digits + 1))?.reason == .tooMany(.digits, limit: 1024))
    func named(_ bytes: Int) -> String {
      "(declare-const \(String(repeating: "x", count: bytes)) Int)(assert true)"
    }
    #expect(refusal(named(ScriptBounds.symbolBytes)) == nil)
    #expect(
      refusal(named(ScriptBounds.symbolBytes + 1))?.reason == .tooMany(.symbolBytes, limit: 256))
    let asserts = String(repeating: "(assert true)", count: ScriptBounds.commands)
    #expect(refusal(asserts) == nil)
    #expect(refusal(asserts + "(exit)")?.reason == .tooMany(.commands, limit: 8192))
    let long = [UInt8](repeating: 0x20, count: ScriptBounds.bytes + 1)
    #expect(throws: ScriptError(.tooLong(long.count), at: 0, in: [])) { try Script(long) }
    let words = "(assert (and" + String(repeating: " true", count: ScriptBounds.tokens) + "))"
    #expect(refusal(words)?.reason == .tooLong(words.utf8.count))
    let short = "(assert (and" + String(repeating: "()", count: ScriptBounds.tokens) + "))"
    #expect(refusal(short)?.reason == .tooMany(.tokens, limit: 65_536))
  }

  @Test func `definitions that grow exponentially are rejected before they are expanded`() {
    var text = "(define-fun f0 ((x Int)) Int (+ x x))"
    for level in 1...40 {
      text += "(define-fun f\(level) ((x Int)) Int (f\(level - 1) (f\(level - 1) x)))"
    }
    text += "(assert (= (f40 1) 1))"
    #expect(refusal(text)?.reason == .tooMany(.expansion, limit: ScriptBounds.expansion))
    var sorts = "(define-sort S0 (X) (Array X X))"
    for level in 1...40 { sorts += "(define-sort S\(level) (X) (S\(level - 1) (S\(level - 1) X)))" }
    sorts += "(assert true)"
    #expect(refusal(sorts)?.reason == .tooMany(.sortBytes, limit: 512))
  }
}
