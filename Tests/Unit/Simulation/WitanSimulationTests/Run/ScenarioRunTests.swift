import Testing
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// Runs of whole scenarios.
struct ScenarioRunTests {
  private func scenario(_ text: String) throws -> Scenario { try Scenario(parsing: text) }

  @Test func `a run without faults ends soon after its last block`() throws {
    let scenario = try scenario("blocks 5")
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(outcome.isComplete && run.isSafe)
    let decidedAt = try #require(outcome.decidedAt)
    #expect(decidedAt < .seconds(1))
    #expect(run.cluster.now < decidedAt + .seconds(5))
    #expect(outcome.stall == nil && outcome.noProgressReason == nil)
  }

  @Test func `a short run inspects its replicas, and doesn't advance once it is done`() throws {
    var run = try Run(Scenario())
    run.run(until: .seconds(60))
    #expect(run.isDone && run.oracle.memory.looks > 0)
    let (now, digest) = (run.cluster.now, run.cluster.statistics.digest)
    run.run(until: .seconds(60))
    #expect(run.cluster.now == now && run.cluster.statistics.digest == digest)
  }

  @Test func `the throughput includes blocks that a correct replica has skipped`() throws {
    let scenario = try scenario(
      """
      blocks 10
      checkpoint 4
      window 8
      adversary forge manifest,chunk on 1
      200ms..3s partition 0-2 | 3
      """)
    var run = try Run(scenario)
    #expect(run.complete(scenario).isComplete && run.decidedFinally < 10)
    #expect(run.blocksPerSecond == 10e6 / Double(run.cluster.now.rawValue))
  }

  @Test func `a run waits for faults that end`() throws {
    let scenario = try scenario("blocks 2\n3s..5s crash 1\n6s.. pause 2")
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(try #require(outcome.decidedAt) < .seconds(3))
    #expect(run.cluster.now >= .seconds(6))
    #expect(run.cluster.machines[1].state == .running)
    #expect(run.cluster.machines[2].state == .paused)
    #expect(outcome.isComplete)
  }

  @Test func `the limit ends a stuck run with its story`() throws {
    let scenario = try scenario("limit 8s\n500ms.. crash 0,1")
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(!outcome.isComplete && outcome.decidedAt == nil && run.isSafe)
    #expect(run.cluster.now == .seconds(8))
    #expect(outcome.noProgressReason == .noQuorum(connected: 2, needed: 3))
    #expect(outcome.stall?.lines.contains { $0.who == "r0 r1" && $0.text == "down" } == true)
    #expect(run.cluster.machines[0].state == .down)
  }

  @Test func `a run without pending requests needs no quorum`() throws {
    let scenario = try scenario("blocks 3\n2s.. crash 0,1")
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(outcome.isComplete)
    #expect(outcome.noProgressReason == .noQuorum(connected: 2, needed: 3))
  }

  @Test func `a run in steps equals a whole run`() throws {
    let text = "blocks 8\nloss 0.1\nlatency uniform:5ms..60ms\n200ms..2s crash 0\nseed 3"
    let scenario = try scenario(text)
    var whole = try Run(scenario)
    _ = whole.complete(scenario)
    var pieces = try Run(scenario)
    var next: Micros = .milliseconds(37)
    while pieces.cluster.now < whole.cluster.now {
      pieces.advance(scenario, until: min(next, whole.cluster.now))
      next = next + .milliseconds(137)
    }
    #expect(pieces.cluster.now == whole.cluster.now)
    #expect(pieces.cluster.statistics.digest == whole.cluster.statistics.digest)
    #expect(pieces.decided == whole.decided)
  }

  @Test func `a run advances exactly to a time`() throws {
    let scenario = try scenario("blocks 50\n1s..2s crash 3")
    var run = try Run(scenario)
    run.advance(scenario, until: 999_999)
    #expect(run.cluster.now == 999_999)
    #expect(run.cluster.machines[3].state == .running)
    run.advance(scenario, until: .seconds(1))
    #expect(run.cluster.machines[3].state == .down)
  }

  @Test func `the callbacks receive all blocks and observations`() throws {
    let scenario = try scenario("blocks 4\n3s..4s crash 1")
    var run = try Run(scenario)
    var (blocks, executions, deaths): ([SequenceNumber], Set<[UInt64]>, Int) = ([], [], 0)
    _ = run.complete(scenario) {
      blocks.append($0.sequence)
    } onObservations: { observations in
      for observation in observations {
        if case .executed(let execution) = observation.event {
          executions.insert([UInt64(observation.node), execution.sequence.rawValue])
        }
        if case .died = observation.event { deaths += 1 }
      }
    }
    #expect(blocks.starts(with: [1, 2, 3, 4]))
    #expect(executions.count == 4 * blocks.count)
    #expect(deaths == 1)
    #expect(run.lastDecision != nil)
  }

  @Test func `an endless flood doesn't delay the verdict`() throws {
    let scenario = try scenario("blocks 4\nadversary flooding-peer on 0")
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(outcome.isComplete && run.violations == [])
    #expect(run.cluster.now < .seconds(10))
  }

  @Test func `twins fork a network with a fixed latency`() throws {
    let scenario = try scenario("blocks 3\nlimit 5s\nadversary twins on 0,1")
    var run = try Run(scenario)
    _ = run.complete(scenario)
    #expect(run.violations.contains { $0.kind == .fork })
    #expect(Set(run.evidence.map(\.culprit)) == [0, 1])
  }

  @Test func `a scenario created in code is checked like a parsed one`() {
    var scenario = Scenario()
    #expect(scenario.flaw == nil)
    scenario.faults = [Fault(.pause([7]), from: 0, until: .seconds(1))]
    #expect(scenario.flaw?.part == .fault(0))
    scenario.replicas = 8
    #expect(scenario.flaw == nil)
    scenario.adversaries = [AdversaryRole("silent", machines: [1], victims: [8])]
    #expect(scenario.flaw?.part == .adversary(0))
    scenario.adversaries = []
    scenario.weights = [1]
    #expect(scenario.flaw?.problem == "there is 1 weight for 8 replicas")
    scenario.weights = []
    scenario.window = 3
    #expect(scenario.flaw?.problem == "the parameters are invalid")
  }
}
