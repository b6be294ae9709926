import Testing
import WitanCrypto

@testable import Witan

@Suite("Leaders' turns") struct TurnTests {
  // Red if replicas don't follow a leader that ends its turn.
  @Test("Replicas follow a leader that ends its turn before their clocks do")
  func leaderEndsFirst() throws {
    var cluster = try ManualCluster { $0.patience = .seconds(2) }
    try cluster.submit(cluster.request(1))
    cluster.elapse(.milliseconds(100))
    // The others receive r1's new-view late.
    cluster.delivers = { $0.kind != .newView }
    for index in 0..<4 { cluster.leave(index, for: 1) }
    cluster.run()
    let opened = cluster.now
    #expect(cluster[1].phase == .active && cluster[0].phase == .changingView)
    cluster.elapse(.milliseconds(200))
    cluster.delivers = { _ in true }
    while cluster.correct.contains(where: { cluster[$0].phase != .active }) {
      cluster.elapse(.milliseconds(1))
    }
    let skew = cluster.now - opened
    for number in UInt64(2)...3 { try cluster.submit(cluster.request(number)) }
    // Its turn is over by its own clock only.
    cluster.elapse(cluster.genesis.parameters.turn - skew / 2)
    try cluster.execute(4)
    #expect(cluster.views.allSatisfy { $0 == 2 })
    let asked = cluster.now
    try cluster.submit(cluster.request(5))
    while cluster[0].executed < 5, cluster.now - asked < .seconds(20) {
      cluster.elapse(.milliseconds(1))
    }
    #expect(cluster.now - asked < .milliseconds(50))
  }

  @Test("A leader hands over when a block is late and a member has left", arguments: [true, false])
  func deserted(hasLeft: Bool) throws {
    var cluster = try ManualCluster {
      ($0.patience, $0.checkpointInterval, $0.window) = (.seconds(2), 64, 128)
    }
    try cluster.execute(1...4)
    cluster.elapse(cluster.genesis.parameters.turn)
    if hasLeft { cluster.leave(3, for: 1) }
    try cluster.execute(5)
    #expect(cluster[0].view == 0, "a member can't end a turn that goes well")
    cluster.delivers = { $0.kind != .commit }
    try cluster.submit(cluster.request(6))
    cluster.elapse(cluster[1].patience * 3 / 4)
    #expect(cluster.views.allSatisfy { $0 == (hasLeft ? 1 : 0) })
    #expect((0...2).allSatisfy { cluster[$0].pacemaker.backoff == 0 }, "the view hasn't failed")
  }

  // Red if a turn without a checkpoint always has eight blocks.
  @Test("A leader that raises the patience doesn't lengthen its turn")
  func raisedPatience() {
    let parameters = Parameters()
    var pacemaker = Pacemaker(parameters: parameters)
    pacemaker.beginTerm(at: 0)
    var now: Micros = 0
    while !pacemaker.isTurnOver(at: now, isCheckpoint: false) {
      let agreement = pacemaker.patience - 1
      now = now + agreement
      pacemaker.note(delay: agreement / 2)
      pacemaker.noteExecuted(at: now)
    }
    #expect(pacemaker.patience == parameters.patience * 4)
    #expect(now <= parameters.turn * 2 + pacemaker.patience)
  }

  // Red if the back-off shortens turns.
  @Test("On a quiet network the back-off decreases within a turn")
  func backoffOnQuietNetwork() {
    var pacemaker = Pacemaker(parameters: Parameters())
    for _ in 0..<4 { pacemaker.noteFailedView(of: Seat(0), wasHeard: true) }
    pacemaker.beginTerm(at: 0)
    var now: Micros = 0
    while !pacemaker.isTurnOver(at: now, isCheckpoint: false) {
      now = now + .seconds(20)
      pacemaker.noteExecuted(at: now)
    }
    #expect(pacemaker.backoff == 2)
  }

  // Red if a turn ends by time without a checkpoint.
  @Test("A request on a quiet network costs little more than on a busy one")
  func quietNetwork() throws {
    func written(pause: Micros) throws -> Int {
      var cluster = try ManualCluster(7) { $0 = Parameters() }
      for number in UInt64(1)...63 {
        try cluster.submit(cluster.request(number))
        cluster.elapse(pause)
      }
      #expect(cluster[0].executed == 63)
      return cluster.nodes[0].records.reduce(0) { $0 + $1.encoded.count }
    }
    let (busy, quiet) = (try written(pause: .milliseconds(100)), try written(pause: .seconds(17)))
    #expect(quiet < 20 * busy, "\(quiet) bytes instead of \(busy)")
  }
}
