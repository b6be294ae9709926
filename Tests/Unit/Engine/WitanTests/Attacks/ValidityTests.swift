import Testing
import WitanCrypto

@testable import Witan

/// Blocks that were valid when they were prepared and no longer are.
struct ValidityTests {
  /// r0 and r1 of seven are faulty. r0 proposes two valid blocks, and r1 prepares the second only
  /// towards r2, which locks it. After the first is executed, the second isn't valid any more.
  // Red if blocks that a new view proposes again are validated again.
  @Test(
    "A locked block is agreed on although it would no longer be valid",
    arguments: [true, false])
  func lockedBlock(expires: Bool) throws {
    var cluster = try ManualCluster(7, faulty: [0, 1])
    let correct = [2, 3, 4, 5, 6]
    let blocks = cluster.blocks(1...2, client: 9)
    for index in correct { cluster.send(cluster.propose(blocks[0], by: 0), to: index) }
    for index in [2, 3, 4] { cluster.send(cluster.propose(blocks[1], by: 0), to: index) }
    cluster.send(cluster.prepare(blocks[1], by: 1), to: 2)
    cluster.run()
    #expect(cluster.haveExecuted(1, correct))
    #expect(correct.filter { cluster[$0].window[2].lock != nil } == [2])
    let second = blocks[1].digest
    if expires {
      cluster.verdict = { _, block in
        block.digest == second ? .invalid(InvalidBlockError("its client has no deposit")) : .valid
      }
    }
    try cluster.submit(cluster.request(1, by: 1))
    let begin = cluster.now
    while cluster.now - begin < .seconds(60), !correct.allSatisfy({ cluster[$0].executed == 3 }) {
      cluster.elapse(.milliseconds(50))
    }
    #expect(cluster.haveExecuted(3, correct))
    #expect(cluster.now - begin < .seconds(10))
  }
}
