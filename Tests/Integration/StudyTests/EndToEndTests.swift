import Testing
import Witan
import WitanDraw
import WitanEvents
import WitanRollup
import WitanRollupEvents
import WitanTestSupport
import WitanText

@testable import WitanRollupSimulation
@testable import WitanSimulation

/// A finished run with its events.
struct FinishedRun {
  let run: RollupRun
  let log: EventLog

  init(_ change: (inout RollupScenario) -> Void = { _ in }) throws {
    // Twelve honest validators without delays.
    var scenario = RollupCluster.sprtn.scenario
    scenario.validators = 12
    scenario.committee = 9
    scenario.epochs = 4
    scenario.l1Finality = 8
    change(&scenario)
    var run = try RollupRun(scenario)
    var log = EventLog()
    try run.complete { log.append(contentsOf: $0) }
    self.run = run
    self.log = log
  }

  func events(_ kind: EventKind) -> [Event] { log.filter { $0.kind == kind } }
}

/// D46 to D51: the core cases of the network.
struct EndToEndTests {
  @Test
  func `D46, D47 and D48 a block is proposed, proven, and final once its proof is final on L1`()
    throws
  {
    let done = try FinishedRun()
    let first = try #require(done.events(.pendingBlock).first)
    #expect(first.value == 1)
    let proposal = try #require(done.events(.blockProposed).first { $0.slot == first.slot })
    #expect(proposal.actor == first.actor && proposal.time < first.time)
    // The attestations of 2/3 + 1 of the committee are on L1.
    let signed = done.events(.attestationOnL1).filter { $0.slot == first.slot }
    #expect(signed.count == Committee.threshold(of: 9))
    #expect(done.run.result.tips.pending >= 14)
    let proven = try #require(done.events(.provenBlock).first)
    let last = try #require(
      done.events(.pendingBlock).last { $0.value == proven.value })
    // The prover submits after the last slot of the epoch.
    #expect(proven.time >= .seconds(4 * 12) && last.slot <= 3)
    #expect(done.run.result.tips.proven == done.run.result.tips.pending)
    let coordinator = try #require(
      done.events(.proposerAssigned).first { $0.slot == 3 }
    ).subject
    #expect(proven.actor == coordinator)
    let final = try #require(done.events(.finalisedBlock).first)
    #expect(final.value == proven.value)
    #expect(final.time == proven.time + .seconds(12 * 8))
    #expect(done.run.result.tips.finalised == done.run.result.tips.pending)
  }

  @Test func `D49 the network tolerates a sequencer going offline`() throws {
    let done = try FinishedRun { $0.offlineSequencers = 1 }
    let slots = Set(done.events(.pendingBlock).map(\.slot))
    let absent = try #require(done.run.population.isAbsent.firstIndex(of: true))
    let own = done.events(.proposerAssigned).filter { $0.subject == NodeID(absent) }.map(\.slot)
    #expect(own.allSatisfy { !slots.contains($0) })
    // Only its own slots are empty, apart from those that a proposer skipped.
    #expect(slots.count >= 16 - own.count - 1)
    #expect(done.run.result.tips.finalised == done.run.result.tips.pending)
  }

  @Test func `D50 the network tolerates a prover going offline`() throws {
    let done = try FinishedRun {
      $0.provers = 2
      $0.offlineProvers = 1
      $0.epochs = 8
    }
    let epochs = Set(done.events(.provenBlock).map(\.value)).count
    // Coordinators of the offline prover have no proofs; later ones prove their epochs.
    #expect((1..<8).contains(epochs))
    #expect(done.events(.proofStarted).allSatisfy { $0.actor == NodeID(1) })
    #expect(done.run.result.tips.proven.rawValue > 0)
    #expect(done.run.result.tips.pending.rawValue >= 28)
  }

  @Test func `D51 the network tolerates a sequencer submitting an invalid block`() throws {
    let done = try FinishedRun {
      $0.invalidBlocks = 1
      $0.epochs = 16
    }
    let wrong = done.events(.blockProposed).filter { $0.detail == 1 }
    #expect(!wrong.isEmpty)
    let pending = Set(done.events(.pendingBlock).map(\.slot))
    for event in wrong {
      #expect(!pending.contains(event.slot))
      // Members that execute the block find the wrong state root and don't attest.
      let verified = done.events(.blockVerified).filter { $0.slot == event.slot }
      #expect(!verified.isEmpty && verified.allSatisfy { $0.detail == 0 })
      let attested = done.events(.attestationCreated).filter { $0.slot == event.slot }
      #expect(attested.allSatisfy { $0.actor == event.actor })
    }
    #expect(pending.count >= 64 - wrong.count - 1)
    #expect(done.run.result.tips.finalised == done.run.result.tips.pending)
  }
}

