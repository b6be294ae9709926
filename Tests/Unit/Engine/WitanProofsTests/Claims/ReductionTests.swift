import Testing
import Witan
import WitanDraw
import WitanProofs
import WitanPropertyKit
import WitanTestSupport

/// Claims with only some of a file's assertions.
struct ReductionTests {
  private func claim(_ script: String) throws -> Claim {
    try Claim("a", script: Array(script.utf8), budget: 200_000)
  }

  /// Ways to introduce the same names. The same assertion means something else with each.
  private static let meanings = [
    ["(define-sort N () Int)", "(define-sort N () Real)"],
    [
      "(declare-datatype T ((a) (b)))", "(declare-datatype T ((a) (b) (c)))",
      "(declare-sort T 0)(declare-const a T)(declare-const b T)",
      "(declare-sort T 0)(declare-const a T)(define-const b T a)",
    ],
    ["(declare-const x N)", "(define-const x N 0)", "(declare-const |x| Int)"],
    ["(declare-const v1 N)", "(define-const v1 N 1)", "(define-const v1 N x)"],
    ["(declare-const f0 N)", "(define-const f0 N (+ x 1))"],
    [
      "(declare-fun f (N) N)", "(define-fun f ((y N)) N y)", "(define-fun f ((y N)) N v1)",
      "(define-fun f ((x N)) N (+ x 1))", "(define-fun f ((y N)) N (+ x 1))",
    ],
    ["(declare-const t T)", "(define-const t T a)"],
    ["(declare-const p Bool)", "(assert (or true (! (< x 0) :named p)))"],
  ]

  private static let assertions = [
    "(< 0 x 1)", "(distinct x 0)", "(distinct x v1)", "(< f0 x)", "(< (f 5) 5)",
    "(= (f 2) (f 3) 7)",
    "(= a b)", "(distinct a b)", "(distinct t a b)", "(distinct t a)", "(and p (> x 0))",
    "(let ((y 1)) (distinct y v1))", "(let ((v1 1)) (distinct v1 v1))",
  ]

  @Test(.cases(isSweeping ? 3_000 : 300))
  func `a file is never taken as proved if Z3 finds a counterexample`() {
    property { draw in
      func script(_ choices: [Int], _ assertions: [String]) throws -> Claim {
        let text =
          zip(Self.meanings, choices).map { $0[$1] } + assertions.map { "(assert \($0))" }
        draw.record(text.joined())
        return try claim(text.joined())
      }
      let choices = Self.meanings.map { draw.integer(in: 0...$0.count - 1) }
      let assertions = Array(draw.shuffled(Self.assertions).prefix(2))
      let file = try script(choices, assertions)
      // The receipt has one of the file's assertions, and perhaps another meaning for one name.
      var other = choices
      let index = draw.integer(in: 0...other.count - 1)
      other[index] = draw.integer(in: 0...Self.meanings[index].count - 1)
      let receipt = try script(other, [assertions[0]])
      guard ClaimContent(receipt) != nil, ClaimContent(file) != nil else { return }
      let isAccepted = ProvedClaims([receipt]).finding(on: file) != nil
      // The text for a named assertion depends on whether another one uses its name.
      #expect(isAccepted || other != choices || choices.last == 1)
      guard Z3Solver().ruling(on: receipt).isProved else { return }
      let isFalse = Z3Solver().ruling(on: file).isRefuted
      #expect(!(isAccepted && isFalse))
      draw.cover(atLeast: 0.1, "a proved part was accepted", when: isAccepted)
      draw.cover(atLeast: 0.01, "another meaning made the file false", when: isFalse)
    }
  }

  /// Ways to introduce a function, each with an equal one that Z3 can decide. Witan can show that the
  /// second terminates, but not that the last two do.
  private static let recursions = [
    ("(declare-fun f (Int) Int)", "(declare-fun f (Int) Int)"),
    (
      "(define-fun-rec f ((n Int)) Int (ite (> n 0) (f (- n 1)) 7))",
      "(define-fun f ((n Int)) Int 7)"
    ),
    (
      "(define-fun-rec f ((n Int)) Int (ite (> n 100) (- n 10) (f (f (+ n 11)))))",
      "(define-fun f ((n Int)) Int (ite (> n 100) (- n 10) 91))"
    ),
    (
      "(define-fun-rec f ((n Int)) Int (ite (> n 4) 0 (f (f (+ n 5)))))",
      "(define-fun f ((n Int)) Int 0)"
    ),
  ]

