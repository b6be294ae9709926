import Foundation
import TestSupport
import Testing
import WitanText

@testable import WitanCommand

/// Recorded events give the same information as running the scenario again.
struct EventReplayTests {
  private static let scenario = """
    blocks 4
    adversary double-voter on 3
    150ms..4s crash 0

    """

  private struct Recorded {
    let scenario: ScenarioFile
    let events: String

    init() throws {
      scenario = try ScenarioFile(EventReplayTests.scenario)
      events = scenario.path + ".sqlite"
      let session = Session("replay", scenario.path, "--events", events)
      #expect(session.code == .success, "\(session.errors)")
    }
  }

  @Test func `events show the same state as the replica itself`() throws {
    let files = try Recorded()
    defer { withExtendedLifetime(files) {} }
    /// Without the lines that need the replica itself.
    func lines(_ path: String, _ options: String) -> [String] {
      let words = "replay \(path) \(options)"
      let text = Session(line: words).output
      return text.split(separator: "\n").map(String.init).filter {
        !$0.hasPrefix("time-out") && !$0.hasPrefix("state ")
      }
    }
    for options in [
      "--at 110ms --replica 1", "--at 1s --replica 2", "--at 1s", "--at 5s --replica 0",
    ] {
      let (inside, recorded) = (lines(files.scenario.path, options), lines(files.events, options))
      #expect(recorded.count == inside.count && recorded.count > 4, "\(options)")
      if options.contains("--replica") {
        // Events don't contain the names of adversaries.
        #expect(zip(recorded, inside).allSatisfy { $0 == $1 || $0.hasPrefix("replica") })
      } else {
        #expect(inside[1].contains("time-out") && !recorded[1].contains("time-out"))
      }
    }
  }

  @Test func `the index and all events give the same state at any instant`() throws {
    let folder = try TemporaryFolder()
    let database = folder.path("run.sqlite")
    // A database is read only from the last stable checkpoint, so there are some.
    let scenario = try ScenarioFile(
      """
      blocks 40
      checkpoint 16
      window 32
      loss 0.02
      seed 3
      adversary double-voter on 0
      1s..2250ms crash 1
      3s..3250ms partition 0,1 | 2,3

      """)
    #expect(Session("replay", scenario.path, "--events", database).code == .success)
    for options in [
      "--at 750ms", "--at 1250ms --replica 1", "--at 2375ms", "--at 3125ms --replica 2",
    ] {
      let slots = [database, scenario.path].map { file in
        let answer = try? JSON(parsing: Session(line: "replay \(file) \(options) --json").output)
        return answer?["replicas"]?.array?.map { [$0["slots"], $0["executed"], $0["view"]] }
      }
      #expect(slots[0] == slots[1] && slots[0] != nil, "\(options)")
    }
  }

  @Test func `invalid options are refused`() throws {
    let files = try Recorded()
    defer { withExtendedLifetime(files) {} }
    #expect(
      Session(line: "replay \(files.events) --replica 9").errors.hasPrefix(
        "witan replay: --replica 9: there are only 4 replicas; "))
    #expect(
      Session(line: "replay \(files.events) --events other.csv").errors.contains(
        "already contains events; give a scenario"))
    let validators = files.events + ".sqlite"
    #expect(
      Session(line: "rollup --validators 12 --epochs 1 --events \(validators)").code == .success)
    #expect(Session(line: "replay \(validators)").errors.contains("which are shown one at a"))
    let view = Session(line: "replay \(validators) --replica 3 --at 20s")
    #expect(view.output == Session(line: "events \(validators) view --validator 3 --at 20s").output)
    #expect(view.output.hasPrefix("Validator 3 at 20.0 s"))
  }
}
