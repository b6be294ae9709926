import Testing
import WitanDraw
import WitanPropertyKit
import WitanTestSupport

@testable import WitanProofs

struct EvaluatorTests {
  private static let bits = Sort.unsigned(4)
  private static let array = Sort.array(from: .int, to: .int)
  private static let variables: [(name: String, sort: Sort)] = [
    ("i", .int), ("j", .int), ("r", .real), ("v", bits),
  ]

  private struct Operation {
    let name: String
    let operands: [Sort]
    let result: Sort
  }

  /// The reader's own lists name the functions of bit vectors, so that a new one is tested too.
  private static let operations: [Operation] = {
    var all: [Operation] = []
    func add(_ names: some Sequence<String>, _ operands: [Sort], _ result: Sort) {
      all += names.sorted().map { Operation(name: $0, operands: operands, result: result) }
    }
    add(["not"], [.bool], .bool)
    add(["and", "or", "xor", "=>"], [.bool, .bool, .bool], .bool)
    for sort in [Sort.int, .real] {
      add(["-", "abs"], [sort], sort)
      add(["+", "-", "*", sort == .int ? "div" : "/"], [sort, .int, sort], sort)
      add(["<", "<=", ">", ">="], [sort, sort], .bool)
      add(["<=", "distinct"], [sort, .int, sort], .bool)
    }
    for sort in [.bool, .int, .real, bits, array] {
      add(["=", "distinct"], [sort, sort], .bool)
      add(["ite"], [.bool, sort, sort], sort)
    }
    add(["mod", "div"], [.int, .int], .int)
    add(["to_int"], [.real], .int)
    add(["is_int"], [.real], .bool)
    add(["select"], [array, .int], .int)
    add(["store"], [array, .int, .int], array)
    add(["bv2nat"], [bits], .int)
    add(Vocabulary.unaryOfBits.union(["(_ rotate_left 5)", "(_ rotate_right 1)"]), [bits], bits)
    add(Vocabulary.binaryOfBits.union(Vocabulary.associativeOfBits), [bits, bits], bits)
    add(Vocabulary.comparisonsOfBits, [bits, bits], .bool)
    add(["(_ extract 2 1)"], [bits], .unsigned(2))
    add(["(_ sign_extend 2)", "(_ zero_extend 2)", "(_ repeat 2)"], [.unsigned(2)], bits)
    add(["concat"], [.unsigned(2), .unsigned(2)], bits)
    add(["bvcomp"], [bits, bits], .unsigned(1))
    return all
  }()

  private static func term(of sort: Sort, depth: Int, _ draw: inout Draw) -> Term {
    if depth > 0, let operation = draw.pick(operations.filter { $0.result == sort }) {
      return term(of: operation, depth: depth, &draw)
    }
    if draw.chance(0.4), let name = draw.pick(variables.filter { $0.sort == sort })?.name {
      return .variable(name, sort)
    }
    let number = draw.integer(in: 0...16) - 8
    switch sort {
    case .bool: return number > 0 ? .true : .false
    case .real: return Term(.literal("\(abs(number)).25"), .real)
    case .array: return Term(.apply("(as const \(array))", [.number(number % 2)]), array)
    case .unsigned(let width): return .number(number & (1 << Int(width) - 1), sort)
    default: return .number(number, sort)
    }
  }

  private static func term(of operation: Operation, depth: Int, _ draw: inout Draw) -> Term {
    let operands = operation.operands.map {
      term(of: $0, depth: draw.integer(in: 0...depth - 1), &draw)
    }
    return Term(.apply(operation.name, operands), operation.result)
  }

  /// Z3 computes the value of a term of each operation, and `holds` must accept exactly that one.
  @Test(.cases(isSweeping ? 40 : 15)) func `evaluation agrees with Z3`() {
    property { draw in
      let solver = try Solver(in: SolverContext())
      var values: [String: Int] = [:]
      for (name, sort) in Self.variables {
        let value = draw.integer(in: 0...15) - (sort == Self.bits ? 0 : 8)
        values[name] = value
        try solver.add(Term.variable(name, sort) .== value)
      }
      _ = try solver.check()
      let model = try solver.model()
      for operation in Self.operations where operation.result != Self.array {
        let term = Self.term(of: operation, depth: 3, &draw)
        let value = Term(.literal(try model.value(of: term)), term.sort)
        do {
          try expect(
            (term .== value).holds(values) && !(term .!= value).holds(values),
            "\(term) is \(value) for \(values)")
        } catch EvaluationError.divisionByZero {}
      }
    }
  }

  @Test func `a term without a value throws`() {
    let x = Term.int("x")
    let cases: [(Term, EvaluationError)] = [
      (x / 0 > 0, .divisionByZero), (x * Int.max * Int.max > 0, .overflow),
      (x > .int("y"), .missingValue("y")), (Term.unsigned("x", width: 2) > 0, .missingValue("x")),
      (.forAll(x, holds: x >= x), .unsupported), (x, .invalid(.mismatch("Bool", found: "Int"))),
    ]
    for (term, error) in cases { #expect(throws: error) { try term.holds(["x": 5]) } }
  }

  @Test func `a long chain of definitions doesn't overflow the stack`() throws {
    let chain = (1...1_000).map { "(define-const p\($0) Bool p\($0 - 1))" }
    for (count, isRefuted) in [(100, true), (1_000, false)] {
      let text = "(define-const p0 Bool true)\(chain.prefix(count).joined())(assert p\(count))"
      #expect(try Claim("chain", script: Array(text.utf8)).isRefuted(by: []) == isRefuted)
    }
  }
}
