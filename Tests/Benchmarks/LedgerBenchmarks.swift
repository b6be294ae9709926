import WitanLedger
import WitanLedgerSimulation
import WitanNode
import WitanSimulation

/// Benchmarks of the ledger.
enum LedgerBenchmarks {
  /// The entries of a large state.
  private static let size = 1_000_000

  static let all: [Benchmark] = [
    Benchmark(
      "ledger.block", "executing a block of 1,000 transfers between 10,000 accounts", atMost: 0.01,
      block),
    Benchmark(
      "ledger.sync",
      "state transfer of 1,000,000 accounts from three replicas, one of them Byzantine",
      atMost: 60, sync),
  ]

  private static func key(_ index: Int) -> Digest {
    withUnsafeBytes(of: UInt64(index).littleEndian) { SHA256.hash($0) }
  }

  /// Accounts with a token each.
  private static func accounts(_ range: Range<Int>) -> [(key: PublicKey, amount: Amount)] {
    range.compactMap { index in PublicKey(bytes: key(index).bytes).map { ($0, .tokens(1)) } }
  }

  private static let block: @Sendable () throws -> Double = {
    let signers = (0..<1_000).map { SimulatedAuthority(seed: 1).signer(UInt64($0)) }
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.balances =
      signers.map { ($0.publicKey, .tokens(1_000)) } + accounts(1_000..<10_000)
    let ledger = try Ledger(ledgerGenesis)
    let requests = signers.enumerated().map { index, signer in
      let transfer = LedgerOperation.transfer(
        to: signers[(index + 1) % 1_000].publicKey, amount: 5, nonce: 0)
      return Request(
        number: 1, expiry: 10, operations: [transfer.encoded], signer: signer, chain: .zero)
    }
    let header = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, requests: requests
    ).header
    return try (0..<21).map { _ in
      var next = ledger
      var receipts: [LedgerReceipt] = []
      let seconds = try Stopwatch.thread.seconds {
        receipts = try next.execute(requests, in: header)
      }
      try require(receipts.allSatisfy { $0 == .done }, "a transfer was refused")
      return seconds
    }.median
  }

  /// The work of all replicas plus the virtual time, which is an upper bound.
  private static let sync: @Sendable () throws -> Double = {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.application = .ledger
    configuration.accounts = size
    configuration.clients = 1
    configuration.asleep = [3]
    configuration.adversaryRoles = [AdversaryRole("false-states", machines: [2])]
    configuration.conditions.quality.latency = .fixed(20_000)
    configuration.parameters.checkpointInterval = 2
    configuration.parameters.window = 4
    var cluster = try Cluster(configuration)
    // Enough blocks that replicas discard the first ones, and only a state transfer helps.
    for number in UInt64(0)..<12 {
      let transfer = LedgerOperation.transfer(to: cluster.key(of: 0), amount: 1, nonce: number)
      cluster.ask(0, .submit(tag: number, operations: [transfer.encoded]))
      try run(&cluster, until: 0, has: SequenceNumber(number + 1))
    }
    let start = cluster.now
    _ = cluster.takeObservations()
    let seconds = try Stopwatch.thread.seconds {
      try cluster.restart(3)
      try run(&cluster, until: 3, has: 12)
    }
    let hasDetected = cluster.takeObservations().contains {
      if case .report(.invalidChunk) = $0.event { true } else { false }
    }
    try require(
      hasDetected && cluster.ledgers[3].root == cluster.ledgers[0].root,
      "the states differ, or no replica sent a false chunk")
    return seconds + Double((cluster.now - start).rawValue) / 1e6
  }

  private static func run(
    _ cluster: inout Cluster, until machine: Int, has sequence: SequenceNumber
  ) throws {
    let limit = cluster.now + .seconds(600)
    while cluster.replica(at: machine).executed < sequence {
      try require(cluster.now < limit, "a replica doesn't catch up")
      cluster.run(for: .milliseconds(10))
    }
  }
}