struct RollupRunTests {
  @Test func `A4 the seed determines the events, and the last one has their number`() throws {
    let log = try FinishedRun().log
    #expect(try log.elementsEqual(FinishedRun().log))
    #expect(try !log.elementsEqual(FinishedRun { $0.seed = 2 }.log))
    #expect(zip(log, log.dropFirst()).allSatisfy { $0.time <= $1.time })
    #expect(log.first?.kind == .simulationStart)
    let last = try #require(log.last)
    #expect(last.kind == .simulationEnd && Int(last.value) == log.count)
  }

  @Test
  func `events are in order with reorganisations and rare L1 blocks`()
    throws
  {
    let runs = [
      try FinishedRun {
        $0.l1Reorganisation = 0.4
        $0.l1Missed = 0.2
      },
      try FinishedRun {
        $0.slot = .seconds(5)
        $0.epochs = 2
      },
    ]
    for log in runs.map(\.log) {
      #expect(zip(log, log.dropFirst()).allSatisfy { $0.time <= $1.time })
    }
  }

  @Test func `A6 to A19 every kind of event is recorded`() throws {
    let done = try FinishedRun {
      $0 = RollupScenario()
      $0.validators = 60
      $0.committee = 16
      $0.loss = 0.05
      $0.l1Finality = 4
      $0.l1Reorganisation = 0.1
      $0.offlineProvers = 0
      $0.invalidBlocks = 2
      $0.withheldEffects = 5
      $0.equivocating = 8
      $0.partitions = [.init(from: .seconds(48), until: .seconds(72), share: 0.5)]
    }
    let alone = try FinishedRun {
      $0.offlineSequencers = 11
      $0.hasInactivityRule = true
      $0.epochs = 10
    }
    let seen = Set((Array(done.log) + Array(alone.log)).map(\.kind))
    let missing = EventCatalogue.rollup.kinds.filter { !$0.isOfReplicas && !seen.contains($0) }
    #expect(missing.isEmpty, "\(missing.map(\.name)) never happened")
  }

  @Test func `A35 blocks are attested within half a slot and reach L1 after its end`() throws {
    let done = try FinishedRun { $0.slot = .seconds(36) }
    #expect(Set(done.events(.proposerAssigned).map(\.value)) == [18_000_000])
    for event in done.events(.l1Submission) where event.detail == 0 {
      #expect(event.time <= .seconds(36 * UInt64(event.slot) + 18))
    }
    for event in done.events(.pendingBlock) {
      #expect(event.time == .seconds(36 * (UInt64(event.slot) + 1)))
    }
  }

  @Test func `A35 attestations after half of a slot don't count`() throws {
    let done = try FinishedRun { $0.response.honest = .fixed(7_000_000) }
    #expect(done.run.result.tips.pending == 0)
    // There are enough attestations, but too late.
    #expect(done.events(.l1Submission).contains { $0.detail == 1 })
  }

  @Test func `D15 and D16 ten transactions per second are processed with a block every 30 s`()
    throws
  {
    let done = try FinishedRun { $0.epochs = 10 }
    let metrics = done.run.metrics
    #expect(metrics.updates.longest <= .seconds(30))
    let result = done.run.result
    #expect(Double(result.pendingTransactions) >= 0.9 * Double(metrics.submittedTransactions))
  }

  @Test func `D26 and D3 reorganisations never revert final blocks`() throws {
    for seed in (UInt64(1)...6).sweep(every: 3) {
      let done = try FinishedRun {
        $0.seed = seed
        $0.l1Reorganisation = 0.3
        $0.l1Missed = 0.2
        $0.epochs = 8
      }
      let final = done.events(.finalisedBlock).map(\.value)
      #expect(final == final.sorted() && Set(final).count == final.count)
      let tips = done.run.result.tips
      #expect(tips.finalised <= tips.proven && tips.proven <= tips.pending)
      #expect(done.run.metrics.takenBack > 0)
      // The network recovers.
      #expect(tips.pending.rawValue > 12)
    }
  }

