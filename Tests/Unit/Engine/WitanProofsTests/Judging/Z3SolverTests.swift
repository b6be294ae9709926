import Foundation
import Testing
import Witan
import WitanPropertyKit

@testable import WitanProofs

struct Z3SolverTests {
  private func ruling(_ script: String, budget: UInt32 = 1_000_000) throws -> Ruling {
    Z3Solver().ruling(on: try Claim("test", script: Array(script.utf8), budget: budget))
  }

  private func ruling(_ script: String, witness: String) throws -> Ruling {
    let claim = try Claim(
      "test", script: Array(script.utf8), expectation: .satisfiable(witness: Array(witness.utf8)))
    return Z3Solver().ruling(on: claim)
  }

  @Test func `a claim is proved if its assertions contradict each other`() throws {
    let ruling = try ruling("(declare-const x Int)(assert (> x 2))(assert (< x 2))")
    #expect(ruling.isProved)
    #expect(ruling.resources > 0)
    #expect(ruling.difficulty == ruling.resources + 21)
  }

  /// In its own process, like a worker: the time depends on the state of the allocator.
  @Test(arguments: [
    """
    (declare-datatype Sum ((none) (some (value Int))))(declare-const x Sum)
    (assert (match x ((none false) ((some n) (< n n)))))
    """,
    """
    (declare-datatype Colour ((red) (green)))
    (declare-datatype Wall ((wall (stones (Array Int Colour)))))
    (declare-const w Wall)(assert (distinct (wall (stones w)) w))
    """,
    """
    (define-fun-rec sum ((n Int)) Int (ite (<= n 0) 0 (+ n (sum (- n 1)))))
    (assert (distinct (sum 4) 10))
    """,
  ])
  func `match expressions, arrays in datatypes and recursion are supported`(_ script: String) throws
  {
    #expect(try ruling(script).isProved)
  }

  @Test(arguments: [
    ("(* (- 0 2) 3 (+ x 1))", SolverStrategy.general), ("(div x 2)", .general),
    ("(* x (+ x 1))", .polynomials), ("(mod 2 x)", .polynomials),
  ])
  func `only polynomials need their own strategy`(_ term: String, _ strategy: SolverStrategy) throws
  {
    let script = try Script("(declare-const x Int)(assert (> \(term) 0))")
    #expect(SolverStrategy(for: script) == strategy)
  }

  @Test func `a refutation contains the counterexample`() throws {
    let ruling = try ruling(
      "(declare-const x Int)(declare-const y Int)(assert (= (+ x y) 7))(assert (= x 3))")
    #expect(ruling.outcome == .refuted("its assertions can all hold: x = 3, y = 4"))
    #expect(ruling.difficulty == 0)
  }

