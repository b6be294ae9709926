import Testing
import WitanCrypto

@testable import Witan

/// The journal's records of how a view opened, which other replicas may request after a restart.
struct OpenedJournalTests {
  /// Only r3 is correct. It has entered view 1.
  let cluster: ManualCluster
  /// The records that r3 wrote before, and when it entered the view.
  let before: [Journal.Record]
  let entering: [Journal.Record]
  let newView: NewView

  init() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let block = cluster.blocks(1...1)[0]
    cluster.send(cluster.propose(block, by: 0), to: 3)
    let changes = [
      cluster.viewChange(to: 1, by: 0, locks: [cluster.lock(block, by: [1, 2])]),
      cluster.viewChange(to: 1, by: 1), cluster.viewChange(to: 1, by: 2),
    ]
    for change in changes { cluster.send(.viewChange(change), to: 3) }
    before = cluster.nodes[3].records
    newView = cluster.newView(1, from: changes)
    cluster.send(.newView(newView), to: 3)
    entering = Array(cluster.nodes[3].records[before.count...])
    self.cluster = cluster
  }

  private func replica(_ recovery: Journal.Recovery) -> Replica {
    Replica(
      genesis: cluster.genesis, identity: 3, signer: cluster.signer(3), scheme: cluster.scheme,
      recovering: recovery)
  }

  /// The number of view-changes of view 1 that a restarted replica shows on request.
  private func shown(_ recovery: Journal.Recovery) throws -> Int {
    var replica = replica(recovery)
    let query = ViewChangeQuery(
      wanted: newView.body.viewChanges.map {
        ViewChangeQuery.Name(signer: $0.signer, digest: $0.statement.digest)
      })
    let message = Message.fetchViewChanges(
      cluster.seal(.fetchViewChanges, query, view: 1, by: 2))
    var effects = Effects()
    replica.start(at: cluster.moment, nonce: 1, into: &effects)
    while effects.next() != nil {}
    replica.handle(
      .message(try replica.verifier.verify(message)), at: cluster.moment, into: &effects)
    return effects.list.count {
      switch $0 {
      case .send(.viewChange, _): true
      default: false
      }
    }
  }

  // Red if `opened` is written before its view-changes, or compaction omits any of them.
  @Test("A journal that ends anywhere recovers to a whole view or to a closed one")
  func anyPrefix() throws {
    for count in 0...entering.count {
      for rewrittenAt in 0...count {
        var recovery = Journal.Recovery(before + entering[..<rewrittenAt])
        recovery = Journal.Recovery(
          try recovery.compacted.map { try Journal.Record(decoding: $0.encoded) })
        for record in entering[rewrittenAt..<count] { recovery.replay(record) }
        recovery = Journal.Recovery(recovery.compacted)
        let replica = replica(recovery)
        let isOpen = entering[..<count].contains { if case .opened = $0 { true } else { false } }
        #expect(replica.view == 1)
        #expect((replica.phase == .active) == isOpen)
        #expect(replica.violatedInvariant == nil)
        if isOpen {
          #expect(replica.window[1].proposal != nil)
          #expect(try shown(recovery) == newView.body.viewChanges.count)
        }
      }
    }
  }

  // Red if such records accumulate, or count for a later view.
  @Test("Records for a view that never opened are dropped with the next view")
  func strays() throws {
    var recovery = Journal.Recovery(before)
    for round in 0..<5 {
      for view in [UInt64(9), 7] {
        for id in 0...2 {
          let lock = cluster.lock(cluster.blocks(1...1, client: UInt64(round))[0], by: [1, 2])
          recovery.replay(.viewChange(cluster.viewChange(to: View(view), by: id, locks: [lock])))
        }
      }
    }
    let count = Journal.Recovery(before).compacted.count
    #expect(recovery.compacted.count == count + 3)
    for record in entering { recovery.replay(record) }
    #expect(recovery.compacted.count == Journal.Recovery(before + entering).compacted.count)
    #expect(try shown(recovery) == 3)
  }

  // Red if a view counts as open without its view-changes, whose locks would bind no replica.
  @Test("A replica doesn't vote in a view whose records were lost")
  func lost() throws {
    for lost in 0..<3 {
      var records = entering
      records.remove(at: lost)
      var replica = replica(Journal.Recovery(before + records))
      #expect(replica.view == 1 && replica.phase == .changingView)
      #expect(replica.violatedInvariant == nil)
      var effects = Effects()
      replica.start(at: cluster.moment, nonce: 1, into: &effects)
      let votes = effects.list.contains {
        switch $0 {
        case .send(.prepare, _), .send(.commit, _): true
        default: false
        }
      }
      #expect(!votes)
    }
  }

  // Red if these records outlive their epoch.
  @Test("Deviation: views begin anew in each epoch, and the records of the last one are dropped")
  func epochs() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    for index in 1...3 { cluster.send(.viewChange(cluster.viewChange(to: 1, by: index)), to: 0) }
    for index in 1...3 { cluster.suspectLeader(at: index) }
    try cluster.submit(cluster.request(1, .reconfigure(cluster.reweighted([2, 1, 1, 1]))))
    cluster.elapse(.seconds(10))
    let entered = cluster.correct.filter { cluster[$0].view > 0 }
    #expect(!entered.isEmpty, "a view must have been entered")
    for number in UInt64(2)...5 {
      try cluster.submit(cluster.request(number))
      cluster.elapse(.seconds(10))
    }
    for index in cluster.correct {
      #expect(cluster[index].epoch == 1 && cluster[index].view == 0)
      #expect(
        !cluster.nodes[index].recovery.compacted.contains {
          switch $0 {
          case .viewChange, .opened, .leftView: true
          default: false
          }
        })
    }
  }
}
