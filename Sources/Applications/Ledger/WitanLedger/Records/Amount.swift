import Witan

/// An amount of tokens in the smallest unit. Arithmetic is checked: it never wraps around.
public struct Amount: Hashable, Comparable, Sendable, CodableAsBytes, ExpressibleByIntegerLiteral,
  LosslessStringConvertible
{
  public let units: UInt64

  @inlinable
  public init(_ units: UInt64) { self.units = units }

  @inlinable
  public init(integerLiteral units: UInt64) { self.units = units }

  @inlinable
  public static func < (a: Amount, b: Amount) -> Bool { a.units < b.units }

  /// Units per token.
  public static let token: UInt64 = 1_000_000

  /// The maximum total supply. Sums of stakes fit into a `VotingPower`.
  public static let limit = Amount(1 << 61)

  /// An amount of whole tokens, clamped to ``limit``.
  public static func tokens(_ count: UInt64) -> Amount {
    let (product, overflow) = count.multipliedReportingOverflow(by: token)
    return overflow ? limit : Swift.min(Amount(product), limit)
  }

  /// The sum; throws if it exceeds ``limit``.
  public func plus(_ other: Amount) throws(LedgerError) -> Amount {
    let (sum, overflow) = units.addingReportingOverflow(other.units)
    guard !overflow, sum <= Self.limit.units else { throw .overflow }
    return Amount(sum)
  }

  /// The sum clamped to ``limit``, for lifetime totals that may count a unit several times.
  func tallied(with other: Amount) -> Amount {
    let (sum, overflow) = units.addingReportingOverflow(other.units)
    return overflow ? .limit : Swift.min(Amount(sum), .limit)
  }

  /// The difference; throws if it would be negative.
  public func minus(_ other: Amount) throws(LedgerError) -> Amount {
    guard units >= other.units else { throw .insufficient }
    return Amount(units - other.units)
  }

  /// The fraction `part` / `whole` of the amount, rounded down. `part` is clamped to `whole`.
  public func share(_ part: UInt64, of whole: UInt64) -> Amount {
    guard whole > 0 else { return 0 }
    let (high, low) = units.multipliedFullWidth(by: Swift.min(part, whole))
    return Amount(whole.dividingFullWidth((high, low)).quotient)
  }

  /// The amount × `factor` / `divisor`, rounded down and clamped to ``limit``.
  public func times(_ factor: UInt64, over divisor: UInt64 = 1) -> Amount {
    let product = UInt128(units) * UInt128(factor) / UInt128(Swift.max(1, divisor))
    return Swift.min(Amount(UInt64(clamping: product)), .limit)
  }

  /// Reads tokens with up to six decimals, such as `2.5`.
  public init?(_ text: String) {
    let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    let decimals = parts.count > 1 ? parts[1] : ""
    guard decimals.count <= 6, text.contains(where: \.isNumber),
      let units = UInt64("\(parts[0])\(decimals)000000".dropLast(decimals.count)),
      units <= Self.limit.units
    else { return nil }
    self.init(units)
  }

  public var description: String {
    let fraction = units % Self.token
    guard fraction > 0 else { return "\(units / Self.token)" }
    var digits = String(fraction + Self.token).dropFirst()
    while digits.last == "0" { digits.removeLast() }
    return "\(units / Self.token).\(digits)"
  }

  public func encode(to writer: inout ByteWriter) { writer.write(units) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    let units = try reader.readUInt64()
    guard units <= Self.limit.units else { throw .invalid("amount") }
    self.init(units)
  }

  /// In JSON an amount is a text in tokens, such as "2.5". Its units can exceed the integers of
  /// JavaScript.
  public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }

  public init(from decoder: any Decoder) throws {
    guard let amount = Amount(try String(from: decoder)) else {
      throw FormatError.invalid("an amount of tokens")
    }
    self = amount
  }
}
