import Testing
import Witan
import WitanSimulation
import WitanTestSupport

/// Undetected harmful leaders lead only in their turn.
struct LeadershipTests {
  /// The number of completed requests, with one pending request for each client.
  private static func throughput(
    _ adversary: String? = nil, clients: Int = 16, latency: Micros = .milliseconds(10),
    viewTimeout: Micros = .milliseconds(100), for span: Micros = .seconds(10)
  ) throws -> Int {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.clients = clients
    configuration.conditions.quality.latency = .fixed(latency.rawValue)
    configuration.parameters.viewTimeout = Duration(viewTimeout)
    configuration.parameters.minimumViewTimeout = min(
      Duration(viewTimeout), configuration.parameters.minimumViewTimeout)
    if let adversary { configuration.adversaryRoles = [AdversaryRole(adversary, machines: [1])] }
    var cluster = try Cluster(configuration)
    for client in 0..<clients { cluster.startClient(client, Load(.closedLoop(pause: .fixed(0)))) }
    cluster.run(for: span)
    return cluster.takeObservations().count {
      if case .finished(let finished) = $0.event, case .success = finished.result {
        true
      } else {
        false
      }
    }
  }

  @Test(.sweep, arguments: ["slow-leader", "censoring-leader"])
  func `one bad leader of four costs at most half of the throughput`(_ adversary: String) throws {
    let honest = try Self.throughput()
    let attacked = try Self.throughput(adversary)
    #expect(honest > 2_900)
    #expect(2 * attacked >= honest, "\(attacked) of \(honest)")
  }

  // Red if turns last equally long however slow the network is.
  @Test(.sweep, arguments: [Micros.seconds(2), .seconds(6)])
  func `on a slow network turns cost less than half of the throughput`(_ latency: Micros) throws {
    let span = latency * 400
    let normal = try Self.throughput(
      clients: 4, latency: latency, viewTimeout: .seconds(2), for: span)
    let control = try Self.throughput(
      clients: 4, latency: latency, viewTimeout: .seconds(100), for: span)
    #expect(2 * normal >= control, "\(normal) of \(control)")
  }

  /// The time for 320 blocks while the weights change as often as they can.
  private func timeWithShortEpochs(_ text: String) throws -> Micros {
    var scenario = try Scenario(parsing: "checkpoint 8\nwindow 16\nepoch 16\nblocks 320\n" + text)
    scenario.faults = (0..<200 as Range<UInt64>).map { step in
      let seats = (0..<4).map { Fault.Effect.Seat($0, weight: $0 == 1 ? 900 + step : 1_000) }
      return Fault(.reconfigure(seats), from: .milliseconds(500 * step))
    }
    var run = try Run(scenario, isChecked: false, keepsLog: false)
    run.run(until: .seconds(100))
    #expect(run.cluster.replica(at: 1).epoch >= 4, "there is an epoch for each member")
    return try #require(run.targetDecidedAt)
  }

  @Test(.sweep) func `short epochs don't let a slow leader take more than half of the time`()
    throws
  {
    let usual = try timeWithShortEpochs("")
    let attacked = try timeWithShortEpochs("adversary delay pre-prepare,new-view by 75% on 0")
    #expect(attacked > usual && attacked < usual * 2)
  }

  @Test func `short epochs leave time for blocks that take long to validate`() throws {
    let scenario = try Scenario(
      parsing:
        "checkpoint 1\nwindow 2\nepoch 1\nblocks 12\nvalidation-time fixed:1500ms\nlimit 120s")
    var run = try Run(scenario)
    #expect(run.complete(scenario).isComplete)
  }

  @Test(arguments: [400, 450, 500, 900, 1_100, 2_500])
  func `blocks are decided although they take longer than a turn`(milliseconds: Int) throws {
    let scenario = try Scenario(
      parsing: "view-timeout 200ms\nblocks 2\nvalidation-time fixed:\(milliseconds)ms\nlimit 200s")
    var run = try Run(scenario)
    #expect(run.complete(scenario).isComplete)
  }

  @Test(.sweep) func `light members that withhold answers cost a client little`() throws {
    let spans = try ["", "adversary omit answer on 1-5"].map { attack in
      let cluster = "replicas 7\nweights 20,1,1,1,1,1,20\ncheckpoint 4\nwindow 8\nblocks 200\n"
      var run = try Run(Scenario(parsing: cluster + attack), isChecked: false, keepsLog: false)
      run.run(until: .seconds(100))
      return try #require(run.targetDecidedAt)
    }
    #expect(spans[1] < spans[0] * 5 / 4)
  }
}
