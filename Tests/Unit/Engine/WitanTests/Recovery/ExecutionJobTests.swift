import Testing
import WitanSimulation

@testable import Witan

struct ExecutionJobTests {
  @Test(arguments: [false, true])
  func `a block that ends while the state is replaced leads to no false checkpoint`(
    isReplacedFirst: Bool
  ) throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...3)
    cluster.withhold(.execute, at: [3])
    try cluster.execute(4)
    cluster.flushJournals()
    guard case .execute(let execution)? = cluster.withheld.popLast()?.question,
      let job = cluster.nodes[3].host.begin(execution)
    else { throw CancellationError() }
    cluster.answerWithheld()

    if isReplacedFirst {
      cluster.nodes[3].host.engine.recordDamage()
      cluster.perform(at: 3)
    }
    let response = cluster.nodes[3].host.finish(job.run())
    #expect((response == nil) == isReplacedFirst)
    if !isReplacedFirst { cluster.nodes[3].host.engine.recordDamage() }
    if let response { cluster.handle(.response(response), at: 3) }
    cluster.elapse(.seconds(5))
    #expect(cluster[3].stableSequence == 4 && !cluster.hasDiverged(3))
  }

  @Test(arguments: [false, true])
  func `a block has no result if its state is found to be wrong meanwhile`(isWrong: Bool) throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...5)
    for block in blocks.dropLast() { cluster.send(cluster.decide(block), to: 3) }
    cluster.withhold(.execute)
    cluster.send(cluster.decide(blocks[4]), to: 3)
    guard case .execute(let execution)? = cluster.withheld.popLast()?.question,
      let job = cluster.nodes[3].host.begin(execution)
    else { throw CancellationError() }

    for index in 0...2 where isWrong {
      let vote = cluster.vote(.checkpoint, for: blocks[0].digest, at: 4, by: index)
      cluster.send(.checkpoint(vote), to: 3)
    }
    try #require(cluster.hasDiverged(3) == isWrong)
    let response = cluster.nodes[3].host.finish(job.run())
    #expect((response == nil) == isWrong)
  }
}
