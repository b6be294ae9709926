import Testing
import WitanCrypto

@testable import Witan

/// F21, F22 and F26–F29: timers and views. Each test names the changes to the core that turn it
/// red.
struct ViewTimeFaults {
  // Red if `endRetransmissionRound` doesn't repeat the view-change.
  @Test("F21: lost view-changes and new-views are sent again", arguments: [2, 4, 6])
  func f21LostViewChanges(losses: Int) throws {
    var cluster = try ManualCluster(faulty: [0])
    try cluster.submit(cluster.request(1))
    // Each link loses this number of view-changes and new-views first.
    var lost: [Int: Int] = [:]
    for _ in 0..<400 {
      let envelopes = cluster.inFlight
      cluster.inFlight = envelopes.filter { envelope in
        guard let kind = envelope.kind else { return true }
        guard kind == .viewChange || kind == .newView else { return true }
        let link = Int(kind.rawValue) * 100 + envelope.from * 10 + envelope.to
        lost[link, default: 0] += 1
        return lost[link, default: 0] > losses
      }
      cluster.deliver { _ in true }
      cluster.elapse(.milliseconds(50), isConnected: false)
    }
    #expect(lost.count >= 6)
    #expect(cluster.correct.map { cluster[$0].executed } == [1, 1, 1])
  }

  // Red if only view-changes for exactly that view start the timer.
  @Test("F21: a replica in a later view doesn't block those in an earlier one")
  func f21NobodyIsLeftBehind() throws {
    var cluster = try ManualCluster(faulty: [3])
    cluster.delivers = { _ in false }
    try cluster.execute(1)
    for index in 0...2 { cluster.suspectLeader(at: index) }
    // r2 receives everything and reaches no replica until it has left view 1.
    cluster.delivers = { $0.from != 2 }
    cluster.run()
    cluster.fire(.viewChange, at: 2)
    cluster.run()
    #expect(cluster.views == [1, 1, 2])
    cluster.delivers = { _ in true }
    cluster.elapse(atMost: .seconds(120)) { $0.haveExecuted(1) }
    #expect(cluster.correct.map { cluster[$0].executed } == [1, 1, 1])
  }

