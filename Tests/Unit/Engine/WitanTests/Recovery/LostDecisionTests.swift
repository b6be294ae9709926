import Testing
import WitanSimulation

@testable import Witan

/// Replicas reply before a decision is durable.
struct LostDecisionTests {
  private var cluster: ManualCluster

  init() throws {
    cluster = try ManualCluster()
    try cluster.execute(1)
    try #require(cluster.nodes.allSatisfy { $0.replies.count == 1 && $0.recovery.lastDecided == 0 })
  }

  private mutating func fastRead(at index: Int) throws -> Outcome? {
    let query = Query(
      number: 1, mode: .fast, content: KeyValueStore.values[[1]].question, signer: cluster.client(),
      chain: cluster.chain)
    return try cluster.ask(query, at: index)?.body.outcome
  }

  @Test mutating func `an idle replica writes its decisions`() {
    cluster.elapse(.seconds(3))
    #expect(cluster.nodes.allSatisfy { $0.recovery.lastDecided == 1 })
  }

  @Test mutating func `after a power failure of all, no read or probe misses the write`() throws {
    let before = try fastRead(at: 1)
    for index in 0..<4 { try cluster.restart(index) }
    #expect(try fastRead(at: 1) == .refused(.notServing))
    #expect(cluster.nodes[1].host.retainState(isCertified: false) == nil)
    try cluster.submit(cluster.request(0, expiry: 0), to: [1])
    #expect(cluster.nodes[1].replies.last?.body.lastNumber == 1)

    cluster.elapse { cluster in cluster.correct.allSatisfy { cluster[$0].executed == 1 } }
    #expect(try fastRead(at: 1) == before)
  }

  @Test func `a successor keeps the block`() throws {
    let source = Succession.Source(records: cluster.nodes[2].records, pages: MemoryPages())
    #expect(
      try Succession(of: cluster.genesis, sources: [source], scheme: cluster.scheme).lastKept == 1)
  }
}
