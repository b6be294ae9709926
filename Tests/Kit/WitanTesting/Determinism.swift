import Witan
import WitanEvents
import WitanSimulation

/// Checks that a run is deterministic, by comparing the event logs of two runs with the same seed.
package struct Determinism: Sendable {
  /// The first difference between two event logs.
  package struct Divergence: Equatable, Sendable, CustomStringConvertible {
    /// The number of equal events before it.
    package let index: UInt64
    /// The next event of the first run; nil if there is none.
    package let first: Event?
    /// The next event of the second run; nil if there is none.
    package let second: Event?

    package var description: String {
      func text(_ event: Event?) -> String { event.map { "\($0)" } ?? "nothing" }
      return "after \(index) equal events: \(text(first)), then \(text(second))"
    }
  }

  /// The first difference; nil when there is none.
  package private(set) var divergence: Divergence?
  /// The number of events compared.
  package private(set) var events: UInt64 = 0

  /// Runs a configuration twice, until a time or until no events are left. `prepare` is called for
  /// both runs before they start.
  package init(
    of configuration: Cluster.Configuration, blocks: UInt64, load: Run.Load = Run.Load(),
    until limit: Duration, prepare: (inout Run) -> Void = { _ in }
  ) throws {
    var configuration = configuration
    configuration.keepsLog = true
    var first = try Run(configuration, blocks: blocks, load: load)
    var second = try Run(configuration, blocks: blocks, load: load)
    prepare(&first)
    prepare(&second)
    var isRunning = true
    while isRunning, first.cluster.now < Micros(limit), !compare(&first, &second) {
      let steps = (first.step(), second.step())
      isRunning = steps.0 || steps.1
      if first.cluster.now != second.cluster.now { isRunning = false }
    }
    _ = compare(&first, &second)
    // Some differences show only in the time at first.
    if divergence == nil, first.cluster.now != second.cluster.now {
      divergence = Divergence(index: events, first: nil, second: nil)
    }
  }

  /// Compares the new events of two runs; returns whether they differ.
  private mutating func compare(_ first: inout Run, _ second: inout Run) -> Bool {
    guard divergence == nil else { return true }
    let left = first.cluster.statistics.takeEvents()
    let right = second.cluster.statistics.takeEvents()
    let same = zip(left, right).prefix { $0 == $1 }.count
    events += UInt64(same)
    guard same < max(left.count, right.count) else { return false }
    divergence = Divergence(
      index: events, first: left.dropFirst(same).first, second: right.dropFirst(same).first)
    return true
  }
}
