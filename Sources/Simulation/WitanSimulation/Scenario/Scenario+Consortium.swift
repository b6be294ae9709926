import Witan

extension Scenario {
  /// The reference consortium: the kind of network for which Witan's promises are meant.
  ///
  /// Seven members with default parameters are 40 to 150 ms apart, and lose 1% of their messages.
  /// The member `down` never starts, which leaves room for one further fault. The users of three
  /// organisations call through their own members: they read, and send small commands and
  /// transactions, some with claims or receipts. Two outside clients make calls that cost a hundred
  /// times as much.
  public static func consortium(down: Int = 6, usersPerGateway: Int = 4) -> Scenario {
    var scenario = Scenario()
    scenario.replicas = 7
    scenario.quality = LinkQuality(latency: .uniform(low: 40_000, high: 150_000), loss: 0.01)
    scenario.faults = [Fault(.crash([down]), from: 0)]
    scenario.gateways = Array(repeating: usersPerGateway, count: 3)
    scenario.through = (1...3).map { (down + $0) % 7 }
    scenario.clients = 3 * usersPerGateway + 2
    scenario.operations = 100
    scenario.unitTimes = [Micros(150)]
    scenario.sync = .milliseconds(2)
    scenario.solver = .simulated
    // About one claim in a hundred takes as long as a node allows.
    scenario.solverTime = .lognormal(median: 50_000, sigma: 2.5)
    scenario.blocks = 60
    scenario.limit = .minutes(2)
    return scenario
  }
}
