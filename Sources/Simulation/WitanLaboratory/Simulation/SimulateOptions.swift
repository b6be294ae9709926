import WitanProgram
import WitanSimulation
import WitanText

/// The options of `witan simulate`: a scenario, and changes to it.
struct SimulateOptions: Sendable {
  struct PlannedFault: Hashable, Sendable {
    /// The value of the option.
    let text: String
    let fault: Fault
  }

  enum AdversaryChoice: Hashable, Sendable {
    /// Print the adversaries instead of running anything.
    case list
    case names([String])
  }

  /// In the order given.
  var changes: [SettingChange<Scenario>] = []
  var faulty: Int?
  var adversaries: AdversaryChoice?
  var partitions: [PlannedFault] = []
  var crashes: [PlannedFault] = []
  /// The scenario to start from.
  var file: String?
  var savedScenario: String?
  var events: String?
  var traces = false
  var hasDetails = false
  var isFree = false

  /// The command that repeats the run.
  var command: String {
    var words = ["witan simulate"]
    if let file { words.append("--scenario \(file.shellWord)") }
    words += changes.map(\.call)
    if isFree { words.append("--free") }
    if let faulty { words.append("--faulty \(faulty)") }
    if case .names(let names) = adversaries {
      words.append("--adversary \(names.joined(separator: ","))")
    }
    words += partitions.map { "--partition \($0.text.shellWord)" }
    words += crashes.map { "--crash \($0.text.shellWord)" }
    return words.joined(separator: " ")
  }

  static func parameters(in laboratory: Laboratory) -> [Parameter<SimulateOptions>] {
    own
      + Scenario.settings(in: laboratory.catalogue).map { setting in
        let parameter = Parameter<SimulateOptions>.setting(
          setting, of: laboratory.plainScenario, \.changes)
        return setting.name == "solver" ? solver(parameter) : parameter
      }
  }

  private static let own: [Parameter<SimulateOptions>] =
    [
      .option(
        "faulty", \.faulty, .integer(0...4_096),
        "number of Byzantine replicas; default: one for each --adversary"),
      .option(
        "adversary", \.adversaries, .adversaries,
        "attack of each Byzantine replica (default: silent); \"list\" describes all attacks"
      ),
      .repeatable(
        "partition", \.partitions, .partition,
        "split the network for a time, like 1s..3s:0,1|2,3; use -> instead of | to cut one direction"
      ),
      .repeatable(
        "crash", \.crashes, .crash,
        "crash replicas for a time, like 2@1s..4s; with 2@1s, replica 2 stays down"),
      .option("scenario", \.file, .file, "start from this scenario; other options change it"),
      .option("save-scenario", \.savedScenario, .file, "write the scenario to this file"),
      .option("events", \.events, .file, "record all events in this .sqlite, .jsonl or .csv file"),
      .flag("free", \.isFree, "ignore the scenario's costs setting, as with --costs free"),
      .flag("details", \.hasDetails, "also print message counts, and a ledger's stakes"),
      .flag("trace", \.traces, "print every event, except repeated messages"),
    ]

  /// The setting with one more value, `auto`, which leaves the choice to ``ScenarioRequest``.
  private static func solver(_ given: Parameter<SimulateOptions>) -> Parameter<SimulateOptions> {
    var syntax = given.syntax
    syntax.placeholder = "auto|" + syntax.placeholder
    syntax.candidates = .words(
      [Candidate("auto")] + SolverKind.allCases.map { Candidate($0.rawValue) })
    syntax.help +=
      "; auto uses Z3 for small runs and the model for large ones, unless a scenario file chooses"
    return Parameter(syntax: syntax, defaultText: { _ in "auto" }) {
      (options, text) throws(WitanError) in
      if text != "auto" { try given.apply(&options, text) }
    }
  }
}

extension Laboratory {
  /// The scenario without options.
  var plainScenario: Scenario {
    var scenario = Scenario()
    scenario.application = application.simulated
    return scenario
  }
}
