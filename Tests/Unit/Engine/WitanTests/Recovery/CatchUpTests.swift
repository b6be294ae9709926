import Testing

@testable import Witan

/// r3 misses some blocks, and then hears the others again.
struct CatchUpTests {
  @Test func `an idle member gets all the blocks that it has missed in one answer`() throws {
    var cluster = try ManualCluster { ($0.checkpointInterval, $0.window) = (64, 128) }
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    for number in UInt64(1)...50 { try cluster.execute(number, at: [0, 1, 2]) }
    cluster.delivers = { _ in true }
    cluster.elapse(.milliseconds(1_500))
    #expect(cluster.haveExecuted(50))
  }

  @Test func `a member that fetches a state replies to the requests that ran in it`() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    let request = cluster.request(1, by: 7)
    try cluster.submit(request, over: 1)
    for number in UInt64(1)...40 { try cluster.execute(number, at: [0, 1, 2]) }
    cluster.delivers = { _ in true }
    cluster.elapse(until: { $0.haveExecuted(41) })
    #expect(!cluster.executed(by: 3).contains(1))
    #expect(cluster.results(for: request, from: 3) == cluster.results(for: request, from: 0))
  }

  @Test func `a slow member answers a probe from behind the stable checkpoint`() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.execute, at: [3])
    try cluster.execute(1...cluster[0].parameters.checkpointInterval)
    // The new view tells it of the checkpoint.
    for index in 0...3 { cluster.suspectLeader(at: index) }
    cluster.run()
    try #require(cluster[3].stableSequence > cluster[3].executed)
    let probe = Request(
      number: 0, expiry: 0, operations: [[1]], signer: cluster.client(),
      chain: cluster.genesis.digest)
    try cluster.submit(probe)
    let outcomes = cluster.results(for: probe, from: 3)
    #expect(outcomes.count == 1 && outcomes != [.refused(.notServing)])
  }
}
