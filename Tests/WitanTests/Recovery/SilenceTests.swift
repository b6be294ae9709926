import Testing
import WitanCrypto

@testable import Witan

@Suite("Replicas that have lost their journal")
struct SilenceTests {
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
  @Test("They contradict nothing that they signed before", arguments: Provocation.allCases)
  func noContradiction(provocation: Provocation) throws {
    for run in try Self.runs() {
      for index in 0...3 {
        var cluster = run
        for other in 0...3 where other != index { cluster.crash(other) }
        try cluster.restartWithoutDisk(index)
        try cluster.provoke(index, by: provocation, of: run)
        try cluster.restart(index)
        try cluster.leadOnce(index)
        #expect(cluster.convictions(of: index, knowing: run[index].verifier).isEmpty)
        #expect(cluster[index].invariantFault == nil)
      }
    }
  }

  // Red if the silence ends too early, or never.
  @Test("They follow the others, and vote again once that is safe", arguments: [4, 7])
  func votesAgain(count: Int) throws {
    var cluster = try ManualCluster(count)
    let last = count - 1
    try cluster.execute(1...10)
    let highest = try #require(cluster.sent(.commit, by: last).last).statement.sequence
    try cluster.restartWithoutDisk(last)
    let sent = cluster.nodes[last].sent.count
    var number: UInt64 = 10
    while cluster[last].silence != nil, number < 2_000 {
      number += 1
      try cluster.execute(number)
      cluster.elapse(.milliseconds(200))
    }
    #expect(cluster[last].silence == nil && cluster.isConsistent)
    let silent = cluster.nodes[last].sent[sent...].compactMap(\.signed).filter {
      $0.statement.kind.isExclusive
    }
    #expect(silent.isEmpty)
    try cluster.execute(number + 1...number + 3)
    let votes = cluster.sent(.commit, by: last).dropFirst(10)
    #expect(!votes.isEmpty && votes.allSatisfy { $0.statement.sequence > highest })
    #expect(cluster.evidence.isEmpty)
  }

  // Red if a run across the end of the cycle, or a member that leads twice in it, is miscounted.
  @Test("The number of successive leaders that may be faulty is that of all runs")
  func faultyRun() throws {
    for powers in [[1, 1, 1, 1], [1, 1, 1, 1, 1, 1, 1], [5, 1, 1, 2, 3, 3], [1, 1, 40, 1], [1]]
      as [[VotingPower]]
    {
      let members = try ManualCluster(powers: powers).members
      let longest = (UInt64(0)..<UInt64(members.turns.count)).map { start -> UInt64 in
        var leaders = SeatSet()
        var view = View(start)
        while true {
          leaders.insert(members.leader(of: view))
          guard !members.quorum.includesCorrect(members.power(of: leaders)) else { break }
          view = view.next
        }
        return view.rawValue - start
      }.max()
      #expect(members.longestFaultyRun == longest)
    }
  }

  /// Six of seven are honest, but r6 has lost its journal. r5 claims that it has executed far more
  /// blocks than exist.
  @Test("A false report doesn't keep them silent")
  func falseReport() throws {
    var cluster = try ManualCluster(7, faulty: [5])
    try cluster.execute(1...4)
    try cluster.restartWithoutDisk(6)
    let report = Sealed(
      .status, StatusBody(isChangingView: false, stable: 1_000_000, held: 0), epoch: 0,
      view: 1_000_000,
      sequence: 1_000_000, by: 5, with: cluster.nodes[5].signer, chain: cluster.chain)
    cluster.send(.status(report), to: 6)
    var number: UInt64 = 4
    while cluster[6].silence != nil, number < 2_000 {
      number += 1
      try cluster.execute(number)
      cluster.elapse(.milliseconds(200))
    }
    #expect(cluster[6].silence == nil)
  }

  @Test("A member that restarts doesn't report less than the checkpoint that it voted for")
  func replayingMember() throws {
    var cluster = try ManualCluster()
    let interval = cluster[1].parameters.checkpointInterval
    cluster.delivers = { $0.kind != .checkpoint }
    try cluster.execute(1...interval)
    cluster.withholds = { _, question in if case .execute = question { true } else { false } }
    let before = cluster.sent(.status, by: 1).count
    try cluster.restart(1)
    cluster.elapse(.seconds(10), isConnected: false)
    #expect(cluster[1].executed == 0)
    cluster.withholds = { _, _ in false }
    cluster.answerWithheld()
    cluster.elapse(.seconds(30), isConnected: false)
    let reported = cluster.sent(.status, by: 1).dropFirst(before).map(\.statement.sequence.rawValue)
    #expect(Set(reported) == [interval])
  }

  // Red if less than a quorum is enough, or if members count that are ahead.
  @Test("The limit of a silence is set only after the replica has reached a quorum's positions")
  func limit() throws {
    let network = try Network()
    var silence = Silence()
    // r0 is Byzantine, and reports that nothing has happened.
    let reports = [network.status(by: 0)] + [1, 2].map { network.status(view: 5, at: 40, by: $0) }
    for case (let member, .status(let status)) in reports.enumerated() {
      silence.note(status, seat: Seat(member), members: network.members)
    }
    let found = ([(36, 5), (40, 4), (40, 5)] as [(SequenceNumber, View)]).map { stable, view in
      silence.findLimit(stable: stable, view: view, epoch: 0, members: network.members, window: 16)
    }
    #expect(found == [false, false, true] && silence.limit?.sequence == 56)
  }
}
