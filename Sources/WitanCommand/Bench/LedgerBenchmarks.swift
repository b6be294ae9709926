import Witan
import WitanCrypto
import WitanLedger
import WitanLedgerSimulation
import WitanNode
import WitanSimulation

/// Benchmarks of the ledger and its Merkle tree.
enum LedgerBenchmarks {
  /// The entries of a large tree.
  private static let size = 1_000_000

  static let all: [Benchmark] = [
    .pairs(
      "ledger.update", "updating 1,000 of 1,000,000 keys", against: "hashing the new nodes",
      goal: .ratio(atMost: 2), rounds: { $0 / 4 }, prepare: update),
    .once(
      "ledger.leaf.memory", "memory per entry with 1,000,000 entries and values of 20 bytes",
      in: .bytes, goal: .value(atMost: 220), read: memory),
    .time(
      "ledger.proof", "making, encoding, decoding and verifying a proof in 1,000,000 keys",
      against: node, goal: .ratio(atMost: 60), prepare: proof),
    .once(
      "ledger.block", "executing a block of 1,000 transfers between 10,000 accounts", in: .seconds,
      goal: .value(atMost: 0.010), read: block),
    .once(
      "ledger.sync",
      "state transfer of 1,000,000 accounts from three replicas, one of them Byzantine",
      in: .seconds, goal: .value(atMost: 60), read: sync),
    .once(
      "ledger.keep", "writing a state of 1,000,000 entries to disk", in: .seconds,
      goal: .value(atMost: 60), read: { try SavedLedger().savingSeconds }),
    .once(
      "ledger.open", "opening it and reading an account", in: .seconds, goal: .value(atMost: 0.05),
      read: { try SavedLedger().open() }),
  ]

  /// The hash of one inner node.
  private static let node = Workload.sha256(of: 82)

  private static func key(_ index: Int) -> Digest {
    withUnsafeBytes(of: UInt64(index).littleEndian) { SHA256.hash($0) }
  }

  private static func value(_ index: Int) -> [UInt8] {
    withUnsafeBytes(of: UInt64(index).littleEndian) { Array($0) } + [UInt8](repeating: 7, count: 12)
  }

  private static func largeTree() throws -> MerkleTree {
    var tree = MerkleTree()
    for start in stride(from: 0, to: size, by: 10_000) {
      try tree.apply((start..<start + 10_000).map { .put(key($0), value($0)) })
    }
    return tree
  }

  private static let memory: @Sendable () throws -> Double = {
    var tree = MerkleTree()
    let growth = try MemoryGauge.measure {
      tree = try largeTree()
      MemoryGauge.resetPeak()
    }.growth
    consume(tree)
    return Double(growth) / Double(size)
  }

  private static let update: @Sendable () throws -> (Int) throws -> (Double, Double) = {
    let tree = try largeTree()
    let hash = try node.prepare()
    return { round in
      let changes = (0..<1_000).map { index in
        MerkleTree.Change.put(
          key((index &* 7_919 &+ round &* 104_729) % size), value(size + round + index))
      }
      var next = tree
      let seconds = try Clock.thread.seconds { try next.apply(changes) }
      let newNodes = next.newNodes(since: tree)
      return (seconds * 1e9, try Clock.thread.seconds { try hash(newNodes) } * 1e9)
    }
  }

  private static let proof: @Sendable () throws -> (Int) throws -> Void = {
    let tree = try largeTree()
    let root = tree.root
    var next = 0
    return { operations in
      for _ in 0..<operations {
        next = (next &+ 7_919) % size
        let key = key(next)
        let bytes = try tree.proof(of: [key]).encoded
        consume(try TreeProof(decoding: bytes).value(of: key, under: root))
      }
    }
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
      let seconds = try Clock.thread.seconds { receipts = try next.execute(requests, in: header) }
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
    configuration.adversaryRoles = [AdversaryRole("state-lies", machines: [2])]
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
    let seconds = try Clock.thread.seconds {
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

  /// A ledger with a million accounts in a temporary file.
  private struct SavedLedger {
    private let file = TemporaryFile("sqlite")
    private let root: Digest
    private let account: PublicKey
    let savingSeconds: Double

    init() throws {
      var ledgerGenesis = LedgerGenesis()
      ledgerGenesis.balances = accounts(0..<size)
      account = ledgerGenesis.balances[777].key
      let ledger = try Ledger(ledgerGenesis)
      root = ledger.root
      var store = TreeStore(try SQLiteBacking(path: file.path))
      savingSeconds = try Clock.wall.seconds { try store.keep(ledger.tree, at: 1) }
    }

    /// Returns seconds.
    func open() throws -> Double {
      try Clock.wall.seconds {
        let tree = try TreeStore(SQLiteBacking(path: file.path)).latest()?.tree
        let ledger = try tree.map { try Ledger(tree: $0) }
        let balance = try ledger?.account(of: account).balance
        try require(ledger?.root == root && balance == .tokens(1), "the file has another state")
      }
    }
  }
}
