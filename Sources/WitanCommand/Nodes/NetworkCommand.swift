import Witan
import WitanNode
import WitanText

/// `witan network`: the genesis and the members.
enum NetworkCommand {
  private struct Options: Sendable {
    var id: UInt32?
    var key: String?
  }

  static let command: Command = Command(
    "network", .run, "create a network, and change its members",
    discussion: [
      "Changes take effect with the next epoch. They need a genesis with --epoch-length."
    ],
    examples: [
      Example("witan network create --keys a.key,b.key --out genesis", "creates a network of two"),
      Example("witan network --cluster net show", "prints the members"),
    ], subcommands: [GenesisCommand.command, show, add, remove, replace])

  private static let show: Command = .client(
    "show", "print the members", options: Options(), parameters: [],
    examples: [
      Example("witan network --cluster net show", "prints a line for each member"),
      Example("witan network --cluster net show --json", "prints them as JSON Lines"),
    ]
  ) { _, options, output in
    try options.expect(.store)
    let client = try options.client()
    // The reply reveals later epochs to the client.
    _ = try options.wait { try await requestedMembers(client) }
    output.show(
      client.bytes.members.members.map {
        [
          Fact("replica", .count($0.id.rawValue), "replica", "\($0.id)"),
          Fact("power", .unsigned($0.power.rawValue), "voting power"),
          Fact("key", .string($0.key.hex), "key"),
        ]
      })
    return .success
  }

  private static let add = change("add", "add a member", like: "4 new.key") { id, key, members in
    guard let key, !members.contains(where: { $0.id == id }) else {
      throw Diagnostic("\(id) is a member already", remedy: "use replace to change its key")
    }
    members.append(Member(id: id, key: key))
  }

  private static let remove = change("remove", "remove a member", like: "3") { id, _, members in
    members.remove(at: try index(of: id, in: members))
  }

  private static let replace = change("replace", "give a member another key", like: "2 new.key") {
    id, key, members in
    let index = try index(of: id, in: members)
    members[index] = Member(id: id, key: key ?? members[index].key, power: members[index].power)
  }

  private static func index(of id: ReplicaID, in members: [Member]) throws -> Int {
    if let index = members.firstIndex(where: { $0.id == id }) { return index }
    throw Diagnostic("\(id) isn't a member", remedy: "see witan network show")
  }

  /// A command that changes the members. It takes a key if the example has one.
  private static func change(
    _ name: String, _ summary: String, like example: String,
    _ apply: @escaping @Sendable (ReplicaID, PublicKey?, inout [Member]) throws -> Void
  ) -> Command {
    let operands: [Parameter<Options>] = [
      .operand(\.id, .integer(0...UInt32.max), isRequired: true, "the replica's number"),
      .operand(\.key, .text("KEY", .files), isRequired: true, "its public key or key file"),
    ]
    return .client(
      name, summary, options: Options(),
      parameters: Array(operands.prefix(example.split(separator: " ").count)),
      examples: [
        Example("witan network --cluster net \(name) \(example)", "in a cluster on this machine"),
        Example("witan network --genesis genesis --peers 0=a:7600 \(name) \(example)", "elsewhere"),
      ]
    ) { own, options, output in
      try options.expect(.store)
      let epoch = try options.genesisAlone().parameters.epochLength
      guard epoch > 0 else {
        throw Diagnostic(
          "the members of this network never change",
          remedy: "create its genesis with --epoch-length")
      }
      let key = try own.key.map { try GenesisCommand.publicKey($0, "KEY") }
      let client = try options.client()
      var members = try
        (options.wait { try await requestedMembers(client) } ?? client.bytes.members)
        .members
      try apply(ReplicaID(own.id ?? 0), key, &members)
      do { members = try Membership(members).members } catch {
        throw Diagnostic("these members can't form an epoch: \(error)", remedy: "change others")
      }
      let command = KeyValueStore.Command.reconfigure(members: members)
      let done = try options.wait { try await client.submit(command) }
      output.show([
        Fact("members", .count(members.count), "members"),
        Fact(
          "afterBlock", .unsigned((done.block.rawValue + epoch - 1) / epoch * epoch),
          "after block"),
      ])
      return .success
    }
  }

  /// The members after an earlier change, which may still wait for the end of its epoch. Nil if there
  /// was none.
  private static func requestedMembers(_ client: ApplicationClient<KeyValueStore>) async throws
    -> Membership?
  {
    try await client.read(KeyValueStore.members).flatMap { try? Membership($0) }
  }
}
