import Glibc
import Witan
import WitanNode
import WitanText

/// `witan cluster`: real nodes on this machine, each in its own process.
enum ClusterCommand {
  struct Options: Sendable {
    var replicas: Int?
    var data: String?
    var port: UInt16 = 7600
    var httpBase: UInt16?
    var settings: [Parameters.Setting] = []
    var application: NodeApplication?
  }

  static let command: Command = Command(
    "cluster", .run, "run several nodes on this machine",
    discussion: [
      "The first call creates the nodes' keys and settings in the folder; later ones continue with its data. "
        + "Ctrl-C stops all nodes."
    ],
    options: Options(),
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
    ],
    examples: [
      Example("witan cluster --data net", "runs four nodes until Ctrl-C"),
      Example("witan client --cluster net submit colour blue", "sets a value, in another terminal"),
    ]
  ) { options, output in
    guard let path = options.data else {
      throw Diagnostic("--data is missing", remedy: "give a folder")
    }
    let folder = try folder(path, options)
    var signals = Signals()
    // The nodes must be stopped even if nothing reads the output any more.
    signal(SIGPIPE, SIG_IGN)
    var nodes: [(peer: Peer, process: ChildProcess)] = []
    let base = Int(options.httpBase ?? (folder.peers.first?.address.port ?? options.port) &+ 1_000)
    func http(_ peer: Peer) -> String { "127.0.0.1:\(base + Int(peer.replica.rawValue))" }
    // Also if one of them can't start.
    defer { for node in nodes { node.process.stop() } }
    for peer in folder.peers {
      let home = "\(path)/\(peer.replica)"
      let arguments = [
        "node", "run", "--config", "\(home)/config", "--http", http(peer), "--token-file",
        try folder.tokenFile(),
      ]
      nodes.append((peer, try ChildProcess(arguments, log: "\(home)/log")))
    }
    output.show(
      nodes.map { peer, process in
        [
          Fact("replica", .count(peer.replica.rawValue), "replica", "\(peer.replica)"),
          Fact("address", .string(peer.address.description), "address"),
          Fact("http", "http://\(http(peer))", "dashboard and RPC"),
          Fact("process", .count(process.id), "process", "\(process.id)"),
          Fact("log", .string("\(path)/\(peer.replica)/log"), "log"),
        ]
      })
    output.line()
    output.line("Try: \(try suggestion(for: folder, at: folder.peers.first.map(http) ?? ""))")
    output.line("Ctrl-C stops the nodes.")
    while signals.next() == SIGCHLD {
      for index in nodes.indices.reversed() {
        guard let code = nodes[index].process.exitCode else { continue }
        let peer = nodes.remove(at: index).peer
        output.warning(
          "\(peer.replica) has ended with code \(code); see \(path.quotedPath)/\(peer.replica)/log")
      }
      if nodes.isEmpty { return .environment }
    }
    return .success
  }

  private static func suggestion(for folder: ClusterFolder, at http: String) throws -> String {
    switch try NodeApplication(of: folder.genesis) {
    case .store: "witan client --cluster \(folder.path.quotedPath) submit colour blue"
    case .ledger: "witan ledger --cluster \(folder.path.quotedPath) prove CLAIM.smt2"
    case .rollup: "curl http://\(http) -d '{\"method\": \"node_getSlashable\"}'"
    }
  }

  private static func folder(_ path: String, _ options: Options) throws -> ClusterFolder {
    guard ClusterFolder.exists(path) else {
      return try ClusterFolder(
        creating: path, replicas: options.replicas ?? 4, port: options.port,
        settings: options.settings, application: options.application ?? .store)
    }
    let folder = try ClusterFolder(path)
    if let wanted = options.application, try wanted != NodeApplication(of: folder.genesis) {
      throw Diagnostic(
        "--application \(wanted) differs from the one in \(path.quotedPath)",
        remedy: "leave it out, or give another folder")
    }
    guard let count = options.replicas, count != folder.peers.count else { return folder }
    throw Diagnostic(
      "--replicas \(count) differs from the \(folder.peers.count) in \(path.quotedPath)",
      remedy: "leave it out, or give another folder")
  }
}
