import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// The promises of `Documentation/Reference/Admission.md`, "Calls through a member".
extension LivenessTests {
  @Test(.cases(isSweeping ? 2 : 1))
  func `a hostile user doesn't lock out the others of its organisation`() {
    property { draw in
      var scenario = Scenario()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.quality.latency = .uniform(low: 1_000, high: draw.pick([150_000, 5_000]) ?? 5_000)
      // A request of the flood takes about a fifth of a second, and a thousand arrive in a second.
      scenario.unitTimes = [.milliseconds(2)]
      let member = draw.integer(in: 0...3) as Int
      scenario.through = [member]
      let flood = draw.pick([Flood.scatteredWrites, .forgeries]) ?? .scatteredWrites
      scenario.faults = [
        Fault(.flood(flood, through: member), from: .seconds(1), until: .seconds(25))
      ]
      draw.record("\(scenario)")
      var user = Caller(keys: 2)
      user.staysWithItsMember = true
      let calls = try [user, .writer].run(in: scenario, for: .seconds(25))
      #expect(calls.joined().compactMap(\.failure) == [])
      #expect(calls[0].allSatisfy { $0.time < .seconds(20) })
      #expect(calls[1].allSatisfy { $0.time < .seconds(5) })
    }
  }

  @Test(.cases(isSweeping ? 2 : 1), arguments: [false, true])
  func `the harm of a trickling leader ends soon after its turn`(pads: Bool) {
    property { draw in
      var scenario = Scenario.consortium()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.links = .streams
      scenario.gateways = []
      scenario.through = Array(draw.shuffled(1...5).prefix(3))
      var leader = AdversaryRole("trickling-leader", machines: [0])
      leader.custom = .init(leader.adversary, TricklingLeader(pads: pads))
      scenario.adversaries = [leader]
      draw.record("\(scenario)")
      var users = Caller(keys: 64)
      users.staysWithItsMember = true
      var isRefused = false
      let calls = try [users, users, users].run(in: scenario, for: .seconds(16), watching: .reports)
      {
        if case .report(.rejected(.refused(.busy), _, _)) = $0.event { isRefused = true }
      }.joined()
      // Only full blocks make an idle network look busy.
      #expect(isRefused == pads)
      let turn = Micros(Parameters().turn)
      #expect(calls.map(\.time).max() ?? 0 <= turn + .seconds(pads ? 7 : 3))
      #expect(calls.compactMap(\.failure) == [])
    }
  }

  @Test(.cases(3))
  func `transactions, receipts and claims don't hold up their key's plain commands`() {
    property { draw in
      var scenario = Scenario.consortium()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.links = .streams
      scenario.gateways = []
      scenario.through = [1]
      draw.record("\(scenario)")
      var transactions = Caller(commands: 3, keys: draw.integer(in: 1...12))
      var receipts = Caller(keys: 2)
      receipts.needsReceipt = true
      // More than a key has sessions for.
      var claims = Caller(
        claimTime: .milliseconds(draw.pick([10, 300]) ?? 10), keys: draw.pick([2, 20]) ?? 2)
      transactions.sharesKey = true
      receipts.sharesKey = true
      claims.sharesKey = true
      var writers = Caller.writer
      writers.staysWithItsMember = true
      let calls = try [writers, transactions, receipts, claims].run(in: scenario, for: .seconds(6))
      #expect(calls.joined().compactMap(\.failure) == [])
      let times = calls[0].map(\.time).sorted()
      #expect(times[times.count / 2] <= .milliseconds(1_400))
    }
  }

  @Test(.cases(4)) func `a client leaves a node that fails it, and doesn't return with each call`()
  {
    property { draw in
      var scenario = Scenario()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.through = [3]
      switch draw.integer(in: 0...2) as Int {
      case 0: scenario.adversaries = [AdversaryRole("withheld-answers", machines: [3])]
      case 1: scenario.faults = [Fault(.partition([[0, 1, 2], [3]]), from: .seconds(1))]
      default: scenario.faults = [Fault(.crash([3]), from: .seconds(1))]
      }
      draw.record("\(scenario)")
      let calls = try [Caller(keys: 4)].run(in: scenario, for: .seconds(6))[0]
      #expect(calls.allSatisfy { $0.failure == nil && $0.time < .seconds(5) })
      #expect(calls.count { $0.time > .seconds(1) } <= 4 && calls.count > 20)
    }
  }
}
