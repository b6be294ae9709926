import CWitanSystem
import Witan
import WitanNode
import WitanText

/// `witan network`: the genesis, and changes of a running network.
package enum NetworkCommand {
  private struct Options: Sendable {
    var id: UInt32?
    var word: String?
    var power: UInt64?
    var keys: [String] = []
    var settings: [Parameters.Setting] = []
    var revision: UInt64?
    var version: UInt64?
    var isOn: Bool?
    var isFollower = false
    var file: String?

    var publicKeys: [PublicKey] {
      get throws { try keys.map { try PublicKey(argument: $0, of: "KEY") } }
    }

    func member(or power: VotingPower) throws -> Member {
      Member(
        id: ReplicaID(id ?? 0), key: try PublicKey(argument: word ?? "", of: "KEY"),
        power: self.power.map { VotingPower($0) } ?? power)
    }
  }

  package static func command(
    of applications: [any NodeApplication.Type], creatingWith create: Command
  ) -> Command {
    Command(
      "network", .run, "create a network, and change it while it runs",
      discussion: [
        "A change needs the approval of a majority of administrators, or of a quorum of members: each runs the same "
          + "command with their own --key. With --cluster, the default key is the cluster's administrator. Members and "
          + "parameters change some seconds after the nodes are ready for it."
      ],
      examples: [
        Example(
          "witan network create --keys a.key,b.key,c.key,d.key --out genesis",
          "creates a network of four members"),
        Example(
          "witan network --cluster net show", "prints the members, parameters and pending changes"),
      ],
      subcommands: [create, ShowCommand.command(of: applications)] + changes + OfflineCommands.all)
  }

  private static let id: Parameter<Options> = .operand(
    \.id, .integer(0...UInt32.max), isRequired: true, "the replica's number")
  private static let member: [Parameter<Options>] = [
    id, .operand(\.word, .text("KEY", .files), isRequired: true, "its public key or key file"),
    .option(
      "power", \.power, .integer(1...(1 << 60)),
      "the member's voting power (default: unchanged; for a new member, the lowest of any member)"),
  ]
  private static let keys: [Parameter<Options>] = [
    .operands(\.keys, .text("KEY", .files), atLeastOne: true, "public keys or key files")
  ]

  private static let changes: [Command] = [
    change(
      "add", "add a follower, or a member once its node has caught up", like: "4 new.key",
      member + [
        .flag(
          "follower", \.isFollower,
          "add a node without a vote, which sees all blocks and the whole state")
      ]
    ) { own, now in
      let member = try own.member(or: now.nextMembers.map(\.power).min() ?? 1)
      guard own.isFollower else { return .add(member) }
      guard own.power == nil else {
        throw WitanError("a follower has no voting power", remedy: "leave out --power")
      }
      return .addFollower(member.id, key: member.key)
    },
    change("remove", "remove a member or a follower", like: "3", [id]) { own, _ in
      .remove(ReplicaID(own.id ?? 0))
    },
    change("replace", "give a member another key or voting power", like: "2 new.key", member) {
      own, now in
      .replace(try own.member(or: now.nextMembers.first { $0.id.rawValue == own.id }?.power ?? 1))
    },
    change(
      "set", "change the network's parameters", like: "storage-quota=10GiB",
      [
        .operands(
          \.settings, .setting, atLeastOne: true, Parameters.fields.map(\.name).listed(by: "or"))
      ]
    ) { own, _ in .set(Dictionary(own.settings.map { ($0.field.name, $0.value) }) { $1 }) },
    change(
      "upgrade", "switch to a newer version, once a quorum has it", like: "--revision 2",
      [
        .option(
          "revision", \.revision, .integer(1...(1 << 31)), "application revision to switch to"),
        .option(
          "protocol", \.version, .integer(1...(1 << 31)),
          "version of Witan's protocol to switch to"),
      ]
    ) { own, _ in
      .set(["revision": own.revision, "protocol-version": own.version].compactMapValues(\.self))
    },
    change("cancel", "withdraw the pending changes, and your approvals", like: "", []) {
      _, _ in .cancel
    },
    change("administrators", "replace the administrators", like: "a.key b.key c.key", keys) {
      own, _ in
      .administrators(try own.publicKeys)
    },
    change(
      "restrict", "serve only permitted clients (on), or everyone (off)", like: "on",
      [.operand(\.isOn, .onOff, isRequired: true, "whether clients need a permission")]
    ) { own, _ in .restrict(own.isOn ?? true) },
    change("permit", "let clients use the network", like: "client.key", keys) { own, _ in
      .permit(try own.publicKeys)
    },
    change("revoke", "revoke clients' permissions", like: "client.key", keys) { own, _ in
      .revoke(try own.publicKeys)
    },
  ]

  static func client(_ options: ClientOptions, mayLackKey: Bool) throws -> ApplicationClient<
    NoApplication
  > {
    var options = options
    if let file = options.cluster.map({ "\($0)/admin.key" }), !mayLackKey || witan_exists(file) {
      options.key = options.key ?? file
    }
    return try options.client(of: NoApplication.self)
  }

  private static func change(
    _ name: String, _ summary: String, like example: String, _ parameters: [Parameter<Options>],
    _ make: @escaping @Sendable (Options, Governance) throws -> NetworkChange
  ) -> Command {
    let words = example.isEmpty ? name : "\(name) \(example)"
    return .client(
      name, summary, options: Options(),
      parameters: parameters + [
        .option(
          "prepare", \.file, .file,
          "write the change to this new file for witan network sign, instead of approving it")
      ],
      examples: [
        Example(
          "witan network --cluster net \(words)",
          "approves the change as the administrator of a local cluster"),
        Example(
          "witan network --cluster net --key net/r0/key \(words)",
          "approves the change with the key of member 0"),
      ]
    ) { own, options, output in
      guard own.file != nil || options.key != nil || options.cluster != nil else {
        throw WitanError(
          "--key is missing", remedy: "give the key file of an administrator or a member")
      }
      let client = try client(options, mayLackKey: own.file != nil)
      let governance = try options.wait { try await client.governance() }
      let change = try make(own, governance)
      if let warning = governance.faultWarning(after: change) {
        output.warning("after this change, \(warning)")
      }
      if let file = own.file {
        try OfflineCommands.prepare(change, in: file, with: client, options, output)
      } else {
        try show(options.wait { try await client.approve(change) }, of: change, to: output)
      }
      return .success
    }
  }

  static func show(_ approval: Approval, of change: NetworkChange, to output: Output) throws {
    if case .refused(let reason) = approval {
      throw WitanError("the change is refused: \(reason)", remedy: "see witan network show")
    }
    output.show([
      Fact("change", .string(change.words()), "change"),
      Fact(
        "adopted", .bool(approval == .adopted), "result",
        approval == .adopted
          ? "adopted" : "needs further approvals: the others give the same command"),
    ])
  }
}
