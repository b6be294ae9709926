import Testing

/// Tests an application of plain bytes: first alone, then on 4 to 13 replicas under random faults and Byzantine
/// behaviour. Records an issue for the first failure.
///
/// ```swift
/// try await attack(Notebook()) { draw in try draw(.strings(count: 0...40)).utf8Bytes }
/// ```
///
/// - Parameters:
///   - application: The application in its first state. The expression is evaluated for each run.
///   - operation: Draws one operation.
/// - Throws: If an option is invalid.
public func attack<App: Replicated>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  _ options: AttackOption<App>..., sourceLocation: SourceLocation = #_sourceLocation,
  operation: @escaping @Sendable (inout Draw) throws -> [UInt8]
) async throws {
  try await Attacker(application, options, at: sourceLocation).search(operation)
    .record(at: sourceLocation)
}

/// Tests an application with fixed operations: in a scenario, or alone without one. Reports
/// of failures end with such a call.
///
/// - Throws: If an option, an operation or the scenario is invalid.
public func attack<App: Replicated>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  _ options: AttackOption<App>..., operations: [[UInt8]], scenario: String? = nil,
  sourceLocation: SourceLocation = #_sourceLocation
) async throws {
  try await Attacker(application, options, at: sourceLocation).run(operations, scenario)
    .record(at: sourceLocation)
}

/// Runs an attack, and returns a report instead of recording an issue.
public func examineAttack<App: Replicated>(
  _ application: @autoclosure @escaping @Sendable () -> App,
  _ options: AttackOption<App>..., sourceLocation: SourceLocation = #_sourceLocation,
  operation: @escaping @Sendable (inout Draw) throws -> [UInt8]
) async throws -> PropertyReport {
  try await Attacker(application, options, at: sourceLocation).search(operation)
}

extension StringProtocol {
  /// The text as an operation.
  public var utf8Bytes: [UInt8] { Array(utf8) }
}

extension [UInt8] {
  /// The bytes as Swift source.
  var literal: String {
    guard !isEmpty, allSatisfy({ (32..<127).contains($0) }) else { return "\(self)" }
    return String(decoding: self, as: UTF8.self).debugDescription + ".utf8Bytes"
  }

  /// The first bytes, for a message.
  var excerpt: String { count > 48 ? Array(prefix(48)).literal + "…" : literal }
}

extension [[UInt8]] {
  var literal: String { "[\(map(\.literal).joined(separator: ", "))]" }
}
