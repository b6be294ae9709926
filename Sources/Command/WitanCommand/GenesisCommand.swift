import Witan
import WitanLedgerCommands
import WitanNode
import WitanProgram
import WitanRollupCommands
import WitanText

/// `witan network create`
struct GenesisCommand: Sendable {
  var keys: [String]?
  var name = "witan"
  var settings: [Parameters.Setting] = []
  var administrators: [String]?
  var clients: [String]?
  var application = BuiltInApplication.store
  var owner: String?
  var validators: [String]?
  var rollup = RollupSettings()
  var term: Micros?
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
      LedgerApplication.term.lifted(into: \.term),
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
    let validators = try (options.validators ?? []).map {
      try PublicKey(argument: $0, of: "--validators")
    }
    let owner = try options.owner.map { try PublicKey(argument: $0, of: "--owner") }
    var draft = try GenesisDraft(
      name: options.name, keys: keys.map { try PublicKey(argument: $0) },
      administrators: (options.administrators ?? []).map {
        try PublicKey(argument: $0, of: "--administrators")
      }, settings: options.settings)
    draft.clients = try options.clients?.map { try PublicKey(argument: $0, of: "--clients") }
    let genesis = try options.application.genesis(
      from: draft, owner: owner, validators: validators, rollup: options.rollup, term: options.term)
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
}
