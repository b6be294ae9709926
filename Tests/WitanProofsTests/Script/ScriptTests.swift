import Testing

@testable import WitanProofs

struct ScriptTests {
  private func refusal(_ text: String) -> ScriptRefusal? {
    do throws(ScriptRefusal) {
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
        (set-logic QF_LIA)
        (declare-const x Int)
        (declare-fun f (Int |Int|) Bool)
        (assert (and (> x 2) (f x x)))
        """)
    #expect(script.logic == "QF_LIA")
    #expect(script.information.map(\.keyword) == [":source"])
    #expect(script.commands.map(\.line) == [3, 4, 4, 5])
  }

  @Test func `strings, quoted symbols and comments can't hide commands`() throws {
    let script = try Script(
      """
      (set-info :notes "say ""(exit)"" ; |no|")
      (declare-const |a ; b ( "| Int)
      (assert (= |a ; b ( "| 3))
      """)
    #expect(script.commands.count == 2)
    #expect(script.declarations.first?.name == "a ; b ( \"")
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
      "1:2 the command set-option isn't admitted; leave it out"
    ),
    ("(assert true)\n  (echo \"hi\")", "2:4 the command echo isn't admitted; leave it out"),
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
    ("(set-logic HORN)(assert true)", "1:12 the logic HORN isn't known; write ALL"),
    ("(assert true)(set-logic ALL)", "1:15 set-logic isn't allowed here"),
    ("(set-info :smt-lib 2)(assert true)", "1:11 the attribute :smt-lib isn't admitted"),
    ("(assert (! true :foo 3))", "1:17 the attribute :foo isn't admitted"),
    ("(assert (and :named x))", "1:14 expected a term, found :named"),
    (
      "(define-fun and ((a Bool)) Bool true)",
      "1:13 and is reserved; choose another name"
    ),
    ("(declare-const |true| Bool)", "1:16 |true| is reserved; choose another name"),
    ("(assert (let ((not true)) not))", "1:16 not is reserved; choose another name"),
    ("(assert (forall ((+ Int)) true))", "1:19 + is reserved; choose another name"),
    ("(declare-const x Int)(declare-const |x| Bool)", "1:37 |x| is already declared"),
    ("(assert (not (< 5)))", "1:18 expected a term, found )"),
    ("(assert (|=| 5))", "1:15 expected a term, found )"),
    ("(assert ((_ <) 5))", "1:13 < isn't admitted in terms"),
    ("(assert (let ((x true) (x false)) x))", "1:25 x is already declared"),
    ("(assert (forall ((x Int) (|x| Bool)) x))", "1:27 |x| is already declared"),
    ("(define-fun f ((x Int) (x Bool)) Bool x)(assert true)", "1:25 x is already declared"),
    (
      "(declare-const x (=> Int Int))(assert true)",
      "1:19 Z3 isn't reliable for =>; write Array"
    ),
    (
      "(assert (forall ((x (=> Int Int))) true))",
      "1:22 Z3 isn't reliable for =>; write Array"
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
      "(assert (= (bv2nat #xF) 15))",
      "1:13 Z3 isn't reliable for bv2nat; use bit vectors, widened by zero_extend or sign_extend"
    ),
    (
      "(assert ((_ divisible 7) 14))",
      "1:13 Z3 isn't reliable for divisible; write (= (mod x 7) 0)"
    ),
    (
      "(declare-const x Float32)(assert true)",
      "1:18 Z3 isn't reliable for Float32; use Real, or integers in a smaller unit"
    ),
    ("(assert (= 1.0 (root-obj (^ (+ x 1) 3000) 1)))", "1:17 root-obj isn't admitted in terms"),
    ("(declare-const x (Array 3 Int))", "1:25 expected a sort, found 3"),
    ("(declare-const @x Int)", "1:16 @x is reserved; choose another name"),
    ("(declare-const k!0 Int)", "1:16 k!0 is reserved; choose another name"),
    ("(declare-datatype T ((and)))", "1:23 and is reserved; choose another name"),
    ("(assert (lambda ((x Int)) x))", "1:10 lambda isn't admitted in terms"),
    ("(assert (push 1))", "1:10 push isn't admitted in terms"),
    (
      "(declare-datatype P ((mk (a Bool))))(assert (match (mk false) (((mk true) true))))",
      "1:69 true is reserved; choose another name"
    ),
    ("(declare-sort A 0)(define-sort F (A) A)(assert true)", "1:35 A is already declared"),
    ("(assert (let ((x true)) x false))", "1:27 expected ), found false"),
    ("(assert (let ((x false))))", "1:25 expected a term, found )"),
    ("(assert (= ((_ repeat 65537) #b1) #b1))", "1:23 too many units in an index; at most 65536"),
    ("(declare-const x (_ BitVec 8193))", "1:28 too many bits in a word; at most 8192"),
    (
      "(assert (distinct (_ bv1 65536) (_ bv1 65536)))",
      "1:26 too many bits in a word; at most 8192"
    ),
    ("(assert (= (_ bvhex1 65536) x))", "1:15 bvhex1 isn't admitted in terms"),
    ("(declare-const x (_ bv 65536))", "1:21 bv isn't admitted in terms"),
    ("(assert true)(check-sat)(assert false)", "1:26 assert isn't allowed here"),
    (
      "(assert true)(check-sat)(get-model)",
      "1:26 the command get-model isn't admitted; leave it out"
    ),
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

  @Test func `reserved words are reserved in quoted form too`() {
    for word in Vocabulary.reserved.sorted() {
      #expect(refusal("(assert (|\(word)| ((true false)) true))")?.reason == .form("|\(word)|"))
    }
    #expect(refusal("(declare-const x (|_| BitVec 65537))")?.reason == .form("|_|"))
  }

  @Test func `names of other theories are rejected everywhere`() {
    for word in Vocabulary.remedies.keys.sorted() {
      for text in ["(\(word) x)", "((_ \(word) 8 24) x)", "(as |\(word)| Int)"] {
        guard case .misread? = refusal("(assert \(text))")?.reason else {
          Issue.record("\(text) is admitted")
          continue
        }
      }
    }
  }

  @Test func `invalid UTF-8 is reported with its position`() {
    let bytes = Array("(assert true)\n; ".utf8) + [0xC3, 0x28] + Array("\n".utf8)
    #expect(throws: ScriptRefusal(.invalidUTF8, at: 16, in: bytes)) { try Script(bytes) }
    #expect(ScriptRefusal(.invalidUTF8, at: 16, in: bytes).line == 2)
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
    #expect(throws: ScriptRefusal(.tooLong(long.count), at: 0, in: [])) { try Script(long) }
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
    #expect(refusal(sorts)?.reason == .tooMany(.expansion, limit: ScriptBounds.expansion))
  }
}
