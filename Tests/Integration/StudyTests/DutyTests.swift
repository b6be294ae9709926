import Testing
import Witan
import WitanRollup

@testable import WitanEvents
@testable import WitanRollupEvents
@testable import WitanRollupSimulation
@testable import WitanSimulation

/// Duties and slashing models with events of simulated runs.
struct DutyTests {
  private func run(_ change: (inout RollupScenario) -> Void) throws -> (RollupRun, EventLog) {
    var scenario = RollupScenario()
    (scenario.validators, scenario.committee, scenario.epochs) = (40, 16, 8)
    (scenario.tps, scenario.proving) = (0, false)
    change(&scenario)
    var run = try RollupRun(scenario)
    var log = EventLog()
    try run.complete { log.append(contentsOf: $0) }
    return (run, log)
  }

  @Test func `keys and hashes in a log are those of the run`() throws {
    let (run, log) = try run { $0.shares = .init(0.5, 0.5, 0) }
    var watch = InactivityWatch(trusting: try #require(log.listeners.first))
    watch.add(contentsOf: log)
    let report = watch.report()
    let hash = run.l1.contracts.block(run.l1.contracts.head.pending)?.archive
    #expect(report.synchedTo.l2BlockHash == hash.flatMap { Fingerprint($0.bytes) })
    #expect(report.synchedTo.l2Block == run.l1.contracts.head.pending.rawValue)
    #expect(!report.validators.isEmpty)
    for entry in report.validators {
      #expect(entry.address == "0x" + run.keys[Int(entry.validator.rawValue)].hex)
    }
  }

  @Test func `the streak model finds exactly the absent validators`() throws {
    let (run, log) = try run {
      ($0.shares, $0.offlineSequencers, $0.epochs) = (.init(1, 0, 0), 4, 16)
      $0.downtime.honest = 0
    }
    var trial = SlashingTrial(["streak": StreakModel(limit: 6)], trusting: log.listeners[0])
    trial.add(contentsOf: log)
    let outcome = trial.outcomes[0]
    let absent = run.population.isAbsent.indices.filter { run.population.isAbsent[$0] }
    #expect(outcome.slashed.map { Int($0.validator.rawValue) } == absent)
    #expect(outcome.slashed.allSatisfy { $0.fault == "absent" } && outcome.missed == [])
  }

  @Test func `equivocation and withheld data are slashed`() throws {
    #expect(DutyBook.effectsUnavailable == ContractError.effectsUnavailable.rawValue)
    let (run, log) = try run {
      ($0.shares, $0.equivocating, $0.withheldEffects) = (.init(1, 0, 0), 6, 6)
    }
    var trial = SlashingTrial(
      ["two blocks": OffenceModel(.equivocation), "kept": OffenceModel(.withheldData)],
      trusting: log.listeners[0])
    trial.add(contentsOf: log)
    for (outcome, culprits) in zip(
      trial.outcomes, [run.population.isEquivocal, run.population.isSecretive])
    {
      #expect(!outcome.slashed.isEmpty)
      #expect(outcome.slashed.allSatisfy { culprits[Int($0.validator.rawValue)] })
    }
  }
}
