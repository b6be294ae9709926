import Testing
import WitanCrypto

@testable import Witan

/// F45 and F49: leaders that do harm within the rules. Each test names the changes to the core that
/// turn it red.
struct LeaderFaults {
  // Red if a full mempool evicts its latest request, whoever sent it.
  @Test("F49: requests forwarded to a backup don't displace a light client's")
  func f49PassedOnToBackups() throws {
    var cluster = try ManualCluster(faulty: [0])
    let others = (UInt64(100)..<UInt64(99 + AdmissionLimits.requests)).map {
      cluster.request(1, by: $0)
    }
    cluster.fill(3, with: others, from: .address(9))
    let request = try cluster.submit(cluster.request(1, by: 1), to: [3])
    #expect(cluster.send(.request(cluster.request(1, by: 2)), to: 3) == .refused(.busy))
    #expect(cluster.nodes[3].host.engine.mempool[request.digest] != nil)
  }

  enum Misbehaviour: CaseIterable {
    case waitsForLong, leavesClientsOut, holdsTimeStill, reachesNoCheckpoint
  }

  // Red if turns don't end, or end only with a checkpoint.
  @Test(
    "F45: a leader that does harm within the rules is replaced at the end of its turn",
    arguments: Misbehaviour.allCases)
  func f45HarmfulLeaders(misbehaviour: Misbehaviour) throws {
    var cluster = try ManualCluster(faulty: [0]) {
      guard misbehaviour == .reachesNoCheckpoint else { return }
      ($0.checkpointInterval, $0.window) = (256, 512)
    }
    cluster.elapse(.seconds(2))
    let turn = Micros(cluster.genesis.parameters.turn)
    let (began, left) = (cluster.now, try cluster.submit(cluster.request(1, by: 9)))
    var last: Block?
    while cluster.views == [0, 0, 0], cluster.now - began < turn * 2 {
      let height = (last?.header.height ?? 0).next
      // One client's requests, so that none waits for long.
      var requests = [cluster.request(height.rawValue, by: 1)]
      if misbehaviour != .leavesClientsOut, height == 1 { requests.append(left) }
      try cluster.submit(requests[0])
      cluster.elapse(
        misbehaviour == .waitsForLong ? cluster[1].viewTimeout * 3 / 4 : .milliseconds(100))
      let block = cluster.block(
        height, after: last?.digest, timestamp: misbehaviour == .holdsTimeStill ? 1_000_000 : nil,
        requests)
      cluster.broadcast(cluster.propose(block, by: 0))
      last = block
    }
    #expect(cluster.suspicions.isEmpty && cluster.correct.allSatisfy { cluster[$0].view == 1 })
    #expect((turn...turn + .milliseconds(200)).contains(cluster.now - began))
    // The next leader is correct.
    cluster.elapse(.seconds(1))
    #expect(cluster.correct.allSatisfy { cluster.results(for: left, from: $0).count == 1 })
  }

