import Testing
import WitanCrypto
import WitanSimulation

@testable import Witan

/// F44: correct leaders that are suspected because of requests. Each test names the changes to the
/// core that turn it red.
struct BlameFaults {
  private func fullMempool(in cluster: ManualCluster) -> [Request] {
    (0..<UInt64(AdmissionLimits.requests)).map { cluster.request(100 + $0, by: 1) }
  }

  // Red if backups check a proposal's requests against their own mempool or sessions.
  @Test("F44: requests that backups never saw or would refuse cause no view change")
  func f44WhatOnlyTheLeaderTakes() throws {
    var cluster = try ManualCluster()
    // Only the leader receives these requests. Then r3's mempool is full.
    try cluster.execute(1...5, at: [0])
    cluster.fill(3, with: fullMempool(in: cluster), from: .address(1))
    let refused = try cluster.submit(cluster.request(90_001, by: 1), to: [3], over: 1)
    #expect(cluster.results(for: refused, from: 3) == [.refused(.busy)])
    try cluster.execute(1, by: 1, at: [0])
    #expect(cluster.haveExecuted(6))
    #expect(cluster.views == [0, 0, 0, 0])
  }

  // Red if a waiting request that became void keeps its timer.
  @Test("F44: different requests with one number, to leader and backups, cause no view change")
  func f44TwoRequestsOfOneNumber() throws {
    var cluster = try ManualCluster()
    for number in UInt64(1)...20 {
      let first = cluster.request(number, .put(key: [1], value: [1]))
      let second = cluster.request(number, .put(key: [1], value: [2]))
      try cluster.submit(second, to: [1, 2, 3])
      try cluster.submit(first, to: [0])
      cluster.elapse(.milliseconds(300))
    }
    cluster.elapse(.seconds(10))
    #expect(cluster.suspicions.isEmpty)
    #expect(cluster.correct.allSatisfy { cluster.nodes[$0].host.waitingRequests == 0 })
  }

  // Red if a request that the leader has no room for counts as delayed while others are executed.
  @Test("F44: a client that fills the leader's mempool doesn't cause a view change")
  func f44AShareFullAtTheLeader() throws {
    var cluster = try ManualCluster()
    cluster.fill(0, with: fullMempool(in: cluster), from: .address(1))
    let last = [UInt64(90_001), 90_002].map { cluster.request($0, by: 1) }
    try cluster.submit(last[0], to: [0], over: 1)
    #expect(cluster.results(for: last[0], from: 0) == [.refused(.busy)])
    for request in last { try cluster.submit(request, to: [1, 2, 3]) }
    cluster.elapse(.seconds(5))
    #expect(cluster.suspicions.isEmpty)
    #expect(last.allSatisfy { cluster.results(for: $0, from: 1).count == 1 })
  }

  // Red if requests that await admission can't be evicted.
  @Test(
    "F44: requests that await admission leave room for others")
  func f44FullOfClaims() throws {
    var full = try ManualCluster()
    let claims = (0..<UInt64(AdmissionLimits.requests)).map { full.request(1, by: 100 + $0) }
    // First only the leader is full, and then all replicas are.
    for receivers in [[0], [1, 2, 3]] {
      for index in receivers {
        for claim in claims {
          _ = full.nodes[index].host.engine.mempool.add(claim, from: .address(9), at: full.now)
        }
        full.perform(at: index)
      }
      var cluster = full
      try cluster.submit(cluster.request(1), to: [1])
      cluster.elapse(.seconds(3))
      #expect(cluster.suspicions.isEmpty && cluster[1].executed == 1, "\(receivers)")
    }
  }

