import Testing
import Witan
import WitanDraw
import WitanProofs
import WitanPropertyKit

struct OperatorTests {
  /// An operator in all its forms, with its meaning in SMT-LIB and in Swift.
  private struct Operator: Sendable {
    /// The meaning for the operands `x` and `y`, or nil for a sort that lacks the operator. `ZERO`
    /// stands for the sort's zero.
    var int: String?
    var real: String?
    var signed: String?
    var unsigned: String?
    let terms: @Sendable (Term, Term) -> Term
    var intOnLeft: (@Sendable (Int, Term) -> Term)?
    var intOnRight: (@Sendable (Term, Int) -> Term)?
    /// Swift's result before it is cut to the width, or nil if Swift would trap.
    var swift: @Sendable (Int128, Int128) -> Int128?

    func meaning(for sort: Sort) -> String? {
      switch sort {
      case .int: int
      case .real: real
      case .signed: signed
      default: unsigned
      }
    }
  }

  private static func binary(
    _ number: String?, _ signed: String, _ unsigned: String,
    _ terms: @escaping @Sendable (Term, Term) -> Term,
    _ intOnLeft: @escaping @Sendable (Int, Term) -> Term,
    _ intOnRight: @escaping @Sendable (Term, Int) -> Term,
    swift: @escaping @Sendable (Int128, Int128) -> Int128?
  ) -> Operator {
    let number = number.map { "(\($0) x y)" }
    return Operator(
      int: number, real: number, signed: "(\(signed) x y)", unsigned: "(\(unsigned) x y)",
      terms: terms, intOnLeft: intOnLeft, intOnRight: intOnRight, swift: swift)
  }

  private static let operators: [Operator] = [
    binary("+", "bvadd", "bvadd", (+), (+), (+)) { $0 &+ $1 },
    binary("-", "bvsub", "bvsub", (-), (-), (-)) { $0 &- $1 },
    binary("*", "bvmul", "bvmul", (*), (*), (*)) { $0 &* $1 },
    binary(nil, "bvand", "bvand", (&), (&), (&)) { $0 & $1 },
    binary(nil, "bvor", "bvor", (|), (|), (|)) { $0 | $1 },
    binary(nil, "bvxor", "bvxor", (^), (^), (^)) { $0 ^ $1 },
    binary("=", "=", "=", (.==), (.==), (.==)) { $0 == $1 ? 1 : 0 },
    binary("distinct", "distinct", "distinct", (.!=), (.!=), (.!=)) { $0 != $1 ? 1 : 0 },
    binary("<", "bvslt", "bvult", (<), (<), (<)) { $0 < $1 ? 1 : 0 },
    binary("<=", "bvsle", "bvule", (<=), (<=), (<=)) { $0 <= $1 ? 1 : 0 },
    binary(">", "bvsgt", "bvugt", (>), (>), (>)) { $0 > $1 ? 1 : 0 },
    binary(">=", "bvsge", "bvuge", (>=), (>=), (>=)) { $0 >= $1 ? 1 : 0 },
    Operator(
      int: "(* (ite (= (< x 0) (< y 0)) 1 (- 1)) (div (abs x) (abs y)))", real: "(/ x y)",
      signed: "(bvsdiv x y)", unsigned: "(bvudiv x y)", terms: { $0 / $1 },
      intOnLeft: { $0 / $1 }, intOnRight: { $0 / $1 }, swift: { $1 == 0 ? nil : $0 / $1 }),
    Operator(
      int: "(* (ite (< x 0) (- 1) 1) (mod (abs x) (abs y)))", signed: "(bvsrem x y)",
      unsigned: "(bvurem x y)", terms: { $0 % $1 }, intOnLeft: { $0 % $1 },
      intOnRight: { $0 % $1 }, swift: { $1 == 0 ? nil : $0 % $1 }),
    Operator(
      signed: "(ite (bvsge y ZERO) (bvshl x y) (bvashr x (bvneg y)))", unsigned: "(bvshl x y)",
      terms: { $0 << $1 }, intOnLeft: { $0 << $1 }, intOnRight: { $0 << $1 }, swift: { $0 << $1 }),
    Operator(
      signed: "(ite (bvsge y ZERO) (bvashr x y) (bvshl x (bvneg y)))", unsigned: "(bvlshr x y)",
      terms: { $0 >> $1 }, intOnLeft: { $0 >> $1 }, intOnRight: { $0 >> $1 }, swift: { $0 >> $1 }),
    Operator(
      int: "(- 0 x)", real: "(- 0.0 x)", signed: "(bvsub ZERO x)", terms: { x, _ in -x },
      swift: { x, _ in -x }),
    Operator(
      int: "(ite (> x 0) x (- x))", real: "(ite (> x 0.0) x (- x))",
      signed: "(ite (bvsgt x ZERO) x (bvneg x))", terms: { x, _ in abs(x) },
      swift: { x, _ in abs(x) }),
    Operator(
      signed: "(bvnot x)", unsigned: "(bvnot x)", terms: { x, _ in ~x }, swift: { x, _ in ~x }),
    Operator(
      int: "(to_real x)", real: "x", terms: { x, _ in x.converted(to: .real) },
      swift: { x, _ in x }),
    conversion(to: .signed(16)), conversion(to: .unsigned(16)),
  ]

