import Testing
import Witan
import WitanCrypto
import WitanSimulation

struct ConnectedClientTests {
  private func put(_ key: UInt8, _ value: UInt8) throws -> ClientCall {
    try .submit([KeyValueStore.Command.swap(key: [key], value: [value])])
  }

  private let row = KeyValueStore.values[[1]]

  private func counts(_ client: ConnectedClient) -> Set<Int?> {
    let cluster = client.cluster
    return Set(cluster.correct.filter { cluster.nodes[$0].isUp }.map(cluster.requestCount))
  }

  @Test("Concurrent calls share a request, and each is executed once, in order")
  func executed() throws {
    var client = try ConnectedClient()
    for tag in UInt64(1)...20 {
      try client.handle(.call(put(1, UInt8(tag)), tag: tag))
    }
    #expect(try client.wait(for: 20) == ([19], 2))
    try client.run(for: .seconds(5))
    #expect(client.completions.count == 20)
    #expect(client.completions.values.allSatisfy { $0.count == 1 })
    #expect(client.requestsSent == 3, "a probe, the first call, and all others")
    #expect(counts(client) == [2])
  }

  @Test("Calls that were packed under an earlier limit don't fail together")
  func loweredLimit() throws {
    var client = try ConnectedClient {
      $0 = Parameters()
      $0.checkpointInterval = 2
      $0.window = 4
    }
    for node in client.cluster.nodes.prefix(3) {
      let change = NetworkChange.set(["request-byte-limit": 8_192])
      try client.cluster.submit(
        Request(
          number: 1, expiry: 10_000, operations: [change.operation], signer: node.signer,
          chain: client.cluster.chain))
    }
    client.cluster.elapse(.seconds(60))
    try #require(client.cluster[0].parameters.requestByteLimit == 8_192)
    let calls = try (UInt8(1)...40).map { key in
      let command = KeyValueStore.Command.put(key: [key], value: Array(repeating: 0, count: 1_000))
      return ClientEngine.Event.call(try .submit([command]), tag: UInt64(key))
    }
    client.engine.handle(calls, at: client.cluster.moment)
    try client.handle(.timer)
    for tag in UInt64(1)...40 { try client.outcome(of: tag) }
  }

  /// The client knows epoch 0, and its last result is so recent that it doesn't probe. The next leader is down.
  @Test(
    "No change of members strands a client",
    arguments: [[0, 1, 2, 3], [1, 3, 4, 5], [4, 5, 6, 7]], [false, true])
  func changeOfMembers(next: [Int], reads: Bool) throws {
    var client = ConnectedClient(of: try ManualCluster(observers: 4) { $0.epochLength = 4 })
    try client.handle(.call(put(1, 1), tag: 1))
    try client.wait(for: 1)
    let members = next.map { client.cluster.member($0, power: 2) }
    try client.cluster.execute(1...3, by: 1, at: [0, 1, 2, 3]) { _ in .reconfigure(members) }
    client.cluster.elapse { cluster in next.allSatisfy { cluster[$0].epoch == 1 } }
    client.cluster.crash(Int(client.cluster[next[0]].currentLeader.rawValue))

    try client.handle(.call(reads ? ClientCall(.governance) : put(1, 2), tag: 2))
    #expect(try client.outcome(of: 2).block >= 4)
    #expect(client.engine.members.members == members)
  }

  @Test(
    "A key stays usable after a clock was ahead", arguments: [0, 365] as [UInt64], [false, true])
  func wrongClock(days: UInt64, readsFirst: Bool) throws {
    var client = ConnectedClient(of: try ManualCluster(), lead: .seconds(days * 86_400))
    try client.handle(.call(put(1, 1), tag: 1))
    try client.wait(for: 1)
    client.cluster.elapse(.seconds(1))

    client = ConnectedClient(of: client.cluster)
    if readsFirst {
      try client.handle(.call(ClientCall(.row(row.key)), tag: 2))
      try client.outcome(of: 2)
    }
    try client.handle(.call(put(1, 2), tag: 3))
    #expect(try client.wait(for: 3) == ([1], 2))
  }

  @Test("With one replica down, requests are executed once", arguments: [0, 3])
  func crashedReplica(index: Int) throws {
    var client = try ConnectedClient()
    client.cluster.crash(index)
    for tag in UInt64(1)...5 {
      try client.handle(.call(put(1, UInt8(tag)), tag: tag))
    }
    #expect(try client.wait(for: 5) == ([4], 2))
    #expect(counts(client) == [2])
  }

  @Test("A request whose replies were lost is sent again and returns its first result")
  func lostReplies() throws {
    var client = try ConnectedClient()
    try client.handle(.call(put(1, 1), tag: 1))
    try client.wait(for: 1)
    client.losesReplies = true
    try client.handle(.call(put(1, 2), tag: 2))
    try client.run(for: .milliseconds(500))
    #expect(counts(client) == [2] && client.completions[2] == nil)
    client.losesReplies = false
    #expect(try client.wait(for: 2) == ([1], 2))
    #expect(counts(client) == [2])
  }

