import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// F19: the durability of votes. Each test names the changes to the core that turn it red.
struct DurabilityFaults {
  /// A run with agreement, a view change, checkpoints and an epoch change.
  private func eventfulRun() throws -> ManualCluster {
    var cluster = try ManualCluster { $0.epochLength = 8 }
    try cluster.execute(1...3)
    // This block is prepared and not decided before the view changes.
    cluster.delivers = { $0.kind != .commit }
    try cluster.execute(4)
    cluster.elapse(.seconds(3))
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(10))
    let heavier = cluster.reweighted([2, 2, 2, 2])
    try cluster.submit(cluster.request(5, .reconfigure(heavier)))
    for number in UInt64(6)...13 {
      cluster.elapse(.seconds(1))
      try cluster.submit(cluster.request(number))
    }
    cluster.elapse(.seconds(1))
    return cluster
  }

  // Red if the result depends on how the records are grouped.
  // Red if a compacted journal loses votes or locks.
  @Test("F19: a journal recovers to the same state if it is read in parts or compacted")
  func f19WholeIsItsParts() throws {
    let cluster = try eventfulRun()
    for node in cluster.nodes {
      var recordByRecord = Journal.Recovery()
      for record in node.records { recordByRecord.replay(record) }
      for cut in (0...node.records.count).sweep(every: 3) {
        var inParts = Journal.Recovery()
        inParts.replay(contentsOf: node.records[..<cut])
        inParts.replay(contentsOf: node.records[cut...])
        #expect(inParts.compacted == recordByRecord.compacted)
      }
      for cut in stride(from: 0, through: node.records.count, by: 3) {
        let whole = Journal.Recovery(node.records.prefix(cut))
        let compacted = Journal.Recovery(whole.compacted)
        let replicas = [whole, compacted].map {
          Replica(
            genesis: cluster.genesis, identity: node.id, signer: node.signer,
            scheme: cluster.scheme, recovering: $0)
        }
        #expect(replicas[0].view == replicas[1].view)
        #expect(replicas[0].phase == replicas[1].phase)
        #expect(replicas[0].epoch == replicas[1].epoch)
        #expect(replicas[0].locks == replicas[1].locks)
        #expect(replicas[0].stableCheckpoint == replicas[1].stableCheckpoint)
        #expect(replicas[1].violatedInvariant == nil)
      }
    }
  }

  // Red if a rewritten journal omits a state that becomes stable later.
  @Test("F19: a journal that is rewritten at any point recovers to the same certified state")
  func f19StatesFromAnyCut() throws {
    var restarted = try eventfulRun()
    restarted.delivers = { $0.kind != .checkpoint }
    for number in UInt64(14)...30 {
      if number == 23 { try restarted.restart(1) }
      try restarted.submit(restarted.request(number, by: UInt64(number % 3)))
      restarted.elapse(.seconds(1))
    }
    var replaced = try ManualCluster.withDamagedState(until: 8)
    replaced.elapse(.seconds(1))
    for cluster in [restarted, replaced] {
      for node in cluster.nodes {
        let foundation = try #require(node.recovery.foundation)
        for cut in (0...node.records.count).sweep(every: 3) {
          let whole = Journal.Recovery(node.records.prefix(cut))
          var rewritten = Journal.Recovery(whole.compacted)
          #expect(rewritten.compacted == whole.compacted)
          rewritten.replay(contentsOf: node.records[cut...])
          #expect(rewritten.foundation == foundation)
        }
      }
    }
  }

  // Red if a state is signed without checking for an earlier signature at its checkpoint.
  @Test("F29: a replica whose state was replaced signs no second state at a checkpoint")
  func f29ExecutedAgain() throws {
    var cluster = try ManualCluster.withDamagedState(until: 8)
    cluster.elapse(.seconds(1))
    #expect(cluster[3].executed == 8)
    try cluster.restart(3)
    cluster.elapse(.seconds(1))
    #expect(cluster[3].executed == 8)
    #expect(Set(cluster.sent(.checkpoint, by: 3).map(\.statement)).count == 2)
  }

  // Red if a state is signed without checking for a signature from before the restart.
  @Test("F29: a replica that reaches another state after a restart doesn't sign it")
  func f29AnotherVersion() throws {
    var elsewhere = try ManualCluster()
    try elsewhere.submit(elsewhere.request(1, .put(key: [99], value: [1])))
    elsewhere.run()
    var cluster = try ManualCluster()
    cluster.delivers = { $0.kind != .checkpoint }
    try cluster.execute(1...4)
    let vote = try #require(cluster.sent(.checkpoint, by: 3).first)
    cluster.withhold(.execute, at: [3])
    try cluster.restart(3)
    cluster.replaceState(of: 3, by: elsewhere.nodes[0].host.application, at: 0)
    cluster.answerWithheld()
    #expect(cluster[3].executed == 4)
    #expect(cluster.sent(.checkpoint, by: 3).allSatisfy { $0.statement == vote.statement })
    // The others' certificate decides which state is right.
    cluster.delivers = { _ in true }
    cluster.elapse { $0.hasDiverged(3) }
    #expect(cluster.hasDiverged(3))
  }

  // Red if `locks` omits locks above the last stable checkpoint.
  @Test("F19: a view-change shows all locks above the last stable checkpoint")
  func f19UnstableCheckpointsHideNothing() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.kind != .checkpoint }
    try cluster.execute(1...9)
    #expect(cluster[3].executed == 9 && cluster[3].stableCheckpoint == nil)
    try cluster.restart(3)
    try cluster.submit(cluster.request(10))
    cluster.suspectLeader(at: 3)
    let change = try #require(cluster.lastViewChange(by: 3))
    try #require(change.body.locks.count >= 9)
    #expect(
      change.body.locks.map(\.header.height)
        == (1...change.body.locks.count).map {
          SequenceNumber(UInt64($0))
        })
  }

  // Red if a decision too far ahead of execution isn't restored.
  @Test("F19: a stable checkpoint far above a replica's own state hides no lock")
  func f19StableFarAboveTheFoundation() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...18)
    // r3 executes 12 blocks without a stable checkpoint, so that it restarts from the genesis.
    for block in blocks.prefix(12) {
      cluster.send(cluster.decide(block), to: 3)
    }
    // Then it learns of a certified state more than a window above the genesis.
    let summary = cluster.summary(after: blocks[15].header)
    cluster.send(cluster.manifest(cluster.certificate(summary)), to: 3)
    #expect(cluster[3].executed == 12 && cluster[3].stableCheckpoint?.sequence == 16)
    // It learns of a decision above and commits to the next block.
    cluster.send(cluster.decide(blocks[16]), to: 3)
    cluster.send(cluster.propose(blocks[17], by: 0), to: 3)
    for index in 1...2 { cluster.send(cluster.prepare(blocks[17], by: index), to: 3) }
    let commit = try #require(cluster.sent(.commit, by: 3).last)
    #expect(commit.statement.sequence == 18)
    try cluster.restart(3)
    #expect(cluster[3].executed == 12 && cluster[3].stableCheckpoint?.sequence == 16)
    #expect(cluster[3].window.decision(at: 17) != nil)
    #expect(cluster[3].violatedInvariant == nil)
    #expect(cluster[3].locks.map(\.header.digest) == [blocks[16].digest, blocks[17].digest])
    for index in 0...1 { cluster.send(.viewChange(cluster.viewChange(to: 1, by: index)), to: 3) }
    #expect(cluster.sent(.viewChange, by: 3).count == 1)
    #expect(cluster.convictions(of: 3, knowing: cluster[3].verifier).isEmpty)
  }

  // Red if a decision replaces a lock without following the lock below.
  @Test("F19: decisions that arrive out of order hide no lock")
  func f19DecisionsOutOfOrder() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    // r3 commits to blocks 1 to 3 in view 0, which aren't decided.
    let old = cluster.blocks(1...3)
    for block in old {
      cluster.send(cluster.propose(block, by: 0), to: 3)
      cluster.send(cluster.prepare(block, by: 1), to: 3)
    }
    #expect(cluster.sent(.commit, by: 3).count == 3)
    // The others decide other blocks in view 1. r3 waits for view 2 and learns of the second one
    // first.
    let new = cluster.blocks(1...2, by: 1, client: 7)
    for index in 0...1 { cluster.send(.viewChange(cluster.viewChange(to: 2, by: index)), to: 3) }
    cluster.send(cluster.decide(new[1], view: 1), to: 3)
    for index in 0...1 { cluster.send(.viewChange(cluster.viewChange(to: 3, by: index)), to: 3) }
    // After the first one both replace its locks.
    cluster.send(cluster.decide(new[0], view: 1), to: 3)
    for index in 0...1 { cluster.send(.viewChange(cluster.viewChange(to: 4, by: index)), to: 3) }
    let changes = cluster.nodes[3].sent.compactMap { message -> ViewChange? in
      if case .viewChange(let change) = message { change } else { nil }
    }
    #expect(
      changes.map { $0.body.locks.map(\.header.digest) }.last
        == new.map(\.digest) + [old[2].digest])
    for change in changes {
      #expect(throws: Never.self) { try cluster[3].verifier.verify(.viewChange(change)) }
    }
    #expect(cluster.convictions(of: 3, knowing: cluster[3].verifier).isEmpty)
  }
}
