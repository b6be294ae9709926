import Testing
import Witan
import WitanCrypto

struct ConnectedClientTests {
  private func put(_ key: UInt8, _ value: UInt8) -> [[UInt8]] {
    [ByteStore.Operation.put(key: [key], value: [value]).bytes]
  }

  private func get(_ key: UInt8) -> [UInt8] { ByteStore.Operation.get(key: [key]).bytes }

  private func counts(_ client: ConnectedClient) -> Set<Int?> {
    let cluster = client.cluster
    return Set(cluster.correct.filter { cluster.nodes[$0].isUp }.map(cluster.requestCount))
  }

  @Test("Each submission is executed once and completes once")
  func executed() throws {
    var client = try ConnectedClient()
    for tag in UInt64(1)...20 {
      try client.handle(.submit(tag: tag, operations: put(1, UInt8(tag))))
    }
    #expect(try client.wait(for: 20) == .executed([19], at: 20))
    try client.run(for: .seconds(5))
    #expect(client.completions.count == 20)
    #expect(client.completions.values.allSatisfy { $0.count == 1 })
    #expect(client.requestsSent == 21, "a request to learn the sequence, then each once")
    #expect(counts(client) == [20])
  }

  @Test("With one replica down, requests are executed once", arguments: [0, 3])
  func crashedReplica(index: Int) throws {
    var client = try ConnectedClient()
    client.cluster.crash(index)
    for tag in UInt64(1)...5 {
      try client.handle(.submit(tag: tag, operations: put(1, UInt8(tag))))
    }
    #expect(try client.wait(for: 5) == .executed([4], at: 5))
    #expect(counts(client) == [5])
  }

  @Test("A request whose replies were lost is sent again and returns its first result")
  func lostReplies() throws {
    var client = try ConnectedClient()
    try client.handle(.submit(tag: 1, operations: put(1, 1)))
    _ = try client.wait(for: 1)
    client.losesReplies = true
    try client.handle(.submit(tag: 2, operations: put(1, 2)))
    try client.run(for: .milliseconds(500))
    #expect(counts(client) == [2] && client.completions[2] == nil)
    client.losesReplies = false
    #expect(try client.wait(for: 2) == .executed([1], at: 2))
    #expect(counts(client) == [2])
  }

  @Test("A fast read sees every completed write and needs one round trip")
  func fastRead() throws {
    var client = try ConnectedClient()
    for tag in UInt64(1)...5 {
      try client.handle(.submit(tag: tag, operations: put(1, UInt8(tag))))
      guard case .executed(_, let sequence)? = try client.wait(for: tag) else {
        Issue.record("the write didn't complete")
        return
      }
      let (time, requests) = (client.cluster.now, client.requestsSent)
      try client.handle(.read(tag: 100 + tag, question: [1], .fast(operation: get(1))))
      #expect(try client.wait(for: 100 + tag) == .answered([UInt8(tag)], at: sequence))
      #expect(client.cluster.now == time && client.requestsSent == requests)
    }
  }

  @Test("A fast read without a quorum of answers is ordered instead")
  func blockedRead() throws {
    var client = try ConnectedClient()
    try client.handle(.submit(tag: 1, operations: put(1, 7)))
    _ = try client.wait(for: 1)
    client.cluster.crash(3)
    client.unreachable = [2]
    try client.handle(.read(tag: 2, question: [1], .fast(operation: get(1))))
    #expect(try client.wait(for: 2) == .answered([7], at: 2))
  }

  @Test("A certified read is answered by one replica once a checkpoint covers it")
  func certifiedRead() throws {
    var client = try ConnectedClient { ($0.checkpointInterval, $0.window) = (4, 8) }
    for tag in UInt64(1)...4 {
      try client.handle(.submit(tag: tag, operations: put(1, UInt8(tag))))
      _ = try client.wait(for: tag)
    }
    for (tag, key, since, completion) in [
      (10, 1, 4, .answered(ByteStore.Finding.value([4]).bytes, at: 4)),
      (11, 2, 4, .answered(ByteStore.Finding.absent.bytes, at: 4)),
      (12, 1, 5, .unanswered(.notYetCertified)),
    ] as [(UInt64, UInt8, SequenceNumber, ClientSession.Completion)] {
      try client.handle(.read(tag: tag, question: [key], .certified(since: since)))
      #expect(try client.wait(for: tag) == completion)
    }
  }

  @Test("A request that expires before any replica receives it is signed again and executed once")
  func expiry() throws {
    var client = try ConnectedClient {
      ($0.checkpointInterval, $0.window, $0.sessionHorizon) = (4, 8, 16)
    }
    try client.handle(.submit(tag: 1, operations: put(1, 1)))
    _ = try client.wait(for: 1)
    client.losesRequests = true
    try client.handle(.submit(tag: 2, operations: put(2, 2)))
    for number in UInt64(1)...12 {
      try client.cluster.submit(
        client.cluster.request(number, by: 1, expiry: SequenceNumber(number + 8)))
      try client.run(for: .milliseconds(60))
    }
    #expect(client.cluster.haveExecuted(13))
    client.losesRequests = false
    guard case .executed([], _)? = try client.wait(for: 2) else {
      Issue.record("\(String(describing: client.completions[2]))")
      return
    }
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
      try client.run(for: .seconds(60))
      try client.handle(.submit(tag: tag, operations: put(2, UInt8(tag))))
      #expect(
        try client.wait(for: tag) == .executed(tag == 1 ? [] : [1], at: SequenceNumber(13 * tag)))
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
      .submit(tag: 1, operations: [ByteStore.Operation.reconfigure(heavier).bytes]))
    for tag in UInt64(2)...9 {
      try client.handle(.submit(tag: tag, operations: put(1, UInt8(tag))))
      guard case .executed? = try client.wait(for: tag) else {
        Issue.record("\(tag): \(String(describing: client.completions[tag]))")
        return
      }
    }
    #expect(client.session.light.epoch > 0)
    #expect(client.session.members.quorum.total == 8)
    try client.run(for: .seconds(1))
    #expect(counts(client) == [9])
  }
}
