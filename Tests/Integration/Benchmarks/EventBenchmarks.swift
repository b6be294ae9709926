import Foundation
import Harness
import Witan
import WitanEventFiles
import WitanEvents
import WitanNode
import WitanRollupEvents
import WitanRollupSimulation

/// Benchmarks of recorded events.
enum EventBenchmarks {
  static let all: [Benchmark] = [
    Benchmark("events.file", "rollup.n1000 with its events written to a database") {
      try withDatabase { path in try Stopwatch.wall.seconds { _ = try record(epochs: 10, to: path) }
      }
    },
    Benchmark(
      "events.view", "the view of a validator at an instant, out of 10 million events",
      atMost: 0.05,
      view),
    Benchmark(
      "events.inactivity", "finding inactive validators, 1,000 validators and 50 epochs of 4 slots",
      atMost: 0.2, inactivity),
  ]

  private static func withDatabase(_ body: (String) throws -> Double) rethrows -> Double {
    let file = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID()).sqlite")
    defer { try? FileManager.default.removeItem(at: file) }
    return try body(file.path)
  }

  /// Records at most about 10 million events of 1,000 validators. Returns the time of the last one.
  private static func record(epochs: UInt64, to path: String) throws -> Micros {
    var scenario = RollupBenchmarks.scenario(1_000)
    scenario.epochs = .init(epochs)
    var run = try RollupRun(scenario)
    let writer = try EventWriter(path: path)
    var end: Micros = 1
    while writer.count < 10_000_000, !run.isOver {
      try run.step { events in
        writer.write(events)
        end = events.last?.time ?? end
      }
    }
    try writer.finish()
    return end
  }

  private static let view: @Sendable () throws -> Double = {
    try withDatabase { path in
      let end = try record(epochs: 1_000, to: path)
      return try (UInt64(1)...21).map { round in
        let (node, time) = (NodeID(Int(round * 47)), end * round / 22)
        return try Stopwatch.thread.seconds { _ = try ValidatorView(of: node, at: time, in: path) }
      }.median
    }
  }

  private static let inactivity: @Sendable () throws -> Double = {
    var scenario = RollupBenchmarks.scenario(1_000)
    scenario.epochs = 50
    var (log, run) = (EventLog(), try RollupRun(scenario))
    try run.complete { log.append(contentsOf: $0) }
    return try (0..<5).map { _ in
      try Stopwatch.thread.seconds {
        var watch = InactivityWatch(trusting: log.listeners.first ?? NodeID(0))
        watch.add(contentsOf: log)
        try require(!watch.report().validators.isEmpty, "no validator was inactive")
      }
    }.median
  }
}
