import Witan
import WitanNode
import WitanText

/// `witan network create`
struct GenesisCommand<Network: NetworkOptions>: Sendable {
  var keys: [String]?
  var name = "witan"
  var settings: [Parameters.Setting] = []
  var administrators: [String]?
  var clients: [String]?
  var network = Network()
  var out: String?

  static var command: Command {
    Command(
      "create", .run, "create the genesis of a network",
      discussion: [
        "All nodes and clients of a network start with the same genesis. The members are numbered from 0 in "
          + "the order of their keys. Four members tolerate one that fails or lies, and seven tolerate two. With fewer than four, none may fail."
      ],
      options: Self(),
      parameters: [
        .option(
          "keys", \.keys, .keys,
          "the members' key files or public keys; required"),
        .option("name", \.name, .text("NAME"), "name of the network"),
        .option(
          "administrators", \.administrators, .keys,
          "administrators' keys; a majority of them can change the network, as can a quorum of members"
        ),
        .option(
          "clients", \.clients, .keys,
          "keys of the only clients to serve (default: serve everyone)"),
        .repeatable(
          "set", \.settings, .setting,
          "set a network parameter; witan network set --help lists them"),
        .option("out", \.out, .file, "new file for the genesis; required"),
      ] + Network.genesisParameters.map { $0.lifted(into: \.network) },
      examples: [
        Example(
          "witan network create --keys a.key,b.key,c.key,d.key --out genesis",
          "a network of four members"),
        Example(
          "witan network create --keys a.key --administrators admin.key --out genesis",
          "a single node, whose administrator can add others"),
      ]
    ) { try $0.run($1) }
  }

  private func run(_ output: Output) throws -> ExitCode {
    guard let out, let keys else {
      throw WitanError(
        "\(keys == nil ? "--keys" : "--out") is missing",
        remedy: "give the members' keys and a new file")
    }
    var draft = try GenesisDraft(
      name: name, keys: keys.map { try PublicKey(argument: $0) },
      administrators: (administrators ?? []).map {
        try PublicKey(argument: $0, of: "--administrators")
      }, settings: settings)
    draft.clients = try clients?.map { try PublicKey(argument: $0, of: "--clients") }
    let genesis = try network.genesis(from: draft)
    try TextFile.create(out)
    try TextFile.write(genesis.encoded, to: out)
    let facts = [
      Fact("network", .string(genesis.digest.hex), "network"),
      Fact("members", .count(genesis.members.count), "members"),
    ]
    ShowCommand.show(
      facts + genesis.members.toleranceFacts + [Fact("file", .string(out), "file")], to: output)
    return .success
  }
}
