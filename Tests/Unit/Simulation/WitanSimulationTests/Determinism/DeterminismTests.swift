import Testing
import Witan
import WitanCrypto
import WitanTestSupport
import WitanTesting

@testable import WitanSimulation

/// Sends correct messages in the order of a hash table.
private struct Hasty: Adversary {
  mutating func send(_ message: Message, to audience: Audience, _ context: inout AdversaryContext) {
    guard audience == .all else { return context.pass(message, to: audience) }
    for other in Set(context.others) { context.pass(message, to: .one(other)) }
  }
}

/// Runs with one seed are equal. `.ci/nightly release` also compares two builds.
struct DeterminismTests {
  @Test(.sweep) func `two runs with one seed are equal`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 3)
    configuration.conditions.quality = LinkQuality(
      latency: .uniform(low: 1_000, high: 30_000), loss: 0.05, duplicate: 0.05)
    configuration.clients = 3
    configuration.validationTime = .exponential(mean: 5_000)
    let same = try Determinism(of: configuration, blocks: 10, until: .seconds(2))
    #expect(same.divergence == nil)
    #expect(same.events > 500)
  }

  @Test func `dependence on a hash table's order is detected`() throws {
    var configuration = Cluster.Configuration(replicas: 7, seed: 3)
    configuration.conditions.quality.latency = .uniform(low: 1_000, high: 30_000)
    let found = try Determinism(of: configuration, blocks: 10, until: .seconds(20)) {
      $0.cluster.corrupt(0, with: Hasty())
    }
    let divergence = try #require(found.divergence)
    #expect(divergence.first != divergence.second)
    #expect(divergence.index > 0)
  }

  @Test func `a difference without an event is detected`() throws {
    var configuration = Cluster.Configuration(replicas: 4, seed: 3)
    configuration.conditions.quality.latency = .fixed(20_000)
    var span: Micros = .milliseconds(5)
    let found = try Determinism(of: configuration, blocks: 10, until: .seconds(20)) {
      // Wakes a client without a reason, before any message arrives.
      $0.cluster.fabric.queue.schedule(.clientTimer, node: 0, at: span)
      span = .milliseconds(7)
    }
    #expect(found.divergence != nil)
  }

  @Test(arguments: ["lying-state", "message-storm"].sweep(every: 2))
  func `runs with faults and adversaries are deterministic`(name: String) throws {
    let scenario = try Story("\(name).scenario").scenario
    let same = try Determinism(
      of: scenario.configuration, blocks: scenario.blocks, until: .seconds(1)
    ) { $0.cluster.plan(scenario.faults) }
    #expect(same.divergence == nil)
    #expect(same.events > 500)
  }
}
