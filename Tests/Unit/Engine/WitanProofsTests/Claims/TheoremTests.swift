import Testing
import WitanProofs

struct TheoremTests {
  private func claim(_ script: String) throws -> Claim {
    try Claim("a", script: Array(script.utf8))
  }

  @Test(arguments: [
    "; comment\n( declare-const x Int )\n(assert (< x |x|))(check-sat)(exit)",
    "(set-logic ALL)(set-info :notes (a (b) \")\"))(declare-const x Int)(assert (< x x))",
    "(declare-const |a long name| Int)(assert (< |a long name| |a long name|))",
  ])
  func `T6 presentation changes neither the theorem nor its size`(script: String) throws {
    let plain = try claim("(declare-const x Int)(assert (< x x))")
    let other = try Claim("b", script: Array(script.utf8), budget: 7)
    #expect(other.theorem == plain.theorem)
    #expect(other.tokenCount == plain.tokenCount)
  }

  @Test func `T6 comments add no difficulty`() throws {
    let padded = try claim("(assert false)" + String(repeating: ";", count: 64_000))
    #expect(try Z3Solver().ruling(on: padded) == Z3Solver().ruling(on: claim("(assert false)")))
  }

  @Test func `different statements are different theorems`() throws {
    var claims = try [
      "(< x y)", "(< y x)", "(> x y)", "(< x x)", "(< x 1)", "(< x 1 1)", "(< x 11)",
    ]
    .map { try claim("(declare-const x Int)(declare-const y Int)(assert \($0))") }
    claims += try ["((a) (b)))(assert (is-a a))", "((b) (a)))(assert (is-a b))"].map {
      try claim("(declare-datatype T " + $0)
    }
    // Swift takes the Kelvin sign for a K.
    claims += try ["K", "|\u{212A}|"].map {
      try claim("(declare-const K Int)(define-fun f ((\($0) Int)) Bool (>= K 0))(assert (f 1))")
    }
    claims.append(try Claim("a", script: claims[0].script, expectation: .satisfiable(witness: [])))
    #expect(Set(claims.map(\.theorem)).count == claims.count)
  }
}
