import Foundation
import Witan
import WitanNode
import WitanText

/// The load of parties that distrust each other: the bank's transfers, each signed by its own client,
/// at a steady rate. Each node is a process of this program.
enum Consortium {
  private typealias Fixture = ApplicationBenchmarks
  private typealias Client = ApplicationClient<Bank>

  /// With this option, a folder, a seat and the first port, the program runs one node.
  static let option = "--bank-node"
  private static let clientCount = 1_024

  private static func clientKeys() throws -> [Ed25519.SecretKey] {
    try (100..<100 + clientCount).map(Fixture.key)
  }

  /// The same in each process. The clients have the first of the million accounts.
  private static func network(in folder: String) throws -> (bank: Deployment, genesis: Genesis) {
    let others = Fixture.million.dropFirst(clientCount).map(Fixture.account)
    let bank = try Fixture.bank(with: clientKeys().map(\.publicKey) + others)
    let members = try (0..<4).map {
      Member(id: ReplicaID(UInt32($0)), key: try Fixture.key($0).publicKey)
    }
    let genesis = try Genesis(
      name: String(folder.suffix(36)), members: members, applicationName: bank.settings.name,
      applicationRoot: bank.root)
    return (bank, genesis)
  }

  private static func peers(from port: UInt16) -> [ReplicaID: Address] {
    Dictionary(
      uniqueKeysWithValues: (0..<4).map {
        (ReplicaID(UInt32($0)), Address(host: "127.0.0.1", port: port + $0))
      })
  }

  static func runNode(in folder: String, seat: Int, firstPort: UInt16) throws {
    // As in `witan node run`.
    FreedMemory.keep()
    let (bank, genesis) = try network(in: folder)
    try DataFolder.create("\(folder)/\(seat)")
    let configuration = try NodeConfiguration(
      genesis: genesis, key: Fixture.key(seat), folder: "\(folder)/\(seat)",
      listeningAt: Address(host: "127.0.0.1", port: firstPort + UInt16(seat)),
      peers: peers(from: firstPort))
    let node = try Node<NoApplication>(from: bank, configuration)
    try Benchmarks.wait { try await node.run() }
  }

  static func table() throws -> Section {
    try inNewFolder { folder in
      let port = UInt16.random(in: 20_000...30_000)
      let nodes = try (0..<4).map {
        try ChildProcess([option, folder.path, "\($0)", "\(port)"], log: "/dev/stderr")
      }
      defer { for node in nodes { node.stop() } }
      let clients = try clients(of: network(in: folder.path).genesis, at: peers(from: port))
      // Each client begins with a probe, and the first state is in memory until it is saved.
      _ = try run(StoreLoad(callers: clientCount, writes: clientCount), on: clients)
      let before = nodes.map(\.processorTime)
      let full = try run(StoreLoad(callers: clientCount, seconds: 20), on: clients)
      let time = zip(nodes.map(\.processorTime), before).map(-).reduce(0, +)
      let capacity = full.steadyRate

      let firstView = try view(of: clients[0])
      let load = StoreLoad(callers: clientCount, rate: capacity / 2).forOneCycle
      let tally = try run(load, on: clients)
      let changes = try view(of: clients[0]) - firstView

      var section = Section("Transfers in a consortium")
      section.add(
        """
        Four nodes run the tutorial's bank with a million accounts. Each of 1,024 clients has its own key, and signs one transfer at a time to a
        random account. A transfer reads and writes both balances, and emits an event. After the capacity is measured, \(Double(StoreLoad.cycle).asCount) transfers
        arrive at half of that rate, which takes the state through one whole cycle of merges. A latency counts from the time at which its
        transfer was due. The nodes and all clients share the machine's cores and one disk. Blocks shrink until the cores are full, so the
        latencies mostly show processes that wait for a core.
        """)
      let rows = [
        ["capacity, in transfers a second", capacity.asCount],
        [
          "each node's processor time for a transfer, at capacity",
          (time / 4 / Double(full.latencies.count)).asTime,
        ],
        ["the steady rate", (capacity / 2).asCount],
        ["median latency", tally.latency(0.5).asTime],
        ["99th percentile", tally.latency(0.99).asTime],
        ["99.9th percentile", tally.latency(0.999).asTime],
        ["the slowest transfer", tally.latency(1).asTime],
        ["changes of leader meanwhile", Human.count(Int(changes))],
      ]
      section.add(table: rows, "figure", "measured")
      return section
    }
  }

  @inline(never)
  private static func clients(of genesis: Genesis, at peers: [ReplicaID: Address]) throws
    -> [Client]
  {
    var clients: [Client] = []
    for key in try clientKeys() {
      clients.append(
        try clients.count.isMultiple(of: Client.sharingLimit)
          ? Client(genesis: genesis, peers: peers, key: key)
          : Client(key: key, sharing: clients[clients.count - 1]))
    }
    return clients
  }

  /// Returns when the nodes have saved all transfers.
  private static func run(_ load: StoreLoad, on clients: [Client]) throws -> StoreLoad.Tally {
    let tally = ConditionLock(StoreLoad.Tally())
    try Benchmarks.wait {
      try await load.run(from: StoreLoad.now, into: tally) { caller, draw in
        let payee = Fixture.account(draw.integer(in: clientCount...StoreLoad.million - 1))
        try await clients[caller].submit(.transfer(to: payee, amount: 1))
      }
      try await Fixture.awaitSaved(clients[0])
    }
    return tally.enter(\.self)
  }

  private static func view(of client: Client) throws -> UInt64 {
    try Benchmarks.wait {
      await client.statuses(within: .seconds(5)).values.compactMap { $0["view"]?.unsigned }.max()
        ?? 0
    }
  }
}
