import WitanDraw

/// Interpolation between two texts that differ only in their numbers: `normal:20ms,5ms` and
/// `normal:200ms,50ms`.
///
/// Results are rounded, so that they are as short as a hand-written value.
package struct Interpolation: Sendable {
  /// The parts of the first text, and for each number that differs its range.
  private var parts: [(text: String, range: (from: Double, to: Double)?)] = []
  private let isWhole: Bool
  private let isLogarithmic: Bool

  /// Nil if the texts differ in more than numbers, or if a logarithmic scale has a number that
  /// isn't positive.
  package init?(from: String, to: String, isWhole: Bool = false, isLogarithmic: Bool = false) {
    (self.isWhole, self.isLogarithmic) = (isWhole, isLogarithmic)
    let (left, right) = (Self.split(from), Self.split(to))
    guard left.count == right.count else { return nil }
    for (one, other) in zip(left, right) {
      if one == other {
        parts.append((one, nil))
      } else if let from = Double(one), let to = Double(other), from + to < 1e12,
        min(from, to) >= (isLogarithmic ? 1e-12 : 0)
      {
        parts.append((one, (from, to)))
      } else {
        return nil
      }
    }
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
  /// `fixed:20ms` and `fixed:200ms`. Nil unless the texts are numbers, or durations that this number
  /// tells apart.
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
    let (places, unit) = (
      rows.compactMap { Double($0[column]) }, String(first[column + 1].prefix(while: \.isLetter))
    )
    guard !unit.isEmpty, places.count == texts.count, Set(places).count == Set(texts).count else {
      return nil
    }
    return (places, unit == "m" ? "minutes" : unit)
  }

  /// The text at `word` / 2⁶⁴ of the range, and the first number in it that differs between both
  /// ends.
  package func value(at word: UInt64) -> (text: String, number: Double) {
    let numbers = parts.map { $0.range.map { between($0.from, $0.to, at: Double(word) * 0x1p-64) } }
    let text = zip(parts, numbers).map { $1 ?? $0.text }.joined()
    return (text, numbers.compactMap { $0.flatMap(Double.init) }.first ?? 0)
  }

  private func between(_ from: Double, _ to: Double, at share: Double) -> String {
    let value =
      isLogarithmic
      ? from * Exponential.power(Logarithm.of(to / from) * share) : from + (to - from) * share
    // There are at least a thousand steps between both ends, or the smaller end has a hundred of them.
    let step = isLogarithmic ? min(from, to) / 100 : abs(to - from) / 1_000
    var (places, scale) = (0, 1.0)
    while !isWhole, step * scale < 0.999, max(from, to, 1) * scale < 1e14 {
      (places, scale) = (places + 1, scale * 10)
    }
    return Self.text(Int64((value * scale).rounded()), places: places)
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
