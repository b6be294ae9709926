import Glibc
import Testing
import Witan
import WitanEvents
import WitanLedger
import WitanNode
import WitanText

@testable import WitanLedgerNode
@testable import WitanService

struct NodeServiceTests {
  private let keys: [Ed25519.SecretKey]

  init() throws { keys = try (0..<4).map { _ in try #require(Ed25519.SecretKey.random()) } }

  private var members: [Member] {
    keys.enumerated().map { Member(id: ReplicaID(UInt32($0)), key: $1.publicKey) }
  }

  @Test(.timeLimit(.minutes(2)))
  func `a transaction over HTTP is executed, and each result matches its description`() async throws
  {
    var start = LedgerGenesis()
    start.balances = [(keys[1].publicKey, .tokens(100))]
    let ledger = try Ledger(start)
    let genesis = try Genesis(name: "one", members: [members[0]], applicationRoot: ledger.root)
    let folder = "/tmp/witan-\(keys[0].publicKey.hex)"
    try DataFolder.create(folder)
    defer { for name in ["/journal", "/lock", ""] { remove(folder + name) } }
    let anywhere = Address(host: "127.0.0.1", port: 0)
    var http = ServiceConfiguration(address: anywhere)
    http.token = "0123456789abcdef"
    let service = try NodeService(
      ledger,
      NodeConfiguration(
        genesis: genesis, key: keys[0], folder: folder, listeningAt: anywhere, peers: [:]), http,
      hooks: .ledger)
    let running = Task { try await service.run() }
    while service.address == nil || service.health.obstacle != nil {
      try await Task.sleep(for: .milliseconds(10))
    }

    var client = try RPCClient(url: "http://\(try #require(service.address))")
    client.token = http.token
    let transfer = LedgerOperation.transfer(to: keys[2].publicKey, amount: .tokens(5), nonce: 0)
    func transaction(by key: Int, on chain: Digest) -> JSON {
      .hex(
        Request(
          number: 1, expiry: 100, operations: [transfer.encoded], signer: Signer(keys[key]),
          chain: chain
        ).encoded)
    }
    #expect(throws: RPCFailure.self) {
      try client.call("node_sendTransaction", [transaction(by: 1, on: .zero)])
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
    running.cancel()
    try await running.value
    #expect(throws: Diagnostic.self) { try client.call("node_getStatus") }
  }

  /// The members that r0 lists after three blocks, each certified by r0, r1 and r2.
  private func inactivity(
    connected: Set<ReplicaID> = [], proposers: [ReplicaID] = [1, 1, 1],
    _ change: (inout NodeRecorder.Batch) -> Void = { _ in }
  ) throws -> [Inactivity.Entry] {
    let genesis = try Genesis(name: "four", members: members)
    var (duties, batch, seats) = (MemberDuties(of: 0, in: genesis), NodeRecorder.Batch(), SeatSet())
    for id: ReplicaID in [0, 1, 2] { seats.insert(try #require(genesis.members.seat(of: id))) }
    for height: SequenceNumber in [1, 2, 3] {
      let block = Block(
        height: height, previous: .zero, proposer: proposers[Int(height.rawValue) - 1],
        timestamp: 0, epoch: 0, requests: [])
      let certificate = CommitCertificate(
        epoch: 0, view: 0, sequence: height, digest: block.digest,
        commits: SignatureSet(seats: seats, signatures: []))
      batch.events.append(Event(.proposalAccepted, at: 0, slot: Event.slot(height)))
      batch.blocks.append(
        ExecutedBlock(
          decision: Decision(certificate: certificate, block: block), members: genesis.members,
          requests: [],
          results: [], time: 0))
    }
    change(&batch)
    duties.add(batch)
    duties.advance(to: .seconds(10), connected: connected)
    return duties.watch.report().validators
  }

  @Test func `a member is listed for the blocks since its last vote`() throws {
    func vote(_ slot: UInt32) -> Event {
      Event(
        .messageReceived, at: 0, slot: slot, subject: NodeID(3),
        detail: StatementKind.commit.rawValue)
    }
    let absent = try inactivity { $0.events.append(vote(1)) }
    #expect(absent.map(\.address) == ["0x" + keys[3].publicKey.hex])
    #expect(absent.first?.why.map(\.slot) == [2, 3])
    // A slow member is in no certificate.
    #expect(try inactivity { $0.events += [1, 2, 3].map(vote) }.isEmpty)
    // A node that only caught up has heard no votes.
    #expect(try inactivity { $0.events = [] }.isEmpty)
    #expect(try inactivity { $0.silences = [(3, 1)] }.first?.missedProposalsStreak == 1)
  }

  @Test func `one leader can't get a connected member listed by withholding its proposals`() throws
  {
    #expect(try inactivity(connected: [3]).isEmpty)
    #expect(try inactivity(connected: [3], proposers: [1, 2, 2]).first?.why.map(\.slot) == [2, 3])
  }

  @Test func `low accuracy and a nearly full disk raise alerts`() throws {
    let genesis = try Genesis(name: "one", members: [members[0]])
    let status = try Node(
      ByteStore(),
      NodeConfiguration(
        genesis: Genesis(name: "one", members: [members[0]], applicationRoot: ByteStore().root),
        key: keys[0], folder: "",
        listeningAt: Address(host: "127.0.0.1", port: 0), peers: [:])
    ).status
    func firing(wrong: Int, free: UInt64) -> [String] {
      var validator = Validator(id: 0, key: keys[0].publicKey, owner: keys[0].publicKey)
      for index in 0..<100 { validator.accuracy.record(isCorrect: index >= wrong, window: 100) }
      var health = NodeHealth(genesis, status)
      health.update(
        at: 1, status, .init(members: genesis.members, evidence: []), disk: (free << 30, 100 << 30))
      let isInaccurate = ServiceHooks<Ledger>.inaccuracy(of: [validator]) != nil
      return (isInaccurate ? ["low_accuracy"] : [])
        + health.alerts.filter { $0.problem != nil && $0.name != "no_quorum" }.map(\.name)
    }
    #expect(firing(wrong: 5, free: 5) == [])
    #expect(firing(wrong: 6, free: 4) == ["low_accuracy", "low_disk_space"])
  }
}
