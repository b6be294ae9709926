import Testing
// Without @testable, to check that the public API is sufficient.
import WitanProofs

/// The solver's public API.
struct EmbeddingTests {
  @Test func `a solver returns models and unsatisfiable cores`() throws {
    let (price, fee) = (Term.int("price"), Term.int("fee"))
    let solver = try Solver(in: SolverContext(), budget: 1_000_000)
    try solver.add(fee .== 3, named: "fixed fee")
    try solver.add(price + fee .== 10, named: "fixed total")
    try solver.add(Term.int("other") > 0, named: "irrelevant")
    #expect(try solver.check() == .sat)
    let model = try solver.model()
    #expect(try model.value(of: price * fee) == "21")
    #expect(model.constants.contains { $0.name == "fee" && $0.value == "3" })
    try solver.add(price > 9, named: "high price")
    #expect(try solver.check() == .unsat)
    #expect(try solver.unsatCore() == ["fixed fee", "fixed total", "high price"])
  }

  @Test func `a claim built from terms can be checked`() throws {
    let table = Term.variable("table", .array(from: .int, to: .unsigned(8)))
    let (index, value) = (Term.int("place"), Term.unsigned("value", width: 8))
    let claim = try Claim("an array returns the value that was stored") {
      Prove(table.setting(index, to: value)[index] .== value)
    }
    #expect(Z3Solver().ruling(on: claim).isProved)
  }
}
