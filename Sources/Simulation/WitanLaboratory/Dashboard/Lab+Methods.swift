import CWitanSystem
import Witan
import WitanEventFiles
import WitanEvents
import WitanReport
import WitanService
import WitanSimulation
import WitanText

/// The methods behind the pages Timeline, Simulate and Explore.
extension Lab {
  /// `methods` and `settings` are those of the laboratory's study.
  package func offer(adding methods: [RPCMethod], settings: JSON) -> Service.Offer {
    var offer = Service.Offer()
    offer.methods = [checkScenario] + runMethods + eventMethods + methods
    // Even reading a run can take seconds, which strangers must not cause.
    offer.methods.append(getSettings(adding: settings))
    offer.routes = [export, upload]
    return offer
  }

  package static let id = RPCMethod.Parameter("run", .count, "the number of a run")

  package func run(_ arguments: RPCMethod.Arguments) throws -> LabRun {
    try run(arguments.count("run"))
  }

  // MARK: Settings and scenarios

  private func getSettings(adding others: JSON) -> RPCMethod {
    let all = JSON.object(settings.members + others.members)
    return RPCMethod(
      "lab_getSettings",
      "The simulations with their settings and presets, and the scenario language.",
      returns: ["models": [.any], "faults": [.any], "kinds": [.text], "slashing": [.any]],
      cost: .high
    ) { _ in all }
  }

  private var settings: JSON {
    [
      "models": .list(laboratory.simulators) { $0.json },
      "faults": .list(FaultForm.all) {
        ["name": .string($0.name), "example": .string($0.usage), "help": .string($0.help)]
      },
      "kinds": .strings(laboratory.study.events.names),
    ]
  }

  private var checkScenario: RPCMethod {
    let error: Schema = ["line": .count, "column": .count, "problem": .text, "remedy": .text]
    return RPCMethod(
      "lab_checkScenario",
      "The first error of a scenario.",
      [.init("text", .text, "the scenario; see witan help scenario")],
      returns: ["error": .optional(error)]
    ) { [self] arguments in
      do throws(WitanError) {
        _ = try Scenario(parsing: arguments.text("text"), in: laboratory.catalogue)
        return ["error": nil]
      } catch {
        let found: JSON = [
          "line": .count(error.location?.line ?? 1), "column": .count(error.location?.column ?? 1),
          "problem": .string(error.problem), "remedy": .string(error.remedy),
        ]
        return ["error": found]
      }
    }
  }

  // MARK: Runs

  private var runMethods: [RPCMethod] {
    [
      RPCMethod(
        "lab_startRun", "Starts a simulation, and returns its number.",
        [
          .init(
            "model", .text,
            "a model of lab_getSettings, with settings; scenario or shrink, with a text"),
          .init("settings", .any, default: [:], "values by the names of lab_getSettings"),
          .init("text", .text, default: "", "a scenario"),
        ], returns: .count, cost: .high
      ) { [self] arguments in .count(try start { (try plan(arguments, in: $0), nil) }.id) },
      RPCMethod("lab_getRuns", "All runs, oldest first.", returns: [LabRun.schema]) { [self] _ in
        .list(runs) { $0.json($0.state) }
      },
      RPCMethod(
        "lab_getRun", "A run with its report so far. Charts in it are SVG.", [Self.id],
        returns: ["run": LabRun.schema, "result": .any, "heights": [[.number]], "report": .any],
        cost: .high
      ) { [self] arguments in
        let run = try run(arguments)
        let state = run.state
        let kept = stride(
          from: state.heights.count - 1, through: 0, by: -1 - state.heights.count / 300)
        return [
          "run": run.json(state), "result": state.result,
          "heights": .list(kept.reversed()) {
            [.millis(state.heights[$0].time), .unsigned(state.heights[$0].number)]
          },
          "report": state.page ?? .optional(state.report) { LabRun.page(of: $0, isFinal: false) },
        ]
      },
      RPCMethod(
        "lab_cancelRun", "Stops a run, and keeps its events so far.", [Self.id], returns: .flag
      ) { [self] arguments in
        try run(arguments).cancel()
        return true
      },
      RPCMethod("lab_deleteRun", "Removes a run.", [Self.id], returns: .flag) {
        [self] arguments in
        delete(try run(arguments))
        return true
      },
    ]
  }

  private func plan(
    _ arguments: RPCMethod.Arguments, in folder: String
  ) throws -> LabRun.Plan {
    let model = arguments.text("model")
    if let simulator = laboratory.simulators.first(where: { $0.name == model }) {
      return try simulator.plan(arguments["settings"])
    }
    let ofScenarios = [LabRun.Model.scenario.name, LabRun.Model.shrink.name]
    guard ofScenarios.contains(model) else {
      let names = laboratory.simulators.map(\.name) + ofScenarios
      throw WitanError("\(model.quoted) isn't a model", remedy: "give \(names.listed(by: "or"))")
    }
    return try plan(
      scenario: arguments.text("text"), shrinks: model == LabRun.Model.shrink.name, in: folder)
  }

