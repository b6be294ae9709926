import CWitanSystem
import Witan
import WitanNode
import WitanText

/// The options of all commands that use a network.
package struct ClientOptions: Sendable {
  package var cluster: String?
  var genesis: String?
  var peers: [Peer]?
  var through: [Peer]?
  package var key: String?
  var checkpoint: String?
  var trustDays: UInt64?
  package var timeout: Micros = .seconds(120)

  package init(key: String? = nil) { self.key = key }

  /// The options that name a network. Commands that need no node have only these.
  static let offline: [Parameter<ClientOptions>] = [
    .option(
      "cluster", \.cluster, .text("DIR", .files),
      "folder of a local cluster, as given to witan cluster --data"),
    .option("genesis", \.genesis, .file, "the network's genesis file, instead of --cluster"),
    .option(
      "peers", \.peers, .peers,
      "addresses of some replicas, like 0=127.0.0.1:7600, instead of --cluster"),
    .option(
      "trust", \.checkpoint, .file,
      "file with a trusted checkpoint to start from, instead of the genesis"),
  ]

  private static let online: [Parameter<ClientOptions>] = [
    .option(
      "key", \.key, .file,
      "key file that signs your calls (default: the cluster's owner or administrator key, or a new key)"
    ),
    .option(
      "through", \.through, .peers,
      "members that forward your calls to the others, instead of --peers; each must list you with --forward-for"
    ),
    .option(
      "trust-days", \.trustDays, .integer(1...UInt64(100_000)),
      "maximum age in days at which the genesis or --trust is still trusted (default: 14; unlimited with --cluster)"
    ),
    .option(
      "timeout", \.timeout, .duration(.milliseconds(1)...Micros.seconds(86_400)),
      "time to wait for the members' answers"),
  ]

  package static let parameters = offline + online

  func network() throws -> (genesis: Genesis, peers: [ReplicaID: Address]) {
    guard peers == nil || through == nil else {
      throw WitanError("--peers and --through exclude each other", remedy: "give one of them")
    }
    if let cluster {
      let folder = try ClusterFolder(cluster)
      return (folder.genesis, through?.addresses ?? folder.addresses)
    }
    guard let genesis, let peers = peers ?? through else {
      throw WitanError(
        "--cluster is missing", remedy: "give it, or --genesis with --peers or --through")
    }
    return (try Genesis(file: genesis), peers.addresses)
  }

  /// The genesis, for actions that need no node.
  package func genesisAlone() throws -> Genesis {
    guard let path = genesis ?? cluster.map({ "\($0)/genesis" }) else {
      throw WitanError("--genesis is missing", remedy: "give the network's genesis")
    }
    return try Genesis(file: path)
  }

  /// Checks files offline. They don't expire, although their signers may have left since.
  func lightClient() throws -> LightClient {
    try LightClient(
      genesis: genesisAlone(), from: checkpoint.map { try TrustedCheckpoint(file: $0) },
      timeOfDay: 0)
  }

  /// The reason why that client has refused a file.
  func explain(_ error: any Error) throws -> String {
    guard case LightClient.VerificationError.forgotten(let epoch) = error,
      try epoch < lightClient().epoch
    else { return "\(error)" }
    return checkpoint == nil
      ? "it is older than the genesis; give that of the earlier network"
      : "it is older than the checkpoint; to trust former members, leave out --trust"
  }

  /// Refuses a network that runs another application.
  package func expect(_ application: (some NodeApplication).Type) throws {
    let needed = application.name
    guard let running = try? genesisAlone().applicationName, running != needed else {
      return
    }
    throw WitanError(
      "this needs a \(needed), and the network runs \(running.quoted)",
      remedy: "create one with --application \(needed)")
  }

  /// These options with a key that must exist: by default that of a cluster's owner.
  package func signing() throws -> Self {
    var options = self
    options.key = key ?? cluster.map { "\($0)/owner.key" }
    if options.key != nil { return options }
    throw WitanError("--key is missing", remedy: "give the key file of the account")
  }

  /// These options with the key of a cluster's owner, if there is one and no other is given.
  func asOwner() -> Self {
    guard let options = try? signing(), options.key.map({ witan_exists($0) }) == true else {
      return self
    }
    return options
  }

  /// The key of --key, or a new one.
  package func secret() throws -> Ed25519.SecretKey {
    guard let key else { return try Ed25519.SecretKey.generate() }
    return try KeyFile.read(key, remedy: "give the client's key file")
  }

  /// Usually ``wait(_:)`` limits the calls, with a better message than the client's own.
  package func client<App>(of _: App.Type, limitingCalls: Bool = false) throws -> ApplicationClient<
    App
  > {
    let (genesis, peers) = try network()
    var settings = ClientSettings()
    // The user of a cluster on this machine has all its keys.
    if cluster != nil { settings.trustingPeriod = Duration(Micros(.max)) }
    if let trustDays { settings.trustingPeriod = .seconds(trustDays * 86_400) }
    let secret = try secret()
    return try ApplicationClient(
      genesis: genesis, from: checkpoint.map { try TrustedCheckpoint(file: $0) },
      over: route(to: peers, as: secret), key: secret,
      timeout: limitingCalls ? Duration(timeout) : .days(7), settings: settings, log: Self.log)
  }

  static let log: LogFunction = { if $0 >= .warning { Log.print($0, $1) } }

  func route(to peers: [ReplicaID: Address], as key: Ed25519.SecretKey) -> ClientRoute {
    through == nil ? .direct(peers) : .through(peers, as: Signer(key))
  }

  /// Waits for an asynchronous operation. A signal or the timeout cancels it.
  package func wait<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) throws -> Value {
    try waitWithoutLimit { () async throws -> Value in
      try await withThrowingTaskGroup(of: Value.self) { [timeout] group in
        group.addTask { try await body() }
        group.addTask { try await Self.watch(for: timeout) }
        defer { group.cancelAll() }
        guard let result = try await group.next() else { throw CancellationError() }
        return result
      }
    }
  }

  /// Waits until the operation ends or a signal cancels it, and explains a client's errors.
  func waitWithoutLimit<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) throws -> Value {
    var signals = Signals()
    do {
      return try signals.run(body)
    } catch ClientError.notSent(.expired) {
      throw WitanError(
        "the known members are too old to be trusted",
        remedy: "give a recent --trust, or more --trust-days")
    } catch ClientError.notSent(.notListed) {
      throw WitanError(
        "the node doesn't forward calls for this key or address",
        remedy: "ask its operator to list one of them with --forward-for")
    } catch is CancellationError {
      throw WitanError.environment(
        "the call was interrupted; a write may still be executed", remedy: "see witan client status"
      )
    } catch ClientError.declined(reason: "") {
      throw WitanError(
        "the application refuses the request",
        remedy: "give a key with tokens, or with the right to do this")
    } catch ClientError.refuted(let reason) {
      throw WitanError(reason, remedy: "nothing was changed")
    } catch ClientError.superseded {
      throw WitanError.environment(
        "another client uses the same key; the request may have been executed",
        remedy: "give another --key")
    } catch let error where error is AbortError || error is any ApplicationRefusal {
      throw WitanError("\(error)", remedy: "nothing was changed")
    } catch let failure as ClientError {
      throw WitanError.environment("\(failure)", remedy: "see witan client status")
    }
  }

  /// Has a command executed or refused, and saves its receipt in a new file.
  package func submit<App: ReplicatedApplication>(
    _ command: App.Command, to _: App.Type, receipt path: String?
  ) throws -> CallOutcome {
    let client = try client(of: App.self)
    // No node can create the receipt later.
    try path.map(TextFile.create)
    var isKept = false
    defer { if !isKept, let path { witan_unlink(path) } }
    let outcome = try wait {
      let outcome = try await client.perform(.submit([command], withReceipt: true))
      if case .aborted(let error)? = outcome.results.last { throw error }
      return outcome
    }
    if let path, let receipt = outcome.receipt {
      try TextFile.write(receipt.encoded, to: path)
      isKept = true
    }
    return outcome
  }

  /// Reports a long wait, and throws when the time is over.
  private static func watch<Value>(for timeout: Micros) async throws -> Value {
    let quiet = min(timeout, .seconds(5))
    try await Task.sleep(for: .microseconds(quiet.rawValue))
    if timeout > quiet { Log.print(.notice, "waiting for equal answers from a quorum of members") }
    try await Task.sleep(for: .microseconds((timeout - quiet).rawValue))
    throw WitanError.environment(
      "no quorum answered within \(timeout); a write may still be executed later",
      remedy: "see witan client status, or give a longer --timeout")
  }
}

extension Command {
  private struct Arguments<Own: Sendable>: Sendable {
    var own: Own
    var client = ClientOptions()
  }

  /// A command that uses a network, with options of its own.
  package static func client<Own: Sendable>(
    _ name: String, in chapter: Chapter = .run, _ summary: String, discussion: [String] = [],
    options: Own,
    parameters: [Parameter<Own>], network: [Parameter<ClientOptions>] = ClientOptions.parameters,
    examples: [Example], run: @escaping @Sendable (Own, ClientOptions, Output) throws -> ExitCode
  ) -> Command {
    Command(
      name, chapter, summary, discussion: discussion, options: Arguments(own: options),
      parameters: parameters.map { $0.lifted(into: \.own) }
        + network.map { $0.lifted(into: \.client) },
      examples: examples
    ) { try run($0.own, $0.client, $1) }
  }
}
