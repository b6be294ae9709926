import Foundation
import Synchronization
import Testing
import WitanTestSupport
import WitanText

@testable import Witan
@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Stores its own constant, so that nodes with different constants compute different states.
private struct Diverging: ReplicatedApplication {
  static let last = Row<UInt8>("last", .public)
  static let settings = Settings(name: "diverging", tables: [last])
  var constant: UInt8 = 0

  func apply(_ command: Done, in tx: inout Transaction) throws -> Done {
    try tx.set(Self.last, to: constant)
    return Done()
  }
}

/// Signs the guestbook once, and counts the blocks and statements that it sees.
private struct Visitor: NodeAgent {
  let seen: ConditionLock<(statements: Int, blocks: Int)>
  var hasSigned = false

  func observe(_ activity: NodeActivity, on host: inout Witan.Host, at now: Timestamp) {
    if case .received = activity { seen.enter { $0.statements += 1 } }
    if case .executed = activity { seen.enter { $0.blocks += 1 } }
  }

  mutating func nextRequest(on host: Witan.Host, at now: Timestamp) -> [[UInt8]] {
    guard seen.enter(\.blocks) > 0, !exchange(&hasSigned, with: true) else { return [] }
    return [(try? CBOR.encode([7] as [UInt8])) ?? []]
  }
}