  @Test("A fast read sees every completed write and needs one round trip")
  func fastRead() throws {
    var client = try ConnectedClient()
    for tag in UInt64(1)...5 {
      try client.handle(.call(put(1, UInt8(tag)), tag: tag))
      let sequence = try client.outcome(of: tag).block
      let (time, requests) = (client.cluster.now, client.requestsSent)
      try client.handle(.call(.read(row), tag: 100 + tag))
      #expect(try client.wait(for: 100 + tag) == ([UInt8(tag)], sequence))
      #expect(client.cluster.now == time && client.requestsSent == requests)
    }
  }

  @Test("A fast read without a quorum of answers is ordered instead")
  func blockedRead() throws {
    var client = try ConnectedClient()
    try client.handle(.call(put(1, 7), tag: 1))
    try client.wait(for: 1)
    client.cluster.crash(3)
    client.unreachable = [2]
    try client.handle(.call(.read(row), tag: 2))
    #expect(try client.wait(for: 2) == ([7], 2))
  }

  @Test(
    "A range without a quorum of answers is read from a state that is certified after a barrier")
  func barrier() throws {
    var client = try ConnectedClient {
      $0.certificationDelay = .seconds(5)
      $0.checkpointInterval = 8
      $0.window = 16
    }
    try client.handle(.call(put(1, 6), tag: 0))
    try client.run(for: .seconds(10))
    try client.handle(.call(put(1, 7), tag: 1))
    try client.wait(for: 1)
    client.unreachable = [2, 3]
    try client.handle(.call(.read(row.range), tag: 2))
    let batch = try client.outcome(of: 2).rows(of: KeyValueStore.values.all)
    #expect(batch.rows.map(\.value) == [[7]] && batch.block > 2)
  }

  @Test func `a large row without a quorum of answers is read from a certified state`() throws {
    var client = try ConnectedClient { $0.certificationDelay = .seconds(1) }
    let value = [UInt8](repeating: 7, count: 20_000)
    let command = KeyValueStore.Command.put(key: [1], value: value)
    try client.handle(.call(.submit([command]), tag: 1))
    try client.wait(for: 1)
    client.unreachable = [2, 3]
    try client.handle(.call(.read(row), tag: 2))
    #expect(try client.wait(for: 2).0 == value)
  }

  @Test func `a private row is read again if its request has named a past epoch`() throws {
    var client = try ConnectedClient { $0.epochLength = 4 }
    let members = client.cluster.reweighted([2, 2, 2, 2])
    client.unreachable = [0, 1, 2, 3]
    client.losesRequests = true
    try client.handle(.call(.read(Row<Int>("secret")), tag: 1))
    try client.run(for: .seconds(2))
    try client.cluster.execute(1...4, by: 1) { _ in .reconfigure(members) }
    client.unreachable = []
    client.losesRequests = false
    let outcome = try client.outcome(of: 1)
    #expect(outcome.results == [.aborted(.forbidden)] && outcome.block == 5 && !outcome.isOrdered)
  }

  @Test("A request is repeated early only after a connection has broken")
  func patience() throws {
    var client = try ConnectedClient()
    try client.handle(.call(put(1, 1), tag: 1))
    try client.wait(for: 1)
    client.losesRequests = true
    try client.handle(.call(put(1, 2), tag: 2))
    try client.run(for: .milliseconds(500))
    #expect(client.requestsSent == 3)
    try client.handle(.disconnected(0))
    try client.run(for: .seconds(1))
    #expect(client.requestsSent == 4)
  }

  @Test("A call that ends early says whether it may still be executed")
  func cancellation() throws {
    var client = try ConnectedClient()
    try client.handle(.call(put(1, 0), tag: 0))
    try client.run(for: .seconds(1))
    client.losesRequests = true
    try client.handle(.call(put(1, 1), tag: 1, timeout: .seconds(1)))
    try client.handle(.call(put(1, 2), tag: 2))
    try client.handle(.cancel(tag: 2))
    try client.run(for: .seconds(2))
    #expect(client.completions[1] == [.failure(.unknown)])
    #expect(client.completions[2] == [.failure(.notSent(.abandoned))])
    #expect(client.engine.unfinished == 0 && client.engine.timerDue == nil)
  }