  @Test(arguments: isSweeping ? Array(1...100) : [1, 2, 10])
  func `C15 blocks resume without a slasher, however many of a hundred validators are left`(
    online: Int
  ) throws {
    let done = try FinishedRun {
      ($0.validators, $0.committee, $0.offlineSequencers) = (100, 48, 100 - online)
      $0.hasInactivityRule = true
      ($0.epochs, $0.tps, $0.proving, $0.nat.honest) = (isSweeping ? 30 : 8, 0, false, 0)
    }
    // Around two thirds, every other committee has a quorum, and the absent stay in the draw.
    let slots = Int(done.run.progress) - 16
    #expect(done.events(.pendingBlock).count { $0.slot >= 16 } >= slots / (online < 50 ? 2 : 5))
  }

  @Test func `C15 blocks resume if the present validators can't reach each other`() throws {
    #expect(
      try FinishedRun {
        ($0.offlineSequencers, $0.nat.honest, $0.mesh.lazy, $0.epochs) = (10, 1, 0, 8)
        $0.hasInactivityRule = true
      }.run.result.tips.pending > 0)
  }

  @Test func `C15 validators that rarely attest don't count as present`() throws {
    let done = try FinishedRun {
      ($0.validators, $0.committee, $0.offlineSequencers, $0.shares) = (
        25, 25, 5, .init(0.4, 0.4, 0.2)
      )
      ($0.epochs, $0.tps, $0.proving, $0.hasInactivityRule) = (10, 0, false, true)
    }
    #expect(done.run.result.tips.pending >= 20)
  }

  @Test func `D62 provers never exceed their capacity, and more of them prove more`() throws {
    let times = try [1, 4].map { provers in
      let run = try FinishedRun {
        ($0.provers, $0.proverCapacity, $0.tps, $0.proof) = (provers, 1, 1, .fixed(8_000_000))
      }.run
      #expect(run.metrics.simultaneousProofs <= provers && run.result.provenTransactions > 100)
      #expect(
        run.result.lastProven >= .seconds(8 * run.result.provenTransactions / UInt64(provers)))
      return run.result.lastProven
    }
    #expect(times[1] < times[0])
  }

  @Test func `L1 refuses a block with withheld effects`() throws {
    let done = try FinishedRun { $0.withheldEffects = 12 }
    #expect(done.run.result.tips.pending == 0)
    #expect(done.run.metrics.refusals[.effectsUnavailable] == done.run.metrics.submitted)
  }

  @Test func `without gossip messages are sent directly`() throws {
    let done = try FinishedRun { $0.p2p = false }
    #expect(done.events(.blockReceived).allSatisfy { $0.count == 1 })
    #expect(done.run.result.tips.pending >= 14)
  }

  @Test func `--proving off and --fees off have no proofs and fees`() throws {
    let done = try FinishedRun { $0.proving = false }
    #expect(done.run.result.tips.proven == 0 && done.events(.proofStarted).isEmpty)
    let free = try FinishedRun { $0.fees = false }
    #expect(
      free.events(.rewardPaid).allSatisfy { $0.detail != ContractEvent.RewardReason.fees.rawValue })
    #expect(
      try FinishedRun().events(.rewardPaid).contains {
        $0.detail == ContractEvent.RewardReason.fees.rawValue
      })
  }

  @Test func `invalid scenarios are refused with the rule and the values`() {
    let wrong: [((inout RollupScenario) -> Void, String)] = [
      ({ $0.shares.honest = 0.5 }, "0.5 + 0.1 + 0.05 is 0.65, and shares must add up to 1"),
      ({ $0.committee = 101 }, "a committee of 101 can't be drawn from 100 validators"),
      ({ $0.mesh.low = 9 }, "D_low 9, D 8 and D_high 12 are out of order"),
      ({ $0.offlineProvers = 2 }, "2 provers can't be offline of 1"),
      (
        {
          $0.equivocating = 60; $0.invalidBlocks = 41
        },
        "101 faulty sequencers are more than the 100 there are"
      ),
      (
        {
          $0.equivocating = 1; $0.p2p = false
        },
        "equivocation needs gossip"
      ),
      (
        { $0.partitions = [.init(from: 5, until: 5, share: 0.5)] },
        "a partition from 5us to 5us is empty"
      ),
      ({ $0.slot = 0 }, "there is no time without slots"),
    ]
    for (change, problem) in wrong {
      var scenario = RollupScenario()
      change(&scenario)
      let error = #expect(throws: WitanError.self) { try RollupRun(scenario) }
      #expect(error?.problem == problem)
    }
  }
}
