import Foundation
import Testing

@testable import WitanCommand

struct ReplayTests {
  /// The first leader crashes during its second block.
  private static let scenario = """
    # The leader crashes.
    blocks 3
    150ms..4s crash 0

    """

  private struct Look: Decodable {
    struct Slot: Decodable {
      let sequence: Int
      let state: String
      let prepares: [Int]
      let commits: [Int]
      let lockedInView: Int?
    }

    struct Replica: Decodable {
      let replica: String
      let standing: String
      let view: Int
      let executed: Int
      let slots: [Slot]
    }

    let virtualMillis: Double
    let digest: String
    let replicas: [Replica]

    init(_ line: Substring) throws {
      self = try JSONDecoder().decode(Look.self, from: Data(line.utf8))
    }
  }

  private func looks(_ options: String) throws -> [Look] {
    let file = try ScenarioFile(Self.scenario)
    let session = Session(line: "replay \(file.path) --json \(options)")
    #expect(session.code == .success, "\(session.errors)")
    return try session.output.split(separator: "\n").filter { $0.hasPrefix(#"{"virtualMillis"#) }
      .map(Look.init)
  }

  @Test func `a scenario is replayed with its comment and a report`() throws {
    let file = try ScenarioFile(Self.scenario)
    let session = Session(line: "replay \(file.path)")
    #expect(session.code == .success)
    #expect(session.output.hasPrefix("The leader crashes.\n\n"))
    #expect(session.output.contains("\nviews         2, 1 leader suspected\n"))
  }

  @Test func `control characters in a comment are escaped`() throws {
    let file = try ScenarioFile("# \u{1B}]0;owned\u{7}story\nblocks 1\n")
    let session = Session(line: "replay \(file.path)")
    #expect(session.output.hasPrefix(#"\u{1b}]0;owned\u{7}story"#))
    #expect(!session.output.contains("\u{1B}"))
  }

  @Test func `--at and --replica show a replica at an instant, as JSON or as tables`() throws {
    let look = try #require(try looks("--at 145ms --replica 1").first)
    #expect(look.virtualMillis == 145)
    #expect(look.replicas.map(\.replica) == ["r1"])
    let slot = try #require(look.replicas.first?.slots.first)
    #expect(slot.state == "prepared" && slot.sequence == 1 && slot.lockedInView == 0)
    #expect(slot.prepares == [0, 1, 2] && slot.commits == [1])
    let later = try #require(try looks("--at 500ms").first)
    #expect(later.replicas.map(\.standing) == ["down", "running", "running", "running"])
    #expect(later.replicas.map(\.executed) == [0, 1, 1, 1])
    let file = try ScenarioFile(Self.scenario)
    let all = Session(line: "replay \(file.path) --at 1s").output
    #expect(all.hasPrefix("At 1.00 s:\nreplica  "))
    #expect(all.contains("\nr0       down "))
    let one = Session(line: "replay \(file.path) --at 145ms --replica 1").output
    #expect(one.contains("\nview      0 of epoch 0, active\n"))
    #expect(one.contains("  3 of 3: r0 r1 r2  1 of 3: r1 "))
  }

  @Test func `--follow prints the events after an instant`() throws {
    let file = try ScenarioFile(Self.scenario)
    let text = Session(line: "replay \(file.path) --at 800ms --follow --until 830ms").output
    let parts = text.split(separator: "At ")
    #expect(parts.count == 2)
    #expect(parts[0].hasPrefix("800 ms:") && parts[1].hasPrefix("830 ms:"))
    let traced = parts[0].split(separator: "\n").filter { $0.hasPrefix("   0.8") }
    #expect(traced.contains { $0.contains("suspects     r0 and asks for view 1") })
    #expect(!text.contains("   0.1") && !text.contains("   4.0"))
  }

  @Test func `without --at the end is shown`() throws {
    let file = try ScenarioFile(Self.scenario)
    let result = try RunResult(Session(line: "replay \(file.path) --json"))
    let end = try #require(try looks("--replica 2").first)
    #expect(end.digest == result.digest)
    #expect(end.virtualMillis == result.virtualMillis)
    let followed = try #require(try looks("--at 1s --follow").last)
    #expect(followed.digest == result.digest)
  }

  @Test func `a failed run results in a warning and its exit code`() throws {
    let file = try ScenarioFile(
      "limit 3s\nseed 5\nadversary equivocating-leader on 0,1\n1s..2s crash 3\n")
    let end = Session(line: "replay \(file.path) --replica 2")
    #expect(end.code == .safety)
    #expect(end.errors.contains("safety was violated; see witan replay \(file.path)"))
    // The run isn't judged before its end.
    let instant = Session(line: "replay \(file.path) --replica 2 --at 1s")
    #expect(instant.code == .success && instant.errors == "")
  }

  @Test(arguments: [
    (
      "--replica 4",
      "--replica 4: there are only 4 replicas; give a number from 0 to 3"
    ),
    ("--until 2s", "--until 2s needs --follow; add --follow"),
    ("--at 2s --follow --until 1s", "--until 1s isn't after --at 2s; give a later instant"),
  ])
  func `invalid options are refused`(_ options: String, _ message: String) throws {
    let file = try ScenarioFile(Self.scenario)
    let session = Session(line: "replay \(file.path) \(options)")
    #expect(session.code == .usage)
    #expect(session.errors == "witan replay: \(message)\ntry witan replay --help\n")
  }
}
