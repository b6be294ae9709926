import Testing
import WitanCrypto
import WitanTestSupport

@testable import Witan

/// Attacks on restarted replicas and with replaced keys.
struct RestartAttackTests {
  @Test("A replica that has forgotten its prepares sends no others in that view")
  func noSecondPrepare() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    cluster.send(cluster.propose(cluster.block(1, [cluster.request(1)]), by: 0), to: 3)
    try cluster.restart(3)
    cluster.send(cluster.propose(cluster.block(1, [cluster.request(2)]), by: 0), to: 3)
    #expect(cluster.sent(.prepare, by: 3).count == 1)
  }

  /// r0 is faulty and leads. r3 starts from a trusted checkpoint, votes before it has the state,
  /// crashes, and restarts.
  // Red if a replica that starts from a trusted checkpoint ignores the votes in its journal.
  @Test("A replica that restarts from a trusted checkpoint is bound by its votes")
  func votesBind() throws {
    var cluster = try ManualCluster(faulty: [0])
    cluster.crash(3)
    let blocks = cluster.blocks(1...4)
    for block in blocks {
      for to in 1...2 { cluster.send(cluster.propose(block, by: 0), to: to) }
      cluster.run()
      for to in 1...2 { cluster.send(cluster.commit(block, by: 0), to: to) }
      cluster.run()
    }
    let own = try #require(cluster.sent(.checkpoint, by: 1).last?.statement)
    for to in 1...2 {
      cluster.send(
        .checkpoint(cluster.vote(.checkpoint, for: own.digest, at: own.sequence, by: 0)), to: to)
    }
    cluster.run()
    let trusted = try TrustedCheckpoint(
      try #require(cluster[1].stableCheckpoint), members: cluster.genesis.members)
    // The state doesn't arrive, and only r1 and r3 receive the first block.
    cluster.delivers = { envelope in
      switch envelope.message {
      case .prePrepare, .prepare: envelope.from != 2 && envelope.to != 2
      default: false
      }
    }
    try cluster.restart(3, from: trusted)
    let end = blocks.last?.digest
    let first = cluster.block(5, after: end, [cluster.request(50)])
    let second = cluster.block(5, after: end, [cluster.request(60)])
    for to in [1, 3] { cluster.send(cluster.propose(first, by: 0), to: to) }
    cluster.run()
    #expect(cluster.sent(.commit, by: 3).map(\.statement.digest) == [first.digest])

    cluster.crash(3)
    try cluster.restart(3, from: trusted)
    for to in [2, 3] { cluster.send(cluster.propose(second, by: 0), to: to) }
    cluster.send(cluster.prepare(second, by: 2), to: 3)
    cluster.run()
    let votes = cluster.sent(.prepare, by: 3) + cluster.sent(.commit, by: 3)
    #expect(votes.allSatisfy { $0.statement.digest == first.digest })
  }

  @Test(
    "A replica that started from a trusted checkpoint of a later epoch needs it to restart",
    arguments: [false, true])
  func checkpointForgotten(knowsMembers: Bool) throws {
    var cluster = try ManualCluster { ($0.epochLength, $0.window) = (4, 8) }
    cluster.crash(3)
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]))
    try cluster.execute(5...12)
    let trusted = try TrustedCheckpoint(
      try #require(cluster[1].stableCheckpoint), members: cluster[1].currentMembers)
    if knowsMembers {
      cluster.nodes[3].records.append(.epoch(try #require(cluster[1].lineage.change(to: 1))))
    }
    // It votes, but gets no state.
    cluster.delivers = { $0.to != 3 || [.prePrepare, .prepare].contains($0.kind) }
    try cluster.restart(3, from: trusted)
    try cluster.execute(13)
    try #require(!cluster.sent(.commit, by: 3).isEmpty)
    cluster.crash(3)
    let error = #expect(throws: (any Error).self) { try cluster.restart(3) }
    #expect(error.map { "\($0)" }?.contains("continues a trusted checkpoint") == true)
    try cluster.restart(3, from: trusted)
  }

  /// All members have new keys since epoch 1. An attacker has the old ones and uses them to make a
  /// correct member seem faulty to another.
  // Red if evidence convicts an identity instead of a key.
  @Test("Replaced keys convict no present member")
  func oldKeys() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    let fresh = (0..<4).map { cluster.authority.signer(UInt64(500 + $0)) }
    for index in 0..<4 { cluster.nodes[index].replica.keyring.add(fresh[index]) }
    let members = fresh.enumerated().map {
      Member(id: ReplicaID(UInt32($0.offset)), key: $0.element.publicKey, power: 1)
    }
    try cluster.submit(cluster.request(1, .reconfigure(members)))
    for number in UInt64(2)...5 {
      cluster.elapse(.seconds(1))
      try cluster.submit(cluster.request(number))
    }
    cluster.elapse(.seconds(1))
    #expect(cluster.correct.allSatisfy { cluster[$0].epoch == 1 })
    for victim in 0..<3 {
      let votes = [SHA256.hash([1]), SHA256.hash([2])].map {
        cluster.vote(.prepare, for: $0, at: 1, by: victim)
      }
      let sealed = Sealed(
        .evidence, Evidence.conflict(votes[0], votes[1]), epoch: 1, view: 0, sequence: 0, by: 3,
        with: fresh[3], chain: cluster.chain)
      cluster.send(.evidence(sealed), to: (victim + 1) % 3)
    }
    #expect(cluster[0].currentLeader < 3 && cluster.suspicions.isEmpty)
  }

  @Test(
    "A lagging replica eventually asks every member for blocks",
    arguments: [32, 48, 64].sweep(every: 3))
  func allAreAsked(count: Int) throws {
    let last = count - 1
    // The members that the first round asks are silent. They are fewer than a third.
    let silent = (0..<last).filter { seat in
      stride(from: 0, to: count, by: 16).contains { first in
        StatusBody(isChangingView: false, stable: 0, held: 0, firstSeat: UInt32(first), helpers: 4)
          .asksForBlocks(of: Seat(seat), for: Seat(last), among: count)
      }
    }
    #expect(!silent.isEmpty && silent.count <= (count - 1) / 3)
    var cluster = try ManualCluster(count) { $0 = Parameters.withoutDelays }
    cluster.delivers = { $0.to != last }
    try cluster.execute(1...4, by: 1, at: Array(0..<last))
    cluster.delivers = { $0.to != last || !silent.contains($0.from) }
    let begin = cluster.now
    while cluster[last].executed < 4, cluster.now - begin < .seconds(60) {
      cluster.elapse(.milliseconds(100))
    }
    #expect(cluster[last].executed == 4)
  }
}
