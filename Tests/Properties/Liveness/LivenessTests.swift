import Testing
import Witan
import WitanLedgerSimulation
import WitanLedgerTesting
import WitanProofs
import WitanSimulation
import WitanTestSupport

/// What must happen in the end, while links, machines and leaders fail.
@Suite("Liveness") struct LivenessTests {
  /// PBFT's promise of liveness. It uses only the public API, so you can copy it for your application.
  @Test(.cases(16)) func `every call ends once the network has healed`() {
    property { draw in
      let replicas = try draw("replicas", .integers(in: 4...10))
      let network = try MockNetwork(
        ClaimLog(), replicas: replicas,
        byzantine: draw("Byzantine replicas", .evenly(in: 0...(replicas - 1) / 3)),
        latency: .milliseconds(draw("latency in ms", .integers(in: 1...100))),
        loss: draw("loss", .doubles(in: 0...0.2)), seed: draw("seed", .integers()))

      let side = try draw("one side of a partition", .subsets(of: 0..<replicas))
      network.partition(side, network.indices.filter { !side.contains($0) })
      let calls = try network.clients.map { client in
        try network.send(draw("proof block", .proofBlocks()), by: client)
      }
      network.run(for: .milliseconds(try draw("ms until it heals", .evenly(in: 0...5_000))))
      draw.cover(atLeast: 0.1, "the partition stopped all blocks", when: network.blocks.isEmpty)
      network.heal()

      for call in calls {
        #expect(throws: Never.self) { try network.result(of: call, within: .minutes(2)) }
      }
    }
  }

  /// Requirements P9 and P13.
  @Test(.cases(isSweeping ? 100 : 50))
  func `all requests are executed, and correct members converge`() {
    property { draw in
      // A trial demands that, unless its faults have destroyed the quorum.
      let trial = try draw.requireNoViolation(in: .scenarios(in: .builtIn))
      draw.coverFaults(of: trial)
      for milestone in [Milestone.compactProposal, .claimProved, .overBudget, .rolledBack, .alarm] {
        draw.cover(atLeast: 0.1, milestone.rawValue, when: trial.reached.contains(milestone))
      }
      draw.cover(atLeast: 0.8, "nothing was left to do", when: trial.reached.contains(.settled))
    }
  }

  @Test(.cases(isSweeping ? 12 : 3)) func `the reference consortium serves its clients`() {
    property { draw in
      let trial = try draw.requireNoViolation(in: .scenarios(.consortium))
      #expect(trial.reached.contains(.settled))
      draw.cover(atLeast: 0.3, "a claim was proved", when: trial.reached.contains(.claimProved))
      draw.cover(atLeast: 0.3, "the view changed", when: trial.reached.contains(.viewOpened))
    }
  }

  @Test(.cases(isSweeping ? 20 : 10))
  func `each leader that censors a client delays it by at most one turn`() {
    property { draw in
      var scenario = Scenario()
      scenario.replicas = draw.integer(in: 4...7)
      scenario.clients = draw.integer(in: 2...3)
      scenario.operations = 1
      scenario.viewTimeout = .milliseconds(draw.integer(in: 300...500))
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      let censors = draw.integer(in: 1...(scenario.replicas - 1) / 3)
      scenario.adversaries = [AdversaryRole("censoring-leader", machines: NodeSet(0..<censors))]
      // A turn lasts four timeouts. One more is for the change of leader, and one for the write.
      let bound = scenario.viewTimeout * UInt64(5 * censors + 1)
      scenario.blocks = 1_000
      scenario.limit = bound + .seconds(1)
      draw.record(scenario.description)
      var run = try Run(scenario, keepsLog: false)
      _ = run.complete(scenario)
      let wait = run.waits.longestWait(until: run.cluster.now)
      #expect(wait <= bound)
      draw.cover(atLeast: 0.5, "a client was delayed", when: wait > scenario.viewTimeout)
    }
  }

  @Test func `no progress is demanded after half of the disks were lost`() throws {
    let trial = try Trial(of: Scenario(parsing: "replicas 6\n100ms.. wipe 0,1,2"))
    #expect(trial.violations.isEmpty && trial.reached.contains(.excused))
  }

