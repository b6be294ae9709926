@testable import WitanText
import Foundation
import Testing
import Witan
import WitanCrypto
import WitanEvents

@testable import WitanCommand

/// `witan events` with a cluster whose first replica votes twice.
@Suite struct MonitorPageTests {
  private let folder: TemporaryFolder
  /// The JSON output of the run.
  private let account: JSON

  init() throws {
    folder = try TemporaryFolder()
    let session = Session(
      line: "simulate --blocks 6 --adversary double-voter --judge simulated --json "
        + "--events \(folder.path("run.sqlite"))")
    #expect(session.code == .success, "\(session.errors)")
    account = try JSON(parsing: session.output.dropLast())
  }

  private func ask(_ line: String) -> Session {
    Session(line: "events \(folder.path("run.sqlite")) \(line)")
  }

  private func json(_ line: String) throws -> [JSON] {
    let session = ask("\(line) --json")
    #expect(session.code == .success && session.errors == "", "\(session.errors)")
    return try session.output.split(separator: "\n").map { try JSON(parsing: $0) }
  }

  @Test func `a monitor has each decision, earnings, and every fault with its proof`() throws {
    let monitor = try #require(try json("monitor").first)
    let rounds = try #require(monitor["rounds"]?.array)
    #expect(rounds.count >= 6 && UInt64(rounds.count) == monitor["decided"]?.unsigned)
    #expect(rounds.compactMap { $0["sequence"]?.unsigned } == Array(1...UInt64(rounds.count)))
    for round in rounds {
      #expect(try #require(round["participants"]?.unsigned) >= 3)
      #expect(round["durationMillis"] != .null && round["requests"] != nil)
    }
    #expect(rounds.reduce(0) { $0 + ($1["claims"]?.unsigned ?? 0) } == monitor["claims"]?.unsigned)
    #expect(try #require(monitor["difficulty"]?.unsigned) > 0)
    #expect(monitor["machines"]?.array?.count == 4)
    #expect(monitor["replicas"]?.array?.contains { $0["earned"]?.unsigned ?? 0 > 0 } == true)
    let incidents = try #require(monitor["incidents"]?.array)
    #expect(!incidents.isEmpty && monitor["convicted"] == [0])
    for incident in incidents {
      let bytes = try #require(incident["proof"]?.string.flatMap { Hex.decode($0) })
      #expect(try Evidence(decoding: bytes).culprit == 0)
    }
  }

  @Test func `text output and Prometheus metrics have the same values`() throws {
    let text = ask("monitor --limit 3").output
    #expect(text.contains("rounds before these: --limit 0 prints all"))
    #expect(text.contains(": r0 signed two that exclude each other: "))
    #expect(text.contains(/\n  convicted +r0\n/))
    let decided = try #require(try json("monitor").first?["decided"]?.unsigned)
    let metrics = ask("monitor --prometheus").output
    #expect(metrics.contains("\nwitan_rounds_total{result=\"success\"} \(decided)\n"))
    #expect(metrics.contains("\nwitan_mempool_requests{machine=\"r3\"} "))
    // Only events up to the given time count.
    let early = try #require(try json("monitor --at 100ms").first?["decided"]?.unsigned)
    #expect(early < decided)
  }

  @Test func `monitor --follow prints decisions and faults in order`() throws {
    let monitor = try #require(try json("monitor").first)
    let lines = try json("monitor --follow")
    #expect(lines.compactMap { $0["round"] } == monitor["rounds"]?.array)
    #expect(lines.compactMap { $0["incident"] } == monitor["incidents"]?.array)
    let text = ask("monitor --follow").output
    #expect(text.contains("\n#2 after ") && text.hasPrefix("fault after "))
  }

  @Test func `a summary includes replicas`() throws {
    let figures = try #require(try json("summary").first?["replicas"])
    #expect(figures["convicted"] == [0])
    #expect(ask("summary").output.contains(/\nconvicted +r0\n/))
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
    let own = try json("timeline --validator 2 --limit 0")
    #expect(own.contains { $0["event_type"] == "MESSAGE_RECEIVED" })
    #expect(
      own.allSatisfy { $0["actor"] == 2 || $0["event_type"]?.string?.hasPrefix("MESSAGE") != true })
    let all = try json("timeline --limit 0")
    #expect(all.contains { $0["event_type"] == "MESSAGE_SENT" })
    #expect(!all.contains { $0["event_type"] == "MESSAGE_RECEIVED" })
    #expect(ask("timeline --kind message_sent").output.contains("pre-prepare"))
  }

  @Test func `a replica's view is that of witan replay`() {
    let view = ask("view --validator 2 --at 100ms")
    let replay = Session(line: "replay \(folder.path("run.sqlite")) --replica 2 --at 100ms")
    #expect(view.code == .success && view.output == replay.output && !view.output.isEmpty)
  }

  @Test func `monitor refuses events without replicas`() {
    let file = folder.path("rollup.jsonl")
    #expect(Session(line: "rollup --cluster local --epochs 1 --events \(file)").code == .success)
    let session = Session(line: "events \(file) monitor")
    #expect(session.code == .usage && session.errors.contains("it contains no events of replicas"))
    #expect(
      ask("monitor --prometheus --json").errors.contains(
        "--prometheus and --json exclude each other"))
    #expect(ask("key --prometheus").errors.contains("--prometheus works with monitor only"))
  }
}