/// What operators and embedders meet in the life of a network of real nodes.
@Suite(.patience(seconds: 180)) struct NodeLifeTests {
  private func until(_ condition: () async throws -> Bool) async throws {
    while try await !condition() { try await Task.sleep(for: .milliseconds(20)) }
  }

  private func run<App>(_ nodes: [Node<App>], while body: () async throws -> Void) async throws {
    try await withThrowingTaskGroup { group in
      for node in nodes {
        group.addTask { await #expect(throws: Never.self) { try await node.run() } }
      }
      try await body()
      group.cancelAll()
    }
  }

  private func refusal(of configuration: NodeConfiguration) async -> String {
    let error = await #expect(throws: WitanError.self) {
      try await Node(Guestbook(), configuration).run()
    }
    return error?.problem ?? ""
  }

  @Test func `a leader that is stopped hands over first`() async throws {
    var parameters = Parameters()
    // Too long for a slow machine to cause a timeout, and short enough to repeat lost messages.
    (parameters.minimumViewTimeout, parameters.viewTimeout) = (.seconds(20), .seconds(20))
    let network = try NodeFixture(4, parameters: parameters)
    let suspicions = Mutex(0)
    let log: LogFunction = { _, text in
      // A member may hear the others' view-changes before that of r0, and join them.
      if text.contains("because of r0"), !text.hasSuffix("\(Suspicion.joined)") {
        suspicions.withLock { $0 += 1 }
      }
    }
    try await network.run(besides: [0], adjusting: { $0.log = log }) { client, nodes in
      try await run([nodes[0]]) {
        try await until { nodes.allSatisfy { $0.status.connected.count == 3 } }
        try await client.submit([1])
      }
      try await client.submit([2])
      #expect(nodes[1].status.view == 1 && suspicions.withLock { $0 } == 0)
    }
  }

  @Test func `clients that share connections are held back under overload, and resume`()
    async throws
  {
    let network = try NodeFixture(1)
    try await network.run { first, _ in
      let clients = try (0..<24).map { _ in try ApplicationClient(key: .generate(), sharing: first)
      }
      // A key's first request is a small probe. Afterwards, they have more than twice what may be in flight.
      for size in [1, 200_000] {
        try await withThrowingDiscardingTaskGroup { group in
          for client in clients {
            group.addTask { try await client.submit(Array(repeating: 1, count: size)) }
          }
        }
      }
    }
  }

  @Test func `a split shows in each status and log, and two folders show its row`() async throws {
    let network = try NodeFixture(4, running: Diverging())
    let log = Mutex<[String]>([])
    let nodes = try (0..<4).map { (index: UInt8) in
      var configuration = try network.configuration(of: ReplicaID(UInt32(index)))
      configuration.log = { level, text in
        if level == .critical { log.withLock { $0.append(text) } }
      }
      return try Node(Diverging(constant: index / 2), configuration)
    }
    try await run(nodes) {
      let client = try ApplicationClient<Diverging>(
        genesis: network.genesis, peers: network.addresses, key: .generate())
      try await client.submit(Done())
      try await until { nodes.allSatisfy(\.status.isSplit) }
      #expect(nodes.allSatisfy { !$0.status.votes && $0.status.json["votes"] == .bool(false) })
    }
    #expect(log.withLock { $0.count { $0.contains("r0,r1 | r2,r3") } } >= 4)
    let sources = try (0..<4).map { try DataFolder("\(network.folder)/r\($0)").readSource() }
    #expect(try StateDifference(sources[0], sources[1]) == nil)
    let difference = try #require(try StateDifference(sources[1], sources[2]))
    #expect(difference.key == Diverging.last.key && difference.block == 1)
    #expect(difference.values == [[0], [1]] && difference.isApplications)
  }

  @Test func `a follower names its source, and says when it has none`() async throws {
    let network = try NodeFixture(1)
    var configuration = try network.configuration(of: 0)
    configuration.key = try .generate()
    configuration.identity = 9
    configuration.address = Address(host: "127.0.0.1", port: 0)
    configuration.sources = exchange(&configuration.peers, with: [:])
    try DataFolder.create("\(network.folder)/follower")
    configuration.storage = DataFolder("\(network.folder)/follower")
    let log = Mutex<[String]>([])
    configuration.log = { _, text in log.withLock { $0.append(text) } }
    let follower = try Node(Guestbook(), configuration)
    let admission = NetworkChange.addFollower(9, key: configuration.key.publicKey)
    try await run([follower]) {
      try await network.run { client, _ in
        let administrator = try ApplicationClient(key: network.administrator, sharing: client)
        #expect(try await administrator.approve(admission) == .adopted)
        let block = try await client.submit([5]).block
        #expect(try await follower.read(after: block) { try $0[Guestbook.text] } == [5])
        try await until { follower.status.source == 0 }
        #expect(
          follower.status.isFollower && !follower.status.votes && follower.status.health == nil)
      }
      try await until { log.withLock { $0.contains(NodeStatus.lackOfFeed) } }
    }
    #expect(log.withLock { $0.contains("follows r0") } && follower.status.source == nil)
  }

  @Test func `a member's key is replaced only if the others are a quorum`() async throws {
    let network = try NodeFixture(4)
    try await network.run(besides: [3]) { client, nodes in
      let administrator = try ApplicationClient(key: network.administrator, sharing: client)
      try await client.submit([1])
      let key = try Ed25519.SecretKey.generate().publicKey
      #expect(
        try await administrator.approve(.replace(Member(id: 2, key: key)))
          == .refused(
            reason: "the next members would have no quorum, because r2 and r3 wouldn't vote"))
      #expect(try await administrator.approve(.replace(Member(id: 3, key: key))) == .adopted)
      try await until { nodes[0].status.epoch > 0 }
      try await until {
        try await client.submit([2])
        return client.members.members.map(\.key) == network.keys.prefix(3).map(\.publicKey) + [key]
      }
    }
  }

  @Test func `an embedder's agent, questions and reports are served`() async throws {
    let network = try NodeFixture(2)
    let seen = ConditionLock((statements: 0, blocks: 0))
    try await network.run(adjusting: { configuration in
      guard configuration.address == network.addresses[0] else { return }
      configuration.agent = Visitor(seen: seen)
      configuration.questions["echo"] = { $0.reversed() }
    }) { client, nodes in
      let reports = nodes[1].reports()
      try await client.submit([1])
      for await case .executed(let execution) in reports
      where execution.requests.contains(where: { $0.client == network.keys[0].publicKey }) { break }
      #expect(try await client.read(Guestbook.text) == [1, 7])
      #expect(seen.enter(\.statements) > 0)
      #expect(await client.askNodes("echo", [1, 2]) == [0: [2, 1]])

      let block = nodes[0].status.executed
      var proof: MerkleProof?
      try await until {
        proof = try nodes[0].merkleProofBlocking(
          Guestbook.text.question, since: block, knownEpoch: 0)
        return proof != nil
      }
      #expect(try proof?.value(of: Guestbook.text, in: network.genesis).content == [1, 7])
      #expect(
        try nodes[0].merkleProofBlocking(Guestbook.text.question, since: 1_000, knownEpoch: 0)
          == nil)
      #expect(try await client.eventBatch(after: nil).events.isEmpty)
    }
  }

  @Test func `a node refuses a folder that it must not use`() async throws {
    let network = try NodeFixture(1)
    let folder = DataFolder("\(network.folder)/r0")
    var configuration = try network.configuration(of: 0)
    #expect(throws: WitanError.self) { try folder.backUp(to: "\(network.folder)/early") }
    try await network.run { client, nodes in
      _ = try await client.read(Guestbook.text, certifiedAfter: client.submit([1]).block)
      #expect(folder.isInUse)
      #expect(await refusal(of: configuration).contains("another process"))
      await #expect(throws: WitanError.self) { try await nodes[0].run() }
    }
    #expect(!folder.isInUse)
    #expect(throws: WitanError.self) { try DataFolder.create(folder.path) }
    #expect(throws: WitanError.self) { try folder.backUp(to: network.folder) }

    _ = try folder.backUp(to: "\(network.folder)/backup")
    try DataFolder.create("\(network.folder)/new")
    for (name, problem) in [("backup", "it is a backup"), ("new", "has run in this network")] {
      configuration.storage = DataFolder("\(network.folder)/\(name)")
      #expect(await refusal(of: configuration).contains(problem))
    }
    configuration.storage = folder
    try File(folder.file("journal"), O_WRONLY).write([1], at: 1_030)
    #expect(throws: WitanError.self) { try folder.readWholeJournal() }
    chmod(folder.path, 0o777)
    #expect(await refusal(of: configuration).contains("other users can write"))
  }

  @Test func `an audit reads a folder's votes, and names a file that it can't read`() async throws {
    let network = try NodeFixture(1)
    let folder = DataFolder("\(network.folder)/r0")
    try await network.run { client, _ in try await client.submit([1]) }
    var records = 0
    #expect(try folder.readAuditRecords { _ in records += 1 }.isEmpty && records > 0)
    // A stranger's folder may hold anything, and opening a pipe could wait for ever.
    unlink(folder.file("journal"))
    mkfifo(folder.file("journal"), 0o600)
    #expect(try folder.readAuditRecords { _ in }.map(\.problem) == ["it isn't a plain file"])
  }

  @Test func `a local read releases its state, and a stopped node answers no inspection`()
    async throws
  {
    let network = try NodeFixture(1)
    var stopped: Node<Guestbook>?
    try await network.run { client, nodes in
      let block = try await client.submit([1]).block
      for _ in 0..<8 { _ = try await nodes[0].read(after: block) { try $0[Guestbook.text] } }
      try await until { try await nodes[0].withHost { $0.engine.queries.retained.isEmpty } }
      stopped = nodes[0]
    }
    await #expect(throws: (any Error).self) { try await stopped?.withHost { _ in } }
  }

  @Test func `a node that restarts without peers finds them in its folder`() async throws {
    let network = try NodeFixture(2)
    try await network.run { client, _ in
      try await client.submit([1])
      try await until { FileManager.default.fileExists(atPath: "\(network.folder)/r0/addresses") }
    }
    try await network.run(adjusting: { $0.peers = [:] }) { client, _ in
      try await client.submit([2])
    }
  }

  @Test func `a node says so if its address is taken`() async throws {
    let network = try NodeFixture(1)
    let socket = try #require(network.addresses[0]).resolved().listen().socket
    defer { close(socket) }
    #expect(try await refusal(of: network.configuration(of: 0)).contains("can't listen at"))
  }

  @Test func `the probe of a disk leaves no file behind`() throws {
    let network = try NodeFixture(1)
    #expect(try DiskProbe.syncTimes(in: network.folder, count: 3).count { $0 > 0 } == 3)
    #expect(try FileManager.default.contentsOfDirectory(atPath: network.folder) == ["r0"])
    #expect(throws: WitanError.self) { try DiskProbe.syncTimes(in: "/nowhere", count: 1) }
  }

  @Test(arguments: [true, false])
  func `a successor continues in a recovered folder, or in the old one`(isRecovered: Bool)
    async throws
  {
    let network = try NodeFixture(1)
    let old = DataFolder("\(network.folder)/r0")
    try await network.run { client, _ in
      _ = try await client.read(Guestbook.text, certifiedAfter: client.submit([1]).block)
    }
    let succession = try Succession(of: network.genesis, sources: [old.readSource()])
    let trusted = try TrustedCheckpoint(latestIn: old.path, of: network.genesis, from: nil)
    #expect(trusted.certificate.summary == succession.checkpoint)
    let recovered = DataFolder("\(network.folder)/next")
    let successor = try recovered.recover(succession, with: Deployment(Guestbook()))

    var configuration = try network.configuration(of: 0)
    configuration.genesis = try DataFolder("\(network.folder)/forged").recover(
      succession, with: Deployment(Guestbook()), adjusting: { $0.storageQuota = 1 << 20 })
    #expect(await refusal(of: configuration).contains("storage-quota"))

    configuration.genesis = successor
    configuration.storage = isRecovered ? recovered : old
    try await run([Node(Guestbook(), configuration)]) {
      let client = try ApplicationClient<Guestbook>(
        genesis: successor, peers: network.addresses, key: .generate())
      #expect(try await client.submit([2]).reply == [1, 2])
    }
  }
}
