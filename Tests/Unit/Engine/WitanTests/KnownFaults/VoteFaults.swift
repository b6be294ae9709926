import Testing
import Witan
import WitanCrypto

/// F1, F4–F7, F9, F10 and F16: counting votes. Each test names the changes to the core that turn it
/// red.
struct VoteFaults {
  /// Only r3 is correct.
  var cluster: ManualCluster
  let block: Block
  let other: Block

  init() throws {
    cluster = try ManualCluster(faulty: [0, 1, 2])
    block = cluster.blocks(1...1)[0]
    other = cluster.blocks(1...1, client: 5)[0]
  }

  // Red if `VoteTally.add` ignores the digest.
  @Test("F1: votes for different blocks are counted separately")
  mutating func f1DigestsAreCountedApart() throws {
    cluster.send(cluster.propose(block, by: 0), to: 3)
    cluster.send(cluster.prepare(other, by: 1), to: 3)
    cluster.send(cluster.prepare(other, by: 2), to: 3)
    #expect(cluster.sent(.prepare, by: 3).count == 1)
    #expect(cluster.sent(.commit, by: 3).isEmpty)
    for index in 0...2 { cluster.send(cluster.commit(other, by: index), to: 3) }
    #expect(cluster.decided(by: 3).isEmpty)
  }

  // Red if `VoteTally.setCountedBlock` starts with all votes instead of those for the block.
  @Test("F1: votes before the proposal count only for their own block")
  mutating func f1EarlyVotesAreCountedApart() throws {
    cluster.send(cluster.prepare(other, by: 1), to: 3)
    cluster.send(cluster.prepare(other, by: 2), to: 3)
    cluster.send(cluster.propose(block, by: 0), to: 3)
    #expect(cluster.sent(.commit, by: 3).isEmpty)
  }

  // Red if `VoteTally.add` counts a seat twice.
  @Test("F4: a repeated vote doesn't count, and a different one is evidence")
  mutating func f4OneVoteEach() throws {
    cluster.send(cluster.propose(block, by: 0), to: 3)
    #expect(cluster.send(cluster.prepare(block, by: 1), to: 3) == nil)
    #expect(cluster.sent(.commit, by: 3).count == 1)
    #expect(cluster.send(cluster.commit(block, by: 1), to: 3) == nil)
    #expect(cluster.send(cluster.commit(block, by: 1), to: 3) == .duplicate)
    #expect(cluster.decided(by: 3).isEmpty)
    #expect(cluster.send(cluster.commit(other, by: 1), to: 3) == .equivocation)
    #expect(cluster.decided(by: 3).isEmpty)
    #expect(cluster.evidence.map(\.culprit) == [1])
    for proof in cluster.evidence { try proof.verify(cluster.genesis, scheme: cluster.scheme) }
  }