  @Test(.cases(60)) func `a file is never taken as satisfiable if Z3 finds a contradiction`() {
    property { draw in
      let (own, decidable) = Self.recursions[draw.integer(in: 0...3)]
      let other = Self.recursions[draw.integer(in: 0...1)].0
      let assertion = "(assert (= (f \(draw.pick([1, 101]) ?? 1)) \(draw.pick([7, 91]) ?? 7)))"
      draw.record(own + other + assertion)
      guard let witness = try Z3Solver().witness(of: Script(other + assertion), budget: 200_000)
      else { return }
      let claims = try [(other, witness), (own, [])].map {
        try Claim("a", script: Array(($0 + assertion).utf8), expectation: .satisfiable(witness: $1))
      }
      guard Z3Solver().ruling(on: claims[0]).isProved else { return }
      let isAccepted = ProvedClaims([claims[0]]).finding(on: claims[1]) != nil
      let isFalse = try Z3Solver().ruling(on: claim(decidable + assertion)).isProved
      #expect(!(isAccepted && isFalse))
      #expect(isAccepted || own != other)
      draw.cover(atLeast: 0.1, "the definition made the file false", when: isFalse)
    }
  }

  @Test func `a finding has no witness, whose names may mean something else in the file`() throws {
    func script(_ first: String, _ second: String) -> [UInt8] {
      Array("(declare-const \(first) Int)(declare-const \(second) Int)(assert (= \(first) 5))".utf8)
    }
    let witness = Array("(define-fun debt () Int 5)(define-fun income () Int 900)".utf8)
    let proved = try Claim(
      "a", script: script("debt", "income"), expectation: .satisfiable(witness: witness))
    let file = try Claim(
      "a", script: script("income", "debt"), expectation: .satisfiable(witness: []))
    #expect(ProvedClaims([proved]).finding(on: file) == "its assertions can all hold")
  }

  @Test(arguments: [
    // The same commands, but for the order of the declarations.
    (
      "(declare-const x Int)(declare-const y Int)(assert (< x y))(assert (< y x))",
      "(declare-const y Int)(declare-const x Int)(assert (< y x))(assert (< y x))"
    ),
    // A bound variable, and a constant with the name that Witan gives to bound variables.
    (
      "(declare-const v1 Int)(assert (let ((y 1)) (distinct y y)))",
      "(declare-const v1 Int)(assert (let ((y 1)) (distinct y v1)))"
    ),
    // Swift takes the Kelvin sign for a K.
    (
      "(declare-const K Int)(assert (< K K))",
      "(declare-const K Int)(declare-const |\u{212A}| Int)(assert (< K |\u{212A}|))"
    ),
  ])
  func `names that only look alike aren't confused`(proved: String, file: String) throws {
    #expect(try Z3Solver().ruling(on: claim(proved)).isProved)
    #expect(try Z3Solver().ruling(on: claim(file)).isRefuted)
    let part = try #require(try ClaimContent(claim(proved)))
    #expect(try !part.isPart(of: #require(try ClaimContent(claim(file)))))
  }

  @Test func `a solution of some assertions says nothing about all`() throws {
    let script = Array("(assert true)".utf8)
    #expect(
      try ClaimContent(Claim("a", script: script, expectation: .satisfiable(witness: []))) == nil)
  }

  @Test func `a reduction keeps the chosen assertions, and what they use`() throws {
    let needed = [
      "(define-sort N () Int)", "(declare-datatype L ((nil) (cons (head N) (tail L))))",
      "(define-fun-rec size ((l L)) N (ite (is-nil l) 0 (+ 1 (size (tail l)))))",
      "(declare-const x N)", "(assert (! (> x 0) :named positive))",
      "(assert (or (not positive) (> (size nil) 0)))",
    ]
    let others = ["(declare-const y Real)", "(assert (> y 0))"]
    let commands = needed.prefix(4) + others + needed.suffix(2)
    let reduction = try #require(try ClaimReduction(claim(commands.joined())))
    #expect(reduction.question.contains(":named a7"))
    let smaller = try #require(reduction.claim(after: "unsat\n(a7)"))
    #expect(String(decoding: smaller.script, as: UTF8.self) == needed.map { $0 + "\n" }.joined())
    #expect(Z3Solver().ruling(on: smaller).isProved)
    for output in ["sat\n(a7)", "unknown", "", "unsat\n(a5 a6 a7)", "unsat\n(a99)"] {
      #expect(reduction.claim(after: output) == nil, "\(output)")
    }
  }
}
