import CWitanSystem
import Witan
import WitanNode
import WitanService
import WitanText

/// `witan node`: a replica on this machine.
package enum NodeCommand {
  struct Options: Sendable {
    var genesis: String?
    var key: String?
    var data: String?
    var listen: Address?
    var advertise: Address?
    var peers: [Peer]?
    var follow: [Peer]?
    var through: [Peer]?
    var listed: [ListedClient]?
    var gateway: Address?
    var door: String?
    var allowsOneToken = false
    var clientLimit: Int?
    var cacheBytes: UInt64?
    var gatewayRate: Int?
    var replica: UInt32?
    var checkpoint: String?
    var log: LogLevel?
    var archiveBytes: UInt64?
    var auditDays: UInt64?
    var history: String?
    var scrubInterval: Micros?
    var solver: String?
    var service = ServiceOptions()
    var config: String?
    var printsConfig = false
    var adversary: NodeAdversary?
    /// Where each setting came from, by its name.
    var sources: [String: Source] = [:]
  }

  static let parameters: [Parameter<Options>] =
    [
      .option("genesis", \.genesis, .file, "the network's genesis"),
      .option("key", \.key, .file, "the replica's key file"),
      .option("data", \.data, .text("DIR", .files), "folder for the node's data"),
      .option(
        "listen", \.listen, .address, "address on which to listen for other nodes and clients"),
      .option(
        "advertise", \.advertise, .address,
        "address at which others reach this node (default: --listen)"),
      .option(
        "peers", \.peers, .peers,
        "addresses of some other replicas, like 0=127.0.0.1:7600; the node discovers the rest"),
      .option(
        "follow", \.follow, .peers,
        "nodes from which this node gets blocks while it isn't a member"),
      .option(
        "through", \.through, .peers,
        "members that forward the calls of a follower's door and gateway (default: connect to all)"),
      .option(
        "forward-for", \.listed, .listedClients,
        "keys, IP addresses or networks of clients that may call through this member (default: its own key)"
      ),
      .option(
        "replica", \.replica, .integer(0...UInt32.max),
        "the replica's number (default: looked up in the genesis by its key)"),
      .option(
        "trust", \.checkpoint, .file,
        "a trusted checkpoint for a node that joins later; give the same one at each start"),
      .option(
        "audit-days", \.auditDays, .integer(0...UInt64(100_000)),
        "number of days to keep the records that audits need (default: 21)"),
      .option(
        "archive-size", \.archiveBytes, .size(),
        "maximum size of the audit records on disk (default: 16GiB)"),
      .option(
        "history", \.history, .text("DIR", .files),
        "folder in which to keep each executed block, with all private requests (default: none)"),
      .option(
        "scrub-interval", \.scrubInterval, .duration(.seconds(1)...Micros.days(365)),
        "time between checks of all stored pages of the state (default: 1d)"),
      .option(
        "cache-size", \.cacheBytes, .size(),
        "memory for caching pages of the state (default: 32MiB)"),
      .option(
        "client-limit", \.clientLimit, .integer(1...1_000_000),
        "maximum number of client connections (default: 1024)"),
      .option(
        "solver", \.solver, .file, "the Z3 library that checks claims (default: the installed one)"),
      .option(
        "log", \.log, .oneOf(placeholder: "LEVEL"),
        "lowest level of log messages to print (default: info)"),
      .option(
        "door", \.door, .text("DIR", .files),
        "folder with pairs of NAME.key and NAME.token; offers the application's API at --http (default: none)"
      ),
      .option(
        "gateway", \.gateway, .portOrAddress,
        "public HTTP address for signed requests and proofs of public rows (default: none)"),
      .option(
        "gateway-rate", \.gatewayRate, .integer(1...1_000_000_000),
        "the gateway's rate limit per IP address, in cost units per second; a call costs at least 50 (default: 10000)"
      ),
    ] + ServiceOptions.parameters(default: "none").map { $0.lifted(into: \.service) }

  package static func command(
    of applications: [any NodeApplication.Type], hasAdversaries: Bool = false
  ) -> Command {
    Command(
      "node", .run, "set up, run and check a replica on this machine",
      examples: [
        Example("witan node init --data new", "creates the data folder for a new key"),
        Example("witan node run --config config", "runs a node"),
      ],
      subcommands: [
        initialise, serve(of: applications, adding: hasAdversaries ? [adversary] : []),
        DoctorCommand.command, RecoveryCommands.inspect,
        RecoveryCommands.backup, RecoveryCommands.repair,
        RecoveryCommands.recover(of: applications),
      ])
  }

  static let config: Parameter<Options> = .option("config", \.config, .file, "file with settings")

  private static let initialise: Command = Command(
    "init", .run, "create the data folder for a key that has never been used",
    discussion: [
      "If the data is lost later, don't call this again. Just run the node: it follows the others, "
        + "and votes again once it can't contradict what it signed before."
    ],
    options: Options(),
    parameters: parameters.filter { $0.syntax.name == "data" } + [config],
    examples: [
      Example("witan node init --data data", "creates the folder"),
      Example(
        "witan node init --config config", "creates the data folder that the config file names"),
    ]
  ) { given, output in
    let folder = try need(given.completed().data, "data")
    try DataFolder.create(folder)
    output.show([Fact("data", .string(folder), "created")])
    return .success
  }

  private static let adversary: Parameter<Options> = .option(
    "adversary", \.adversary, .oneOf(placeholder: "NAME"),
    "misbehave in this way, to test the other nodes")

  private static func serve(
    of applications: [any NodeApplication.Type], adding others: [Parameter<Options>]
  ) -> Command {
    Command(
      "run", .run, "run a replica until it is interrupted",
      discussion: [
        "Each option up to --http-rate can also be a variable of the environment, like "
          + "WITAN_LISTEN, or a line of the --config file, like listen 127.0.0.1:7600. Options come first, "
          + "then the environment, then the file.",
        "Before the first start, create the data folder with witan node init.",
      ],
      options: Options(),
      parameters: parameters + [
        config,
        .flag("print-config", \.printsConfig, "print the settings and their sources, and exit"),
        .flag(
          "one-token", \.allowsOneToken,
          "let the door have the token of --token-file; only for trying things"),
      ] + others,
      examples: [
        Example("witan node run --config config", "runs a node of a cluster"),
        Example(
          "witan node run --config config --http 8600",
          "also serves JSON-RPC, metrics and the dashboard"),
        Example(
          "WITAN_LOG=debug witan node run --config config --print-config",
          "shows where each setting comes from"),
      ]
    ) { given, output in
      let options = try given.completed()
      guard !options.printsConfig else {
        options.printSettings(to: output)
        return .success
      }
      var configuration = try configuration(options)
      if let adversary = options.adversary {
        output.warning("THIS NODE IS BYZANTINE (\(adversary)). Use it only to test a network.")
        try adversary.corrupt(&configuration)
      }
      // Otherwise the first error would advise another port.
      if let folder = options.data, DataFolder(folder).isInUse {
        throw WitanError.environment(
          "another process uses \(folder.quotedPath)", remedy: "stop it first")
      }
      var signals = Signals()
      // A node outlives the reader of its log.
      witan_ignore_broken_pipes()
      let http = try service(options)
      let application = try applications.find(for: configuration.genesis)
      let gateway = options.gateway.map { (address: $0, rate: options.gatewayRate) }
      try signals.run { [configuration] in
        try await application.run(configuration, serving: http, gateway: gateway)
      }
      return .success
    }
  }

  private static func need<Value>(_ value: Value?, _ name: String) throws(WitanError) -> Value {
    guard let value else {
      throw WitanError("--\(name) is missing", remedy: "give it, or a --config file that has it")
    }
    return value
  }

  private static func service(_ options: Options) throws -> ServiceConfiguration? {
    var service = try options.service.http.map(options.service.configuration)
    guard let folder = options.door else { return service }
    guard service != nil else {
      throw WitanError("--door needs --http", remedy: "give the address at which to serve it")
    }
    service?.door = try ServiceOptions.doorKeys(in: folder)
    service?.allowsOneToken = options.allowsOneToken
    return service
  }

  private static func configuration(_ options: Options) throws -> NodeConfiguration {
    let key = try KeyFile.read(need(options.key, "key"), remedy: "give the replica's key file")
    var configuration = NodeConfiguration(
      genesis: try Genesis(file: need(options.genesis, "genesis")), key: key,
      folder: try need(options.data, "data"), listeningAt: try need(options.listen, "listen"),
      peers: options.peers?.addresses ?? [:])
    configuration.identity = options.replica.map { ReplicaID($0) }
    configuration.sources = options.follow?.addresses ?? [:]
    configuration.callsThrough = options.through?.addresses ?? [:]
    configuration.listedClients = options.listed ?? []
    configuration.advertisedAddress = options.advertise
    configuration.clientLimit = options.clientLimit ?? configuration.clientLimit
    configuration.cacheBytes = options.cacheBytes.map(Int.init) ?? configuration.cacheBytes
    configuration.historyFolder = options.history
    configuration.solverLibrary = options.solver
    configuration.checkpoint = try options.checkpoint.map { try TrustedCheckpoint(file: $0) }
    if let interval = options.scrubInterval { configuration.scrubInterval = Duration(interval) }
    if let days = options.auditDays { configuration.auditPeriod = .days(days) }
    if let bytes = options.archiveBytes {
      configuration.storage = DataFolder(try need(options.data, "data"), archiveBytes: Int(bytes))
    }
    let least = options.log ?? .info
    configuration.log = { level, text in
      if level >= least { Log.print(level, text) }
    }
    return configuration
  }
}
