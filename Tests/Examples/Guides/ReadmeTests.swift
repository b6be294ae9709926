import Foundation
import Testing
import WitanNode
import WitanTestSupport
import WitanTesting

/// The code of README, and the output that it shows.
@Suite(.cases(8)) struct ReadmeTests {
  private enum WithMistake {
    struct Guestbook: ReplicatedApplication {
      static let settings = Settings(name: "guestbook")
      static let lines = Table<PublicKey, String>("lines", .public)

      func apply(_ line: String, in tx: inout Transaction) -> Done {
        tx[Self.lines[tx.sender]] = "\(Date()): \(line)"
        return Done()
      }
    }
  }

  #if os(Linux)
    @Test(.property { $0.isSaving = false }) func `an attack finds the clock`() async throws {
      let report = await issues { try await attack(WithMistake.Guestbook()) }
      let readme = try String(contentsOf: URL(inRepository: "README.md"), encoding: .utf8)
      let shown = try #require(
        readme.split(separator: "\n").first { $0.contains("reads the clock:") })
      #expect(report.contains(shown))
    }
  #endif

  @Test func guestbookSurvives() async throws { try await attack(Guestbook()) }

  @Test func `a node gives a receipt`() async throws {
    let genesis = try Genesis(name: "book", members: [admin.key], running: Guestbook())
    let folder = try TemporaryFolder()
    defer { withExtendedLifetime(folder) {} }
    try DataFolder.create(folder.path("data"))
    let address = try Address("127.0.0.1:7780")
    let configuration = NodeConfiguration(
      genesis: genesis, key: admin.secret, folder: folder.path("data"), listeningAt: address,
      peers: [:])
    // Other tests may occupy all threads for a long time.
    let client = try ApplicationClient<Guestbook>(
      genesis: genesis, peers: [0: address], key: ada.secret, timeout: .hours(1))

    async let _ = Node(Guestbook(), configuration).run()
    let signed = try await client.submit("Hello")
    let book = try await client.read(Guestbook.lines.all, provedAfter: signed.block)
    var auditor = LightClient(genesis: genesis, timeOfDay: genesis.timestamp)
    try auditor.verify(signed.receipt)
    #expect(book.rows.map { $0.value.hasSuffix(": Hello") } == [true])
  }
}
