import Foundation
import WitanTestSupport

/// The text files of the repository, or files made up by a test.
struct Repository: Sendable {
  let files: [SourceFile]

  init(_ files: SourceFile...) { self.files = files }

  private init(files: [SourceFile]) { self.files = files }

  /// The repository that contains these tests.
  static let real: Repository = {
    let top = URL(inRepository: "")
    let endings = ["swift", "md", "modulemap", "h"]
    var paths = ["Package.swift", "README.md", "CHANGELOG.md"]
    for folder in ["Sources", "Tests", "Fuzz"] {
      let found = FileManager.default.enumerator(atPath: top.appending(path: folder).path)
      for case let path as String in found ?? .init() where !path.contains(".build/") {
        if endings.contains(URL(filePath: path).pathExtension) { paths.append("\(folder)/\(path)") }
      }
    }
    return Repository(
      files: paths.sorted().compactMap { path in
        (try? String(contentsOf: top.appending(path: path), encoding: .utf8))
          .map { SourceFile(path, $0) }
      })
  }()
}
