import Witan
import WitanEvents
import WitanLaboratory
import WitanProgram
import WitanReport
import WitanRollupEvents
import WitanRollupSimulation
import WitanText

/// The rollup's simulators and recordings in experiments, reports and the dashboard.
package struct RollupStudy: Study {
  package let simulators: [any Simulator] = [RollupSimulator(), FernetSimulator()]
  package var events: EventCatalogue { .rollup }
  package var report: any EventReport { ValidatorNetworkReport() }

  package init() {}

  package func printView(_ query: EventsQuery) throws { try query.printValidator() }

  package func meaning(of event: Event) -> String? { event.meaning }

  package func style(of event: Event) -> TextStyle? {
    switch event.kind {
    case .pendingBlock, .provenBlock, .finalisedBlock, .l1Finalized, .nodeOnline: .good
    case .nodeOffline, .callRefused, .equivocationSeen, .l1Reorganised: .bad
    case .l1Submission: event.detail == 0 ? .good : .bad
    case .messageDropped, .partitionChanged: .doubtful
    case .epochStart, .slotStart: .strong
    default: nil
    }
  }

  package func progress(of event: Event) -> (slot: UInt64, block: UInt64) {
    (
      event.kind == .slotEnd ? event.sequence?.rawValue ?? 0 : 0,
      event.kind == .pendingBlock ? event.value : 0
    )
  }
}

private struct RollupSimulator: Simulator {
  let command = ["rollup"]
  let title = "Rollup"
  let presets: Presets = [
    "Every offence": [
      "epochs": "20", "equivocating": "8", "withheld-effects": "8", "partition": "480s..660s:0.4",
    ],
    "Public network": [:],
    "Many lazy validators": ["honest": "0.6", "lazy": "0.35", "epochs": "16"],
    "Network split": ["partition": "120s..240s:0.4"],
    "Offline sequencers": ["offline-sequencers": "15", "epochs": "16"],
    "Inactivity rule": ["offline-sequencers": "40", "epochs": "16", "inactivity-rule": "on"],
    "Votes on payloads": ["validators": "24", "epochs": "60", "offline-sequencers": "4"],
    "Payload models disagree": ["validators": "24", "epochs": "60"],
  ]
  let initial = RollupOptions()
  let parameters = RollupOptions.parameters
  let hasSlashingModels = true

  func length(of options: RollupOptions) throws -> UInt64 {
    let scenario = try options.scenario()
    return scenario.epochs * scenario.slotsPerEpoch
  }

  func task(
    _ options: RollupOptions, seed: UInt64, of experiment: Experiment
  ) throws -> () throws -> RunFigures {
    try checkModels(of: experiment)
    var scenario = try options.scenario()
    scenario.seed = seed
    return {
      var run = try RollupRun(scenario)
      var history = SlotHistory()
      let models = experiment.slashing.compactMap { name in
        NamedModel.model(called: name).map { (name, $0) }
      }
      var trial = SlashingTrial(models, trusting: NodeID(0))
      try run.complete { events in
        history.add(contentsOf: events)
        if !models.isEmpty { trial.add(contentsOf: events) }
      }
      var figures = history.figures
      figures.values.insert(contentsOf: trial.outcomes.flatMap(\.figures), at: 0)
      figures.values += run.metrics.figures(of: scenario, run.result)
      return figures
    }
  }

  private func checkModels(of experiment: Experiment) throws(WitanError) {
    for (index, name) in experiment.slashing.enumerated() {
      let path = ["slashing", "\(index)"]
      guard !experiment.slashing[..<index].contains(name) else {
        throw WitanError(path, "is there twice", remedy: "leave one out")
      }
      do throws(WitanError) { try SlashingCommand.check(name) } catch {
        throw WitanError(path, error.problem, remedy: error.remedy)
      }
    }
  }
}

private struct FernetSimulator: Simulator {
  let command = ["rollup", "fernet"]
  let title = "Fernet economy"
  let presets: Presets = [
    "Reliable agents": [:],
    "Gas shock": ["propose": "profit", "post-bond": "profit", "gas-pattern": "shock"],
    "Hidden blocks": ["reveal": "0.5", "uncles": "1"],
    "Few proposals": ["propose": "0.1"],
  ]
  let initial = FernetOptions()
  let parameters = FernetOptions.parameters
  let reportOfResult: (@Sendable (JSON) -> JSON?)? = FernetCommand.page

  func length(of options: FernetOptions) throws -> UInt64 {
    UInt64(try options.scenario().timesteps)
  }

  func task(
    _ options: FernetOptions, seed: UInt64, of experiment: Experiment
  ) throws -> () throws -> RunFigures {
    var scenario = try options.scenario()
    scenario.seed = seed
    return {
      var run = try FernetRun(scenario)
      run.complete()
      return run.figures
    }
  }
}

extension SlashingOutcome {
  fileprivate var figures: [RunFigures.Value] {
    [("honest", wronglySlashed), ("faulty", rightlySlashed)].map { kind, slashed in
      .init(
        Figure("\(kind)Slashed.\(model)", "\(kind) validators slashed by \(model)", "validators"),
        Double(slashed.count))
    }
  }
}
