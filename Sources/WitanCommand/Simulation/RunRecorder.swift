import WitanEventFiles
import WitanEvents
import WitanSimulation

/// Turns the observations of a run into events for a file, a trace and a replica book.
struct RunRecorder {
  /// Nil if only a file wants events: the cluster then records them itself, which is faster.
  private var recorder: ClusterRecorder?
  private let scenario: Scenario
  private var trace: Trace?
  private(set) var book: ReplicaBook?
  private let file: EventWriter?
  /// Events are written in batches.
  private var unwritten: [Event] = []

  /// Starts to record a run in which nothing has happened yet.
  init(
    of run: inout Run, _ scenario: Scenario, traces: Bool = false, keepsBook: Bool = false,
    in file: EventWriter? = nil
  ) {
    (self.file, self.scenario) = (file, scenario)
    guard traces || keepsBook else {
      run.cluster.record()
      return
    }
    run.cluster.watch.formUnion(ClusterRecorder.watch)
    recorder = ClusterRecorder(of: run.cluster)
    if traces {
      let roles = scenario.adversaries.map(\.description).joined(separator: "; ")
      trace = Trace(clients: scenario.clients, adversaries: roles.isEmpty ? nil : roles)
    }
    if keepsBook { book = ReplicaBook() }
    distribute()
  }

  /// Records observations, and prints their trace if there is an output.
  mutating func record(_ observations: [Observation], _ output: Output?) {
    guard recorder != nil else {
      for page in observations.lazy.compactMap(\.page) { write(page) }
      return
    }
    var remarks: [Int: Trace.Remark] = [:]
    for observation in observations {
      let index = recorder?.events.count ?? 0
      recorder?.record(observation)
      if trace != nil, output != nil, recorder?.events.count ?? 0 > index {
        remarks[index] = observation.remark(in: scenario)
      }
    }
    distribute(remarks, output)
  }

  mutating func finish(_ run: inout Run) throws {
    if recorder == nil {
      write(run.cluster.endRecord())
    } else {
      recorder?.finish(at: run.cluster.now)
      distribute()
    }
    file?.write(unwritten[...])
    try file?.finish()
  }

  private mutating func distribute(_ remarks: [Int: Trace.Remark] = [:], _ output: Output? = nil) {
    let events = recorder?.events ?? []
    trace?.record(events[...], remarks: remarks, output)
    if book != nil { for event in events { book?.record(event) } }
    write(events)
    recorder?.removeAll()
  }

  private mutating func write(_ events: [Event]) {
    guard let file else { return }
    unwritten += events
    guard unwritten.count >= 8_192 else { return }
    file.write(unwritten[...])
    unwritten.removeAll(keepingCapacity: true)
  }
}
