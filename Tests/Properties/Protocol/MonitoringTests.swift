import Testing
import Witan
import WitanDraw
import WitanEvents
import WitanLedger
import WitanLedgerSimulation
import WitanProofs
import WitanPropertyKit
import WitanSimulation
import WitanTestSupport

/// Metrics derived from events match the state of the cluster.
struct MonitoringTests {
  /// A recorded run and its metrics.
  private struct Watched {
    var run: Run
    var monitor = Monitor()
    var blocks: [DecidedBlock] = []
    private var recorder: ClusterRecorder

    init(_ scenario: Scenario) throws {
      run = try Run(scenario, keepsLog: false)
      run.cluster.watch.formUnion(ClusterRecorder.watch)
      recorder = ClusterRecorder(of: run.cluster)
      take()
    }

    mutating func complete(_ scenario: Scenario) -> Run.Outcome {
      var blocks: [DecidedBlock] = []
      var (recorder, monitor) = (recorder, monitor)
      let outcome = run.complete(
        scenario, onDecision: { blocks.append($0) },
        onObservations: {
          recorder.record($0)
          for event in recorder.events { monitor.record(event) }
          recorder.removeAll()
        })
      (self.blocks, self.recorder, self.monitor) = (blocks, recorder, monitor)
      return outcome
    }

    mutating func advance(_ scenario: Scenario, until instant: Micros) {
      var recorder = recorder
      run.advance(scenario, until: instant) { recorder.record($0) }
      self.recorder = recorder
      take()
    }

    private mutating func take() {
      for event in recorder.events { monitor.record(event) }
      recorder.removeAll()
    }
  }

  private static func ledger(_ draw: inout Draw) -> Scenario {
    var scenario = Scenario()
    scenario.application = .ledger
    scenario.solver = .simulated
    scenario.blocks = draw.integer(in: 4...7)
    scenario.operations = draw.integer(in: 1...4)
    scenario.clients = draw.integer(in: 1...3)
    scenario.seed = 1 + draw.choice(upTo: 999_999)
    return scenario
  }

  /// Requirement P32.
  @Test(.cases(20)) func `events give each round's duration, participants, claims and worth`() {
    property { draw in
      let scenario = Self.ledger(&draw)
      var watched = try Watched(scenario)
      _ = watched.complete(scenario)
      let rounds = watched.monitor.rounds
      #expect(rounds.total == watched.monitor.rounds.last?.sequence.rawValue)
      for block in watched.blocks {
        let round = try #require(rounds.first { $0.sequence == block.sequence })
        #expect(round.view == block.view && round.proposer == block.proposer)
        #expect(round.participants == block.voters.count && round.requests == block.requests)
        let duration = try #require(round.duration)
        #expect(duration > 0 && duration <= block.finality && round.decidedAt <= block.time)
        #expect((round.claims > 0) == (round.difficulty > 0))
      }
      #expect(watched.monitor.totals.claims >= UInt64(watched.run.claims))
    }
  }

  /// Requirement P32.
  @Test(.cases(20)) func `rounds that fail are counted`() {
    property { draw in
      var scenario = Scenario()
      scenario.replicas = draw.integer(in: 4...7)
      scenario.blocks = draw.integer(in: 2...4)
      scenario.viewTimeout = .milliseconds(300)
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      let dead = draw.integer(in: 0...(scenario.replicas - 1) / 3)
      scenario.faults = (0..<dead).map { Fault(.crash([$0]), from: 0) }
      var watched = try Watched(scenario)
      _ = watched.complete(scenario)
      #expect(watched.monitor.failures == UInt64(watched.run.suspicions.count))
      #expect(watched.monitor.failures >= UInt64(dead))
    }
  }

