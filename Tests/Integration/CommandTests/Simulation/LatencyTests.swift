import Testing
import WitanTestSupport
import WitanText

@testable import WitanCommand

struct LatencyTests {
  private func run(_ options: String) throws -> JSON {
    try JSON(parsing: Session(line: "simulate --application store --json \(options)").output)
  }

  @Test func `clients wait for a view change, which finality doesn't show`() throws {
    let folder = try TemporaryFolder()
    let (events, page) = (folder.path("run.sqlite"), folder.path("run.html"))
    let backup = try run("--crash 3@300ms..4s")
    let leader = try run("--crash 0@300ms..4s --events \(events)")
    // Request, pre-prepare, prepare, commit and reply take 20 ms each.
    #expect(backup["latencyMillis"]?["p50"]?.real == 100)
    #expect(try #require(backup["latencyMillis"]?["max"]?.real) < 200)
    #expect(leader["finalityMillis"]?["p50"]?.real == 60)
    #expect(try #require(leader["latencyMillis"]?["max"]?.real) > 600)
    #expect(try #require(leader["longestStallMillis"]?.real) > 600)
    #expect(try #require(backup["longestStallMillis"]?.real) < 300)
    #expect(
      try #require(leader["blocksPerSecond"]?.real) < #require(backup["blocksPerSecond"]?.real))
    // A report begins with the stall and the latency.
    #expect(Session("report", events, "--out", page).code == .success)
    func time(_ millis: JSON?) -> String { Human.time(nanoseconds: (millis?.real ?? 0) * 1e6) }
    let tiles =
      "<dd>\(time(leader["longestStallMillis"]))</dd><dt>longest time without a decision</dt></div>"
      + "<div><dd>\(time(leader["latencyMillis"]?["max"]))</dd>"
    #expect(try folder.text("run.html").contains(tiles))
  }

  @Test func `a stall that never ends lasts until the limit`() throws {
    let stuck = try run("--crash 0,1@300ms --limit 5s")
    #expect(try #require(stuck["longestStallMillis"]?.real) > 4_500)
  }
}
