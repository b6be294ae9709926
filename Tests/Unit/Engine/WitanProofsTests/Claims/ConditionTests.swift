import Testing
import WitanDraw
import WitanProofs
import WitanPropertyKit

struct ConditionTests {
  private static func text(_ draw: inout Draw, depth: Int, isNumber: Bool = false) -> String {
    if isNumber, depth <= 0 || draw.chance(0.5) {
      return draw.pick(["a", "b", "-a", "0", "1", "2"]) ?? ""
    }
    let isLogic = !isNumber && depth > 1
    let signs =
      isNumber ? ["+", "-", "*"] : isLogic ? ["&&", "||"] : ["<", "<=", "==", "!=", ">=", ">"]
    let parts = (0..<2).map { _ in
      text(&draw, depth: isLogic || isNumber ? depth - 1 : 1, isNumber: !isLogic)
    }
    let joined = parts.joined(separator: draw.pick(signs) ?? "")
    return draw.chance(0.7) ? joined : "\(isNumber ? "" : "!")(\(joined))"
  }

  @Test(.cases(100)) func `a condition means the same to Z3 as to its evaluation`() {
    property { draw in
      let term = try Term(
        condition: Self.text(&draw, depth: draw.integer(in: 1...3)), over: ["a", "b"],
        allowsProducts: true)
      let (a, b) = (draw.integer(in: 0...3) - 1, draw.integer(in: 0...3) - 1)
      let holds = try term.holds(["a": a, "b": b])
      let claim = try Claim("equal") {
        Assume(Term.int("a") .== a)
        Assume(Term.int("b") .== b)
        Prove(holds ? term : !term)
      }
      try expect(Z3Solver().ruling(on: claim).isProved)
    }
  }

  @Test(
    arguments: [
      ("1 + 2 * 3 == 7", true), ("7 - 2 - 1 == 4", true), ("1 < 2 || 1 < 2 && 2 < 1", true),
      ("a + a > a", true),
      ("a * a * a < 0", nil), ("!(a * a * a > 0)", nil), ("", nil), ("a", nil), ("b > 0", nil),
      ("1 < a < 3", nil),
      ("a > 0)(assert false", nil), ("a > 0 && 1", nil), (String(repeating: "(", count: 499), nil),
    ] as [(String, Bool?)])
  func `operators bind as in Swift, and nothing overflows`(_ text: String, _ holds: Bool?) {
    let term = try? Term(condition: text, over: ["a"], allowsProducts: true)
    #expect((try? term?.holds(["a": UInt64.max])) == holds)
  }

  @Test(arguments: [
    ("3 * (a - 2 * b) * 4 <= 9223372036854775807", true), ("-a * -2 > b", true),
    ("a * b > 0", false), ("(1 + a) * -(2 - a) > 0", false), ("a * 0 * a > 0", false),
    ("4294967296 * 4294967295 > a", true), ("4294967296 * 4294967296 > a", false),
    ("4294967296 * (1 + a * 4294967296) > 0", false), ("0 * 4294967296 * 4294967296 > a", false),
  ])
  func `a condition is linear and bounded by default`(_ text: String, _ isValid: Bool) {
    #expect(((try? Term(condition: text, over: ["a", "b"])) != nil) == isValid)
  }
}
