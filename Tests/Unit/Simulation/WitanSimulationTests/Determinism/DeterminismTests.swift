import Foundation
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

/// Runs with one seed are equal, on any machine and in any build.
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
      $0.cluster.fabric.queue.schedule(.clientAlarm, node: 0, at: span)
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

  /// The digests were recorded by another process, and perhaps another build.
  @Test(.enabled(if: !RecordedDigests.isRecording), arguments: RecordedDigests.names)
  func `a story's digest equals the recorded one`(name: String) throws {
    let line = try RecordedDigests.line(of: name)
    #expect(try RecordedDigests.kept.contains(line), "it is now: \(line)")
  }

  @Test(.enabled(if: RecordedDigests.isRecording)) func `record the digests and fail`() throws {
    let lines = try RecordedDigests.names.map(RecordedDigests.line)
    try Data((lines.joined(separator: "\n") + "\n").utf8).write(to: RecordedDigests.source)
    Issue.record("the digests were recorded: run again without WITAN_RECORD")
  }
}

/// The recorded digests of some stories. They change with the simulation's behaviour.
private enum RecordedDigests {
  static let names = ["quiet", "rough-links", "lost-tail", "lying-state", "re-weighting"]
  static let isRecording = ProcessInfo.processInfo.environment["WITAN_RECORD"] == "1"
  static let source = URL(filePath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent().appending(path: "Stories/digests.txt")

  static var kept: [String] {
    get throws {
      try String(contentsOf: source, encoding: .utf8).split(separator: "\n").map(String.init)
    }
  }

  static func line(of name: String) throws -> String {
    let story = try StoryRun(Story("\(name).scenario").scenario, keepsLog: true)
    return "\(name) \(story.digest.hex)"
  }
}
