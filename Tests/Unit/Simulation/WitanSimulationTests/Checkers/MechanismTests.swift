import Testing

@testable import Witan
@testable import WitanSimulation

/// The rules for claims, feeds and the model fail if they expect something else than what happens.
struct MechanismTests {
  private let context: CheckerContext
  private var observations: [Observation] = []

  init() throws {
    let scenario = try Scenario(parsing: "application mixed\nsolver simulated\nfollowers 1")
    var run = try Run(scenario)
    var all: [Observation] = []
    context = run.oracle.context
    for _ in 0..<40 {
      run.askIdleClients()
      run.pass(until: run.cluster.now + .milliseconds(100), onObservations: { all += $0 })
    }
    observations = all
  }

  private func details(with change: (Observation.Event) -> Observation.Event?) -> String {
    var oracle = Oracle(context)
    for seen in observations {
      guard let event = change(seen.event) else { continue }
      oracle.observe(Observation(time: seen.time, node: seen.node, event: event))
    }
    return "\(oracle.violations)"
  }

  @Test func `a missing proof, a missing subscription and a wrong read are detected`() {
    #expect(details { $0 } == "[]")
    let unproved = details { event in
      guard case .validated(let block, .valid) = event else { return event }
      return .validated(block.with(endorsements: block.endorsements.dropLast()), .valid)
    }
    #expect(unproved.contains("no quorum has proved"))
    let unasked = details { event in
      guard case .sent(.feed(let feed), _) = event, case .subscribe = feed.body.content else {
        return event
      }
      return nil
    }
    #expect(unasked.contains("has no room"))
    let misread = details { event in
      guard case .called(let call, let tag) = event, call.isRead else { return event }
      return .called(.read(Mixed.lastBlock), tag: tag)
    }
    #expect(misread.contains("isn't that of the model"))
  }
}
