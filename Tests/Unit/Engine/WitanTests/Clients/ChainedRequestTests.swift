import Testing
import WitanCrypto
import WitanPropertyKit
import WitanSimulation

@testable import Witan

struct ChainedRequestTests {
  /// Each call returns the value of the one that ran before it.
  private func swap(_ tag: UInt64, size: Int = 1) throws -> ClientEngine.Event {
    .call(
      try .submit([
        KeyValueStore.Command.swap(key: [1], value: Array(repeating: UInt8(tag), count: size))
      ]), tag: tag)
  }

  /// A client with a shared request in flight, which has the calls 2 and 3.
  private func busyClient(size: Int = 1, _ adjust: (inout Parameters) -> Void = { _ in }) throws
    -> ConnectedClient
  {
    var client = try ConnectedClient(adjust)
    for tag in UInt64(1)...3 { try client.handle(swap(tag, size: size)) }
    try client.wait(for: 1)
    client.cluster.elapse(.milliseconds(100))
    try client.handle(.alarm)
    try #require(client.engine.session.canChain)
    return client
  }

  @Test func `four requests are in flight, and their results survive lost replies`() throws {
    var client = try busyClient(size: 100)
    client.losesReplies = true
    for tag in UInt64(4)...40 { try client.handle(swap(tag, size: 100)) }
    try client.run(for: .milliseconds(20))
    #expect(client.cluster[0].executed == 5)
    client.losesReplies = false
    for tag in UInt64(2)...40 { #expect(try client.wait(for: tag).0.first == UInt8(tag - 1)) }
  }

  @Test func `calls run once and in order, although requests are lost or end early`() {
    property(cases: 60) { draw in
      // Three of the longer values fill a reply, and a small budget defers calls.
      let size = draw.pick([1, 200, 20_000]) ?? 1
      let gathers = draw.chance(0.5)
      var client = try busyClient(size: size) { parameters in
        if gathers { parameters.batchDelay = .milliseconds(20) }
        if size == 200 { (parameters.requestBudget, parameters.blockBudget) = (1_200, 2_400) }
      }
      let last = draw.integer(in: UInt64(5)...30)
      for tag in 4...last {
        client.losesRequests = draw.chance(0.2)
        client.losesReplies = draw.chance(0.2)
        try client.handle(swap(tag, size: size))
        if draw.chance(0.2) { try client.run(for: 0, until: draw.integer(in: 2...tag)) }
      }
      client.losesRequests = false
      client.losesReplies = false
      for tag in 2...last { try expect(client.wait(for: tag).0.first == UInt8(tag - 1)) }
    }
  }

  @Test func `the end of the trusting period ends each request of a chain once`() throws {
    var client = try busyClient(size: 100) { $0.epochLength = $0.window }
    for tag in UInt64(4)...40 { try client.handle(swap(tag, size: 100)) }
    var session = client.engine.session
    try #require(session.unfinished == 4)
    var effects: [ClientSession.Effect] = []
    session.handle(.abandon(tag: 0), at: .seconds(15 * 86_400), into: &effects)
    #expect(effects.count { if case .finished = $0 { true } else { false } } == 4)
    #expect(session.unfinished == 0)
  }

  @Test func `a leader can't run a chained request first`() throws {
    var cluster = try ManualCluster()
    let put = KeyValueStore.Command.put(key: [1], value: [1]).bytes
    let requests = zip(UInt64(1)..., [Request.separateCalls, Request.chainedCalls]).map {
      Request(
        number: $0, expiry: 100, operations: [$1, put], signer: cluster.client(),
        chain: cluster.chain)
    }
    for index in [1, 0, 1] {
      try cluster.submit(requests[index])
      cluster.run()
    }
    #expect(cluster.nodes[1].replies.map(\.body.outcome.isExecuted) == [false, true, true])
  }

  /// Refuses the fee of the second request. A call replies with as many bytes as it names.
  private struct Fees: ReplicatedApplication, BlockPolicy {
    enum Denied: String, Codable, Error { case poor }

    static let settings = Settings(name: "fees")

    func apply(_ size: Int, in tx: inout Transaction) throws(Denied) -> [UInt8] {
      Array(repeating: 0, count: size)
    }

    func begin(_ block: BlockInput, in tx: inout Transaction) {}

    func charge(_ request: Request, in tx: inout Transaction) throws(Denied) {
      if request.number == 2 { throw .poor }
    }

    func deadline(in state: Snapshot) -> Timestamp? { nil }
  }

  @Test func `a refused fee doesn't reopen an interrupted chain`() throws {
    let call = try CBOR.encode(40_000)
    let operations = [
      [Request.separateCalls, call, call, call], [Request.chainedCalls, call],
      [Request.chainedCalls, call],
    ]
    let requests = zip(UInt64(1)..., operations).map {
      Request(client: PublicKey(), number: $0, expiry: 1, operations: $1, signature: Signature())
    }
    let header = BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, payload: .zero)
    var deployment = try Deployment(Fees())
    let replies = deployment.execute(BlockInput(header, requests: requests)).replies
    #expect(zip(requests, replies).map { $0.isCompleted(by: $1) } == [false, false, false])
  }
}