  func plan(scenario text: String, shrinks: Bool, in folder: String) throws -> LabRun.Plan {
    let scenario = try Scenario(parsing: text, in: laboratory.catalogue)
    let file = "\(folder)/run.scenario"
    try TextFile.write(text, to: file)
    return LabRun.Plan(
      model: shrinks ? .shrink : .scenario,
      title: String(scenario.story.first?.prefix(80) ?? "Scenario"),
      arguments: shrinks ? ["campaign", "shrink", file] : ["replay", file],
      length: shrinks ? 0 : scenario.blocks)
  }

  // MARK: Events

  private var eventMethods: [RPCMethod] {
    [
      getEvents,
      RPCMethod(
        "lab_getView",
        "The state of a validator, as witan events view --json prints it.",
        [
          Self.id, .init("node", .count, "the number of a validator"),
          .init("atMillis", .count, "the time since the start"),
        ], returns: .any, cost: .high
      ) { [self] arguments in
        try ask([
          "events", run(arguments).events, "view", "--validator", "\(arguments.count("node"))",
          "--at",
          "\(arguments.count("atMillis"))ms",
        ])
      },
    ]
  }

  private var getEvents: RPCMethod {
    let event: Schema = [
      "timeMillis": .number, "slot": .optional(.count), "kind": .text, "nodes": .text,
      "details": .text,
    ]
    return RPCMethod(
      "lab_getEvents", "A page of a run's events.",
      [
        Self.id,
        .init("filter", .any, default: [:], "kind, slot and validator, as for witan events"),
        .init("offset", .count, default: 0, "matching events to skip"),
        .init("limit", .integer(1...1_000), default: 100, "most events to return"),
      ], returns: [event], cost: .high
    ) { [self] arguments in
      let given = arguments["filter"].members.map { ($0.key, $0.value.string ?? $0.value.text) }
      let events = try run(arguments).read(
        [self.filter(given)], skipping: arguments.count("offset"), limit: arguments.count("limit"))
      return .list(events) { event in
        [
          "timeMillis": .millis(event.time),
          "slot": .optional(event.sequence) { .unsigned($0.rawValue) },
          "kind": .string(laboratory.study.events[event.kind].name),
          "nodes": .string(event.parties),
          "details": .string(event.particulars(in: laboratory.study)),
        ]
      }
    }
  }

  private static let filters = ["kind", "slot", "validator"]

  private func filter(_ given: [(name: String, text: String)]) throws -> EventFilter {
    var options = EventsOptions()
    for (name, text) in given where Self.filters.contains(name) && !text.isEmpty {
      let parameter = EventsOptions.parameters(for: laboratory.study.events).first {
        $0.syntax.name == name
      }
      try parameter?.parse(text, into: &options, calling: "\(name) \(text.quoted)")
    }
    return options.filter
  }

  /// `GET /lab/events?run=1&format=csv&kind=DECIDED`
  private var export: Service.Route {
    Service.Route("GET", "/lab/events", cost: .high, needsToken: true) { [self] request in
      let run = try run(request.query["run"].flatMap { Int($0) } ?? 0)
      let format = try ValueKind<EventFormat>.oneOf().parse(request.query["format"] ?? "csv")
      let folder = try TextFile.makeFolder(below: run.folder)
      // The open descriptor keeps the file until it is sent.
      defer { TextFile.deleteFolder(folder) }
      let file = "\(folder)/export.\(format.rawValue)"
      let options = Self.filters.flatMap { name in
        request.query[name].flatMap { $0.isEmpty ? nil : ["--\(name)", $0] } ?? []
      }
      _ = try ask(["events", run.events, "export", "--out", file] + options)
      let descriptor = witan_open(file, WITAN_O_RDONLY, 0)
      let size = UInt64(clamping: witan_fstat(descriptor).size)
      return HTTPResponse(
        .file(descriptor: descriptor, size: size), type: "application/octet-stream"
      )
    }
  }

  /// `PUT /lab/events?name=run.sqlite`, with the file as the body.
  private var upload: Service.Route {
    Service.Route("PUT", "/lab/events", cost: .high, needsToken: true, bodyLimit: 256 << 20) {
      [self] request in
      let name = request.query["name"] ?? ""
      return .json(.count(try open(name, named: String(name.prefix(80)), bytes: request.body).id))
    }
  }
}

extension LabRun {
  fileprivate static let schema: Schema = [
    "id": .count, "model": .text, "title": .text, "settings": .any, "command": .text,
    "state": .text,
    "progress": .optional(.number), "problem": .optional(.text), "cluster": .flag,
    "endMillis": .number,
  ]

  fileprivate func json(_ state: State) -> JSON {
    let words = plan.arguments.map { $0.replacing("\(folder)/", with: "").shellWord }
    return [
      "id": .count(id), "model": .string(plan.model.name), "title": .string(plan.title),
      "settings": plan.settings,
      "command": .string(words.isEmpty ? "" : (["witan"] + words).joined(separator: " ")),
      "state": .string(state.phase.rawValue),
      "progress": plan.length == 0
        ? nil : .number(min(1, Double(state.slots) / Double(plan.length))),
      "problem": .optional(state.problem, JSON.string),
      "cluster": .bool(state.report is ClusterReport),
      "endMillis": .millis(state.end),
    ]
  }
}
