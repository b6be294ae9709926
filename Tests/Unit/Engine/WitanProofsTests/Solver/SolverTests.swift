import Foundation
import Testing
import WitanPropertyKit

@testable import WitanProofs

struct SolverTests {
  private let x = Term.int("x")
  private let y = Term.int("y")

  @Test func `terms are formatted as SMT-LIB`() {
    let f = Function("f", [.int], .int)
    let table = Term.variable("t", .array(from: .int, to: .bool))
    let term = Term.forAll(
      x, holds: (x + 1 > y && !(f(x) .== y)).implies(table[x] || table.setting(x, to: .true)[y]))
    #expect(
      term.text
        == "(forall ((x Int)) (=> (and (> (+ x 1) y) (not (= (f x) y))) (or (select t x) (select (store t x true) y))))"
    )
    #expect(
      term.declarations == [
        "(declare-fun y () Int)", "(declare-fun f (Int) Int)",
        "(declare-fun t () (Array Int Bool))",
      ])
    #expect(Term.int("a b").text == "|a b|")
    #expect(Term.number(-3).text == "(- 3)")
    #expect(Term.number(15, .unsigned(4)).text == "(_ bv15 4)")
    #expect((Term.unsigned("b", width: 4) / 3 < 2).text == "(bvult (bvudiv b (_ bv3 4)) (_ bv2 4))")
    #expect(Term.sum([]).text == "0")
    #expect(Term.all([]).text == "true")
  }

  @Test(
    arguments: [
      (8, 255, true), (8, 256, false), (64, -100, false), (64, .max, true), (200, .max, true),
      (1, 2, false),
    ] as [(UInt32, Int, Bool)])
  func `a claim is refused if a number doesn't fit its bit vector`(
    width: UInt32, number: Int, fits: Bool
  ) {
    let word = Term.unsigned("word", width: width)
    let claim = try? Claim("a bound") { Assume(Term.forAll(word, holds: word < number)) }
    #expect((claim != nil) == fits)
  }

  @Test func `a sort error spoils only its own context`() throws {
    let solver = try Solver(in: SolverContext())
    #expect(throws: SolverError.self) { try solver.add(x && y) }

    let other = try Solver(in: SolverContext())
    try other.add(x > x)
    #expect(try other.check() == .unsat)
    #expect(throws: SolverError.self) { _ = try other.model() }
  }

  @Test func `a model retains its context`() throws {
    func makeModel() throws -> Model {
      let solver = try Solver(in: SolverContext())
      try solver.add(x .== 3)
      #expect(try solver.check() == .sat)
      return try solver.model()
    }
    #expect(try makeModel().value(of: x) == "3")
  }

  @Test(.urgent) func `an interrupt ends the process`() async {
    await #expect(processExitsWith: .signal(SIGINT)) {
      signal(SIGINT, SIG_DFL)
      signal(SIGALRM) { _ in raise(SIGINT) }
      // Factoring takes longer than the alarm.
      let question = try Script(
        """
        (declare-const a (_ BitVec 40))(declare-const b (_ BitVec 40))
        (assert (= (bvmul ((_ zero_extend 40) a) ((_ zero_extend 40) b)) (_ bv604462909807314587353111 80)))
        (assert (bvugt a (_ bv1 40)))(assert (bvugt b (_ bv1 40)))
        """)
      let solver = try Solver(in: SolverContext(), strategy: .bits, budget: 20_000_000)
      try solver.add(question)
      ualarm(100_000, 0)
      _ = try solver.check()
    }
  }
}
