import Foundation
import Testing
import Witan
import WitanTestSupport

@testable import WitanProofs

/// The worked claims of the documentation.
struct WorkedClaimsTests {
  private static let folder = URL(inRepository: "Tests/Examples/Claims")

  private static let names: [String] =
    ((try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []).filter {
      $0.hasSuffix(".smt2")
    }.sorted()

  @Test func `there are thirty claims with all outcomes, and the page names eight`() throws {
    #expect(Self.names.count == 30)
    var ends: Set<String> = []
    for name in Self.names { ends.insert(try expected(of: name)) }
    #expect(ends == ["proved", "refuted", "undecided"])
    let page = try String(
      contentsOf: URL(inRepository: "Sources/Documentation/Build/Claims.md"), encoding: .utf8)
    let named = Self.names.filter { page.contains("`\($0)`") }
    #expect(named.count == 8)
  }

  @Test(arguments: names) func `the ruling is the documented one`(_ name: String) throws {
    let file = try read(name)
    #expect(!file.claim.title.isEmpty)
    #expect(!file.lacksWitness)
    let ruling = Z3Solver().ruling(on: file.claim)
    #expect(ruling.outcome.word == (try expected(of: name)), "\(ruling)")
    if ruling.outcome.word == "refuted" { #expect(ruling.outcome.reason?.contains(" = ") == true) }
  }

  private func read(_ name: String) throws -> ClaimFile {
    try ClaimFile(Array(Data(contentsOf: Self.folder.appending(path: name))), title: "")
  }

  /// The ruling in the `:notes`.
  private func expected(of name: String) throws -> String {
    let script = try Script(read(name).claim.script)
    let note = try #require(script.information.first { $0.keyword == ":notes" })
    return String(note.value.dropFirst().dropLast())
  }
}
