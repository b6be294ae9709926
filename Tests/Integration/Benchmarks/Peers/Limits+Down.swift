import Harness
import Witan
import WitanSimulation
import WitanStore

extension Limits {
  /// Clients with their own keys, which call at a steady rate. Each member has a machine of its own.
  private struct SimulatedLoad {
    var members = 4
    /// The time that a message takes, give or take a tenth.
    var delay: Micros
    var down = 0
    var areKeysIdle = false

    /// The time between two calls. Simulating a block costs the square of the members.
    private var gap: Micros { .milliseconds(members > 7 ? 50 : 10) }
    /// The members fail at this time, and their silence has been noticed at the next.
    private static let (failure, noticed) = (Micros.seconds(3), Micros.seconds(15))

    /// Returns the calls that began after the silence was noticed, and the longest one before that.
    func run() throws -> (tally: StoreLoad.Tally, firstPause: Double) {
      var configuration = Cluster.Configuration(replicas: members, seed: 1)
      configuration.conditions.quality.latency = .uniform(
        low: delay.rawValue * 9 / 10, high: delay.rawValue * 11 / 10)
      (configuration.parameters, configuration.costs) = (Parameters(), .measured)
      (configuration.saveTime, configuration.watch) = (.fixed(10_000), [.clients])
      // Each member gets at least one turn. Idle keys need a client for each call, so they make fewer.
      let turns = areKeysIdle ? 1 : max(members, 8)
      let span = Micros(configuration.parameters.turn) * UInt64(turns)
      let gap = areKeysIdle ? gap * 5 : gap
      let count = (Self.noticed + span).rawValue / gap.rawValue
      configuration.clients = areKeysIdle ? Int(count) : 256
      var cluster = try Cluster(configuration)
      // The first leader is among them.
      cluster.plan([Fault(.crash(NodeSet(0..<down)), from: Self.failure)])
      for tag in 0..<count {
        cluster.run(until: gap * tag)
        let call = try ClientCall.submit([KeyValueStore.Command.put(key: [1], value: tag.encoded)])
        cluster.ask(Int(tag) % configuration.clients, .call(call, tag: tag))
      }
      cluster.run(for: .seconds(5))
      var (tally, firstPause, ended) = (StoreLoad.Tally(), 0.0, UInt64(0))
      for case .finished(let call) in cluster.takeObservations().map(\.event) {
        _ = try call.result.get()
        ended += 1
        let began = gap * call.tag
        let latency = Double((call.time - began).rawValue) / 1e6
        if began >= Self.noticed {
          tally.latencies.append(latency)
        } else {
          firstPause = max(firstPause, latency)
        }
      }
      try require(ended == count, "calls don't end")
      return (tally, firstPause)
    }
  }

  static func down() throws -> Section {
    var section = Section("While members are down")
    section.add(
      """
      The first leader fails, together with its successors. The calls that meet this wait for the timeouts of those members: that is the *first
      pause*. The other columns are measured once the silence has been noticed. Simulated members each have their own machine, and get 100
      writes a second from 256 keys, or 20 if there are 16 members. The four real nodes share one machine, and get 200.
      """)
    func row(_ name: String, _ up: StoreLoad.Tally, _ down: StoreLoad.Tally, pause: Double)
      -> [String]
    {
      [name]
        + [up.latency(0.5), down.latency(0.5), up.latency(0.999), down.latency(0.999), pause].map(
          \.asTime)
    }
    var rows: [[String]] = []
    for (members, milliseconds) in [(4, 1), (7, 1), (4, 50), (7, 50), (16, 50)] as [(Int, UInt64)] {
      var load = SimulatedLoad(members: members, delay: .milliseconds(milliseconds))
      let up = try load.run().tally
      load.down = (members - 1) / 3
      let (down, pause) = try load.run()
      let name = "\(load.down) of \(members), simulated, \(milliseconds) ms apart"
      section.check(
        name, down.latency(0.999) / up.latency(0.999), isIn: 0...(members > 7 ? 2 : 1.5))
      rows.append(row(name, up, down, pause: pause))
    }

    let network = try ProcessCluster.connected()
    var load = StoreLoad(callers: 64, hasOwnKeys: true, rate: 200, keys: 8_192, seconds: 40)
    let up = try network.run(load)
    let leader = try Int(network.status(of: 0)?["leader"]?.unsigned ?? 0)
    load.seconds = 7
    let pause = try network.run(load) { network.kill(leader) }.latency(1)
    load.seconds = 40
    let down = try network.run(load)
    section.check("real nodes", down.latency(0.999) / up.latency(0.999), isIn: 0...1.5)
    rows.append(row("1 of 4, real nodes", up, down, pause: pause))
    section.add(
      table: rows, "members that are down", "median, all up", "median", "99.9th percentile, all up",
      "99.9th percentile", "first pause")

    section.add(
      "A key that is new, or whose connections have been idle for a minute, first asks for the latest block. These are the median latencies of seven simulated members:"
    )
    let distances: KeyValuePairs<String, Micros> = [
      "one region, 1 ms apart": .milliseconds(1), "continents, 75 ms apart": .milliseconds(75),
    ]
    let medians = try distances.map { name, delay in
      try [name]
        + [false, true].map {
          try SimulatedLoad(members: 7, delay: delay, areKeysIdle: $0).run().tally.latency(0.5)
            .asTime
        }
    }
    section.add(table: medians, "members and clients in", "busy keys", "idle keys")
    return section
  }
}
