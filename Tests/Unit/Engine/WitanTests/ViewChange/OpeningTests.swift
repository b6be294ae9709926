import Testing
import WitanCrypto

@testable import Witan

/// New-views wait until all view-changes that they name have arrived, or their leader's time is
/// over.
struct OpeningTests {
  /// Only r3 is correct. r0 and r2 prepared block 1 in view 0, and r1 leads view 1.
  var cluster: ManualCluster
  let block: Block
  let changes: [ViewChange]

  init() throws {
    cluster = try ManualCluster(faulty: [0, 1, 2])
    block = cluster.blocks(1...1)[0]
    changes = [
      cluster.viewChange(to: 1, by: 0, locks: [cluster.lock(block, by: [1, 2])]),
      cluster.viewChange(to: 1, by: 1), cluster.viewChange(to: 1, by: 2),
    ]
  }

  @Test func `seats that share a bit of the status are confirmed only together`() {
    var book = ViewChangeBook(peers: 65)
    for seat in [0, 1] { book.store(changes[seat], from: Seat(seat)) }
    #expect(book.maskOfSenders(from: 1) == 0b10)
    book.store(changes[2], from: Seat(64))
    #expect(book.maskOfSenders(from: 1) == 0b11)
  }

  /// Sends r3 some of the view-changes, by their indices, and the new-view, by 3.
  private mutating func send(_ order: [Int], proposing blocks: [Block]? = nil) {
    for index in order {
      cluster.send(
        index < changes.count
          ? .viewChange(changes[index])
          : .newView(cluster.newView(1, from: changes, by: 1, proposing: blocks)), to: 3)
    }
  }

  private static let orders: [[Int]] = {
    func permutations(_ rest: [Int]) -> [[Int]] {
      guard !rest.isEmpty else { return [[]] }
      return rest.flatMap { first in
        permutations(rest.filter { $0 != first }).map { [first] + $0 }
      }
    }
    return permutations([0, 1, 2, 3])
  }()

