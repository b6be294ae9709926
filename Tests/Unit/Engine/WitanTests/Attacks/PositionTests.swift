import Testing
import WitanCrypto
import WitanSimulation

@testable import Witan

/// A faulty r0 sends genuine certificates without the changes of members that they depend on. With the
/// lineage, each test is its own control.
struct PositionTests {
  /// A network that has ended some epochs of four blocks, while r3 heard nothing.
  private func cluster(after epochs: UInt64) throws -> ManualCluster {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 }
    for epoch in 1...epochs {
      let members = cluster.reweighted(Array(repeating: VotingPower(epoch + 1), count: 4))
      try cluster.execute(epoch * 4 - 3...epoch * 4, at: [0, 1, 2]) { _ in .reconfigure(members) }
    }
    try #require(cluster[0].epoch == Epoch(epochs))
    return cluster
  }

  /// r0 offers r3 the last state of the latest epoch, and serves its pages as a member of epoch 0.
  private func offerLastState(in cluster: inout ManualCluster, hasLineage: Bool) throws {
    let changes = cluster[0].changes
    let last = try #require(changes.last?.certificate)
    let lineage = hasLineage ? changes : changes.dropLast()
    cluster.send(cluster.manifest(last, lineage: lineage), to: 3)
    while let index = cluster.inFlight.firstIndex(where: { $0.from == 3 }) {
      guard case .fetchState(let query) = cluster.inFlight.remove(at: index).message,
        !query.body.pages.isEmpty
      else { continue }
      let pages = query.body.pages.compactMap(cluster.nodes[0].disk.worker.store.page)
      let chunk = StateChunk(query: query.body.statementDigest, pages: pages)
      cluster.send(.chunk(cluster.seal(.chunk, chunk, at: last.sequence, by: 0)), to: 3)
    }
    #expect(cluster[3].executed == (hasLineage ? last.sequence : 0))
  }

  @Test func `a position needs the members that its certificate names`() throws {
    let cluster = try cluster(after: 1)
    let change = try #require(cluster[0].changes.first)
    let positions = [nil, cluster.members, change.members].map {
      Position(after: change.certificate, members: $0, of: cluster.genesis)
    }
    #expect(positions.map { $0?.epoch } == [nil, nil, 1])
  }

  @Test(arguments: [false, true], [false, true])
  func `the network continues when r0 falls silent, also if r3 restarts`(
    hasLineage: Bool, restarts: Bool
  ) throws {
    var cluster = try cluster(after: 1)
    try offerLastState(in: &cluster, hasLineage: hasLineage)
    cluster.crash(0)
    cluster.delivers = { _ in true }
    if restarts { try cluster.restart(3) }
    cluster.elapse { $0[3].epoch == 1 }
    try cluster.submit(cluster.request(5))
    cluster.elapse { $0.haveExecuted(5, [1, 2, 3]) }
    #expect(cluster.haveExecuted(5, [1, 2, 3]) && cluster.fault == nil)
  }

  @Test(arguments: [false, true])
  func `r3 votes for no block beyond the end of its epoch`(hasLineage: Bool) throws {
    var cluster = try cluster(after: 2)
    try offerLastState(in: &cluster, hasLineage: hasLineage)
    let fork = cluster.block(9, after: cluster[0].lastBlock, [cluster.request(1, by: 7)])
    cluster.send(cluster.propose(fork, by: 0), to: 3)
    #expect(cluster.sent(.prepare, by: 3).isEmpty && cluster.fault == nil)
  }

  /// r0 floods r3 with genuine states that the others no longer keep. They are recent, or more than a window old.
  @Test(arguments: [[], [8, 12], [24, 28]] as [[SequenceNumber]])
  func `a faulty member can't choose the states that r3 fetches`(offered: [SequenceNumber]) throws {
    var cluster = try cluster(after: 1)
    try cluster.execute(5...32, at: [0, 1, 2]) { .put(key: [UInt8($0)], value: [1]) }
    let offers = cluster.nodes[0].records.compactMap { record -> Message? in
      guard case .stable(let state) = record, offered.contains(state.sequence) else { return nil }
      return cluster.manifest(state, lineage: cluster[0].changes, epoch: 1)
    }
    cluster.crash(0)
    cluster.delivers = { _ in true }
    for _ in 0..<500 where cluster[3].executed < 32 {
      // r0 is first after each timeout.
      cluster.elapse(.milliseconds(10), isConnected: false)
      for offer in offers { cluster.send(offer, to: 3) }
      cluster.run()
    }
    #expect(offers.count == offered.count && cluster[3].executed == 32)
  }

  @Test func `a state is refused once correct members must have a later one`() throws {
    var cluster = try cluster(after: 1)
    try cluster.execute(5...32, at: [0, 1, 2]) { .put(key: [UInt8($0)], value: [1]) }
    let rejections = try ([32, 8] as [SequenceNumber]).map { sequence in
      let states = cluster.nodes[0].records.compactMap { record in
        if case .stable(let state) = record, state.sequence == sequence { state } else { nil }
      }
      let state = try #require(states.first)
      let offer = cluster.manifest(state, lineage: cluster[0].changes, epoch: 1)
      return cluster.send(offer, to: 3)
    }
    #expect(rejections == [nil, .staleSequence])
  }

  /// r3 has missed the replacement of r0 and r1, and hears of it just before they and r2 stop.
  @Test func `a replica asks the latest members that it knows`() throws {
    var cluster = try ManualCluster(observers: 2) { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 }
    try cluster.reconfigure(to: (2..<6).map { cluster.member($0) }, at: [0, 1, 2])
    cluster.elapse { $0.haveExecuted(4, [4, 5]) }
    try cluster.execute(5...8, at: [2, 4, 5]) { .put(key: [UInt8($0)], value: [1]) }
    cluster.send(cluster.manifest(nil, lineage: cluster[2].changes), to: 3)
    for index in 0...2 { cluster.crash(index) }
    cluster.delivers = { _ in true }
    cluster.elapse { $0.haveExecuted(8, [3]) }
    #expect(cluster.haveExecuted(8, [3]) && cluster.fault == nil)
  }

  /// Ends epochs while r3 hears nothing. `seat` gives r3's seat in each of them.
  private func pass(
    _ epochs: ClosedRange<UInt64>, in cluster: inout ManualCluster, seat: (VotingPower) -> Member?
  ) throws {
    for epoch in epochs {
      let power = VotingPower(epoch + 1)
      let members =
        (0..<3).map { cluster.member($0, power: power) } + [seat(power)].compactMap(\.self)
      // In some epochs r3 is the first leader.
      while cluster[0].epoch < Epoch(epoch) {
        let number = cluster[0].executed.next.rawValue
        let request = try cluster.submit(
          cluster.request(number, .reconfigure(members)), to: [0, 1, 2])
        cluster.elapse { !$0.results(for: request, from: 0).isEmpty }
        try #require(cluster[0].executed.rawValue >= number)
      }
    }
  }

  /// The members keep 16 epochs. A faulty r0 may answer r3 as if it were still in epoch 0.
  @Test(arguments: [2, 18] as [UInt64], [false, true])
  func `a replica whose key was replaced catches up after many epochs`(
    epochs: UInt64, isEchoed: Bool
  ) throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 }
    let key = cluster.signer(50)
    try pass(1...epochs, in: &cluster) { Member(id: 3, key: key.publicKey, power: $0) }
    cluster.nodes[3].host.add(key)
    cluster.delivers = { _ in true }
    for _ in 0..<600 where cluster[3].epoch == 0 {
      if isEchoed, case .status(let status)? = cluster.last(.status, by: 3) {
        var probe = status.body.probe
        probe.isAnswer = true
        let echo = StatusBody(isChangingView: false, stable: 0, held: 0, probe: probe)
        cluster.send(.status(cluster.seal(.status, echo, at: 0, by: 0)), to: 3)
      }
      cluster.elapse(.milliseconds(100))
    }
    #expect(cluster[3].epoch == Epoch(epochs) && cluster.fault == nil)
  }

  /// A manifest lists 16 changes.
  @Test(arguments: [15, 18] as [UInt64])
  func `a removed member learns that it was added again`(epochs: UInt64) throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    cluster.delivers = { $0.to != 3 }
    let key = cluster.signer(3).publicKey
    try pass(1...epochs - 1, in: &cluster) { _ in nil }
    try pass(epochs...epochs, in: &cluster) { Member(id: 3, key: key, power: $0) }
    cluster.delivers = { _ in true }
    cluster.elapse { $0[3].epoch == Epoch(epochs) }
    #expect(cluster[3].epoch == Epoch(epochs) && cluster.fault == nil)
  }

  @Test(arguments: [15, 18] as [UInt64])
  func `a restart and a new epoch don't end a transfer after many epochs`(epochs: UInt64) throws {
    var cluster = try ManualCluster {
      $0.checkpointInterval = 4
      $0.epochLength = 8
    }
    try cluster.execute(1...4)
    cluster.delivers = { $0.to != 3 }
    let key = cluster.signer(3).publicKey
    try pass(1...epochs, in: &cluster) { Member(id: 3, key: key, power: $0) }
    cluster.delivers = { $0.message.kind != .chunk }
    cluster.elapse { $0[3].verifier.latestEpoch == Epoch(epochs) }
    try cluster.restart(3)
    #expect(cluster[3].stableSequence == 4)
    cluster.elapse(.seconds(5))
    try #require(cluster[3].transfer.isActive)
    try pass(epochs + 1...epochs + 1, in: &cluster) { Member(id: 3, key: key, power: $0) }
    cluster.delivers = { _ in true }
    cluster.elapse { $0[3].epoch == Epoch(epochs + 1) }
    #expect(cluster[3].epoch == Epoch(epochs + 1) && cluster.fault == nil)
  }

  /// The request has run in block 1, which r3 executes again after its restart.
  @Test(arguments: [false, true])
  func `a restarted replica refuses nothing until it has caught up`(hasCaughtUp: Bool) throws {
    var cluster = try ManualCluster()
    try cluster.execute(1...2)
    if !hasCaughtUp { cluster.withhold(.execute, at: [3]) }
    try cluster.restart(3)
    let probe = Request(
      number: 0, expiry: 0, operations: [[0]], signer: cluster.client(0),
      chain: cluster[3].chain)
    try cluster.submit(probe, to: [3])
    #expect(cluster.results(for: probe, from: 3) == [.refused(hasCaughtUp ? .stale : .notServing)])
  }

  @Test(arguments: [1, 2])
  func `a crash during an installation leaves no vote beyond the epoch`(kept: Int) throws {
    var cluster = try cluster(after: 2)
    try offerLastState(in: &cluster, hasLineage: true)
    let state = try #require(
      cluster.nodes[3].records.firstIndex { if case .checkpoint = $0 { true } else { false } })
    cluster.nodes[3].records.removeSubrange((state + kept)...)
    try cluster.restart(3)
    cluster.send(cluster.status(by: 0), to: 3)
    #expect(cluster.sent(.checkpoint, by: 3).isEmpty && cluster.fault == nil)
    #expect(cluster[3].epoch == (kept == 1 ? 0 : 2))
  }

  @Test(arguments: [false, true])
  func `a replica whose window has left its position stops, until it restarts`(isBroken: Bool)
    throws
  {
    var cluster = try ManualCluster()
    try cluster.execute(1)
    if isBroken { cluster.nodes[3].replica.window.advance(to: 1) }
    try cluster.execute(2...3)
    let reported = cluster.nodes[3].reports.compactMap {
      if case .brokenInvariant(let fault) = $0 { fault } else { nil }
    }
    #expect(
      reported == (isBroken ? ["the window begins at 1, but the stable checkpoint is at 0"] : []))
    #expect(cluster.sent(.prepare, by: 3).count == (isBroken ? 1 : 3))
    #expect(cluster[3].hasSeat != isBroken)
    try cluster.restart(3)
    cluster.elapse { $0.haveExecuted(3) }
    #expect(cluster.haveExecuted(3) && cluster.fault == nil)
  }
}
