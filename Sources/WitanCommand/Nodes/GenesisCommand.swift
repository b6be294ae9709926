import Glibc
import Witan
import WitanCrypto
import WitanNode
import WitanText

/// `witan genesis`
enum GenesisCommand {
  struct Options: Sendable {
    var keys: [String]?
    var name = "witan"
    var epochLength: UInt64 = 0
    var out: String?
  }

  static let command: Command = Command(
    "genesis", .run, "create the initial configuration of a network",
    discussion: [
      "All nodes and clients of a network start with the same genesis. The members are numbered from 0 in "
        + "the order of their keys. 3f + 1 members tolerate f faulty ones.",
      "The application is a key-value store.",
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
      .option("out", \.out, .file, "new file for the genesis; required"),
    ],
    examples: [
      Example(
        "witan genesis --keys a.key,b.key,c.key,d.key --out network.genesis",
        "a network of four members"),
      Example(
        "witan genesis --keys a.key,b.key --epoch-length 256 --out pair.genesis",
        "a pair whose members can change later"),
    ]
  ) { options, output in
    guard let out = options.out, let keys = options.keys else {
      throw Diagnostic(
        "\(options.keys == nil ? "--keys" : "--out") is missing",
        remedy: "give the members' keys and a new file")
    }
    let genesis = try make(
      keys.map(publicKey), name: options.name, epochLength: options.epochLength)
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

  static func make(_ keys: [PublicKey], name: String, epochLength: UInt64 = 0) throws -> Genesis {
    var parameters = Parameters()
    parameters.epochLength = epochLength
    parameters.batchDelay = .milliseconds(20)
    do {
      return try Genesis(
        name: name,
        members: keys.enumerated().map { Member(id: ReplicaID(UInt32($0)), key: $1) },
        parameters: parameters, applicationRoot: KeyValueStore().root,
        timestamp: Micros(UInt64(time(nil)) * 1_000_000))
    } catch {
      throw Diagnostic("no network can start with this: \(error)", remedy: "change it")
    }
  }

  static func publicKey(_ text: String) throws -> PublicKey {
    if let key = PublicKey(hex: text) { return key }
    do { return try KeyFile.read(from: text).publicKey } catch {
      throw Diagnostic("--keys: \(error)", remedy: "give a public key or a key file")
    }
  }
}
