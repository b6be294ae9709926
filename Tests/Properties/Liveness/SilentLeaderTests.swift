import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// The promises of `Documentation/Reference/Consensus.md`, "Time", about members that are down.
extension LivenessTests {
  @Test(.cases(isSweeping ? 6 : 3))
  func `a member that has been silent costs one message delay, and no timeout`() {
    property { draw in
      var scenario = Scenario()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.replicas = draw.pick([4, 7, 7, 10]) ?? 4
      scenario.viewTimeout = .milliseconds(500)
      let delay = Micros.milliseconds(draw.pick([1, 20, 75, 150]) ?? 1)
      scenario.quality.latency = .fixed(delay.rawValue)
      let control = scenario
      let count = draw.integer(in: 1...(scenario.replicas - 1) / 3)
      let first = draw.integer(in: 0...scenario.replicas - count)
      scenario.faults = [Fault(.crash(NodeSet(first..<first + count)), from: .seconds(1))]
      draw.record(scenario.description)

      let noticed = Micros.seconds(15)
      let span = noticed + max(.seconds(4), delay * 40) * UInt64(scenario.replicas)
      var skipped: Set<ReplicaID> = []
      let calls = try [Caller.writer].run(in: scenario, for: span) {
        guard $0.time > noticed, case .report(.suspected(let leader, _, let reason)) = $0.event
        else { return }
        #expect(reason == .silentLeader || reason == .joined)
        skipped.insert(leader)
      }
      #expect(skipped.count == count)
      // Without the votes of those members, a view change and a block may each take a further delay.
      let usual = try [Caller.writer].run(in: control, for: span)[0].map(\.time).max() ?? 0
      let longest = calls[0].filter { $0.began > noticed }.map(\.time).max() ?? 0
      #expect(longest <= max(usual, delay * 10) + delay * UInt64(count + 2) + .milliseconds(20))
    }
  }

  @Test func `a member that returns leads again`() throws {
    var scenario = Scenario()
    scenario.viewTimeout = .milliseconds(500)
    scenario.faults = [Fault(.crash([1]), from: .seconds(1), until: .seconds(30))]
    var (skipped, led): ([Micros], [Micros]) = ([], [])
    _ = try [Caller.writer].run(in: scenario, for: .seconds(45)) {
      if case .report(.suspected(1, _, .silentLeader)) = $0.event { skipped.append($0.time) }
      if case .report(.enteredView(_, _, 1)) = $0.event { led.append($0.time) }
    }
    #expect(try #require(skipped.last) < .seconds(31))
    #expect(try #require(led.last) > .seconds(30))
  }

  @Test(arguments: [4, 7])
  func `faulty members and one broken link can't have a correct leader skipped`(size: Int) throws {
    var scenario = Scenario()
    (scenario.replicas, scenario.viewTimeout) = (size, .milliseconds(500))
    let faulty = NodeSet(0..<(size - 1) / 3)
    scenario.adversaries = [AdversaryRole("false-unheard", machines: faulty)]
    scenario.faults = [Fault(.cut(from: [size - 1], to: [size - 2]), from: 0)]
    var lists = 0
    _ = try [Caller.writer].run(in: scenario, for: .seconds(30), watching: .messages) {
      if case .sent(.status(let status), _) = $0.event, status.body.unheard.count == size - 1 {
        lists += 1
      }
      if case .report(.suspected(_, _, let reason)) = $0.event { #expect(reason != .silentLeader) }
    }
    #expect(lists > 0)
  }

  /// Each correct member hears one of the others only every eight seconds, and so lists it as
  /// unheard. The faulty member never votes, and helps each view change along. If that were enough to
  /// skip a leader, the views would change faster than the timeout could grow.
  @Test func `a ring of slow links doesn't make the members race through the views`() throws {
    var scenario = Scenario()
    scenario.adversaries = ["withheld-votes", "false-unheard", "view-change-storm"].map {
      AdversaryRole($0, machines: [0])
    }
    for (from, to) in [(1, 2), (2, 3), (3, 1)] {
      scenario.faults += (0..<40).map { (round: UInt64) in
        Fault(
          .clog(from: [from], to: [to]), from: .seconds(8 * round) + .milliseconds(1),
          until: .seconds(8 * round + 8))
      }
    }
    var last: View = 0
    let calls = try [Caller.writer].run(in: scenario, for: .seconds(200)) {
      if $0.node == 1, case .report(.suspected(_, let view, _)) = $0.event { last = view }
    }
    #expect(last < 100)
    #expect(calls[0].map(\.time).max() ?? .hours(1) < .seconds(100))
  }

  @Test(arguments: [10, 100, 500] as [UInt64])
  func `a change of the parameters stops writes for only a few saves`(milliseconds: UInt64) throws {
    var scenario = Scenario()
    let save = Micros.milliseconds(milliseconds)
    (scenario.saveTime, scenario.quality.latency) = (.fixed(save.rawValue), .fixed(1_000))
    scenario.faults = [Fault(.set("session-limit", 5_000), from: .seconds(3))]
    var hasChanged = false
    let calls = try [Caller.writer].run(in: scenario, for: .seconds(60)) {
      if case .report(.enteredEpoch(1, _)) = $0.event { hasChanged = true }
    }
    #expect(hasChanged)
    #expect(calls[0].map(\.time).max() ?? .hours(1) < save * 5 + .milliseconds(500))
  }
}