  /// Requirement P10.
  @Test(.cases(100)) func `a view whose leader is too slow is left for the next leader's`() {
    property { draw in
      var scenario = Scenario()
      scenario.replicas = draw.integer(in: 4...7)
      scenario.blocks = draw.integer(in: 1...2)
      scenario.operations = 1
      scenario.viewTimeout = .milliseconds(100 * draw.integer(in: 2...10))
      scenario.quality.latency = .fixed(draw.integer(in: 1_000...40_000))
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      // The first leaders never start, up to the fault bound.
      let dead = draw.integer(in: 1...(scenario.replicas - 1) / 3)
      scenario.faults = (0..<dead).map { Fault(.crash([$0]), from: 0) }
      draw.record(scenario.description)
      let (trial, history) = try History.trial(of: scenario)
      let leaders = Set((0..<dead).map { ReplicaID(UInt32($0)) })
      #expect(trial.violations.map(\.description) == [])
      #expect(trial.decided >= SequenceNumber(scenario.blocks))
      #expect(!history.suspected.isDisjoint(with: leaders))
      for block in trial.blocks {
        #expect(block.view >= View(UInt64(dead)) && !leaders.contains(block.proposer))
      }
      for (view, leader) in history.entered {
        #expect(UInt64(leader.rawValue) == view.rawValue % UInt64(scenario.replicas))
      }
    }
  }

  /// Requirement P26.
  @Test(.cases(100)) func `above 500 ms of latency timeouts grow before they fire needlessly`() {
    property { draw in
      var scenario = Scenario()
      let latency: UInt64 = draw.integer(in: 500...1_500)
      scenario.blocks = draw.integer(in: 2...4)
      scenario.operations = 1
      scenario.quality.latency = .fixed(latency * 1_000)
      scenario.limit = .seconds(120)
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      var run = try Run(scenario, keepsLog: false)
      let before = run.cluster.replica(at: 1).viewTimeout
      let outcome = run.complete(scenario)
      #expect(outcome.isComplete && run.isSafe)
      for machine in 0..<4 {
        #expect(run.cluster.replica(at: machine).viewTimeout >= .milliseconds(4 * latency))
        #expect(run.cluster.replica(at: machine).viewTimeout >= min(before, .seconds(2)))
      }
      // An agreement takes three delays and the request one more. The initial estimate may be too
      // short once, but not again.
      let views = Set(run.suspicions.map(\.view))
      #expect(views.count <= 2, "\(views)")
    }
  }

  /// Requirement P31.
  @Test(.cases(100)) func `without a quorum nothing is decided, and nothing that was is lost`() {
    property { draw in
      var scenario = Scenario()
      scenario.replicas = draw.integer(in: 4...7)
      scenario.blocks = 1_000
      scenario.operations = 1
      scenario.viewTimeout = .milliseconds(300)
      scenario.limit = .seconds(2)
      scenario.seed = 1 + draw.choice(upTo: 999_999)
      let begins = Micros.milliseconds(draw.integer(in: 300...500))
      let bound = Quorum(total: VotingPower(UInt64(scenario.replicas))).faultBound
      let dead = draw.shuffled(Array(0..<scenario.replicas))
        .prefix(Int(bound.rawValue) + 1)
      scenario.faults = dead.sorted().map { Fault(.crash([$0]), from: begins) }
      draw.record(scenario.description)
      let quorum = Quorum(total: VotingPower(UInt64(scenario.replicas)))
      try assume(!quorum.isReached(by: VotingPower(UInt64(scenario.replicas - dead.count))))
      let trial = try Trial(ofNarrow: scenario)
      #expect(trial.violations.map(\.description) == [])
      // Service resumes once the final phase has restarted enough of them.
      #expect(trial.reached.contains(.settled))
      // Blocks with commits on their way may still be executed.
      let late = trial.blocks.filter { $0.time > begins + .milliseconds(200) }
      #expect(late.isEmpty)
      // A client that begins with several reads may write nothing before the crashes.
      draw.cover(atLeast: 0.9, "blocks were decided before", when: !trial.blocks.isEmpty)
    }
  }
}
