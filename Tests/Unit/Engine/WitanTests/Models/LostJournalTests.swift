import Testing
import WitanCrypto
import WitanPropertyKit
import WitanStore

@testable import Witan
@testable import WitanSimulation

/// Random histories of a member that loses its journal. A mistake here needs a loss together with a
/// second coincidence, which a campaign rarely brings about.
struct LostJournalTests {
  /// A cluster in which one member is unlucky, and the limits that its votes must respect.
  private struct History {
    /// The highest position at which the member may have voted when it lost a journal.
    struct Loss {
      let epoch: Epoch
      let sequence: SequenceNumber
      let view: View
    }

    var cluster: ManualCluster
    let member: Int
    var trusted: TrustedCheckpoint?
    private(set) var losses: [Loss] = []
    private var signed: Set<Statement> = []
    /// The latest view that the member has asked for, in each epoch.
    private var askedFor: [Epoch: View] = [:]
    private var checked = 0
    private var requests: UInt64 = 0

    init(_ draw: inout Draw) throws {
      cluster = try ManualCluster {
        $0.checkpointInterval = 2
        $0.window = 4
        $0.epochLength = 4
      }
      member = draw.integer(in: 0...3)
    }

    mutating func submit(_ command: KeyValueStore.Command = .put(key: [1], value: [1])) throws {
      requests += 1
      let running = cluster.correct.filter { cluster.nodes[$0].isUp }
      _ = try? cluster.submit(cluster.request(1, by: requests, command), to: running)
      cluster.elapse(.milliseconds(150))
    }

    mutating func step(_ draw: inout Draw) throws {
      switch draw.integer(in: 0...11) {
      case 0:
        // The member falls behind, or runs ahead of one of the others.
        let deaf = draw.integer(in: 0...3)
        let kind: StatementKind? = draw.pick([.commit, .checkpoint, .newView, .status])
        cluster.delivers = { $0.to != deaf || $0.kind != kind }
      case 1: cluster.delivers = { _ in true }
      case 2:
        for index in 0...3
        where cluster[index].ownSeat != nil && draw.chance(index == member ? 0.9 : 0.5) {
          cluster.suspectLeader(at: index)
        }
        cluster.run()
      case 3:
        let power = VotingPower(UInt64(draw.integer(in: 1...9)))
        try submit(.reconfigure(cluster.reweighted(Array(repeating: power, count: 4))))
      case 4: try lose(trustingOthers: draw.chance(0.3))
      case 5: try restart(isCompacted: draw.chance(0.5), trustingOthers: draw.chance(0.2))
      default: try submit()
      }
      try checkVotes()
    }

    private mutating func restart(isCompacted: Bool, trustingOthers: Bool) throws {
      cluster.crash(member)
      if isCompacted { cluster.nodes[member].records = cluster.nodes[member].recovery.compacted }
      if trustingOthers { try trustLatestCheckpoint() }
      try cluster.restart(member, from: trusted)
    }

    private mutating func lose(trustingOthers: Bool) throws {
      let replica = cluster[member]
      if !replica.hasLostVotes {
        // It may have asked for the view after the latest one that three of four have asked for.
        let views = (0...3).map { cluster[$0].epoch == replica.epoch ? cluster[$0].view : 0 }
        losses.append(
          Loss(
            epoch: replica.epoch, sequence: replica.window.high,
            view: max(replica.view, views.sorted()[1].next)))
      }
      cluster.crash(member)
      cluster.nodes[member].records = []
      cluster.inFlight.removeAll { [member] in $0.to == member }
      if trustingOthers { try trustLatestCheckpoint() }
      try cluster.restart(member, from: trusted, hasLostVotes: true)
    }

    private mutating func trustLatestCheckpoint() throws {
      let other = cluster[(member + 1) % 4]
      guard let stable = other.stable, stable.sequence > trusted?.certificate.sequence ?? 0,
        let members = other.lineage.members(of: stable.summary.epoch)
      else { return }
      trusted = try TrustedCheckpoint(
        stable, members: members, formerMembers: other.lineage.members(of: stable.epoch))
    }

