import Testing
import WitanCrypto

@testable import Witan

/// F44: correct leaders that are suspected because of slow validation or execution. Each test names
/// the changes to the core that turn it red.
struct BlockBlameFaults {
  // Red if the time for a request's admission isn't added to the time for its block.
  @Test("F44: a leader gets time for verdicts on requests that it admitted before")
  func f44ValidatedBefore() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.offer)
    try cluster.submit(cluster.request(1), to: [0])
    cluster.elapse(.seconds(1))
    let validations = cluster.withheld
    cluster.withhold(.validate, at: [1, 2, 3])
    for (index, question) in validations {
      guard let response = cluster.nodes[index].host.respond(to: question) else { continue }
      cluster.handle(.response(response), at: index)
    }
    cluster.withheld = []
    cluster.elapse(.seconds(3))
    #expect(cluster.withheld.count == 3 && cluster.views == [0, 0, 0, 0])
  }

  // Red if decided blocks still wait for a verdict.
  @Test("F44: questions about decided blocks are withdrawn from a slow application")
  func f44VerdictsThatCameTooLate() throws {
    var cluster = try ManualCluster()
    cluster.verdict = { index, _ in index == 3 ? nil : .valid }
    cluster.withhold(.withdraw, at: [3])
    try cluster.execute(1...5)
    #expect(cluster[3].executed == 5)
    let withdrawn = cluster.withheld.flatMap { _, question in
      if case .withdraw(let digests) = question { digests } else { [Digest]() }
    }
    #expect(Set(withdrawn).isSuperset(of: cluster.decided(by: 3).map(\.digest)))
  }

  // Red if the time for validation counts against the leader.
  @Test("F44: a slow verdict on a block causes no view change")
  func f44SlowVerdicts() throws {
    var cluster = try ManualCluster()
    let isSlow = { (_: Int, question: Question) in
      if case .validate = question { true } else { false }
    }
    cluster.withholds = isSlow
    try cluster.submit(cluster.request(1), to: [0])
    cluster.elapse(.seconds(3))
    cluster.answerWithheld()
    cluster.withholds = isSlow
    cluster.elapse(.seconds(3))
    #expect(cluster.withheld.count == 3 && cluster.views == [0, 0, 0, 0])
    cluster.answerWithheld()
    cluster.run()
    #expect(cluster.haveExecuted(1))
    #expect(cluster.views == [0, 0, 0, 0])
  }

  // Red if a leader with a full pipeline counts as idle, or has no time to continue once a block is
  // decided.
  @Test("F44: a leader with a full pipeline of slow blocks isn't suspected")
  func f44BehindASlowBlock() throws {
    var cluster = try ManualCluster { $0.window = 64 }
    try cluster.execute(1...16)
    cluster.withhold(.validate)
    try cluster.submit(cluster.request(1, by: 1), to: [0])
    cluster.elapse(.seconds(1))
    cluster.answerWithheld()
    cluster.withhold(.validate, at: [1, 2, 3])
    for client in UInt64(2)...17 {
      try cluster.execute(1, by: client)
    }
    cluster.elapse(.milliseconds(1_500))
    #expect(cluster.views == [0, 0, 0, 0])
    cluster.answerWithheld()
    cluster.deliver { $0.kind == .prepare }
    cluster.deliver { envelope in
      guard case .commit(let vote) = envelope.message else { return false }
      return vote.statement.sequence == 17
    }
    #expect(cluster[1].executed == 17)
    cluster.elapse(cluster[1].viewTimeout / 2, isConnected: false)
    #expect(cluster.suspicions(of: 1).isEmpty)
  }

  // Red if only the oldest waiting request is forwarded.
  @Test("F44: a request is forwarded to the leader while earlier blocks execute slowly")
  func f44PassedOnBehindOthers() throws {
    var cluster = try ManualCluster { $0.window = 64 }
    cluster.withhold(.execute)
    for client in UInt64(1)...16 {
      try cluster.execute(1, by: client)
    }
    try cluster.submit(cluster.request(1, by: 99), to: [1, 2, 3])
    cluster.elapse(.seconds(7))
    #expect(cluster.views == [0, 0, 0, 0])
  }

  // Red if requests count as delayed when no place is left for them.
  @Test(
    "F44: a window or epoch that is full of slow blocks causes no view change",
    arguments: [0, 4])
  func f44NoPlaceLeft(epochLength: UInt64) throws {
    var cluster = try ManualCluster { $0.epochLength = epochLength }
    cluster.withhold(.execute)
    for client in UInt64(1)...20 {
      try cluster.execute(1, by: client)
    }
    cluster.elapse(.seconds(7))
    #expect(cluster.views == [0, 0, 0, 0])
    cluster.answerWithheld()
    // The leader has its time to use the new places.
    cluster.deliver { $0.kind == .checkpoint }
    cluster.elapse(.milliseconds(10), isConnected: false)
    cluster.elapse(.seconds(1))
    #expect(cluster.suspicions.isEmpty)
    #expect(cluster.correct.allSatisfy { cluster.nodes[$0].host.waitingRequests == 0 })
  }

  // Red if the number of blocks counts against the leader.
  @Test("F44: many small blocks before a request cause no view change")
  func f44ManySmallBlocks() throws {
    var cluster = try ManualCluster(faulty: [0])
    try cluster.submit(cluster.request(1, by: 9))
    cluster.elapse(.milliseconds(100))
    for block in cluster.blocks(1...140) {
      cluster.broadcast(cluster.propose(block, by: 0))
    }
    #expect(cluster.views == [0, 0, 0])
  }

  // Red if full blocks count against the leader.
  @Test("F44: many full blocks before a request cause no view change")
  func f44FullBlocks() throws {
    var cluster = try ManualCluster(faulty: [0]) { $0.blockRequestLimit = 1 }
    try cluster.submit(cluster.request(1, by: 9))
    // Only the leader has the other requests.
    for block in cluster.blocks(1...120) {
      cluster.elapse(.milliseconds(25))
      cluster.broadcast(cluster.propose(block, by: 0))
    }
    #expect(cluster.views == [0, 0, 0])
  }

  // Red if decided requests count as waiting for the leader.
  @Test("F44: a slow execution causes no view change")
  func f44SlowExecution() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.execute)
    try cluster.execute(1)
    #expect(cluster.correct.allSatisfy { cluster.decided(by: $0).count == 1 })
    cluster.elapse(.seconds(7))
    #expect(cluster.views == [0, 0, 0, 0])
    cluster.answerWithheld()
    #expect(cluster.haveExecuted(1))
  }

  // Red if the time counts in which a replica executes and receives nothing.
  @Test(
    "F44: time in which a replica executes doesn't count against the leader",
    arguments: [true, false])
  func f44DeafMeanwhile(isProposed: Bool) throws {
    var cluster = try ManualCluster()
    cluster.withhold(.execute)
    try cluster.execute(1)
    try cluster.submit(cluster.request(1, by: 1))
    // The other messages aren't read until the block is executed.
    if isProposed { cluster.deliver { $0.kind == .prePrepare } }
    cluster.now = cluster.now + .milliseconds(2_500)
    cluster.answerWithheld()
    cluster.elapse(.milliseconds(10), isConnected: false)
    #expect(cluster[1].executed == 1 && cluster.suspicions(of: 1).isEmpty)
  }

  // Red if a leader is measured by its proposals during this replica's execution.
  @Test("F44: proposals that arrive during an execution aren't late")
  func f44UnreadMeanwhile() throws {
    var cluster = try ManualCluster(faulty: [0])
    let first = cluster.block(1, [cluster.request(1)])
    cluster.withhold(.execute)
    cluster.broadcast(cluster.propose(first, by: 0))
    let requests = (UInt64(100)..<140).map { cluster.request(1, by: $0) }
    for request in requests { try cluster.submit(request) }
    // All requests are forwarded.
    cluster.elapse(.milliseconds(240))
    let second = cluster.block(2, after: first.digest, requests)
    cluster.now = cluster.now + .seconds(2)
    cluster.answerWithheld()
    cluster.broadcast(cluster.propose(second, by: 0))
    #expect(cluster.haveExecuted(2) && cluster.views == [0, 0, 0])
  }

  // Red if a new leader's application returns requests of blocks that were proposed again.
  @Test("F44: a new leader proposes new requests before old blocks are executed")
  func f44MuchToBeginWith() throws {
    var cluster = try ManualCluster {
      $0.blockRequestLimit = 1
      $0.window = 64
    }
    cluster.withhold(.execute)
    for client in UInt64(1)...15 {
      try cluster.execute(1, by: client)
    }
    cluster.crash(0)
    try cluster.submit(cluster.request(1, by: 99), to: [1, 2, 3])
    for index in 1...3 { cluster.suspectLeader(at: index) }
    cluster.elapse(.seconds(1))
    #expect((1...3).allSatisfy { cluster[$0].view == 1 && cluster.decided(by: $0).count == 16 })
  }

  @Test func `F108: a backup votes only 16 blocks ahead of its execution, and later for more`()
    throws
  {
    var cluster = try ManualCluster(4, faulty: [0]) { $0.window = 64 }
    cluster.withhold(.execute)
    for block in cluster.blocks(1...40, client: 9) {
      cluster.broadcast(cluster.propose(block, by: 0))
    }
    #expect((1...3).allSatisfy { cluster.decided(by: $0).count == 16 })
    cluster.answerWithheld()
    cluster.run()
    #expect((1...3).allSatisfy { cluster.decided(by: $0).count > 16 })
  }
}
