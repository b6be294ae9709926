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
}
