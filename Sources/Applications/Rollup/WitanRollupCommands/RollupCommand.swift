import Witan
import WitanClient
import WitanDraw
import WitanEventFiles
import WitanEvents
import WitanProgram
import WitanRollupEvents
import WitanRollupSimulation
import WitanSimulation

/// `witan rollup`: a simulation of a rollup's validators.
package enum RollupCommand {
  package static let command: Command = Command(
    "rollup", .rollUp, "simulate a rollup's validators, or run and use real ones",
    discussion: [
      "Validators take turns to propose blocks and attest to them over a gossip mesh. A block with "
        + "attestations of 2/3 + 1 of the committee becomes pending on L1, provers prove epochs, and L1 "
        + "finalises them. The same seed and options give the same events, byte for byte.",
      "The output has the duration of each step and the network's bottlenecks. L1 and the provers are "
        + "models by default; the contracts on L1 are those of the library.",
    ],
    options: RollupOptions(),
    parameters: RollupOptions.parameters,
    examples: [
      Example("witan rollup", "100 validators for 40 slots"),
      Example(
        "witan rollup --preset local --tps 50:4", "four validators on one machine, under load"),
      Example(
        "witan rollup --offline-sequencers 20 --invalid-blocks 5 --json | jq .metrics",
        "metrics with offline validators and invalid blocks, as JSON"),
      Example(
        "witan rollup --events out.jsonl",
        "record the events of a run"),
    ],
    subcommands: [FernetCommand.command, StressCommand.command] + ValidatorCommands.all
      + RollupClient.commands
  ) { options, output in
    let scenario = try options.scenario()
    if Micros(scenario.latency.sample(.max / 2 + .max / 100)) < scenario.latencyFloor {
      output.note("most links have the --min-latency of \(scenario.latencyFloor), not --latency")
    }
    let file = try options.events.map {
      try EventWriter(path: $0, of: .rollup, command: options.command)
    }
    let report = try run(scenario, events: file, output: output)
    report.print(to: output)
    output.record(report.facts.json)
    return .success
  }

  static func run(
    _ scenario: RollupScenario, events file: EventWriter?, output: Output
  ) throws -> RollupReport {
    let start = Stopwatch.wall.nanoseconds
    var run = try RollupRun(scenario)
    var hash = SHA256()
    let take = { (events: ArraySlice<Event>) in
      events.withUnsafeBytes { hash.update($0) }
      file?.write(events)
    }
    let progress = output.progress("rolling up")
    let total = Int(scenario.epochs * scenario.slotsPerEpoch)
    while !run.isOver, !output.isInterrupted() {
      try run.step(into: take)
      if let failure = file?.failure { throw failure }
      progress.update(Int(run.progress), of: total, detail: "slots")
    }
    try run.settle(into: take)
    progress.finish()
    try file?.finish()
    return RollupReport(
      scenario: scenario, metrics: run.metrics, result: run.result, digest: hash.finish(),
      events: run.eventCount, wallMillis: Double(Stopwatch.wall.nanoseconds - start) / 1e6)
  }
}