  /// Satisfiable scripts for which Z3 alone reports a contradiction.
  @Test(arguments: [
    "(declare-const |-5| Int)(assert (= -5 3))",
    "(declare-const |-1x| Int)(declare-const x Int)(assert (distinct -1x x))",
    "(declare-datatype Box (par (X) ((box (unbox X)))))(declare-const b (Box Int))"
      + "(assert (= (unbox (box 1.5)) 1.5))",
    "(declare-sort U 0)(declare-const b (Array U U))(declare-const p Bool)"
      + "(assert (forall ((v (Array U U))) (and (= b v) p)))",
    "(define-sort F (bool) bool)(declare-const x (F Int))(declare-const y (F Int))"
      + "(declare-const z (F Int))(assert (distinct x y z))",
    "(assert (bvsmul_noovfl #xF #xF))", "(assert ((_ bvsmul_noovfl) #xF #xF))",
    "(define-fun same ((n Int)) Real (to_real n))(assert (= (same 1.5) 1.5))",
    "(declare-sort U 0)(declare-const b (=> U U))(declare-const p Bool)"
      + "(assert (forall ((v (=> U U))) (and (= b v) p)))",
    "(declare-sort U 0)(define-sort F (X Y) (=> X Y))(declare-const b (F U U))"
      + "(declare-const p Bool)(assert (forall ((v (F U U))) (and (= b v) p)))",
    "(set-logic QF_LRA)(define-fun same ((n Int)) Real (to_real n))(assert (= (same 1.5) 1.5))",
    "(define-fun half ((n Int)) Bool (= (* 2 n) 1))(assert (half (^ 2 (- 1))))",
    "(set-logic QF_LRA)(define-fun within ((n Int)) Bool (and (< (to_int 0) n) (< n (to_int 1))))"
      + "(assert (within (sin 1)))",
    "(declare-const x Real)(assert (< 0.0 x))(assert (fp.isZero ((_ to_fp 8 24) RNE x)))",
    "(declare-const r RoundingMode)"
      + "(assert (not (or (= r RNE) (= r RNA) (= r RTP) (= r RTN))))"
      + "(assert (= ((_ to_fp 8 24) r 0.1) ((_ to_fp 8 24) RTZ 0.1)))",
    "(declare-const b (_ BitVec 100))(assert (bvult (_ bv1237940039285380274899124224 100) b))"
      + "(assert (fp.isInfinite ((_ to_fp_unsigned 5 11) RNE b)))",
    "(assert (distinct 1.0 (fp.to_real (fp #b0 #b1011111111111111111111111111111111 #b0))))",
    "(declare-const a (_ BitVec 8))(declare-const b (_ BitVec 8))(declare-const c (_ BitVec 8))"
      + "(assert (distinct (+ (bv2nat a) (bv2nat b) (bv2nat c)) (bv2nat"
      + " (bvadd ((_ zero_extend 1) a) ((_ zero_extend 1) b) ((_ zero_extend 1) c)))))",
    "(declare-const n Int)(assert (<= (- 5) n (- 5)))(assert (not (= (str.from_int n) \"-5\")))",
    "(assert (= (seq.last_indexof \"ab\" \"b\") 1))",
    "(declare-const x String)(declare-const t String)(assert (= (str.len x) 2))"
      + "(assert (= (str.len t) 1))"
      + "(assert (let ((a (str.substr x 1 (- (+ (str.len x) (str.len t)) 1))))"
      + " (= (str.substr a 0 (- (str.len a) 1)) \"\")))",
    "(set-logic QF_NRA)(declare-const m Real)(declare-const v Real)(declare-const x Real)"
      + "(declare-const y Real)(assert (and (< 0 m) (= 0 (+ 1 (* v v) (* x x (- 1))))"
      + " (= 0 (+ 1 (* v v) (* y y (- 1)))) (= 0 (+ 1 (* m y) (* m x (- 1))))))",
    "(declare-datatype Tree ((leaf) (node (kids (Array Int Tree)))))(declare-const x Tree)"
      + "(declare-const y Tree)(declare-const a (Array Int Tree))(declare-const b (Array Int Tree))"
      + "(declare-const c (Array Int Tree))(declare-const d (Array Int Tree))"
      + "(declare-const e (Array Int Tree))(declare-const f (Array Int Tree))"
      + "(assert (= x (node a) (select b 0)))(assert (or (= a b) (= a c)))"
      + "(assert (= y (node d) (select e 0)))(assert (or (= d f) (= d e)))",
    "(declare-datatype E ((a) (b)))(declare-fun f (E E E) E)"
      + "(assert (forall ((x E) (y E) (z E)) (=> (= (f x z z) (f y z z)) (= x y))))"
      + "(assert (= (f a a b) (f b a b)))",
    """
    (set-logic QF_BV)(declare-const x (_ BitVec 8))(declare-const a (_ BitVec 8))
    (declare-const s Bool)(declare-const t Bool)(declare-const r Bool)(declare-const u Bool)
    (declare-const w Bool)
    (define-fun both ((p Bool) (q Bool)) Bool (not (or (not p) (not q))))
    (define-fun d () Bool (or (both (= x #x05) s) r))(define-fun e () Bool (both d u))
    (assert (or e w))
    (assert (or (both (or (both (= x #x05) t) e) (bvult x #x05)) (= (bvmul a a) #x02)))
    """,
    """
    (declare-sort U 0)(declare-const u U)
    (declare-const a (Array U Int))(declare-const b (Array U Int))
    (declare-fun g (Int (Array U Int)) Int)
    (assert (forall ((x U)) (! (= x u) :pattern ((select a x)) :pattern ((select b x)))))
    (assert (forall ((x U)) (= x u)))
    (assert (= (select b u) 0))
    (assert (= a (store b u 1)))
    (assert (= (g 1 b) 5))(assert (= (g 2 a) 6))(assert (= (g 3 a) (g 4 b)))
    (assert (forall ((y Int)) (! (>= (g y b) 0) :pattern ((g y ((as const (Array U Int)) 0))))))
    (assert (forall ((y Int)) (! (>= (g y a) 0) :pattern ((g y ((as const (Array U Int)) 1))))))
    """,
  ])
  func `no claim is proved by a known defect of the solver`(_ script: String) throws {
    #expect(try !ruling(script).isProved)
  }

