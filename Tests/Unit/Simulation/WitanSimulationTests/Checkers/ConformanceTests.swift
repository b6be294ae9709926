import Testing
import WitanCrypto
import WitanLedgerSimulation
import WitanSpecification

@testable import Witan
@testable import WitanSimulation

struct ConformanceTests {
  /// Each of these makes a correct host break the named rule.
  private static let lapses: [String: @Sendable (inout Engine) -> Void] = [
    "": { _ in },
    "prepare.begun": {
      $0.tracer.record(.restart)
      $0.effects.append(.send(.prepare($0.vote(.prepare)), to: nil))
    },
    "accept.once": { $0.effects.append(.send(.prepare($0.vote(.prepare)), to: nil)) },
    "commit.locked": { $0.effects.append(.send(.commit($0.vote(.commit)), to: nil)) },
    "attest.executed": { $0.effects.append(.send(.checkpoint($0.vote(.checkpoint)), to: nil)) },
    "send-commit.durable": { $0.add(.act(.send(.commit($0.vote(.commit)), to: nil))) },
    "leave.after-quorum": { engine in
      var effects = engine.effects
      engine.withReplica { $0.sendViewChange(for: 2, because: .joined, into: &effects) }
      engine.effects = effects
    },
    "leave.shows-all-locks": {
      let change = $0.replica.seal(
        .viewChange, ViewChangeBody(stable: nil, locks: []), view: 1, sequence: 0)
      $0.effects.append(.persist(.leftView(change)))
    },
    "rejoin.past-watermark": { $0.effects.append(.persist(.rejoining(nil))) },
    "decide.quorum": {
      let votes = SignatureSet(seats: SeatSet(capacity: 4), signatures: [])
      $0.effects.append(
        .persist(.decided(.init(epoch: 0, view: 0, sequence: 9, digest: .zero, commits: votes))))
    },
  ]

  @Test(arguments: lapses.keys.sorted())
  func `a violation names the replica and the rule`(rule: String) throws {
    let found = try run(breaking: rule).violations.filter { $0.kind == .conformance }
    #expect(found.map(\.nodeName) == (rule.isEmpty ? [] : ["r2"]))
    for violation in found {
      #expect(violation.detail.contains("breaks the rule \(rule). The rule demands that "))
    }
  }

  @Test func `each rule says what it demands`() {
    let names = Action.ofMembers.flatMap(\.rules).map(\.name)
    #expect(names.filter { BrokenRule.demand(of: $0) == nil } == [])
  }

  @Test(arguments: [nil, Violation.Kind.liveness, .fork])
  func `a deviation leaves the final phase to runs that seek harm`(kind: Violation.Kind?) throws {
    var run = try run(breaking: "commit.locked")
    let before = run.cluster.now
    run.sought = kind
    run.conclude()
    #expect((run.cluster.now > before) == (kind != nil))
    #expect(
      run.violations.counting(whenSeeking: kind).contains { $0.kind == .conformance }
        == (kind == nil))
  }

  private func run(breaking rule: String) throws -> Run {
    var run = try Run(.init(replicas: 4, seed: 2), blocks: 6)
    run.pass(until: .milliseconds(300))
    func flushJournal() {
      var machine = run.cluster.machines[2]
      machine.host.flushJournal()
      machine.queue(.timer, on: &run.cluster.fabric)
      run.cluster.machines[2] = machine
      run.pass(until: run.cluster.now)
    }
    // A step is named by its own rule only if no record before it waits for a write.
    flushJournal()
    Self.lapses[rule]?(&run.cluster.machines[2].host.engine)
    run.cluster.machines[2].host.engine.performEffects()
    flushJournal()
    run.pass(until: .milliseconds(400))
    return run
  }

  @Test(arguments: [
    "19ms..2019ms wipe 0\n792ms..842ms wipe 0",
    "seed 1038\ncheckpoint 1\nstart checkpoint\n192ms..2192ms full-disk 0\n722ms..772ms wipe 0",
  ])
  func `a journal that returns raises no alarm`(text: String) throws {
    #expect(try Trial(of: Scenario(parsing: text)).violations == [])
  }
}

extension Engine {
  fileprivate func vote(_ kind: StatementKind) -> SignedStatement {
    replica.sign(kind, view: 0, sequence: 1, digest: .zero)
  }
}
