import Testing
import WitanCrypto

@testable import Witan

/// Faulty members obtain a prepared certificate for a block and withhold the block. A new leader
/// must not wait for it forever, open its view with it, or lose a block that a correct member has
/// locked.
struct WithheldBlockTests {
  /// r0 and r1 of seven are faulty. r2, r3 and r4 prepare a block of r0, and r1 prepares it only
  /// towards r0. So only the faulty two have a prepared certificate. r1 opens view 1 without it and
  /// proposes another block. From then on both show the certificate to each leader and answer no
  /// questions.
  // Red if a leader selects a block that it doesn't have.
  @Test(
    "Certificates for a withheld block don't stop leaders from opening views",
    arguments: [true, false])
  func withheld(showsCertificate: Bool) throws {
    var cluster = try ManualCluster(7, faulty: [0, 1])
    let correct = [2, 3, 4, 5, 6]
    let wanted = try cluster.submit(cluster.request(1, by: 1))
    cluster.run()
    let withheld = cluster.block(1, by: 0, [cluster.request(1, by: 9)])
    for index in [2, 3, 4] { cluster.send(cluster.propose(withheld, by: 0), to: index) }
    cluster.run()
    #expect(correct.allSatisfy { cluster[$0].locks.isEmpty })

    while cluster[2].view == 0 { cluster.elapse(.milliseconds(100)) }
    cluster.run()
    let changes = correct.map { cluster.viewChange(to: 1, of: $0) }.compactMap { $0 }
    let opening = cluster.newView(1, from: changes, by: 1)
    for index in correct { cluster.send(.newView(opening), to: index) }
    cluster.run()
    let other = cluster.block(1, by: 1, [wanted])
    for index in [2, 3, 4] { cluster.send(cluster.propose(other, by: 1, view: 1), to: index) }
    cluster.run()

    let lock = cluster.lock(withheld, by: [1, 2, 3, 4])
    var shown: [Int: UInt64] = [:]
    let begin = cluster.now
    while cluster.now - begin < .seconds(60), !correct.allSatisfy({ cluster[$0].executed == 1 }) {
      for index in correct {
        var view = cluster[index].view.rawValue + 1
        while view % 7 != UInt64(index) { view += 1 }
        guard shown.updateValue(view, forKey: index) != view else { continue }
        for faulty in [0, 1] {
          let change = cluster.viewChange(
            to: View(view), by: faulty, locks: showsCertificate ? [lock] : [])
          cluster.send(.viewChange(change), to: index)
        }
      }
      cluster.elapse(.milliseconds(50))
    }
    #expect(cluster.haveExecuted(1, correct))
    #expect(cluster.now - begin < .seconds(10))
  }

  /// r0 and eight light members are faulty. Only r2 is locked on r0's blocks. The light members show the
  /// same locks to r3, the next leader, and serve no block.
  // Red if a leader asks a fixed number of the members that show a lock in each round.
  @Test("Light members that claim to have a block don't hide the member that has it")
  func falseHolders() throws {
    let light = Array(4..<12)
    var cluster = try ManualCluster(
      powers: [100, 100, 100, 100] + light.map { _ in 1 }, faulty: Set([0] + light), observers: 0,
      parameters: Parameters.withoutDelays, name: "light", at: .seconds(1))
    cluster.elapse(.seconds(4))
    let blocks = cluster.blocks(1...9, client: 9)
    for block in blocks { cluster.send(cluster.propose(block, by: 0), to: 2) }
    cluster.run()
    for block in blocks { cluster.send(cluster.prepare(block, by: 1), to: 2) }
    cluster.run()
    let locks = cluster[2].locks
    try #require(locks.count == 9 && cluster.members.leader(of: 1).index == 3)
    for index in light {
      cluster.send(.viewChange(cluster.viewChange(to: 1, by: index, locks: locks)), to: 3)
    }
    for index in 1...3 { cluster.suspectLeader(at: index) }
    cluster.elapse(.milliseconds(150))
    #expect(cluster[3].view == 1 && cluster[3].phase == .active, "before the timeout")
    cluster.elapse(.seconds(1))
    #expect(cluster.haveExecuted(9, [1, 2, 3]))
  }

  /// r0 proposes blocks to r2, r3 and r4, and r1 prepares them only towards r2, which locks them.
  /// r5, the next leader, has none of them.
  private func lockedAlone(_ count: UInt64) throws -> ManualCluster {
    var cluster = try ManualCluster(7, faulty: [0, 1]) {
      ($0.checkpointInterval, $0.window) = (128, 256)
    }
    for block in cluster.blocks(1...count, client: 9) {
      for index in [2, 3, 4] { cluster.send(cluster.propose(block, by: 0), to: index) }
      cluster.send(cluster.prepare(block, by: 1), to: 2)
    }
    cluster.run()
    #expect(cluster[2].locks.count == Int(count) && cluster[3].locks.isEmpty)
    for index in 2...6 { cluster.leave(index, for: 5) }
    return cluster
  }

  // Red if the blocks are requested one after the other.
  @Test("A leader requests all blocks that it lacks at once")
  func asksAtOnce() throws {
    var cluster = try lockedAlone(Proposer.depth)
    var delays = 0
    while cluster[5].phase == .changingView, delays < 10 {
      let envelopes = cluster.inFlight
      cluster.inFlight = []
      for envelope in envelopes where !cluster.faulty.contains(envelope.to) {
        cluster.send(envelope.message, to: envelope.to, from: envelope.from)
      }
      delays += 1
    }
    #expect(cluster[5].phase == .active && cluster[5].view == 5)
    // One delay each for view-changes, questions and answers.
    #expect(delays == 3)
  }

  // Red if missing blocks are requested only once.
  @Test("A leader repeats its requests when the answers are lost", arguments: [0, 1])
  func asksAgain(lost: Int) throws {
    var cluster = try lockedAlone(1)
    try cluster.submit(cluster.request(1, by: 1))
    let begin = cluster.now
    while cluster[5].phase == .changingView, cluster.now - begin < .seconds(2) {
      let answers = cluster.sent(.block, by: 2).count
      cluster.delivers = { if case .block = $0.message { answers >= lost } else { true } }
      cluster.elapse(.milliseconds(10))
    }
    #expect(cluster[5].phase == .active && cluster[5].view == 5)
  }

  // Red if a leader that waits for its view keeps unrequested blocks.
  @Test("A leader that waits for its view keeps only requested blocks, and each once")
  func unaskedBlocks() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1])
    cluster.leave(5, for: 5)
    let blocks = [0, 1].map { cluster.block(1, by: $0, [cluster.request(UInt64($0 + 1), by: 9)]) }
    for (faulty, block) in blocks.enumerated() {
      let others = [0, 1, 2, 3, 4].filter { $0 != faulty }.map(\.replicaID)
      let lock = cluster.lock(block, view: View(UInt64(faulty)), by: others)
      cluster.send(.viewChange(cluster.viewChange(to: 5, by: faulty, locks: [lock])), to: 5)
    }
    let records = cluster.nodes[5].records.count
    for time in 0..<100 {
      let block = blocks[time % 2]
      cluster.send(.block(cluster.seal(.block, block, at: 1, by: time % 2)), to: 5)
    }
    #expect(cluster.nodes[5].records.count == records)
  }
}

extension ManualCluster {
  /// The view-change that a correct replica sent for a view.
  fileprivate func viewChange(to view: View, of index: Int) -> ViewChange? {
    for case .viewChange(let change) in nodes[index].sent where change.statement.view == view {
      return change
    }
    return nil
  }
}
