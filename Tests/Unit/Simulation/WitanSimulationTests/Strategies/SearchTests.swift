import Testing
import Witan
import WitanDraw
import WitanLedgerSimulation

@testable import WitanCampaigns
@testable import WitanSimulation

struct SearchTests {
  private static func result(_ text: String) throws -> StrategySearch.Result {
    try StrategySearch.Result(of: Scenario(parsing: text))
  }

  @Test func `the harm of a run is measured`() throws {
    let peaceful = try Self.result("blocks 4")
    #expect(
      peaceful.longestWait <= .milliseconds(140)
        && peaceful.abandonedCommits == 0)
    let silent = try Self.result("blocks 4\nadversary silent on 0")
    #expect(silent.longestWait > .milliseconds(600) && silent.throughput < peaceful.throughput / 2)
    #expect(!Set(silent.situations).isSubset(of: peaceful.situations))
    // Only replica 3 is prepared, and the next view opens without it.
    let abandoned = try Self.result(
      """
      blocks 1
      view-timeout 300ms
      adversary omit pre-prepare on 0 towards 1
      adversary ignore prepare on 0
      0us..2s cut 3 -> 0-2
      """)
    #expect(abandoned.abandonedCommits == 1)
  }

  @Test(arguments: StrategySearch.Goal.allCases)
  func `mutated scenarios are valid, within the fault bound, and name no adversary`(
    goal: StrategySearch.Goal
  ) throws {
    let arena = Arena(goal)
    var draw = Draw(seed: 1)
    for _ in 0..<40 {
      var scenario = arena.scenario(&draw)
      let other = arena.scenario(&draw)
      for _ in 0..<12 { arena.mutate(&scenario, borrowingFrom: other, &draw) }
      #expect(try Scenario(parsing: scenario.description) == scenario)
      #expect(scenario.isWithinFaultBound, "\(scenario)")
      #expect(scenario.adversaries.allSatisfy { $0.tactic != nil })
    }
  }

  @Test func `a coalition is as heavy as the fault bound allows`() throws {
    var arena = Arena(.liveness)
    arena.cluster = try Scenario(parsing: "replicas 5\nweights 1,1,4,4,4")
    var draw = Draw(seed: 1)
    let coalitions = (0..<40).map { _ in arena.scenario(&draw).adversaries[0].machines }
    #expect(Set(coalitions) == [[0, 1], [2], [3], [4]])
    arena.cluster = try Scenario(parsing: "replicas 3")
    #expect(!arena.hasRoomForFaults)
  }

  /// The steps to the attack in `certificate-without-its-block.scenario`. The first two delay no
  /// request longer than silence does.
  @Test func `each step towards a withheld block is a new situation`() throws {
    var text = "replicas 7\nblocks 1\nview-timeout 300ms"
    var known = Set(try Self.result(text).situations)
    known.formUnion(try Self.result(text + "\nadversary silent on 0,1").situations)
    for rule in ["omit pre-prepare on 0,1 towards 5,6", "ignore pre-prepare on 0,1"] {
      text += "\nadversary \(rule)"
      let situations = try Self.result(text).situations
      #expect(!known.isSuperset(of: situations), "\(rule)")
      known.formUnion(situations)
    }
  }

  @Test func `a scenario with a new situation is tried without each of its rules`() throws {
    var search = StrategySearch(in: Arena(.liveness), seed: 1)
    let (first, second) = ("adversary omit commit on 0", "adversary censor on 0")
    let result = try Self.result("blocks 1\n\(first)\n\(second)")
    search.add(result)
    search.add(result)
    let shorter = try [first, second].map { try Scenario(parsing: "blocks 1\n\($0)") }
    #expect([search.candidate(), search.candidate()] == shorter)
    #expect(!shorter.contains(search.candidate()))
  }

  @Test func `a violation outranks any harm, and is kept`() throws {
    var search = StrategySearch(in: Arena(.liveness), seed: 1)
    let slow = try Self.result("blocks 1\nadversary silent on 0")
    search.add(slow)
    search.add(try Self.result("blocks 1\nadversary omit commit on 3"))
    #expect(search.worst?.scenario == slow.scenario)
    search.add(try Self.result("blocks 2\nlimit 1s\nseed 5\nadversary equivocating-leader on 0,1"))
    search.add(slow)
    #expect(search.worst?.verdict?.kind == .fork)
  }
}
