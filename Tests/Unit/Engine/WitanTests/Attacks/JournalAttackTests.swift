import Testing
import WitanCrypto

@testable import Witan

/// Attacks where the protocol meets the journal and state transfer. Each has a control.
struct JournalAttackTests {
  /// r3 enters a view that begins with a block that it lacks. The block arrives with its decision,
  /// or just before it in the control. r3 commits the next block, and restarts.
  @Test("F69: a restart keeps the locks on decided blocks", arguments: [true, false])
  func lostLocks(isControl: Bool) throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 }
    try cluster.execute(1, at: [0, 1, 2])
    cluster.crash(0)
    cluster.delivers = {
      $0.to != 3 || $0.kind == .viewChange || $0.kind == .newView
        || (isControl && $0.kind == .block)
    }
    try cluster.submit(cluster.request(1, by: 1))
    cluster.elapse { $0[3].view == 1 && $0[3].phase == .active }
    cluster.delivers = {
      guard $0.to == 3, $0.message.signed?.statement.sequence == 1 else { return true }
      return $0.kind != .prepare && $0.kind != .commit && (isControl || $0.kind != .block)
    }
    cluster.elapse { $0[1].executed == 2 }
    cluster.flushJournals()
    let locks = cluster[3].locks
    var host = cluster.nodes[3].host
    #expect(host.forgottenCommitment(inRestartFrom: cluster.nodes[3].recovery) == nil)
    try cluster.restart(3)
    #expect(locks.count == 2 && cluster[3].locks == locks)
    // Its next view-change shows them, so that it can't hide its commit.
    cluster.suspectLeader(at: 3)
    cluster.run()
    #expect(cluster.evidence.isEmpty)
  }

  /// r3's state is wrong, so that it enters view 1 with a window that ends before block 17, which is decided.
  /// After the repair, the leader proposes another block there.
  @Test("A new-view also binds the slots that enter the window later", arguments: [true, false])
  func selectionBeyondWindow(isControl: Bool) throws {
    var cluster = try ManualCluster()
    cluster.delivers = {
      $0.to != 3 || $0.kind != .checkpoint && $0.message.signed?.statement.sequence != 17
    }
    try cluster.execute(1...2)
    if !isControl { cluster.replaceState(of: 3, at: 2) }
    try cluster.execute(3...17)
    cluster.delivers = { $0.to != 3 || [.viewChange, .newView].contains($0.kind) }
    for index in 0...3 { cluster.suspectLeader(at: index) }
    cluster.run()
    #expect(cluster[3].votedView == 1 && cluster[3].stableSequence == (isControl ? 16 : 0))
    cluster.delivers = { $0.to != 3 || [.manifest, .chunk].contains($0.kind) }
    cluster.elapse { $0[3].stableSequence == 16 }
    #expect(cluster[3].view == 1 && cluster.haveExecuted(17, [0, 1, 2]))
    let other = cluster.block(17, after: cluster[3].lastBlock, by: 1, [cluster.request(1, by: 9)])
    cluster.send(cluster.propose(other, by: 1, view: 1), to: 3)
    #expect(!cluster.sent(.prepare, by: 3).contains { $0.statement.digest == other.digest })
  }

  /// r3 asks for view 1, and loses its disk. Later it hears of view 2, but enters it only in the control.
  @Test("A rejoining ends only in a view that a restart remembers", arguments: [true, false])
  func rejoiningInAwaitedView(isControl: Bool) throws {
    var cluster = try ManualCluster()
    cluster.suspectLeader(at: 3)
    try cluster.restartWithoutDisk(3)
    cluster.elapse { $0[3].rejoining?.limit != nil }
    try cluster.execute(1...16)
    cluster.delivers = { $0.to != 3 || isControl || $0.kind == .newView }
    for index in 0...2 { cluster.leave(index, for: 2) }
    cluster.run()
    #expect(cluster[3].view == 2 && cluster[3].stableSequence == 16)
    try cluster.restart(3)
    cluster.suspectLeader(at: 3)
    #expect(cluster.convictions(of: 3, knowing: cluster[0].verifier).isEmpty)
    #expect(cluster[3].hasLostVotes == !isControl)
  }

  @Test("A rejoining member fetches the view-changes that are hidden from it")
  func rejoiningWithHiddenViewChanges() throws {
    var cluster = try ManualCluster()
    try cluster.restartWithoutDisk(3)
    cluster.elapse { $0[3].rejoining?.limit != nil }
    try cluster.execute(1...16)
    cluster.delivers = { $0.to != 3 || $0.from != 0 }
    for index in 0...2 { cluster.leave(index, for: 2) }
    cluster.run()
    #expect(cluster[3].votedView == 2 && !cluster[3].hasLostVotes)
  }

  /// The last vote that r3 needs arrives, and its own completes a certificate.
  @Test(
    "F70: no certificate is sent, reported or readable before its votes are durable",
    arguments: [StatementKind.prepare, .checkpoint])
  func earlyCertificates(kind: StatementKind) throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...3)
    cluster.flushJournals()
    cluster.delivers = { $0.to != 3 || kind != .prepare || $0.kind != .prepare }
    cluster.nodes[3].worksSlowly = true
    try cluster.execute(4)
    var host = cluster.nodes[3].host
    if kind == .prepare {
      // It has one other commit too few.
      host = try cluster.restarted(
        3,
        receiving: [(.prePrepare, 0), (.prepare, 2), (.commit, 0), (.commit, 1)].compactMap {
          cluster.last($0, by: $1)
        })
      host.handle(
        .message(try host.verifier.verify(#require(cluster.last(.prepare, by: 1)))),
        at: cluster.moment)
    } else {
      let saved = cluster.nodes[3].disk.finishJob().map(HostEvent.worked)
      host.handle(try #require(saved), at: cluster.moment)
    }
    let query = Query(
      number: 1, mode: .certified(since: 0), content: storeQuestion(1), signer: cluster.client(0),
      chain: cluster.chain)
    host.delegated = []
    host.handle(.query(try host.verifier.verify(query), from: 0), at: cluster.moment)
    host.handle(.message(try host.verifier.verify(cluster.status(by: 2))), at: cluster.moment)
    func certificates() -> Int {
      var count =
        (kind == .prepare ? host.decision(at: 4) != nil : host.stableCheckpoint != nil) ? 1 : 0
      while let action = host.next() {
        switch action {
        case .send(.status, _) where kind == .prepare: break
        // The locks of the earlier blocks are durable.
        case .send(.decision(let decision), _) where kind == .prepare && decision.body.sequence < 4:
          break
        case .send, .report(.decided), .report(.stable): count += 1
        case .archive: host.handle(.archived, at: cluster.moment)
        case .answer(let answer, _) where answer.body.certification != nil: count += 1
        default: break
        }
      }
      return count
    }
    #expect(kind == .prepare ? host.replica.window.isDecided(4) : host.replica.stableSequence == 4)
    #expect(certificates() == 0)
    if kind == .prepare { #expect(host.replica.executed == 3, "the lock isn't durable yet") }
    host.handle(.written(journalSize: 0), at: cluster.moment)
    #expect(certificates() >= 3 && host.replica.executed == 4)
  }

  @Test("Messages and records that wait for a disk that hangs are bounded")
  func hangingDisk() throws {
    let cluster = try ManualCluster()
    var host = cluster.nodes[3].host
    host.engine.leave(for: 1, because: .joined, at: cluster.moment)
    for _ in 0..<70_000 { host.engine.add(.act(.send(.commit(cluster.sample), to: nil))) }
    while host.next() != nil {}
    #expect(host.engine.gate.waitingBytes == host.engine.gate.byteLimit)
    let value = [UInt8](repeating: 1, count: 3 << 20)
    var previous = cluster.chain
    for height in UInt64(1)...16 {
      let request = cluster.request(height, .put(key: [1], value: value))
      let block = cluster.block(SequenceNumber(height), after: previous, [request])
      host.handle(.message(try host.verifier.verify(cluster.decide(block))), at: cluster.moment)
      previous = block.digest
    }
    #expect(host.replica.firstUndecided == 4)
  }

  /// r4 replaces r3, and starts from the genesis in the control.
  @Test("A member doesn't answer a fast read before it has a state", arguments: [true, false])
  func readFromNewMember(isControl: Bool) throws {
    var cluster = try ManualCluster(4, observers: 1) { $0.epochLength = 4 }
    cluster.delivers = { $0.to < 4 }
    try cluster.reconfigure(to: [0, 1, 2, 4].map { cluster.member($0) }, at: [0, 1, 2, 3])
    let trusted = try TrustedCheckpoint(#require(cluster[0].stable), members: cluster[0].members)
    try cluster.restart(4, from: isControl ? nil : trusted)
    let query = Query(
      number: 1, mode: .fast, knownEpoch: 1, content: storeQuestion(1), signer: cluster.client(0),
      chain: cluster.chain)
    let outcome = try cluster.ask(query, at: 4)?.body.outcome
    #expect(outcome == (isControl ? nil : .refused(.notServing)))
    cluster.delivers = { _ in true }
    cluster.elapse { $0[4].executed == 4 }
    #expect(try cluster.ask(query, at: 4)?.body.outcome == .found([1]))
    // The former member has seen queries of its own epoch.
    let old = Query(
      number: 1, mode: .fast, content: storeQuestion(1), signer: cluster.client(0),
      chain: cluster.chain)
    #expect(try cluster.ask(old, at: 4)?.body.outcome == .refused(.stale))
  }

  /// A request ran at 1, and its session is gone in the state that r3 fetches. Until that
  /// state is installed, r3 answers from its own.
  @Test("A refusal names the state that it comes from", arguments: [true, false])
  func refusalWhileInstalling(isInstalled: Bool) throws {
    var cluster = try ManualCluster { ($0.sessionHorizon, $0.sessionLimit) = (64, 1) }
    let request = try cluster.submit(cluster.request(1, by: 9, expiry: 16))
    for number in UInt64(2)...80 {
      if number == 21 { cluster.delivers = { $0.to != 3 && $0.from != 3 } }
      cluster.run()
      try cluster.submit(cluster.request(number, expiry: SequenceNumber(number + 10)), to: [0])
      cluster.run()
    }
    cluster.nodes[3].worksSlowly = true
    cluster.delivers = { _ in true }
    cluster.elapse { $0.nodes[3].job != nil }
    while isInstalled, cluster.nodes[3].job != nil {
      cluster.finishJob(at: 3)
      cluster.run()
    }
    try cluster.submit(request, to: [3])
    let reply = try #require(cluster.nodes[3].replies.last)
    #expect(reply.body.outcome == (isInstalled ? .refused(.forgotten) : .previous(nil)))
    #expect(reply.statement.sequence == (isInstalled ? 80 : 1))
  }

  /// The leader fills every slot but the first, so that no block is validated.
  @Test("F78: limits count the memory of a leader's blocks", arguments: [1, 1_024])
  func unlinkedProposals(operationSize: Int) throws {
    var cluster = try ManualCluster(faulty: [0]) {
      ($0.window, $0.blockByteLimit, $0.requestByteLimit) = (64, 8_192, 8_192)
    }
    func proposal(at height: UInt64, operations count: Int) -> Message {
      let operations = Array(repeating: [UInt8](repeating: 9, count: operationSize), count: count)
      let request = Request(
        number: 1, expiry: 99, operations: operations, signer: cluster.client(0),
        chain: cluster.chain)
      return cluster.propose(cluster.block(SequenceNumber(height), [request]), by: 0)
    }
    let fitting = (8_192 - 256) / (64 + operationSize)
    #expect(cluster.send(proposal(at: 2, operations: fitting + 1), to: 1) != nil)
    for height in UInt64(2)...64 { cluster.send(proposal(at: height, operations: fitting), to: 1) }
    #expect(cluster[1].window.blocks.count == 8)
    // The next block always fits.
    cluster.send(proposal(at: 1, operations: fitting), to: 1)
    #expect(cluster[1].window[1].proposedBlock != nil)
  }

  @Test("Old decisions take at most half of the window's nominal size", arguments: [1, 3_000])
  func oldDecisions(valueSize: Int) throws {
    var cluster = try ManualCluster { ($0.blockByteLimit, $0.requestByteLimit) = (3_500, 3_500) }
    try cluster.execute(1...32) { _ in .put(key: [1], value: Array(repeating: 1, count: valueSize))
    }
    #expect(cluster[1].window.blocks.count == (valueSize == 1 ? 16 : 8))
  }
}

extension ManualCluster {
  fileprivate var sample: SignedStatement { vote(.commit, for: chain, at: 1, by: 3) }

  /// The host of a replica that has lost the votes for its last proposal, and then receives these.
  fileprivate func restarted(_ index: Int, receiving votes: [Message]) throws -> Host {
    var cluster = self
    cluster.nodes[index].records.removeAll {
      $0.sequence == 4
    }
    cluster.crash(index)
    try cluster.restart(index)
    for vote in votes { cluster.send(vote, to: index) }
    return cluster.nodes[index].host
  }
}
