import Foundation
import Harness
import Testing

@testable import WitanCommand
@testable import WitanProgram

/// Tests of the executable.
struct ProcessTests {
  private func witan(
    _ arguments: String..., environment: [String: String] = [:], output: FileHandle? = nil
  ) throws -> ProcessRun {
    let executable = ProcessCluster.witan
    return try ProcessRun(executable, arguments, environment: environment, output: output)
  }

  @Test func `results are printed on standard output`() throws {
    let run = try witan("--version")
    #expect(run.code == 0)
    #expect(run.output == "witan \(Program.witan.version)\n")
    #expect(run.errors == "")
  }

  @Test func `errors are printed on standard error`() throws {
    let run = try witan("simulate", "--loss", "1.2")
    #expect(run.code == 2)
    #expect(run.output == "")
    #expect(
      run.errors == """
        witan simulate: --loss 1.2 is not a probability; give a number from 0 to 1
        try witan simulate --help

        """)
  }

  @Test func `a pipe has no colour by default`() throws {
    #expect(try !witan("help").output.contains("\u{1B}"))
    let forced = try witan("help", "--color", "always", environment: ["NO_COLOR": "1"])
    #expect(forced.output.contains("\u{1B}"))
  }

  @Test(.enabled(if: FileManager.default.fileExists(atPath: "/dev/full")))
  func `a full disk is an environment failure`() throws {
    let full = try #require(FileHandle(forWritingAtPath: "/dev/full"))
    let run = try witan("help", output: full)
    #expect(run.code == 5)
    #expect(run.errors.hasPrefix("witan: can't write to standard output: No space left on device"))
  }

  @Test func `every example in the help can be parsed`() throws {
    for command in Program.witan.syntax.tree {
      for example in command.examples where example.line.hasPrefix("witan ") {
        let plain = example.line.prefix { !"|><&".contains($0) }
        let words = plain.split(separator: " ").dropFirst().map(String.init)
        var path = ["witan"]
        _ = try Program.witan.resolve(words, &path)
      }
    }
  }
}
