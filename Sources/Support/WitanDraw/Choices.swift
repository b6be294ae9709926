/// The choices of one case, from which the case can be replayed.
///
/// Choices are ordered by *shortlex*: shorter sequences first, then by the first difference. The
/// smallest choice is always the simplest outcome, so the smallest sequence is the simplest case.
public struct Choices: Hashable, Sendable, Codable, Comparable, ExpressibleByArrayLiteral {
  public var values: [UInt64]

  public init(_ values: [UInt64]) { self.values = values }

  public init(arrayLiteral values: UInt64...) { self.values = values }

  public static func < (one: Choices, other: Choices) -> Bool {
    guard one.values.count == other.values.count else {
      return one.values.count < other.values.count
    }
    return one.values.lexicographicallyPrecedes(other.values)
  }
}
