/// Operators on numbers, Booleans and arrays.
extension Term {
  /// Applies an SMT-LIB function to two operands of the same sort.
  static func apply(_ name: String, _ a: Term, _ b: Term, result: Sort? = nil) -> Term {
    Term(.apply(name, [a, b]), result ?? a.sort).requiring([b], toBe: [a.sort])
  }

  /// Builds a term that uses its operands several times, but contains their text only once.
  /// Otherwise the text of nested operations would grow exponentially.
  static func sharing(_ a: Term, _ b: Term, in body: (Term, Term) -> Term) -> Term {
    func named(_ name: String, _ operand: Term) -> Term {
      // Keep a number as it is, because a division by a name would make the claim nonlinear.
      if case .literal = operand.node { operand } else { Term(.literal(name), operand.sort) }
    }
    let body = body(named("a", a), named("b", b))
    return Term(.shared(a: a, b: b, body: body), body.sort)
  }

  /// Chooses the name of the SMT-LIB function that suits this term's sort.
  private func function(_ number: String, signed: String, unsigned: String) -> String {
    sort.width == nil ? number : sort.isSignedBitVector ? signed : unsigned
  }

  private func function(_ number: String, bits: String) -> String {
    sort.width == nil ? number : bits
  }

  // MARK: Arithmetic

  public static func + (a: Term, b: Term) -> Term { apply(a.function("+", bits: "bvadd"), a, b) }
  public static func - (a: Term, b: Term) -> Term { apply(a.function("-", bits: "bvsub"), a, b) }
  public static func * (a: Term, b: Term) -> Term { apply(a.function("*", bits: "bvmul"), a, b) }

  /// Division. Integers and bit vectors are rounded towards zero, as in Swift: −7 / 2 is −3.
  public static func / (a: Term, b: Term) -> Term {
    if a.sort == .int { return truncating("div", a, b) }
    return apply(a.function("/", signed: "bvsdiv", unsigned: "bvudiv"), a, b)
  }

  /// The remainder, which has the sign of the dividend, as in Swift: −7 % 2 is −1.
  public static func % (a: Term, b: Term) -> Term {
    if a.sort == .int { return truncating("mod", a, b) }
    guard a.sort.width != nil else {
      return Term(.invalid("% on a term other than an integer or a bit vector"), a.sort)
    }
    return apply(a.sort.isSignedBitVector ? "bvsrem" : "bvurem", a, b)
  }

  /// SMT-LIB's `div` and `mod` agree with Swift only if the dividend isn't negative.
  private static func truncating(_ name: String, _ a: Term, _ b: Term) -> Term {
    sharing(a, b) { a, b in (a >= 0).then(apply(name, a, b), else: -apply(name, -a, b)) }
  }

  public static prefix func - (a: Term) -> Term {
    if case .unsigned = a.sort {
      return Term(.invalid("negating an unsigned term x, instead of writing 0 - x,"), a.sort)
    }
    return Term(.apply(a.function("-", bits: "bvneg"), [a]), a.sort)
  }

  /// The sum of all terms; zero for none.
  public static func sum(_ terms: [Term], of sort: Sort = .int) -> Term {
    guard let first = terms.first else { return .number(0, sort) }
    guard terms.count > 1 else { return first }
    return Term(.apply(first.function("+", bits: "bvadd"), terms), first.sort)
      .requiring(terms, toBe: terms.map { _ in first.sort })
  }

  /// Converts an integer to a real, or a bit vector to another bit vector.
  ///
  /// Bit vectors convert as with Swift's `init(truncatingIfNeeded:)`. The value stays the same if
  /// the new sort can hold it, and otherwise the lowest bits are kept.
  public func converted(to target: Sort) -> Term {
    if sort == target { return self }
    if sort == .int, target == .real { return Term(.apply("to_real", [self]), target) }
    guard let old = sort.width, let new = target.width else {
      return Term(
        .invalid("a conversion other than from an integer to a real, or between bit vectors,"),
        target)
    }
    let extend = sort.isSignedBitVector ? "sign_extend" : "zero_extend"
    let name = new > old ? "(_ \(extend) \(new - old))" : "(_ extract \(new - 1) 0)"
    return Term(.apply(name, [self]), target)
  }

  // MARK: Comparison

  public static func .== (a: Term, b: Term) -> Term { apply("=", a, b, result: .bool) }
  public static func .!= (a: Term, b: Term) -> Term { apply("distinct", a, b, result: .bool) }

  public static func < (a: Term, b: Term) -> Term {
    apply(a.function("<", signed: "bvslt", unsigned: "bvult"), a, b, result: .bool)
  }

  public static func <= (a: Term, b: Term) -> Term {
    apply(a.function("<=", signed: "bvsle", unsigned: "bvule"), a, b, result: .bool)
  }

  public static func > (a: Term, b: Term) -> Term {
    apply(a.function(">", signed: "bvsgt", unsigned: "bvugt"), a, b, result: .bool)
  }

  public static func >= (a: Term, b: Term) -> Term {
    apply(a.function(">=", signed: "bvsge", unsigned: "bvuge"), a, b, result: .bool)
  }

  // MARK: Logic

  public static prefix func ! (a: Term) -> Term { Term(.apply("not", [a]), .bool) }
  public static func && (a: Term, b: Term) -> Term { all([a, b]) }
  public static func || (a: Term, b: Term) -> Term { any([a, b]) }

  /// The conjunction; true for no terms.
  public static func all(_ terms: [Term]) -> Term {
    guard let first = terms.first else { return .true }
    return terms.count == 1 ? first : Term(.apply("and", terms), .bool)
  }

  /// The disjunction; false for no terms.
  public static func any(_ terms: [Term]) -> Term {
    guard let first = terms.first else { return .false }
    return terms.count == 1 ? first : Term(.apply("or", terms), .bool)
  }

  public func implies(_ other: Term) -> Term { Term(.apply("=>", [self, other]), .bool) }

  /// An if-then-else term: `yes` if this condition holds, and `no` otherwise.
  public func then(_ yes: Term, else no: Term) -> Term {
    Term(.apply("ite", [self, yes, no]), yes.sort).requiring([no], toBe: [yes.sort])
  }

  // MARK: Arrays

  /// The element of an array at an index.
  public subscript(index: Term) -> Term {
    guard case .array(let indices, let element) = sort else {
      return Term(.apply("select", [self, index]), sort)
    }
    return Term(.apply("select", [self, index]), element).requiring([index], toBe: [indices])
  }

  /// The array with one element replaced.
  public func setting(_ index: Term, to value: Term) -> Term {
    let stored = Term(.apply("store", [self, index, value]), sort)
    guard case .array(let indices, let element) = sort else { return stored }
    return stored.requiring([index, value], toBe: [indices, element])
  }
}

/// The absolute value. The lowest value of a signed bit vector wraps around, and stays negative.
///
/// An unsigned term is refused, because `abs(a - b)` wouldn't be the distance between `a` and `b`.
public func abs(_ term: Term) -> Term {
  switch term.sort {
  case .int: Term(.apply("abs", [term]), .int)
  case .unsigned:
    Term(.invalid("abs of an unsigned term, without converted(to:) a signed sort,"), term.sort)
  default: Term.sharing(term, .number(0, term.sort)) { a, zero in (a < zero).then(-a, else: a) }
  }
}
