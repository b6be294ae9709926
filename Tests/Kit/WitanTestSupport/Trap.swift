import Foundation

/// Traps on purpose in a case of a property.
///
/// The property then repeats the case in a second process to learn the message. Only that process prints
/// it, so that a passing run shows no errors.
public func trap(_ message: String) -> Never {
  guard ProcessInfo.processInfo.environment["WITAN_PROPERTY_SERVER"] == nil else {
    fatalError(message)
  }
  while true { raise(SIGILL) }
}
