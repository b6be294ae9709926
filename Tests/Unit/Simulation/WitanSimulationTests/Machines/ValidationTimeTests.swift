import Testing
import WitanCrypto
import WitanLedgerSimulation

@testable import Witan
@testable import WitanSimulation

/// Applications that need time for validation.
struct ValidationTimeTests {
  @Test func `slow validation delays requests without suspicions`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 2)
    configuration.validationTime = .fixed(300_000)
    configuration.parameters.viewTimeout = .milliseconds(400)
    configuration.watch = [.reports]
    var cluster = try Cluster(configuration)
    cluster.submit(.put(key: [1], value: [1]))
    // All replicas validate the request at once, then the leader and the others the block.
    cluster.run(for: .milliseconds(900))
    #expect(cluster.replicas.map(\.executed) == [0, 0, 0, 0])
    #expect(cluster.machines.map(\.host.waitingRequests) == [1, 1, 1, 1])
    cluster.run(for: .milliseconds(600))
    #expect(cluster.executedByAll == 1)
    let suspicions = cluster.takeObservations().filter {
      if case .report(.suspected) = $0.event { true } else { false }
    }
    #expect(suspicions.isEmpty)
  }

  @Test func `verdicts may arrive out of order`() throws {
    let scenario = try Scenario(
      parsing: "clients 5\nbatch 1\nvalidation-time uniform:0ms..200ms")
    var run = try Run(scenario)
    var heights: [SequenceNumber] = []
    let outcome = run.complete(
      scenario,
      onObservations: { observations in
        for observation in observations where observation.node == 2 {
          if case .validated(let block, _) = observation.event {
            heights.append(block.header.height)
          }
        }
      })
    #expect(outcome.isComplete)
    #expect(run.violations == [])
    #expect(heights != heights.sorted())
  }

  @Test(arguments: ["save-time", "query-time", "solver-time"])
  func `work on other threads takes its time`(setting: String) throws {
    let text = "checkpoint 2\nwindow 4\nsolver simulated\n"
    let spans = try [text, text + "\(setting) 400ms"].map { text in
      let trial = try Trial(of: Scenario(parsing: text, in: Catalogue()))
      #expect(trial.verdict == nil)
      return try #require(trial.run.targetDecidedAt)
    }
    #expect(spans[1] > spans[0] + .milliseconds(400))
  }
}
