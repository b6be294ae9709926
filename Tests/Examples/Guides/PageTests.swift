import Foundation
import Testing

struct PageTests {
  @Test(arguments: [
    "README.md", "Sources/Documentation/Start/Tutorial.md",
    "Sources/Documentation/Build/Upgrades.md", "Sources/Documentation/Build/Embedding.md",
    "Sources/Documentation/Test/MockNetwork.md",
  ])
  func `the code of a page is compiled`(page: String) throws {
    func words(_ text: String) -> String {
      text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
    let folder = URL(filePath: #filePath).deletingLastPathComponent()
    let files =
      try FileManager.default.contentsOfDirectory(atPath: folder.path) + [
        "../Bank/Package.swift", "../Bank/Sources/Bank/Program.swift",
      ] + ["Log", "Mirror", "Server"].map { "../Stock/Sources/Stock/\($0).swift" }
    let code = try files.map {
      words(try String(contentsOf: folder.appending(path: $0), encoding: .utf8))
    }
    let shown = try String(contentsOf: folder.appending(path: "../../../\(page)"), encoding: .utf8)
      .components(separatedBy: "```swift\n").dropFirst().map {
        words($0.components(separatedBy: "```")[0])
      }
    #expect(shown.count > 1 && shown.filter { part in !code.contains { $0.contains(part) } } == [])
  }
}
