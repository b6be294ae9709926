import Testing
import WitanCrypto

@testable import Witan

struct TurnTests {
  @Test("Replicas follow a leader that leaves its view, but no other single member")
  func leaderLeaves() throws {
    var cluster = try ManualCluster()
    cluster.leave(3, for: 1)
    try cluster.execute(1)
    #expect(cluster.views == [0, 0, 0, 1])
    cluster = try ManualCluster()
    cluster.leave(0, for: 1)
    cluster.run()
    #expect(cluster.correct.allSatisfy { cluster[$0].view == 1 && cluster[$0].phase == .active })
  }

  @Test(
    "Every turn ends, even if the same member leads next",
    arguments: [[1, 1, 1, 1], [20, 1, 1, 1], [1]] as [[VotingPower]])
  func everyTurnEnds(powers: [VotingPower]) throws {
    var cluster = try ManualCluster(powers: powers)
    // Three turns of eight seconds.
    for number in UInt64(1)...50 {
      try cluster.submit(cluster.request(number))
      cluster.elapse(.milliseconds(500))
    }
    #expect(cluster.views.allSatisfy { $0 == 3 } && cluster.suspicions.isEmpty)
    #expect(cluster.haveExecuted(50))
  }

  @Test("A turn doesn't pass while there is no work")
  func quietNetwork() throws {
    var cluster = try ManualCluster()
    for number in UInt64(1)...9 {
      try cluster.submit(cluster.request(number))
      cluster.elapse(.seconds(10))
      // Each request counts as an eighth of a turn.
      #expect(cluster.views.allSatisfy { $0 == (number < 8 ? 0 : 1) })
    }
  }

  /// r0 has a quarter of the voting power, and fills each epoch that it leads with its own requests.
  /// It changes its stake by one unit, so that each of them ends.
  @Test(
    "A leader that ends an epoch doesn't choose the next one's", arguments: 0..<8 as Range<UInt64>)
  func lastBlock(variant: UInt64) throws {
    var cluster = try ManualCluster(powers: [1_000, 1_000, 1_000, 1_000], faulty: [0]) {
      $0.epochLength = 4
    }
    let next = cluster.reweighted([1_001, 1_000, 1_000, 1_000])
    var previous = cluster.chain
    for height in UInt64(1)...4 {
      let block = cluster.block(
        SequenceNumber(height), after: previous,
        timestamp: Timestamp(cluster.now + Micros(variant)),
        [cluster.request(height, .reconfigure(next))])
      cluster.broadcast(cluster.propose(block, by: 0))
      previous = block.digest
    }
    #expect(cluster[1].epoch == 1 && cluster[1].currentLeader == 1)
  }

  /// r1 votes for blocks but not for checkpoints, and later crashes. The checkpoint votes to and
  /// from r3 are lost once.
  @Test(
    "Checkpoint votes are repeated for a replica that has left the view alone",
    arguments: [true, false], [0, 4] as [UInt64])
  func loneLeaver(hasLeft: Bool, epochLength: UInt64) throws {
    var cluster = try ManualCluster { ($0.window, $0.epochLength) = (8, epochLength) }
    if hasLeft { cluster.suspectLeader(at: 3) }
    cluster.delivers = { $0.kind != .checkpoint || Set([$0.from, $0.to]) == [0, 2] }
    let last: UInt64 = epochLength > 0 ? 4 : 8
    try cluster.execute(1...last)
    cluster.elapse { $0[3].executed.rawValue == last }
    cluster.crash(1)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(2))
    #expect([0, 2, 3].allSatisfy { cluster[$0].stableSequence.rawValue == last })
    try cluster.submit(cluster.request(last + 1))
    cluster.elapse(.seconds(2))
    #expect(cluster.haveExecuted(SequenceNumber(last + 1), [0, 2, 3]))
  }

  @Test("Clocks that were briefly ahead don't stop the network", arguments: [0, 400] as [UInt64])
  func clocksAhead(days: UInt64) throws {
    var cluster = try ManualCluster()
    cluster.clockOffset = .seconds(days * 86_400)
    try cluster.execute(1)
    cluster.clockOffset = 0
    cluster.delivers = { $0.message.kind != .viewChange }
    try cluster.execute(2...6)
    #expect(cluster.haveExecuted(6) && cluster.suspicions.isEmpty)
    // A later time than the parent's is still refused.
    let parent = try #require(cluster.decided(by: 1).last)
    let block = cluster.block(
      7, after: parent.digest, timestamp: parent.timestamp + .seconds(6), [cluster.request(7)])
    cluster.send(cluster.propose(block, by: 0), to: 1)
    #expect(cluster.suspicions(of: 1) == [.refusedBlock(.future)])
  }

  @Test("Requests that are refused only together delay no other request", arguments: [true, false])
  func refusedTogether(doClash: Bool) throws {
    var cluster = try ManualCluster { $0 = Parameters.withoutDelays }
    let clashing = (UInt64(1)...8).map { cluster.request(1, by: $0, .swap(key: [1], value: nil)) }
    let others = (UInt64(9)...16).map { cluster.request(1, by: $0) }
    cluster.verdict = { _, block in
      doClash && block.requests.count(where: clashing.contains) > 1
        ? .invalid(InvalidBlockError("two requests clash")) : .valid
    }
    cluster.withhold(.assemble)
    for request in clashing + others { try cluster.submit(request) }
    cluster.answerWithheld()
    cluster.run()
    #expect(cluster.requestCount(at: 1) == 16, "no time has passed")
    #expect(cluster[1].executed <= (doClash ? 11 : 1) && cluster.suspicions.isEmpty)
  }

  @Test("Idle replicas find the only member that has a checkpoint's certificate")
  func loneCertificate() throws {
    var cluster = try ManualCluster(5)
    let interval = cluster[0].parameters.checkpointInterval
    cluster.delivers = { $0.kind != .checkpoint || $0.to == 4 }
    try cluster.execute(1...interval)
    #expect(cluster[0].stableSequence == 0)
    cluster.elapse(.seconds(20))
    #expect(cluster[0].stableSequence.rawValue == interval)
  }
}
