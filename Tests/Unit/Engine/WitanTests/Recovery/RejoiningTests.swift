import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// Replicas that have lost their journal.
struct RejoiningTests {
  /// Runs in which every replica has signed something of each kind.
  private static func runs() throws -> [ManualCluster] {
    var agreement = try ManualCluster()
    try agreement.execute(1...5)
    var change = agreement
    change.delivers = { $0.kind != .commit }
    try change.submit(change.request(6))
    change.run()
    for index in 0...3 { change.suspectLeader(at: index) }
    change.delivers = { _ in true }
    change.elapse(.seconds(1))
    #expect(change.correct.allSatisfy { change[$0].view == 1 })
    return [agreement, change]
  }

  // Red if it votes at once, or forgets at the next restart that it must not.
  @Test("They contradict nothing that they signed before")
  func noContradiction() throws {
    for run in try Self.runs() {
      for index in 0...3 {
        for provocation in Provocation.allCases {
          var cluster = run
          for other in 0...3 where other != index { cluster.crash(other) }
          try cluster.restartWithoutDisk(index)
          try cluster.provoke(index, by: provocation, of: run)
          try cluster.restart(index)
          try cluster.leadOnce(index)
          #expect(
            cluster.convictions(of: index, knowing: run[index].verifier).isEmpty, "\(provocation)")
          #expect(cluster[index].violatedInvariant == nil, "\(provocation)")
        }
      }
    }
  }

  // Red if the rejoining ends too early, or never.
  @Test(
    "They follow the others, and vote again once that is safe",
    arguments: ([[1, 1, 1, 1], [1, 1, 1, 1, 1, 1, 1], [9, 2, 2, 1]] as [[VotingPower]]).sweep(
      every: 2))
  func votesAgain(powers: [VotingPower]) throws {
    var cluster = try ManualCluster(powers: powers)
    let last = powers.count - 1
    try cluster.execute(1...10)
    let highest = try #require(cluster.sent(.commit, by: last).last).statement.sequence
    try cluster.restartWithoutDisk(last)
    let sent = cluster.nodes[last].sent.count
    var (number, end): (UInt64, Int) = (10, sent)
    while cluster[last].rejoining != nil, number < 200 {
      end = cluster.nodes[last].sent.count
      number += 1
      try cluster.execute(number)
      cluster.elapse(.milliseconds(200))
    }
    #expect(cluster[last].rejoining == nil && cluster.isConsistent)
    let silent = cluster.nodes[last].sent[sent..<end].compactMap(\.signed).filter {
      $0.statement.kind.isExclusive
    }
    #expect(silent.isEmpty)
    try cluster.execute(number + 1...number + 3)
    let votes = cluster.sent(.commit, by: last).dropFirst(10)
    #expect(!votes.isEmpty && votes.allSatisfy { $0.statement.sequence > highest })
    #expect(cluster.evidence.isEmpty)
  }

  /// r1 to r3 were replaced. r0 loses its disk and starts from the genesis, and the former members
  /// report that nothing has happened.
  @Test("Former members can't end a rejoining", arguments: [true, false])
  func formerMembers(answer: Bool) throws {
    var cluster = try ManualCluster(4, observers: 3) { $0.epochLength = 4 }
    let present = [0, 4, 5, 6]
    try cluster.reconfigure(to: present.map { cluster.member($0) }, at: [0, 1, 2, 3])
    cluster.elapse { $0.haveExecuted(4, present) }
    try cluster.execute(5, at: present)
    #expect(cluster[0].isLeader && cluster.haveExecuted(5, present))
    try cluster.restartWithoutDisk(0)
    for index in 1...3 where answer {
      cluster.send(cluster.status(by: index, answering: cluster[0]), to: 0)
    }
    #expect((cluster[0].rejoining?.limit != nil) == answer)
    cluster.delivers = { $0.to != 0 || [.manifest, .chunk].contains($0.kind) }
    cluster.elapse { $0[0].epoch == 1 }
    try cluster.submit(cluster.request(1, by: 5), to: [0])
    cluster.elapse(.seconds(1))
    #expect(cluster[0].epoch == 1 && cluster[0].hasLostVotes && cluster.evidence.isEmpty)
  }

  @Test("Answers to an earlier run don't count", arguments: [true, false])
  func earlierAnswers(isEarlier: Bool) throws {
    var cluster = try ManualCluster()
    let earlier = cluster[3]
    cluster.elapse(.seconds(1))
    try cluster.restartWithoutDisk(3)
    for index in 0...2 {
      cluster.send(cluster.status(by: index, answering: isEarlier ? earlier : cluster[3]), to: 3)
    }
    #expect((cluster[3].rejoining?.limit == nil) == isEarlier)
  }

  @Test("They vote again although no epoch has a second checkpoint")
  func shortEpochs() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    try cluster.restartWithoutDisk(3)
    for number in UInt64(1)...40 {
      let members = cluster.reweighted([10, 10, 10, VotingPower(5 + number / 4 % 2)])
      try cluster.submit(cluster.request(number, .reconfigure(members)))
      cluster.elapse(.milliseconds(300))
    }
    #expect(cluster[0].epoch > 5 && !cluster[3].hasLostVotes && cluster.evidence.isEmpty)
  }

  @Test("They don't start from a state that is older than the trusting period")
  func outdatedStart() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    try cluster.restartWithoutDisk(3)
    cluster.clockOffset = Micros(LightClient.trustingPeriod)
    #expect(throws: Host.StartError.outdatedStart) { try cluster.restartWithoutDisk(3) }
  }

  /// Six of seven are honest, but r6 has lost its journal. r5 claims that it has executed far more
  /// blocks than exist.
  @Test("A false report doesn't keep them silent")
  func falseReport() throws {
    var cluster = try ManualCluster(7, faulty: [5])
    try cluster.execute(1...4)
    try cluster.restartWithoutDisk(6)
    let report = cluster.status(
      stable: 1_000_000, view: 1_000_000, at: 1_000_000, by: 5, answering: cluster[6])
    cluster.send(report, to: 6)
    var number: UInt64 = 4
    while cluster[6].rejoining != nil, number < 2_000 {
      number += 1
      try cluster.execute(number)
      cluster.elapse(.milliseconds(200))
    }
    #expect(cluster[6].rejoining == nil)
  }

  @Test("A member that restarts doesn't report less than the checkpoint that it voted for")
  func replayingMember() throws {
    var cluster = try ManualCluster()
    let interval = cluster[1].parameters.checkpointInterval
    cluster.delivers = { $0.kind != .checkpoint }
    try cluster.execute(1...interval)
    cluster.withholds = { _, question in if case .execute = question { true } else { false } }
    try cluster.restart(1)
    let before = cluster.sent(.status, by: 1).count
    cluster.elapse(.seconds(10))
    #expect(cluster[1].executed == 0)
    // Its probes ask for what it lacks, and its answers report the checkpoint.
    let reported = cluster.sent(.status, by: 1).dropFirst(before).map(\.statement.sequence.rawValue)
    #expect(Set(reported) == [0, interval])
  }

  // Red if less than a quorum is enough, or if members count that are ahead.
  @Test("The limit of a rejoining is set only after the replica has reached a quorum's positions")
  func limit() throws {
    let network = try Network()
    var rejoining = Rejoining()
    // r0 is Byzantine, and reports that nothing has happened.
    let reports = [network.status(by: 0)] + [1, 2].map { network.status(view: 5, at: 40, by: $0) }
    for case (let member, .status(let status)) in reports.enumerated() {
      rejoining.recordStatus(status, seat: Seat(member), members: network.members)
    }
    let found = ([(36, 5), (40, 4), (40, 5)] as [(SequenceNumber, View)]).map { stable, view in
      rejoining.boundForgottenVotes(
        stable: stable, view: view, epoch: 0, members: network.members, window: 16)
      return rejoining.limit != nil
    }
    #expect(found == [false, false, true] && rejoining.limit?.sequence == 56)
  }
}
