import Testing
import WitanDraw
import WitanTestSupport

@testable import Witan
@testable import WitanEvents
@testable import WitanSimulation

/// The book, which is derived from events, matches the replicas' state.
struct ReplicaBookTests {
  private static func scenario(_ seed: UInt64) -> Scenario {
    var scenario = Scenario()
    scenario.seed = seed
    scenario.replicas = 4 + Int(seed % 4)
    scenario.blocks = 60
    scenario.delivery = .direct
    scenario.clients = 3
    scenario.checkpoint = 8
    scenario.window = 16
    scenario.quality.latency = .uniform(low: 5_000, high: 60_000)
    scenario.quality.loss = 0.05
    scenario.faults = [
      Fault(.crash([0]), from: .milliseconds(700), until: .seconds(3)),
      Fault(.crash([2], afterActions: 5), from: .seconds(4), until: .seconds(6)),
      Fault(.partition([[0, 1], [2, 3]]), from: .seconds(5), until: .seconds(8)),
    ]
    return scenario
  }

  @Test(arguments: (UInt64(1)...8).sweep(every: 4))
  func `the book matches the state of each replica`(_ seed: UInt64)
    throws
  {
    let scenario = Self.scenario(seed)
    var run = try Run(scenario)
    var recorder = ClusterRecorder(of: run.cluster)
    var book = ReplicaBook()
    run.cluster.watch.formUnion(ClusterRecorder.watch)
    var compared = Set<ReplicaSlot.Stage>()
    // Slots in progress before a crash may be lost with the last writes, or be written and never
    // reported.
    var doubtful: [Int: SequenceNumber] = [:]
    for step in 1...150 as ClosedRange<UInt64> {
      run.advance(scenario, until: .milliseconds(70 * step)) { recorder.record($0) }
      for event in recorder.events { book.record(event) }
      recorder.removeAll()
      for machine in 0..<run.cluster.machineCount {
        let snapshot = try #require(book[NodeID(machine)])
        #expect(snapshot.standing.rawValue == run.cluster.standing(of: machine).rawValue)
        guard run.cluster.standing(of: machine) == .running else {
          let window = run.cluster.replica(at: machine).window
          let last = window.sequences.last { window[SequenceNumber($0)].proposal != nil } ?? 0
          doubtful[machine] = max(
            snapshot.executed, snapshot.slots.last?.sequence ?? 0, SequenceNumber(last))
          continue
        }
        // Reports wait for the journal.
        guard run.cluster.machines[machine].host.engine.gate.journal.isDurable else { continue }
        let replica = run.cluster.replica(at: machine)
        compare(book, snapshot, NodeID(machine), replica, at: run.cluster.now)
        #expect(snapshot.waiting == UInt64(run.cluster.machines[machine].host.waitingRequests))
        compared.formUnion(
          compareSlots(snapshot, replica, "r\(machine)", after: doubtful[machine] ?? 0))
      }
    }
    #expect(compared.isSuperset(of: [.open, .proposed, .prepared, .executed]))
  }

