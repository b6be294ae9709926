import Foundation
import Witan
import WitanNode

/// Benchmarks of the example bank. Its four nodes have TLS connections and synced disks, and run in this
/// process.
enum ApplicationBenchmarks {
  static let all: [Benchmark] = [
    Benchmark(
      "bank.proof",
      "the longest of 20 waits from a write to its certified read, in an idle network"
    ) {
      try withBank { client, _ in
        try await longest { index in
          let block = try await client.submit(.mint(to: account(0), amount: 1)).block
          let start = SystemClock.uptime
          _ = try await client.read(
            index.isMultiple(of: 2) ? Bank.supply : Bank.balances[account(0)], certifiedAfter: block
          )
          return SystemClock.uptime - start
        }
      }
    },
    Benchmark(
      "bank.alarm",
      "the longest of 20 waits from a deadline to its event at a client, in an idle network"
    ) {
      try withBank { client, _ in
        var feed = client.events(after: .start)
        _ = try await feed.next()
        return try await longest { _ in
          let deadline = SystemClock.uptime + .seconds(1)
          try await client.submit(.escrow(to: account(0), amount: 1, for: .seconds(1)))
          _ = try await feed.next()
          return SystemClock.uptime - deadline
        }
      }
    },
    Benchmark(
      "bank.million",
      "a transfer to a random one of a million accounts, with 16 clients of 256 tasks",
      transfers),
  ]

  static let million = 0..<1_000_000

  static func account(_ number: Int) -> PublicKey {
    PublicKey(bytes: SHA256.hash(UInt64(number).encoded).bytes) ?? PublicKey()
  }

  static func key(_ number: Int) throws -> Ed25519.SecretKey {
    guard let key = Ed25519.SecretKey(seed: account(number).bytes) else {
      throw CancellationError()
    }
    return key
  }

  @Sendable private static func transfers() throws -> Double {
    try withBank(accounts: million) { admin, peers in
      let keys = try (10..<26).map(key)
      for key in keys { try await admin.submit(.mint(to: key.publicKey, amount: 1 << 30)) }
      let clients = try clients(of: admin.genesis, at: peers)
      return try await time(
        tasks: 16 * 256, seconds: 40, then: { try await awaitSaved(admin) }
      ) {
        try await clients[$0 % 16].submit(.transfer(to: account(.random(in: million)), amount: 1))
      }
    }
  }

  // Inlined, this crashes the optimiser of Swift 6.3.
  @inline(never)
  private static func clients(of genesis: Genesis, at peers: [ReplicaID: Address]) throws
    -> [ApplicationClient<Bank>]
  {
    try (10..<26).map { try ApplicationClient(genesis: genesis, peers: peers, key: key($0)) }
  }

  /// The seconds for each call, if all tasks call again and again.
  private static func time(
    tasks: Int, seconds: UInt64, then finish: () async throws -> Void = {},
    _ call: @escaping @Sendable (Int) async throws -> Void
  ) async throws -> Double {
    let start = SystemClock.uptime
    let count = try await withThrowingTaskGroup(of: Int.self) { group in
      for task in 0..<tasks {
        group.addTask {
          var count = 0
          while SystemClock.uptime < start + .seconds(seconds) {
            try await call(task)
            count += 1
          }
          return count
        }
      }
      return try await group.reduce(0, +)
    }
    try await finish()
    return Double((SystemClock.uptime - start).rawValue) / 1e6 / Double(count)
  }

  /// Replies don't wait for checkpoints, which are a large part of the work.
  static func awaitSaved(_ client: ApplicationClient<some Any>) async throws {
    while await client.statuses(within: .seconds(2)).values.count(where: {
      $0["stable"] == $0["executed"]
    }) < 4 {
      try await Task.sleep(for: .milliseconds(100))
    }
  }

  private static func longest(_ wait: (Int) async throws -> Micros) async throws -> Double {
    var longest: Micros = 0
    for index in 0..<20 { longest = max(longest, try await wait(index)) }
    return Double(longest.rawValue) / 1e6
  }

  /// A bank in which each of these keys has money.
  static func bank(with accounts: [PublicKey]) throws -> Deployment {
    let rules = try Bank(administrator: key(9).publicKey)
    var bank = try Deployment(rules)
    try rules.transact(on: &bank.state) { tx in
      for account in accounts { try tx.set(Bank.balances[account], to: 1 << 20) }
      try tx.set(Bank.supply, to: UInt64(accounts.count) << 20)
    }
    try bank.state.commit()
    return bank
  }

  /// `body` gets the administrator, who has money.
  private static func withBank<Value: Sendable>(
    accounts: Range<Int> = 0..<0,
    _ body:
      @escaping @Sendable (ApplicationClient<Bank>, [ReplicaID: Address]) async throws -> Value
  ) throws -> Value {
    try withNodes(of: bank(with: accounts.map(account))) { genesis, peers in
      let client = try ApplicationClient<Bank>(genesis: genesis, peers: peers, key: key(9))
      try await client.submit(.mint(to: key(9).publicKey, amount: 1 << 40))
      return try await body(client, peers)
    }
  }

  private static func withNodes<Value: Sendable>(
    of application: Deployment,
    _ body: @escaping @Sendable (Genesis, [ReplicaID: Address]) async throws -> Value
  ) throws -> Value {
    // As in `witan node run`.
    FreedMemory.keep()
    let members = try (0..<4).map { Member(id: ReplicaID(UInt32($0)), key: try key($0).publicKey) }
    let genesis = try Genesis(
      name: "bench \(UUID())", members: members, applicationName: application.settings.name,
      applicationRoot: application.root)
    let addresses = (UInt16.random(in: 20_000...30_000)...).prefix(4).map {
      Address(host: "127.0.0.1", port: $0)
    }
    let peers = Dictionary(uniqueKeysWithValues: zip(members.map(\.id), addresses))
    let outcome = ConditionLock<Result<Value, any Error>?>(nil)
    return try inNewFolder { folder in
      let nodes = try (0..<4).map { index in
        let path = "\(folder.path)/\(index)"
        try DataFolder.create(path)
        return try Node<NoApplication>(
          from: application,
          .init(
            genesis: genesis, key: key(index), folder: path, listeningAt: addresses[index],
            peers: peers))
      }
      let runs = nodes.map { node in Task { try await node.run() } }
      Task {
        let result = await Task {
          // The first state is in memory until a checkpoint has saved it.
          let client = try ApplicationClient<NoApplication>(
            genesis: genesis, peers: peers, key: key(8))
          _ = try await client.perform(ClientCall(.commands([[0]])))
          try await awaitSaved(client)
          return try await body(genesis, peers)
        }.result
        for run in runs { run.cancel() }
        for run in runs { _ = await run.result }
        outcome.enter { $0 = result }
      }
      return try outcome.wait { $0 }.get()
    }
  }
}
