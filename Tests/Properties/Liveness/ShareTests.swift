import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTestSupport
import WitanTesting

/// The promise of `Documentation/Reference/Admission.md`, "Equal shares".
extension LivenessTests {
  @Test(.cases(isSweeping ? 4 : 2))
  func `a gateway gets half of its equal share beside clients with slow calls`() {
    property { draw in
      var scenario = Scenario()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.quality.latency = .uniform(low: 1_000, high: draw.pick([5_000, 150_000]) ?? 5_000)
      // A write takes 4 ms, so the gateway's 64 calls take longer than one of any other client.
      scenario.unitTimes = [.milliseconds(2)]
      let slow = Caller(
        commands: draw.pick([50, 50, 15, 60]) ?? 50, addresses: draw.pick([1, 4]) ?? 1)
      let others = [Caller](repeating: slow, count: draw.pick([8, 4, 1, 12, 30, 100]) ?? 8)
      try requireShare(of: Caller(keys: 64), beside: others, in: scenario, for: .seconds(20), &draw)
    }
  }

  @Test(.cases(isSweeping ? 3 : 1))
  func `a gateway gets half of its equal share beside gateways with slow calls`() {
    property { draw in
      var scenario = Scenario()
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      scenario.quality.latency = .uniform(low: 40_000, high: 150_000)
      scenario.unitTimes = [.milliseconds(2)]
      var slow = Caller(commands: draw.pick([50, 15]) ?? 50, keys: draw.pick([100, 20]) ?? 100)
      // Until it has executed its first request, a leader has no estimate to limit its blocks by.
      slow.begins = .seconds(2)
      let others = [Caller](repeating: slow, count: draw.pick([1, 2, 5]) ?? 1)
      try requireShare(
        of: Caller(keys: 200), beside: others, in: scenario, for: .seconds(30), &draw)
    }
  }

  @Test(.cases(isSweeping ? 6 : 2))
  func `a prover gets half of its equal share beside endless claims`() {
    property { draw in
      var scenario = Scenario.withClaims(&draw)
      scenario.solverSlowness = []
      let time = Micros.milliseconds(draw.pick([900, 300, 50]) ?? 50)
      let prover = Caller(claimTime: time, commands: 100)
      var stranger = Caller.endless
      // A stranger keeps its address and doesn't wait, or changes it after each call.
      stranger.addresses = draw.pick([1, 16]) ?? 1
      stranger.timeout = stranger.addresses == 1 ? .seconds(10) : .minutes(60)
      let others = [Caller](repeating: stranger, count: draw.pick([2, 4, 8]) ?? 2)
      let span = time * UInt64(prover.commands)
      try requireShare(of: prover, beside: others, in: scenario, for: span, &draw)
    }
  }

  /// An equal share is the rate that the sender has alone, divided by the number of senders.
  private func requireShare(
    of sender: Caller, beside others: [Caller], in scenario: Scenario, for span: Micros,
    _ draw: inout Draw
  ) throws {
    draw.record("\(scenario)\n\(sender), beside \(others.count) of \(others[0])")
    var sender = sender
    sender.timeout = .minutes(60)
    let step = Micros.milliseconds(sender.claimTime == nil ? 10 : 100)
    func rate(beside others: [Caller], for span: Micros) throws -> Double {
      let calls = try ([sender] + others).run(in: scenario, for: span, step: step)[0]
      #expect(calls.compactMap(\.failure) == [])
      let end = calls.map { $0.began + $0.time }.max() ?? span
      return Double(calls.count) * 1e6 / Double(end.rawValue)
    }
    let equalShare = try rate(beside: [], for: span / 4) / Double(1 + others.count)
    #expect(try rate(beside: others, for: span) >= equalShare / 2)
  }
}
