import Foundation
import Synchronization
import Testing
import Witan
import WitanCrypto
import WitanTestSupport
import WitanText

@testable import WitanClient
@testable import WitanNode
@testable import WitanSystem

/// Real nodes with real connections and disks, in this process.
@Suite("Nodes", .patience(seconds: 60))
struct NodeTests {
  @Test("Nodes execute a client's operations, also after a restart")
  func restart() async throws {
    let network = try NodeFixture(4)
    var text: [UInt8] = []
    for _ in 0..<2 {
      try await network.run { client, _ in
        for line in ["one ", "two "] {
          text += Array(line.utf8)
          let reply = try await client.submit(Array(line.utf8))
          #expect(reply.reply == text)
        }
      }
    }
  }

  @Test("A client signs through a closure, reports its errors, and continues")
  func externalKey() async throws {
    struct Locked: Error {}
    enum Device { case locked, broken, working }
    let network = try NodeFixture(1)
    let signer = Signer(network.administrator)
    let device = Mutex(Device.locked)
    try await network.run { _, _ in
      let client = try ApplicationClient<Guestbook>(
        genesis: network.genesis, peers: network.addresses, key: signer.publicKey,
        timeout: .minutes(10),
        signingWith: { message in
          let state = device.withLock { $0 }
          guard state != .locked else { throw Locked() }
          return (state == .broken ? [] : message).withUnsafeBytes { signer.sign($0) }.bytes
        })
      await #expect(throws: Locked.self) { try await client.submit([1]) }
      device.withLock { $0 = .broken }
      await #expect(throws: WitanError.self) { try await client.submit([2]) }
      device.withLock { $0 = .working }
      #expect(try await client.submit([3]).reply == [3])
      #expect(try await client.approve(.restrict(true)) == .adopted)
    }
  }

