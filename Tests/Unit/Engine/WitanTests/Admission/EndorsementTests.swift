import Testing
import WitanSimulation

@testable import Witan

/// Claims on which the members' solvers differ.
struct EndorsementTests {
  private func cluster(
    weak: [Int], faulty: Set<Int> = [], outcome: Ruling.Outcome = .undecided(.overBudget)
  ) throws -> (ManualCluster, Request) {
    var policies = StorePolicies()
    policies.hasClaims = true
    var cluster = try ManualCluster(faulty: faulty, application: policies.deployment)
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
    cluster.send(
      .prePrepare(cluster.seal(.prePrepare, cluster.block(1, [request]), at: 1, by: 0)), to: 1)
    for index in [0, 2, 2] {
      cluster.send(proof(of: request, by: index, in: cluster), to: 1, from: 0)
    }
    #expect(!hasVoted(cluster.nodes[1]))
    cluster.send(proof(of: request, by: 3, in: cluster), to: 1, from: 0)
    #expect(hasVoted(cluster.nodes[1]) == votes)
  }

  @Test func `a block is validated twice at most, however many statements it waits for`() throws {
    var (cluster, _) = try cluster(weak: [1], faulty: [0, 2, 3])
    let requests = (UInt64(1)...20).map { cluster.request(1, by: $0, .solve($0, taking: 0)) }
    var validations = 0
    func send(_ message: Message) {
      cluster.send(message, to: 1, from: 0)
      validations += cluster.nodes[1].latest.count {
        if case .ask(.validate) = $0 { true } else { false }
      }
    }
    send(.prePrepare(cluster.seal(.prePrepare, cluster.block(1, requests), at: 1, by: 0)))
    for request in requests {
      #expect(!hasVoted(cluster.nodes[1]))
      for index in [0, 2, 3] { send(proof(of: request, by: index, in: cluster)) }
    }
    #expect(hasVoted(cluster.nodes[1]) && validations == 2)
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

  @Test func `a replica follows a decided block for which it couldn't vote`() throws {
    var (cluster, request) = try cluster(weak: [3])
    cluster.delivers = { $0.to != 3 || $0.kind != .endorsement }
    try cluster.submit(request)
    cluster.elapse(.seconds(5))
    #expect(cluster[3].executed == 1 && cluster[3].view == 0 && !hasVoted(cluster.nodes[3]))
  }
}
