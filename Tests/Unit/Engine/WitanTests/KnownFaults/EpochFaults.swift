import Testing
import WitanCrypto

@testable import Witan

/// F29, F35, F36 and F49: epoch changes. Each test names the changes to the core that turn it red.
struct EpochFaults {
  // Red if `onPeerCheckpointCertificate` accepts only certificates of the current epoch.
  @Test("F29: a replica that lost an epoch's last votes enters the next by certificate")
  func f29LostVotesAtTheEnd() throws {
    var cluster = try ManualCluster(faulty: [3]) { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 2 || $0.kind != .checkpoint }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]))
    #expect(cluster.correct.map { cluster[$0].epoch } == [1, 1, 0])
    cluster.delivers = { _ in true }
    try cluster.submit(cluster.request(5))
    cluster.elapse { $0.haveExecuted(5) }
    #expect(cluster.correct.map { cluster[$0].epoch } == [1, 1, 1])
    #expect(cluster.correct.map { cluster[$0].executed } == [5, 5, 5])
  }

  // Red if a replica doesn't request a state while its own certificate may still arrive.
  @Test("F29: a replica at the end of its window enters the next epoch")
  func f29TheEndOfTheWindow() throws {
    var cluster = try ManualCluster {
      ($0.checkpointInterval, $0.window, $0.epochLength) = (1, 2, 3)
    }
    cluster.delivers = { $0.to != 3 || $0.kind != .checkpoint }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]), until: 3)
    let last = try #require(cluster[0].decision(at: 3))
    cluster.send(.decision(cluster.seal(.decision, last, by: 0)), to: 3)
    #expect(cluster.correct.map { cluster[$0].epoch } == [1, 1, 1, 0])
    #expect(cluster[3].executed == 2)
    try cluster.execute(4...8, at: [0, 1, 2])
    cluster.delivers = { _ in true }
    cluster.elapse { $0.haveExecuted(8) }
    #expect(cluster.correct.map { cluster[$0].epoch } == [1, 1, 1, 1])
    #expect(cluster.correct.map { cluster[$0].executed } == [8, 8, 8, 8])
  }

  @Test("F35: the members of an ended epoch decide no further block")
  func f35BlocksOfTheLastEpoch() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    try cluster.reconfigure(to: cluster.reweighted([2, 2, 2, 2]))
    let late = cluster.decision(cluster.block(5, after: cluster[3].lastBlock, [cluster.request(5)]))
    // It may have been verified on another thread before the epoch ended.
    let verifier = try cluster.host(3, cluster.nodes[3].signer).verifier
    let message = Message.decision(cluster.seal(.decision, late, by: 0))
    cluster.handle(.message(try verifier.verify(message)), at: 3)
    #expect(cluster[3].epoch == 1 && cluster[3].executed == 4)
  }

  @Test("F35: blocks of the next epoch aren't executed before it begins")
  func f35BlocksOfTheNextEpoch() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    try cluster.submit(
      cluster.request(1, .reconfigure(cluster.reweighted([2, 2, 2, 2]))), to: [0, 1, 2])
    for number in UInt64(2)...12 {
      // r3 may lead the first view of the next epoch.
      cluster.elapse(.seconds(5))
      try cluster.submit(cluster.request(number), to: [0, 1, 2])
    }
    cluster.elapse(.seconds(5))
    #expect(cluster[0].executed == 12 && cluster[0].epoch == 1)
    cluster.send(cluster.manifest(nil, lineage: cluster[0].changes, epoch: 1), to: 3)
    for raw in Array(UInt64(5)...12) + Array(1...4) {
      let decision = try #require(cluster[0].decision(at: SequenceNumber(raw)))
      cluster.send(.decision(cluster.seal(.decision, decision, epoch: 1, by: 0)), to: 3)
    }
    #expect(cluster[3].executed == 4, "the other blocks wait for the epoch")
    cluster.delivers = { _ in true }
    cluster.elapse { $0[3].executed == 12 }
    #expect(cluster[3].epoch == 1 && cluster[3].executed == 12)
    #expect(!cluster.hasDiverged(3))
  }

  // Red if a change is kept that the verifier couldn't learn.
  @Test("F35: epoch changes are accepted only in order")
  func f35StepsAreTakenInOrder() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.crash(3)
    for number in UInt64(1)...8 {
      let powers: [VotingPower] = number == 1 ? [2, 2, 2, 2] : [1, 1, 1, 1]
      let isFirst = number % 4 == 1
      try cluster.submit(
        cluster.request(
          number, isFirst ? .reconfigure(cluster.reweighted(powers)) : .swap(key: [1], value: nil)),
        to: [0, 1, 2])
      // r3 may be the first to lead an epoch.
      cluster.elapse(.seconds(5))
    }
    #expect(cluster[0].epoch == 2 && cluster[0].changes.count == 2)
    cluster.nodes[3].isUp = true
    for lineage in [Array(cluster[0].changes.dropFirst()), cluster[0].changes] {
      let manifest = Manifest(lineage: lineage, certificate: nil)
      // Messages may be verified on another thread with a newer copy of the verifier.
      let checked = try cluster[0].verifier.verify(
        .manifest(cluster.seal(.manifest, manifest, epoch: 2, by: 0)))
      cluster.handle(.message(checked), at: 3)
      let isWhole = lineage.count == 2
      #expect(cluster[3].verifier.latestEpoch == (isWhole ? 2 : 0))
      #expect(cluster[3].changes == (isWhole ? lineage : []))
      let written = cluster.nodes[3].records.filter { if case .epoch = $0 { true } else { false } }
      #expect(written.count == (isWhole ? 2 : 0))
    }
  }

  // Red if only members of the epoch that a request names are answered.
  @Test("F36: a new member that knows only the genesis joins its epoch")
  func f36NewcomersJoin() throws {
    var cluster = try ManualCluster(observers: 1) { $0.epochLength = 4 }
    cluster.crash(4)
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 1, 1]), until: 6, at: [0, 1, 2, 3])
    cluster.elapse(.seconds(1))
    try cluster.restart(4)
    cluster.elapse { $0[4].executed == 6 }
    #expect(cluster[4].epoch == 1 && cluster[4].executed == 6)
    // Its vote counts: four of five are needed, and one is down.
    cluster.crash(3)
    try cluster.submit(cluster.request(7), to: [0, 1, 2, 4])
    cluster.elapse { $0.haveExecuted(7, [0, 1, 2, 4]) }
    #expect(cluster.haveExecuted(7, [0, 1, 2, 4]))
  }

  @Test("F35: a newcomer with several keys asks for pages with the one that the members know")
  func f35KeyOfNewcomer() throws {
    var cluster = try ManualCluster(observers: 1) { $0.epochLength = 4 }
    cluster.crash(4)
    try cluster.reconfigure(to: cluster.reweighted([1, 1, 1, 1, 1]), until: 40, at: [0, 1, 2, 3])
    try cluster.restart(4)
    cluster.nodes[4].host.add(cluster.authority.signer(99))
    cluster.delivers = { $0.kind != .chunk }
    cluster.elapse(.seconds(10))
    let queries = cluster.nodes[4].sent.filter {
      if case .fetchState(let query) = $0 { !query.body.pages.isEmpty } else { false }
    }
    #expect(queries.count > 4)
    for query in queries { _ = try cluster[0].verifier.verify(query, from: 4) }
  }

  // Red if requests from forgotten epochs are refused, a partial manifest can't be verified, or a
  // replica that knows later epochs forgets its own or stops asking.
  @Test("F36: a member that missed more epochs than are remembered catches up")
  func f36LongSleep() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    let epochs = UInt64(Verifier.termLimit) + 3
    for number in UInt64(1)...epochs * 4 {
      if number == 6 { cluster.crash(3) }
      if number % 4 == 1 {
        let power = VotingPower(number % 8 == 1 ? 2 : 1)
        let members = cluster.reweighted([power, power, power, power])
        try cluster.submit(cluster.request(number, .reconfigure(members)))
      } else {
        try cluster.submit(cluster.request(number))
      }
      // An epoch whose first leader is down needs time.
      cluster.run()
      cluster.elapse(atMost: .seconds(20)) { $0[0].executed.rawValue == number }
    }
    #expect(cluster[0].epoch == Epoch(epochs))
    // It learns the present members and crashes again before it has a state of theirs.
    cluster.delivers = { $0.from != 3 || $0.kind != .fetchState }
    for _ in 0..<2 {
      try cluster.restart(3)
      #expect(cluster[3].epoch == 1 && cluster.fault == nil)
      cluster.elapse(.seconds(5))
      cluster.crash(3)
    }
    cluster.delivers = { _ in true }
    try cluster.restart(3)
    cluster.elapse { $0[3].executed == $0[0].executed && $0[3].epoch == Epoch(epochs) }
    #expect(cluster[3].epoch == Epoch(epochs))
    #expect(cluster[3].executed == cluster[0].executed)
  }

  // Red if the certificate that ends an epoch isn't requested.
  @Test("F49: lost votes at the end of an epoch cause no view change")
  func f49LostVotesAtTheEnd() throws {
    var cluster = try ManualCluster(faulty: [3]) { $0.epochLength = 4 }
    cluster.delivers = { !($0.to == 2 && $0.kind == .checkpoint) }
    try cluster.execute(1...4)
    #expect(cluster[0].stableCheckpoint?.sequence == 4 && cluster[2].stableCheckpoint == nil)
    cluster.delivers = { _ in true }
    try cluster.submit(cluster.request(5))
    // Less than a turn, which is short with such epochs.
    cluster.elapse(.milliseconds(350))
    #expect(cluster.haveExecuted(5))
    #expect(cluster.views == [0, 0, 0])
  }

  // Red if a decision beyond a possible end of the epoch is accepted before that end is stable.
  @Test("F35: replaced members can't decide a block for a replica that missed the epoch's end")
  func f35DecisionsOfReplacedMembers() throws {
    var cluster = try ManualCluster(observers: 3) { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 || $0.kind != .checkpoint }
    try cluster.reconfigure(to: (3...6).map { cluster.member($0) }, at: [0, 1, 2, 3])
    try #require(cluster[0].epoch == 1 && cluster[3].epoch == 0)
    let end = try #require(cluster[3].decision(at: 4)).block
    let forged = cluster.block(5, after: end.digest, [cluster.request(5)])
    #expect(cluster.send(cluster.decide(forged), to: 3) == .aboveWindow)
    #expect(cluster[3].executed == 4)
  }
}
