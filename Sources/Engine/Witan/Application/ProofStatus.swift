/// The result of checking the claims of a request with a solver.
public enum ProofStatus: Hashable, Sendable {
  case noClaims
  case proved
  /// The client receives the reason.
  case refused(reason: String)

  /// The beginning of a reason that depends on the machine, so that a later attempt may succeed.
  package static let provisional = "for now, "
}

/// A statement that a solver can prove: `Claim` of `WitanProofs`, or `Never` for an application that
/// needs no solver.
public protocol Provable: Sendable {
  /// The solver with which a new network begins. Throws if this program has no suitable one.
  static var solver: SolverVersion { get throws }

  /// Judges the claims of one request.
  static func judge(_ claims: [Self], under parameters: Parameters) -> ProofStatus
}

extension Never: Provable {
  public static var solver: SolverVersion { .none }
  public static func judge(_ claims: [Self], under parameters: Parameters) -> ProofStatus {
    .noClaims
  }
}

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
