import CWitanSystem
import Witan
import WitanNode
import WitanText

/// `witan cluster`: real nodes on this machine, each in its own process.
struct ClusterCommand<Network: NetworkOptions>: Sendable {
  var replicas: Int?
  var data: String?
  var port: UInt16 = 7600
  var httpBase: UInt16?
  var settings: [Parameters.Setting] = []
  var keepsHistory = false
  var network = Network()
  var adversary: NodeAdversary?

  private static var furtherParameters: [Parameter<Self>] {
    let adversary: Parameter<Self> = .option(
      "adversary", \.adversary, .oneOf(placeholder: "NAME"),
      "have the last node misbehave in this way")
    return (Network.hasAdversaries ? [adversary] : [])
      + Network.clusterParameters.map { $0.lifted(into: \.network) }
  }

  static var command: Command {
    Command(
      "cluster", .run, "run several nodes on this machine",
      discussion: [
        "The first call creates the nodes' keys and settings in the folder; later ones continue with its data. "
          + "Ctrl-C stops all nodes."
      ],
      options: Self(),
      parameters: [
        .option("replicas", \.replicas, .integer(1...64), "number of nodes (default: 4)"),
        .option(
          "data", \.data, .text("DIR", .files),
          "folder for the nodes' keys, settings and data; required"),
        .option("port", \.port, .integer(1...64_000), "port of the first node"),
        .option(
          "http-base", \.httpBase, .integer(1...65_000),
          "port of the first node's JSON-RPC, metrics and dashboard (default: --port plus 1000)"),
        .flag("history", \.keepsHistory, "have each node keep its history"),
        .repeatable(
          "set", \.settings, .setting,
          "set a parameter of a new network; witan network set --help lists them"),
      ] + furtherParameters,
      examples: [
        Example("witan cluster --data net", "runs four nodes until Ctrl-C"),
        Example(
          "witan cluster --data net --application ledger", "runs a ledger instead of a store"),
      ]
    ) { try $0.run($1) }
  }

  private func run(_ output: Output) throws -> ExitCode {
    guard let path = data else {
      throw WitanError("--data is missing", remedy: "give a folder")
    }
    let folder = try folder(path)
    var signals = Signals()
    // The nodes must be stopped even if nothing reads the output any more.
    witan_ignore_broken_pipes()
    var nodes: [(program: ClusterFolder.Program, process: ChildProcess)] = []
    // Also if one of them can't start.
    defer { for node in nodes { node.process.stop() } }
    let programs =
      try folder.nodes(httpBase: httpBase)
      + Network.furtherPrograms(in: folder, httpBase: httpBase)
    for (index, program) in programs.enumerated() {
      let adversary = index == folder.peers.count - 1 ? adversary : nil
      var arguments = adversary.map { ["--adversary", $0.rawValue] } ?? []
      if index < folder.peers.count { arguments += try folder.doorArguments(of: program) }
      if keepsHistory, index < folder.peers.count {
        arguments += ["--history", "\(folder.path)/\(program.name)/history"]
      }
      nodes.append((program, try program.start(arguments)))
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
    output.line("Try: \(output.program) \(Network.suggestion(for: folder))")
    output.line(
      "The dashboards and the doors ask for the token in \(try folder.tokenFile().quotedPath).")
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

  private func folder(_ path: String) throws -> ClusterFolder {
    guard ClusterFolder.exists(path) else {
      try network.check(nil)
      return try ClusterFolder(
        creating: path, replicas: replicas ?? 4, port: port, settings: settings
      ) {
        try network.genesis(from: $0, ofClusterIn: path)
      }
    }
    let folder = try ClusterFolder(path)
    _ = try Network.applications.find(for: folder.genesis)
    try network.check(folder)
    guard let count = replicas, count != folder.peers.count else { return folder }
    throw WitanError(
      "--replicas \(count) differs from the \(folder.peers.count) in \(path.quotedPath)",
      remedy: "leave it out, or give another folder")
  }
}
