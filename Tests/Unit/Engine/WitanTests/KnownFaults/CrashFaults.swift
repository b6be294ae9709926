import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// F19: a replica crashes after any of its records, restarts from them, and is provoked in every
/// way. It must not contradict anything that it may have sent before.
///
/// Red if a record isn't written before the messages that depend on it, or isn't restored.
struct CrashFaults {
  /// Outside a sweep it tries each `step`th case, so that the provocations rotate over the crashes.
  private func expectNoContradiction(
    in run: ManualCluster, _ indices: [Int], every step: Int = 1
  ) throws {
    let verifier = try #require(
      run.correct.map { run[$0].verifier }.max { $0.latestEpoch < $1.latestEpoch })
    let cases = indices.flatMap { index in
      (0...run.nodes[index].records.count).flatMap { count in
        Provocation.allCases.map { (index, count, $0) }
      }
    }
    for (index, count, provocation) in cases.sweep(every: step) {
      var cluster = try run.afterCrash(of: index, keeping: count)
      try cluster.provoke(index, by: provocation, of: run)
      // After another restart, the messages since the first one bind it too.
      try cluster.restart(index)
      try cluster.leadOnce(index)
      let position = Comment("r\(index) after \(count) records, \(provocation)")
      #expect(cluster.convictions(of: index, knowing: verifier).isEmpty, position)
      #expect(cluster[index].violatedInvariant == nil, position)
    }
  }

  @Test("F19, OSDI §4.2: a backup that crashes while it agrees on a block")
  func f19Backup() throws {
    var run = try ManualCluster()
    try run.submit(run.request(1))
    run.run()
    #expect(run[1].executed == 1)
    try expectNoContradiction(in: run, [1, 3])
  }

  @Test("F19: a leader that crashes while it proposes two blocks")
  func f19Leader() throws {
    var run = try ManualCluster()
    try run.submit(run.request(1))
    try run.submit(run.request(2, by: 1))
    #expect(run.sent(.prePrepare, by: 0).count == 2, "both are proposed at once")
    run.run()
    #expect(run[0].executed == 2)
    try expectNoContradiction(in: run, [0])
  }

  /// A block is prepared and not decided before the view changes. Then the leader gets the
  /// view-changes again.
  private func viewChange() throws -> ManualCluster {
    var run = try ManualCluster()
    try run.submit(run.request(1))
    run.run()
    run.delivers = { $0.kind != .commit }
    try run.submit(run.request(2))
    run.run()
    for index in 0...3 { run.suspectLeader(at: index) }
    run.delivers = { _ in true }
    run.elapse(.seconds(1))
    #expect(run.correct.allSatisfy { run[$0].view == 1 && run[$0].executed == 2 })
    let leader = Int(run[0].currentLeader.rawValue)
    for other in 0...3 where other != leader {
      for message in run.nodes[other].sent {
        guard case .viewChange = message else { continue }
        run.send(message, to: leader)
      }
    }
    try run.submit(run.request(3))
    run.run()
    return run
  }

  @Test("F19: the new leader, the old one and a backup that crash during a view change")
  func f19ViewChange() throws {
    let run = try viewChange()
    let leader = Int(run[0].currentLeader.rawValue)
    try expectNoContradiction(in: run, [leader])
    #expect(leader != 0)
    try expectNoContradiction(in: run, [0, leader == 3 ? 2 : 3], every: 3)
  }

  @Test("F19: a replica that crashes around a checkpoint")
  func f19Checkpoint() throws {
    var run = try ManualCluster()
    try run.execute(1...5)
    #expect(run[2].stableCheckpoint?.sequence == 4)
    try expectNoContradiction(in: run, [0, 2], every: 3)
  }

  @Test("F19: a replica that crashes while it fetches a state and votes on it")
  func f19StateTransfer() throws {
    var run = try ManualCluster { $0.window = 8 }
    // It votes before it is cut off.
    try run.submit(run.request(1))
    run.run()
    run.delivers = { $0.to != 3 && $0.from != 3 }
    try run.execute(2...20, at: [0, 1, 2])
    run.inFlight = []
    run.delivers = { _ in true }
    run.elapse { $0[3].executed == 20 }
    run.elapse(.seconds(5))
    try run.submit(run.request(21))
    run.run()
    #expect(run[3].executed == 21)
    #expect(
      run.nodes[3].reports.contains {
        if case .transferEnded = $0 { true } else { false }
      })
    #expect(run.sent(.commit, by: 3).contains { $0.statement.sequence == 21 })
    try expectNoContradiction(in: run, [3], every: 2)
  }

  @Test("F19: a replica that crashes during an epoch change")
  func f19EpochChange() throws {
    var run = try ManualCluster { $0.epochLength = 4 }
    try run.reconfigure(to: run.reweighted([2, 2, 2, 2]), until: 6)
    #expect(run.correct.allSatisfy { run[$0].epoch == 1 && run[$0].executed == 6 })
    try expectNoContradiction(in: run, [0, 1, 2], every: 3)
  }

  // Red if an application that was restored from a state admits no requests.
  @Test("F27: replicas that all restart from a checkpoint accept requests")
  func f27RestartOfAll() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    for index in 0...3 { cluster.crash(index) }
    cluster.inFlight = []
    for index in 0...3 { try cluster.restart(index) }
    #expect(cluster.nodes.allSatisfy { $0.host.hosted.executed == 4 })
    try cluster.execute(5)
    #expect(cluster.haveExecuted(5))
  }
}
