import Witan
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

/// `witan replay`
package enum ReplayCommand {
  struct Options: Sendable {
    var file: String?
    var instant: Micros?
    var replica: Int?
    var follows = false
    var hasDetails = false
    var end: Micros?
    var events: String?
  }

  package static func command(in laboratory: Laboratory) -> Command {
    Command(
      "replay", .study, "repeat a run, or show its replicas at any instant",
      discussion: [
        "A scenario has the same result each time. witan simulate --save-scenario writes one."
      ],
      options: Options(),
      parameters: [
        .operand(\.file, .file, isRequired: true, "the scenario file to run"),
        .option(
          "at", \.instant, .duration(),
          "virtual time at which to show the replicas, like 2.5s; default: the end"),
        .option("replica", \.replica, .integer(0...100_000), "replica to show; default: all"),
        .flag("follow", \.follows, "print the events that follow --at"),
        .flag("details", \.hasDetails, "also print message counts, and a ledger's stakes"),
        .option("until", \.end, .duration(), "virtual time at which --follow stops"),
        .option(
          "events", \.events, .file,
          "record all events in this .sqlite, .jsonl or .csv file"
        ),
      ],
      examples: [
        Example("witan replay crash.scenario", "runs a scenario and prints its report"),
        Example("witan replay crash.scenario --at 2.5s --replica 1", "shows replica 1 after 2.5 s"),
        Example(
          "witan replay crash.scenario --at 1s --follow --until 1.2s",
          "prints the events between 1 s and 1.2 s"),
      ]
    ) { options, output in
      guard let file = options.file else { return .usage }
      try options.checkSpan()
      if (try? EventFormat(of: file)) != nil {
        throw WitanError(
          "it contains events", remedy: "give a scenario, or use witan events", in: file)
      }
      let request = try ScenarioRequest(SimulateOptions(file: file), in: laboratory)
      let scenario = request.scenario
      if let replica = options.replica, replica >= scenario.machines {
        throw WitanError(
          "--replica \(replica): there are only \(scenario.machines) replicas",
          remedy: "give a number from 0 to \(scenario.machines - 1)")
      }
      var run = try request.begin()
      guard options.instant != nil || options.end != nil || options.replica != nil else {
        for line in scenario.story { output.line(output.paint(line.harmless, .faint)) }
        if !scenario.story.isEmpty { output.line() }
        return try RunReporter(
          scenario: scenario, traces: options.follows, hasDetails: options.hasDetails,
          events: options.events,
          command: "witan replay \(file.shellWord)", output: output, laboratory: laboratory
        ).complete(&run)
      }
      let code = try show(&run, scenario, options, output)
      if code != .success {
        let property =
          code == .safety ? "safety" : code == .liveness ? "liveness" : "a limit on resources"
        output.warning("\(property) was violated; see witan replay \(file.shellWord)")
      }
      return code
    }
  }

  private static func show(
    _ run: inout Run, _ scenario: Scenario, _ options: Options, _ output: Output
  ) throws -> ExitCode {
    let file = try options.events.map { try EventWriter(path: $0) }
    var recorder = RunRecorder(of: &run, scenario, traces: options.follows, in: file)
    var report: RunReport?
    func show(_ run: Run) {
      output.headline(run.headline(for: report?.findings ?? run.violations, in: scenario))
      ReplicaView(cluster: run.cluster, scenario: scenario).show(options.replica, to: output)
    }
    if let instant = options.instant {
      run.advance(scenario, until: instant) { recorder.record($0, nil) }
      show(run)
      guard options.follows else {
        try recorder.finish(run)
        return .success
      }
      output.line()
    }

    if let end = options.end {
      run.advance(scenario, until: end) { recorder.record($0, output) }
    } else {
      let outcome = run.complete(scenario, onObservations: { recorder.record($0, output) })
      report = RunReport(scenario: scenario, run: run, judgement: .init(of: run, scenario, outcome))
    }
    let code = report?.exitCode ?? .success
    let recording = Result { try recorder.finish(run, report) }
    if options.follows { output.line() }
    show(run)
    try output.save(despite: code) { try recording.get() }
    return code
  }
}

extension ReplayCommand.Options {
  fileprivate func checkSpan() throws(WitanError) {
    if let end, !follows {
      throw WitanError("--until \(end) needs --follow", remedy: "add --follow")
    }
    if let end, let instant, end <= instant {
      throw WitanError(
        "--until \(end) isn't after --at \(instant)", remedy: "give a later instant")
    }
  }
}
