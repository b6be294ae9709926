import Testing
import WitanCrypto
import WitanSimulation

@testable import Witan

/// Slow disks and damaged journals, on a correct network.
struct SlowDiskTests {
  // Red if execution waits for a save, a vote doesn't, or unsaved changes aren't limited.
  @Test(
    "Execution continues while checkpoints are saved, unless their changes are too large",
    arguments: [true, false])
  func executionDuringSaves(isLarge: Bool) throws {
    // The largest checkpoint has 36 KiB. The large blocks change over 2 KiB each.
    var cluster = try ManualCluster {
      $0.requestBudget = 4
      $0.blockBudget = 4
      $0.window = 32
    }
    func votes() -> [Statement] { cluster.sent(.checkpoint, by: 3).map(\.statement) }
    cluster.nodes[3].worksSlowly = true
    try cluster.execute(1...20) {
      .put(key: [UInt8($0 % 5)], value: Array(repeating: UInt8($0), count: isLarge ? 1_900 : 1))
    }
    #expect((cluster[3].executed < 20) == isLarge && cluster[3].executed >= 12 && votes().isEmpty)
    cluster.elapse(.milliseconds(100))
    while cluster.nodes[3].job != nil { cluster.finishJob(at: 3) }
    #expect(cluster.nodes[3].host.engine.statistics.saveWait == .milliseconds(isLarge ? 100 : 0))
    #expect(votes() == cluster.sent(.checkpoint, by: 0).map(\.statement))
    #expect(cluster.nodes[3].replies.map(\.body) == cluster.nodes[0].replies.map(\.body))
    #expect(cluster.nodes[3].host.application.root == cluster.nodes[0].host.application.root)
  }

  @Test("Tiny checkpoints can't pile up without end while a save hangs")
  func manyTinyCheckpoints() throws {
    var cluster = try ManualCluster { $0.checkpointInterval = 1 }
    cluster.nodes[3].worksSlowly = true
    // The others' certificates reach it with their statuses.
    for number in UInt64(1)...270 {
      try cluster.execute(number, at: [0])
      if number.isMultiple(of: 8) { cluster.elapse(.milliseconds(200)) }
    }
    #expect(cluster[0].executed == 270)
    #expect(cluster[3].executed == 256)
  }

  // Red if a checkpoint that was saved late has no record.
  @Test("A replica restarts after a save that outlasted its leader's turn")
  func lateSave() throws {
    var cluster = try ManualCluster()
    cluster.nodes[3].worksSlowly = true
    try cluster.execute(1...4)
    #expect(cluster.nodes[3].job != nil)
    cluster.elapse(.milliseconds(400))
    for number in UInt64(5)...8 {
      try cluster.execute(number, by: number)
    }
    cluster.leave(0, for: 1)
    cluster.run()
    #expect(cluster[3].stableSequence == 8, "a view-change showed a later checkpoint")
    cluster.nodes[3].worksSlowly = false
    cluster.finishJob(at: 3)
    cluster.elapse(.seconds(1))
    #expect(cluster[3].executed == 8 && cluster[3].execution.isTrusted)
    try cluster.restart(3)
    #expect(cluster[3].execution.isTrusted)
  }

