import Testing
import Witan
import WitanLedgerSimulation

@testable import WitanSimulation

/// Each rule rejects a step without its preconditions.
struct RuleBookTests {
  /// A run with a crash of the first leader, and two checkpoints.
  private struct History {
    /// Shared by all tests.
    static let told = Result { try History() }

    let context: CheckerContext
    let observations: [Observation]

    init() throws {
      var scenario = try Scenario(
        parsing: """
          replicas 4
          checkpoint 4
          window 8
          view-timeout 200ms
          300ms..3s crash 0
          """)
      scenario.seed = 7
      var configuration = scenario.configuration
      configuration.watch = RuleBook.watch
      var cluster = try Cluster(configuration)
      cluster.plan(scenario.faults)
      cluster.startClient(0, Load(.closedLoop(pause: .fixed(20_000)), limit: 12))
      var observations: [Observation] = []
      while cluster.now < .seconds(6), cluster.step() { observations += cluster.takeObservations() }
      context = CheckerContext(of: cluster)
      self.observations = observations
    }

    /// The rules applied to a part of the observations.
    func book(
      _ happened: (Observation) -> Bool = { _ in true }
    ) -> RuleBook {
      var book = RuleBook(context)
      for observation in observations where happened(observation) { book.observe(observation) }
      return book
    }
  }

  private static func isDelivered(_ observation: Observation, _ kinds: Set<StatementKind>) -> Bool {
    guard case .delivered(let message, _) = observation.event, let kind = message.kind else {
      return false
    }
    return kinds.contains(kind)
  }

  @Test func `what replicas do is allowed, and every kind of step was looked at`() throws {
    let book = try History.told.get().book()
    #expect(book.breaches.map(\.description) == [])
    let steps = book.steps
    for step in [
      "prePrepare", "prepare", "commit", "checkpoint", "viewChange", "newView", "execution",
    ] {
      #expect(steps[step, default: 0] > 3 || step == "newView", "\(step): \(steps)")
    }
    #expect(steps["newView", default: 0] > 0)
  }

  @Test(
    arguments: [
      ([.prepare], "a quorum's prepares come before a commit"),
      ([.prePrepare, .decision], "only what the leader proposed is voted for"),
      ([.commit, .decision, .viewChange], "a quorum's commits come before"),
      ([.newView], "nothing is voted on before the view is open"),
      ([.viewChange], "the view-changes were heard"),
      (
        [.checkpoint, .viewChange, .manifest], "nothing is voted on above the high watermark, 0 + 8"
      ),
    ] as [(Set<StatementKind>, String)])
  func `a step whose grounds weren't heard is refused`(
    kinds: Set<StatementKind>, rule: String
  ) throws {
    let found = try History.told.get().book { !Self.isDelivered($0, kinds) }
    #expect(found.rules.contains(rule), "\(found.rules)")
  }

  @Test func `a vote for what the application wasn't asked about is refused`() throws {
    let found = try History.told.get().book {
      if case .validated = $0.event { $0.node != 2 } else { true }
    }
    #expect(found.rules == ["only what was found valid is voted for"])
  }

  @Test func `an execution out of order is refused`() throws {
    let found = try History.told.get().book {
      if case .executed(let execution) = $0.event { execution.sequence != 3 } else { true }
    }
    #expect(found.rules == ["after 2 comes the next"])
  }

  @Test func `a state older than what was executed is refused`() throws {
    let history = try History.told.get()
    var book = history.book()
    #expect(book.breaches.isEmpty)
    let first = history.observations.lazy.compactMap { observation -> CheckpointSummary? in
      guard case .report(.stable(let certificate)) = observation.event else { return nil }
      return certificate.summary
    }.first
    let event = Observation.Event.installed(try #require(first))
    book.observe(Observation(time: .seconds(9), node: 1, event: event))
    #expect(book.rules == ["what was executed isn't taken back"])
  }

  @Test func `a checkpoint of what wasn't executed is refused`() throws {
    let found = try History.told.get().book {
      if case .executed = $0.event { false } else { true }
    }
    #expect(found.rules.contains("a checkpoint is of executed state"))
  }

  @Test func `a signature that doesn't verify reaches no replica`() throws {
    let history = try History.told.get()
    let strangers = try Cluster(.init(replicas: 4, seed: 99))
    // The same votes, verified with the keys of another network.
    var book = RuleBook(CheckerContext(of: strangers))
    for observation in history.observations { book.observe(observation) }
    #expect(book.breaches.contains { $0.rule == "a quorum's prepares come before a commit" })
  }
}
