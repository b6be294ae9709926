import Testing
import Witan
import WitanTestSupport

@testable import WitanSimulation

/// Liveness under load. Adversaries that count as correct stand for faults in the replica.
struct ProgressTests {
  /// Follows a tactic, on a machine that the checkers take for correct.
  private struct Defect: Adversary {
    var inner: TacticalAdversary
    var isFaulty: Bool { false }

    mutating func send(
      _ message: Message, to audience: Audience, _ context: inout AdversaryContext
    ) {
      inner.send(message, to: audience, &context)
    }

    mutating func receives(_ message: Message, _ context: inout AdversaryContext) -> Bool {
      inner.receives(message, &context)
    }

    mutating func answer(
      _ question: Question, honestly response: Response?, _ context: inout AdversaryContext
    ) -> Response? {
      inner.answer(question, honestly: response, &context)
    }
  }

  private func scenario(_ text: String, defect: Tactic = .omit([])) throws -> Scenario {
    let behaviour = Adversaries.Behaviour("defect", Defect(inner: TacticalAdversary(defect)))
    return try Scenario(
      parsing: "view-timeout 100ms\nlimit 2s\noperations 1\n" + text,
      in: Catalogue(adversaries: [behaviour]))
  }

  private func stall(_ text: String, defect: Tactic) throws -> String {
    let verdict = try #require(try Trial(of: scenario(text, defect: defect)).verdict)
    #expect(verdict.kind == .liveness)
    return verdict.detail
  }

  @Test func `a request that every leader censors violates liveness`() throws {
    let detail = try stall("clients 2\nadversary defect on 0-3", defect: .censor)
    #expect(detail.starts(with: /c[01] isn't served/), "\(detail)")
  }

  @Test func `a checkpoint must become stable, although nothing waits for it`() throws {
    let text = "checkpoint 4\nblocks 5\nadversary defect on 0-3"
    let detail = try stall(text, defect: .omit([.checkpoint]))
    #expect(detail.contains("has no certificate"), "\(detail)")
  }

  @Test(.sweep) func `a member that stays behind violates liveness`() throws {
    let detail = try stall("adversary defect on 3", defect: .ignore(.all))
    #expect(detail.hasPrefix("r3 doesn't reach block"), "\(detail)")
  }

  @Test func `a member that lost its journal must vote again`() throws {
    let text = "checkpoint 2\nwindow 4\n300ms flip 3\n301ms..400ms crash 3"
    let detail = try stall(text + "\nadversary defect on 3", defect: .ignore([.status]))
    #expect(detail.hasPrefix("r3 doesn't vote again"), "\(detail)")
  }

  @Test func `replicas that hold back each commit violate liveness`() throws {
    let text = "adversary delay commit by 75% on 0-3"
    let tactic = try #require(try scenario(text).adversaries.first?.tactic)
    let detail = try stall("adversary defect on 0-3", defect: tactic)
    #expect(detail.hasPrefix("a write takes"), "\(detail)")
  }

  @Test func `timeouts return to normal within seconds of a slow period`() throws {
    let text = "blocks 5\n0us..30s link 0-3 -> 0-3 latency fixed:2s"
    #expect(try Trial(of: Scenario(parsing: text)).violations == [])
  }

  @Test func `a single run is judged under load, too`() throws {
    let text = "checkpoint 4\nblocks 5\nadversary defect on 0-3"
    let scenario = try scenario(text, defect: .omit([.checkpoint]))
    var run = try Run(scenario)
    let outcome = run.complete(scenario)
    #expect(outcome.isComplete && !Run.Judgement(of: run, scenario, outcome).isLive)
  }

  @Test func `service continues after all clocks were a year ahead`() throws {
    let scenario = try Scenario(parsing: "100ms..500ms step 0-3 +31536000s")
    #expect(scenario.description.hasSuffix("100ms..500ms step 0-3 +31536000s\n"))
    var run = try Run(scenario)
    run.pass(until: .milliseconds(200))
    #expect(run.cluster.machines[0].clock.offset > 0)
    #expect(run.complete(scenario).isComplete && run.cluster.machines[0].clock.offset == 0)
  }

  @Test func `machines without a journal start from a trusted checkpoint`() throws {
    let text = """
      start checkpoint
      reserve 1
      checkpoint 2
      window 4
      epoch 4
      0us..900ms crash 4
      0us reconfigure 0 1 2 3 4
      700ms..800ms wipe 3
      """
    let scenario = try scenario(text)
    var run = try Run(scenario)
    _ = run.complete(scenario)
    #expect(run.violations == [])
    #expect(run.cluster.machines.map { $0.trusted != nil } == [false, false, false, true, true])
  }

  @Test func `requests that are refused only together are all executed`() throws {
    let trial = try Trial(of: scenario("clients 5\nexclusive 1\ncheckpoint 1\nwindow 2"))
    #expect(trial.verdict == nil && trial.reached.contains(.blockRefused))
  }
}
