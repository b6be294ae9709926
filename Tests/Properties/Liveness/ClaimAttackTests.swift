import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// The promises of `Documentation/Build/Claims.md`, "How a network checks claims".
extension LivenessTests {
  @Test(.cases(isSweeping ? 6 : 2))
  func `writes and honest claims go on while faulty members attack with claims`() {
    property { draw in
      var scenario = Scenario.withClaims(&draw)
      let isConsortium = draw.chance(0.5)
      scenario.replicas = isConsortium ? 7 : draw.pick([4, 4, 5, 7]) ?? 4
      let members = draw.shuffled(Array(0..<scenario.replicas))
      let count = isConsortium ? 1 : draw.integer(in: 1...(scenario.replicas - 1) / 3)
      let faulty = NodeSet(members.prefix(count))
      if isConsortium {
        // A member is down, so that a block needs the vote of each correct one.
        scenario.faults.append(Fault(.crash(NodeSet(members.suffix(1))), from: 0))
        scenario.quality.latency = .uniform(low: 40_000, high: 150_000)
      }
      let (ambush, endless) = (Adversaries.claimAmbush, Adversaries.endlessClaims)
      let names = draw.pick([[ambush], [ambush], [endless], [endless, ambush]]) ?? []
      // In the control, the faulty members withhold the same messages, and send no claims.
      var control = scenario
      control.adversaries = names.map {
        AdversaryRole(
          .omit($0 == ambush ? [.prepare, .commit, .endorsement] : [.prePrepare]), machines: faulty)
      }
      scenario.adversaries = names.map { AdversaryRole($0, machines: faulty) }
      draw.record(scenario.description)

      let callers: [Caller] = [.writer, .light, .heavy(in: scenario)]
      let calls = try callers.run(in: scenario, for: .seconds(45))
      let usual = try callers.run(in: control, for: .seconds(45))
      for caller in 0...1 {
        #expect(2 * calls[caller].count >= usual[caller].count, "calls of client \(caller)")
      }
      #expect(calls.joined().compactMap(\.failure) == [])
    }
  }

  @Test(.cases(isSweeping ? 4 : 1))
  func `strangers with endless claims delay only slow claims, and stop none`() {
    property { draw in
      let scenario = Scenario.withClaims(&draw)
      draw.record(scenario.description)
      let strangers = [Caller](repeating: .endless, count: draw.pick([8, 8, 2, 1]) ?? 8)
      let calls = try ([.light, .heavy(in: scenario)] + strangers).run(
        in: scenario, for: .seconds(60))
      #expect(calls[0].map(\.time).max() ?? .hours(1) <= .seconds(2))
      #expect(calls.prefix(2).joined().compactMap(\.failure) == [])
    }
  }

  @Test(.cases(isSweeping ? 4 : 1))
  func `a user's slow claims don't hold up the other users of its gateway`() {
    property { draw in
      var scenario = Scenario.withClaims(&draw)
      scenario.solverSlowness = []
      draw.record(scenario.description)
      var writer = Caller.writer
      writer.sharesAddress = true
      for (users, commands) in [(1, 40), (2, 40), (3, 1)] {
        let slow = Caller(
          claimTime: .seconds(16) / UInt64(commands), commands: commands, keys: users,
          sharesAddress: true)
        let calls = try [.light, writer, slow].run(in: scenario, for: .seconds(30))
        let longest = calls.prefix(2).joined().map(\.time).max()
        #expect(longest ?? .hours(1) <= .seconds(3), "\(users) users")
        #expect(calls.joined().compactMap(\.failure) == [])
      }
    }
  }

  @Test(.cases(2)) func `a gateway's writes go on while many of its users wait for the solver`() {
    property { draw in
      var scenario = Scenario.consortium()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      (scenario.gateways, scenario.through) = ([], [draw.integer(in: 0...5)])
      draw.record(scenario.description)
      // The members refuse one of the first users when they have proved another's claim. Only then
      // does the crowd arrive.
      let first = Caller(claimTime: .seconds(16), keys: 3, timeout: .seconds(40))
      let crowd = Caller(
        claimTime: .seconds(16), keys: draw.integer(in: 30...200), sharesAddress: true,
        timeout: .seconds(30), begins: .seconds(20))
      let writer = Caller(sharesAddress: true, begins: .seconds(21))
      let writes = try [first, crowd, writer].run(in: scenario, for: .seconds(40))[2]
      // A lost message can delay a write by some seconds.
      #expect(writes.map(\.time).max() ?? .hours(1) <= .seconds(15))
      #expect(writes.compactMap(\.failure) == [])
    }
  }
}

extension Scenario {
  /// A store with claims and the default parameters, on machines that differ in speed.
  static func withClaims(_ draw: inout Draw) -> Scenario {
    var scenario = Scenario()
    scenario.seed = 1 + draw.choice(upTo: 999_999)
    scenario.solver = .simulated
    // Leave room for statements that are dated back.
    scenario.origin.time = .hours(1)
    scenario.cores = draw.pick([2, 2, 4]) ?? 2
    scenario.solverSlowness = (0..<7).map { _ in draw.integer(in: 1...3) }
    scenario.quality.latency = .uniform(low: 1_000, high: draw.pick([5_000, 150_000]) ?? 5_000)
    return scenario
  }
}
