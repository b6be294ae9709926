import Foundation
import WitanFuzzTargets

/// Prints the figures of a search: after the first input, and then at growing intervals.
struct Progress {
  private let descriptor: Int32
  private let start = ContinuousClock.now
  private var due = 0.0
  private var executions = 0
  private var states: Set<UInt64> = []

  /// More states aren't counted.
  private static let stateLimit = 1 << 20

  init(descriptor: Int32) { self.descriptor = descriptor }

  mutating func record(_ trace: StateTrace) {
    executions += 1
    for visit in trace.visits where states.count < Self.stateLimit { states.insert(visit.state) }
    let seconds = (.now - start) / .seconds(1)
    guard seconds >= due else { return }
    due = seconds + min(30, max(2, seconds / 10))
    let rate = (10 * Double(executions) / seconds).rounded() / 10
    let reached = states.isEmpty ? "" : ", \(states.count) states"
    let line = "\(Int(seconds)) s: \(executions) executions, \(rate) per second\(reached)\n"
    _ = write(descriptor, line, line.utf8.count)
  }
}
