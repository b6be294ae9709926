import Foundation
import Testing
import Witan
import WitanCrypto
import WitanEvents
import WitanTestSupport

@testable import WitanCommand
@testable import WitanEventFiles
@testable import WitanText

/// `witan events` with a cluster whose first replica votes twice.
struct ClusterEventsTests {
  private let folder: TemporaryFolder

  init() throws {
    folder = try TemporaryFolder()
    let session = Session(
      line: "simulate --blocks 6 --adversary double-voter --solver simulated --json "
        + "--events \(folder.path("run.sqlite"))")
    #expect(session.code == .success, "\(session.errors)")
  }

  private func ask(_ line: String) -> Session {
    Session(line: "events \(folder.path("run.sqlite")) \(line)")
  }

  private func json(_ line: String) throws -> [JSON] {
    let session = ask("\(line) --json")
    #expect(session.code == .success && session.errors == "", "\(session.errors)")
    return try session.output.split(separator: "\n").map { try JSON(parsing: $0) }
  }

  @Test func `a summary includes replicas, and a view is that of witan replay`() throws {
    let figures = try #require(try json("summary").first?["replicas"])
    #expect(figures["convicted"] == [0])
    #expect(ask("summary").output.contains(/\nconvicted +r0\n/))
    let view = ask("view --validator 2 --at 100ms")
    let replay = Session(line: "replay \(folder.path("run.sqlite")) --replica 2 --at 100ms")
    #expect(view.code == .usage && view.errors.contains("witan replay SCENARIO"))
    #expect(replay.code == .usage && replay.errors.contains("give a scenario"))
  }

  @Test func `plain SQL reads names, digests and texts`() throws {
    let database = try SQLite(path: folder.path("run.sqlite"), isReadOnly: true)
    func first(_ query: StaticString) throws -> String {
      var texts: [String?] = []
      try database.run(query) { texts.append($0.text(0)) }
      return try #require(texts.first ?? nil)
    }
    let fault = try first("SELECT fields ->> 'fault' FROM events WHERE fields ->> 'culprit' = 0")
    #expect(fault.hasPrefix("conflicting "))
    let digest = try first("SELECT fields ->> 'digest' FROM events WHERE event_type = 'DECIDED'")
    #expect(digest.wholeMatch(of: /[0-9a-f]{16}/) != nil)
    let scenario = try first("SELECT max(fields ->> 'scenario') FROM events")
    #expect(scenario.contains("double-voter"))
  }

  @Test func `key lists all blocks, or the steps of one`() throws {
    let blocks = try json("key")
    #expect(blocks.compactMap { $0["sequence"]?.unsigned } == Array(1...UInt64(blocks.count)))
    #expect(try json("key --slot 2..3").count == 2)
    let steps = try #require(try json("key --slot 2").first)
    #expect(steps["sequence"] == 2)
    let names = steps["events"]?.array?.compactMap { $0["event_type"]?.string } ?? []
    #expect(names.first == "PROPOSAL_ACCEPTED" && names.filter { $0 == "EXECUTED" }.count == 4)
    #expect(ask("key --slot 999").code == .usage)
  }

  @Test func `a replica's timeline has received messages, the common one sent messages`() throws {
    let own = try json("timeline --validator 2 --count 0")
    #expect(own.contains { $0["event_type"] == "MESSAGE_RECEIVED" })
    #expect(
      own.allSatisfy { $0["actor"] == 2 || $0["event_type"]?.string?.hasPrefix("MESSAGE") != true })
    let all = try json("timeline --count 0")
    #expect(all.contains { $0["event_type"] == "MESSAGE_SENT" })
    #expect(!all.contains { $0["event_type"] == "MESSAGE_RECEIVED" })
    #expect(ask("timeline --kind message_sent").output.contains("pre-prepare"))
  }
}