  /// A sort with a single value, so one store overwrites the whole array.
  private static let one = "(declare-sort U 0)(declare-const u U)(assert (forall ((x U)) (= x u)))"

  /// Satisfiable scripts for which Z3 alone reports a contradiction.
  @Test(arguments: [
    "(assert (= (store ((as const (Array U Int)) 0) u 1) ((as const (Array U Int)) 1)))",

    "(define-fun all ((n Int)) (Array U Int) ((as const (Array U Int)) n))"
      + "(define-fun-rec same ((n Int)) (Array U Int) (all n))"
      + "(assert (= (store (same 0) u 1) (same 1)))",
  ])
  func `constant arrays need an index sort whose size Z3 knows`(_ script: String) throws {
    let reason = try #require(try ruling(Self.one + script).outcome.reason)
    #expect(reason.hasPrefix("Z3 isn't reliable for a constant (Array "), "\(reason)")
  }

  @Test func `constant arrays are accepted for suitable index sorts, and always in a witness`()
    throws
  {
    let sorts =
      "(declare-datatype Colour ((red) (green)))(declare-datatype Pair ((pair (a Int) (b Int))))"
    func outcome(on place: String) throws -> Ruling.Outcome {
      let constant = "(as const (Array \(place) Int))"
      return try ruling("\(sorts)(assert (= (\(constant) 0) (\(constant) 1)))").outcome
    }
    for place in ["Int", "Real", "Bool", "Colour", "(_ BitVec 13)", "(_ BitVec 32)"] {
      #expect(try outcome(on: place) == .proved, "\(place)")
    }
    for place in ["Pair", "(Array Int Int)", "(_ BitVec 14)", "(_ BitVec 31)"] {
      #expect(try outcome(on: place).word == "rejected", "\(place)")
    }
    let table = "(declare-const t (Array Pair Int))(assert (= (select t (pair 1 2)) 3))"
    let witness = "(define-fun t () (Array Pair Int) ((as const (Array Pair Int)) 3))"
    #expect(try ruling(sorts + table, witness: witness).isProved)
  }

  @Test func `reals aren't rounded to integer parameters`() throws {
    let call = "(declare-fun f (Int) Int)\n(assert (= (f 1.5) 1))"
    for outcome in [
      try ruling("(define-fun f ((n Int)) Int n)\n(assert (distinct (f 1.5) 1))").outcome,
      try ruling(call, witness: "(define-fun f ((n Int)) Int n)").outcome,
    ] {
      #expect(outcome.word == "rejected")
      #expect(outcome.reason?.hasPrefix("line 2, ") == true, "\(outcome)")
    }
    let half = "(define-fun half ((x Real)) Real (/ x 2.0))(declare-const n Int)(assert (= n 2))"
    #expect(try ruling(half + "(assert (< (half 6.0) 3.0))").isProved)

    let reals =
      "(set-logic QF_LRA)(declare-const Interest Real)(define-fun half ((x Real)) Real (/ x 2))"
    #expect(try ruling(reals + "(assert (< (half 6) 3))").isProved)
  }

