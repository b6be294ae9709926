import Foundation
import Testing
import WitanNode
import WitanTesting

struct PageTests {
  @Test(arguments: [
    "README.md", "Sources/Documentation/Start/Tutorial.md",
    "Sources/Documentation/Build/Upgrades.md",
  ])
  func `the code of a page is compiled`(page: String) throws {
    func words(_ text: String) -> String {
      text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
    let folder = URL(filePath: #filePath).deletingLastPathComponent()
    let files =
      try FileManager.default.contentsOfDirectory(atPath: folder.path) + [
        "../Bank/Package.swift"
      ]
    let code = try files.map {
      words(try String(contentsOf: folder.appending(path: $0), encoding: .utf8))
    }
    let shown = try String(contentsOf: folder.appending(path: "../../../\(page)"), encoding: .utf8)
      .components(separatedBy: "```swift\n").dropFirst().map {
        words($0.components(separatedBy: "```")[0])
      }
    #expect(shown.count > 1 && shown.filter { part in !code.contains { $0.contains(part) } } == [])
  }

  @Test(.cases(8)) func `the guest book of README works`() async throws {
    let genesis = try Genesis(name: "book", members: [admin.key], running: Guestbook())
    let (folder, address) = (
      "\(NSTemporaryDirectory())/book-\(UUID())", try Address("127.0.0.1:7780")
    )
    try DataFolder.create(folder)
    defer { try? FileManager.default.removeItem(atPath: folder) }
    let node = Task {
      try await serve(
        .init(genesis: genesis, key: admin.secret, folder: folder, listeningAt: address, peers: [:])
      )
    }
    try await visit(
      with: ApplicationClient(
        genesis: genesis, peers: [0: address], key: ada.secret, timeout: .hours(1)))
    node.cancel()
    try await node.value

    try await attack(
      Guestbook(),
      .invariant("one event a line") { $0.events.count == $0[Guestbook.lines.all].count })
  }
}
