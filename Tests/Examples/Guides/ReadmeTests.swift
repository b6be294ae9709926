import Foundation
import Testing
import WitanNode
import WitanTestSupport
import WitanTesting

/// The code of README, and the output that it shows.
@Suite(.cases(8)) struct ReadmeTests {
  private let readme: String

  init() throws { readme = try String(contentsOf: URL(inRepository: "README.md"), encoding: .utf8) }

  private enum WithMistake {
    struct Guestbook: ReplicatedApplication {
      static let settings = Settings(name: "guestbook")
      static let lines = Table<PublicKey, String>("lines", .public)

      func apply(_ line: String, in tx: inout Transaction) throws -> Done {
        try tx.set(Self.lines[tx.sender], to: "\(Date()): \(line)")
        return Done()
      }
    }
  }

  #if os(Linux)
    @Test(.property { $0.isSaving = false }) func `an attack finds the clock`() async throws {
      let report = await issues { try await attack(WithMistake.Guestbook()) }
      let shown = try #require(
        readme.split(separator: "\n").first { $0.contains("reads the clock:") })
      #expect(report.contains(shown))
    }
  #endif

  @Test func guestbookSurvives() async throws { try await attack(Guestbook()) }

  @Test func `the parts have the sizes that the table gives, within a twentieth`() throws {
    let rows = readme.matches(of: #/\| (\[`.*\)) \| ([\d,]+) \|/#)
    #expect(rows.count == 5)
    for row in rows {
      let lines = try row.1.matches(of: #/\]\((.*?)\)/#).reduce(0) { try $0 + self.lines(in: $1.1) }
      let shown = try #require(Int(row.2.replacing(",", with: "")))
      #expect(abs(lines - shown) <= shown / 20, "\(row.1) has \(lines) lines")
    }
  }

  private func lines(in path: Substring) throws -> Int {
    let folder = URL(inRepository: String(path))
    return try FileManager.default.subpathsOfDirectory(atPath: folder.path)
      .filter { $0.hasSuffix(".swift") }
      .reduce(0) { try $0 + Data(contentsOf: folder.appending(path: $1)).count { $0 == 10 } }
  }

  /// The guest book continues in `Clients.md`.
  @Test func `four nodes give a Merkle proof`() async throws {
    try await withLocalNetwork(Guestbook()) { network in
      let client = try network.client()
      try await client.submit("Hello")
      let proof = try await client.merkleProof(of: Guestbook.lines[client.key])
      let line = try proof.value(of: Guestbook.lines[client.key], in: network.genesis)
      #expect(line.content?.hasSuffix(": Hello") == true)
    }
  }
}
