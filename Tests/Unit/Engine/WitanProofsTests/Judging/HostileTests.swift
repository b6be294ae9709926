import Foundation
import Testing
import Witan
import WitanPropertyKit

@testable import WitanProofs

struct HostileTests {
  @Test(.urgent)
  func `a thousand malicious scripts are rejected with a reason and have no side effects`()
    async throws
  {
    // Use a child process to detect output and crashes.
    let folder = Self.folder(of: getpid())
    try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
    defer { try? FileManager.default.removeItem(at: folder) }
    let result = await #expect(
      processExitsWith: .success,
      observing: [\.standardOutputContent, \.standardErrorContent]
    ) {
      let folder = HostileTests.folder(of: getppid())
      try #require(FileManager.default.changeCurrentDirectoryPath(folder.path))
      try HostileTests.solveAll(folder)
    }
    #expect(result.map { String(decoding: $0.standardOutputContent, as: UTF8.self) } == "")
    #expect(result.map { String(decoding: $0.standardErrorContent, as: UTF8.self) } == "")
    #expect(try FileManager.default.contentsOfDirectory(atPath: folder.path).isEmpty)
  }

  private static func folder(of process: pid_t) -> URL {
    FileManager.default.temporaryDirectory.appending(path: "witan-hostile-\(process)")
  }

  private static func solveAll(_ folder: URL) throws {
    var words: Set<String> = []
    for (attack, script) in HostileScripts.scripts(1_000, seed: 1, folder: folder.path) {
      let ruling = Z3Solver().ruling(on: try Claim("hostile", script: script, budget: 2_000))
      words.insert(ruling.outcome.word)
      if attack.isCertain {
        #expect(
          !ruling.isProved, "\(attack): \(String(decoding: script, as: UTF8.self).prefix(200))")
        #expect(ruling.difficulty == 0)
      }
      if attack == .hiddenCommand { #expect(ruling.isProved) }
      if !ruling.isProved { #expect(ruling.outcome.reason?.isEmpty == false) }
    }
    // The scripts cover all kinds of outcome.
    #expect(words.isSuperset(of: ["proved", "rejected", "undecided"]), "\(words)")
  }
}
