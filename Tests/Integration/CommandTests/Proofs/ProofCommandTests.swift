import Foundation
import Harness
import Testing
import Witan
import WitanCrypto
import WitanEvents
import WitanNode
import WitanTestSupport

@testable import WitanCommand
@testable import WitanSystem
@testable import WitanText

struct ProofCommandTests {
  private let folder: TemporaryFolder

  init() throws { folder = try TemporaryFolder() }

  private func file(_ name: String, _ text: String) throws -> String {
    try folder.write(text, to: name)
  }

  private func witan(_ arguments: [String]) throws -> ProcessRun {
    try ProcessRun(ProcessCluster.witan, arguments)
  }

  private static let theorem =
    "(declare-const x Int)\n(assert (> x 2))\n(assert (< x 2))\n(check-sat)\n"
  private static let satisfiable = "(declare-const x Int)\n(assert (> x 2))\n(assert (< x 4))\n"

  @Test func `the exit code is 1 if a claim isn't proved`() throws {
    let good = try file("good.smt2", Self.theorem)
    let bad = try file("bad.smt2", Self.satisfiable)
    let broken = try file(
      "broken.smt2", "(assert true)\n(set-option :regular-output-channel \"\(folder.path("out"))\")"
    )
    #expect(try witan(["prove-claims", good]).code == 0)
    let run = try witan(["prove-claims", good, bad, broken, "--json"])
    #expect(run.code == 1)
    let lines = run.output.split(separator: "\n").map(String.init)
    #expect(lines.count == 3)
    #expect(
      lines[0].hasPrefix(
        #"{"claim":"\#(good)","verdict":"proved","reason":"its assertions contradict each other","#)
    )
    #expect(
      lines[1].contains(
        #""verdict":"refuted","reason":"its assertions can all hold: x = 3","difficulty":0"#))
    #expect(
      lines[2].contains(
        #""reason":"line 2, column 13: the option :regular-output-channel isn't known to be harmless; remove it""#
      ))
    #expect(!FileManager.default.fileExists(atPath: "\(folder.path("out"))"))
    #expect(
      run.errors.hasPrefix("witan prove-claims: note: A claim asserts the negation of its goal"))
  }

  @Test func `--expect overrides the expected answer`() throws {
    let path = try file("sat.smt2", Self.satisfiable)
    #expect(try witan(["prove-claims", path, "--expect", "sat"]).code == 0)
    #expect(try witan(["prove-claims", path, "--expect", "unsat"]).code == 1)
    let theorem = try file("theorem.smt2", Self.theorem)
    let run = try witan(["prove-claims", theorem, "--expect", "sat", "--json"])
    #expect(run.code == 1)
    #expect(run.output.contains("its assertions contradict each other"))
  }

  @Test func `a missing file is a usage error`() throws {
    let run = try witan(["prove-claims", folder.path("nowhere.smt2")])
    #expect(run.code == 2)
    #expect(run.errors.contains("nowhere.smt2"))
  }

  @Test func `control characters in a claim are escaped`() throws {
    // The single-character form of ESC [.
    let name = "|a\u{9B}31m|"
    let path = try file("name.smt2", "(declare-const \(name) Int)(assert (> \(name) 3))")
    let told = try witan(["prove-claims", path]).output
    #expect(told.contains(#"a\u{9b}31m| = 4"#))
    #expect(!told.unicodeScalars.contains("\u{9B}"))
  }

  @Test func `the protocol is proved`() throws {
    let run = try witan(["prove-protocol", "--json"])
    #expect(run.code == 0, "\(run.output)")
    #expect(run.output.split(separator: "\n").count == 7)
    #expect(!run.output.contains(#""proved":false"#))
  }

  @Test func `hostile claims have no effects, and are rejected with a reason`() throws {
    var files: [String] = []
    let attacks: [[UInt8]] =
      [
        "(set-option :regular-output-channel \"witan-was-here\")(assert false)",
        "(set-option :diagnostic-output-channel \"witan-was-here\")(assert false)",
        "(set-option :no-such-option true)(assert false)", "(include \"/etc/passwd\")",
        "(reset)(assert false)", "(exit)", "(assert \"",
        "(assert |", "(assert " + String(repeating: "(not ", count: 9_000),
        "(assert (= 1 " + String(repeating: "9", count: 20_000) + "))",
        "(display x)", "", "(assert false", ")",
        String(repeating: "; a long comment\n", count: 40_000),
      ].map { Array($0.utf8) } + [[0xFF, 0xFE], [0x28, 0x00], Array("(assert false)\u{0}".utf8)]
    for (index, bytes) in attacks.enumerated() {
      files.append(folder.path("\(index).smt2"))
      try Data(bytes).write(to: URL(filePath: files[index]))
    }
    let before = try FileManager.default.contentsOfDirectory(atPath: folder.path(".")).sorted()
    let run = try ProcessRun(
      ProcessCluster.witan, ["prove-claims", "--json"] + files,
      in: URL(filePath: folder.path(".")))
    #expect(run.code == 1)
    #expect(run.errors == "")
    let lines = run.output.split(separator: "\n")
    #expect(lines.count == attacks.count)
    for (index, line) in lines.enumerated() {
      let record = try JSON(parsing: line)
      #expect(record["verdict"]?.string == "rejected", "\(index): \(line)")
      #expect(record["reason"]?.string?.hasPrefix("line ") == true, "\(index): \(line)")
    }
    // Builds with coverage write their own files.
    let after = try FileManager.default.contentsOfDirectory(atPath: folder.path("."))
      .filter { !$0.hasSuffix(".profraw") }.sorted()
    #expect(after == before)
  }

  @Test func `a key isn't overwritten`() throws {
    let key = folder.path("new.key")
    let made = try witan(["keygen", "--out", key, "--json"])
    #expect(made.code == 0)
    let publicKey = try #require(JSON(parsing: made.output.dropLast())["publicKey"]?.string)
    #expect(try witan(["keygen", "--out", key]).code == 2)
    #expect(try witan(["keygen"]).code == 2)
    #expect(try KeyFile.read(from: key).publicKey.hex == publicKey)
  }
}