  @Test func `bit vectors beyond the maximum width are rejected everywhere`() throws {
    let (word, equation) = ("(x (_ BitVec 8192))", "(= (concat x x) (concat x x))")
    for script in [
      "(declare-const x (_ BitVec 8192))(assert \(equation))",
      "(assert (forall (\(word)) \(equation)))",
      "(define-fun-rec f (\(word)) Bool \(equation))(assert (f (_ bv0 8192)))",
      "(define-fun e (\(word)) Bool \(equation))(define-fun-rec f (\(word)) Bool (e x))"
        + "(assert (f (_ bv0 8192)))",
    ] {
      let reason = try ruling(script).outcome.reason
      #expect(reason?.hasSuffix("too many bits in a word; at most 8192") == true, "\(script)")
    }
  }

  @Test(arguments: ["(f x)", "(ite (<= x 0) 0 (+ 1 (f (- x 1))))", "(+ 1 (f (+ x 1)))"])
  func `the budget bounds recursion`(_ body: String) throws {
    let script = "(define-fun-rec f ((x Int)) Int \(body))(assert (= (f 1000000000) 5))"
    let ruling = try ruling(script, budget: 10_000)
    #expect(!ruling.isProved && ruling.resources < 20_000)
  }

  @Test func `deeply nested let expressions are supported`() throws {
    let script =
      "(assert (let ((a (_ bv3 64))) " + String(repeating: "(let ((a (bvmul a a))) ", count: 40)
      + "(distinct a (_ bv10585979204971528193 64))" + String(repeating: ")", count: 42)
    #expect(try ruling(script, budget: 10_000).isProved)
  }

  @Test func `an unused recursive definition proves nothing`() throws {
    let script = "(define-fun-rec f () Int (+ f 1))(declare-const x Int)(assert (> x 0))"
    #expect(try ruling(script).outcome.word == "refuted")
  }

  @Test func `a witness must satisfy recursive definitions`() throws {
    let script = "(define-fun-rec f () Int (+ f 1))(declare-const x Int)(assert (>= (* x f) 0))"
    guard case .rejected = try ruling(script, witness: "(define-fun x () Int 0)").outcome else {
      Issue.record("the witness is accepted")
      return
    }
  }

  @Test func `a claim that exceeds its budget is undecided`() throws {
    let cubes = """
      (declare-const x Int)(declare-const y Int)(declare-const z Int)
      (assert (= (+ (* x x x) (* y y y)) (* z z z)))(assert (> x 0))(assert (> y 0))(assert (> z 0))
      """
    #expect(try ruling(cubes, budget: 20_000).outcome == .undecided(.overBudget))
    let factors = """
      (set-logic QF_BV)(declare-const a (_ BitVec 24))(declare-const b (_ BitVec 24))
      (assert (= (bvmul ((_ zero_extend 24) a) ((_ zero_extend 24) b)) (_ bv140737471578113 48)))
      (assert (bvugt a (_ bv1 24)))(assert (bvugt b (_ bv1 24)))
      """
    #expect(try ruling(factors, budget: 50_000).outcome == .undecided(.overBudget))
  }

  @Test func `a claim is undecided if the solver gives up`() throws {
    let root =
      "(declare-const x Real)(declare-const y Real)(assert (= (+ (* x x x) (* y y y)) 7.0))(assert (> (* x y) 3.0))(assert (< (+ x y) 1.0))"
    #expect(try ruling(root).outcome == .undecided(.incomplete))
  }

