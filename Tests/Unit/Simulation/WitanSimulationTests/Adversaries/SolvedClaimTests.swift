import Testing
import Witan
import WitanLedger
import WitanProofs
import WitanTestSupport

@testable import WitanLedgerSimulation
@testable import WitanSimulation

/// Replicas check claims before they vote.
struct SolvedClaimTests {
  private func scenario(
    _ solver: SolverKind, attackers: [(String, NodeSet)] = [], replicas: Int = 4, seed: UInt64 = 1
  ) -> Scenario {
    var scenario = Scenario()
    (scenario.application, scenario.solver) = (.ledger, solver)
    (scenario.replicas, scenario.blocks, scenario.operations) = (replicas, 4, 1)
    scenario.viewTimeout = .milliseconds(300)
    scenario.adversaries = attackers.map { AdversaryRole($0.0, machines: $0.1) }
    scenario.seed = seed
    return scenario
  }

  @Test func `simulated solvers leave the given share of claims undecided`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 1)
    configuration.solverKind = .simulated
    configuration.undecided = 0.25
    let solver = configuration.solver(of: 0)
    let x = Term.int("x")
    let rulings = try (1...200).map { step in
      solver(try Claim("greater by \(step)") { Prove(x + 1 > x) })
    }
    #expect((25...75).contains(rulings.count { $0.outcome == .undecided(.overBudget) }))
  }

  private func proved(_ run: Run) throws -> Int {
    let ledger = try #require(run.bestLedger)
    var count = 0
    var cursor = ledger.state.entries()
    while let entry = try cursor.next() {
      if case .claim = try Record(key: entry.key, value: entry.value) { count += 1 }
    }
    return count
  }

  @Test(arguments: [SolverKind.real, .simulated])
  func `claims are proved, settled and rewarded`(_ solver: SolverKind) throws {
    var scenario = scenario(solver)
    scenario.blocks = 8
    var run = try Run(scenario)
    #expect(run.complete(scenario).isComplete)
    #expect(run.violations.map(\.description) == [])
    #expect(try proved(run) > 0)
    #expect(try #require(run.bestLedger).supply().rewarded > 0)
  }

  @Test func `Z3 and the simulated solver lead to the same blocks`() throws {
    let digests = try [SolverKind.real, .simulated].map { solver in
      let scenario = scenario(solver)
      var run = try Run(scenario)
      var requests: [Int] = []
      _ = run.complete(scenario, onDecision: { requests.append($0.requests) })
      return requests
    }
    #expect(digests[0] == digests[1])
  }

  @Test func `a leader that proposes false claims is rejected and slashed`() throws {
    var reasons: Set<String> = []
    var blamed = 0
    let unendorsed = "it contains a claim without endorsements"
    // Z3 checks the first few; the simulated solver gives the same rulings.
    for seed in UInt64(1)...40 where seed <= 12 || !reasons.contains(unendorsed) {
      var scenario = scenario(
        seed <= 2 ? .real : .simulated, attackers: [("invalid-blocks", [0])], seed: seed)
      // The reports need blocks too.
      if seed > 2 { scenario.blocks = 12 }
      var run = try Run(scenario)
      let outcome = run.complete(
        scenario,
        onObservations: { observations in
          for case .validated(_, .invalid(let reason)) in observations.map(\.event) {
            reasons.insert(reason.description)
          }
        })
      #expect(outcome.isComplete)
      #expect(run.violations.map(\.description) == [])
      for proof in run.falseVotes { #expect(proof.culprit == 0) }
      guard !run.falseVotes.isEmpty else { continue }
      blamed += 1
      let validator = try #require(try run.bestLedger?.validator(0))
      #expect(validator.slashed > 0, "seed \(seed)")
    }
    #expect(blamed > 2)
    #expect(reasons.contains(unendorsed))
  }

  @Test func `a vote for an invalid block is evidence for slashing`() throws {
    let scenario = scenario(
      .simulated, attackers: [("invalid-blocks", [0]), ("wrong-verdicts", [1])], replicas: 7,
      seed: 5)
    var slashed: Set<ReplicaID> = []
    for seed in UInt64(1)...8 where slashed.isEmpty || isSweeping {
      var drawn = scenario
      drawn.seed = seed
      var run = try Run(drawn)
      _ = run.complete(drawn)
      #expect(run.violations.map(\.description) == [])
      for proof in run.falseVotes { #expect([0, 1].contains(proof.culprit)) }
      guard run.falseVotes.contains(where: { $0.culprit == 1 }) else { continue }
      if try #require(try run.bestLedger?.validator(1)).slashed > 0 { slashed.insert(1) }
    }
    #expect(slashed == [1])
  }

  @Test(arguments: [SolverKind.real, .simulated])
  func `a member that always says proved is named and slashed`(_ solver: SolverKind) throws {
    var scenario = scenario(solver, attackers: [("always-endorses", [3])])
    scenario.blocks = 30
    var run = try Run(scenario)
    #expect(run.complete(scenario).isComplete)
    #expect(run.violations.map(\.description) == [])
    let evidence = try #require(run.oracle.accountability.falseEndorsements.first)
    #expect(evidence.encoded == FalseVote(evidence).encoded)
    let validators = try #require(run.bestLedger).validators()
    #expect(validators.filter { $0.slashed > 0 }.map(\.id) == [3])
  }

  @Test func `a fault that all solvers share costs no stake`() throws {
    var scenario = scenario(.simulated)
    (scenario.wrongSolvers, scenario.blocks) = (.all, 30)
    var run = try Run(scenario)
    #expect(run.complete(scenario).isComplete)
    #expect(run.violations.map(\.description) == [])
    #expect(!run.duties.denounced.isEmpty)
    #expect(try #require(run.bestLedger).validators().allSatisfy { $0.slashed == 0 })
  }

  @Test func `a member whose solver alone is wrong pays for its vote`() throws {
    let isEverSlashed = try (UInt64(1)...30).contains { seed in
      var scenario = scenario(.simulated, attackers: [("invalid-blocks", [0])], seed: seed)
      (scenario.wrongSolvers, scenario.blocks) = (.one, 8)
      var run = try Run(scenario)
      #expect(run.complete(scenario).isComplete)
      #expect(run.violations.map(\.description) == [])
      return try #require(try run.bestLedger?.validator(1)).slashed > 0
    }
    #expect(isEverSlashed)
  }

  @Test func `the cost of a claim doesn't depend on cached rulings`() throws {
    // The runs have separate caches.
    let scenario = scenario(.real, seed: 9)
    let roots = try (0..<2).map { _ in
      var run = try Run(scenario)
      _ = run.complete(scenario)
      return run.cluster.machines.stateRoots
    }
    #expect(roots[0] == roots[1])
    #expect(Set(roots[0]).count == 1)
  }

  @Test func `claims can't be checked without a ledger`() {
    var scenario = Scenario()
    scenario.solver = .real
    #expect(scenario.flaw?.problem == "the store application has no claims")
  }
}