  @Test("Clients that share connections each get their own replies, and outlive the first")
  func sharing() async throws {
    let network = try NodeFixture(4)
    try await network.run { _, _ in
      var first: ApplicationClient<Guestbook>? = try network.client()
      let clients = try (0..<8).map { _ in
        try ApplicationClient<Guestbook>(
          key: #require(Ed25519.SecretKey.random()), sharing: #require(first))
      }
      _ = try await first?.submit([255])
      first = nil
      try await withThrowingDiscardingTaskGroup { group in
        for (number, client) in zip(UInt8(0)..., clients) {
          group.addTask {
            let reply = try await client.submit([number])
            #expect(reply.reply.last == number)
          }
        }
      }
    }
  }

  @Test("Connections are shared by a limited number of clients, each with its own key")
  func sharingLimit() throws {
    let first = try NodeFixture(1).client()
    let keys = try (0..<ApplicationClient<Guestbook>.sharingLimit).map { _ in
      try #require(Ed25519.SecretKey.random())
    }
    var others = [try ApplicationClient<Guestbook>(key: keys[0], sharing: first)]
    #expect(throws: WitanError.self) {
      try ApplicationClient<Guestbook>(key: keys[0], sharing: first)
    }
    others += try keys.dropFirst(2).map {
      try ApplicationClient<Guestbook>(key: $0, sharing: first)
    }
    #expect(throws: WitanError.self) {
      try ApplicationClient<Guestbook>(key: keys[1], sharing: first)
    }
    others.removeFirst()
    others.append(try ApplicationClient<Guestbook>(key: keys[0], sharing: first))
    withExtendedLifetime(others) {}
  }

  @Test("A node that was offline catches up, and others show it in their status")
  func offline() async throws {
    let network = try NodeFixture(4)
    try await network.run(besides: [3]) { client, nodes in
      for number: UInt8 in 0..<10 { _ = try await client.submit([number]) }
      #expect(nodes[0].status.connected == [1, 2])
    }
    try await network.run { client, nodes in
      while nodes[3].status.executed < 10 { try await Task.sleep(for: .milliseconds(10)) }
      let reply = try await client.submit([10])
      #expect(reply.reply == Array(0...10))
    }
  }

  @Test("A local read waits for a block that its node hasn't executed yet")
  func readAfterBlock() async throws {
    @MainActor @Sendable func read(_ node: Node<Guestbook>, after block: SequenceNumber)
      async throws -> [UInt8]?
    {
      try await node.read(after: block) { try $0[Guestbook.text] }
    }
    // An empty block could otherwise take the number that the read waits for.
    var parameters = Parameters()
    parameters.certificationDelay = .zero
    try await NodeFixture(4, parameters: parameters).run { client, nodes in
      let first = try await client.submit([1]).block
      async let text = read(nodes[0], after: first.next)
      try await Task.sleep(for: .milliseconds(100))
      try await client.submit([2])
      #expect(try await text == [1, 2])
    }
  }

  @Test("A block reaches the node's owner, and its reply has a receipt that needs only the genesis")
  func receipt() async throws {
    let network = try NodeFixture(4)
    try await network.run { client, nodes in
      try await client.submit([1])
      let (reply, receipt) = try await client.submitWithReceipt([2])
      var texts: [[UInt8]?] = []
      for node in nodes { texts.append(try await node.read { try $0[Guestbook.text] }) }
      #expect(texts.count { $0 == [1, 2] } >= 3 && reply == [1, 2])
      var light = LightClient(genesis: network.genesis, timeOfDay: 0)
      #expect(throws: Never.self) { try light.verify(Receipt(decoding: receipt.encoded)) }
      let other = try NodeFixture(4)
      var stranger = LightClient(genesis: other.genesis, timeOfDay: 0)
      #expect(throws: LightClient.VerificationError.self) { try stranger.verify(receipt) }
    }
  }

  @Test("A cancelled call doesn't claim that nothing happened")
  func cancelled() async throws {
    // Without nodes, the client can't even find out the last block.
    let client = try NodeFixture(4).client()
    let call = Task { try await client.submit([1]) }
    try await Task.sleep(for: .milliseconds(50))
    call.cancel()
    await #expect(throws: ClientError.notSent(.abandoned)) { try await call.value }
  }

  // Red if a failed write is tried again, or the node goes on without it.
  @Test("While the disk is full a node waits, and after any other error it ends")
  func disk() async throws {
    let network = try NodeFixture(1)
    let storage = FaultyStorage(DataFolder("\(network.folder)/r0"))
    var configuration = try network.configuration(of: 0)
    configuration.storage = storage
    let node = try Node(Guestbook(), configuration)
    let run = Task { try await node.run() }
    let client = try network.client()
    _ = try await client.submit([1])
    storage.fault.withLock { $0 = DiskFullError("the disk is full") }
    let call = Task { try await client.submit([2]) }
    while !node.status.isDiskFull { try await Task.sleep(for: .milliseconds(10)) }
    storage.fault.withLock { $0 = nil }
    #expect(try await call.value.reply == [1, 2])
    storage.fault.withLock { $0 = WitanError("the sync failed", remedy: "replace the disk") }
    let last = Task { try await client.submit([3]) }
    await #expect(throws: WitanError.self) { try await run.value }
    last.cancel()
    await #expect(throws: ClientError.self) { try await last.value }
  }

  @Test("A checkpoint waits until there is space for its pages")
  func fullForPages() async throws {
    var parameters = Parameters()
    (parameters.checkpointInterval, parameters.window) = (2, 4)
    // Empty blocks would fill the window.
    parameters.certificationDelay = .zero
    let network = try NodeFixture(1, parameters: parameters)
    let storage = FaultyStorage(DataFolder("\(network.folder)/r0"))
    storage.isFullForPages.store(true, ordering: .relaxed)
    try await network.run(adjusting: { $0.storage = storage }) { client, nodes in
      for _ in 0..<3 { _ = try await client.submit([1]) }
      while !nodes[0].status.isDiskFull { try await Task.sleep(for: .milliseconds(10)) }
      #expect(nodes[0].status.stable == 0)
      storage.isFullForPages.store(false, ordering: .relaxed)
      while nodes[0].status.stable < 2 { try await Task.sleep(for: .milliseconds(10)) }
      #expect(nodes[0].status.votes)
    }
  }

  @Test("A configuration that can't work is refused before anything happens")
  func impossible() throws {
    let network = try NodeFixture(1)
    var configuration = try network.configuration(of: 0)
    #expect(throws: WitanError.self) {
      try Node<Guestbook>(from: Deployment(Guestbook(), state: StateMap()), configuration)
    }
    configuration.key = try #require(Ed25519.SecretKey.random())
    #expect(throws: WitanError.self) { try Node(Guestbook(), configuration) }
  }

  @Test("Nodes and clients that know one member find the others", arguments: [0, 3] as [ReplicaID])
  func discovery(known: ReplicaID) async throws {
    let network = try NodeFixture(4)
    let peers = network.addresses.filter { $0.key == known }
    try await network.run(adjusting: { $0.peers = peers }) { _, nodes in
      let key = try #require(Ed25519.SecretKey.random())
      let client = try ApplicationClient<Guestbook>(
        genesis: network.genesis, peers: peers, key: key)
      #expect(try await client.submit([1]).reply == [1])
      while nodes.contains(where: { $0.status.connected.count < 3 }) {
        try await Task.sleep(for: .milliseconds(10))
      }
    }
  }

  @Test("A sync that fails for lack of space isn't repeated")
  func failedSync() {
    #expect(File.failure("write", "journal", ENOSPC) is DiskFullError)
    #expect(File.failure("sync", "journal", ENOSPC) is WitanError)
  }

  @Test("A node keeps its journal although its state is missing and its archive is damaged")
  func damagedFolder() async throws {
    var parameters = Parameters()
    (parameters.checkpointInterval, parameters.window) = (2, 4)
    let network = try NodeFixture(4, parameters: parameters)
    for round in UInt64(1)...3 {
      try await network.run { client, nodes in
        for _ in 0..<4 { _ = try await client.submit([1]) }
        while nodes[3].status.executed.rawValue < 4 * round || nodes[3].status.stable < 2 {
          try await Task.sleep(for: .milliseconds(10))
        }
        #expect(nodes[3].status.hasSeat)
      }
      for name in try File.names(in: "\(network.folder)/r3") where round == 1 {
        let path = "\(network.folder)/r3/\(name)"
        if name == "state" { TextFile.deleteFolder(path) }
        if name.hasPrefix("archive") { try File(path, O_RDWR).write([1, 2, 3], at: 600) }
      }
    }
  }

  @Test("A client ignores answers in another member's name")
  func impersonation() async throws {
    let network = try NodeFixture(4)
    var transport = Tampering(inner: try network.configuration(of: 0).makeTransport())
    let (signer, chain) = (Signer(network.keys[0]), network.genesis.digest)
    transport.sent = { frame in
      guard let body = try? Answer(decoding: frame.bytes).body else { return [frame] }
      let forged = ([1, 2, 3] as [ReplicaID]).map {
        Answer(.answer, body, epoch: 0, view: 0, by: $0, with: signer, chain: chain).encoded
      }
      return forged.map { OutgoingFrame($0, to: frame.receiver) } + [frame]
    }
    let bad = network.addresses[0]
    try await network.run(adjusting: { if $0.address == bad { $0.transport = transport } }) {
      _, _ in
      let messages = Mutex<[String]>([])
      let client = try network.client(timeout: .seconds(1)) { _, text in
        messages.withLock { $0.append(text) }
      }
      // Each member is asked in turn, and has no certified state yet.
      await #expect(throws: ClientError.self) {
        try await client.read(Guestbook.text, certifiedAfter: 1)
      }
      #expect(messages.withLock { $0 }.filter { $0.hasPrefix("ignored") } == [])
    }
  }

  @Test("A member can't make a client check signatures without end")
  func forgedReplies() async throws {
    let network = try NodeFixture(1)
    var transport = Tampering(inner: try network.configuration(of: 0).makeTransport())
    let (stranger, chain) = (
      Signer(try #require(Ed25519.SecretKey.random())), network.genesis.digest
    )
    transport.sent = { frame in
      guard let body = try? Reply(decoding: frame.bytes).body else { return [frame] }
      let forged = Reply.signed(
        [body], epoch: 0, view: 0, sequence: 0, by: 0, with: stranger, chain: chain)
      return Array(repeating: OutgoingFrame(forged[0].encoded, to: frame.receiver), count: 1_000)
    }
    try await network.run(adjusting: { $0.transport = transport }) { _, _ in
      let checks = Atomic(0)
      let client = try network.client { _, text in
        if text.hasPrefix("ignored") { checks.add(1, ordering: .relaxed) }
      }
      let call = Task { try await client.submitWithReceipt([1]) }
      defer { call.cancel() }
      while checks.load(ordering: .relaxed) == 0 { try await Task.sleep(for: .milliseconds(10)) }
      // The status arrives after the replies.
      #expect(await client.statuses(within: .seconds(30)).count == 1)
      let count = checks.load(ordering: .relaxed)
      #expect(count < 500)
    }
  }

  @Test("Replies to old requests don't hide the reply to the current one")
  func oldReplies() async throws {
    let network = try NodeFixture(1)
    var transport = Tampering(inner: try network.configuration(of: 0).makeTransport())
    let (signer, chain) = (Signer(network.keys[0]), network.genesis.digest)
    transport.sent = { frame in
      guard let key = try? Reply(decoding: frame.bytes).body.client else { return [frame] }
      let request = Request(
        client: key, number: 7, expiry: 9, operations: [[1]], signature: Signature())
      let body = ReplyBody(to: request, outcome: .refused(.expired))
      let old = Reply.signed(
        [body], epoch: 0, view: 0, sequence: 0, by: 0, with: signer, chain: chain)
      return Array(repeating: OutgoingFrame(old[0].encoded, to: frame.receiver), count: 100) + [
        frame
      ]
    }
    try await network.run(adjusting: { $0.transport = transport }) { client, _ in
      let reply = try await client.submit([1])
      #expect(reply.reply == [1])
    }
  }

  @Test("A node with the ID of another member doesn't claim to vote")
  func wrongIdentity() async throws {
    let network = try NodeFixture(4)
    let wrong = network.addresses[3]
    try await network.run(adjusting: { if $0.address == wrong { $0.identity = 2 } }) {
      client, nodes in
      _ = try await client.submit([1])
      while nodes[3].status.replica == nil { try await Task.sleep(for: .milliseconds(10)) }
      #expect(nodes.map(\.status.votes) == [true, true, true, false])
    }
  }

  @Test("A node logs once where and why it can't reach a member")
  func unreachable() async throws {
    let network = try NodeFixture(2)
    let warnings = Mutex<[String]>([])
    let log: LogFunction = { level, text in
      if level == .warning, text.hasPrefix("can't") { warnings.withLock { $0.append(text) } }
    }
    try await network.run(besides: [1], adjusting: { $0.log = log }) { _, _ in
      while warnings.withLock(\.isEmpty) { try await Task.sleep(for: .milliseconds(10)) }
    }
    let address = try #require(network.addresses[1])
    #expect(warnings.withLock { $0 } == ["can't reach r1 at \(address): Connection refused"])
  }

  @Test("A client doesn't parse an answer with very many values", arguments: [1, 1_000])
  func longAnswer(values: Int) async throws {
    let network = try NodeFixture(1)
    var transport = Tampering(inner: try network.configuration(of: 0).makeTransport())
    let padding = Array("{\"padding\":\(Array(0..<values)),".utf8)
    transport.sent = { frame in
      guard Call.isQuestion(frame.bytes) else { return [frame] }
      return [OutgoingFrame(padding + frame.bytes.dropFirst(), to: frame.receiver)]
    }
    try await network.run(adjusting: { $0.transport = transport }) { client, _ in
      _ = try await client.submit([1])
      #expect(await client.statuses(within: .seconds(5)).count == (values == 1 ? 1 : 0))
    }
  }

  @Test("A folder keeps an older journal aside, and refuses an unknown format and other writers")
  func distrustedJournal() throws {
    let network = try NodeFixture(1)
    let (folder, path) = (DataFolder("\(network.folder)/r0"), "\(network.folder)/r0/journal")
    let owner = Journal.Owner(
      genesis: SHA256.hash(UInt64.random(in: 0 ... .max).encoded), replica: 0
    ).record
    func reopen(with bytes: [UInt8]) throws -> [[UInt8]]? {
      folder.close()
      try File(path, O_WRONLY).write(bytes, at: 0)
      return try folder.open()
    }
    _ = try (folder.open(), folder.replaceJournal(with: [owner]))
    let older = try File(path, O_RDONLY).contents()
    _ = try folder.append([[1]])
    #expect(try reopen(with: older) == nil)
    _ = try folder.replaceJournal(with: [owner])
    #expect(try File("\(path).distrusted-1", O_RDONLY).contents() == older)
    let header = Array("witan records 2\n".utf8) + [UInt8](repeating: 0, count: 480)
    var checksum: [UInt8] = []
    let key = SHA256.hash([UInt8](repeating: 0, count: 40))
    header.withUnsafeBytes { Poly1305.appendTag(of: $0, key: key, to: &checksum) }
    #expect(throws: WitanError.self) { try reopen(with: header + checksum) }
    chmod(folder.path, 0o777)
    #expect(throws: WitanError.self) { try reopen(with: older) }
    withExtendedLifetime(network) {}
  }

  @Test("A node refuses the journal of another replica or network", arguments: [true, false])
  func foreignJournal(isSameNetwork: Bool) async throws {
    let network = try NodeFixture(4)
    try await network.run(besides: [0]) { client, _ in _ = try await client.submit([1]) }
    var configuration =
      try isSameNetwork ? network.configuration(of: 0) : NodeFixture(4).configuration(of: 1)
    configuration.storage = DataFolder("\(network.folder)/r1")
    let error = await #expect(throws: WitanError.self) {
      try await Node(Guestbook(), configuration).run()
    }
    #expect(error?.problem.hasSuffix(isSameNetwork ? "replica" : "network") == true)
  }

  @Test(
    "A node with a full disk doesn't collect the blocks that the others decide",
    .patience(seconds: 120))
  func backlog() async throws {
    let network = try NodeFixture(4)
    let storage = FaultyStorage(DataFolder("\(network.folder)/r3"))
    storage.fault.withLock { $0 = DiskFullError("the disk is full") }
    let full = network.addresses[3]
    try await network.run(adjusting: { if $0.address == full { $0.storage = storage } }) {
      client, nodes in
      while !nodes[3].status.isDiskFull { _ = try await client.submit([0]) }
      let before = nodes[3].status.metrics.droppedFrames
      for _ in 0..<20 { _ = try await client.submit([1]) }
      // The quorum doesn't wait for this node, so its frames may still be on their way.
      while nodes[3].status.metrics.droppedFrames - before <= 60 {
        _ = try await client.submit([1])
      }
      #expect(nodes[3].status.executed < 10)
      storage.fault.withLock { $0 = nil }
      while nodes[3].status.executed <= 20 { try await Task.sleep(for: .milliseconds(10)) }
    }
  }

  @Test("A node doesn't claim to vote while its disk hangs, and catches up afterwards")
  func hangingDisk() async throws {
    let network = try NodeFixture(4)
    let storage = FaultyStorage(DataFolder("\(network.folder)/r3"))
    let hanging = network.addresses[3]
    try await network.run(adjusting: { if $0.address == hanging { $0.storage = storage } }) {
      client, nodes in
      do {
        storage.hangs.store(true, ordering: .relaxed)
        defer { storage.hangs.store(false, ordering: .relaxed) }
        while !nodes[3].status.isDiskHanging {
          _ = try await client.submit([0])
          try await Task.sleep(for: .milliseconds(200))
        }
        #expect(!nodes[3].status.votes)
      }
      let reply = try await client.submit([1])
      while !nodes[3].status.votes || nodes[3].status.executed < reply.block {
        try await Task.sleep(for: .milliseconds(10))
      }
    }
  }
}
