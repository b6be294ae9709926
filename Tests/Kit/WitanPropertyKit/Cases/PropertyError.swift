import Testing

/// The failure of a case.
public struct PropertyError: Error, Hashable, Sendable, Codable, CustomStringConvertible {
  public enum Kind: String, Hashable, Sendable, Codable {
    case expectation
    case error
    case trap
    /// The case didn't end in time.
    case hang
    /// The case failed once, but not again with the same choices.
    case flaky
    /// The property covers too little, or most of its cases are useless.
    case coverage, health
    /// A saved case no longer matches the property.
    case stale
    /// An environment variable has an invalid value.
    case setting
  }

  public var kind: Kind
  /// Distinguishes failures: the source location, or the type of the error.
  public var identity: String
  public var message: String
  public var place: SourceLocation?

  /// Compares kind and identity. Messages may contain drawn values.
  public static func == (one: PropertyError, other: PropertyError) -> Bool {
    one.kind == other.kind && one.identity == other.identity
  }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(kind)
    hasher.combine(identity)
  }

  public var description: String { message }
}

extension PropertyError {
  /// The failure of a named check.
  package init(check: String, _ message: String) {
    self.init(kind: .expectation, identity: check, message: message)
  }

  init(expectation message: String, at location: SourceLocation) {
    self.init(
      kind: .expectation, identity: "\(location.fileID):\(location.line):\(location.column)",
      message: message, place: location)
  }

  /// Errors of the same type, and for enumerations of the same case, are the same failure.
  init(_ error: any Error) {
    if let failure = error as? PropertyError {
      self = failure
      return
    }
    let mirror = Mirror(reflecting: error)
    // The name of a private type contains an address, which differs between processes.
    var name = String(reflecting: type(of: error)).split(separator: ".")
      .filter { !$0.hasPrefix("(unknown context") }.joined(separator: ".")
    if mirror.displayStyle == .enum {
      name += "." + (mirror.children.first?.label ?? "\(error)")
    }
    self.init(kind: .error, identity: name, message: "threw \(name): \(error)", place: nil)
  }

  init(hangingFor limit: Duration) {
    let milliseconds = Int(limit / .milliseconds(1))
    self.init(
      kind: .hang, identity: "hang", message: "didn't end within \(milliseconds) ms", place: nil)
  }

  /// The signal that ended a process, with its standard error.
  init(signal: Int32, printed: String = "") {
    let names: [Int32: String] = [
      4: "illegal instruction", 5: "trap", 6: "abort", 7: "bus error", 8: "arithmetic fault",
      11: "segmentation fault",
    ]
    let text = printed.split(separator: "\n").map(String.init)
      .last { $0.contains("Fatal error") || $0.contains("failed") }
    let name = names[signal] ?? "signal \(signal)"
    // The part before the message is the location; the message may contain drawn values.
    let identity = text?.split(separator: ": ").first.map(String.init) ?? name
    self.init(
      kind: .trap, identity: identity, message: "trapped: \(text ?? name)", place: nil)
  }
}

/// Fails the case unless a condition holds.
///
/// Swift Testing's `#expect` and `#require` work as well. This function ends the case at once, is
/// faster, and can be used outside a test.
public func expect(
  _ condition: Bool, _ message: @autoclosure () -> String = "expectation not met",
  sourceLocation: SourceLocation = #_sourceLocation
) throws(PropertyError) {
  if !condition { throw PropertyError(expectation: message(), at: sourceLocation) }
}

/// Fails the case unless two values are equal.
public func expectEqual<Value: Equatable>(
  _ one: Value, _ other: Value, _ message: @autoclosure () -> String = "",
  sourceLocation: SourceLocation = #_sourceLocation
) throws(PropertyError) {
  guard one != other else { return }
  let text = message()
  throw PropertyError(
    expectation: "\(swiftLiteral(one)) != \(swiftLiteral(other))"
      + (text.isEmpty ? "" : ": \(text)"),
    at: sourceLocation)
}
