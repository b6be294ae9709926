import Foundation
import Synchronization

/// Failing cases of earlier runs, and committed regression cases.
///
/// A committed case is a line in a text file in `Tests/Regressions`: the property's key, a colon,
/// the token, and optionally a comment after `#`.
struct SavedCases {
  struct Case: Hashable {
    var token: String
    /// File and line of a committed case.
    var place: String?
  }

  private let site: Site

  init(_ site: Site) { self.site = site }

  var all: [Case] { committed + left }

  /// Replaces the cases for the next run.
  func leave(_ tokens: [String]) {
    guard let file else { return }
    if tokens.isEmpty {
      try? FileManager.default.removeItem(at: file)
      return
    }
    let folder = file.deletingLastPathComponent()
    try? FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    try? (site.key + "\n" + tokens.joined(separator: "\n") + "\n")
      .write(to: file, atomically: true, encoding: .utf8)
  }

  private var left: [Case] {
    guard let file, let text = try? String(contentsOf: file, encoding: .utf8) else { return [] }
    let lines = text.split(separator: "\n").map(String.init)
    guard lines.first == site.key else { return [] }
    return lines.dropFirst().map { Case(token: $0) }
  }

  private var file: URL? {
    site.package?.appending(path: ".build/property-failures/\(String(site.seed, radix: 16)).txt")
  }

  private var committed: [Case] {
    files.flatMap { Self.cases(in: $0.text, of: site.key, named: $0.name) }
  }

  private var files: [(name: String, text: String)] {
    guard let folder = site.package?.appending(path: "Tests/Regressions"),
      let names = try? FileManager.default.contentsOfDirectory(atPath: folder.path)
    else { return [] }
    return names.sorted().filter { $0.hasSuffix(".txt") }.compactMap { name in
      let file = folder.appending(path: name)
      guard let text = try? String(contentsOf: file, encoding: .utf8) else { return nil }
      return ("Tests/Regressions/\(name)", text)
    }
  }

  static func cases(in text: String, of key: String, named name: String) -> [Case] {
    text.split(separator: "\n", omittingEmptySubsequences: false).enumerated().compactMap {
      index, line in
      guard line.hasPrefix(key + ": ") else { return nil }
      let rest = line.dropFirst(key.count + 2).prefix { $0 != "#" }
      let token = rest.trimmingCharacters(in: .whitespaces)
      return Case(token: token, place: "\(name):\(index + 1)")
    }
  }
}

/// Committed cases whose test no longer exists. Swift Testing doesn't list its tests, so their names
/// are searched for in the sources.
extension SavedCases {
  private static let areOrphansTaken = Atomic(false)

  /// A message for each such line, once in a process.
  func takeOrphans() -> [String] {
    guard !Self.areOrphansTaken.exchange(true, ordering: .relaxed) else { return [] }
    var modules: [String: String] = [:]
    return files.flatMap { file in
      Self.orphans(in: file.text, named: file.name) { module in
        if modules[module] == nil { modules[module] = source(of: module) }
        return modules[module] ?? ""
      }
    }
  }

  /// The paths and contents of the Swift files in `Tests/<module>`. If the manifest gives the module
  /// another path, those in `Tests`.
  private func source(of module: String) -> String {
    guard let package = site.package?.path else { return "" }
    func text(_ path: String) -> String {
      (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    }
    var folder = "\(package)/Tests/\(module)"
    if !FileManager.default.fileExists(atPath: folder) {
      guard text("\(package)/Package.swift").replacing("-", with: "_").contains(module) else {
        return ""
      }
      folder = "\(package)/Tests"
    }
    let paths = (try? FileManager.default.subpathsOfDirectory(atPath: folder)) ?? []
    return paths.filter { $0.hasSuffix(".swift") }.map { "\($0)\n" + text("\(folder)/\($0)") }
      .joined()
  }

  static func orphans(in text: String, named name: String, source: (String) -> String) -> [String] {
    func exists(_ line: Substring) -> Bool {
      // Outside Swift Testing, the key is a file.
      if let key = line.prefixMatch(of: #/(\w+)/(.+?\.swift).*: /#) {
        return source(String(key.1)).contains(key.2)
      }
      guard let key = line.prefixMatch(of: #/(\w+)\.((?:`[^`]+`/|\w+/)*)(`[^`]+`|\w+)\(.*: /#)
      else {
        return false
      }
      let source = source(String(key.1))
      return key.2.split(separator: "/").allSatisfy { source.contains($0) }
        && (source.contains("func \(key.3)(") || source.contains("func `\(key.3)`("))
    }
    return text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
      .filter { !$1.allSatisfy(\.isWhitespace) && !$1.hasPrefix("#") && !exists($1) }
      .map { "\(name):\($0.offset + 1): no test has this name; correct or remove the line" }
  }
}
