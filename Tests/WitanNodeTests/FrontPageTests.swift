import Foundation
import Testing
import Witan
import WitanCrypto
import WitanNode
import WitanNodeProofs

// readme
/// Runs a replica until the task is cancelled.
func serve(_ configuration: NodeConfiguration) async throws {
  let node = try Node(Guestbook(), configuration)  // no side effects yet
  try await node.run()
}

/// Has a line added exactly once, and returns the text.
func write(
  _ line: String, to genesis: Genesis, at peers: [ReplicaID: Address], as key: Ed25519.SecretKey
) async throws -> [UInt8] {
  let client = try Client(genesis: genesis, peers: peers, key: key)
  return try await client.submit(Array(line.utf8))
}
// readme

// page
/// Call this first in `main`: worker processes run the same executable.
func makePool() -> ProofPool {
  if CommandLine.arguments.dropFirst() == ["judge"] { ProofWorker.serve() }
  return ProofPool(.processes(executable: "/proc/self/exe", arguments: ["judge"]))
}
// page

// page
/// `pending` is the adjudicator that the application asks for rulings.
func judgeClaims(with pending: PendingRulings, in configuration: inout NodeConfiguration) {
  configuration.responder = { wake in ClaimResponder(pending, wake: wake) }
}
// page

struct FrontPageTests {
  @Test func `the front page's code compiles and is used by these tests`() throws {
    let here = URL(filePath: #filePath)
    let folder = here.deletingLastPathComponent()
    let root = folder.deletingLastPathComponent().deletingLastPathComponent()
    func text(_ file: URL) throws -> String { try String(contentsOf: file, encoding: .utf8) }
    let page = try text(
      root.appending(path: "Sources/WitanNodeProofs/WitanNodeProofs.docc/WitanNodeProofs.md"))
    let shown = page.components(separatedBy: "```swift\n").dropFirst().map {
      $0.components(separatedBy: "```")[0]
    }
    let compiled = try [text(here)].flatMap { source in
      // The page shows the lines between two marks.
      source.components(separatedBy: "// page\n").enumerated().filter { $0.offset % 2 == 1 }
        .map(\.element)
    }
    #expect(shown.map(Self.words) == compiled.map(Self.words))
    #expect(shown.count == 2)
  }

  @Test("README's node and client work")
  func readme() async throws {
    let here = URL(filePath: #filePath)
    let root = here.deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent()
    let page = try String(contentsOf: root.appending(path: "README.md"), encoding: .utf8)
    let source = try String(contentsOf: here, encoding: .utf8)
    let shown = page.components(separatedBy: "```swift\n").last?.components(separatedBy: "```")
      .first
    #expect(shown == source.components(separatedBy: "// readme\n")[1])
    let network = try LocalNetwork(1)
    let configuration = try network.configuration(of: 0)
    let node = Task { try await serve(configuration) }
    let key = try #require(Ed25519.SecretKey.random())
    let text = try await write("hello", to: network.genesis, at: network.addresses, as: key)
    #expect(text == Array("hello".utf8))
    node.cancel()
    try await node.value
  }

  /// Indentation differs.
  private static func words(_ text: String) -> [Substring] {
    text.split { $0.isWhitespace || $0.isNewline }
  }
}
