import Testing
import WitanCrypto

@testable import Witan

/// F32–F37 and F41: checkpoints, state transfer and membership. Each test names the changes to the
/// core that turn it red.
struct StateFaults {
  // Red if `window.advance` isn't called, or old checkpoints and decisions are kept.
  @Test("F32: the window moves on, and the journal stays bounded")
  func f32GarbageIsCollected() throws {
    var cluster = try ManualCluster()
    var sizes: [Int] = []
    for number in UInt64(1)...80 {
      try cluster.execute(number)
      if number % 20 == 0 { sizes.append(cluster.nodes[1].recovery.compacted.count) }
    }
    #expect(cluster.haveExecuted(80))
    #expect(cluster.correct.allSatisfy { cluster[$0].stableCheckpoint?.sequence == 80 })
    #expect(cluster.views == [0, 0, 0, 0])
    #expect(sizes.allSatisfy { $0 <= 3 * 16 })
    #expect(sizes.first == sizes.last)
    #expect(cluster.nodes[1].host.waitingRequests == 0)
  }

  // Red if `CheckpointBook.stateWithQuorum` needs only f + 1 votes, or adds votes for different
  // states.
  @Test("F33: a checkpoint becomes stable by a quorum's votes for the replica's own state")
  func f33AQuorumForOneState() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1, 2, 3, 4, 5])
    for block in cluster.blocks(1...4) {
      cluster.send(cluster.decide(block, by: [0, 1, 2, 3, 4]), to: 6)
    }
    let own = try #require(cluster.sent(.checkpoint, by: 6).first).statement.digest
    let others = [SHA256.hash([1]), SHA256.hash([2])]
    for (index, digest) in [(0, own), (1, own), (2, others[0]), (3, others[1]), (4, others[0])] {
      cluster.send(.checkpoint(cluster.vote(.checkpoint, for: digest, at: 4, by: index)), to: 6)
    }
    #expect(cluster[6].stableCheckpoint == nil)
    #expect(
      cluster.send(.checkpoint(cluster.vote(.checkpoint, for: own, at: 4, by: 4)), to: 6)
        == .equivocation)
    #expect(cluster[6].stableCheckpoint == nil)
    cluster.send(.checkpoint(cluster.vote(.checkpoint, for: own, at: 4, by: 5)), to: 6)
    #expect(cluster[6].stableCheckpoint == nil, "four of the five that are needed")
  }

  // Red if `ignore` doesn't compare the sequence with the window.
  @Test("F34, OSDI §4.2: proposals above the high watermark are refused")
  func f34TheHighWatermark() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    var previous = cluster.chain
    var kept = 0
    for height in UInt64(1)...100 {
      let block = cluster.block(SequenceNumber(height), after: previous, [cluster.request(height)])
      previous = block.digest
      if cluster.send(cluster.propose(block, by: 0), to: 3) == nil { kept += 1 }
    }
    #expect(kept <= 2 * 16, "one window is active, and at most one is kept")
    let far = cluster.block(SequenceNumber(.max), [cluster.request(1)])
    #expect(cluster.send(cluster.propose(far, by: 0), to: 3) == .aboveWindow)
    #expect(cluster[3].view == 0)
  }

  // Red if any of it is accepted from one member.
  @Test("F35, TOCS §4.1: f + 1 equal claims start a transfer, and only a certificate proves one")
  func f35OneWordIsNoProof() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let summary = cluster.summary(
      at: 400, lastBlock: SHA256.hash([1]), timestamp: 1, root: SHA256.hash([2]),
      systemRoot: SHA256.hash([3]))
    for voters in [[0], [0, 1]] as [[ReplicaID]] {
      let manifest = cluster.manifest(cluster.certificate(summary, by: voters))
      #expect(cluster.send(manifest, to: 3)?.impliesFaultySender == true)
    }
    // Three members claim three different states, and their status is far ahead.
    for index in 0...2 {
      let claim = cluster.vote(.checkpoint, for: SHA256.hash([UInt8(index)]), at: 400, by: index)
      #expect(cluster.send(.checkpoint(claim), to: 3) == nil)
      cluster.send(cluster.status(stable: 400, view: 7, at: 404, by: index), to: 3)
    }
    #expect(!cluster[3].needsTransfer)
    #expect(cluster[3].view == 0 && cluster[3].executed == 0 && cluster[3].stableCheckpoint == nil)
    // One of two equal claims is correct. The replica requests the state and still accepts nothing
    // unproved.
    let alike = cluster.vote(.checkpoint, for: SHA256.hash([9]), at: 404, by: 0)
    cluster.send(.checkpoint(alike), to: 3)
    cluster.send(
      .checkpoint(cluster.vote(.checkpoint, for: SHA256.hash([9]), at: 404, by: 1)), to: 3)
    #expect(cluster[3].needsTransfer)
    #expect(cluster[3].executed == 0)
  }

  /// Three replicas that are far ahead of r3.
  private func farAhead(_ count: UInt64 = 40) throws -> ManualCluster {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    for number in 1...count {
      let value = [UInt8](repeating: UInt8(number & 255), count: 30_000)
      try cluster.submit(
        cluster.request(number, .put(key: [UInt8(number & 255)], value: value)), to: [0, 1, 2])
      cluster.run()
    }
    cluster.inFlight = []
    return cluster
  }

  // Red if the states that an installed one replaces aren't released.
  @Test("F32: a replica that has fetched many states deletes the old ones")
  func f32FetchedStatesAreReleased() throws {
    var cluster = try farAhead()
    var roots: [Digest] = []
    for number in UInt64(41)...140 {
      if number % 20 == 1 {
        cluster.delivers = { _ in true }
        cluster.elapse(.seconds(5))
        #expect(cluster[3].executed == SequenceNumber(number - 1))
        roots += try #require(cluster[3].stableCheckpoint).summary.roots
        cluster.delivers = { $0.to != 3 && $0.from != 3 }
      }
      try cluster.execute(number, at: [0, 1, 2])
      cluster.inFlight = []
    }
    #expect(cluster[3].checkpoints.servedCount <= 2)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(5))
    try cluster.execute(141...148)
    #expect(cluster.haveExecuted(148) && cluster.pages(of: 3).isDisjoint(with: roots))
  }

  // Red if answers aren't matched to questions, faulty peers are asked again, or a transfer needs
  // the leader.
  @Test("F36: a transfer ends with one peer faulty and the leader down")
  func f36TransferEnds() throws {
    var cluster = try farAhead()
    cluster.crash(0)
    // Each chunk from r1 is empty or has another page.
    var turn = 0
    cluster.delivers = { envelope in envelope.from != 1 || envelope.kind != .chunk
    }
    for _ in 0..<400 {
      for envelope in cluster.inFlight where envelope.from == 1 && envelope.to == 3 {
        guard case .chunk(let chunk) = envelope.message else { continue }
        turn += 1
        let pages = turn % 2 == 0 ? [] : [try #require(Page([0xFF, 1, 2, 3]))]
        let wrong = StateChunk(query: chunk.body.query, pages: pages)
        cluster.send(
          .chunk(cluster.seal(.chunk, wrong, at: chunk.statement.sequence, by: 1)), to: 3)
      }
      cluster.deliver { _ in true }
      cluster.elapse(.milliseconds(50), isConnected: false)
      if cluster[3].executed == 40 { break }
    }
    #expect(turn > 0)
    #expect(cluster[3].executed == 40)
    #expect(
      cluster.nodes[3].host.application.root == cluster.nodes[2].host.application.root)
    let suspects = cluster.nodes[3].reports.compactMap { report -> ReplicaID? in
      if case .invalidChunk(let id) = report { id } else { nil }
    }
    #expect(!suspects.isEmpty && suspects.allSatisfy { $0 == 1 })
  }

  // Red if a chunk is accepted that wasn't requested from its sender.
  @Test("F36: unrequested chunks are refused")
  func f36UnaskedChunks() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let chunk = StateChunk(query: cluster.chain, pages: [try #require(Page([0xFF, 1]))])
    #expect(cluster.send(.chunk(cluster.seal(.chunk, chunk, at: 4, by: 0)), to: 3) == .unsolicited)
  }

  /// Shows r3 a certificate for a state that no replica has.
  private func offered(
    _ cluster: inout ManualCluster, at sequence: SequenceNumber, endingEpoch: Bool = false
  ) {
    let members = cluster.genesis.members
    let summary = cluster.summary(
      at: sequence, lastBlock: SHA256.hash([1]), timestamp: 1,
      root: SHA256.hash([UInt8(sequence.rawValue & 255)]),
      systemRoot: SHA256.hash([3]), epoch: endingEpoch ? 1 : 0, members: members)
    let certificate = cluster.certificate(summary)
    let lineage = endingEpoch ? [EpochChange(certificate: certificate, members: members)] : []
    cluster.send(cluster.manifest(certificate, lineage: lineage), to: 3)
  }

  // Red if the result of a job isn't matched with the checkpoint.
  @Test("F36: pages that are stored late don't complete the state of another checkpoint")
  func f36LateJob() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { $0.to != 3 }
    try cluster.execute(1...4, at: [0, 1, 2])
    cluster.delivers = { _ in true }
    cluster.send(cluster.manifest(cluster[0].stableCheckpoint), to: 3)
    cluster.nodes[3].worksSlowly = true
    cluster.run()
    try #require(cluster.nodes[3].job != nil)
    offered(&cluster, at: 20)
    #expect(cluster[3].transfer.certificate?.sequence == 4, "the first transfer continues")
    cluster.nodes[3].replica.transfer.endTransfer()
    offered(&cluster, at: 20)
    cluster.nodes[3].worksSlowly = false
    cluster.finishJob(at: 3)
    #expect(cluster[3].transfer.certificate?.sequence == 20 && !cluster[3].transfer.isComplete)
    #expect(cluster[3].executed == 0 && !cluster.hasReportedDamage(3))
  }

  // Red if any later state is fetched, even one that is itself outdated.
  @Test("F36: a replica doesn't switch to a slightly later state", arguments: [false, true])
  func f36OldStates(areEpochsApart: Bool) throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    offered(&cluster, at: 16)
    offered(&cluster, at: 400, endingEpoch: areEpochsApart)
    for _ in 0..<80 { cluster.fire(.fetch, at: 3) }
    offered(&cluster, at: 20)
    #expect(
      !cluster.inFlight.contains { envelope in
        guard case .fetchState(let query) = envelope.message else { return false }
        return query.statement.sequence == 20
      })
  }

  // Red if a replica that can't get a state doesn't accept an earlier one.
  @Test("F36: a certificate that only a faulty member shows doesn't block a transfer")
  func f36ProvedByALiarAlone() throws {
    var cluster = try ManualCluster(faulty: [0])
    cluster.delivers = { $0.to != 3 && $0.from != 3 }
    for block in cluster.blocks(1...56) {
      let height = block.header.height
      for index in 1...2 {
        cluster.send(cluster.propose(block, by: 0), to: index)
        cluster.send(cluster.commit(block, by: 0), to: index)
      }
      cluster.run()
      // After block 40, r0 doesn't vote for checkpoints, and the others need r3's votes.
      guard height <= 40, let own = cluster.sent(.checkpoint, by: 1).last?.statement,
        own.sequence == height
      else { continue }
      let vote = cluster.vote(.checkpoint, for: own.digest, at: height, by: 0)
      for index in 1...2 { cluster.send(.checkpoint(vote), to: index) }
    }
    #expect(cluster[1].executed == 56 && cluster[1].stableCheckpoint?.sequence == 40)
    let summary = try #require(cluster[1].checkpoints.ownState(at: 56)).summary
    cluster.send(cluster.manifest(cluster.certificate(summary)), to: 3)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(20))
    #expect(cluster.correct.map { cluster[$0].executed } == [56, 56, 56])
    #expect(cluster.correct.map { cluster[$0].stableCheckpoint?.sequence } == [56, 56, 56])
  }

  // Red if a transfer ends below the latest checkpoint.
  @Test(
    "F36: a transfer includes the last sequence, with or without a checkpoint",
    arguments: [36, 37])
  func f36TheLastSlot(count: UInt64) throws {
    var cluster = try farAhead(count)
    cluster.delivers = { _ in true }
    cluster.elapse { $0[3].executed == SequenceNumber(count) }
    #expect(cluster[3].executed == SequenceNumber(count))
    #expect(cluster.isConsistent)
  }

  // Red if a transfer and an execution wait for each other.
  @Test("F37: a transfer that begins during an execution completes after it")
  func f37NoMutualWait() throws {
    var cluster = try farAhead()
    // r3 slowly executes an old block while it learns how far ahead the others are.
    let first = try #require(
      cluster.nodes[0].records.lazy.compactMap { record -> Decision? in
        guard case .decided(let certificate) = record, certificate.sequence == 1 else { return nil }
        for case .block(let block) in cluster.nodes[0].records
        where block.digest == certificate.digest {
          return Decision(certificate: certificate, block: block)
        }
        return nil
      }.first)
    cluster.withhold(.execute, at: [3])
    cluster.send(.decision(cluster.seal(.decision, first, at: 1, by: 0)), to: 3)
    #expect(cluster.withheld.count == 1)
    cluster.delivers = { _ in true }
    cluster.elapse(.seconds(20))
    #expect(cluster[3].executed == 0)
    cluster.answerWithheld()
    cluster.elapse { $0[3].executed == 40 }
    #expect(cluster[3].executed == 40)
    #expect(cluster.isConsistent)
  }

  // Red if `recordAndSendCheckpoint` doesn't ignore members that can't form an epoch.
  @Test("F41: members that can't form an epoch change nothing")
  func f41MalformedReconfiguration() throws {
    var cluster = try ManualCluster { $0.epochLength = 4 }
    let good = cluster.reweighted([1, 1, 1, 1])
    let twice = [good[0], good[1], good[1]]
    let weightless = [Member(id: 0, key: cluster.nodes[0].signer.publicKey, power: 0)]
    let sameKey = [good[0], Member(id: 9, key: good[0].key)]
    let tooHeavy = [Member(id: 0, key: good[0].key, power: VotingPower(.max)), good[1]]
    var number: UInt64 = 0
    for members in [[], twice, weightless, sameKey, tooHeavy] {
      number += 1
      try cluster.submit(cluster.request(number, .reconfigure(members)))
      for _ in 0..<4 {
        cluster.run()
        number += 1
        try cluster.submit(cluster.request(number))
      }
      cluster.run()
      #expect(cluster.isConsistent)
      #expect(cluster.correct.allSatisfy { cluster[$0].epoch == 0 })
    }
    #expect(cluster[0].executed == SequenceNumber(number))
    // A valid change takes effect.
    try cluster.submit(cluster.request(number + 1, .reconfigure(cluster.reweighted([2, 1, 1, 1]))))
    for more in 2...8 {
      cluster.run()
      try cluster.submit(cluster.request(number + UInt64(more)))
    }
    cluster.elapse(.seconds(10))
    #expect(cluster.correct.allSatisfy { cluster[$0].epoch == 1 })
  }
}