  private func compare(
    _ book: ReplicaBook, _ snapshot: ReplicaSnapshot, _ machine: NodeID, _ replica: Replica,
    at now: Micros
  ) {
    let place = "\(snapshot.name) at \(now)"
    #expect(snapshot.view == replica.view && snapshot.epoch == replica.epoch, "\(place)")
    #expect(snapshot.isActive == (replica.phase == .active), "\(place)")
    #expect(book.leader(at: machine) == replica.currentLeader, "\(place)")
    #expect(snapshot.executed == replica.executed, "\(place)")
    if let block = snapshot.block { #expect(block == replica.lastBlock.mark, "\(place)") }
    #expect(snapshot.stable == replica.stableSequence, "\(place)")
  }

  private func compareSlots(
    _ snapshot: ReplicaSnapshot, _ replica: Replica, _ name: String, after doubtful: SequenceNumber
  ) -> Set<ReplicaSlot.Stage> {
    let known = Dictionary(uniqueKeysWithValues: snapshot.slots.map { ($0.sequence, $0.slot) })
    var compared = Set<ReplicaSlot.Stage>()
    for sequence in replica.window.sequences.map({ SequenceNumber($0) })
    where replica.window.contains(sequence) && sequence > doubtful {
      let slot = replica.window[sequence]
      let stage = stage(
        of: slot, at: sequence, executed: replica.executed,
        isLeader: replica.members.leader(of: replica.votedView) == replica.ownSeat)
      let sent = known[sequence]?.stage ?? .open
      compared.insert(stage)
      let place = "\(name) #\(sequence)"
      #expect(sent == stage, "\(place)")
      guard let proposal = slot.proposal, sent == stage, stage != .open else { continue }
      let isProposed = known[sequence]?.block == proposal.header.digest.mark
      let isOver = stage == .executed || stage == .decided
      // Another block may have been decided elsewhere.
      #expect(isProposed || isOver, "\(place)")
      guard isProposed else { continue }
      let members = replica.currentMembers
      let power = { (voters: [ReplicaID]?) in
        (voters ?? []).reduce(VotingPower(0)) { sum, voter in
          members.seat(of: voter).map { sum + members[$0].power } ?? sum
        }
      }
      // The leader's proposal counts as its prepare.
      guard replica.phase == .active else { continue }
      let backups = known[sequence]?.prepares.filter { $0 != replica.currentLeader }
      #expect(power(backups) == slot.prepares.power, "prepares of \(place)")
      let hasLeader = known[sequence]?.prepares.contains(replica.currentLeader)
      #expect(hasLeader == true || isOver, "\(place)")
      #expect(power(known[sequence]?.commits) == slot.commits.power, "commits of \(place)")
    }
    return compared
  }

  private func stage(
    of slot: Witan.Slot, at sequence: SequenceNumber, executed: SequenceNumber, isLeader: Bool
  ) -> ReplicaSlot.Stage {
    if sequence <= executed { return .executed }
    if slot.isDecided { return .decided }
    if slot.isPrepared { return .prepared }
    // Unlinked blocks and a leader's drafts aren't accepted yet.
    guard let proposal = slot.proposal, proposal.state != .unlinked,
      !isLeader || proposal.isVotedFor
    else { return .open }
    return proposal.state == .invalid ? .refused : .proposed
  }

  @Test func `a partition is recorded for each machine`() throws {
    let scenario = Self.scenario(4)
    var run = try Run(scenario)
    var recorder = ClusterRecorder(of: run.cluster)
    run.cluster.watch.formUnion(ClusterRecorder.watch)
    run.advance(scenario, until: .seconds(7)) { recorder.record($0) }
    var book = ReplicaBook()
    for event in recorder.events { book.record(event) }
    let parts = (0..<4).map { book[NodeID($0)]?.part }
    #expect(parts == [0, 0, 1, 1] && book[NodeID(3)]?.parts == 2)
    recorder.removeAll()
    run.advance(scenario, until: .milliseconds(8_100)) { recorder.record($0) }
    for event in recorder.events { book.record(event) }
    #expect((0..<4).allSatisfy { book[NodeID($0)]?.part == 0 && book[NodeID($0)]?.parts == 1 })
  }

  @Test(.sweep) func `a cluster's record matches a recorder's, and neither affects the simulation`()
    throws
  {
    let scenario = Self.scenario(3)
    var watched = try Run(scenario)
    watched.cluster.watch.formUnion(ClusterRecorder.watch)
    var recorder = ClusterRecorder(of: watched.cluster)
    _ = watched.complete(scenario, onObservations: { recorder.record($0) })
    var alone = try Run(scenario)
    _ = alone.complete(scenario)
    #expect(watched.cluster.statistics.digest == alone.cluster.statistics.digest)
    #expect(recorder.events.count > 1_000)
    #expect(zip(recorder.events, recorder.events.dropFirst()).allSatisfy { $0.time <= $1.time })
    recorder.finish(at: watched.cluster.now)
    var run = try Run(scenario)
    run.cluster.record()
    var snapshots: [[Event]] = []
    _ = run.complete(scenario, onObservations: { snapshots += $0.compactMap(\.batch) })
    #expect(snapshots.count > 1)
    let events = snapshots.joined() + run.cluster.endRecord()
    #expect(events.count == recorder.events.count)
    let difference = zip(events, recorder.events).first { $0 != $1 }
    #expect(difference == nil)
    #expect(run.cluster.endRecord() == [])
    #expect(run.cluster.statistics.digest == watched.cluster.statistics.digest)
  }

  @Test func `observations are small`() {
    #expect(MemoryLayout<Observation>.size <= 40)
  }
}
