import Witan
import WitanText

/// The time of a fault.
package struct TimeSpan: Hashable, Sendable, CustomStringConvertible {
  package var begins: Micros
  /// The end; nil is never.
  package var ends: Micros?
  /// Whether this is a single instant, like `4s`, rather than a range.
  package var isMoment: Bool

  package init(from begins: Micros, until ends: Micros?, isMoment: Bool = false) {
    self.begins = begins
    self.ends = ends
    self.isMoment = isMoment
  }

  /// Parses `1s..3s`, `2s..` or `4s`.
  package init(parsing text: String) throws(WitanError) {
    guard let dots = text.firstRange(of: "..") else {
      self.init(from: try Micros.parse(text), until: nil, isMoment: true)
      return
    }
    let begins = try Micros.parse(text[..<dots.lowerBound])
    let rest = text[dots.upperBound...]
    let ends = rest.isEmpty ? nil : try Micros.parse(rest)
    if let ends, ends <= begins {
      throw WitanError("ends before it begins", remedy: "give a range like 1s..3s")
    }
    self.init(from: begins, until: ends)
  }

  /// For example `1s..3s`, `2s..` or `4s`.
  package var description: String {
    isMoment ? "\(begins)" : "\(begins)..\(ends.map(\.description) ?? "")"
  }

  /// Parses `1s..3s` or `1s..`; throws for a time without a duration.
  package init(lasting text: String) throws(WitanError) {
    try self.init(parsing: text)
    guard !isMoment else {
      throw WitanError(
        "has no duration", remedy: "give a range like 1s..3s, or 1s.. without an end")
    }
  }
}
