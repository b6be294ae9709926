import Foundation
import Testing
import Witan
import WitanEvents
import WitanLedger
import WitanNode
import WitanStore
import WitanTestSupport
import WitanText

@testable import WitanLedgerNode
@testable import WitanService

struct NodeServiceTests {
  private let keys: [Ed25519.SecretKey]

  init() throws { keys = try (0..<4).map { _ in try #require(Ed25519.SecretKey.random()) } }

  private var members: [Member] {
    keys.enumerated().map { Member(id: ReplicaID(UInt32($0)), key: $1.publicKey) }
  }

  @Test(.patience(seconds: 100))
  func `a transaction over HTTP is executed, and each result matches its description`() async throws
  {
    var start = LedgerGenesis()
    start.balances = [(keys[1].publicKey, .tokens(100))]
    let ledger = try Ledger(start)
    let genesis = try Genesis(
      name: "one", members: [members[0]], applicationName: Ledger.Rules.settings.name,
      applicationRoot: ledger.root)
    let folder = "/tmp/witan-\(keys[0].publicKey.hex)"
    try DataFolder.create(folder)
    defer { for name in ["/journal", "/lock", ""] { remove(folder + name) } }
    let anywhere = Address(host: "127.0.0.1", port: 0)
    var http = ServiceConfiguration(address: anywhere)
    http.token = "0123456789abcdef"
    let service = try NodeService(
      Ledger.Rules(start),
      NodeConfiguration(
        genesis: genesis, key: keys[0], folder: folder, listeningAt: anywhere, peers: [:]), http,
      hooks: .ledger)
    let running = Task { try await service.run() }
    while service.address == nil || service.health.obstacle != nil {
      try await Task.sleep(for: .milliseconds(10))
    }

    var client = try RPCClient(url: "http://\(try #require(service.address))")
    client.token = http.token
    #expect(
      try client.call("node_getStatus")["requestLifetime"]?.unsigned
        == genesis.parameters.requestLifetime)
    let transfer = LedgerOperation.transfer(to: keys[2].publicKey, amount: .tokens(5), nonce: 0)
    func transaction(by key: Int, on chain: Digest) -> JSON {
      .hex(
        Request(
          number: 1, expiry: 100, operations: [transfer.encoded], signer: Signer(keys[key]),
          chain: chain
        ).encoded)
    }
    #expect(throws: RPCError.self) {
      try client.call("node_sendTransaction", [transaction(by: 1, on: .zero)])
    }
    let approval = Request(
      number: 1, expiry: 100, operations: [NetworkChange.cancel.operation], signer: Signer(keys[0]),
      chain: genesis.digest)
    #expect(throws: RPCError.self) {
      try client.call("node_sendTransaction", [.hex(approval.encoded)])
    }
    var digest: JSON = nil
    // The first key has no account.
    for (key, status) in [(3, JSON.string("refused")), (1, "executed")] {
      digest = try client.call("node_sendTransaction", [transaction(by: key, on: genesis.digest)])
      while try client.call("node_getTransaction", [digest])["status"] != status {
        try await Task.sleep(for: .milliseconds(10))
      }
    }
    let receiver = JSON.hex(keys[2].publicKey.bytes)
    #expect(try client.call("ledger_getAccount", [receiver])["balance"] == "5")
    let arguments: [String: JSON] = [
      "node_sendTransaction": transaction(by: 1, on: genesis.digest), "node_getTransaction": digest,
      "node_query": "06", "ledger_getValue": "06",
      "ledger_getAccount": receiver, "ledger_getClaim": digest,
    ]
    for method in service.methods {
      let result = try client.call(method.name, arguments[method.name].map { [$0] } ?? [])
      #expect(method.result.accepts(result), "\(method.name): \(result.text)")
      #expect((result == nil) == (method.name == "ledger_getClaim"))
    }
    #expect(service.metrics.contains(/\nwitan_journal_writes_total [1-9]/))
    let positive = [
      "witan_sync_duration_seconds_count", "witan_execution_duration_seconds_count",
      "process_cpu_seconds_total", "process_resident_memory_bytes", "process_virtual_memory_bytes",
      "process_open_fds", "process_max_fds", "process_start_time_seconds",
    ]
    // The service looks at the replica about once a second.
    while service.metrics.contains("\nwitan_execution_duration_seconds_count 0\n") {
      try await Task.sleep(for: .milliseconds(50))
    }
    let lines = service.metrics.split(separator: "\n")
    for name in positive {
      let value = lines.first { $0.hasPrefix("\(name) ") }?.split(separator: " ").last
      #expect(value.flatMap { Double($0) } ?? 0 > 0, "\(name)")
    }
    var stranger = client
    stranger.token = nil
    let open = service.methods.map(\.name).filter { name in
      name.hasPrefix("node_")
        && (try? stranger.call(name, arguments[name].map { [$0] } ?? [])) != .none
    }
    #expect(
      open.sorted() == ["node_getAlerts", "node_getHealth", "node_getMetrics", "node_getStatus"])
    running.cancel()
    try await running.value
    #expect(throws: WitanError.self) { try client.call("node_getStatus") }
  }

  @Test func `low accuracy and a nearly full disk raise alerts`() throws {
    let genesis = try Genesis(name: "one", members: [members[0]])
    let status = try Node(
      KeyValueStore(),
      NodeConfiguration(
        genesis: Genesis(
          name: "one", members: [members[0]], applicationName: "store",
          applicationRoot: Deployment(KeyValueStore()).root),
        key: keys[0], folder: "",
        listeningAt: Address(host: "127.0.0.1", port: 0), peers: [:])
    ).status
    func firing(wrong: Int, free: UInt64) -> [String] {
      var validator = Validator(id: 0, key: keys[0].publicKey, owner: keys[0].publicKey)
      for index in 0..<100 { validator.accuracy.record(isCorrect: index >= wrong, window: 100) }
      var health = NodeHealth(genesis, status)
      health.update(
        at: 1, status, .init(members: genesis.members, evidence: []),
        disks: [
          .init(folder: "data", free: 50 << 30, total: 100 << 30),
          .init(folder: "history", free: free << 30, total: 100 << 30),
        ])
      let isInaccurate = ServiceHooks<Ledger.Rules>.inaccuracy(of: [validator]) != nil
      return (isInaccurate ? ["low_accuracy"] : [])
        + health.alerts.filter { $0.problem != nil && $0.name != "no_quorum" }.map(\.name)
    }
    #expect(firing(wrong: 5, free: 5) == [])
    #expect(firing(wrong: 6, free: 4) == ["low_accuracy", "low_disk_space"])
  }
}
