import Testing
import WitanCrypto

@testable import Witan

/// Claims of the PBFT papers, OSDI '99 and TOCS '02, and deliberate deviations from them. Tests in
/// other suites cover further claims and name their sections.
struct PaperClaimTests {
  // MARK: Clients and agreement

  @Test("OSDI §4.1: a reply names view, request, client and result, and is signed by its replica")
  func replies() throws {
    var cluster = try ManualCluster()
    let request = try cluster.submit(cluster.request(1))
    cluster.run()
    for node in cluster.nodes {
      let reply = try #require(node.replies.last)
      #expect(reply.statement.view == 0 && reply.statement.sequence == 1)
      #expect(reply.body.client == request.client && reply.body.number == 1)
      #expect(reply.signer == node.id)
      #expect(throws: Never.self) { try cluster[0].verifier.verify(reply) }
    }
  }

  @Test("OSDI §4.2: under load the primary orders several requests as one batch")
  func batches() throws {
    var cluster = try ManualCluster()
    for client in UInt64(0)..<100 { try cluster.submit(cluster.request(1, by: client)) }
    cluster.run()
    #expect(cluster.requestCount(at: 0) == 100)
    #expect(cluster[0].executed < 40, "\(cluster[0].executed) blocks for 100 requests")
  }

  @Test("Deviation (OSDI §4.2): replicas prepare in order, so that their locks form a chain")
  func preparedInOrder() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let blocks = cluster.blocks(1...3)
    for block in blocks { cluster.send(cluster.propose(block, by: 0), to: 3) }
    for block in blocks.reversed() {
      cluster.send(cluster.prepare(block, by: 1), to: 3)
      #expect(cluster.sent(.commit, by: 3).isEmpty == (block != blocks[0]))
    }
    #expect(cluster.sent(.commit, by: 3).map(\.statement.sequence) == [1, 2, 3])
  }

  @Test("OSDI §4.6: replicas execute a block with its own time, not with their clocks'")
  func oneTimeForAll() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let block = cluster.block(
      1, timestamp: Timestamp(since1970: .milliseconds(700)), [cluster.request(1)])
    cluster.now = .seconds(5_000)
    cluster.send(cluster.decide(block), to: 3)
    let times = cluster.nodes[3].latest.compactMap {
      if case .ask(.execute(let execution)) = $0 { execution.header.timestamp } else { nil }
    }
    #expect(times == [700_000])
  }

  // MARK: Checkpoints

  @Test("OSDI §4.3, TOCS §4.3: a quorum certifies a checkpoint, which discards what lies below")
  func certificates() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...13)
    for index in 0...3 {
      #expect(cluster.sent(.checkpoint, by: index).map(\.statement.sequence) == [4, 8, 12])
    }
    let verifier = cluster[0].verifier
    let stable = try #require(cluster[3].stableCheckpoint)
    #expect(stable.sequence == 12 && stable.signatures.seats.count >= 3)
    #expect(verifier.validationError(of: stable) == nil)
    let decision = try #require(cluster[2].decision(at: 13)).certificate
    #expect(decision.commits.seats.count >= 3 && verifier.validationError(of: decision) == nil)

    try cluster.execute(14...16)
    for node in cluster.nodes {
      let sequences = node.recovery.compacted.compactMap { record -> SequenceNumber? in
        switch record {
        case .block(let block): block.header.height
        case .locked(let lock): lock.header.height
        case .decided(let certificate): certificate.sequence
        default: nil
        }
      }
      #expect(sequences.allSatisfy { $0 > 16 })
      #expect(node.replica.checkpoints.votes(of: Seat(0)).isEmpty)
      #expect(node.host.state(at: 4) == nil && node.host.state(at: 16) != nil)
      #expect(node.replica.window.low == 16 && node.replica.window.high == 32)
    }
    let old = cluster.blocks(16...16)[0]
    #expect(cluster.send(cluster.propose(old, by: 0), to: 3) == .staleSequence)
  }

  @Test("TOCS §4.4: a checkpoint covers the application's state and the clients' last replies")
  func whatACheckpointCovers() throws {
    let summaries = try [UInt64(0), 1].map { client in
      var cluster = try ManualCluster()
      try cluster.execute(1...3)
      try cluster.execute(4, by: client)
      return try #require(cluster[0].stableCheckpoint).summary
    }
    #expect(summaries[0].systemRoot != summaries[1].systemRoot)
    #expect(summaries[0].applicationRoot != summaries[1].applicationRoot)
  }

  @Test("TOCS §4.4: a replica that fetches a state gets the clients' last replies with it")
  func fetchedReplies() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    try cluster.execute(1...40, at: [0, 1, 2])
    cluster.delivers = { _ in true }
    cluster.elapse { $0[3].executed == 40 }
    #expect(cluster[3].executed == 40)
    let last = try cluster.submit(cluster.request(40), to: [3])
    #expect(cluster.results(for: last, from: 3) == [.previous([1])])
  }

  // MARK: View changes

  @Test("OSDI §4.4: a timer runs only while a request waits to be executed")
  func progressTimer() throws {
    var cluster = try ManualCluster()
    #expect(cluster.due(.progress, at: 2) == nil)
    cluster.delivers = { $0.to != 0 }
    try cluster.submit(cluster.request(1), to: [1, 2, 3])
    // The request is first forwarded to the leader.
    cluster.elapse(.milliseconds(150))
    #expect(cluster.due(.progress, at: 2) != nil)
    cluster.delivers = { _ in true }
    try cluster.submit(cluster.request(1), to: [0])
    cluster.elapse(.seconds(10))
    #expect(cluster.due(.progress, at: 2) == nil)
    #expect(cluster.views == [0, 0, 0, 0])
  }

  @Test("OSDI §4.4: a view-change carries the stable checkpoint and all locks above it")
  func viewChangeContent() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...6)
    cluster.suspectLeader(at: 3)
    let change = try #require(cluster.lastViewChange(by: 3))
    #expect(change.body.stable?.sequence == 4)
    #expect(change.body.locks.map(\.header.height) == [5, 6])
    #expect(throws: Never.self) { try cluster[0].verifier.verify(.viewChange(change)) }
  }

  // MARK: Safety and liveness

  @Test(
    "OSDI §4.5.1: a block that one correct replica decided survives later views", arguments: 1...3)
  func safetyAcrossViews(only: Int) throws {
    var cluster = try ManualCluster()
    // Only one replica receives the commits. It crashes, and the others change the view.
    cluster.delivers = { $0.to == only || $0.kind != .commit }
    try cluster.execute(1)
    let digest = cluster[only].lastBlock
    #expect(cluster[only].executed == 1)
    cluster.crash(only)
    cluster.delivers = { envelope in
      guard case .commit(let vote) = envelope.message else { return true }
      return vote.statement.view > 0
    }
    cluster.elapse(.seconds(30))
    for index in 0...3 where index != only {
      #expect(cluster[index].view > 0 && cluster[index].executed == 1)
      #expect(cluster[index].lastBlock == digest)
    }
  }

  @Test("TOCS §2: replicas agree although messages are lost, delayed, duplicated and reordered")
  func networkModel() throws {
    var cluster = try ManualCluster()
    var turn = 0
    for number in UInt64(1)...8 {
      try cluster.submit(cluster.request(number))
      for _ in 0..<400 where !cluster.inFlight.isEmpty {
        turn += 1
        let envelope = cluster.inFlight.remove(at: turn * 7 % cluster.inFlight.count)
        if turn % 5 == 0 { continue }
        cluster.send(envelope.message, to: envelope.to)
        if turn % 3 == 0 { cluster.send(envelope.message, to: envelope.to) }
      }
      cluster.elapse(.milliseconds(300), isConnected: false)
    }
    cluster.elapse(atMost: .seconds(200)) {
      $0.isConsistent && $0.requestCount(at: 0) == 8
    }
    #expect(cluster.isConsistent && cluster.requestCount(at: 0) == 8)
    #expect(cluster.evidence.isEmpty && cluster.fault == nil)
  }

  @Test("TOCS §3: a partition decides nothing, and progress resumes when it heals")
  func safetyWithoutTime() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { ($0.from < 2) == ($0.to < 2) }
    for number in UInt64(1)...4 {
      try cluster.submit(cluster.request(number))
      cluster.elapse(.seconds(10))
    }
    #expect(cluster.haveExecuted(0), "neither half is a quorum")
    cluster.delivers = { _ in true }
    cluster.elapse(atMost: .seconds(240)) {
      $0.isConsistent && $0.requestCount(at: 0) == 4
    }
    #expect(cluster.isConsistent && cluster.nodes[0].host.waitingRequests == 0)
    #expect(cluster.requestCount(at: 0) == 4)
  }
}
