import Foundation
import Testing
import Witan
import WitanCrypto
import WitanNode
import WitanNodeProofs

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

  /// Indentation differs.
  private static func words(_ text: String) -> [Substring] {
    text.split { $0.isWhitespace || $0.isNewline }
  }
}
