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
    #expect(outcome.isLive)
    #expect(run.violations == [])
    #expect(heights != heights.sorted())
  }

  @Test func `withdrawn validations aren't answered`() throws {
    var machine = try Cluster(.init(replicas: 4, seed: 2)).machines[0]
    let requests = (1...2).map { number in
      Request(
        number: number, expiry: 9, operations: [[1]], signer: machine.signer, chain: .zero)
    }
    let validations = requests.map { machine.beginValidation(at: .offer($0), taking: .fixed(7)) }
    #expect(validations.map { $0.number } == [1, 2] && validations.allSatisfy { $0.span == 7 })
    machine.cancelValidation(at: [requests[0].digest])
    #expect(Array(machine.validations.keys) == [2])
    machine.die()
    #expect(machine.validations.isEmpty)
    // Numbers aren't reused after a restart.
    let next = machine.beginValidation(at: .offer(requests[0]), taking: .fixed(7))
    #expect(next.number == 3)
  }
}
