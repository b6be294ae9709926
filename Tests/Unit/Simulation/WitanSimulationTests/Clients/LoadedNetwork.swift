import WitanDraw
import WitanStore

@testable import Witan
@testable import WitanSimulation

/// Four members with the default parameters and the mixed application. Calls arrive at fixed rates,
/// whether or not earlier ones have ended.
struct LoadedNetwork {
  /// The calls of one kind that have ended in a period.
  struct Calls: CustomStringConvertible {
    var latencies: [Micros] = []
    var failures = 0

    var successes: Int { latencies.count }
    var median: Micros { (latencies.sorted() + [0])[successes / 2] }
    var description: String { "\(successes) of \(median), \(failures) failed" }
  }

  struct Period {
    var heavy = Calls()
    var light = Calls()
    var isOverloaded = false
  }

  var cluster: Cluster
  var timeout = Duration.seconds(5)
  var valueBytes = 8
  var lightValue: [UInt8] = [2]
  private(set) var suspicions = 0
  /// Counted only if the cluster watches messages.
  private(set) var queries = 0
  /// The size of all different requests that clients have sent.
  private(set) var payload = 0
  private var sent: Set<Digest> = []
  private let addresses: Int
  private let keys: Int
  private var writes = 0
  /// The beginning of each call, by its tag.
  private var beginnings: [Micros] = []

  /// The members execute `capacity` commands a second. The heavy load comes from some addresses
  /// with some keys each, and the light client is elsewhere, with a second key for its claims.
  init(
    capacity: UInt64, addresses: Int = 1, keys: Int = 1, seed: UInt64,
    adjust: (inout Cluster.Configuration) -> Void = { _ in }
  ) throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: seed)
    configuration.parameters = Parameters()
    configuration.conditions.quality.latency = .uniform(low: 1_000, high: 10_000)
    configuration.application = .mixed
    configuration.solverKind = .simulated
    configuration.delivery = .inbox
    configuration.costs = .measured
    configuration.executionTime = .uniform(low: 0, high: 200)
    configuration.commandTime = .seconds(1) / capacity
    configuration.queryTime = .uniform(low: 100, high: 10_000)
    configuration.solverTime = .uniform(low: 10_000, high: 50_000)
    configuration.clients = addresses * keys + 2
    configuration.gateways = Array(repeating: keys, count: addresses) + [min(2, keys)]
    adjust(&configuration)
    cluster = try Cluster(configuration)
    self.addresses = addresses
    self.keys = keys
  }

  var lightClient: Int { addresses * keys }

  /// What each member has counted of each sender.
  var traffic: [[SenderTraffic]] {
    cluster.machines.map { Array($0.host.engine.statistics.senders.values) }
  }

  /// Offers `rate` writes a second. Each second, the light client also writes, reads, and sends a
  /// command with a new claim.
  mutating func offer(_ rate: Int, seconds: Int, withLightClient: Bool = true) throws -> Period {
    let before = cluster.machines[0].host.engine.statistics
    let ticks = 300
    var period = Period()
    for tick in 0..<seconds * ticks {
      for _ in tick * rate / ticks..<(tick + 1) * rate / ticks {
        writes += 1
        let value = [UInt8](repeating: 1, count: valueBytes)
        try write(
          .put(key: [1], value: value), as: writes % addresses * keys + writes / addresses % keys)
      }
      if withLightClient, tick.isMultiple(of: ticks / 3) { try callLightly(tick * 3 / ticks % 3) }
      cluster.run(for: .seconds(1) / UInt64(ticks))
      for observation in cluster.takeObservations() { record(observation, in: &period) }
    }
    let after = cluster.machines[0].host.engine.statistics
    period.isOverloaded = after.overload(since: before, over: .seconds(UInt64(seconds))) != nil
    return period
  }

  /// Begins writes all at once, with the keys of the first address in turn.
  mutating func beginBatch(of count: Int) throws {
    for index in 0..<count { try write(.put(key: [1], value: [1]), as: index % keys) }
  }

  private mutating func callLightly(_ kind: Int) throws {
    switch kind {
    case 0: try write(.put(key: [2], value: lightValue), as: lightClient)
    case 1: begin(.read(KeyValueStore.values[[2]]), as: lightClient)
    default:
      try write(Flood.commandWithClaim(1 << 40 + UInt64(beginnings.count)), as: lightClient + 1)
    }
  }

  private mutating func write(_ command: KeyValueStore.Command, as client: Int) throws {
    begin(try .submit([command]), as: client)
  }

  private mutating func begin(_ call: ClientCall, as client: Int) {
    cluster.ask(client, .call(call, tag: UInt64(beginnings.count), timeout: timeout))
    beginnings.append(cluster.now)
  }

  private mutating func record(_ observation: Observation, in period: inout Period) {
    switch observation.event {
    case .report(.suspected): suspicions += 1
    case .queried: queries += 1
    case .asked(let request) where sent.insert(request.digest).inserted:
      payload += request.footprint
    case .finished(let call):
      let calls = call.client >= lightClient ? \Period.light : \.heavy
      guard case .success = call.result else { return period[keyPath: calls].failures += 1 }
      period[keyPath: calls].latencies.append(call.time - beginnings[Int(call.tag)])
    default: break
    }
  }
}
