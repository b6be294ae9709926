import Testing
import WitanSimulation

@testable import Witan

/// Claims on which the members' solvers differ.
struct EndorsementTests {
  private func cluster(
    weak: [Int], faulty: Set<Int> = [], outcome: Ruling.Outcome = .undecided(.overBudget),
    _ adjust: (inout Parameters) -> Void = { _ in }
  ) throws -> (ManualCluster, Request) {
    var policies = StorePolicies()
    policies.hasClaims = true
    var application = policies.deployment
    application.skipsReadiness = true
    var cluster = try ManualCluster(faulty: faulty, application: application, adjust)
    for index in weak { cluster.nodes[index].solverOutcome = outcome }
    let request = (UInt8(0)...255).map { cluster.request(1, .swap(key: [1], value: [$0])) }.first {
      cluster.application.requirement(for: [$0], under: Parameters()) != nil
    }
    return (cluster, try #require(request))
  }

  private func proof(
    of request: Request, by index: Int, in cluster: ManualCluster, age: Duration = .zero
  ) -> Message {
    let statement = Statement.endorsement(
      of: request.digest, in: 0, at: cluster.moment.timeOfDay - age)
    return .endorsement(
      statement.signed(
        by: ReplicaID(UInt32(index)), with: cluster.signer(index), chain: cluster.chain))
  }

  private func hasVoted(_ node: ManualCluster.Node) -> Bool {
    node.sent.contains { $0.kind == .prepare }
  }

  @Test(arguments: [0, 1], [Ruling.Outcome.undecided(.overBudget), .rejected(.timedOut)])
  func `F105 a member that proves a request to one replica, and never votes, deposes no leader`(
    weak: Int, outcome: Ruling.Outcome
  ) throws {
    var (cluster, request) = try cluster(weak: [weak], faulty: [3], outcome: outcome)
    try cluster.submit(request)
    cluster.run()
    cluster.send(proof(of: request, by: 3, in: cluster), to: 1 - weak)
    cluster.elapse(.seconds(5))
    #expect(cluster.correct.allSatisfy { cluster[$0].executed == 1 && cluster[$0].view == 0 })
  }

  @Test(arguments: [0, 1])
  func `a statement that expires just after it has counted deposes no leader`(weak: Int) throws {
    var (cluster, request) = try cluster(weak: [weak], faulty: [3])
    cluster.clockOffset = .hours(1)
    try cluster.submit(request)
    cluster.run()
    let age = Statement.endorsementTolerance / (1 + (1 - weak)) - .milliseconds(1)
    cluster.send(proof(of: request, by: 3, in: cluster, age: age), to: 1 - weak)
    cluster.elapse(.seconds(5))
    #expect(cluster.correct.allSatisfy { cluster[$0].executed == 1 && cluster[$0].view == 0 })
  }

  // r1 alone suspects the faulty leader. The client needs the answers of all three correct members.
  @Test(arguments: [false, true])
  func `a member that alone has a quorum of endorsements declines too, and keeps the request`(
    isProposed: Bool
  ) throws {
    var (cluster, request) = try cluster(weak: [3], faulty: [0])
    try cluster.submit(request)
    cluster.run()
    if isProposed {
      let endorsements = (0...2).compactMap { proof(of: request, by: $0, in: cluster).signed }
      let block = cluster.block(1, [request], endorsements: endorsements)
      cluster.send(.prePrepare(cluster.seal(.prePrepare, block, at: 1, by: 0)), to: 1)
    } else {
      cluster.send(proof(of: request, by: 0, in: cluster), to: 1)
    }
    cluster.elapse { $0[1].view == 1 }
    try cluster.submit(request, to: [1])
    #expect(cluster.results(for: request, from: 1).isEmpty)

    cluster.elapse(.seconds(20))
    try cluster.submit(request, to: [1])
    #expect(cluster.views == [1, 0, 0] && cluster.nodes[1].host.waitingRequests == 1)
    for index in cluster.correct {
      #expect(cluster.results(for: request, from: index).last == .refused(.declined))
    }
  }

  @Test(arguments: [[0, 1], [2, 3], [0, 1, 2, 3]])
  func `without a quorum of proofs, all decline in bounded time`(weak: [Int]) throws {
    var (cluster, request) = try cluster(weak: weak)
    try cluster.submit(request)
    cluster.elapse(.seconds(12))
    for node in cluster.nodes {
      #expect(node.replies.last?.body.outcome == .refused(.declined))
      #expect(node.replies.last?.body.isFinal == false)
      #expect(
        node.replica.view == 0 && node.replica.executed == 0 && node.host.waitingRequests == 0)
    }
  }

