import Witan

/// The importance of a log message, as in swift-log.
public enum LogLevel: String, CaseIterable, Comparable, Sendable {
  case trace, debug, info, notice, warning, error, critical

  public static func < (a: LogLevel, b: LogLevel) -> Bool {
    allCases.firstIndex(of: a) ?? 0 < allCases.firstIndex(of: b) ?? 0
  }
}

/// Called on any thread. It must return quickly.
public typealias LogFunction = @Sendable (LogLevel, String) -> Void