  /// Requirement P33.
  @Test(.cases(20)) func `at any instant events tell how much waits at each replica`() {
    property { draw in
      var scenario = Scenario()
      scenario.operations = 1
      scenario.clients = draw.integer(in: 2...8)
      scenario.blocks = 1_000
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      var watched = try Watched(scenario)
      for _ in 0..<5 {
        let pause = Micros(draw.integer(in: 1_000...100_000))
        watched.advance(scenario, until: watched.run.cluster.now + pause)
        for machine in 0..<scenario.replicas {
          let waiting = watched.run.cluster.machines[machine].host.waitingRequests
          #expect(watched.monitor.mempools[NodeID(machine)]?.requests ?? 0 == UInt64(waiting))
        }
      }
    }
  }

  /// Requirements P34 and P35.
  @Test(.cases(isSweeping ? 20 : 8)) func `accuracy, alerts and earnings are those of the ledger`()
  {
    property { draw in
      var scenario = Self.ledger(&draw)
      scenario.blocks = draw.integer(in: 8...12)
      let attacker = draw.integer(in: 0...3)
      scenario.adversaries = [AdversaryRole("wrong-verdicts", machines: [attacker])]
      var watched = try Watched(scenario)
      _ = watched.complete(scenario)
      let monitor = watched.monitor
      let ledger = try #require(watched.run.bestLedger)
      var inaccurate: [ReplicaID] = []
      for validator in try ledger.validators() {
        let permille = monitor.accuracy[validator.id]?.permille ?? 1_000
        #expect(permille == validator.accuracy.permille, "\(validator.id)")
        if validator.accuracy.permille < 950 { inaccurate.append(validator.id) }
        let earnings = monitor.earnings[validator.id] ?? .init()
        #expect(earnings.earned == validator.earned.units, "\(validator.id)")
        let rewards = monitor.rewards.filter { $0.replica == validator.id }
        #expect(rewards.map(\.units).reduce(0, +) == validator.earned.units, "\(validator.id)")
        #expect(earnings.slashed == validator.slashed.units, "\(validator.id)")
      }
      #expect(monitor.inaccurate == inaccurate.sorted())
      // The clients settle claims at random, so a short run may have no settlement.
      draw.cover(atLeast: 0.7, "rewards were paid", when: !monitor.rewards.isEmpty)
      #expect(inaccurate.allSatisfy { id in monitor.alerts.contains { $0.replica == id } })
    }
  }

  /// Requirement P36.
  @Test(.cases(isSweeping ? 20 : 8))
  func `each incident comes with a proof that any node can check`() {
    property { draw in
      let names = ["equivocating-leader", "double-voter", "invalid-blocks", "wrong-verdicts"]
      var scenario = Self.ledger(&draw)
      scenario.replicas = draw.integer(in: 4...7)
      scenario.viewTimeout = .milliseconds(300)
      let attacker = draw.integer(in: 0...scenario.replicas - 1)
      let name = draw.pick(names) ?? names[0]
      scenario.adversaries = [AdversaryRole(name, machines: [attacker])]
      var watched = try Watched(scenario)
      _ = watched.complete(scenario)
      let context = watched.run.oracle.context
      for incident in watched.monitor.incidents {
        #expect(incident.culprit == ReplicaID(UInt32(attacker)))
        #expect(incident.time > 0 && !incident.evidence.isEmpty)
        if [.falseVote, .falseEndorsement].contains(incident.fault) {
          let found = try FalseVote(decoding: incident.evidence)
          #expect(found.culprit == incident.culprit)
        } else {
          let found = try Evidence(decoding: incident.evidence)
          try found.verify(context.genesis, scheme: context.scheme)
          #expect(found.culprit == incident.culprit)
        }
      }
      #expect(name != "double-voter" || !watched.monitor.incidents.isEmpty)
      let proved = Set(
        watched.run.reportedEvidence.map(\.culprit) + watched.run.falseVotes.map(\.culprit))
      #expect(proved.isSubset(of: watched.monitor.incidents.map(\.culprit)))
    }
  }
}
