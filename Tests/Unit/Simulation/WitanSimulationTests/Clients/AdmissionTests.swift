import Testing
import WitanTestSupport

@testable import Witan
@testable import WitanSimulation

/// The promises of `Documentation/Reference/Admission.md`. Only calls that succeed in time count.
struct AdmissionTests {
  private static let seeds = (UInt64(1)...4).sweep(every: 4)

  /// The offered calls as a multiple of the capacity, and their addresses and keys.
  private static let overloads = [(10, 5, 64), (2, 5, 64), (2, 100, 1), (4, 8, 1)].sweep(every: 2)

  @Test(arguments: overloads, seeds)
  func `an overloaded network serves most of its capacity, says so, and recovers`(
    load: (times: Int, addresses: Int, keys: Int), seed: UInt64
  ) throws {
    var network = try LoadedNetwork(
      capacity: 20, addresses: load.addresses, keys: load.keys, seed: seed)
    #expect(try !network.offer(10, seconds: 2).isOverloaded)
    _ = try network.offer(20 * load.times, seconds: 8, withLightClient: false)
    let overload = try network.offer(20 * load.times, seconds: 10, withLightClient: false)
    #expect(overload.heavy.successes >= 160 && overload.isOverloaded, "\(overload)")
    // Calls of the next three seconds may still fail behind the backlog, at the end of their timeout.
    _ = try network.offer(5, seconds: 3 + 5, withLightClient: false)
    let later = try network.offer(5, seconds: 5)
    #expect(later.heavy.failures + later.light.failures == 0 && !later.isOverloaded, "\(later)")
    #expect(later.heavy.median < .milliseconds(200) && network.suspicions == 0)
  }

  @Test(arguments: [12, 40], seeds)
  func `a light client costs a heavy one little more than its own work`(rate: Int, seed: UInt64)
    throws
  {
    let periods = try [false, true].map { withLightClient in
      var network = try LoadedNetwork(capacity: 20, keys: 128, seed: seed)
      return try network.offer(rate, seconds: 10, withLightClient: withLightClient)
    }
    let ownWork = rate > 20 ? 20 : 0
    #expect(periods[1].heavy.successes + ownWork >= periods[0].heavy.successes * 9 / 10)
    #expect(periods[1].light.failures == 0 && periods[1].light.median < .milliseconds(500))
  }

  @Test(arguments: [(1, 20), (64, 5)], seeds)
  func `long timeouts and unequal sizes don't spoil an overload`(
    load: (keys: Int, timeout: Int), seed: UInt64
  ) throws {
    var network = try LoadedNetwork(capacity: 20, keys: load.keys, seed: seed)
    network.timeout = .seconds(load.timeout)
    network.lightValue = Array(repeating: 2, count: 50_000)
    _ = try network.offer(60, seconds: load.timeout + 5, withLightClient: false)
    let period = try network.offer(60, seconds: 10)
    #expect(period.heavy.successes + 20 >= 160 && period.isOverloaded, "\(period)")
    #expect(period.light.successes >= 24 && period.light.median < .seconds(1), "\(period)")
  }

  @Test(arguments: seeds)
  func `an overloaded member receives large requests about once`(seed: UInt64) throws {
    var network = try LoadedNetwork(capacity: 20, addresses: 5, keys: 64, seed: seed)
    network.valueBytes = 20_000
    #expect(try network.offer(40, seconds: 12).isOverloaded)
    for senders in network.traffic {
      #expect(senders.reduce(0) { $0 + Int($1.bytes) } <= network.payload * 12 / 10)
    }
  }

  @Test(arguments: isSweeping ? Flood.allCases : [.scatteredWrites, .newClaims, .rows])
  func `a light client and the administrators are served beside a flood`(flood: Flood) throws {
    var network = try LoadedNetwork(capacity: 2_000, seed: 1)
    network.cluster.plan([Fault(.flood(flood), from: .seconds(1), until: .seconds(60))])
    let seconds = isSweeping ? 10 : 4
    let light = try network.offer(0, seconds: seconds).light
    #expect(light.successes >= 3 * seconds - 1 && light.median < .milliseconds(500), "\(light)")
    network.cluster.approve(.restrict(true))
    let rest = try network.offer(0, seconds: 1, withLightClient: false).light
    #expect(light.failures + rest.failures == 0)
    #expect(network.cluster.governance.isRestricted && network.suspicions == 0)
    for machine in network.cluster.machines {
      let senders = machine.host.engine.statistics.senders
      #expect(senders[.address(Stranger.address)]?.bytes ?? 0 > 0, "the flood has arrived")
      let blamed = senders.filter { $0.value.invalidBytes > 0 }
      #expect(blamed.keys.allSatisfy { $0 == .address(Stranger.address) })
    }
  }

  @Test func `new keys don't void an approval that is signed offline`() throws {
    var network = try LoadedNetwork(capacity: 2_000, keys: 100, seed: 1) {
      $0.parameters.sessionLimit = 16
    }
    let approval = Request(
      number: 1, expiry: SequenceNumber(network.cluster.parameters.requestLifetime),
      operations: [NetworkChange.restrict(true).operation],
      signer: network.cluster.administration.administrators[0],
      chain: network.cluster.genesis.digest)
    #expect(try network.offer(50, seconds: 2).heavy.successes > 64)
    network.cluster.fabric.send(approval)
    network.cluster.run(for: .seconds(1))
    #expect(network.cluster.governance.isRestricted)
  }

  @Test func `a batch of slow commands doesn't hold up a light client`() throws {
    var network = try LoadedNetwork(capacity: 500, seed: 1)
    network.timeout = .seconds(60)
    _ = try network.offer(1, seconds: 3)
    try network.beginBatch(of: 4_000)
    let period = try network.offer(0, seconds: 12)
    #expect(period.heavy.successes >= 4_000 && period.light.failures == 0, "\(period)")
    #expect(period.light.latencies.max() ?? 0 < .seconds(2), "\(period)")
  }

  @Test func `keys that only have to wait don't each ask about epochs`() throws {
    var network = try LoadedNetwork(capacity: 2_000, keys: 64, seed: 1)
    network.timeout = .seconds(60)
    network.cluster.watch.insert(.messages)
    network.cluster.plan([Fault(.pause(NodeSet(0..<4)), from: 0, until: .seconds(20))])
    try network.beginBatch(of: 64)
    let period = try network.offer(0, seconds: 25, withLightClient: false)
    #expect(
      period.heavy.successes == 64 && (1...16).contains(network.queries), "\(network.queries)")
  }
}
