import Glibc
import Witan
import WitanNode
import WitanText

/// `witan network create`
enum GenesisCommand {
  struct Options: Sendable {
    var keys: [String]?
    var name = "witan"
    var epochLength: UInt64 = 0
    var application = NodeApplication.store
    var owner: String?
    var out: String?
  }

  static let command: Command = Command(
    "create", .run, "create the genesis of a network",
    discussion: [
      "All nodes and clients of a network start with the same genesis. The members are numbered from 0 in "
        + "the order of their keys. 3f + 1 members tolerate f faulty ones.",
      "The application is a key-value store; a ledger with claims and rewards, whose first tokens belong to "
        + "--owner; or the L1 contracts of a rollup, with the members as validators and --owner as slasher.",
    ],
    options: Options(),
    parameters: [
      .option(
        "keys", \.keys, .list(of: .text("KEY"), count: 1...4_096, example: "a.key,b.key"),
        "the members' key files or public keys; required"),
      .option("name", \.name, .text("NAME"), "name of the network"),
      .option(
        "epoch-length", \.epochLength, .integer(0...(1 << 40)),
        "number of blocks after which members can change, 0 for never"),
      .option("application", \.application, .oneOf(), "application that the nodes run"),
      .option(
        "owner", \.owner, .text("KEY"), "key file or public key; required for ledger and rollup"),
      .option("out", \.out, .file, "new file for the genesis; required"),
    ],
    examples: [
      Example(
        "witan network create --keys a.key,b.key,c.key,d.key --out genesis",
        "a network of four members"),
      Example(
        "witan network create --keys a.key,b.key --epoch-length 256 --out genesis",
        "a pair whose members can change later"),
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
    let genesis = try make(
      keys.map { try publicKey($0) }, name: options.name, epochLength: options.epochLength,
      application: options.application, owner: options.owner.map { try publicKey($0, "--owner") })
    try TextFile.write(genesis.encoded, to: out)
    output.show([
      Fact("network", .string(genesis.digest.hex), "network"),
      Fact("members", .count(genesis.members.count), "members"),
      Fact(
        "faultyTolerated", .unsigned(genesis.members.quorum.faultBound.rawValue), "tolerated faults"
      ),
      Fact("file", .string(out), "file"),
    ])
    return .success
  }

  static func make(
    _ keys: [PublicKey], name: String, epochLength: UInt64 = 0,
    application: NodeApplication = .store, owner: PublicKey? = nil
  ) throws -> Genesis {
    var parameters = Parameters()
    parameters.epochLength = epochLength
    do {
      let members = keys.enumerated().map {
        Member(id: ReplicaID(UInt32($0)), key: $1, power: application.power)
      }
      let founding = owner.map { NodeApplication.Founding(owner: $0) }
      return try Genesis(
        name: name, members: members, parameters: parameters,
        applicationRoot: application.root(members, founding), application: founding?.encoded ?? [],
        timestamp: Micros(UInt64(time(nil)) * 1_000_000))
    } catch {
      throw Diagnostic(
        "no network can start with this: \(error)", remedy: "check --keys and --epoch-length")
    }
  }

  static func publicKey(_ text: String, _ option: String = "--keys") throws -> PublicKey {
    if let key = PublicKey(hex: text) { return key }
    do { return try KeyFile.read(from: text).publicKey } catch {
      throw Diagnostic("\(option): \(error)", remedy: "give a public key or a key file")
    }
  }
}
