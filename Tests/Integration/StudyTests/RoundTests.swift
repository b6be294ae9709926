import Testing
import Witan
import WitanDraw
import WitanEvents
import WitanRollup

@testable import WitanRollupSimulation
@testable import WitanSimulation

/// B5 to B12: rounds with a lottery, bonds and races.
struct RoundTests {
  /// Twelve validators that only propose and attest.
  private func lottery(_ change: (inout RollupScenario) -> Void) throws -> FinishedRun {
    try FinishedRun {
      $0.selection = .fernet
      $0.proving = false
      $0.tps = 0
      $0.downtime = .init(0, 0, 0)
      $0.proposing = .init(1, 1, 1)
      change(&$0)
    }
  }

  private func slashed(_ done: FinishedRun, _ offence: ContractEvent.Offence) -> [Event] {
    done.events(.slashed).filter { $0.detail == offence.rawValue }
  }

  @Test func `B5 every slot has a leader for any number of L1 blocks per slot`() throws {
    let done = try lottery { $0.slot = .seconds(36) }
    #expect(done.events(.leaderSelected).map(\.slot) == Array(1..<16))
    #expect(done.run.metrics.refusals[.badScore] == nil)
  }

  @Test func `B12 the second uncle has time to take over`() throws {
    let done = try lottery {
      $0.uncles = 3
      $0.proposing.honest = 0.3
      $0.epochs = 16
    }
    let second = Set(done.events(.blockRevealed).filter { $0.count == 2 }.map(\.slot))
    #expect(!second.isDisjoint(with: done.events(.pendingBlock).map(\.slot)))
  }

  @Test func `B11 only leaders that revealed nothing are slashed`() throws {
    let done = try lottery { $0.proposing.honest = 0.6 }
    let silent = done.events(.leaderSelected).filter { leader in
      done.events(.roundFailed).contains {
        $0.slot == leader.slot && $0.subject == leader.subject && $0.detail == 2
      }
    }
    #expect(!silent.isEmpty)
    let slashed = slashed(done, .silence)
    #expect(slashed.map(\.subject) == silent.map(\.subject))
    // A leader is slashed three slots after its own.
    #expect(slashed.map(\.time) == silent.map { .seconds(12 * (UInt64($0.slot) + 4)) })
    #expect(done.run.result.slashed == slashed.reduce(0) { $0 + $1.value })
    let treasury = done.run.l1.contracts.treasury
    #expect(treasury.burnt.units == done.run.result.slashed)
  }

  @Test func `B11 no leader is slashed if L1 has no block during the round`() throws {
    let done = try lottery { $0.l1Interval = .seconds(48) }
    #expect(done.events(.leaderSelected).map(\.slot) == [4, 8, 12])
    #expect(done.events(.slashed).isEmpty)
  }

  @Test func `B11 a reorganisation reverts penalties and payments`() throws {
    let done = try lottery {
      $0.proposing.honest = 0.6
      $0.l1Reorganisation = 0.4
      $0.epochs = 8
    }
    // After a reorganisation the last block of each height counts.
    var blocks: [(height: UInt64, slashed: [UInt64], fees: UInt64)] = []
    for event in done.log {
      switch event.kind {
      case .l1Block:
        blocks.removeAll { $0.height >= event.value }
        blocks.append((event.value, [], 0))
      case .slashed: blocks[blocks.count - 1].slashed.append(event.value)
      case .l1FeePaid: blocks[blocks.count - 1].fees += event.value
      default: break
      }
    }
    let slashed = blocks.flatMap(\.slashed)
    #expect(!slashed.isEmpty && slashed.count < done.events(.slashed).count)
    let result = done.run.result
    #expect(result.slashed == slashed.reduce(0, +))
    #expect(done.run.metrics.slashings == [.silence: slashed.count])
    #expect(result.l1Fees == blocks.reduce(0) { $0 + $1.fees })
  }

  @Test func `B11 a leader that reveals a block without enough attestations isn't slashed`() throws
  {
    let done = try lottery { $0.attesting = .init(0, 0, 0) }
    #expect(done.events(.slashed).isEmpty && done.events(.pendingBlock).isEmpty)
    // B12: each slot is skipped.
    let skipped = done.events(.roundFailed).filter { $0.detail == 4 }.map(\.slot)
    #expect(skipped.starts(with: 0..<16))
  }

  @Test func `B11 a leader isn't slashed if its block failed with the one before it`() throws {
    // L1 refuses a block with withheld effects, and the blocks that build on it.
    let done = try lottery {
      $0.withheldEffects = 3
      $0.l1Inclusion = .seconds(11)
    }
    #expect(done.run.metrics.refusals[.notNextNumber, default: 0] > 0)
    let secretive = done.run.population.isSecretive
    let slashed = slashed(done, .silence).map { Int($0.subject.rawValue) }
    #expect(!slashed.isEmpty && slashed.allSatisfy { secretive[$0] })
  }

  @Test func `B7 withheld effects are slashed like a missing block`() throws {
    let done = try lottery { $0.withheldEffects = 12 }
    let leaders = done.events(.leaderSelected).map(\.subject)
    #expect(slashed(done, .silence).map(\.subject) == leaders)
    #expect(done.run.result.tips.pending == 0)
  }

  @Test func `B6 and B8 provers that finish in time get their bonds back`() throws {
    let done = try FinishedRun { $0.bonds = true }
    #expect(done.events(.bondPosted).count == 4)
    #expect(done.events(.slashed).isEmpty && done.events(.raceOpened).isEmpty)
    #expect(done.run.result.tips.finalised == done.run.result.tips.pending)
    #expect(done.events(.bondReturned).count == 4)
    let earned = done.events(.rewardPaid).filter {
      $0.detail == ContractEvent.RewardReason.proving.rawValue
    }
    #expect(earned.count == Int(done.run.result.tips.proven.rawValue))
  }

  @Test func `B9 a coordinator without a prover is slashed, and another prover wins the race`()
    throws
  {
    let done = try FinishedRun {
      $0.bonds = true
      $0.provers = 2
      $0.offlineProvers = 1
      $0.epochs = 8
    }
    let races = done.events(.raceOpened).map(\.value)
    #expect(!races.isEmpty && races.count < 8)
    #expect(slashed(done, .noProver).count == races.count)
    let bound = done.events(.bondPosted).map { UInt64($0.slot / 4) }
    #expect(Set(races).isDisjoint(with: bound))
    #expect(done.run.result.tips.proven == done.run.result.tips.pending)
  }

  @Test func `B9 without provers coordinators are slashed and blocks continue`()
    throws
  {
    let done = try FinishedRun {
      $0.bonds = true
      $0.offlineProvers = 1
      $0.epochs = 30
      $0.tps = 0
    }
    #expect(slashed(done, .noProver).count == 30)
    #expect(done.run.l1.contracts.validatorCount == 12)
    #expect(done.events(.pendingBlock).count { $0.slot >= 112 } >= 6)
  }

  @Test func `B8 and B11 a prover that is too slow loses its bond`() throws {
    let done = try FinishedRun {
      $0.bonds = true
      $0.proof = .fixed(90_000_000)
      $0.epochs = 2
    }
    let lost = slashed(done, .noProof)
    #expect(lost.count == 2 && lost.allSatisfy { $0.value == 50_000_000 })
    // A late proof is still accepted if no other prover was faster.
    #expect(done.run.result.tips.proven == done.run.result.tips.pending)
  }
}