  // Red if `onViewChange` doesn't complete a waiting new-view, or known view-changes are
  // ignored.
  @Test(
    "TOCS §4.5: a view opens when new-view and view-changes are complete, in any order",
    arguments: orders)
  mutating func anyOrder(_ order: [Int]) throws {
    for count in order.indices {
      #expect(!(cluster[3].view == 1 && cluster[3].phase == .active))
      send([order[count]])
    }
    #expect(cluster[3].view == 1 && cluster[3].phase == .active)
    #expect(cluster.sent(.prepare, by: 3).count <= 1)
    #expect(cluster[3].viewChanges.awaited == nil && cluster.fault == nil)
    #expect(
      cluster.nodes[3].reports.contains {
        if case .accepted(1, block.digest, 1) = $0 { true } else { false }
      })
  }

  // Red if a complete new-view isn't verified, or its leader keeps the view.
  @Test(
    "F16: false proposals are detected in any order, and the leader is replaced",
    arguments: orders)
  mutating func falseProposals(_ order: [Int]) throws {
    send(order, proposing: [])
    #expect(cluster[3].view == 2 && cluster[3].phase == .changingView)
    #expect(cluster.sent(.viewChange, by: 3).last?.statement.view == 2)
    let blamed = cluster.nodes[3].reports.contains {
      if case .rejected(.badNewView, kind: .newView, from: 1) = $0 { true } else { false }
    }
    #expect(blamed)
    #expect(
      cluster.suspicions(of: 3).last == .broke(.badNewView("the number of proposals")))
  }

  // Red if the timer isn't set with the new-view, or is set again by later messages.
  @Test(
    "A leader that names unavailable view-changes gets its time once", arguments: [true, false])
  mutating func namesNothing(hasLeft: Bool) throws {
    if hasLeft {
      try cluster.submit(cluster.request(9))
      cluster.suspectLeader(at: 3)
      #expect(cluster.due(.viewChange, at: 3) == nil)
    }
    send([3])
    #expect(cluster[3].view == 1 && cluster[3].phase == .changingView)
    let due = try #require(cluster.due(.viewChange, at: 3))
    cluster.elapse(due - cluster.now - 1, isConnected: false)
    send([3, 0, 3, 1, 3])
    #expect(cluster.due(.viewChange, at: 3) == due)
    cluster.elapse(1, isConnected: false)
    #expect(cluster[3].view == 2 && cluster[3].viewChanges.awaited == nil)
    #expect(cluster.suspicions(of: 3).last == .viewNeverOpened)
    // The missing view-change arrives too late.
    send([2, 3])
    #expect(cluster[3].view == 2 && cluster[3].phase == .changingView)
  }

  // Red if `waitFor` keeps an older new-view, or an older one replaces a newer one.
  @Test("A replica waits only for the latest new-view")
  mutating func onlyTheLatest() throws {
    let later = [0, 1, 2].map { cluster.viewChange(to: 6, by: $0) }
    send([3])
    cluster.send(.newView(cluster.newView(6, from: later, by: 2)), to: 3)
    #expect(cluster[3].viewChanges.awaited?.view == 6 && cluster[3].view == 6)
    send([3, 0, 1, 2])
    #expect(cluster[3].view == 6 && cluster[3].phase == .changingView)
    for change in later { cluster.send(.viewChange(change), to: 3) }
    #expect(cluster[3].view == 6 && cluster[3].phase == .active)
  }

  // Red if a second new-view replaces the first one.
  @Test("Two new-views for one view convict their leader")
  mutating func twoWhileWaiting() throws {
    let other = [changes[0], changes[1], cluster.viewChange(to: 1, by: 3)]
    send([3])
    #expect(
      cluster.send(.newView(cluster.newView(1, from: other, by: 1)), to: 3)
        == .equivocation)
    #expect(cluster.evidence.map(\.culprit) == [1])
    #expect(cluster[3].view == 2)
    for proof in cluster.evidence {
      #expect(throws: Never.self) {
        try proof.verify(cluster.genesis, scheme: cluster.scheme)
      }
    }
  }

  // Red if `checkForConflict` ignores the statements in new-views.
  @Test(
    "A view-change that differs from the one named in a new-view convicts its signer",
    arguments: [false, true])
  mutating func namedAndShown(isEntered: Bool) throws {
    if isEntered { send([0, 1, 2, 3]) } else { send([3]) }
    // Its signer has gone on to a later view, so that only the new-view's statement is left.
    cluster.send(.viewChange(cluster.viewChange(to: 2, by: 2)), to: 3)
    cluster.send(
      .viewChange(
        cluster.viewChange(
          to: 1, by: 2, locks: [cluster.lock(block, by: [1, 2])])),
      to: 3)
    #expect(cluster.evidence.map(\.culprit) == [2])
    for proof in cluster.evidence {
      #expect(throws: Never.self) {
        try proof.verify(cluster.genesis, scheme: cluster.scheme)
      }
    }
  }

  // Red if only view-changes that the replica received directly are checked for omissions.
  @Test("A lock that is hidden in a named view-change is found")
  mutating func omission() throws {
    cluster.send(cluster.propose(block, by: 0), to: 3)
    cluster.send(cluster.commit(block, by: 2), to: 3)
    cluster.send(
      .viewChange(
        cluster.viewChange(
          to: 9, by: 2, locks: [cluster.lock(block, by: [1, 2])])),
      to: 3)
    #expect(cluster.evidence.isEmpty)
    send([3, 0, 1, 2])
    #expect(cluster.evidence.map(\.culprit) == [2])
  }

  // Red if answers aren't charged to the peer's allowance.
  @Test("View-changes are charged to the peer that requests them")
  mutating func allowance() throws {
    send([0, 1, 2, 3])
    let name = ViewChangeQuery.Name(signer: 0, digest: changes[0].statement.digest)
    let query = ViewChangeQuery(wanted: Array(repeating: name, count: Bounds.wantedViewChanges))
    let message = Message.fetchViewChanges(
      cluster.seal(.fetchViewChanges, query, view: 1, by: 2))
    let before = cluster.sent(.viewChange, by: 3).count
    for _ in 0..<20 { cluster.send(message, to: 3) }
    let answers = cluster.sent(.viewChange, by: 3).count - before
    #expect(answers > Bounds.wantedViewChanges && answers <= Int(PeerAllowances.capacity) / 2)
    #expect(cluster.rejections(at: 3).last == .overQuota)
  }

  @Test("Missing view-changes are requested in parts from several peers")
  func parts() throws {
    var cluster = try ManualCluster(100, faulty: Set(0..<99))
    let changes = (0..<67).map { cluster.viewChange(to: 1, by: $0) }
    cluster.send(.newView(cluster.newView(1, from: changes, by: 1)), to: 99)
    func queries() -> [(to: Int, wanted: [ViewChangeQuery.Name])] {
      cluster.inFlight.compactMap { envelope in
        guard case .fetchViewChanges(let query) = envelope.message else { return nil }
        return (envelope.to, query.body.wanted)
      }
    }
    #expect(queries().map(\.to) == [1])
    #expect(queries().map(\.wanted.count) == [Bounds.wantedViewChanges])
    cluster.inFlight = []
    cluster.fire(.status, at: 99)
    #expect(queries().count == 3 && Set(queries().map(\.to)).count == 3)
    #expect(Set(queries().map { $0.wanted.first }).count == 3)
    #expect(Set(queries().flatMap(\.wanted)).count == 67)
    let asked = Set(queries().map(\.to))
    cluster.inFlight = []
    cluster.fire(.status, at: 99)
    #expect(
      asked.intersection(queries().map(\.to)) == [1],
      "other peers are asked next, besides the leader")
    for change in changes { cluster.send(.viewChange(change), to: 99) }
    #expect(cluster[99].view == 1 && cluster[99].phase == .active)
  }
}
