import Testing

@testable import Witan
@testable import WitanSimulation

struct StalledFollowerTests {
  /// The members may have seated it in an epoch of which its sources know nothing.
  @Test func `a follower turns to the members only while its feed is stalled`() throws {
    var run = try Run(
      Scenario(parsing: "followers 1\nblocks 10000\n3s.. cut 0-3 -> 4"), keepsLog: false)
    run.cluster.watch.insert(.messages)
    var asked: [Micros] = []
    run.pass(
      until: .seconds(30),
      onObservations: { observations in
        for observation in observations
        where observation.node == 4 && observation.time > .seconds(1) {
          if case .sent(.fetchState, _) = observation.event { asked.append(observation.time) }
        }
      })
    #expect(asked.first ?? 0 > .seconds(3))
  }
}
