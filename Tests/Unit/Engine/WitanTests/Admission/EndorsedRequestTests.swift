import Testing

@testable import Witan

struct EndorsedRequestTests {
  @Test(arguments: 0..<4, [false, true])
  func `a claim that one replica got is proposed when a quorum has proved it`(
    first: Int, isLossy: Bool
  ) throws {
    var cluster = try ManualCluster()
    let claim = cluster.request(1, by: 3)
    cluster.withholds = { if case .offer(claim) = $1 { true } else { false } }
    try cluster.submit(claim, to: [first])
    for (step, index) in ([first] + (0..<4).filter { $0 != first }).prefix(3).enumerated() {
      let other = try cluster.submit(cluster.request(UInt64(step + 1)))
      cluster.run()
      #expect(
        cluster.results(for: other, from: 1).count == 1
          && cluster.results(for: claim, from: 1).isEmpty)
      cluster.handle(.response(.proved(claim.digest)), at: index)
      if isLossy { cluster.inFlight = [] }
      cluster.elapse(.seconds(2))
    }
    #expect(cluster.results(for: claim, from: 1).count == 1 && cluster.views == [0, 0, 0, 0])
  }

  // At another member, a slow claim may wait for a stranger's endless one. A light claim doesn't.
  @Test(arguments: [(Micros.milliseconds(200), true), (.milliseconds(1), false)])
  func `only a slow claim waits for a solver that is busy`(time: Micros, runs: Bool) throws {
    var cluster = try ManualCluster()
    cluster.withhold(.offer)
    let claim = try cluster.submit(cluster.request(1))
    cluster.elapse(time)
    for index in [0, 1] { cluster.handle(.response(.proved(claim.digest)), at: index) }
    cluster.elapse(SolverJob.timeLimit(forBudget: Parameters().claimBudget))
    #expect((cluster.nodes[0].host.engine.mempool[claim.digest] != nil) == runs)
    cluster.handle(.response(.proved(claim.digest)), at: 2)
    cluster.elapse(.seconds(2))
    if runs { #expect(cluster.results(for: claim, from: 1).count == 1) }
  }

  @Test func `light claims wait for a needed member's backlog, but only while it gets shorter`()
    throws
  {
    var cluster = try ManualCluster(faulty: [3])
    cluster.withhold(.offer)
    let claims = try (UInt64(1)...12).map { try cluster.submit(cluster.request(1, by: $0)) }
    for claim in claims {
      for index in [0, 1] { cluster.handle(.response(.proved(claim.digest)), at: index) }
    }
    for claim in claims.dropLast() {
      cluster.elapse(.seconds(3))
      cluster.handle(.response(.proved(claim.digest)), at: 2)
    }
    cluster.elapse(.seconds(10))
    let declined = claims.map { cluster.results(for: $0, from: 1).contains(.refused(.declined)) }
    #expect(declined == Array(repeating: false, count: 11) + [true])
    // The pauses go on growing, however often the deadline moves.
    let copies = cluster.nodes[1].sent.count { $0 == .request(claims[11]) }
    #expect(copies <= 2 * 16)
  }

  @Test func `a full leader takes a forwarded request in place of its sender's unproved ones`()
    throws
  {
    var cluster = try ManualCluster()
    cluster.nodes[0].host.limitQueues(to: 8)
    let plain = cluster.request(1)
    cluster.withholds = { if case .offer(let request) = $1 { request != plain } else { false } }
    for client in UInt64(1)...8 {
      cluster.send(.request(cluster.request(1, by: client)), to: 0, from: 1)
    }
    cluster.send(.request(plain), to: 0, from: 1)
    #expect(cluster.sent(.prePrepare, by: 0).count == 1)
  }

  @Test func `a request keeps its place in the queue while it is in a proposal`() throws {
    var cluster = try ManualCluster(faulty: [0]) { $0.blockRequestLimit = 1 }
    let requests = try (UInt64(1)...3).map { try cluster.submit(cluster.request(1, by: $0)) }
    let refused = cluster.block(1, timestamp: cluster.moment.timeOfDay + .hours(1), [requests[0]])
    cluster.broadcast(.prePrepare(cluster.seal(.prePrepare, refused, at: 1, by: 0)))
    let blocks = (1...3).compactMap {
      cluster.nodes[2].host.decision(at: SequenceNumber($0))?.block
    }
    #expect(blocks.flatMap(\.requests) == requests && cluster[2].view == 1)
  }

  @Test func `a proof doesn't count twice`() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.offer)
    let claim = try cluster.submit(cluster.request(1))
    for index in [0, 1, 1] { cluster.handle(.response(.proved(claim.digest)), at: index) }
    cluster.elapse(.seconds(2))
    #expect(cluster.haveExecuted(0) && cluster.views == [0, 0, 0, 0])
  }

  @Test(arguments: [[1, 2, 3], [0, 1, 2, 3]])
  func `proofs count if they arrive before their request, and need no proof of one's own`(
    receivers: [Int]
  )
    throws
  {
    var cluster = try ManualCluster()
    cluster.withhold(.offer)
    let claim = try cluster.submit(cluster.request(1), to: receivers)
    for index in 1...3 { cluster.handle(.response(.proved(claim.digest)), at: index) }
    cluster.run()
    #expect(cluster.sent(.prePrepare, by: 0).isEmpty == !receivers.contains(0))
    try cluster.submit(claim, to: [0])
    cluster.handle(.response(.endorsed(claim.digest)), at: 0)
    #expect(cluster.sent(.prePrepare, by: 0).count == 1)
  }
}
