import WitanDraw

/// Interpolation between two texts that differ only in their numbers: `normal:20ms,5ms` and
/// `normal:200ms,50ms`.
///
/// Results are multiples of a power of ten, so that they are as short as a hand-written value.
package struct Interpolation: Hashable, Sendable {
  /// A common part of both texts, or a number that may differ.
  private enum Part: Hashable, Sendable {
    case text(String)
    case number(from: Int64, to: Int64, places: Int)
  }

  private let parts: [Part]
  private let isLogarithmic: Bool

  /// Nil if the texts differ in more than numbers, or if a logarithmic scale has a number that
  /// isn't positive.
  package init?(from: String, to: String, isWhole: Bool = false, isLogarithmic: Bool = false) {
    let (left, right) = (Self.split(from), Self.split(to))
    guard left.count == right.count else { return nil }
    var parts: [Part] = []
    for (one, other) in zip(left, right) {
      guard let low = Decimal(one), let high = Decimal(other) else {
        guard one == other else { return nil }
        parts.append(.text(one))
        continue
      }
      guard let part = Self.part(low, high, isWhole, isLogarithmic) else { return nil }
      parts.append(part)
    }
    self.parts = parts
    self.isLogarithmic = isLogarithmic
  }

  private struct Decimal {
    var value: Int64
    var places: Int

    init?(_ text: String) {
      guard let first = text.utf8.first, (48...57).contains(first) else { return nil }
      let halves = text.split(separator: ".", omittingEmptySubsequences: false)
      guard halves.count <= 2, text.count <= 15, let value = Int64(halves.joined()) else {
        return nil
      }
      self.value = value
      places = halves.count == 2 ? halves[1].count : 0
    }

    /// The number in a smaller unit; nil on overflow.
    func counted(in places: Int) -> Int64? {
      (self.places..<places).reduce(value) { value, _ in
        guard let (product, isLost) = value?.multipliedReportingOverflow(by: 10), !isLost else {
          return nil
        }
        return product
      }
    }
  }

  private static func part(
    _ low: Decimal, _ high: Decimal, _ isWhole: Bool, _ isLogarithmic: Bool
  ) -> Part? {
    var places = max(low.places, high.places)
    guard var from = low.counted(in: places), var to = high.counted(in: places),
      !isLogarithmic || from == to || min(from, to) > 0
    else { return nil }
    // There are at least a thousand steps between both ends, or the smaller end has a hundred of
    // them.
    func isFine() -> Bool {
      isLogarithmic ? min(from, to) >= 100 : (to - from).magnitude >= 1_000
    }
    while !isWhole, from != to, !isFine(), let finer = low.counted(in: places + 1),
      let finest = high.counted(in: places + 1)
    {
      places += 1
      from = finer
      to = finest
    }
    return .number(from: from, to: to, places: places)
  }

  /// Alternating text and numbers.
  private static func split(_ text: String) -> [String] {
    var parts = [""]
    var isNumber = false
    for character in text {
      let isDigit = character.isASCII && character.isNumber
      let belongs = isNumber ? isDigit || character == "." : !isDigit
      if !belongs {
        parts.append("")
        isNumber = isDigit
      }
      parts[parts.count - 1].append(character)
    }
    return parts
  }

  /// The first number in which texts differ, and the unit after it: 20, 200 and `ms` for
  /// `fixed:20ms` and `fixed:200ms`. Nil unless the texts are numbers, or durations that this
  /// number tells apart.
  static func axis(of texts: [String]) -> (places: [Double], unit: String)? {
    let numbers = texts.compactMap(Double.init)
    if numbers.count == texts.count { return (numbers, "") }
    let rows = texts.map(split)
    guard let first = rows.first, rows.allSatisfy({ $0.count == first.count }) else { return nil }
    let differing = first.indices.filter { column in rows.contains { $0[column] != first[column] } }
    // Numbers are at odd places.
    guard let column = differing.first, column + 1 < first.count,
      differing.allSatisfy({ $0 % 2 == 1 })
    else { return nil }
    let places = rows.compactMap { Double($0[column]) }
    let unit = String(first[column + 1].prefix(while: \.isLetter))
    guard !unit.isEmpty, places.count == texts.count, Set(places).count == Set(texts).count else {
      return nil
    }
    return (places, unit == "m" ? "minutes" : unit)
  }

  /// The text at `word` / 2⁶⁴ of the range, and the first number in it that differs between both
  /// ends.
  package func value(at word: UInt64) -> (text: String, number: Double) {
    var text = ""
    var first = Double?.none
    for part in parts {
      switch part {
      case .text(let part): text += part
      case .number(let from, let to, let places):
        let value = between(from, to, at: word)
        let digits = Self.text(value, places: places)
        text += digits
        if from != to, first == nil { first = Double(digits) }
      }
    }
    return (text, first ?? 0)
  }

  private func between(_ from: Int64, _ to: Int64, at word: UInt64) -> Int64 {
    if isLogarithmic, from != to {
      let (low, high) = (Logarithm.of(Double(from)), Logarithm.of(Double(to)))
      let value = Exponential.power(low + (high - low) * (Double(word) * 0x1p-64))
      return min(max(Int64(value.rounded()), min(from, to)), max(from, to))
    }
    let (high, low) = (to - from).magnitude.multipliedFullWidth(by: word)
    let steps = Int64(high + low >> 63)
    return to < from ? from - steps : from + steps
  }

  private static func text(_ value: Int64, places: Int) -> String {
    guard places > 0 else { return "\(value)" }
    let digits = "\(value)"
    let padded = String(repeating: "0", count: max(0, places + 1 - digits.count)) + digits
    let fraction = padded.suffix(places).reversed().drop { $0 == "0" }.reversed()
    let whole = String(padded.dropLast(places))
    return fraction.isEmpty ? whole : "\(whole).\(String(fraction))"
  }
}