  @Test(
    arguments: [
      (.undecided(.overBudget), true), (.refuted("x = 1"), false),
      (.rejected(.unavailable("no Z3")), true),
    ] as [(Ruling.Outcome, Bool)])
  func `P28 only a whole quorum replaces a solver's answer, and only an open one`(
    outcome: Ruling.Outcome, votes: Bool
  ) throws {
    var (cluster, request) = try cluster(weak: [1], faulty: [0, 2, 3], outcome: outcome)
    try cluster.submit(request)
    propose(request, endorsedBy: [0, 2, 3], in: &cluster)
    #expect(hasVoted(cluster.nodes[1]) == votes)
  }

  /// Sends r1 a block of r0.
  private func propose(
    _ request: Request, endorsedBy members: [Int], in cluster: inout ManualCluster
  ) {
    let endorsements = members.compactMap { proof(of: request, by: $0, in: cluster).signed }
    let block = cluster.block(1, [request], endorsements: endorsements)
    cluster.send(.prePrepare(cluster.seal(.prePrepare, block, at: 1, by: 0)), to: 1)
  }

  @Test(arguments: [[], [0, 2, 3]])
  func `a vote depends on the block's endorsements, and on no solver or other message`(
    endorsers: [Int]
  ) throws {
    var (cluster, request) = try cluster(weak: [], faulty: [0, 2, 3])
    if endorsers.isEmpty {
      try cluster.submit(request)
      for index in [0, 2, 3] { cluster.send(proof(of: request, by: index, in: cluster), to: 1) }
    }
    propose(request, endorsedBy: endorsers, in: &cluster)
    #expect(hasVoted(cluster.nodes[1]) == !endorsers.isEmpty)
    #expect(cluster[1].view == (endorsers.isEmpty ? 1 : 0))
    #expect(!cluster.nodes[1].latest.contains { if case .solve = $0 { true } else { false } })
  }

  @Test func `false statements that arrive only in a block are reported`() throws {
    var (cluster, _) = try cluster(weak: [], faulty: [0, 2, 3])
    let request = try cluster.submit(cluster.request(1, .refutable))
    propose(request, endorsedBy: [0, 2, 3], in: &cluster)
    #expect(!hasVoted(cluster.nodes[1]))
    #expect(cluster.nodes[1].host.falseEndorsements.map(\.culprit) == [0, 2, 3])
  }

  enum Obstacle: CaseIterable {
    case roomForOneRequest, roomForItsBytes, splitBlock, compactProposal, tooManyEndorsements
  }

  @Test(arguments: Obstacle.allCases)
  func `each request with claims reaches a block together with its endorsements`(
    obstacle: Obstacle
  ) throws {
    let claim = { KeyValueStore.Command.solve($0, taking: 0) }
    var (cluster, _) = try cluster(weak: [], faulty: [3]) {
      ($0.checkpointInterval, $0.window) = (16, 32)
      $0.blockRequestLimit = obstacle == .roomForOneRequest ? 1 : 512
      $0.digestThreshold = obstacle == .compactProposal ? 0 : .max
      guard obstacle == .roomForItsBytes else { return }
      $0.blockByteLimit = UInt32(Request.footprint(of: [claim(1).bytes]))
      $0.requestByteLimit = $0.blockByteLimit
    }
    // r2 has no other source of endorsements than the blocks, which need its vote.
    cluster.delivers = { $0.to != 2 || $0.kind != .endorsement }
    if obstacle == .splitBlock {
      cluster.verdict = {
        $1.requests.count > 2 ? .invalid(InvalidBlockError(code: 1, "")) : .valid
      }
    }
    cluster.withhold(.assemble)
    let count: UInt64 = obstacle == .tooManyEndorsements ? 400 : 5
    for client in 1...count { try cluster.submit(cluster.request(1, by: client, claim(client))) }
    cluster.run()
    let plain = try cluster.submit(cluster.request(1, .put(key: [1], value: [1])))
    cluster.answerWithheld()
    cluster.run()

    let blocks = cluster.nodes[2].records.compactMap {
      if case .block(let block) = $0 { block } else { nil }
    }
    let entries = blocks.flatMap(\.entries).filter { $0.request != plain }
    #expect(
      Set(entries.map(\.request.digest)).count == count
        && entries.allSatisfy { $0.endorsements.count == 3 })
    #expect(cluster.results(for: plain, from: 2).count == 1 && cluster[2].view == 0)
    if obstacle == .tooManyEndorsements { #expect(blocks.first?.requests.last == plain) }
  }

  @Test func `a prover tells all once, asks with growing pauses, and answers only the sender`()
    throws
  {
    var (cluster, request) = try cluster(weak: [2, 3])
    var copies: [Micros] = []
    try cluster.submit(request)
    cluster.run()
    for _ in 0..<100 {
      let before = cluster.nodes[0].sent.count
      cluster.elapse(.milliseconds(50))
      if cluster.nodes[0].sent[before...].contains(.request(request)) { copies.append(cluster.now) }
    }
    let pauses = zip(copies, copies.dropFirst()).map { $1 - $0 }
    #expect((5...12).contains(copies.count) && pauses.last ?? 0 >= (pauses.first ?? 0) * 4)
    #expect(cluster.sent(.endorsement, by: 0).count == 1)

    cluster.send(.request(request), to: 0, from: 3)
    #expect(cluster.inFlight.filter { $0.kind == .endorsement }.map(\.to) == [3])
  }

