import WitanEventFiles
import WitanText
import Glibc
import Witan
import WitanEvents

/// `witan events FILE monitor --follow`: decisions, alerts and faults as they are recorded.
struct MonitorFeed {
  private let output: Output
  private var monitor = Monitor()
  /// The number of elements printed from each history.
  private var told = (rounds: UInt64(0), alerts: UInt64(0), incidents: UInt64(0))

  init(_ output: Output) { self.output = output }

  /// Prints the events of a file until the recording ends.
  mutating func follow(_ file: String) throws {
    let reader = try EventReader(path: file, matching: [EventFilter(Monitor.sources)])
    while true {
      let events = try reader.next()
      for event in events {
        // All events of a decision have the same time.
        if event.time > monitor.now { show() }
        monitor.note(event)
      }
      guard events.isEmpty else { continue }
      guard !reader.isOver else { break }
      output.flush()
      usleep(100_000)
    }
    show()
    guard !monitor.machines.isEmpty else { throw Diagnostic.noReplicas(in: file) }
  }

  private mutating func show() {
    for alert in monitor.alerts.suffix(Int(monitor.alerts.total - told.alerts)) {
      output.line(alert.line(output))
      output.record(["alert": alert.json])
    }
    for incident in monitor.incidents.suffix(Int(monitor.incidents.total - told.incidents)) {
      output.line(incident.line(output))
      output.record(["incident": incident.json])
    }
    let waiting = monitor.mempools.values.map(\.requests).max() ?? 0
    for round in monitor.rounds.suffix(Int(monitor.rounds.total - told.rounds)) {
      output.line("\(output.paint("#\(round.sequence)", .strong)) \(round.words); \(waiting) wait")
      output.record(["round": round.json, "waiting": .unsigned(waiting)])
    }
    told = (monitor.rounds.total, monitor.alerts.total, monitor.incidents.total)
  }
}

extension Monitor.Round {
  fileprivate var words: String {
    let proofs =
      claims > 0 ? ", \(claims.counted("claim")) of difficulty \(Human.count(difficulty))" : ""
    return
      "after \(Human.time(decidedAt)): took \(duration.map(Human.time) ?? "?") in view \(view) under "
      + "\(proposer), signed by \(participants), \(requests.counted("request"))\(proofs)"
  }
}
