import Testing
import WitanCrypto

@testable import Witan

/// Peers and clients that use up a replica's resources. Each test names the changes to the core that
/// turn it red.
struct LoadFaults {
  // Red if a declined request stays when a proposal named it.
  @Test("F43: a request that is declined after its proposal takes no room")
  func f43DeclinedLate() throws {
    var cluster = try ManualCluster(faulty: [0])
    cluster.verdict = { _, _ in nil }
    cluster.withhold(.offer)
    let request = try cluster.submit(cluster.request(1), to: [3])
    cluster.send(cluster.propose(cluster.block(1, [request]), by: 0), to: 3)
    cluster.handle(.response(.declined(request.digest)), at: 3)
    #expect(cluster.nodes[3].host.waitingRequests == 0)
  }

  // Red if answers aren't charged, or are charged to another peer.
  @Test("F46: a peer is answered up to its allowance, at no cost to others")
  func f46OnePeerFloods() throws {
    var cluster = try ManualCluster(faulty: [2, 3])
    for block in cluster.blocks(1...3) {
      cluster.send(cluster.decide(block, by: [1, 2, 3]), to: 0)
    }
    var answers = 0
    for _ in 0..<5_000 {
      cluster.send(cluster.status(by: 3), to: 0)
      answers += cluster.answers(by: 0)
    }
    #expect(answers <= Int(PeerAllowances.capacity))
    #expect(cluster.rejections(at: 0).contains(.overQuota))
    cluster.send(cluster.status(by: 2), to: 0)
    #expect(cluster.answers(by: 0) > 0)
  }

  // Red if the cost of an answer doesn't depend on its length.
  @Test("F46: large blocks cost more of an allowance than small ones")
  func f46LargeBlocks() throws {
    var cluster = try ManualCluster(faulty: [2, 3])
    let value = [UInt8](repeating: 7, count: 60_000)
    let requests = (UInt64(0)..<8).map { cluster.request(1, by: $0, .put(key: [1], value: value)) }
    cluster.send(cluster.decide(cluster.block(1, requests), by: [1, 2, 3]), to: 0)
    var answers = 0
    for _ in 0..<200 {
      cluster.send(cluster.status(by: 3), to: 0)
      answers += cluster.answers(by: 0)
    }
    #expect((1...24).contains(answers), "half a megabyte each, sixteen of them a second")
  }

  // Red if a repeated proposal costs no more than a vote.
  @Test("F46: repeated proposals cost as much as decisions")
  func f46LargeProposals() throws {
    var cluster = try ManualCluster(faulty: [1, 2, 3])
    cluster.withhold(.assemble)
    let value = [UInt8](repeating: 7, count: 60_000)
    for client in UInt64(0)..<8 {
      try cluster.submit(cluster.request(1, by: client, .put(key: [1], value: value)))
    }
    cluster.answerWithheld()
    for _ in 0..<200 { cluster.send(cluster.status(by: 3), to: 0) }
    #expect((2...24).contains(cluster.sent(.prePrepare, by: 0).count), "half a megabyte each")
  }

  // Red if former members share the allowance of a member.
  @Test("F46: former members don't use up a member's allowance")
  func f46ExpelledMembers() throws {
    var cluster = try ManualCluster(5) { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 1]), until: 6)
    #expect(cluster[1].epoch == 1 && cluster[1].currentMembers.count == 4)
    for _ in 0..<1_000 { cluster.send(cluster.status(by: 4), to: 1) }
    #expect(cluster.rejections(at: 1).contains(.overQuota))
    #expect(cluster.send(cluster.status(epoch: 1, at: 4, by: 0), to: 1) == nil)
    #expect(cluster.answers(by: 1) > 0)
  }

  // Red if executed requests stay in the queue of a host that never proposes.
  @Test("F43: an application's queue keeps nothing of executed requests")
  func f43NothingOfTheExecuted() throws {
    let cluster = try ManualCluster()
    var queue = FairRequestQueue()
    for number in UInt64(1)...2_000 {
      let request = cluster.request(number, by: number % 50)
      queue.append(request, from: .address(number))
      queue.remove([request.digest])
    }
    var text = ""
    dump(queue, to: &text)
    #expect(text.count < 100_000)
  }

  // Red if all requests of refused blocks are proposed before any other.
  @Test("F100: a flood of requests that exclude each other delays other clients by a few blocks")
  func f100FloodInRefusedBlocks() throws {
    var cluster = try ManualCluster { $0.window = 64 }
    cluster.verdict = { _, block in
      block.requests.count > 1 ? .invalid(InvalidBlockError(code: 1, "two requests")) : .valid
    }
    cluster.fill(0, with: (1...200).map { cluster.request($0, by: 1) })
    try cluster.submit(cluster.request(201, by: 1), to: [0])
    let honest = try cluster.submit(cluster.request(1, by: 2), to: [0])
    cluster.run()
    let reply = try #require(cluster.nodes[0].replies.first { $0.body.request == honest.digest })
    #expect(reply.statement.sequence < 25 && cluster[0].executed > 25)
  }

  // Red if a request belongs only to the sender that delivered it first.
  @Test("F109: a copy of a request behind a backlog doesn't delay the client's own")
  func f109CopyBehindABacklog() throws {
    var cluster = try ManualCluster { $0.blockRequestLimit = 4 }
    let honest = cluster.request(1, by: 1)
    cluster.withhold(.assemble)
    for client in UInt64(2)...100 {
      try cluster.submit(cluster.request(1, by: client), to: [0], over: 666)
    }
    try cluster.submit(honest, to: [0], over: 666)
    try cluster.submit(honest, to: [0], over: 1)
    cluster.answerWithheld()
    cluster.run()
    let reply = try #require(cluster.nodes[0].replies.first { $0.body.request == honest.digest })
    #expect(reply.statement.sequence <= 2)
  }

  // Red if a new view counts the requests of an executed block as proposed.
  @Test("F110: a request that its block had no budget for runs in the next view")
  func f110LeftOverInAnEarlierView() throws {
    var cluster = try ManualCluster(faulty: [0]) { ($0.requestBudget, $0.blockBudget) = (8, 16) }
    let honest = try cluster.submit(cluster.request(1, by: 99))
    let others = (UInt64(1)...20).map { cluster.request(1, by: $0) }
    cluster.broadcast(cluster.propose(cluster.block(1, others + [honest]), by: 0))
    cluster.run()
    func hasRun() -> Bool { cluster.nodes[2].replies.contains { $0.body.request == honest.digest } }
    #expect(cluster.haveExecuted(1) && !hasRun())
    for index in 1...3 { cluster.suspectLeader(at: index) }
    cluster.run()
    #expect(cluster[2].view == 1 && hasRun())
  }
}