  @Test("Each call of a shared request that times out may still be executed")
  func sharedTimeout() throws {
    var client = try ConnectedClient()
    try client.handle(.call(put(1, 0), tag: 0))
    try client.run(for: .seconds(1))
    client.losesRequests = true
    // The second and third call share a request when the first has ended.
    for (tag, seconds) in [(1, 1), (2, 4), (3, 3)] as [(UInt64, Int)] {
      try client.handle(.call(put(1, UInt8(tag)), tag: tag, timeout: .seconds(seconds)))
    }
    try client.run(for: .seconds(4))
    #expect((1...3).allSatisfy { client.completions[$0] == [.failure(.unknown)] })
  }

  @Test(
    "A certified read never returns an older state than the one before it",
    arguments: [Access.public, .private])
  func monotonicReads(access: Access) throws {
    var client = try ConnectedClient { $0.checkpointInterval = 4 }
    try client.cluster.execute(1...4, by: 1)
    // Only r0 gets the second certificate, so the others are a quorum for the first state.
    client.cluster.delivers = { $0.to == 0 || ![.checkpoint, .manifest].contains($0.message.kind) }
    try client.cluster.execute(5...8, by: 1)
    client.unreachable = [1, 2, 3]
    try client.handle(.call(.read(row.range, certifiedAfter: 1), tag: 1))
    #expect(try client.outcome(of: 1).block == 8)
    client.unreachable = [0]
    let read = ClientCall.read(Row<Done>("other", access).range, certifiedAfter: 1)
    try client.handle(.call(read, tag: 2, timeout: .seconds(10)))
    #expect(throws: ClientError.self) { try client.outcome(of: 2) }
  }

  @Test("A certified read is answered by one replica once a checkpoint covers it")
  func certifiedRead() throws {
    var client = try ConnectedClient { ($0.checkpointInterval, $0.window) = (4, 8) }
    for tag in UInt64(1)...4 {
      try client.handle(.call(put(1, UInt8(tag)), tag: tag))
      try client.wait(for: tag)
    }
    try client.handle(.call(.read(row.range, certifiedAfter: 4), tag: 10))
    #expect(
      try client.outcome(of: 10).rows(of: KeyValueStore.values.all).rows.map(\.value) == [[4]])
    try client.handle(.call(.read(row.range, certifiedAfter: 5), tag: 11, timeout: .seconds(1)))
    #expect(throws: ClientError.unanswered(nil)) { try client.outcome(of: 11) }
  }

  @Test("A request that expires before any replica receives it is signed again and executed once")
  func expiry() throws {
    var client = try ConnectedClient {
      ($0.checkpointInterval, $0.window, $0.sessionHorizon) = (4, 8, 16)
    }
    try client.handle(.call(put(1, 1), tag: 1))
    try client.wait(for: 1)
    client.losesRequests = true
    try client.handle(.call(put(2, 2), tag: 2))
    for number in UInt64(1)...12 {
      try client.cluster.submit(
        client.cluster.request(number, by: 1, expiry: SequenceNumber(number + 8)))
      try client.run(for: .milliseconds(60))
    }
    #expect(client.cluster.haveExecuted(13))
    client.losesRequests = false
    #expect(try client.wait(for: 2).0 == [])
    try client.run(for: .seconds(1))
    #expect(counts(client) == [14])
  }

  // Red if a client's requests expire below the floor that other clients' requests have raised.
  @Test("A client is served as a newcomer to a full table, and again after its eviction")
  func eviction() throws {
    var client = try ConnectedClient {
      ($0.checkpointInterval, $0.window, $0.sessionHorizon, $0.sessionLimit) = (2, 4, 100, 1)
    }
    for tag in UInt64(1)...2 {
      // Other clients use the latest possible expiry.
      for _ in 0..<12 {
        let next = client.cluster[0].executed.next
        try client.cluster.submit(
          client.cluster.request(1, by: 100 + next.rawValue, expiry: next.advanced(by: 100)))
        client.cluster.run()
      }
      try client.run(for: .seconds(61))
      try client.handle(.call(put(2, UInt8(tag)), tag: tag))
      #expect(
        try client.wait(for: tag) == (tag == 1 ? [] : [1], SequenceNumber(13 * tag)))
    }
    #expect(counts(client) == [26])
  }

  @Test("A client that knows only the genesis follows the members through epochs")
  func reconfiguration() throws {
    var client = try ConnectedClient {
      ($0.checkpointInterval, $0.window, $0.epochLength) = (4, 8, 4)
    }
    let heavier = client.cluster.reweighted([2, 2, 2, 2])
    try client.handle(
      .call(.submit([KeyValueStore.Command.reconfigure(heavier)]), tag: 1))
    for tag in UInt64(2)...9 {
      try client.handle(.call(put(1, UInt8(tag)), tag: tag))
      try client.wait(for: tag)
    }
    #expect(client.engine.quorumClient.light.epoch > 0)
    #expect(client.engine.members.quorum.total == 8)
    try client.run(for: .seconds(1))
    #expect(counts(client) == [9])
  }
}
