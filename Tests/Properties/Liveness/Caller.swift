import Witan
import WitanSimulation

/// A client with its own address and one call at a time.
struct Caller {
  struct Call {
    let began: Micros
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
  /// goes on until those have ended. Attacks never end.
  func run(
    in scenario: Scenario, for span: Micros, watching watch: Watch = [],
    observe: (Observation) -> Void = { _ in }
  )
    throws -> [[Caller.Call]]
  {
    var scenario = scenario
    scenario.clients = count
    var configuration = scenario.configuration
    configuration.watch.formUnion(watch)
    var cluster = try Cluster(configuration)
    cluster.plan(scenario.faults)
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
        observe(observation)
        guard case .finished(let call) = observation.event, let start = began[call.client].take()
        else { continue }
        var failure: ClientFailure?
        if case .failure(let reason) = call.result { failure = reason }
        calls[call.client].append(
          Caller.Call(began: start, time: call.time - start, failure: failure))
      }
    }
    return calls
  }
}