  @Test func `a repaired member doesn't sign again what its wrong solver has proved`() throws {
    var (cluster, _) = try cluster(weak: [], faulty: [3])
    let request = cluster.request(1, .refutable)
    // Its sound solver is still at work when a faulty member returns the old statement.
    cluster.withhold(.offer)
    cluster.send(proof(of: request, by: 1, in: cluster), to: 1, from: 3)
    for _ in 0..<2 { cluster.send(.request(request), to: 1, from: 3) }
    for index in [2, 3] { cluster.send(proof(of: request, by: index, in: cluster), to: 1, from: 3) }
    cluster.handle(.response(.endorsed(request.digest)), at: 1)
    cluster.clockOffset = .seconds(1)
    let signedAt = cluster.moment.timeOfDay
    cluster.send(.request(request), to: 1, from: 3)
    cluster.elapse(.seconds(1), isConnected: false)
    #expect(cluster.sent(.endorsement, by: 1).allSatisfy { $0.statement.endorsedAt < signedAt })
  }

  @Test func `a request that was endorsed in the previous epoch is endorsed anew`() throws {
    var (cluster, request) = try cluster(weak: []) { $0.epochLength = 4 }
    let members = cluster.genesis.members.members.map { Member(id: $0.id, key: $0.key, power: 2) }
    try cluster.submit(cluster.request(1, by: 7, .reconfigure(members)))
    // The leader's queue never gets the request in the first epoch.
    cluster.withholds = { if case .returned([request]) = $1 { true } else { false } }
    try cluster.submit(request)
    for number in UInt64(1)...40 where cluster[0].epoch == 0 {
      try cluster.submit(cluster.request(number, by: 8, .put(key: [1], value: [1])))
      cluster.elapse(.milliseconds(60))
    }
    try #require(cluster[0].epoch == 1 && cluster.results(for: request, from: 0).isEmpty)
    cluster.answerWithheld()
    cluster.elapse(.seconds(2))
    let block = try #require(cluster.nodes[1].host.decision(at: cluster[1].executed)?.block)
    #expect(block.requests == [request] && block.endorsements.map(\.statement.epoch) == [1, 1, 1])
  }

  @Test(arguments: [(0, true), (590, true), (610, false), (-610, false)])
  func `a leader counts a statement only if its time is near the present`(
    age: Int, isProposed: Bool
  ) throws {
    var (cluster, request) = try cluster(weak: [], faulty: [1, 2, 3])
    cluster.clockOffset = .hours(1)
    try cluster.submit(request, to: [0])
    cluster.send(proof(of: request, by: 1, in: cluster), to: 0)
    // An older statement, which a faulty member relays, must not replace that one.
    cluster.send(proof(of: request, by: 1, in: cluster, age: .hours(1)), to: 0, from: 2)
    cluster.send(proof(of: request, by: 2, in: cluster, age: .seconds(age)), to: 0)
    #expect(cluster.nodes[0].sent.contains { $0.kind == .prePrepare } == isProposed)
  }

  @Test func `retransmissions displace no endorsement that came before its request`() throws {
    var (cluster, request) = try cluster(weak: [])
    for member in 1...2 { cluster.send(proof(of: request, by: member, in: cluster), to: 0) }
    let repeated = proof(of: cluster.request(2, .refutable), by: 1, in: cluster)
    for _ in 0..<300 { cluster.send(repeated, to: 0) }
    try cluster.submit(request, to: [0])
    #expect(cluster.nodes[0].sent.contains { $0.kind == .prePrepare })
  }

  @Test(arguments: [0, 1, 2]) func `a false statement is reported once, whenever it arrives`(
    time: Int
  ) throws {
    var (cluster, _) = try cluster(weak: [], faulty: [3])
    let request = cluster.request(1, .refutable)
    let lie = proof(of: request, by: 3, in: cluster)
    if time != 1 { cluster.send(lie, to: 1) }
    try cluster.submit(request)
    if time != 0 { cluster.send(lie, to: 1) }
    cluster.send(proof(of: cluster.request(2, .refutable), by: 2, in: cluster), to: 1)
    let reported = cluster.nodes[1].reports.compactMap {
      if case .falseEndorsement(let evidence) = $0 { evidence.culprit } else { nil }
    }
    #expect(reported == [3] && cluster.nodes[1].host.falseEndorsements.map(\.request) == [request])
  }
}
