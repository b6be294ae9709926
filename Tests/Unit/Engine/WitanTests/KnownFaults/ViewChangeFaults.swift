import Testing
import WitanCrypto

@testable import Witan

/// F5, F20 and F23–F25: view changes. Each test names the changes to the core that turn it red.
struct ViewChangeFaults {
  // Red if `Selection` begins at any checkpoint but the highest.
  @Test("F20: a new view begins at the highest checkpoint of all its view-changes")
  func f20WatermarksComeFromAll() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    try cluster.execute(1...6, at: [0, 1, 2])
    #expect(cluster[0].stableCheckpoint?.sequence == 4)
    #expect(cluster[3].executed == 0)
    // r2 is cut off, and the view changes with r3, which has no checkpoint.
    cluster.delivers = { $0.to != 2 && $0.from != 2 }
    try cluster.submit(cluster.request(7))
    cluster.elapse { $0.haveExecuted(7, [0, 1, 3]) }
    cluster.elapse(.seconds(10))
    #expect(cluster.haveExecuted(7, [0, 1, 3]))
    #expect([0, 1, 3].allSatisfy { cluster[$0].view == cluster[0].view })
    #expect(cluster[0].view < 4, "no endless view changes")
  }

  // Red if `supportedView` returns the largest view, or doesn't need f + 1.
  @Test("F23, OSDI §4.5.2: a replica joins f + 1 later views at the smallest")
  func f23TheJoinRule() throws {
    var cluster = try ManualCluster(7, faulty: [1, 2, 3, 4, 5])
    cluster.send(.viewChange(cluster.viewChange(to: 9, by: 1)), to: 6)
    cluster.send(.viewChange(cluster.viewChange(to: 5, by: 2)), to: 6)
    #expect(cluster[6].view == 0)
    cluster.send(.viewChange(cluster.viewChange(to: 3, by: 3)), to: 6)
    #expect(cluster[6].view == 3)
    #expect(cluster.sent(.viewChange, by: 6).map(\.statement.view) == [3])
    #expect(cluster.suspicions(of: 6) == [.joined])
  }

  // Red if view-changes are counted by number instead of by their signers' weight.
  @Test("F24, OSDI §4.5.2: members within the fault bound can't force a view change")
  func f24OneCantDragAll() throws {
    var cluster = try ManualCluster(faulty: [3])
    for view in UInt64(1)...200 {
      let change = cluster.viewChange(to: View(view), by: 3)
      for index in 0...2 { cluster.send(.viewChange(change), to: index) }
    }
    for index in 0...2 {
      cluster.send(.viewChange(cluster.viewChange(to: View(.max), by: 3)), to: index)
    }
    #expect(cluster.views == [0, 0, 0])
    try cluster.submit(cluster.request(1))
    cluster.elapse(.seconds(10))
    #expect(cluster.views == [0, 0, 0])
    #expect(cluster.correct.map { cluster[$0].executed } == [1, 1, 1])
  }

  // Red if the agreement handlers ignore the phase.
  @Test("F25, OSDI §4.4: a replica that left a view neither votes nor counts votes in it")
  func f25TheOldViewIsOver() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let block = cluster.blocks(1...1)[0]
    cluster.send(cluster.propose(block, by: 0), to: 3)
    cluster.suspectLeader(at: 3)
    #expect(cluster[3].view == 1 && cluster[3].phase == .changingView)
    #expect(cluster.send(cluster.prepare(block, by: 1), to: 3) == .staleView)
    #expect(cluster.send(cluster.prepare(block, by: 2), to: 3) == .staleView)
    for index in 0...2 {
      #expect(cluster.send(cluster.commit(block, by: index), to: 3) == .staleView)
    }
    let second = cluster.blocks(1...2)[1]
    #expect(cluster.send(cluster.propose(second, by: 0), to: 3) == .staleView)
    #expect(cluster.sent(.commit, by: 3).isEmpty)
    #expect(cluster.sent(.prepare, by: 3).count == 1)
    #expect(cluster.decided(by: 3).isEmpty)
  }

  @Test(
    "F25: a new-view doesn't take a replica back to a view that it has left",
    arguments: [1, 2] as [View])
  func f25NoWayBack(awaited: View) throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    cluster.leave(3, for: awaited)
    let changes = (0...2).map { cluster.viewChange(to: 1, by: $0) }
    let rejection = cluster.open(cluster.newView(1, from: changes), of: changes, at: 3)
    #expect(rejection == (awaited == 1 ? nil : .staleView))
    #expect(cluster[3].view == awaited && (cluster[3].phase == .active) == (awaited == 1))
  }

  // Red if a late verdict causes a prepare.
  @Test("F25: a verdict that arrives after its view causes no vote")
  func f25LateVerdicts() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    cluster.verdict = { _, _ in nil }
    let block = cluster.blocks(1...1)[0]
    cluster.send(cluster.propose(block, by: 0), to: 3)
    while cluster[3].phase == .active { #expect(cluster.fire(.progress, at: 3) == true) }
    cluster.handle(.response(.validated(block.digest, .valid)), at: 3)
    #expect(cluster.sent(.prepare, by: 3).isEmpty)
  }

  // Red if `enterView` accepts early proposals before the selected blocks.
  @Test("F5, F19: an early proposal doesn't replace a prepared block")
  func f5EarlyProposalsComeLast() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...5)
    let other = cluster.block(5, after: blocks[3].digest, by: 1, [cluster.request(9, by: 5)])
    let summary = cluster.summary(after: blocks[3].header)
    let changes = [
      cluster.viewChange(to: 1, by: 0),
      cluster.viewChange(
        to: 1, by: 1, stable: cluster.certificate(summary),
        locks: [cluster.lock(blocks[4], by: [1, 2])]),
      cluster.viewChange(to: 1, by: 2),
    ]
    // r3 knows a later view-change of r1, so that it learns of the checkpoint only when it enters
    // the view.
    cluster.send(.viewChange(cluster.viewChange(to: 2, by: 1)), to: 3)
    for index in [0, 2] { cluster.send(.viewChange(changes[index]), to: 3) }
    cluster.send(cluster.propose(other, by: 1, view: 1), to: 3)
    cluster.send(.newView(cluster.newView(1, from: changes, by: 1)), to: 3)
    cluster.send(.viewChange(changes[1]), to: 3)
    #expect(cluster[3].stableCheckpoint?.sequence == 4)
    #expect(cluster[3].gatheredEvidence.map(\.culprit) == [1], "two proposals for one place")
    cluster.send(.block(cluster.seal(.block, blocks[4], view: 1, at: 5, by: 1)), to: 3)
    try cluster.restart(3)
    let prepared = cluster.sent(.prepare, by: 3).map(\.statement.digest)
    #expect(!prepared.contains(other.digest))
  }

  // Red if a proposal is accepted at or below the checkpoint that its view began from.
  @Test("F5: proposals below a view's first checkpoint are refused, even after a restart")
  func f5BelowTheBase() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...4)
    let certificate = cluster.certificate(cluster.summary(after: blocks[3].header))
    let changes = [
      cluster.viewChange(to: 1, by: 0), cluster.viewChange(to: 1, by: 1, stable: certificate),
      cluster.viewChange(to: 1, by: 2),
    ]
    #expect(cluster.open(cluster.newView(1, from: changes, by: 1), of: changes, at: 3) == nil)
    // It crashes after it has written the new-view, and nothing later.
    let records = cluster.nodes[3].records
    let opened = try #require(records.firstIndex { if case .opened = $0 { true } else { false } })
    let isStable = { (record: Journal.Record) in if case .stable = record { true } else { false } }
    cluster.nodes[3].records = records[...opened].filter { !isStable($0) }
    cluster.crash(3)
    try cluster.restart(3)
    #expect(
      cluster[3].view == 1 && cluster[3].phase == .active && cluster[3].stableCheckpoint == nil)
    let other = cluster.block(1, by: 1, [cluster.request(9, by: 5)])
    #expect(cluster.send(cluster.propose(other, by: 1, view: 1), to: 3) == .staleSequence)
    #expect(cluster.sent(.prepare, by: 3).isEmpty)
  }
}
