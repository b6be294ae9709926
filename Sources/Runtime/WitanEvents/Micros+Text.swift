import Witan
import WitanText

extension Micros {
  /// The longest duration that users can enter: ten years, far from any overflow.
  package static let longestGiven = Micros.seconds(10 * 365 * 86_400)

  package var inSeconds: Double { Double(rawValue) / 1e6 }
  package var inMillis: Double { Double(rawValue) / 1e3 }

  package static func parse(_ text: some StringProtocol) throws(WitanError) -> Micros {
    let span = Micros(
      try UnitTable.durations.value(of: text, kind: "duration", example: "20ms"))
    guard span <= longestGiven else {
      throw WitanError("is too long", remedy: "give at most \(longestGiven)")
    }
    return span
  }
}

extension ValueKind where Value == Micros {
  package static func duration(
    _ range: ClosedRange<Micros> = 0...Micros.longestGiven
  ) -> ValueKind {
    ValueKind(
      placeholder: "TIME",
      parse: { (text) throws(WitanError) in
        let value = try Micros.parse(text)
        guard range.contains(value) else {
          throw WitanError(
            "is out of range",
            remedy: "give a duration from \(range.lowerBound) to \(range.upperBound)")
        }
        return value
      },
      format: { $0.description })
  }
}

extension Human {
  package static func time(_ span: Micros) -> String {
    time(nanoseconds: Double(span.rawValue) * 1e3)
  }
}

extension JSON {
  public static func millis(_ span: Micros) -> JSON { .number(span.inMillis) }
}

extension Micros {
  /// The time as a date after 1970: `1970-01-01T00:02:24Z`.
  public var date: String {
    let (days, second) = Int(rawValue / 1_000_000).quotientAndRemainder(dividingBy: 86_400)
    // The Gregorian calendar repeats after 400 years, which have 146,097 days.
    var year = 1_970 + days / 146_097 * 400
    var day = days % 146_097
    var february: Int { year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) ? 29 : 28 }
    while day >= 337 + february {
      day -= 337 + february
      year += 1
    }
    var month = 1
    for length in [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30] {
      guard day >= length else { break }
      day -= length
      month += 1
    }
    func two(_ number: Int) -> String { number < 10 ? "0\(number)" : "\(number)" }
    return "\(year)-\(two(month))-\(two(day + 1))"
      + "T\(two(second / 3_600)):\(two(second / 60 % 60)):\(two(second % 60))Z"
  }
}
