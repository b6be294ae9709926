import Testing
import WitanCrypto

@testable import Witan

/// F8 and F11–F15: the content of blocks and its execution. Each test names the changes to the core
/// that turn it red.
struct BlockFaults {
  // Red if `Block.init(from:)` doesn't verify the header's payload.
  @Test("F8: a header that doesn't match its requests can't be decoded")
  func f8PayloadsAreRecomputed() throws {
    let cluster = try ManualCluster(faulty: [0, 1, 2])
    let frame = cluster.propose(cluster.blocks(1...1)[0], by: 0).encoded
    let body = frame.count - 64 - 10  // Inside of the operation, before the client's signature.
    var changed = frame
    changed[body] ^= 1
    #expect(throws: MessageError.malformed(.invalid("block's payload"))) {
      try cluster[3].verifier.verify(frame: changed)
    }
  }

  // Red if `executeNext` takes any decision but the next.
  @Test("F11, OSDI §4.2: blocks are executed in order and once, however they are decided")
  func f11NoGapsNoRepeats() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...6)
    for index in [3, 1, 5, 0, 4, 2, 0, 5] {
      cluster.send(cluster.decide(blocks[index]), to: 3)
    }
    #expect(cluster.executed(by: 3) == [1, 2, 3, 4, 5, 6])
    #expect(cluster.requestCount(at: 3) == 6)
  }

  // Red if a change of the view or the window repeats an execution.
  @Test("F11, OSDI §4.4: a block that is agreed on again in a later view isn't executed again")
  func f11MovingViewsAndWindows() throws {
    var cluster = try ManualCluster()
    for number in UInt64(1)...30 {
      try cluster.submit(cluster.request(number))
      if number % 7 == 0 {
        cluster.delivers = { _ in false }
        cluster.run()
        for index in 0...3 { cluster.suspectLeader(at: index) }
        cluster.delivers = { _ in true }
      }
      cluster.elapse { $0.haveExecuted(SequenceNumber(number)) }
    }
    #expect(cluster[0].view > 2)
    #expect(cluster[0].stableCheckpoint?.sequence ?? 0 >= 28)
    for index in 0...3 {
      #expect(cluster.executed(by: index) == (1...30).map { SequenceNumber($0) })
      #expect(cluster.requestCount(at: index) == 30)
    }
  }

  // Red if `SessionTable.treatment` accepts a number at or below the last one.
  @Test("F12: a request that is decided twice is executed once")
  func f12ReplaysDontRun() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let request = cluster.request(1)
    let first = cluster.block(1, [request])
    let second = cluster.block(2, after: first.digest, [request, cluster.request(1, by: 1)])
    for block in [first, second] {
      cluster.send(cluster.decide(block), to: 3)
    }
    #expect(cluster[3].executed == 2)
    #expect(cluster.requestCount(at: 3) == 2)
    #expect(Set(cluster.results(for: request, from: 3)).count == 1)
  }

  // Red if numbers are compared as signed integers or with wrapping arithmetic.
  @Test("F12, OSDI §4.1: a client's requests are executed in the order of their numbers")
  func f12ExtremeNumbers() throws {
    var cluster = try ManualCluster()
    for number: UInt64 in [0, 1, .max - 1, .max, .max, .max - 1, 1, 0] {
      try cluster.execute(number)
    }
    #expect(cluster.isConsistent)
    #expect(cluster.requestCount(at: 0) == 4)
  }

  // Red if the second copy runs, or is answered as stale.
  @Test("F12: a request that is twice in a decided block is executed once")
  func f12ARequestTwiceInADecision() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let request = cluster.request(1)
    cluster.send(cluster.decide(cluster.block(1, [request, request])), to: 3)
    #expect(cluster.requestCount(at: 3) == 1)
    #expect(Set(cluster.results(for: request, from: 3)) == [.previous(nil)])
  }

  // Red if `SessionTable.treatment` compares only the numbers.
  @Test("F13, OSDI §4.1: a repeated request gets its own cached reply, and no other does")
  func f13CachedRepliesAreTheirRequests() throws {
    var cluster = try ManualCluster()
    let first = cluster.request(4, .put(key: [1], value: [10]))
    try cluster.submit(first)
    cluster.run()
    let other = cluster.request(4, .put(key: [1], value: [11]))
    for index in 0...3 {
      cluster.nodes[index].replies = []
      try cluster.submit(other, to: [index])
      #expect(cluster.results(for: other, from: index) == [.refused(.stale)])
      cluster.nodes[index].replies = []
      try cluster.submit(first, to: [index])
      #expect(cluster.results(for: first, from: index) == [.previous(nil)])
    }
  }

  @Test func `a request that its block has overtaken needs no new signature`() throws {
    var cluster = try ManualCluster(faulty: [0])
    let requests = (1...3).map { cluster.request(1, by: $0) }
    cluster.broadcast(cluster.propose(cluster.block(1, requests), by: 0))
    cluster.run()
    let first = exchange(&cluster.nodes[1].replies, with: [])
    for request in requests { try cluster.submit(request, to: [1]) }
    try #require(first.count == 3 && cluster.nodes[1].replies == first)

    var (recent, body) = (cluster.nodes[1].host.engine.recentReplies, first[0].body)
    #expect(recent.reply(with: body, at: 1, in: 1) == nil)
    #expect(recent.reply(with: body, at: 2, in: 0) == nil)
    body.outcome = .result(Array(repeating: 0, count: Bounds.replyBytes))
    #expect(recent.reply(with: body, at: 1, in: 0) == nil)
    let large = Reply(signed: first[0].signed, body: body, index: 0, count: 1, path: [])
    for _ in 0..<3 { recent.add(Array(repeating: large, count: 50)) }
    #expect((RecentReplies.byteLimit / 2...RecentReplies.byteLimit).contains(recent.bytes))
  }

  // Red if a prepare is sent before a verdict or despite a negative one.
  @Test("F14: an invalid block is never prepared, and its leader is replaced")
  func f14ValidationComesFirst() throws {
    var cluster = try ManualCluster(faulty: [0])
    let poison = cluster.request(1, by: 3)
    cluster.verdict = { _, block in
      block.requests.contains(poison) ? .invalid(InvalidBlockError("it proves nothing")) : .valid
    }
    let block = cluster.block(1, [poison])
    cluster.broadcast(cluster.propose(block, by: 0))
    #expect(cluster.correct.allSatisfy { cluster.sent(.prepare, by: $0).isEmpty })
    #expect(
      cluster.suspicions(of: 2).first == .refusedBlock(InvalidBlockError("it proves nothing")))
    try cluster.execute(1)
    #expect(cluster.views == [1, 1, 1])
    #expect(cluster.correct.map { cluster[$0].executed } == [1, 1, 1])
  }

  // Red if a leader always proposes together what must be in separate blocks.
  @Test("F44: requests that are invalid in one block are proposed in several")
  func f44RefusedTogether() throws {
    var cluster = try ManualCluster { $0.batchDelay = .microseconds(10_000) }
    cluster.verdict = { _, block in
      block.requests.count > 1 ? .invalid(InvalidBlockError("together")) : .valid
    }
    for client in UInt64(1)...5 { try cluster.submit(cluster.request(1, by: client)) }
    cluster.elapse(.seconds(2))
    #expect(cluster[1].executed == 5 && cluster.views == [0, 0, 0, 0])
  }

  // Red if a verdict counts for the oldest block that awaits one.
  @Test("F14: verdicts arrive in any order, and each counts for its own block")
  func f14VerdictsOutOfOrder() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    cluster.withhold(.validate)
    let blocks = cluster.blocks(1...2)
    for block in blocks { cluster.send(cluster.propose(block, by: 0), to: 3) }
    cluster.handle(.response(.validated(blocks[1].digest, .valid)), at: 3)
    #expect(!cluster.sent(.prepare, by: 3).contains { $0.statement.digest == blocks[0].digest })
    cluster.handle(.response(.validated(blocks[0].digest, .valid)), at: 3)
    #expect(Set(cluster.sent(.prepare, by: 3).map(\.statement.digest)) == Set(blocks.map(\.digest)))
  }

  // Red if `ExecutionPlan` depends on anything that may differ between replicas, such as the
  // mempool or the clock.
  @Test("F15: execution depends only on the replicated state")
  func f15OnlyReplicatedStateDecides() throws {
    var cluster = try ManualCluster {
      ($0.checkpointInterval, $0.window, $0.sessionLimit) = (2, 4, 3)
    }
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    var decisions: [Decision] = []
    // More clients than sessions, expired requests and numbers out of order, all unknown to r3.
    for number in UInt64(1)...8 {
      for client in UInt64(0)...4 {
        let expiry = SequenceNumber(client == 2 ? 3 : 10_000)
        try cluster.submit(
          cluster.request(number ^ 1, by: client + number / 2, expiry: expiry), to: [0, 1, 2])
      }
      cluster.run()
      for raw in UInt64(decisions.count)..<cluster[0].executed.rawValue {
        decisions.append(try #require(cluster[0].decision(at: SequenceNumber(raw + 1))))
      }
    }
    let executed = cluster[0].executed
    #expect(executed > 12)
    cluster.now = .seconds(100_000)
    for decision in decisions {
      cluster.send(.decision(cluster.seal(.decision, decision, by: 0)), to: 3)
      for vote in (0...1).flatMap({ cluster.sent(.checkpoint, by: $0) })
      where vote.statement.sequence == decision.sequence {
        cluster.send(.checkpoint(vote), to: 3)
      }
    }
    #expect(cluster[3].executed == executed)
    #expect(
      cluster.nodes[3].host.application.root == cluster.nodes[0].host.application.root)
    #expect(
      cluster.sent(.checkpoint, by: 3).map(\.statement)
        == cluster.sent(.checkpoint, by: 0).map(\.statement))
    #expect(try cluster.sessions(of: 3) == cluster.sessions(of: 0))
  }

  // Red if a leader waits for the batch delay although none of its blocks is undecided.
  @Test("Requests gather only while a block is undecided")
  func gathering() throws {
    var cluster = try ManualCluster { $0.batchDelay = .microseconds(10_000) }
    for client in UInt64(1)...5 { try cluster.submit(cluster.request(1, by: client)) }
    cluster.run()
    #expect([1, 2].map { cluster[1].decision(at: $0)?.block.requests.count } == [1, 4])
  }
}
