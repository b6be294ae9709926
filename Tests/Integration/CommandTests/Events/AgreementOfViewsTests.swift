import Foundation
import Testing
import Witan
import WitanCampaigns
import WitanDraw
import WitanEventFiles
import WitanEvents
import WitanLedgerSimulation
import WitanReport
import WitanSimulation
import WitanTestSupport
import WitanText

@testable import WitanCommand
@testable import WitanLaboratory
@testable import WitanSystem

/// The command's report, the queries of its events, the page and the dashboard show one truth.
struct AgreementOfViewsTests {
  private static let count = isSweeping ? 60 : 3

  @Test(arguments: [Profile.forks, .byzantine, .partition], 1...count)
  func `all views of a random scenario agree`(profile: Profile, seed: Int) throws {
    var draw = Draw(seed: UInt64(seed))
    var scenario = Scenario(drawing: &draw, profile: profile)
    while scenario.machines > 7 { scenario = Scenario(drawing: &draw, profile: profile) }
    (scenario.blocks, scenario.sustain) = (min(scenario.blocks, 8), 0)
    _ = try headline(of: scenario.description)
  }

  @Test func `each view opens with the first violation`() throws {
    let start =
      "Safety was violated beyond the fault bound (a third or more of the voting power is Byzantine): fork at #1 on r"
    #expect(
      try headline(of: "blocks 4\nadversary equivocating-leader on 0,1")?.hasPrefix(start) == true)
    #expect(try headline(of: "blocks 4\nlimit 3s\n100ms.. crash 0,1") == nil)
  }

  @Test(arguments: [
    "adversary equivocating-leader on 3 corrupted at 300ms", "300ms..1s crash 3",
    "300ms.. cut 3 -> 0",
  ])
  func `a line that is added at the playhead leaves the past as it was`(line: String) throws {
    let text = "blocks 5\nlimit 3s\ncosts measured\nadversary equivocating-leader on 0,1\n"
    func digests(at time: Micros) throws -> Set<Digest> {
      try Set(
        [text, text + line].map { text in
          var run = try Run(Scenario(parsing: text))
          run.pass(until: time)
          return run.cluster.statistics.digest
        })
    }
    #expect(
      try digests(at: .milliseconds(299)).count == 1 && digests(at: .milliseconds(400)).count == 2)
    #expect(try headline(of: text + line)?.contains("fork at #1") == true)
  }

  /// Compares all views, and returns their first violation.
  private func headline(of text: String) throws -> String? {
    let folder = try TemporaryFolder()
    let (scenario, events, page) = (
      folder.path("scenario"), folder.path("run.sqlite"), folder.path("page")
    )
    try TextFile.write(text, to: scenario)
    let result = try JSON(
      parsing: Session(line: "replay \(scenario) --events \(events) --json").output)
    let headline = result["headline"]?.string
    #expect((headline == nil) == (result["safe"] == true && result["live"] == true))
    for line in ["events summary", "events key", "events timeline"] {
      let first = Session(line: "\(line) \(events)").output.prefix { $0 != "\n" }
      #expect(headline.map { $0 == first } ?? !first.contains("violated"), "\(line)")
    }

    // The dashboard reads the same events as text, as it does after an attack.
    _ = Session(line: "events export \(events) --out \(folder.path("run.csv"))")
    let lab = Lab(.witan, of: .witan)
    defer { lab.close() }
    let run = try lab.open(folder.path("run.csv"), named: "run")
    while run.state.phase == .running { usleep(5_000) }
    let blocks = try #require(run.state.page?["blocks"]?.array)
    #expect(blocks[0]["warning"]?.string == headline)
    _ = Session(line: "report \(events) --out \(page)")
    let html = try String(contentsOfFile: page, encoding: .utf8)
    #expect(
      html.contains(
        headline.map { "<main>\n<p class=\"warning\">\($0.markup)" } ?? "<main>\n<p>Safe and live"))
    let timeline = try #require(blocks[1]["timeline"])
    #expect(
      html.components(separatedBy: "data-timeline=\"").last?.hasPrefix(timeline.text.markup) == true
    )
    #expect(try Scenario(parsing: timeline["scenario"]?.string ?? "") == Scenario(parsing: text))

    let log = try EventLog(contentsOf: events)
    // A recording goes on if a violation comes only after the run's end.
    guard log.last?.time.inMillis == result["virtualMillis"]?.real else { return headline }
    func figure(_ meaning: JSON) -> String? {
      blocks[2]["figures"]?.array?.first { $0["meaning"] == meaning }?["value"]?.string
    }
    let culprits = Set(result["evidence"]?.array?.map { $0["culprit"]?.unsigned } ?? [])
    #expect(figure("replicas convicted") == "\(culprits.count)")
    #expect(figure("leaders suspected") == result["suspicions"]?.text)
    let stall = Micros(UInt64(((result["longestStallMillis"]?.real ?? 0) * 1e3).rounded()))
    #expect(figure("longest time without a decision") == Human.time(stall))
    return headline
  }

  @Test(arguments: [
    "loss 0.1\ncorrupt 0.05", "100ms..2s crash 0", "100ms..1s partition 0,1 | 2,3",
    "adversary liar on 1", "adversary stale-replays on 2",
  ])
  func `each copy of a message is received or lost`(faults: String) throws {
    let scenario = try Scenario(parsing: "blocks 6\n\(faults)")
    var (run, timeline) = (try Run(scenario), ClusterTimeline())
    run.cluster.record()
    var events: [WitanEvents.Event] = []
    _ = run.complete(scenario, onObservations: { events += $0.compactMap(\.batch).joined() })
    // Nothing is under way a while after all have crashed.
    run.cluster.plan([Fault(.crash([0, 1, 2, 3]), from: run.cluster.now, until: nil)])
    run.pass(
      until: run.cluster.now + .seconds(5),
      onObservations: { events += $0.compactMap(\.batch).joined() })
    timeline.add(contentsOf: events + run.cluster.endRecord())
    let counts = timeline.messages.counts
    #expect(counts.filter { $0.pending != 0 || $0.duplicates != 0 } == [])
    #expect(counts.reduce(0) { $0 + $1.sent } == run.cluster.statistics.messages)
  }
}
