/// Operators with an `Int` on one side, which takes the sort of the term on the other side.
extension Term {
  public static func + (a: Term, b: Int) -> Term { a + number(b, a.sort) }
  public static func - (a: Term, b: Int) -> Term { a - number(b, a.sort) }
  public static func * (a: Term, b: Int) -> Term { a * number(b, a.sort) }
  public static func / (a: Term, b: Int) -> Term { a / number(b, a.sort) }
  public static func % (a: Term, b: Int) -> Term { a % number(b, a.sort) }
  public static func & (a: Term, b: Int) -> Term { a & number(b, a.sort) }
  public static func | (a: Term, b: Int) -> Term { a | number(b, a.sort) }
  public static func ^ (a: Term, b: Int) -> Term { a ^ number(b, a.sort) }
  public static func .== (a: Term, b: Int) -> Term { a .== number(b, a.sort) }
  public static func .!= (a: Term, b: Int) -> Term { a .!= number(b, a.sort) }
  public static func < (a: Term, b: Int) -> Term { a < number(b, a.sort) }
  public static func <= (a: Term, b: Int) -> Term { a <= number(b, a.sort) }
  public static func > (a: Term, b: Int) -> Term { a > number(b, a.sort) }
  public static func >= (a: Term, b: Int) -> Term { a >= number(b, a.sort) }

  public static func + (a: Int, b: Term) -> Term { number(a, b.sort) + b }
  public static func - (a: Int, b: Term) -> Term { number(a, b.sort) - b }
  public static func * (a: Int, b: Term) -> Term { number(a, b.sort) * b }
  public static func / (a: Int, b: Term) -> Term { number(a, b.sort) / b }
  public static func % (a: Int, b: Term) -> Term { number(a, b.sort) % b }
  public static func & (a: Int, b: Term) -> Term { number(a, b.sort) & b }
  public static func | (a: Int, b: Term) -> Term { number(a, b.sort) | b }
  public static func ^ (a: Int, b: Term) -> Term { number(a, b.sort) ^ b }
  public static func << (a: Int, b: Term) -> Term { number(a, b.sort) << b }
  public static func >> (a: Int, b: Term) -> Term { number(a, b.sort) >> b }
  public static func .== (a: Int, b: Term) -> Term { number(a, b.sort) .== b }
  public static func .!= (a: Int, b: Term) -> Term { number(a, b.sort) .!= b }
  public static func < (a: Int, b: Term) -> Term { number(a, b.sort) < b }
  public static func <= (a: Int, b: Term) -> Term { number(a, b.sort) <= b }
  public static func > (a: Int, b: Term) -> Term { number(a, b.sort) > b }
  public static func >= (a: Int, b: Term) -> Term { number(a, b.sort) >= b }
}