  // Red if the timer starts when a replica leaves, instead of with a quorum.
  @Test("F22: a new leader's time starts with a quorum's view-changes")
  func f22NotTooEarly() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1, 2, 3, 4, 5])
    cluster.send(.viewChange(cluster.viewChange(to: 3, by: 0)), to: 6)
    cluster.send(.viewChange(cluster.viewChange(to: 3, by: 1)), to: 6)
    cluster.send(.viewChange(cluster.viewChange(to: 3, by: 2)), to: 6)
    #expect(cluster[6].phase == .changingView)
    #expect(cluster.due(.viewChange, at: 6) == nil)
    #expect(cluster.due(.progress, at: 6) == nil)
    cluster.send(.viewChange(cluster.viewChange(to: 3, by: 4)), to: 6)
    #expect(cluster.due(.viewChange, at: 6) != nil)
  }

  // Red if entering a view doesn't cancel the view-change timer.
  @Test("F22: the view-change timer stops when the view opens")
  func f22StopsInTime() throws {
    var cluster = try ManualCluster(faulty: [0])
    try cluster.submit(cluster.request(1))
    cluster.delivers = { envelope in envelope.kind != .prePrepare }
    for index in 1...3 { cluster.suspectLeader(at: index) }
    cluster.run()
    #expect(cluster.views == [1, 1, 1])
    for index in 1...3 { #expect(cluster.due(.viewChange, at: index) == nil) }
    // The progress timer starts when the new leader must have the request.
    cluster.elapse(.milliseconds(150))
    for index in 2...3 { #expect(cluster.due(.progress, at: index) != nil) }
  }

  // Red if timeouts don't double the view timeout.
  @Test("F22: view timeout doubles after failed views of more than f leaders")
  func f22BacksOff() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1, 2, 3, 4, 5])
    var spans: [Micros] = []
    for view in UInt64(1)...5 {
      for index in 0...3 {
        cluster.send(.viewChange(cluster.viewChange(to: View(view), by: index)), to: 6)
      }
      spans.append(try #require(cluster.due(.viewChange, at: 6)) - cluster.now)
      cluster.fire(.viewChange, at: 6)
    }
    #expect(spans == [2, 2, 2, 4, 4].map(Micros.seconds))
  }

  // Red if only unprepared blocks are timed.
  @Test("F22: a timer runs while a prepared block isn't committed")
  func f22TheCommitPhaseIsTimed() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.kind != .commit }
    try cluster.execute(1, at: [0])
    #expect(cluster.correct.allSatisfy { cluster.sent(.commit, by: $0).count == 1 })
    for index in 1...3 {
      #expect(cluster.nodes[index].host.waitingRequests == 0, "only the proposal waits")
      #expect(cluster.due(.progress, at: index) != nil)
    }
    cluster.elapse(.seconds(3))
    #expect(cluster.correct.allSatisfy { cluster[$0].view > 0 })
  }

  // Red if timers share a slot, or one that fires cancels another.
  @Test("F22: two timers that fire at one instant both have their effect")
  func f22TwoAtOnce() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    try cluster.submit(cluster.request(1))
    // The request is forwarded first, and the leader's time starts then.
    cluster.elapse(.milliseconds(2_010), isConnected: false)
    let due = try #require(cluster.due(.progress, at: 3))
    cluster.now = due
    let count = cluster.nodes[3].sent.count
    let didSpeak = cluster.fire(.status, at: 3)
    let didLeave = cluster.fire(.progress, at: 3)
    #expect(didSpeak && didLeave)
    let kinds = cluster.nodes[3].sent[count...].compactMap { $0.signed?.statement.kind }
    #expect(kinds.contains(.status) && kinds.contains(.viewChange))
  }

  // Red if a replica checks its view-changes only when a timer fires.
  @Test("F26, OSDI §4.4: a leader opens its view as soon as it has a quorum's view-changes")
  func f26LookedAtAtOnce() throws {
    var cluster = try ManualCluster(faulty: [0, 2, 3])
    cluster.send(.viewChange(cluster.viewChange(to: 1, by: 2)), to: 1)
    cluster.send(.viewChange(cluster.viewChange(to: 1, by: 3)), to: 1)
    #expect(cluster[1].view == 1 && cluster[1].phase == .active)
    #expect(cluster.sent(.newView, by: 1).count == 1)
  }

  // Red if `enterView` doesn't return waiting requests to the application, or `watchProgress` isn't
  // called.
  @Test("F27: requests survive view changes and are proposed by the next leader")
  func f27NothingIsLost() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1])
    for client in UInt64(0)...4 { try cluster.submit(cluster.request(1, by: client)) }
    cluster.elapse(.seconds(20))
    #expect(cluster[2].view == 2)
    #expect(cluster.correct.allSatisfy { cluster.requestCount(at: $0) == 5 })
    #expect(cluster.correct.allSatisfy { cluster.nodes[$0].host.waitingRequests == 0 })
  }

  // Red if the timer isn't set again: a request would get the time of an earlier one.
  @Test("F27: each request has its own time limit")
  func f27ATimerARequest() throws {
    var cluster = try ManualCluster(faulty: [0])
    let first = cluster.request(1, by: 1)
    let second = cluster.request(1, by: 2)
    cluster.elapse(.seconds(2))
    try cluster.submit(first)
    cluster.elapse(.milliseconds(200))
    try cluster.submit(second)
    let block = cluster.block(1, [first])
    cluster.broadcast(cluster.propose(block, by: 0))
    #expect(cluster.haveExecuted(1))
    // The first request's timer would fire in 50 ms, and the second one's later.
    let viewTimeout = cluster[3].pacemaker.viewTimeout
    #expect(viewTimeout > .milliseconds(100))
    cluster.elapse(viewTimeout - .milliseconds(10))
    #expect(cluster.views == [0, 0, 0])
    cluster.elapse(viewTimeout)
    #expect(cluster.views.allSatisfy { $0 > 0 })
  }

  // Red if the proposer keeps its drafts across views.
  @Test("F28: a leader that leads again drops its old drafts")
  func f28NothingHalfBuilt() throws {
    var cluster = try ManualCluster()
    cluster.withhold(.validate, at: [0])
    try cluster.submit(cluster.request(1))
    let draft = cluster.withheld
    #expect(draft.count == 1)
    // The view changes, and others propose this request and more.
    for index in 1...3 { cluster.suspectLeader(at: index) }
    cluster.run()
    try cluster.execute(2...3, at: [1, 2, 3])
    #expect(cluster[1].executed == 3)
    // r0 leads view 4, and only then gets the verdict on its old draft.
    for view in UInt64(2)...4 {
      for index in 1...3 {
        let change = cluster.viewChange(to: View(view), by: index)
        if view == 4 { cluster.send(.viewChange(change), to: 0) }
      }
    }
    #expect(cluster[0].view == 4 && cluster[0].isLeader)
    let proposals = cluster.sent(.prePrepare, by: 0).count
    cluster.answerWithheld()
    #expect(cluster.rejections(at: 0).contains(.unexpectedAnswer))
    for proposal in cluster.sent(.prePrepare, by: 0)[proposals...] {
      #expect(proposal.statement.sequence > 3)
    }
  }

  // Red if installing a state doesn't end the view change, or `restoreView` forgets the view.
  @Test("F29: a replica takes part again after a state transfer")
  func f29CaughtUpAndActive() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    try cluster.submit(cluster.request(1))
    cluster.suspectLeader(at: 3)
    #expect(cluster[3].phase == .changingView)
    try cluster.execute(2...40, at: [0, 1, 2])
    for index in 0...2 { cluster.suspectLeader(at: index) }
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(30))
    #expect(
      cluster.nodes[3].reports.contains {
        if case .transferEnded = $0 { true } else { false }
      })
    cluster.crash(2)
    try cluster.submit(cluster.request(41), to: [0, 1, 3])
    cluster.elapse(.seconds(20))
    #expect([0, 1, 3].allSatisfy { cluster[$0].executed == 40 || cluster[$0].executed == 41 })
    #expect([0, 1, 3].allSatisfy { cluster.nodes[$0].host.waitingRequests == 0 })
    #expect([0, 1, 3].allSatisfy { cluster[$0].phase == .active })
  }

  // Red if `restoreView` ignores the records of the view.
  @Test("F29: a restart keeps the view and its phase")
  func f29ARestartKeepsTheView() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { _ in false }
    try cluster.submit(cluster.request(1))
    for index in 0...3 { cluster.suspectLeader(at: index) }
    try cluster.restart(3)
    #expect(cluster[3].view == 1 && cluster[3].phase == .changingView)
    cluster.delivers = { _ in true }
    cluster.inFlight = []
    cluster.elapse(.seconds(5))
    #expect(cluster.views == [1, 1, 1, 1])
    for index in [0, 2, 3] { try cluster.restart(index) }
    #expect(cluster.views == [1, 1, 1, 1])
    #expect(cluster.correct.allSatisfy { cluster[$0].phase == .active })
    // The leader can't propose any more, and hands over without a timeout.
    try cluster.restart(1)
    cluster.run()
    #expect(cluster.views == [2, 2, 2, 2])
  }

  // Red if a timer that was set with a long view timeout isn't shortened.
  @Test("F22: running timers shrink with the view timeout")
  func f22TimersComeBackToo() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    try cluster.submit(cluster.request(1))
    cluster.elapse(.milliseconds(150))
    let before = try #require(cluster.due(.progress, at: 3))
    for index in 0...1 { cluster.send(cluster.status(by: index, answering: cluster[3]), to: 3) }
    cluster.elapse(.milliseconds(100))
    #expect(try #require(cluster.due(.progress, at: 3)) < before - .seconds(1))
  }

  // Red if proposals from before a restart count as waiting since time 0.
  @Test("F22: a restart gives the leader its full time again")
  func f22RestartsAreNobodysFault() throws {
    var cluster = try ManualCluster()
    cluster.elapse(.seconds(20))
    cluster.delivers = { $0.kind != .commit }
    try cluster.execute(1)
    try cluster.restart(3)
    cluster.elapse(.milliseconds(100), isConnected: false)
    #expect(cluster[3].phase == .active && cluster[3].view == 0)
  }

  @Test func `F19: a restarted leader hands over without a timeout`() throws {
    var cluster = try ManualCluster()
    try cluster.execute(1)
    try cluster.restart(0)
    cluster.run()
    #expect(cluster[0].view == 1)
  }

  // Red if `resetRetransmissionBackoff` doesn't shorten a long status timer.
  @Test("F21: pauses between status messages end with new decisions")
  func f21PausesEnd() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    try cluster.submit(cluster.request(99, by: 9))
    for _ in 0..<12 { cluster.fire(.status, at: 3) }
    let pause = try #require(cluster.due(.status, at: 3)) - cluster.now
    cluster.send(cluster.decide(cluster.blocks(1...1)[0]), to: 3)
    #expect(cluster[3].executed == 1)
    let next = try #require(cluster.due(.status, at: 3)) - cluster.now
    #expect(next < pause)
  }
}
