/// A release of Z3, such as 4.8.12.
public struct SolverVersion: Hashable, Sendable, LosslessStringConvertible {
  /// Three decimal digits for each part: 4,008,012.
  public var rawValue: UInt32

  public static let none = SolverVersion(rawValue: 0)

  public init(rawValue: UInt32) { self.rawValue = rawValue }

  public init?(_ text: String) {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false).map {
      UInt32($0) ?? .max
    }
    guard parts.count == 3, parts.allSatisfy({ $0 < 1_000 }) else { return nil }
    rawValue = parts.reduce(0) { $0 * 1_000 + $1 }
  }

  public var description: String {
    self == .none
      ? "none" : "\(rawValue / 1_000_000).\(rawValue / 1_000 % 1_000).\(rawValue % 1_000)"
  }
}