  // Red if the time for a request's admission counts against the leader.
  @Test("F44: a request whose admission takes long causes no view change")
  func f44SlowValidation() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.offer)
    try cluster.submit(cluster.request(1))
    cluster.elapse(.seconds(30))
    cluster.answerWithheld()
    cluster.elapse(.seconds(1))
    #expect(cluster.suspicions.isEmpty)
    #expect(cluster.haveExecuted(1))
    // From then on the leader's time counts again.
    cluster.crash(Int(cluster[1].currentLeader.rawValue))
    let running = cluster.correct.filter { cluster.nodes[$0].isUp }
    try cluster.submit(cluster.request(2))
    cluster.elapse(.seconds(2))
    #expect(cluster.haveExecuted(2, running))
  }

  // Red if the leader doesn't get the time that this replica's own application took.
  @Test("F44: a leader gets as much time for admission as a backup needed")
  func f44SlowerLeader() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.offer)
    try cluster.submit(cluster.request(1))
    cluster.elapse(.seconds(1))
    let leaders = cluster.withheld.filter { $0.node == 0 }
    cluster.withheld.removeAll { $0.node == 0 }
    cluster.answerWithheld()
    cluster.elapse(.seconds(2))
    #expect(cluster.views == [0, 0, 0, 0] && leaders.count == 1)
  }

  // Red if view timeout doesn't grow with failed views.
  @Test("F44: view timeout grows until a leader with a slow application succeeds")
  func f44BusyLeaders() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.assemble)
    try cluster.submit(cluster.request(1))
    var view: View
    repeat {
      view = cluster[1].view
      cluster.elapse(.seconds(5))
    } while cluster[1].view > view && view < 20
    #expect(view < 20)
    cluster.answerWithheld()
    cluster.run()
    #expect(cluster.haveExecuted(1))
  }

  // Red if only void requests at the head of the queue are removed.
  @Test("F44: a request that becomes void during its admission causes no view change")
  func f44VoidMeanwhile() throws {
    var cluster = try ManualCluster()
    let first = cluster.request(1)
    cluster.withholds = { _, question in
      if case .offer(let request) = question { request == first } else { false }
    }
    try cluster.submit(first)
    try cluster.submit(cluster.request(2))
    cluster.elapse(.seconds(1))
    #expect(cluster.haveExecuted(1))
    cluster.answerWithheld()
    cluster.elapse(.seconds(30))
    #expect(cluster.views == [0, 0, 0, 0])
    #expect(cluster.correct.allSatisfy { cluster.nodes[$0].host.waitingRequests == 0 })
  }

  // Red if a leader waits after its application returned only void requests.
  @Test("F44: void requests at the leader delay no other request")
  func f44VoidAtTheLeader() throws {
    var cluster = try ManualCluster { $0.blockRequestLimit = 1 }
    // The oldest request isn't void.
    for number in UInt64(1)...30 { try cluster.submit(cluster.request(number, by: 99), to: [0]) }
    for client in UInt64(100)..<140 {
      for number in [UInt64(2), 1] {
        try cluster.submit(cluster.request(number, by: client), to: [0])
      }
    }
    cluster.run()
    let request = try cluster.submit(cluster.request(1))
    cluster.run()
    // The value that the other clients wrote.
    #expect(cluster.results(for: request, from: 1) == [.previous([1])])
  }

  // Red if the time that a request waits for earlier ones counts against the leader.
  @Test("F44: many requests of one client cause no view change")
  func f44OneAfterTheOther() throws {
    // A block has room for one request, and the faulty leader proposes one at a time.
    var cluster = try ManualCluster(faulty: [0]) { $0.requestByteLimit = $0.blockByteLimit }
    let requests = (UInt64(1)...300).map { cluster.request($0, by: 9) }
    for request in requests { try cluster.submit(request) }
    var previous = cluster.chain
    for (index, request) in requests.enumerated() {
      cluster.elapse(.milliseconds(10))
      let block = cluster.block(SequenceNumber(UInt64(index + 1)), after: previous, [request])
      previous = block.digest
      cluster.broadcast(cluster.propose(block, by: 0))
    }
    #expect(cluster.views == [0, 0, 0])
  }

  // Red if a lagging replica takes requests that it can't see executed for ignored.
  @Test("F44: a replica that fetches a state for long doesn't suspect its leader")
  func f44FetchingForLong() throws {
    var cluster = try ManualCluster()
    cluster.crash(3)
    try cluster.execute(1...42)
    try cluster.restart(3)
    cluster.delivers = { $0.kind != .chunk }
    try cluster.submit(cluster.request(43))
    cluster.elapse(.seconds(5))
    #expect(cluster[3].executed == 0)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(20))
    #expect(cluster[3].executed == 43 && cluster.suspicions.isEmpty)
  }

  // Red if a request that arrives after its proposal counts as waiting.
  @Test("F44: a request that arrives after its decision causes no view change")
  func f44HeardLate() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.execute)
    let request = try cluster.submit(cluster.request(1), to: [0])
    cluster.run()
    try cluster.submit(request, to: [1, 2, 3])
    cluster.elapse(.seconds(7))
    #expect(cluster.views == [0, 0, 0, 0])
  }

  // Red if the host ignores the application's `admits`.
  @Test("F44: a request that the application never admits causes no view change")
  func f44PoisonIsDeclined() throws {
    var host = HostedApplication(.store)
    let cluster = try ManualCluster()
    let poison = cluster.request(1, by: 3, .impossible)
    let good = cluster.request(1)
    guard case .declined(poison.digest, _, _, _)? = host.respond(to: .offer(poison)) else {
      Issue.record("the poison wasn't declined")
      return
    }
    guard case .admitted(good.digest)? = host.respond(to: .offer(good)),
      case .assembled([good.digest])? = host.respond(
        to: .assemble(count: 9, bytes: 999))
    else {
      Issue.record("something else than the good one is proposed")
      return
    }
    let block = cluster.block(1, [good, poison])
    guard case .validated(_, .invalid)? = host.respond(to: .validate(block))
    else {
      Issue.record("a block with poison is valid")
      return
    }
    // The replicas remove a declined request and don't wait for it.
    var replicas = try ManualCluster()
    replicas.withhold(.offer)
    try replicas.submit(poison)
    for index in 0...3 { replicas.handle(.response(.declined(poison.digest)), at: index) }
    replicas.elapse(.seconds(20))
    #expect(replicas.views == [0, 0, 0, 0])
    #expect(replicas.results(for: poison, from: 2) == [.refused(.declined)])
  }

}
