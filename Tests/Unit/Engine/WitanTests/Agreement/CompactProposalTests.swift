import Testing
import WitanSimulation

@testable import Witan

struct CompactProposalTests {
  private func cluster(faulty: Set<Int> = []) throws -> ManualCluster {
    try ManualCluster(faulty: faulty) { $0.digestThreshold = 0 }
  }

  private func included(byLeaderOf cluster: ManualCluster) -> [Int] {
    cluster.nodes[0].sent.compactMap {
      if case .compactPrePrepare(let proposal) = $0 { proposal.body.included.count } else { nil }
    }
  }

  private func proposal(of block: Block, view: View = 0, in cluster: ManualCluster) -> Message {
    .compactPrePrepare(
      cluster.seal(
        .prePrepare, CompactBlock(block, including: []), view: view, at: block.header.height,
        by: 0))
  }

  @Test(arguments: [false, true])
  func `backups take the requests from their clients`(isLate: Bool) throws {
    var cluster = try cluster()
    if isLate { try cluster.execute(1, at: [0]) }
    try cluster.execute(1)
    #expect(cluster.haveExecuted(1))
    #expect(included(byLeaderOf: cluster) == [0])
  }

  @Test(arguments: [[0], [0, 1]])
  func `a client that leaves members out doesn't depose the leader`(receivers: [Int]) throws {
    var cluster = try cluster()
    // More bytes than the allowances for fetched blocks.
    let value = [UInt8](repeating: 1, count: 60_000)
    for number in UInt64(1)...100 {
      try cluster.submit(cluster.request(number, .put(key: [1], value: value)), to: receivers)
      cluster.elapse(.milliseconds(11))
      try #require(cluster.haveExecuted(SequenceNumber(number)))
    }
    #expect(cluster.correct.allSatisfy { cluster[$0].view == 0 })
  }

  @Test func `a backup gets the missing requests once, and only of a proposal that was sent`()
    throws
  {
    var cluster = try cluster(faulty: [3])
    let query = Message.fetchRequests(
      cluster.seal(.fetchRequests, MissingRequests(indices: [0, 0, .max]), at: 1, by: 3))
    cluster.withhold(.validate)
    try cluster.execute(1)
    #expect(cluster.send(query, to: 0) == .staleSequence)
    cluster.answerWithheld()
    #expect(cluster.send(query, to: 0) == nil)
    #expect(cluster.send(query, to: 0) == .duplicate)
    #expect(included(byLeaderOf: cluster) == [0, 1])
  }

  @Test(arguments: [[1, 1], [1, 2, 3]] as [[UInt64]])
  func `digests can't make a block with a request twice, or beyond the limit`(clients: [UInt64])
    throws
  {
    var cluster = try ManualCluster(faulty: [0]) {
      ($0.blockByteLimit, $0.requestByteLimit) = (800, 800)
    }
    let requests = try clients.map { try cluster.submit(cluster.request(1, by: $0)) }
    #expect(cluster.send(proposal(of: cluster.block(1, requests), in: cluster), to: 1) != nil)
    #expect(cluster.sent(.prepare, by: 1).isEmpty)
  }

  @Test func `a leader that names unknown requests fills no memory, and is replaced`() throws {
    var cluster = try cluster(faulty: [0])
    for (client, view) in [(1, 0), (2, 0), (3, 4)] as [(UInt64, View)] {
      for block in cluster.blocks(1...40, client: client) {
        cluster.broadcast(proposal(of: block, view: view, in: cluster))
      }
    }
    #expect(cluster.nodes[1].host.engine.incomplete.count == 16, "one for each slot")
    try cluster.execute(1)
    cluster.elapse { $0.haveExecuted(1) }
    #expect(cluster.haveExecuted(1))
    #expect(cluster.nodes[1].host.engine.incomplete.isEmpty)
  }

  @Test func `a request that the digests don't name is damage, and no fault of the leader`() throws
  {
    let cluster = try cluster()
    let compact = CompactBlock(cluster.blocks(1...1)[0], including: [cluster.request(2)])
    #expect(throws: FormatError.self) { try CompactBlock(decoding: compact.encoded) }
  }

  @Test func `an answer that the client has overtaken isn't checked`() throws {
    var cluster = try cluster()
    try cluster.execute(1)
    let frame = try #require(cluster.last(.prePrepare, by: 0)).encoded
    let isRedundant = cluster.nodes[1].replica.isRedundant(proposal: frame)
    #expect(isRedundant)
  }
}
