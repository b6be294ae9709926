import Witan
import WitanNode
import WitanText

/// The options of all commands that use a network.
package struct ClientOptions: Sendable {
  package var cluster: String?
  var genesis: String?
  var peers: [Peer]?
  package var key: String?
  var checkpoint: String?
  var trustDays: UInt64?
  package var timeout: Micros = .seconds(60)

  package init(key: String? = nil) { self.key = key }

  /// The options that name a network. Commands that need no node have only these.
  static let offline: [Parameter<ClientOptions>] = [
    .option("cluster", \.cluster, .text("DIR", .files), "folder of witan cluster"),
    .option("genesis", \.genesis, .file, "the network's genesis, instead of --cluster"),
    .option("peers", \.peers, .peers, "some replicas' addresses, instead of --cluster"),
    .option("trust", \.checkpoint, .file, "a trusted checkpoint to start from"),
  ]

  private static let online: [Parameter<ClientOptions>] = [
    .option(
      "key", \.key, .file,
      "the client's key file (default: a new key, or a cluster's owner's if tokens are needed)"),
    .option(
      "trust-days", \.trustDays, .integer(1...UInt64(100_000)),
      "age up to which the genesis or --trust is trusted (default: 14; any with --cluster)"),
    .option(
      "timeout", \.timeout, .duration(.milliseconds(1)...Micros.seconds(86_400)),
      "time to wait for the members' answers"),
  ]

  package static let parameters = offline + online

  func network() throws -> (genesis: Genesis, peers: [ReplicaID: Address]) {
    if let cluster {
      let folder = try ClusterFolder(cluster)
      return (folder.genesis, folder.addresses)
    }
    guard let genesis, let peers else {
      throw Diagnostic("--cluster is missing", remedy: "give it, or --genesis and --peers")
    }
    return (try Genesis(file: genesis), peers.addresses)
  }

  /// The genesis, for actions that need no node.
  package func genesisAlone() throws -> Genesis {
    guard let path = genesis ?? cluster.map({ "\($0)/genesis" }) else {
      throw Diagnostic("--genesis is missing", remedy: "give the network's genesis")
    }
    return try Genesis(file: path)
  }

  /// Refuses a network that runs another application.
  package func expect(_ application: (some NodeApplication).Type) throws {
    let needed = application.name
    guard let running = try? genesisAlone().applicationName, running != needed else {
      return
    }
    throw Diagnostic(
      "this needs a \(needed), and the network runs \(running.quoted)",
      remedy: "create one with --application \(needed)")
  }

  /// These options with a key that must exist: by default that of a cluster's owner.
  package func signing() throws -> Self {
    var options = self
    options.key = key ?? cluster.map { "\($0)/owner.key" }
    if options.key != nil { return options }
    throw Diagnostic("--key is missing", remedy: "give the key file of the account")
  }

  /// The key of --key, or a new one.
  package func secret() throws -> Ed25519.SecretKey {
    guard let key else { return try KeygenCommand.newKey() }
    return try KeyFile.read(key, remedy: "give the client's key file")
  }

  package func client<App>(of _: App.Type) throws -> ApplicationClient<App> {

    let (genesis, peers) = try network()
    var settings = ClientSettings()
    // The user of a cluster on this machine has all its keys.
    if cluster != nil { settings.trustingPeriod = Duration(Micros(.max)) }
    if let trustDays { settings.trustingPeriod = .seconds(trustDays * 86_400) }
    // `wait` ends a call, with a better message.
    return try ApplicationClient(
      genesis: genesis, from: checkpoint.map { try TrustedCheckpoint(file: $0) }, peers: peers,
      key: secret(), timeout: .days(7), settings: settings,
      log: { if $0 >= .warning { Log.print($0, $1) } })
  }

  /// Waits for an asynchronous operation. A signal or the time-out cancels it.
  package func wait<Value: Sendable>(
    _ body: @escaping @Sendable () async throws -> Value
  ) throws -> Value {
    var signals = Signals()
    do {
      return try signals.run { () async throws -> Value in
        try await withThrowingTaskGroup(of: Value.self) { [timeout] group in
          group.addTask { try await body() }
          group.addTask { try await Self.watch(for: timeout) }
          defer { group.cancelAll() }
          guard let result = try await group.next() else { throw CancellationError() }
          return result
        }
      }
    } catch ClientFailure.notSent(.expired) {
      throw Diagnostic(
        "the known members are too old to be trusted",
        remedy: "give a recent --trust, or more --trust-days")
    } catch is CancellationError {
      throw Diagnostic.environment("\(ClientFailure.unknown)", remedy: "see witan client status")
    } catch ClientFailure.declined(reason: "") {
      throw Diagnostic(
        "the application refuses the request",
        remedy: "give a key with tokens, or with the right to do this")
    } catch ClientFailure.superseded {
      throw Diagnostic.environment(
        "another client uses the same key; the request may have been executed",
        remedy: "give another --key")
    } catch let error where error is Aborted || error is any ApplicationRefusal {
      throw Diagnostic("\(error)", remedy: "nothing was changed")
    } catch let failure as ClientFailure {
      throw Diagnostic.environment("\(failure)", remedy: "see witan client status")
    }
  }

  /// Reports a long wait, and throws when the time is over.
  private static func watch<Value>(for timeout: Micros) async throws -> Value {
    let quiet = min(timeout, .seconds(5))
    try await Task.sleep(for: .microseconds(quiet.rawValue))
    if timeout > quiet { Log.print(.notice, "waiting for equal answers from a quorum of members") }
    try await Task.sleep(for: .microseconds((timeout - quiet).rawValue))
    throw Diagnostic.environment(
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
