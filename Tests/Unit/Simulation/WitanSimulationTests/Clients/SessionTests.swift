import Testing
import WitanDraw
import WitanStore
import WitanTesting

@testable import Witan
@testable import WitanSimulation

/// The promises of `Documentation/Build/Clients.md` for the concurrent calls of one key.
struct SessionTests {
  private static let span = Micros.seconds(6)

  /// The clients lose all links now and then, so that some requests reach only a few members.
  private func makeRun(_ draw: inout Draw) throws -> Run {
    var scenario = Scenario()
    scenario.seed = 1 + draw.choice(upTo: 999_999)
    scenario.clients = 2
    scenario.solver = .simulated
    scenario.quality = LinkQuality(latency: .uniform(low: 5_000, high: 60_000), loss: 0.05)
    scenario.faults = (0..<UInt64(6)).map {
      Fault(
        .cutClients([0, 1, 2, 3]), from: .milliseconds(1_000 * $0 + 700),
        until: .milliseconds(1_000 * $0 + 850))
    }
    if draw.chance(0.3) { scenario.faults.append(Fault(.restartClients, from: .seconds(3))) }
    // Only a client that calls through a node knows which commands have claims.
    if draw.chance(0.5) {
      scenario.gateways = [2]
      scenario.through = [1]
    }
    draw.record("\(scenario)")
    var configuration = scenario.configuration
    if draw.chance(0.5) {
      configuration.parameters.sessionLimit = 2
      configuration.parameters.window = 8
      configuration.parameters.checkpointInterval = 4
    }
    var load = Run.Load()
    load.calls = 0
    var run = try Run(configuration, blocks: 1 << 40, load: load)
    run.cluster.plan(scenario.faults)
    run.stopAsking()
    return run
  }

  /// `SettlementChecker` checks the recipe, and `StateChecker` that no command runs twice.
  @Test(.cases(6))
  func `a later result settles an unknown call, among timeouts, restarts and evictions`() {
    property { draw in
      var run = try makeRun(&draw)
      var choices = Draw(seed: draw.choice(upTo: 999_999))
      var tag: UInt64 = 0
      var highestSession = 0
      while run.cluster.now < Self.span + .seconds(3) {
        for _ in 0..<(choices.chance(0.1) ? 8 : 1)
        where run.cluster.now < Self.span && choices.chance(0.4) {
          tag += 1
          let command: KeyValueStore.Command =
            choices.chance(0.05)
            ? .solve(tag, taking: .milliseconds(400)) : .put(key: [1], value: tag.encoded)
          let call = try ClientCall.submit(
            choices.chance(0.4) ? [command, .put(key: [2], value: [])] : [command],
            withReceipt: choices.chance(0.1))
          let timeout = Duration.milliseconds(choices.chance(0.1) ? 250 : 5_000)
          run.cluster.ask(Int(tag % 2), .call(call, tag: tag, timeout: timeout))
        }
        if choices.chance(0.05) { run.cluster.ask(Int(tag % 2), .cancel(tag: tag)) }
        run.pass(
          until: run.cluster.now + .milliseconds(50),
          onObservations: { observations in
            for case .asked(let request) in observations.map(\.event) {
              highestSession = max(highestSession, request.session)
            }
          })
      }
      try expect(run.isSafe, "\(run.violations)")
      try expect(highestSession > 0)
    }
  }
}
