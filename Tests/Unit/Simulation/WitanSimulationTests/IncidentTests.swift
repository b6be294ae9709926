import Testing
import WitanLedger

@testable import Witan
@testable import WitanLedgerSimulation
@testable import WitanSimulation

struct IncidentTests {
  private static let incidents: [(String, Milestone)] = [
    ("0s..2s bug 0", .stateTransfer),
    // No member has voted for the next checkpoint when the bug is corrected.
    ("0s..2s bug 0,1", .split), ("0s..2s bug 0;0s..2s bug 1;0s..2s bug 2", .split),
    ("500ms..1s wipe 0-3", .diskDamaged), ("0s..1s wipe 0-3", .diskDamaged),
    ("500ms..1s misplace 0-3", .restartFromState),
    ("100ms..1s roll-back 2", .votesAgain),
    ("0s install 0-2;100ms set revision 2", .outdated),
    ("reserve 2;0s reconfigure 0* 1 4 5;50ms set window 6", .learner),
    // The trial then demands that a successor serves.
    ("500ms.. wipe 1,2;limit 2s", .excused), ("0s.. bug 0,1;limit 2s", .excused),
  ]

  @Test(arguments: incidents)
  func `an incident ends in service`(lines: String, milestone: Milestone) throws {
    let text =
      "checkpoint 2;window 4;blocks 12;view-timeout 200ms;certification-delay 50ms;\(lines)"
    let trial = try Trial(of: Scenario(parsing: text.replacing(";", with: "\n"), in: Catalogue()))
    #expect(trial.violations.isEmpty && trial.reached.contains(milestone))
    #expect(trial.reached.contains(.excused) == (milestone == .excused))
  }

  @Test(arguments: [200, 250, 300, 350])
  func `leaving members hand over the state, although they lack the next revision`(cut: Int) throws
  {
    let scenario = try Scenario(
      parsing: """
        reserve 4
        checkpoint 2
        window 4
        blocks 40
        latency fixed:5ms
        view-timeout 200ms
        certification-delay 50ms
        0s install 4-7
        0s reconfigure 4 5 6 7
        0s set revision 2
        \(cut)ms..2s cut 0-3 -> 4-7
        """)
    let trial = try Trial(of: scenario)
    #expect(trial.violations.isEmpty && trial.decided >= 40)
    #expect(!trial.reached.contains(.excused))
  }

  private func makeCluster(_ application: SimulatedApplication = .store) throws -> Cluster {
    var configuration = Cluster.Configuration()
    (configuration.clients, configuration.application) = (1, application)
    (configuration.parameters.checkpointInterval, configuration.parameters.window) = (2, 4)
    return try Cluster(configuration)
  }

  @Test func `a ledger follows the members that a change has chosen`() throws {
    var cluster = try makeCluster(.ledger)
    cluster.plan([Fault(.reconfigure([.init(0, hasNewKey: true), .init(1), .init(2)]), from: 0)])
    cluster.run(for: .seconds(10))
    let ledger = try #require(cluster.ledgers.first)
    #expect(try ledger.epochMembers()?.seats.map(\.id) == [0, 1, 2])
    #expect(try ledger.validator(0)?.key == cluster.machines[0].signers[1].publicKey)
  }

  @Test func `a request beyond a lowered limit doesn't block its session`() throws {
    var cluster = try makeCluster()
    for size in [1, 8_000] {
      cluster.ask(
        0,
        .call(
          ClientCall(
            .commands([
              KeyValueStore.Command.put(key: [1], value: Array(repeating: 1, count: size)).bytes
            ])), tag: 0))
      cluster.approve(.set(["request-byte-limit": 4_096]))
      cluster.run(for: .seconds(20))
    }
    #expect(cluster.clients[0].unfinished == 0)
  }

  @Test(arguments: ["retired", "locked"])
  func `a faulty member's proposal doesn't enter a successor`(kind: String) throws {
    var cluster = try makeCluster()
    cluster.approve(.remove(3))
    cluster.run(until: .seconds(10)) { cluster in
      kind == "locked"
        && cluster.machines[2].disk.remains.records.contains {
          if case .locked = $0 { true } else { false }
        }
    }
    let (last, own) = (cluster.replica(at: 2), cluster.machines[2].disk.remains)
    let block = Block(
      height: last.executed.next, previous: last.lastBlock, proposer: 3,
      timestamp: 0, epoch: 0, requests: [])
    let proposal = Sealed(
      .prePrepare, block, epoch: 0, view: 1_003, sequence: block.header.height, by: 3,
      with: cluster.machines[3].signer, chain: last.chain)
    let forged = PreparedCertificate(
      header: block.header, epoch: 0, view: 1_003, proposal: proposal.signed.signature,
      prepares: SignatureSet(seats: SeatSet(), signatures: []))
    let succession = try Succession(
      of: cluster.genesis,
      sources: [
        own, .init(records: [.block(block), .locked(.prepared(forged))], pages: own.pages),
      ],
      scheme: cluster.scheme)
    #expect(throws: Succession.SourceError.unverifiable(0)) {
      var other = try makeCluster(.ledger)
      other.approve(.remove(3))
      other.run(for: .milliseconds(500))
      _ = try Succession(
        of: cluster.genesis, sources: [other.machines[0].disk.remains], scheme: cluster.scheme)
    }
    #expect(!succession.blocks.contains(block))
    #expect(
      try Cluster(succeeding: cluster, by: succession).genesis.timestamp <= Timestamp(cluster.now))
  }

  @Test(arguments: [
    Fault.Effect.operate(.wipe, [0]), .operate(.wipe, [3]),
    .reconfigure([.init(0), .init(1), .init(2), .init(3, hasNewKey: true)]),
  ])
  func
    `at a round trip of 250 ms, a member has its seat again in time, and the network falls silent`(
      effect: Fault.Effect
    ) throws
  {
    var configuration = try Scenario(parsing: "latency fixed:125ms").configuration
    configuration.parameters = Parameters()
    configuration.watch = []
    var cluster = try Cluster(configuration)
    cluster.plan([Fault(effect, from: .seconds(1))])
    // A rejoining member waits for a window of empty blocks, and for two turns.
    if case .operate = effect { cluster.run(for: .seconds(100)) }
    cluster.run(for: .seconds(21))
    let last = cluster.executedByAll
    #expect(
      last > 0 && cluster.governance.pending == nil
        && (0..<4).allSatisfy { cluster.replica(at: $0).hasSeat })
    cluster.run(for: .seconds(20))
    #expect(cluster.executedByAll == last)
  }
}
