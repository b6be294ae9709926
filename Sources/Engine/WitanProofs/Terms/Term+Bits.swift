/// Operators that only bit vectors have.
extension Term {
  public static func & (a: Term, b: Term) -> Term { bitwise(apply("bvand", a, b)) }
  public static func | (a: Term, b: Term) -> Term { bitwise(apply("bvor", a, b)) }
  public static func ^ (a: Term, b: Term) -> Term { bitwise(apply("bvxor", a, b)) }
  public static prefix func ~ (a: Term) -> Term { bitwise(Term(.apply("bvnot", [a]), a.sort)) }

  /// Shifts to the left, or to the right if `b` is negative. Bits that leave the width are lost.
  public static func << (a: Term, b: Term) -> Term {
    shift(a, by: b, with: "bvshl", ifNegative: a.rightShift)
  }

  /// Shifts to the right, or to the left if `b` is negative. A signed term is filled with copies of
  /// its sign bit, and an unsigned term with zeros.
  public static func >> (a: Term, b: Term) -> Term {
    shift(a, by: b, with: a.rightShift, ifNegative: "bvshl")
  }

  public static func << (a: Term, b: Int) -> Term {
    shift(a, byBits: b.magnitude, with: b < 0 ? a.rightShift : "bvshl")
  }

  public static func >> (a: Term, b: Int) -> Term {
    shift(a, byBits: b.magnitude, with: b < 0 ? "bvshl" : a.rightShift)
  }

  private var rightShift: String { sort.isSignedBitVector ? "bvashr" : "bvlshr" }

  private static func shift(
    _ a: Term, by b: Term, with name: String, ifNegative opposite: String
  ) -> Term {
    guard b.sort.isSignedBitVector else { return bitwise(apply(name, a, b)) }
    // SMT-LIB would read a negative distance as a large unsigned one.
    return sharing(a, b) { a, b in (b < 0).then(apply(opposite, a, -b), else: apply(name, a, b)) }
  }

  private static func shift(_ a: Term, byBits count: UInt, with name: String) -> Term {
    // A longer distance has the same effect as the width, and might not fit into the bit vector.
    let width = UInt32(clamping: a.sort.width ?? 0)
    let distance = number(min(count, UInt(width)), .unsigned(width))
    return bitwise(Term(.apply(name, [a, distance]), a.sort))
  }

  private static func bitwise(_ result: Term) -> Term {
    guard result.sort.width == nil else { return result }
    return Term(
      .invalid("a bit operation on a term that is neither .signed nor .unsigned"), result.sort)
  }
}