  private static func conversion(to sort: Sort) -> Operator {
    Operator(
      signed: "((_ extract 15 0) ((_ sign_extend 16) x))",
      unsigned: "((_ extract 15 0) ((_ zero_extend 16) x))",
      terms: { x, _ in x.converted(to: sort) }, swift: { x, _ in x })
  }

  /// A value in SMT-LIB syntax, written without the help of `Term`.
  private static func text(_ value: Int128, _ sort: Sort) -> String {
    switch sort {
    case .bool: "\(value != 0)"
    case .signed(let width), .unsigned(let width): "(_ bv\(value & (1 << width - 1)) \(width))"
    default: value < 0 ? "(- \(value.magnitude))" : "\(value)"
    }
  }

  private static func operand(of sort: Sort, _ draw: inout Draw) -> Int128 {
    let range: ClosedRange<Int128> =
      switch sort {
      case .signed(let width): -(1 << (width - 1))...(1 << (width - 1)) - 1
      case .unsigned(let width): 0...(1 << width) - 1
      default: Int128(Int.min)...Int128(Int.max)
      }
    let small = Int128(draw.integer(in: 0...18) - 9)
    let any = range.lowerBound + Int128(draw.next()) % (range.upperBound - range.lowerBound + 1)
    let value = draw.pick([0, small, small, any, range.lowerBound, range.upperBound]) ?? 0
    return range.contains(value) ? value : any
  }

  /// States that each form of the operator equals both SMT-LIB's result and Swift's.
  private static func equation(
    for operation: Operator, _ x: Int128, _ y: Int128, of sort: Sort
  ) -> String? {
    guard let meaning = operation.meaning(for: sort) else { return nil }
    let swift = operation.swift(x, y)
    // SMT-LIB defines a division by zero only for bit vectors.
    if swift == nil, sort == .int || sort == .real { return nil }
    // The names are those that operators use for their own operands, which must do no harm.
    let (a, b) = (Term.variable("b", sort), Term.variable("a", sort))
    var forms = [operation.terms(a, b), operation.terms(.number(x, sort), .number(y, sort))]
    if let x = Int(exactly: x), let form = operation.intOnLeft { forms.append(form(x, b)) }
    if let y = Int(exactly: y), let form = operation.intOnRight { forms.append(form(a, y)) }
    var sides = forms.map(\.text) + [meaning.replacing("ZERO", with: text(0, sort))]
    if let swift, forms[0].sort != .real { sides.append(text(swift, forms[0].sort)) }
    return "(= \(sides.joined(separator: " ")))"
  }

