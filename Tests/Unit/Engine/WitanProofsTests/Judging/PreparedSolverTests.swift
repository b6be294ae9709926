import Testing
import Witan
import WitanTestSupport

@testable import WitanProofs

struct PreparedSolverTests {
  private func claim(_ script: String, budget: UInt32 = 200_000) throws -> Claim {
    try Claim("claim", script: Array(script.utf8), budget: budget)
  }

  @Test func `preparing a context doesn't change rulings`() throws {
    var solver = PreparedSolver()
    for (index, script) in Corpus.scripts(isSweeping ? 80 : 42, seed: 8).enumerated() {
      if !index.isMultiple(of: 3) { solver.prepare() }
      if index.isMultiple(of: 7) { solver.rest() }
      let claim = try claim(script)
      #expect(solver.ruling(on: claim) == Z3Solver().ruling(on: claim), "\(script)")
    }
  }

  @Test func `an invalid claim doesn't affect later ones`() throws {
    var solver = PreparedSolver()
    for script in ["(assert (> x 1))", "(assert", "(declare-const x Int)(assert (and x true))"] {
      solver.prepare()
      #expect(solver.ruling(on: try claim(script)).outcome.word == "rejected")
      #expect(solver.ruling(on: try claim("(assert false)")).isProved)
    }
  }
}