  // Red if a transfer and a save may run at once.
  @Test("A state is fetched after the diverged one of the same checkpoint is saved")
  func secondSave() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.kind != .checkpoint || $0.to != 3 }
    for number in UInt64(1)...7 {
      if number == 3 { cluster.replaceState(of: 3, at: 2) }
      try cluster.execute(number)
    }
    cluster.nodes[3].worksSlowly = true
    try cluster.execute(8)
    #expect(cluster.nodes[3].job != nil)
    for voter in 0...2 {
      for vote in cluster.sent(.checkpoint, by: voter) where vote.statement.sequence == 4 {
        cluster.send(.checkpoint(vote), to: 3)
      }
    }
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(2))
    #expect(cluster.hasDiverged(3) && cluster[3].transfer.isActive)
    // The replica crashes between the two jobs.
    cluster.finishJob(at: 3)
    cluster.crash(3)
    cluster.nodes[3].worksSlowly = false
    try cluster.restart(3)
    cluster.elapse(.seconds(2))
    #expect(cluster.haveExecuted(8) && cluster.isConsistent)
  }

  // Red if records are appended to an inherited journal.
  @Test("A restarted replica rewrites its journal before it votes")
  func inheritedJournal() throws {
    var cluster = try ManualCluster(faulty: [0])
    let blocks = cluster.blocks(1...3)
    for block in blocks[..<2] {
      cluster.broadcast(cluster.propose(block, by: 0))
    }
    var host = try Host(
      genesis: cluster.genesis, identity: 3, signer: cluster.nodes[3].signer,
      scheme: cluster.scheme,
      journal: cluster.nodes[3].records, at: cluster.moment, application: Deployment.store)
    // A block is proposed while the archive is written.
    while host.next() != nil {}
    let proposal = try host.verifier.verify(cluster.propose(blocks[2], by: 0), from: 0)
    host.handle(.message(proposal), at: cluster.moment)
    while host.next() != nil {}
    for voter in 1...2 {
      let vote = Message.prepare(cluster.vote(.prepare, on: blocks[2], by: voter))
      host.handle(.message(try host.verifier.verify(vote)), at: cluster.moment)
    }
    while host.next() != nil {}
    host.handle(.archived, at: cluster.moment)
    var order: [String] = []
    while let action = host.next() {
      switch action {
      case .write:
        order.append("write")
        host.handle(.written(journalSize: 1), at: cluster.moment)
      case .rewrite:
        order.append("rewrite")
        host.handle(.written(journalSize: 1), at: cluster.moment)
      case .send(.commit(let vote), _) where vote.statement.sequence == 3: order.append("vote")
      default: break
      }
    }
    #expect(order.first == "rewrite" && order.contains("vote"), "\(order)")
  }

  @Test("The time of a journal's rewrite doesn't count against the leader")
  func slowRewrite() throws {
    var cluster = try ManualCluster(faulty: [0])
    cluster.send(cluster.propose(cluster.blocks(1...1)[0], by: 0), to: 3)
    var host = try cluster.host(3, cluster.nodes[3].signer, journal: cluster.nodes[3].records)
    func view(after event: HostEvent, milliseconds: UInt64 = 0) -> View {
      cluster.now = cluster.now + .milliseconds(milliseconds)
      host.handle(event, at: cluster.moment)
      while let action = host.next() {
        if case .archive = action { host.handle(.archived, at: cluster.moment) }
        if case .ask(let question) = action, let response = host.respond(to: question) {
          host.handle(.response(response), at: cluster.moment)
        }
      }
      return host.replica.view
    }
    let proposal = try host.verifier.verify(cluster.propose(cluster.blocks(1...1)[0], by: 0))
    #expect(view(after: .message(proposal)) == 0)
    #expect(view(after: .timer, milliseconds: 3_000) == 0)
    #expect(view(after: .written(journalSize: 1)) == 0)
    #expect(view(after: .timer, milliseconds: 1_900) == 0)
    #expect(view(after: .timer, milliseconds: 3_000) == 1)
  }

  // Red if a rewritten journal omits records that aren't archived yet.
  @Test("Records for audits stay in the journal until they are archived")
  func archive() throws {
    let network = try Network()
    let block = network.blocks(1)[0]
    var journal: [Journal.Record] = [
      .block(block), .locked(network.lock(block)),
    ]
    var archive: [Journal.Record] = []
    var writer = JournalWriter(journal, window: 16)
    let needed = (UInt64(1)...3).map { view -> Journal.Record in
      .leftView(network.viewChange(to: View(view), by: 3))
    }
    var waiting = needed
    var written: [Journal.Record] = []
    // A view fails during each write.
    while let action = writer.next(archivingUntil: 0) {
      if !waiting.isEmpty { writer.append(waiting.removeFirst()) }
      switch action {
      case .archive(let records, _):
        archive += records
        writer.recordArchived()
      case .write(let records):
        journal += records
        writer.recordWritten(journalSize: 1)
      case .rewrite(let records):
        journal = records
        writer.recordWritten(journalSize: 1)
      default: break
      }
      written += needed.filter { journal.contains($0) }
      #expect(written.allSatisfy { journal.contains($0) || archive.contains($0) })
    }
    #expect(!written.isEmpty)
  }

  // Red if a crash can leave a replica's vote in its archive, and lose it from its journal.
  @Test("The archive gets only records that the journal has")
  func archiveFollowsJournal() throws {
    let network = try Network()
    let locks = network.blocks(2).map { Journal.Record.locked(network.lock($0)) }
    var writer = JournalWriter([locks[0]], window: 16)
    // The last run may not have synced its records.
    guard case .rewrite? = writer.next(archivingUntil: 0) else {
      Issue.record("an inherited record is archived before it is durable")
      return
    }
    writer.recordWritten(journalSize: 1)
    writer.append(.decided(network.committed(network.blocks(2)[1].header)))
    guard case .archive([locks[0]], _)? = writer.next(archivingUntil: 0) else {
      Issue.record("the archive doesn't get exactly the written record")
      return
    }
  }

  // Red if only a replica's own checkpoints limit its journal.
  @Test("A journal keeps at most two windows of blocks during a long transfer")
  func longTransfer() throws {
    var cluster = try ManualCluster.withDamagedState(until: 8)
    cluster.delivers = { $0.kind != .chunk || $0.to != 3 }
    var remembered: [Int] = []
    for round in UInt64(1)...6 {
      for step in UInt64(0)..<16 {
        try cluster.submit(cluster.request(100 + round * 16 + step))
        cluster.run()
      }
      cluster.elapse(.seconds(9))
      remembered.append(cluster.nodes[3].host.engine.gate.journal.sequences)
    }
    #expect(cluster[0].executed > 64 && cluster[3].executed < 16)
    #expect(remembered.allSatisfy { $0 <= 32 }, "\(remembered)")
  }

  // Red if decisions or new-views are repeated without waiting for the journal.
  @Test(
    "Old votes are shown only when the journal is durable",
    arguments: [StatementKind.decision, .newView])
  func repeatedVotes(kind: StatementKind) throws {
    var cluster = try ManualCluster(faulty: [3])
    for index in 0..<3 { cluster.suspectLeader(at: index) }
    cluster.run()
    try cluster.execute(1)
    var host = cluster.nodes[Int(cluster[0].currentLeader.rawValue)].host
    host.delegated = []
    func isSent(after event: HostEvent) -> Bool {
      host.handle(event, at: cluster.moment)
      var isSent = false
      while let action = host.next() {
        if case .send(let message, _) = action, message.kind == kind { isSent = true }
      }
      return isSent
    }
    // A record is being written when r3 asks for what it has missed.
    host.engine.withReplica { $0.preparing = nil }
    _ = isSent(after: .request(try host.verifier.verify(cluster.request(2))))
    let status = try host.verifier.verify(
      cluster.status(isChangingView: true, view: 1, by: 3), from: 3)
    let (early, late) = (isSent(after: .message(status)), isSent(after: .written(journalSize: 0)))
    #expect(!early && late)
  }
}