  /// The claims go through the same parser as on a node, so this also shows that nodes accept them.
  @Test(.cases(40)) func `operators agree with Z3 and with Swift`() {
    property { draw in
      let width: UInt32 = draw.pick([8, 1, 2, 5, 16, 32, 64]) ?? 8
      for sort in [Sort.int, .real, .signed(width), .unsigned(width)] {
        let (x, y) = (Self.operand(of: sort, &draw), Self.operand(of: sort, &draw))
        let definitions = [("x", x), ("y", y), ("b", x), ("a", y)].map {
          "(define-const \($0) \(sort) \(Self.text($1, sort)))"
        }
        func holds(_ equations: [String]) throws -> Bool {
          let script = definitions.joined() + "(assert (not (and \(equations.joined()))))"
          return try Z3Solver().ruling(on: Claim("equal", script: Array(script.utf8))).isProved
        }
        let equations = Self.operators.compactMap { Self.equation(for: $0, x, y, of: sort) }
        try expect(
          holds(equations),
          "for x = \(x) and y = \(y): \(equations.filter { (try? holds([$0])) != true })")
      }
    }
  }

  private func error(in term: Term) -> String {
    do { _ = try Claim("a claim") { Prove(term .== term) } } catch { return "\(error)" }
    return ""
  }

  @Test func `a claim is refused if a sort lacks the operator`() {
    for sort in [Sort.int, .real, .signed(8), .unsigned(8)] {
      for operation in Self.operators {
        let term = operation.terms(.variable("x", sort), .variable("y", sort))
        #expect(error(in: term).isEmpty == (operation.meaning(for: sort) != nil), "\(term)")
      }
    }
    #expect(error(in: Term.int("x") << 1).contains("bit operation"))
  }

  @Test func `a claim is refused if it mixes sorts`() {
    let (signed, unsigned) = (Term.signed("s", width: 8), Term.unsigned("u", width: 8))
    let table = Term.variable("table", .array(from: .signed(8), to: .signed(8)))
    var terms = [
      Term.true.then(signed, else: unsigned), .sum([signed, signed, unsigned]), table[unsigned],
      table.setting(unsigned, to: signed), table.setting(signed, to: unsigned),
      Function("f", [.signed(8)], .int)(unsigned), signed + .signed("wide", width: 16),
      Term.int("i") / .real("r"), abs(signed + unsigned),
    ]
    for operation in Self.operators where operation.intOnLeft != nil {
      terms += [operation.terms(signed, unsigned), operation.terms(unsigned, signed)]
    }
    for term in terms { #expect(error(in: term).contains("converted(to:)"), "\(term)") }
  }

  @Test(arguments: [(-129, false), (-128, true), (127, true), (128, false)])
  func `a number must fit its signed bit vector`(number: Int, fits: Bool) {
    let byte = Term.signed("byte", width: 8)
    #expect(error(in: number < byte).isEmpty == fits)
    #expect((try? (byte .== byte).holds(["byte": number])) == (fits ? true : nil))
  }

  @Test(arguments: [Int.min, -300, -1, 8, 256, .max])
  func `a shift may have any distance`(distance: Int) throws {
    let (signed, unsigned) = (Term.signed("s", width: 8), Term.unsigned("u", width: 8))
    #expect(try (signed >> distance .== Int(Int8(-100) >> distance)).holds(["s": -100]))
    #expect(try (unsigned << distance .== Int(UInt8(201) << distance)).holds(["u": 201]))
  }

  @Test func `nested operators don't multiply the text`() {
    var term = Term.int("x")
    for _ in 0..<10 { term = abs(term / 2) }
    #expect(term.text.count < 1_000)
  }

  @Test func `an expression with many operators compiles and is proved`() throws {
    let (x, y, word) = (Term.int("x"), Term.int("y"), Term.unsigned("word", width: 32))
    let claim = try Claim("many operators") {
      Assume(0 <= x && x <= 100 && -5 <= y && y <= 5)
      Prove(0 <= 2 * x + 3 * abs(y) - x / 4 && 2 * x - y % 3 + 1 <= 500 - x)
    }
    let bits = try Claim("many bit operators") {
      Prove((word >> 8 & 0xFF) << 8 | word & 0xFF .== ~(~word | 0xFFFF << 16))
    }
    #expect(Z3Solver().ruling(on: claim).isProved)
    #expect(Z3Solver().ruling(on: bits).isProved)
  }
}
