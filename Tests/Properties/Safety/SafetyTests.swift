import Testing
import Witan
import WitanLedgerTesting
import WitanProofs
import WitanTestSupport

/// What must never happen, whatever the network and up to a third of the members do.
@Suite("Safety", .cases(100)) struct SafetyTests {
  /// PBFT's promise of safety. It uses only the public API, so you can copy it for your application.
  @Test(.cases(16)) func `all honest members decide the same blocks`() {
    property { draw in
      let replicas = try draw("replicas", .integers(in: 4...10))
      let network = try MockNetwork(
        ClaimLog(), replicas: replicas,
        byzantine: draw("Byzantine replicas", .evenly(in: 0...(replicas - 1) / 3)),
        latency: .milliseconds(draw("latency in ms", .integers(in: 1...100))),
        loss: draw("loss", .doubles(in: 0...0.2)), seed: draw("seed", .integers()))

      for client in network.clients {
        let side = try draw("one side of a partition", .subsets(of: 0..<replicas))
        network.partition(side, network.indices.filter { !side.contains($0) })
        _ = try network.send(draw("proof block", .proofBlocks()), by: client)
        network.run(for: .milliseconds(try draw("ms until it heals", .evenly(in: 0...2_000))))
        network.heal()
      }
      network.run(for: .seconds(2))

      let decisions = Dictionary(grouping: network.honest.flatMap(\.blocks), by: \.header.height)
      for (height, blocks) in decisions {
        #expect(Set(blocks.map(\.digest)).count == 1, "honest members differ at block \(height)")
      }
      draw.cover(atLeast: 0.5, "blocks were decided", when: !decisions.isEmpty)
    }
  }

  /// The same promise under all faults that campaigns draw. A `Trial` checks each step, and reports
  /// two blocks or states at one height, a history that isn't linearisable, and an accepted forgery.
  /// The trials of `LivenessTests` check the same, so each of the two suites runs half of the cases.
  ///
  /// Requirements P6, P8 and P36.
  @Test(.cases(isSweeping ? 100 : 50))
  func `correct members agree despite Byzantine ones, and are never convicted`() {
    property { draw in
      // A case with ten replicas costs six times as much as one with four.
      let replicas = try draw("replicas", .frequency((3, .constant(4)), (1, .evenly(in: 5...10))))
      let trial = try draw.requireNoViolation(in: .scenarios(.byzantine, replicas: replicas))
      let convicted = Set(trial.evidence.map(\.culprit))
      #expect(convicted.isSubset(of: trial.byzantine))

      draw.coverFaults(of: trial)
      draw.cover(atLeast: 0.04, "a replica was convicted", when: !convicted.isEmpty)
    }
  }

  @Test(.cases(isSweeping ? 12 : 3)) func `the members of the reference consortium agree`() {
    property { draw in
      let trial = try draw.requireNoViolation(in: .scenarios(.consortium))
      #expect(Set(trial.evidence.map(\.culprit)).isSubset(of: trial.byzantine))
      draw.cover(
        atLeast: 0.2, "a Byzantine replica acted", when: trial.reached.contains(.byzantineAct))
    }
  }

  /// The case for which the view change exists: correct members have locked different blocks at one
  /// height, and the new leader must choose the later one.
  @Test(.cases(isSweeping ? 24 : 12))
  func `correct members agree although they have locked rival blocks`() {
    property { draw in
      let replicas = try draw("replicas", .frequency((2, .constant(7)), (1, .evenly(in: 4...10))))
      let faulty = try draw("Byzantine replicas", .evenly(in: 0...(replicas - 1) / 3))
      let scenarios = Generator.scenarios(replicas: replicas, faulty: faulty)
      let trial = try draw.requireNoViolation(
        in: scenarios.filter { $0.features.contains(.rivalLocks) })
      draw.cover(
        atLeast: 0.3, "a leader chose between rival locks",
        when: trial.reached.contains(.rivalLocks))
      draw.cover(
        atLeast: 0.1, "most view-changes showed the older one",
        when: trial.reached.contains(.latestLockOutnumbered))
    }
  }

  /// Requirement P1.
  @Test(.cases(12))
  func `each replica proves the claims of a block with Z3 before the block is decided`() {
    property { draw in
      let block = try draw(.proofBlocks())
      let trial = try draw.requireNoViolation(in: .scenarios(replicas: 4, in: .proving(block)))
      let decided = Set(trial.blocks.flatMap { ProofBlock($0.block, of: ClaimLog()).claims })
      draw.cover(atLeast: 0.5, "Z3 checked all claims", when: decided.isSuperset(of: block.claims))
      #expect(decided.allSatisfy { $0.solveInThisProcess().isProved })
    }
  }

  /// Requirement P32.
  @Test func `each round reports its duration, what it decided, and a quorum of voters`() {
    property { draw in
      var scenario = try draw(.scenarios(.byzantine, replicas: 4))
      scenario.blocks = 3
      scenario.entries = 0
      var run = try Run(scenario, isChecked: false, keepsLog: false)
      var blocks: [DecidedBlock] = []
      run.run(until: scenario.limit, onDecision: { blocks.append($0) })
      // Later epochs may have other members.
      try assume(run.cluster.replicas.allSatisfy { $0.epoch == 0 })
      let members = run.cluster.genesis.members
      var last: SequenceNumber = 0
      for block in blocks {
        #expect(block.sequence > last)
        // A member that is a quorum by itself waits for no message.
        #expect((block.finality > 0 || block.voters.count == 1) && block.finality <= block.time)
        #expect(Set(block.voters).count == block.voters.count)
        // Blocks covered by a state transfer have no voters.
        let voters = members.members.filter { block.voters.contains($0.id) }
        #expect(members.quorum.isReached(by: voters.reduce(0) { $0 + $1.power }) || voters.isEmpty)
        last = block.sequence
      }
      draw.cover(
        atLeast: 0.9, "every round has its voters", when: blocks.allSatisfy { !$0.voters.isEmpty })
      draw.cover(
        atLeast: 0.7, "there are as many rounds as blocks",
        when: last >= SequenceNumber(scenario.blocks))
    }
  }
}
