import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// Replicas that catch up while some members are down or serve nothing.
struct CatchingUpTests {
  // Red if all members answer a status with blocks.
  @Test(
    "A replica that was away receives each block from a few members only",
    arguments: [7, 31, 16].sweep(every: 2))
  func copies(count: Int) throws {
    var cluster = try ManualCluster(count) { $0 = Parameters.withoutDelays }
    let last = count - 1
    cluster.delivers = { $0.to != last }
    try cluster.execute(1...8, by: 1, at: Array(0..<last))
    cluster.delivers = { _ in true }
    let before = (0..<last).map { cluster.sent(.decision, by: $0).count }
    while cluster[last].executed < 8, cluster.now < .seconds(30) {
      cluster.elapse(.milliseconds(10))
    }
    #expect(cluster[last].executed == 8)
    let copies = (0..<last).map { cluster.sent(.decision, by: $0).count - before[$0] }
    #expect(copies.reduce(0, +) <= 4 * 8)
  }

  // Red if the peers that an idle replica asks depend on the round alone.
  @Test("An idle replica eventually asks every member", arguments: [48, 64].sweep(every: 2))
  func idle(count: Int) throws {
    var cluster = try ManualCluster(count) { $0 = Parameters.withoutDelays }
    let last = count - 1
    try cluster.submit(cluster.request(1, by: 1))
    cluster.elapse(.milliseconds(50))
    cluster.delivers = { $0.to != last }
    try cluster.execute(2, by: 1, at: Array(0..<last))
    cluster.delivers = { _ in true }
    for index in 0..<16 { cluster.crash(index) }
    let begin = cluster.now
    while cluster[last].executed < 2, cluster.now - begin < .seconds(60) {
      cluster.elapse(.milliseconds(100))
    }
    #expect(cluster[last].executed == 2)
  }

  // Red if members are asked in turn, regardless of their power.
  @Test("Many light members that serve no state cost few timeouts", arguments: 0..<8)
  func lightServers(firstCorrect: Int) throws {
    var weights = Array(repeating: UInt64(1), count: 41)
    for index in 0..<3 { weights[(firstCorrect * 5 + index) % 41] = 26 }
    let authority = SimulatedAuthority(seed: 3)
    let members = try Membership(
      weights.enumerated().map {
        let id = ReplicaID(rawValue: UInt32($0))
        return Member(id: id, key: authority.signer(UInt64($0)).publicKey, power: VotingPower($1))
      })
    let cluster = try ManualCluster()
    var transfer = StateTransfer()
    transfer.begin(cluster.position(at: 4), chunks: 2, from: 40)
    var (now, arrived): (Micros, Int) = (0, 0)
    while arrived < 2, now < .seconds(2) {
      let peers = StateTransfer.Peer.all(of: members)
      for (query, peer) in transfer.ask(peers, at: now, timeout: .milliseconds(100))
      where weights[Int(peer.rawValue)] > 1 && transfer.answer(query, from: peer, at: now) {
        arrived += 1
      }
      now = now + .milliseconds(10)
    }
    #expect(arrived == 2)
  }

  // Red if probes go to members by their power alone, or the next queries ignore who has answered.
  @Test("A stalled transfer soon finds a light member that alone has the pages")
  func lightHolder() throws {
    let peers = (0..<4).map {
      StateTransfer.Peer(id: ReplicaID(rawValue: $0), share: $0 == 2 ? 1 : 1_000_000)
    }
    let timeout = Micros.milliseconds(100)
    var transfer = StateTransfer()
    transfer.begin(try ManualCluster().position(at: 4), chunks: 2, from: 0)
    var (now, isFound): (Micros, Bool) = (0, false)
    // No peer answers in the first minute, so the transfer waits ever longer for its queries.
    while !isFound, now < .seconds(65) {
      now = now + timeout
      _ = transfer.ask(peers, at: now, timeout: timeout)
      let probe = transfer.nextProbe(peers: peers, knownEpoch: 0, now: now, timeout: timeout)
      guard now > .seconds(60), let (query, peer) = probe, peer == 2 else { continue }
      isFound = transfer.answer(query, from: peer, at: now)
    }
    #expect(isFound)
    #expect(transfer.ask(peers, at: now + timeout, timeout: timeout).map(\.1) == [2, 2])
  }

  // Red if silent members are asked as often as others.
  @Test("A member that serves no state delays few chunks")
  func silentServer() throws {
    let cluster = try ManualCluster()
    var transfer = StateTransfer()
    transfer.begin(cluster.position(at: 4), chunks: 400, from: 0)
    var (now, arrived, unanswered): (Micros, Int, Int) = (0, 0, 0)
    while arrived < 400, now < .seconds(60) {
      for (query, peer) in transfer.ask([0, 1, 3], at: now, timeout: .milliseconds(100)) {
        if peer == 3 {
          unanswered += 1
        } else if transfer.answer(query, from: peer, at: now + .milliseconds(1)) {
          arrived += 1
        }
      }
      now = now + .milliseconds(1)
    }
    #expect(arrived == 400)
    #expect(unanswered > 0 && unanswered < 400 / 16)
    #expect(now < .seconds(3))
  }
}
