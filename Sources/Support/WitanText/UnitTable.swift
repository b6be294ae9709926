/// Parses and formats numbers with units, like `20ms` or `1.5MiB`, without rounding.
package struct UnitTable: Sendable {
  /// The units in ascending order, with their sizes in the smallest unit.
  package var units: [(name: String, size: UInt64)]

  /// In microseconds.
  package static let durations = UnitTable(units: [
    ("us", 1), ("ms", 1_000), ("s", 1_000_000), ("m", 60_000_000),
  ])

  package static let sizes = UnitTable(units: [
    ("B", 1), ("KiB", 1 << 10), ("MiB", 1 << 20), ("GiB", 1 << 30),
  ])

  /// Parses a number in the smallest unit. `kind` and `example` are used in errors.
  package func value(
    of text: some StringProtocol, kind: String, example: String
  ) throws(WitanError) -> UInt64 {
    let number = text.prefix { ($0.isASCII && $0.isNumber) || $0 == "." }
    let parts = number.split(separator: ".", omittingEmptySubsequences: false)
    guard let whole = parts.first, !whole.isEmpty, parts.count <= 2, parts.last?.isEmpty == false
    else {
      throw WitanError("is not a \(kind)", remedy: "give a number and its unit, like \(example)")
    }
    let name = String(text.dropFirst(number.count))
    guard !name.isEmpty else {
      throw WitanError("has no unit", remedy: "add one of \(names), like \(example)")
    }
    guard let unit = units.first(where: { $0.name == name }) else {
      throw WitanError(
        "has the unknown unit \(name.quoted)", remedy: "use \(names), like \(example)")
    }

    // 1.25s is 125 s / 100, which must divide without a remainder.
    let fraction = parts.count == 2 ? parts[1] : ""
    let tooFine = WitanError(
      "is too fine", remedy: "give a whole multiple of 1\(units[0].name), like \(example)")
    guard fraction.count <= 9 else { throw tooFine }
    let digits = UInt64("\(whole)\(fraction)")
    let (product, overflow) = (digits ?? .max).multipliedReportingOverflow(by: unit.size)
    guard digits != nil, !overflow else {
      throw WitanError("is too large", remedy: "give a smaller \(kind), like \(example)")
    }
    let divisor = (0..<fraction.count).reduce(UInt64(1)) { result, _ in result * 10 }
    guard product.isMultiple(of: divisor) else { throw tooFine }
    return product / divisor
  }

  /// The number in the largest unit that doesn't need a fraction.
  package func format(_ count: UInt64) -> String {
    let fitting = units.last { count >= $0.size && count.isMultiple(of: $0.size) } ?? units[0]
    return "\(count / fitting.size)\(fitting.name)"
  }

  /// `us, ms, s or m`
  package var names: String { units.map(\.name).listed(by: "or") }
}

extension [String] {
  /// `a, b or c`
  package func listed(by conjunction: String) -> String {
    guard let last, count > 1 else { return first ?? "" }
    return "\(dropLast().joined(separator: ", ")) \(conjunction) \(last)"
  }
}
