import Testing
import WitanCrypto

@testable import Witan

/// F47 and F48: reads. Each test names the changes to the core that turn it red.
struct ReadFaults {
  // Red if decisions aren't sent to replicas that lack them.
  @Test("F47: a replica that the leader leaves behind catches up without it")
  func f47ReadsAreNotBlocked() throws {
    var cluster = try ManualCluster(faulty: [0])
    // The faulty leader sends nothing to r3.
    for block in cluster.blocks(1...6) {
      for index in 1...2 {
        cluster.send(cluster.propose(block, by: 0), to: index)
        cluster.send(cluster.commit(block, by: 0), to: index)
      }
      cluster.delivers = { $0.to != 3 }
      cluster.run()
    }
    #expect(cluster[1].executed == 6 && cluster[3].executed == 0)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(20))
    #expect(cluster[3].executed == 6)
    let query = cluster.query(storeQuestion(1))
    var answers: [Answer] = []
    for index in 1...3 { answers.append(try #require(try cluster.ask(query, at: index))) }
    #expect(answers.map(\.body.outcome) == [.found([1]), .found([1]), .found([1])])
    #expect(Set(answers.map(\.statement.sequence)) == [6])
    #expect(cluster.genesis.members.quorum.isReached(by: 3), "without the leader")
    #expect(cluster[3].view == 0, "no view change was needed")
  }

  @Test("F48: a replica that hasn't seen the end of its epoch doesn't answer from the last state")
  func f48EndOfAnEpoch() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 || $0.kind != .checkpoint }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]), until: 4)
    #expect(cluster[3].executed == 4 && cluster[3].epoch == 0)
    #expect(
      try cluster.ask(cluster.query(storeQuestion(1)), at: 3)?.body.outcome == .refused(.notServing)
    )
  }

  // Red if a restarted replica counts its decisions from its last saved state.
  @Test("F48: after a restart, a replica doesn't answer from below its earlier replies")
  func f48GapInTheJournal() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...4)
    let saved = cluster.nodes[3].records
    try cluster.execute(5...25)
    cluster.flushJournals()
    let stable = try #require(cluster[3].stableCheckpoint)
    // After slow saves, a journal has an old state, and only the records near its stable checkpoint.
    let recent = cluster.nodes[3].records.filter { $0.sequence ?? 0 > stable.sequence }
    cluster.nodes[3].records = saved + [.stable(stable)] + recent
    #expect(cluster.nodes[3].recovery.lastDecided == 25)
    cluster.nodes[3].undeletePages()
    cluster.withhold(.execute, at: [3])
    try cluster.restart(3)
    cluster.elapse { $0[3].executed == 24 }
    try #require(cluster[3].executed == 24)
    #expect(try cluster.ask(cluster.query(storeQuestion(1)), at: 3)?.body.outcome != .found([1]))
    cluster.answerWithheld()
    #expect(try cluster.ask(cluster.query(storeQuestion(1)), at: 3)?.body.outcome == .found([1]))
  }

  @Test(
    "F48: an answer that outlasts its epoch isn't signed in the next one", arguments: [false, true])
  func f48SlowAnswer(endsEpoch: Bool) throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.withhold(.query, at: [3])
    try cluster.ask(cluster.query(storeQuestion(1)), at: 3)
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]), until: endsEpoch ? 4 : 3)
    cluster.answerWithheld()
    #expect(
      cluster.nodes[3].answers.last?.body.outcome == (endsEpoch ? .refused(.stale) : .found([1])))
  }

  @Test("A result that is too long is replaced by a refusal", arguments: [0, 1])
  func longResult(excess: Int) throws {
    var cluster = try ManualCluster()
    cluster.withhold(.execute, at: [0])
    try cluster.execute(1)
    let result = [UInt8](repeating: 0, count: Bounds.replyBytes + excess)
    cluster.handle(.response(.executed(ExecutionResult(sequence: 1, results: [result]))), at: 0)
    #expect(
      cluster.results(for: cluster.request(1), from: 0) == [
        excess == 0 ? .result(result) : .refused(.resultTooLong)
      ])
  }

  // Red if a query is answered from a proposed, prepared or decided block.
  @Test("F48: a fast read returns executed state only")
  func f48OnlyExecutedState() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let query = cluster.query(storeQuestion(1))
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .found(nil))
    let block = cluster.blocks(1...1)[0]
    cluster.send(cluster.propose(block, by: 0), to: 3)
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .found(nil), "proposed")
    for index in 1...2 { cluster.send(cluster.prepare(block, by: index), to: 3) }
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .found(nil), "prepared")
    cluster.withhold(.execute)
    for index in 0...2 { cluster.send(cluster.commit(block, by: index), to: 3) }
    #expect(cluster.decided(by: 3).count == 1)
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .found(nil), "decided")
    cluster.answerWithheld()
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .found([1]), "executed")
  }

  // Red if a replica answers from a diverged state.
  @Test("F48: a replica with a diverged state refuses reads")
  func f48BrokenStates() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    for block in cluster.blocks(1...4) { cluster.send(cluster.decide(block), to: 3) }
    for index in 0...2 {
      let other = cluster.vote(.checkpoint, for: SHA256.hash([1]), at: 4, by: index)
      cluster.send(.checkpoint(other), to: 3)
    }
    #expect(cluster.hasDiverged(3))
    let query = cluster.query(storeQuestion(1))
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .refused(.notServing))
  }

  // Red if the host keeps checkpoints of the diverged state.
  @Test("F48: a replica serves the state that replaced a diverged one")
  func f48ReplacedStates() throws {
    var cluster = try ManualCluster()
    for number in UInt64(1)...5 {
      if number == 3 { cluster.replaceState(of: 3, at: 2) }
      try cluster.submit(cluster.request(number, .put(key: [UInt8(number)], value: [1])))
      cluster.run()
    }
    cluster.elapse(.seconds(5))
    #expect(cluster.hasDiverged(3))
    #expect(cluster[3].executed == 5)
    let state = try #require(cluster.nodes[3].host.state(at: 4))
    #expect(try state.root == cluster.nodes[0].host.state(at: 4)?.root)
    #expect(try Deployment.certifiedAnswer(to: storeQuestion(1), in: state) == storeAnswer(1, [1]))
  }

  // Red if a replica that returns to an earlier state forgets how far it had executed.
  @Test("F48: a replica with a replaced state refuses reads until it has caught up")
  func f48GoneBack() throws {
    var cluster = try ManualCluster.withDamagedState(until: 6)
    cluster.withhold(.execute)
    cluster.elapse(.seconds(1))
    #expect(cluster[3].executed == 4)
    let query = cluster.query(storeQuestion(1))
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .refused(.notServing))
    cluster.answerWithheld()
    #expect(cluster[3].executed == 6)
    #expect(try cluster.ask(query, at: 3)?.body.outcome == .found([1]))
  }

  // Red if a restarted replica answers before it has executed all that it had.
  @Test("F48: a restarted replica refuses reads until it has caught up")
  func f48RestartedReplicas() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...6) { .put(key: [1], value: [UInt8($0)]) }
    #expect(cluster.haveExecuted(6))
    cluster.withhold(.execute)
    let query = cluster.query(storeQuestion(1))
    for index in 0...3 {
      cluster.crash(index)
      try cluster.restart(index)
      #expect(cluster[index].executed == 4)
      #expect(try cluster.ask(query, at: index)?.body.outcome == .refused(.notServing))
    }
    cluster.answerWithheld()
    cluster.run()
    #expect(try cluster.ask(query, at: 0)?.body.outcome == .found([6]))
  }
}