  // Red if `onPrepare` counts the leader's prepare beside its proposal.
  @Test("F4: a leader's proposal is its prepare (deviation from OSDI §4.2)")
  func f4TheLeaderVotesOnce() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1, 2, 3, 4, 5])
    let block = cluster.blocks(1...1)[0]
    cluster.send(cluster.propose(block, by: 0), to: 6)
    cluster.send(cluster.prepare(block, by: 1), to: 6)
    cluster.send(cluster.prepare(block, by: 2), to: 6)
    #expect(
      cluster.send(cluster.prepare(block, by: 0), to: 6)
        == .improper("a prepare for its own proposal"))
    #expect(cluster.sent(.commit, by: 6).isEmpty)
    cluster.send(cluster.prepare(block, by: 3), to: 6)
    #expect(cluster.sent(.commit, by: 6).count == 1)
  }

  // Red if `conflict(of:)` replaces the first proposal, or doesn't convict.
  @Test("F5, OSDI §4.2: a second proposal is refused, is evidence, and ends the view")
  mutating func f5EquivocationIsPunished() throws {
    cluster.send(cluster.propose(block, by: 0), to: 3)
    #expect(cluster.send(cluster.propose(other, by: 0), to: 3) == .equivocation)
    #expect(cluster.sent(.prepare, by: 3).map(\.statement.digest) == [block.digest])
    #expect(cluster.suspicions(of: 3) == [.equivocated])
    #expect(cluster[3].view == 1)
    let proof = try #require(cluster.evidence.first)
    #expect(proof.culprit == 0)
    try proof.verify(cluster.genesis, scheme: cluster.scheme)
  }

  // Red if `conflict(of:)` checks only accepted proposals.
  @Test("F5: equivocation is detected in proposals that wait for a predecessor")
  func f5EquivocationAheadIsNoticed() throws {
    var cluster = try ManualCluster(faulty: [0, 1, 2])
    let block = cluster.blocks(1...2)[1]
    let other = cluster.blocks(1...2, client: 5)[1]
    #expect(cluster.send(cluster.propose(block, by: 0), to: 3) == nil)
    #expect(cluster.send(cluster.propose(other, by: 0), to: 3) == .equivocation)
    #expect(cluster.evidence.map(\.culprit) == [0])
  }

  // Red if `Quorum.threshold` is 2f, 2f + 1 or a number of members.
  @Test(
    "F6, OSDI §4.2: exactly a quorum's weight prepares and commits",
    arguments: [
      [1, 1, 1, 1], [1, 1, 1, 1, 1], [1, 1, 1, 1, 1, 1], [1, 1, 1, 1, 1, 1, 1],
      [1, 1, 1, 1, 1, 1, 1, 1], [1, 1, 1, 1, 1, 1, 1, 1, 1], [3, 1, 2, 1], [1, 5, 1, 2, 2],
    ] as [[UInt64]])
  func f6ExactlyAQuorum(powers: [UInt64]) throws {
    let last = powers.count - 1
    let total = powers.reduce(0, +)
    let needed = 2 * total / 3 + 1
    var cluster = try ManualCluster(
      powers.count, powers: powers.map { VotingPower($0) }, faulty: Set(0..<last))
    let leader = cluster.genesis.members.leader(of: 0).index
    let block = cluster.blocks(1...1, by: leader)[0]
    cluster.send(cluster.propose(block, by: leader), to: last)
    var power = powers[leader] + powers[last]
    #expect(cluster.sent(.commit, by: last).isEmpty == (power < needed))
    for index in 0..<last where index != leader {
      cluster.send(cluster.prepare(block, by: index), to: last)
      power += powers[index]
      #expect(cluster.sent(.commit, by: last).isEmpty == (power < needed))
    }
    power = powers[last]
    for index in 0..<last {
      cluster.send(cluster.commit(block, by: index), to: last)
      power += powers[index]
      #expect(cluster.decided(by: last).isEmpty == (power < needed))
    }
  }

  // Red if `ignore` doesn't compare views, or `sendPrePrepareOrPrepare` doesn't wait for the
  // verdict.
  @Test("F7, OSDI §4.2: a replica commits only when prepared, with a positive verdict")
  mutating func f7NoCommitBeforePrepared() throws {
    cluster.verdict = { _, _ in nil }
    cluster.send(cluster.propose(block, by: 0), to: 3)
    for index in 1...2 {
      cluster.send(cluster.prepare(block, by: index, view: 1), to: 3)
      let elsewhere = cluster.vote(.prepare, for: block.digest, at: 2, by: index)
      cluster.send(.prepare(elsewhere), to: 3)
    }
    #expect(cluster.sent(.prepare, by: 3).isEmpty, "the verdict comes first")
    cluster.handle(.response(.validated(block.digest, .valid)), at: 3)
    #expect(cluster.sent(.prepare, by: 3).count == 1)
    #expect(cluster.sent(.commit, by: 3).isEmpty)
    cluster.send(cluster.prepare(block, by: 1), to: 3)
    #expect(cluster.sent(.commit, by: 3).count == 1)
  }

  // Red if `canSendCommit` doesn't compare a block's predecessor with the lock below it.
  @Test("F16: a block isn't prepared when its predecessor was replaced")
  mutating func f16WhatFollowsASupersededBlock() throws {
    for isSuperseded in [true, false] {
      cluster = try ManualCluster(faulty: [0, 1, 2])
      let blocks = cluster.blocks(1...2)
      for block in blocks { cluster.send(cluster.propose(block, by: 0), to: 3) }
      cluster.send(cluster.decide(isSuperseded ? other : blocks[0]), to: 3)
      for index in 1...2 { cluster.send(cluster.prepare(blocks[1], by: index), to: 3) }
      let committed = cluster.sent(.commit, by: 3).map(\.statement.sequence)
      #expect(committed == (isSuperseded ? [] : [2]))
      cluster.suspectLeader(at: 3)
      let own = try #require(cluster.lastViewChange(by: 3))
      #expect(own.body.locks.map(\.header.height) == (isSuperseded ? [1] : [1, 2]))
    }
  }

  // Red if a vote is dropped because its proposal is missing.
  @Test(
    "F9: proposal, prepares and commits decide in any order",
    arguments: [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]])
  mutating func f9AnyOrder(order: [Int]) throws {
    let groups: [[Message]] = [
      [cluster.propose(block, by: 0)],
      [cluster.prepare(block, by: 1), cluster.prepare(block, by: 2)],
      [cluster.commit(block, by: 0), cluster.commit(block, by: 1), cluster.commit(block, by: 2)],
    ]
    for group in order {
      for message in groups[group] { #expect(cluster.send(message, to: 3) == nil) }
    }
    #expect(cluster.decided(by: 3).map(\.digest) == [block.digest])
    #expect(cluster[3].executed == 1)
  }

  // Red if `linkOrRejectProposal` isn't called when a predecessor is decided elsewhere.
  @Test("F9: a waiting proposal is accepted once its predecessor is decided")
  func f9AWaitingProposalIsTakenUp() throws {
    var cluster = try ManualCluster()
    cluster.delivers = { envelope in
      guard envelope.to == 3, case .prePrepare(let proposal) = envelope.message else { return true }
      return proposal.statement.sequence != 1
    }
    try cluster.execute(1)
    #expect(cluster.correct.map { cluster[$0].executed } == [1, 1, 1, 0])
    cluster.crash(2)
    try cluster.submit(cluster.request(2), to: [0, 1, 3])
    cluster.elapse(.milliseconds(1_500))
    #expect([0, 1, 3].map { cluster[$0].executed } == [2, 2, 2])
    #expect([0, 1, 3].map { cluster[$0].view } == [0, 0, 0])
  }

  // Red if `onBlock` accepts blocks only for accepted proposals.
  @Test("F9: a quorum's commits and a fetched block decide without the proposal")
  mutating func f9CommitsAndABlockDecide() throws {
    for index in 0...2 { cluster.send(cluster.commit(block, by: index), to: 3) }
    cluster.fire(.status, at: 3)
    #expect(Set(cluster.sent(.fetchBlock, by: 3).map(\.statement.digest)) == [block.digest])
    for index in 0...2 {
      let answer = Message.block(cluster.seal(.block, block, at: 1, by: index))
      let rejection = cluster.send(answer, to: 3)
      #expect(rejection == nil || rejection == .duplicate)
    }
    #expect(cluster[3].executed == 1)
    #expect(cluster[3].lastBlock == block.digest)
  }

  // Red if `canSendCommit` doesn't check whether the slot is prepared.
  @Test("F10: votes after the quorum have no effect")
  func f10LateVotesAreQuiet() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1, 2, 3, 4, 5])
    let block = cluster.blocks(1...1)[0]
    cluster.send(cluster.propose(block, by: 0), to: 6)
    for index in 1...3 { cluster.send(cluster.prepare(block, by: index), to: 6) }
    #expect(cluster.sent(.commit, by: 6).count == 1)
    for index in 4...5 {
      cluster.send(cluster.prepare(block, by: index), to: 6)
      #expect(cluster.nodes[6].latest.isEmpty)
    }
    for index in 0...3 { cluster.send(cluster.commit(block, by: index), to: 6) }
    #expect(cluster[6].executed == 1)
    for index in 4...5 {
      cluster.send(cluster.commit(block, by: index), to: 6)
      #expect(cluster.nodes[6].latest.isEmpty)
    }
  }

  // Red if `decideIfCommitted` also requests the block.
  @Test("F10, OSDI §4.4: a block that a new view proposes again is fetched once if missing")
  func f10MissingBlocksAreAskedForOnce() throws {
    var cluster = try ManualCluster(7, faulty: [0, 1, 2, 3, 4, 5])
    let block = cluster.blocks(1...1)[0]
    let lock = cluster.lock(block, by: [1, 2, 3, 4])
    let changes = (0...4).map { cluster.viewChange(to: 1, by: $0, locks: $0 == 0 ? [lock] : []) }
    #expect(cluster.open(cluster.newView(1, from: changes, by: 1), of: changes, at: 6) == nil)
    for index in 0...5 { cluster.send(cluster.commit(block, by: index, view: 1), to: 6) }
    // The leader and the member that showed a lock on it are asked.
    #expect(cluster.sent(.fetchBlock, by: 6).count == 2)
    cluster.fire(.status, at: 6)
    #expect(cluster.sent(.fetchBlock, by: 6).count == 2 + 2)
    cluster.send(.block(cluster.seal(.block, block, view: 1, at: 1, by: 1)), to: 6)
    #expect(cluster[6].executed == 1)
  }
}
