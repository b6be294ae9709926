import Testing

@testable import Witan

struct EmptyBlockTests {
  @Test(
    "One empty block certifies a write within a second, also if a member fails",
    arguments: [nil, 0, 3])
  func certifies(crashed: Int?) throws {
    var cluster = try ManualCluster { $0 = Parameters() }
    cluster.elapse(.seconds(5))
    try cluster.execute(1)
    if let crashed { cluster.crash(crashed) }
    cluster.elapse(.seconds(1))
    #expect(cluster[1].stableSequence == 2 && cluster.suspicions.isEmpty == (crashed != 0))
    // No later checkpoint replaces the votes that it has missed.
    if let crashed { try cluster.restart(crashed) }
    cluster.elapse(.seconds(20))
    #expect((0..<4).allSatisfy { cluster[$0].executed == 2 && cluster[$0].stableSequence == 2 })
    #expect(cluster.views.allSatisfy { $0 == (crashed == 0 ? 1 : 0) })
  }

  @Test("A state that is being read isn't collected")
  func retained() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    let retained = cluster.nodes[0].host.retainState(isCertified: true)
    let (store, _, root) = try #require(retained)
    try cluster.execute(5...40)
    #expect(try cluster.pages(of: 0).contains(store.root) && !cluster.pages(of: 1).contains(root))
    cluster.nodes[0].host.release(root, isDamaged: false)
    try cluster.execute(41...60)
    #expect(!cluster.pages(of: 0).contains(root))
  }
}