  @Test func `a sort error is rejected with its line`() throws {
    #expect(
      try ruling("(declare-const x Int)\n\n(assert (> x y))").outcome
        == .rejected(
          .script("line 3, column 14: y is neither declared nor part of an accepted theory")))
    #expect(try ruling("(assert").outcome.word == "rejected")
  }

  @Test func `a witness is verified by evaluation`() throws {
    let script =
      "(declare-const x Int)(declare-fun f (Int) Int)(assert (> x 2))(assert (= (f x) (+ x 1)))"
    let good = "(define-fun x () Int 5)(define-fun f ((n Int)) Int (ite (= n 5) 6 0))"
    #expect(try ruling(script, witness: good).isProved)
    let bad = "(define-fun x () Int 1)(define-fun f ((n Int)) Int (+ n 1))"
    #expect(try ruling(script, witness: bad).outcome == .refuted("the witness breaks assertion 1"))
    func rejection(_ witness: String) throws -> String? {
      try ruling(script, witness: witness).outcome.reason?.split(separator: ": ").last.map(
        String.init)
    }
    #expect(try rejection("(define-fun x () Int 5)") == "it gives no value for f")
    #expect(
      try rejection("(define-fun x () Real 5.0)(define-fun f ((n Int)) Int n)")
        == "x isn't declared with these sorts, or has a value already")
    #expect(
      try rejection(good + "(define-fun g () Int 1)")
        == "g isn't declared with these sorts, or has a value already")
    #expect(
      try rejection(good + "(assert false)")
        == "the command assert isn't admitted")
    #expect(
      try ruling(script, witness: good + "(define-fun x () Int 6)").outcome.word == "rejected")
    let quantified = "(declare-fun f (Int) Int)(assert (forall ((x Int)) (> (f x) x)))"
    #expect(
      try ruling(quantified, witness: "(define-fun f ((n Int)) Int (* n n))").outcome
        == .undecided(.incomplete))
  }

  @Test func `a witness can't redefine names of the script`() throws {
    let script = """
      (declare-datatype Color ((red) (green)))(declare-const x Int)
      (assert (= red green))
      """
    let witness = "(define-fun x () Int (ite (= (! 0 :named red) (! 0 :named green)) 0 0))"
    #expect(try !ruling(script, witness: witness).isProved)
    #expect(
      try ruling(script, witness: "(define-fun x () Int 0)").outcome
        == .refuted("the witness breaks assertion 1"))
  }

  @Test func `a large witness is verified within the budget`() throws {
    var graph = "(declare-fun color (Int) Int)"
    for vertex in 0..<150 {
      for distance in [1, 4, 9, 16, 25, 36] {
        graph += "(assert (distinct (color \(vertex)) (color \((vertex + distance) % 150))))"
      }
    }
    let witness = try #require(try Z3Solver().witness(of: Script(graph), budget: 1_000_000))
    let claim = try Claim(
      "colors", script: Array(graph.utf8), expectation: .satisfiable(witness: witness),
      budget: 10_000_000)
    #expect(Z3Solver().ruling(on: claim).isProved)
  }

  @Test(.urgent)
  func `running out of memory while verifying a witness isn't held against the claim`()
    async
  {
    await #expect(processExitsWith: .success) {
      SolverContext.limitMemory(megabytes: 256)
      // Z3 flattens nested products, here to 2^26 factors.
      let script =
        "(declare-const n Int)(assert (forall ((a (_ BitVec 64))) "
        + String(repeating: "(let ((a (bvmul a a))) ", count: 26) + "(= a #x0000000000000000)"
        + String(repeating: ")", count: 28)
      let claim = try Claim(
        "doubled", script: Array(script.utf8),
        expectation: .satisfiable(witness: Array("(define-fun n () Int 0)".utf8)),
        budget: .max)
      #expect(Z3Solver().ruling(on: claim).outcome == .rejected(.outOfMemory))
    }
  }

  @Test func `a witness found by the solver is valid`() throws {
    let text = """
      (declare-datatype P ((mk (a Int) (b Bool))))
      (declare-const p P)(declare-const u Int)(declare-fun f (Int Int) Int)(declare-const t (Array Int Int))
      (assert (b p))(assert (= (f (a p) 3) 9))(assert (= (f 1 1) 4))(assert (= (select t 4) 7))
      """
    let witness = try #require(try Z3Solver().witness(of: Script(text), budget: 100_000))
    #expect(try ruling(text, witness: String(decoding: witness, as: UTF8.self)).isProved)
    #expect(try Z3Solver().witness(of: Script("(assert false)"), budget: 100_000) == nil)
  }
}
