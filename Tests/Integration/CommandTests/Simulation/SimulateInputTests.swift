import Foundation
import Testing
import WitanTestSupport

@testable import WitanCommand
@testable import WitanLaboratory
@testable import WitanProgram

struct SimulateInputTests {
  /// Messages about scenarios come from WitanSimulation. These tests only check that the option or
  /// the file at fault is named.
  @Test(arguments: [
    ("--loss 1.2", "--loss 1.2 is not a probability; give a number from 0 to 1"),
    ("--replicas 0", "--replicas 0 is out of range; give a whole number from 1 to 4096"),
    ("--faulty 5", "--faulty 5 is more than the 4 replicas; give 4 or less"),
    ("--adversary slient", "--adversary slient is not an adversary; did you mean silent?"),
    (
      "--adversary silent,zz",
      "--adversary silent,zz has 'zz', which is not an adversary; see --adversary list"
    ),
    ("--weights 1,1,2", "--weights 1,1,2: "),
    ("--partition 1s..3s:0,1|2,9", "--partition 1s..3s:0,1|2,9: "),
    ("--partition 1s..3s:0,1|1,2", "--partition 1s..3s:0,1|1,2: "),
    ("--partition 1s..2s:0,1->2,7", "--partition 1s..2s:0,1->2,7: "),
    ("--partition 3s..1s:0|1", "--partition 3s..1s:0|1 "),
    ("--partition 2s:0|1", "--partition 2s:0|1 "),
    (
      "--partition 0|1",
      "--partition 0|1 has no ':' after its time; give it like 1s..3s:0,1|2,3"
    ),
    ("--crash 9@1s", "--crash 9@1s: "),
    ("--crash 2", "--crash 2 has no time; give it like 2@1s..4s"),
    ("--crash x@1s", "--crash x@1s "),
    ("--gst 5", "--gst 5 has no unit; add one of us, ms, s or m, like 20ms"),
    ("--start now", "--start now is unknown; give genesis or checkpoint"),
    ("--scenario /no/such", "/no/such: can't open it: No such file or directory; check the path"),
    ("--scenario /", "/: can't read it: Is a directory; check the path"),
    (
      "--save-scenario /no/such",
      "/no/such: can't create it: No such file or directory; check the path"
    ),
  ])
  func `an invalid option is named in the error`(_ options: String, _ message: String) {
    let session = Session(line: "simulate \(options)")
    #expect(session.code == .usage)
    #expect(session.output == "")
    #expect(session.errors.hasPrefix("witan simulate: \(message)"), "\(session.errors)")
    // Help isn't useful for errors in files.
    #expect(session.errors.hasSuffix("try witan simulate --help\n") == !message.hasPrefix("/"))
  }

  @Test(arguments: [
    ("replicas 4\nloss 1.2\n", "2:6: "), ("# A story\n\n1s..3s partition 0,1 | 2,9\n", "3:1: "),
    ("replcas 7\n", "1:1: "), ("bootstrap 3\n", "1:1: "),
  ])
  func `errors in a scenario file name its line and column`(
    _ text: String, _ place: String
  ) throws {
    let file = try ScenarioFile(text)
    for call in ["simulate --scenario", "replay"] {
      let session = Session(line: "\(call) \(file.path)")
      #expect(session.code == .usage)
      #expect(session.output == "")
      #expect(session.errors.contains("\(file.path):\(place)"), "\(session.errors)")
    }
  }

  @Test func `a binary file is refused`() {
    let session = Session("replay", "/proc/self/exe")
    #expect(session.code == .usage)
    #expect(session.errors.contains("/proc/self/exe: it "))
  }

  @Test func `options change the settings of a file`() throws {
    let file = try ScenarioFile("replicas 7\nseed 3\nblocks 1\n1s..2s crash 6\n")
    let plain = try RunResult(of: "--scenario \(file.path)")
    #expect((plain.replicas, plain.seed) == (7, 3))
    let changed = try RunResult(of: "--scenario \(file.path) --seed 9")
    #expect((changed.replicas, changed.seed) == (7, 9))
  }

  @Test func `an option that contradicts the file is named in the error`() throws {
    let file = try ScenarioFile("replicas 7\n1s..2s crash 6\n")
    let session = Session(line: "simulate --scenario \(file.path) --replicas 4")
    #expect(session.code == .usage)
    #expect(session.errors.contains("--replicas 4 for \(file.path) with '1s..2s crash 6': "))
  }

  @Test(.enabled(if: FileManager.default.isExecutableFile(atPath: "/bin/bash")))
  func `the recorded command is quoted for a shell`() throws {
    let words = [
      "--scenario", "\(String(repeating: "a long way/", count: 9))it's $HOME.scenario",
      "--replicas", "64", "--weights", Array(repeating: "1", count: 64).joined(separator: ","),
      "--partition", "1s..3s:0,1|2,3", "--partition", "2s..3s:0->1", "--crash", "2@1s..4s",
    ]
    var options = SimulateOptions()
    try ArgumentParser(parameters: SimulateOptions.parameters(in: .witan)).parse(
      words, into: &options)
    #expect(options.command.contains(" --replicas 64 --weights 1,1,"))
    let run = try ProcessRun("/bin/bash", ["-c", "printf '%s\\n' \(options.command)"])
    #expect(run.output.split(separator: "\n").map(String.init) == ["witan", "simulate"] + words)
  }

  @Test(.sweep) func `a saved scenario has the same digest`() throws {
    let file = try ScenarioFile()
    let options =
      "--replicas 5 --faulty 1 --adversary double-voter --loss 0.1 --seed 4 --blocks 8"
      + " --partition 300ms..2s:0,1|2-4 --partition 2s..3s:0->1 --crash 3@1s..2s --gst 4s"
    let first = try RunResult(of: "\(options) --save-scenario \(file.path)")
    #expect(file.text.hasPrefix("# A scenario for witan replay."))
    #expect(file.text.contains("\nadversary double-voter on 0\n"))
    #expect(file.text.contains("\n2s..3s cut 0 -> 1\n"))
    let again = try RunResult(Session(line: "replay \(file.path) --json"))
    #expect(again.digest == first.digest)
    #expect(try RunResult(of: "--scenario \(file.path)").digest == first.digest)
  }
}
