import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanSimulation

/// Turns the observations of a run into events for a file and a trace.
struct RunRecorder {
  /// For the trace. The cluster records the events of a file itself, which is faster.
  private var recorder: ClusterRecorder?
  private let scenario: Scenario
  private var trace: Trace?
  private let file: EventWriter?

  /// Starts to record a run in which nothing has happened yet.
  init(
    of run: inout Run, _ scenario: Scenario, traces: Bool = false, in file: EventWriter? = nil
  ) {
    self.file = file
    self.scenario = scenario
    if file != nil { run.cluster.record() }
    guard traces else { return }
    run.cluster.watch.formUnion(ClusterRecorder.watch)
    recorder = ClusterRecorder(of: run.cluster)
    let roles = scenario.adversaries.map(\.description).joined(separator: "; ")
    trace = Trace(clients: scenario.clients, adversaries: roles.isEmpty ? nil : roles)
    distribute()
  }

  /// Records observations, and prints their trace if there is an output.
  mutating func record(_ observations: [Observation], _ output: Output?) {
    for batch in observations.lazy.compactMap(\.batch) { file?.write(batch[...]) }
    guard recorder != nil else { return }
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

  /// Ends the file with a report's verdict, if the run has one.
  mutating func finish(_ run: Run, _ report: RunReport? = nil) throws {
    var last = report?.judgement.continuation ?? run
    let found = report?.findings ?? run.violations
    let isJudged = !found.isEmpty || report?.isInterrupted == false
    file?.write(last.endRecord(of: scenario, violations: isJudged ? found : nil)[...])
    try file?.finish()
  }

  private mutating func distribute(_ remarks: [Int: Trace.Remark] = [:], _ output: Output? = nil) {
    let events = recorder?.events ?? []
    trace?.record(events[...], remarks: remarks, output)
    recorder?.removeAll()
  }
}
