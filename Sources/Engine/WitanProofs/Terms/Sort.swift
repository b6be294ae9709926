/// The type of a term, which SMT-LIB calls its sort.
public indirect enum Sort: Hashable, Sendable, CustomStringConvertible {
  case bool
  /// An unbounded integer.
  case int
  case real
  /// A bit vector of this width in two's complement. `.signed(8)` has the values of `Int8`.
  case signed(UInt32)
  /// A bit vector of this width without a sign. `.unsigned(8)` has the values of `UInt8`.
  case unsigned(UInt32)
  /// A total map from one sort to another.
  case array(from: Sort, to: Sort)

  /// The width of a bit vector, or nil for any other sort.
  var width: Int? {
    switch self {
    case .signed(let width), .unsigned(let width): Int(width)
    case .bool, .int, .real, .array: nil
    }
  }

  var isSignedBitVector: Bool { if case .signed = self { true } else { false } }

  /// The sort in SMT-LIB syntax, which doesn't distinguish signed from unsigned bit vectors.
  public var description: String {
    switch self {
    case .bool: "Bool"
    case .int: "Int"
    case .real: "Real"
    case .signed(let width), .unsigned(let width): "(_ BitVec \(width))"
    case .array(let from, let to): "(Array \(from) \(to))"
    }
  }
}
