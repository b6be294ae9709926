import Testing
import Witan
import WitanDraw
import WitanSimulation
import WitanTesting

/// The promises of `Documentation/Build/Claims.md`, "How a network judges claims".
extension LivenessTests {
  @Test(.cases(6)) func `writes and honest claims go on while faulty members attack with claims`() {
    property { draw in
      var scenario = Scenario.withClaims(&draw)
      scenario.replicas = draw.pick([4, 4, 5, 7]) ?? 4
      let count = draw.integer(in: 1...(scenario.replicas - 1) / 3)
      let faulty = NodeSet(draw.shuffled(Array(0..<scenario.replicas)).prefix(count))
      let (ambush, endless) = (Adversaries.claimAmbush, Adversaries.endlessClaims)
      let names = draw.pick([[ambush], [endless], [endless, ambush]]) ?? []
      // In the control, the faulty members withhold the same messages, and send no claims.
      var control = scenario
      control.adversaries = names.map {
        AdversaryRole(
          .omit($0 == ambush ? [.prepare, .commit, .proved] : [.prePrepare]), machines: faulty)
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

  @Test(.cases(4)) func `strangers with endless claims delay only slow claims, and stop none`() {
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
}

extension Scenario {
  /// A store with claims and the default parameters, on machines that differ in speed.
  fileprivate static func withClaims(_ draw: inout Draw) -> Scenario {
    var scenario = Scenario()
    scenario.seed = 1 + draw.choice(upTo: 999_999)
    scenario.judge = .simulated
    // Leave room for statements that are dated back.
    scenario.origin.time = .hours(1)
    scenario.cores = draw.pick([2, 2, 4]) ?? 2
    scenario.solverSlowness = (0..<7).map { _ in draw.integer(in: 1...3) }
    scenario.quality.latency = .uniform(low: 1_000, high: draw.pick([5_000, 150_000]) ?? 5_000)
    return scenario
  }
}

/// A client with its own address and one call at a time.
private struct Caller {
  struct Call {
    let time: Micros
    let failure: ClientFailure?
  }

  /// The time that the fastest solver needs for each of its claims. Nil if it has none.
  let claimTime: Micros?
  var timeout = Duration.minutes(10)

  static let writer = Caller(claimTime: nil)
  static let light = Caller(claimTime: .milliseconds(10))
  /// It doesn't wait for a result.
  static let endless = Caller(claimTime: .hours(1), timeout: .milliseconds(500))

  /// Its claims take nearly all the time that the slowest member allows.
  static func heavy(in scenario: Scenario) -> Caller {
    Caller(claimTime: .seconds(20) / UInt64(scenario.solverSlowness.max() ?? 1))
  }

  func command(_ number: UInt64) -> KeyValueStore.Command {
    claimTime.map { .solve(number, taking: $0) } ?? .put(key: [1], value: number.encoded)
  }
}

extension [Caller] {
  /// Returns the calls of each client. The honest ones begin calls for the time `span`, and the run
  /// goes on until those have ended. The attacks never end.
  fileprivate func run(in scenario: Scenario, for span: Micros) throws -> [[Caller.Call]] {
    var scenario = scenario
    scenario.clients = count
    var cluster = try Cluster(scenario.configuration)
    var calls = map { _ in [Caller.Call]() }
    var began = [Micros?](repeating: nil, count: count)
    var number: UInt64 = 0
    let honest = indices.filter { self[$0].claimTime != Caller.endless.claimTime }
    while cluster.now < span || honest.contains(where: { began[$0] != nil }) {
      for (client, caller) in enumerated()
      where began[client] == nil && (cluster.now < span || !honest.contains(client)) {
        number += 1
        let call = try ClientCall.submit([caller.command(number)])
        cluster.ask(client, .call(call, tag: number, timeout: caller.timeout))
        began[client] = cluster.now
      }
      cluster.run(for: .milliseconds(250))
      for observation in cluster.takeObservations() {
        guard case .finished(let call) = observation.event, let start = began[call.client].take()
        else { continue }
        var failure: ClientFailure?
        if case .failure(let reason) = call.result { failure = reason }
        calls[call.client].append(Caller.Call(time: call.time - start, failure: failure))
      }
    }
    return calls
  }
}
