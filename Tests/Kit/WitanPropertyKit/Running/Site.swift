import Foundation
import Testing

/// The identity of a property: its test, arguments, name and location.
struct Site: Sendable, CustomStringConvertible {
  /// The test's name with module and suites; nil outside a test.
  let test: String?
  /// The arguments of a parameterised test.
  let arguments: String
  let name: String?
  let location: SourceLocation

  /// The identity of a property that is called here by the current test.
  init(name: String?, location: SourceLocation) {
    self.name = name
    self.location = location
    arguments = Test.Case.current.map(Self.arguments) ?? ""
    // The last part is the location, which changes more often than the name.
    test = Test.current.map { test in
      let parts = "\(test.id)".split(separator: "/", omittingEmptySubsequences: false)
      let isPlaced = parts.last?.contains(".swift:") == true
      return parts.dropLast(isPlaced ? 1 : 0).joined(separator: "/")
    }
  }

  /// The identifier in files. It doesn't depend on the line.
  var key: String {
    let name = name.map { " \($0)" } ?? ""
    return (test ?? location.fileID) + arguments + name
  }

  /// The identifier within a build.
  var description: String { "\(key) \(location.fileID):\(location.line):\(location.column)" }

  var title: String { name ?? test?.split(separator: "/").last.map(String.init) ?? location.fileID }

  /// Swift Testing has no API for the current arguments, so they are read by reflection.
  private static func arguments(of testCase: Test.Case) -> String {
    func child(_ value: Any, _ label: String) -> Any? {
      Mirror(reflecting: value).children.first { $0.label == label }?.value
    }
    guard let kind = child(testCase, "_kind"), let cases = child(kind, "parameterized") else {
      return ""
    }
    // A single payload has no label in its tuple.
    let list = child(cases, "arguments") ?? cases
    let values = Mirror(reflecting: list).children.compactMap { child($0.value, "value") }
    return values.isEmpty ? "" : "[\(values.map { swiftLiteral($0) }.joined(separator: ", "))]"
  }

  /// The default seed. It depends on the name only.
  var seed: UInt64 {
    key.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x100_0000_01b3 }
  }

  /// The package that contains the property's file.
  var package: URL? {
    var folder = URL(filePath: location.filePath).deletingLastPathComponent()
    while folder.path.count > 1 {
      if FileManager.default.fileExists(atPath: folder.appending(path: "Package.swift").path) {
        return folder
      }
      folder.deleteLastPathComponent()
    }
    return nil
  }
}