  // Red if a leader's own agreements set its view timeout.
  @Test("F45: a leader can't increase its own time by slow agreements")
  func f45LateVotes() throws {
    var cluster = try ManualCluster(faulty: [0]) {
      $0.checkpointInterval = 64
      $0.window = 128
    }
    var previous = cluster.chain
    var (height, longest): (SequenceNumber, Micros) = (1, 0)
    cluster.elapse(.seconds(2))
    while cluster[1].view == 0, height < 100 {
      longest = max(longest, cluster[1].viewTimeout)
      let block = cluster.block(height, after: previous, [cluster.request(height.rawValue)])
      previous = block.digest
      // r3 gets no proposal, so that the others need the leader's commit.
      for index in 1...2 { cluster.send(cluster.propose(block, by: 0), to: index) }
      cluster.elapse(cluster[1].viewTimeout * 3 / 4)
      for index in 1...2 { cluster.send(cluster.commit(block, by: 0), to: index) }
      cluster.run()
      height = height.next
    }
    #expect(
      Duration(longest) == cluster.genesis.parameters.minimumViewTimeout && cluster[1].view > 0)
  }

  // Red if backups don't watch a client's requests.
  @Test("F49, OSDI §4.1: a leader that ignores a client is replaced")
  func f49CensoringLeaders() throws {
    var cluster = try ManualCluster(faulty: [0])
    let request = cluster.request(1)
    try cluster.submit(request)
    cluster.elapse(.seconds(10))
    #expect(cluster.haveExecuted(1))
    #expect(
      cluster.correct.allSatisfy { cluster.results(for: request, from: $0) == [.previous(nil)] })
  }

  // Red if a request counts as proposed although another block was decided in its place.
  @Test(
    "F49: a request whose block lost to another one is proposed again",
    arguments: [true, false])
  func f49ProposedInVain(isDecidedFirst: Bool) throws {
    var cluster = try ManualCluster(faulty: [0])
    let request = cluster.request(1, by: 9)
    try cluster.submit(request)
    let decision = cluster.decision(cluster.blocks(1...1)[0], by: [0, 1, 2])
    for index in 1...3 {
      let proposal = cluster.propose(cluster.block(1, [request]), by: 0)
      if !isDecidedFirst { cluster.send(proposal, to: index) }
      cluster.send(.decision(cluster.seal(.decision, decision, by: 0)), to: index)
      if isDecidedFirst { cluster.send(proposal, to: index) }
    }
    cluster.elapse(.seconds(20))
    #expect(cluster.correct.allSatisfy { cluster.results(for: request, from: $0).count == 1 })
  }

  // Red if proposals below the window aren't compared with the decisions.
  @Test(
    "F49: a request whose place lies below a fetched checkpoint is proposed again",
    arguments: [StatementKind.chunk, .decision])
  func f49BehindACertificate(lost: StatementKind) throws {
    var cluster = try ManualCluster(faulty: [0])
    let request = try cluster.submit(cluster.request(1, by: 9), to: [3])
    cluster.delivers = { $0.to != 3 }
    let blocks = cluster.blocks(1...4)
    for block in blocks {
      for index in 1...2 { cluster.send(cluster.propose(block, by: 0), to: index) }
    }
    for block in blocks {
      for index in 1...2 { cluster.send(cluster.commit(block, by: 0), to: index) }
    }
    cluster.run()
    let state = try #require(cluster.sent(.checkpoint, by: 1).first).statement.digest
    for index in 1...2 {
      cluster.send(.checkpoint(cluster.vote(.checkpoint, for: state, at: 4, by: 0)), to: index)
    }
    let certificate = try #require(cluster[1].stableCheckpoint)
    cluster.send(cluster.propose(cluster.block(1, [request]), by: 0), to: 3)
    cluster.send(cluster.manifest(certificate), to: 3)
    // It catches up with decisions or with a state.
    cluster.delivers = { $0.kind != lost }
    cluster.elapse(.seconds(20))
    #expect(cluster[3].executed == 4 && cluster.suspicions(of: 3).count == 1)
  }

  // Red if a request is forwarded only once.
  @Test("F49: requests are forwarded again to a leader that restarted")
  func f49PassedOnAgain() throws {
    var cluster = try ManualCluster()
    cluster.elapse(.seconds(2))
    cluster.withhold(.assemble)
    try cluster.submit(cluster.request(1), to: [1, 2, 3])
    cluster.elapse { $0.nodes[0].host.waitingRequests > 0 }
    cluster.withholds = { _, _ in false }
    try cluster.restart(0)
    cluster.elapse(.seconds(5))
    #expect(cluster.views == [0, 0, 0, 0])
    #expect(cluster[1].executed == 1)
  }

  // Red if a backup doesn't forward requests.
  @Test("F49, OSDI §4.1: a backup forwards a request to the leader in time")
  func f49PassedOn() throws {
    for receiver in 1...3 {
      var cluster = try ManualCluster()
      try cluster.submit(cluster.request(1), to: [receiver])
      cluster.elapse(.seconds(2))
      #expect(cluster.haveExecuted(1))
      #expect(cluster.views == [0, 0, 0, 0])
    }
  }
}
