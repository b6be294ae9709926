import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// Leaders that are down, slow or faulty.
struct LeaderAttackTests {
  // Red if every failed view doubles the next one's time.
  @Test(
    "Consecutive failed leaders cost linear, not exponential time",
    arguments: [16, 31].sweep(every: 2))
  func neighboursFail(count: Int) throws {
    let down = (count - 1) / 3
    var cluster = try ManualCluster(count) { $0 = Parameters.withoutDelays }
    for number in UInt64(1)...20 {
      try cluster.submit(cluster.request(number, by: 1))
      cluster.elapse(.milliseconds(20))
    }
    for index in 0..<down { cluster.crash(index) }
    let begin = cluster.now
    try cluster.submit(cluster.request(21, by: 1), to: Array(down..<count))
    while cluster[down].executed < 21, cluster.now - begin < .seconds(30) {
      cluster.elapse(.milliseconds(50))
    }
    #expect(cluster[down].executed == 21)
    #expect(cluster.now - begin < .milliseconds(800) * UInt64(down))
  }

  /// Of 22 members, 18 faulty ones weigh 1 each and four correct ones weigh 10 each: less than a
  /// third is faulty. The faulty members join each view change and never lead.
  // Red if members lead in turn regardless of their weight.
  @Test("Many light members lead no more often than their weight allows", arguments: [true, false])
  func lightMembers(areNeighbours: Bool) throws {
    let heavy: Set<Int> = areNeighbours ? [18, 19, 20, 21] : [5, 10, 15, 21]
    let faulty = Set(0..<22).subtracting(heavy)
    var cluster = try ManualCluster(
      22, powers: (0..<22).map { heavy.contains($0) ? 10 : 1 }, faulty: faulty)
    #expect(cluster.genesis.members.quorum.faultBound == 19)
    let correct = cluster.correct
    try cluster.submit(cluster.request(1, by: 1))
    let begin = cluster.now
    var asked: UInt64 = 0
    while cluster.now - begin < .seconds(120), !correct.allSatisfy({ cluster[$0].executed == 1 }) {
      let view = correct.map { cluster[$0].view.rawValue }.max() ?? 0
      if view > asked, correct.allSatisfy({ cluster[$0].phase == .changingView }) {
        asked = view
        for index in faulty.sorted() {
          let change = Message.viewChange(cluster.viewChange(to: View(view), by: index))
          for to in correct { cluster.send(change, to: to) }
        }
      }
      cluster.elapse(.milliseconds(50))
    }
    #expect(cluster.haveExecuted(1, correct))
    #expect(cluster.now - begin < .seconds(20))
  }

  @Test("A view opens although some view-changes are sent only to its leader")
  func shownToLeadersAlone() throws {
    var cluster = try ManualCluster(7, faulty: [5, 6])
    for index in cluster.correct { cluster.leave(index, for: 1) }
    for faulty in 5...6 { cluster.send(.viewChange(cluster.viewChange(to: 1, by: faulty)), to: 1) }
    cluster.elapse(.milliseconds(200))
    #expect(cluster.correct.allSatisfy { cluster[$0].view == 1 && cluster[$0].phase == .active })
    #expect(cluster[0].openedBy?.newView.viewChange(of: 6) != nil)
  }

  // Red if evidence stays with the replica that found it.
  @Test("No replica follows a leader that one of them convicted")
  func convictedLeader() throws {
    var cluster = try ManualCluster(faulty: [0])
    let votes = [SHA256.hash([1]), SHA256.hash([2])].map {
      cluster.vote(.commit, for: $0, at: 1, by: 0)
    }
    for vote in votes { cluster.send(.commit(vote), to: 1) }
    cluster.run()
    #expect(cluster.correct.allSatisfy { cluster[$0].gatheredEvidence.map(\.culprit) == [0] })
    #expect(cluster.views == [1, 1, 1])
  }

  // Red if questions about drafts aren't withdrawn.
  @Test("A leader's drafts are withdrawn from its application when its view ends")
  func drafts() throws {
    var cluster = try ManualCluster(faulty: [1, 2]) { $0 = Parameters.withoutDelays }
    cluster.withhold(.validate, at: [0])
    for client in UInt64(1)...5 { try cluster.submit(cluster.request(1, by: client)) }
    let asked = cluster.withheld.compactMap { _, question in
      if case .validate(let block) = question { block.digest } else { nil }
    }
    #expect(asked.count == 5)
    for index in 1...2 { cluster.send(.viewChange(cluster.viewChange(to: 1, by: index)), to: 0) }
    #expect(cluster[0].view == 1)
    let withdrawn = cluster.nodes[0].latest.flatMap { action in
      if case .ask(.withdraw(let digests)) = action { digests } else { [Digest]() }
    }
    #expect(Set(asked).isSubset(of: withdrawn))
  }

  /// Faulty members answer probes at once, and claim that they were sent when the machine started. One correct
  /// member is down, so that the others aren't a quorum without them.
  @Test("Faulty members can't stretch the timeout", arguments: [4, 31], [false, true])
  func falseRoundTrips(count: Int, lies: Bool) throws {
    let faulty = Set(0..<(count - 1) / 3)
    var cluster = try ManualCluster(
      powers: Array(repeating: 1, count: count), faulty: faulty, observers: 0,
      parameters: Parameters(), name: "cluster", at: .minutes(60))
    let victim = count - 2
    cluster.crash(count - 1)
    cluster.delivers = { $0.from == victim || $0.to == victim }
    for round in UInt64(1)...4 {
      for id in faulty.sorted() {
        let probe = Probe(
          nonce: cluster[victim].rounds.nonce, sentAt: lies ? Micros(round) : cluster.now,
          isAnswer: true)
        let body = StatusBody(isChangingView: false, stable: 0, held: 0, probe: probe)
        cluster.send(.status(cluster.seal(.status, body, by: id)), to: victim)
      }
      cluster.elapse(.seconds(2))
    }
    #expect(cluster[victim].viewTimeout == Micros(Parameters().minimumViewTimeout))
  }
}
