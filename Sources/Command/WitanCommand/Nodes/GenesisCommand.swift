import CWitanSystem
import Witan
import WitanNode
import WitanProofs
import WitanText

/// `witan network create`
struct GenesisCommand: Sendable {
  var keys: [String]?
  var name = "witan"
  var settings: [Parameters.Setting] = []
  var administrators: [String]?
  var clients: [String]?
  var application = NodeApplication.store
  var owner: String?
  var validators: [String]?
  var rollup = RollupSettings()
  var out: String?

  static let command: Command = Command(
    "create", .run, "create the genesis of a network",
    discussion: [
      "All nodes and clients of a network start with the same genesis. The members are numbered from 0 in "
        + "the order of their keys. 3f + 1 members tolerate f faulty ones.",
      "The application is a key-value store; a ledger with claims and rewards, whose first tokens belong to "
        + "--owner; or the L1 contracts of a rollup, with its first --validators, and --owner as slasher.",
    ],
    options: Self(),
    parameters: [
      .option(
        "keys", \.keys, .keys,
        "the members' key files or public keys; required"),
      .option("name", \.name, .text("NAME"), "name of the network"),
      .option(
        "administrators", \.administrators, .keys,
        "keys of which a majority can change the network; a quorum of members always can"),
      .option("clients", \.clients, .keys, "the only clients that are served (default: all)"),
      .repeatable("set", \.settings, .setting, "a parameter; witan network set --help lists them"),
      .option("application", \.application, .oneOf(), "application that the nodes run"),
      .option(
        "owner", \.owner, .text("KEY"), "key file or public key; required for ledger and rollup"),
      .option("out", \.out, .file, "new file for the genesis; required"),
      .option(
        "validators", \.validators, .keys,
        "the keys of a rollup's first validators, numbered from 0"),
    ] + RollupSettings.parameters.map { $0.lifted(into: \.rollup) },
    examples: [
      Example(
        "witan network create --keys a.key,b.key,c.key,d.key --out genesis",
        "a network of four members"),
      Example(
        "witan network create --keys a.key --administrators admin.key --out genesis",
        "a single node, whose administrator can add others"),
    ]
  ) { options, output in
    guard let out = options.out, let keys = options.keys else {
      throw Diagnostic(
        "\(options.keys == nil ? "--keys" : "--out") is missing",
        remedy: "give the members' keys and a new file")
    }
    guard (options.owner == nil) == (options.application == .store) else {
      throw options.owner == nil
        ? Diagnostic("--owner is missing", remedy: "give a key from witan keygen")
        : Diagnostic(
          "a store has no --owner", remedy: "leave it out, or give another --application")
    }
    let validators = try (options.validators ?? []).map { try publicKey($0, "--validators") }
    let owner = try options.owner.map { try publicKey($0, "--owner") }
    let genesis = try make(
      keys.map { try publicKey($0) }, name: options.name, settings: options.settings,
      administrators: (options.administrators ?? []).map { try publicKey($0, "--administrators") },
      clients: options.clients?.map { try publicKey($0, "--clients") },
      founding: options.rollup.founding(options.application, owner: owner, validators: validators))
    try TextFile.create(out)
    try TextFile.write(genesis.encoded, to: out)
    let tolerated = genesis.members.toleratedFailures(among: genesis.members.members.map(\.id))
    output.show([
      Fact("network", .string(genesis.digest.hex), "network"),
      Fact("members", .count(genesis.members.count), "members"),
      Fact("faultyTolerated", .count(tolerated ?? 0), "tolerated faults"),
      Fact("file", .string(out), "file"),
    ])
    return .success
  }

  static func make(
    _ keys: [PublicKey], name: String, settings: [Parameters.Setting] = [],
    administrators: [PublicKey] = [], clients: [PublicKey]? = nil,
    founding: NodeApplication.Founding? = nil
  ) throws -> Genesis {
    var parameters = Parameters()
    let application = founding?.application ?? .store
    parameters.apply(settings)
    // A ledger's members follow its stakes. Shorter epochs would also shorten the leaders' turns.
    if application == .ledger { parameters.epochLength = parameters.checkpointInterval &* 4 }
    parameters.apply(settings)
    do {
      let members = keys.enumerated().map {
        Member(id: ReplicaID(UInt32($0)), key: $1, power: application.power)
      }
      if application != .store, parameters.solver == .none { parameters.solver = try Claim.solver }
      return try Genesis(
        name: name, members: members, parameters: parameters,
        applicationName: application.rawValue,
        applicationRoot: NodeApplication.root(members, founding),
        applicationData: founding?.encoded ?? [],
        timestamp: .seconds(witan_time_of_day() / 1_000_000_000), administrators: administrators,
        clients: clients)
    } catch {
      throw Diagnostic(
        "no network can start with this: \(error)", remedy: "check the keys and --set")
    }
  }

  static func publicKey(_ text: String, _ option: String = "--keys") throws -> PublicKey {
    if let key = PublicKey(hex: String(text.trimmingPrefix("0x"))) { return key }
    return try KeyFile.read(text, of: option, remedy: "give a public key or a key file").publicKey
  }
}
