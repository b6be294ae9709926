import CWitanSystem
import Witan
import WitanLedgerCommands
import WitanNode
import WitanProgram
import WitanRollupCommands
import WitanText

/// `witan cluster`: real nodes on this machine, each in its own process.
struct ClusterCommand: Sendable {
  var replicas: Int?
  var data: String?
  var port: UInt16 = 7600
  var httpBase: UInt16?
  var settings: [Parameters.Setting] = []
  var application: BuiltInApplication?
  var validators: Int?
  var provers: Int?
  var rollup = RollupSettings()
  var term: Micros?
  var adversary: NodeAdversary?

  static let command: Command = Command(
    "cluster", .run, "run several nodes on this machine",
    discussion: [
      "The first call creates the nodes' keys and settings in the folder; later ones continue with its data. "
        + "Ctrl-C stops all nodes."
    ],
    options: Self(),
    parameters: [
      .option("replicas", \.replicas, .integer(1...64), "number of nodes (default: 4)"),
      .option("data", \.data, .text("DIR", .files), "folder for everything; required"),
      .option("port", \.port, .integer(1...64_000), "port of the first node"),
      .option(
        "http-base", \.httpBase, .integer(1...65_000),
        "port of the first node's JSON-RPC, metrics and dashboard (default: --port plus 1000)"),
      .option(
        "application", \.application, .oneOf(), "application that the nodes run (default: store)"),
      .repeatable("set", \.settings, .setting, "a parameter of a new network"),
      .option(
        "adversary", \.adversary, .oneOf(placeholder: "NAME"),
        "have the last node misbehave in this way"),
      .option(
        "validators", \.validators, .integer(1...64),
        "number of a new rollup's validators (default: 4)"),
      .option("provers", \.provers, .integer(0...64), "number of its provers (default: 1)"),
      LedgerApplication.term.lifted(into: \.term),
    ] + RollupSettings.parameters.map { $0.lifted(into: \.rollup) },
    examples: [
      Example("witan cluster --data net", "runs four nodes until Ctrl-C"),
      Example("witan client --cluster net submit colour blue", "sets a value, in another terminal"),
      Example("witan cluster --data net --application rollup --validators 8", "runs a rollup"),
    ]
  ) { options, output in
    guard let path = options.data else {
      throw Diagnostic("--data is missing", remedy: "give a folder")
    }
    let folder = try options.folder(path)
    var signals = Signals()
    // The nodes must be stopped even if nothing reads the output any more.
    witan_ignore_broken_pipes()
    var nodes: [(program: ClusterFolder.Program, process: ChildProcess)] = []
    // Also if one of them can't start.
    defer { for node in nodes { node.process.stop() } }
    let programs =
      try folder.nodes(httpBase: options.httpBase)
      + folder.validatorsAndProvers(httpBase: options.httpBase)
    for (index, program) in programs.enumerated() {
      let adversary = index == folder.peers.count - 1 ? options.adversary : nil
      nodes.append(
        (program, try program.start(adversary.map { ["--adversary", $0.rawValue] } ?? [])))
    }
    output.show(
      nodes.map { program, process in
        [
          Fact("name", .string(program.name), "name"),
          Fact("address", .string(program.address), "address"),
          Fact("http", .string(program.http), "dashboard and RPC"),
          Fact("process", .count(process.id), "process", "\(process.id)"),
          Fact("log", .string(program.log), "log"),
        ]
      })
    output.line()
    output.line("Try: \(suggestion(for: folder))")
    output.line("Ctrl-C stops the nodes.")
    while signals.next() == WITAN_SIGCHLD {
      for index in nodes.indices.reversed() {
        guard let code = nodes[index].process.exitCode else { continue }
        let program = nodes.remove(at: index).program
        output.warning("\(program.name) has ended with code \(code); see \(program.log.quotedPath)")
      }
      if nodes.isEmpty { return .environment }
    }
    return .success
  }

  private static func suggestion(for folder: ClusterFolder) -> String {
    switch BuiltInApplication(rawValue: folder.genesis.applicationName) {
    case nil: "witan client --cluster \(folder.path.quotedPath) status"
    case .store: "witan client --cluster \(folder.path.quotedPath) submit colour blue"
    case .ledger: "witan ledger --cluster \(folder.path.quotedPath) prove CLAIM.smt2"
    case .rollup: "witan rollup send --cluster \(folder.path.quotedPath)"
    }
  }

  private func folder(_ path: String) throws -> ClusterFolder {
    guard ClusterFolder.exists(path) else {
      let isRollup = application == .rollup
      guard isRollup || validators ?? provers == nil && rollup == RollupSettings() else {
        throw Diagnostic(
          "only a rollup has validators, provers and slots", remedy: "give --application rollup")
      }
      return try ClusterFolder(
        creating: path, replicas: replicas ?? 4, port: port,
        settings: settings
      ) { draft in
        let application = application ?? .store
        let owner = application == .store ? nil : try ClusterFolder.makeKey("\(path)/owner.key")
        let keys =
          isRollup
          ? try ClusterFolder.create(validators: validators ?? 4, provers: provers ?? 1, in: path)
          : []
        return try application.genesis(
          from: draft, owner: owner, validators: keys, rollup: rollup, term: term)
      }
    }
    let folder = try ClusterFolder(path)
    if let wanted = application, wanted.rawValue != folder.genesis.applicationName {
      throw Diagnostic(
        "--application \(wanted) differs from the one in \(path.quotedPath)",
        remedy: "leave it out, or give another folder")
    }
    guard let count = replicas, count != folder.peers.count else { return folder }
    throw Diagnostic(
      "--replicas \(count) differs from the \(folder.peers.count) in \(path.quotedPath)",
      remedy: "leave it out, or give another folder")
  }
}
