import Witan
import WitanEvents
import WitanReport
import WitanRollupSimulation
import WitanSimulation
import WitanText

/// One run of an experiment: a scenario, configured by the options of its command.
enum ExperimentTask: Sendable {
  /// With the names of the slashing models to apply.
  case rollup(RollupScenario, slashing: [String])
  case simulate(Scenario)
  case fernet(FernetScenario)

  /// Options that write files, or that the experiment sets itself.
  private static let refused = [
    "seed", "events", "trace", "save-scenario",
  ]

  init(
    _ settings: [Experiment.Setting], of experiment: Experiment, seed: UInt64
  ) throws {
    let subject = experiment.subject
    try Self.checkModels(of: experiment)
    switch subject {
    case .rollup:
      var options = RollupOptions()
      try Self.apply(settings, RollupOptions.parameters, of: subject, to: &options)
      var scenario = try options.scenario()
      scenario.seed = seed
      self = .rollup(scenario, slashing: experiment.slashing)
    case .simulate:
      var options = SimulateOptions()
      try Self.apply(settings, SimulateOptions.parameters, of: subject, to: &options)
      var scenario = try ScenarioRequest(options).scenario
      scenario.seed = seed
      self = .simulate(scenario)
    case .fernet:
      var options = FernetOptions()
      try Self.apply(settings, FernetOptions.parameters, of: subject, to: &options)
      var scenario = try options.scenario()
      scenario.seed = seed
      self = .fernet(scenario)
    }
  }

  private static func checkModels(of experiment: Experiment) throws(Diagnostic) {
    guard experiment.slashing.isEmpty || experiment.subject == .rollup else {
      throw Diagnostic(["slashing"], "needs the subject rollup", remedy: "leave it out")
    }
    for (index, name) in experiment.slashing.enumerated() {
      let path = ["slashing", "\(index)"]
      guard !experiment.slashing[..<index].contains(name) else {
        throw Diagnostic(path, "is there twice", remedy: "leave one out")
      }
      do throws(Diagnostic) { try SlashingCommand.check(name) } catch {
        throw Diagnostic(path, error.problem, remedy: error.remedy)
      }
    }
  }

  /// The help of each option.
  static func meanings(of subject: Experiment.Subject) -> [String: String] {
    let options =
      switch subject {
      case .rollup: RollupOptions.parameters.map(\.syntax)
      case .simulate: SimulateOptions.parameters.map(\.syntax)
      case .fernet: FernetOptions.parameters.map(\.syntax)
      }
    return Dictionary(options.map { ($0.name, $0.help) }) { first, _ in first }
  }

  private static func apply<Options>(
    _ settings: [Experiment.Setting], _ parameters: [Parameter<Options>],
    of subject: Experiment.Subject, to options: inout Options
  ) throws(Diagnostic) {
    let known = parameters.filter { !refused.contains($0.syntax.name) }
    for setting in settings {
      guard let parameter = known.first(where: { $0.syntax.name == setting.name }) else {
        let guess = Suggestion.remedy(for: setting.name, among: known.map(\.syntax.name))
        throw Diagnostic(
          setting.path, "isn't a setting",
          remedy: guess ?? "see witan \(subject.rawValue) --help for the options")
      }
      let isRepeatable = parameter.syntax.role == .repeatableOption
      for text in isRepeatable ? setting.values : [setting.values.joined(separator: ",")] {
        do throws(Diagnostic) {
          try parameter.apply(&options, text)
        } catch {
          throw Diagnostic(
            setting.path, "sets \(setting.name) to \(text.quoted), which \(error.problem)",
            remedy: error.remedy)
        }
      }
    }
  }

  /// Whether an option takes only whole numbers.
  static func takesWhole(_ name: String) -> Bool {
    func takes<Options>(_ parameters: [Parameter<Options>], _ initial: Options) -> Bool {
      guard let parameter = parameters.first(where: { $0.syntax.name == name }) else {
        return false
      }
      func accepts(_ text: String) -> Bool {
        var options = initial
        return (try? parameter.apply(&options, text)) != nil
      }
      return accepts("1") && !accepts("0.5")
    }
    return takes(RollupOptions.parameters, RollupOptions())
      || takes(SimulateOptions.parameters, SimulateOptions())
      || takes(FernetOptions.parameters, FernetOptions())
  }

  func run() throws -> RunFigures {
    switch self {
    case .fernet(let scenario):
      var run = try FernetRun(scenario)
      run.complete()
      return run.figures
    case .rollup(let scenario, let names):
      var run = try RollupRun(scenario)
      var history = SlotHistory()
      let models = names.compactMap { name in NamedModel.model(called: name).map { (name, $0) } }
      var trial = SlashingTrial(models, trusting: NodeID(0))
      try run.complete { events in
        history.add(contentsOf: events)
        if !models.isEmpty { trial.add(contentsOf: events) }
      }
      var figures = history.figures
      figures.values.insert(contentsOf: trial.outcomes.flatMap(\.figures), at: 0)
      figures.values += run.metrics.figures(of: scenario, run.result)
      return figures
    case .simulate(let scenario):
      var run = try Run(scenario)
      let outcome = run.complete(scenario)
      return RunFigures(of: run, Run.Judgement(of: run, scenario, outcome))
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

extension RunFigures {
  fileprivate init(of run: WitanSimulation.Run, _ judgement: WitanSimulation.Run.Judgement) {
    let (latency, finality) = (Percentiles(run.waits.latencies), Percentiles(run.finalities))
    let (blocks, account) = (Double(run.decided.rawValue), run.cluster.account)
    func time(_ key: String, _ title: String, _ span: Micros?) -> Value {
      Value(Figure(key, title, .millis), span.map { Double($0.rawValue) / 1e3 })
    }
    self.init(
      values: [
        time(
          "longestStallMillis", "longest time without a decision",
          run.waits.longestStall(until: run.cluster.now)),
        time("latencyMedianMillis", "client latency, median", latency?.p50),
        time("latencyP99Millis", "client latency, 99th percentile", latency?.p99),
        time("latencyMaxMillis", "client latency, maximum", latency?.max),
        Value(Figure("blocksPerSecond", "throughput", "blocks per second"), run.blocksPerSecond),
        Value(Figure("viewChanges", "view changes", "view changes"), Double(run.viewChanges.count)),
        time("finalityMedianMillis", "proposal to decision, median", finality?.p50),
        time("finalityP99Millis", "proposal to decision, 99th percentile", finality?.p99),
        time("finalityMaxMillis", "proposal to decision, maximum", finality?.max),
        Value(
          Figure("messagesPerBlock", "messages per block", "messages"),
          Double(account.messages) / blocks),
        Value(Figure("bytesPerBlock", "bytes per block", "bytes"), Double(account.bytes) / blocks),
        Value(Figure("safe", "safe runs", .share), judgement.isSafe ? 1 : 0),
        Value(Figure("live", "live runs", .share), judgement.isLive ? 1 : 0),
      ])
  }
}