struct LateAnswerTests {
  // Red if a request that is admitted late stays in the queue.
  @Test("A request that is admitted after its execution doesn't stay in the queue")
  func lateOffers() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.offer, at: [3])
    try cluster.execute(1...50)
    #expect(cluster[3].executed == 50 && cluster.withheld.count == 50)
    cluster.answerWithheld()
    var queue = cluster.nodes[3].host.hosted.queue
    #expect(queue.next(count: .max, bytes: .max).isEmpty)
  }

  // Red if a block is executed on another state than its own.
  @Test("A block isn't executed on a state that was fetched meanwhile")
  func lateExecution() throws {
    var cluster = try ManualCluster.withDamagedState(until: 3)
    cluster.delivers = { $0.kind != .checkpoint || $0.to != 3 }
    try cluster.submit(cluster.request(4, .put(key: [9], value: [4])))
    cluster.run()
    cluster.withhold(.execute, at: [3])
    try cluster.execute(5...8) { .put(key: [9], value: [UInt8($0)]) }
    #expect(cluster[3].executed == 4 && cluster.withheld.count == 1)
    for voter in 0...2 {
      for vote in cluster.sent(.checkpoint, by: voter) where vote.statement.sequence == 4 {
        cluster.send(.checkpoint(vote), to: 3)
      }
    }
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(1))
    #expect(cluster[3].executed == 8 && cluster.isConsistent)
    cluster.answerWithheld()
    #expect(cluster.isConsistent)
  }
}