    /// Checks the statements that the member has sent for the first time since the last call.
    mutating func checkVotes() throws {
      let sent = cluster.nodes[member].sent[checked...].compactMap(\.signed)
      checked = cluster.nodes[member].sent.count
      for vote in sent.filter({ $0.signer == member.replicaID }).map(\.statement)
      where vote.kind.isExclusive && signed.insert(vote).inserted {
        for loss in losses where vote.epoch <= loss.epoch {
          try expect(
            vote.epoch == loss.epoch && (!vote.kind.isVote || vote.sequence > loss.sequence)
              && (vote.kind == .checkpoint || vote.view > loss.view),
            "it signs \(vote), although it may have voted up to \(loss)")
        }
        guard vote.kind != .checkpoint else { continue }
        let left = askedFor[vote.epoch] ?? 0
        try expect(vote.view >= left, "it signs \(vote) after it has asked for view \(left)")
        if vote.kind == .viewChange { askedFor[vote.epoch] = vote.view }
      }
    }
  }

  @Test func `a member never votes where it may have voted, and votes again in the end`() {
    property(cases: 25) { draw in
      var history = try History(&draw)
      for _ in 0..<draw.integer(in: 5...40) { try history.step(&draw) }
      draw.cover(atLeast: 0.4, "it lost a journal", when: !history.losses.isEmpty)

      history.cluster.delivers = { _ in true }
      let member = history.member
      let before = history.cluster.sent(.commit, by: member).count
      for _ in 0..<400 where history.cluster.sent(.commit, by: member).count == before {
        try history.submit()
      }
      try history.checkVotes()
      try expect(history.cluster.sent(.commit, by: member).count > before, "it never votes again")
      #expect(history.cluster.evidence.isEmpty && history.cluster.isConsistent)
    }
  }

  /// A journal, as far as its acceptance depends on it.
  private struct StoredJournal {
    /// One number for each write that it has seen.
    var ends: [Int]
    /// The number of the replica's first votes that it has, or that its rejoining waits out.
    var coveredVotes: Int
    var isRejoining: Bool
  }

  @Test func `a journal that returns is accepted exactly if the replica can't have voted since`() {
    property(cases: 300) { draw in
      var memory = Journal.Ends<Int>()
      var journal = StoredJournal(ends: [], coveredVotes: 0, isRejoining: false)
      var copies: [StoredJournal] = []
      /// The journal with which the replica could last vote.
      var lastVoting = journal
      var votes = 0
      var writes = 0
      func write(_ records: [Journal.Record], isWhole: Bool = false) {
        writes += 1
        journal.ends = (isWhole ? [] : journal.ends) + [writes]
        memory.record([writes], after: records, isWhole: isWhole)
        if !journal.isRejoining { lastVoting = journal }
      }
      write([], isWhole: true)
      for _ in 0..<20 {
        switch draw.integer(in: 0...5) {
        case 0:
          memory.recordMissingJournal()
          journal = StoredJournal(ends: [], coveredVotes: votes, isRejoining: true)
          write([.rejoining(Rejoining())], isWhole: true)
        case 1 where journal.isRejoining:
          journal.isRejoining = false
          write([.rejoining(nil)])
        case 2: write(journal.isRejoining ? [.rejoining(Rejoining())] : [], isWhole: true)
        case 3:
          guard let copy = draw.pick(copies), memory.acceptsJournal(copy.ends.contains) else {
            break
          }
          memory.recordStart(copy.ends.contains)
          journal = copy
          write([])
        default:
          if !journal.isRejoining { votes += 1 }
          journal.coveredVotes += journal.isRejoining ? 0 : 1
          write([])
        }
        copies.append(journal)
        #expect(
          memory.acceptsJournal(journal.ends.contains)
            && memory.acceptsJournal(lastVoting.ends.contains))
        #expect(
          copies.allSatisfy { $0.coveredVotes == votes || !memory.acceptsJournal($0.ends.contains) }
        )
      }
    }
  }
}
