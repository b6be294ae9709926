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
    var waits = false

    var publicKeys: [PublicKey] {
      get throws { try keys.map { try PublicKey(argument: $0, of: "KEY") } }
    }

    func member(or power: VotingPower) throws -> Member {
      Member(
        id: ReplicaID(id ?? 0), key: try PublicKey(argument: word ?? "", of: "KEY"),
        power: self.power.map { VotingPower($0) } ?? power)
    }
  }

  package static func command(creatingWith create: Command) -> Command {
    Command(
      "network", .run, "create a network, and change it while it runs",
      discussion: [
        "A change needs the approval of most administrators, or of a quorum of members: each gives the same "
          + "command with its --key. With --cluster, the default is the cluster's administrator. Members and "
          + "parameters change some seconds after the nodes are ready for it."
      ],
      examples: [
        Example(
          "witan network create --keys a.key,b.key --out genesis", "creates a network of two"),
        Example(
          "witan network --cluster net show", "prints the members, parameters and pending changes"),
      ], subcommands: [create, show] + changes)
  }

  private static let id: Parameter<Options> = .operand(
    \.id, .integer(0...UInt32.max), isRequired: true, "the replica's number")
  private static let member: [Parameter<Options>] = [
    id, .operand(\.word, .text("KEY", .files), isRequired: true, "its public key or key file"),
    .option(
      "power", \.power, .integer(1...(1 << 60)),
      "its voting power (default: its own, or the lowest)"),
  ]
  private static let keys: [Parameter<Options>] = [
    .operands(\.keys, .text("KEY", .files), atLeastOne: true, "public keys or key files")
  ]

  private static let changes: [Command] = [
    change("add", "add a member, once its node has the state", like: "4 new.key", member) {
      .add(try $0.member(or: $1.nextMembers.map(\.power).min() ?? 1))
    },
    change("remove", "remove a member", like: "3", [id]) { own, _ in .remove(ReplicaID(own.id ?? 0))
    },
    change("replace", "give a member another key or voting power", like: "2 new.key", member) {
      own, now in
      .replace(try own.member(or: now.nextMembers.first { $0.id.rawValue == own.id }?.power ?? 1))
    },
    change(
      "set", "change parameters", like: "storage-quota=10GiB",
      [
        .operands(
          \.settings, .setting, atLeastOne: true, Parameters.fields.map(\.name).listed(by: "or"))
      ]
    ) { own, _ in .set(Dictionary(own.settings.map { ($0.field.name, $0.value) }) { $1 }) },
    change(
      "upgrade", "move on to a later program, once a quorum runs it", like: "--revision 2",
      [
        .option("revision", \.revision, .integer(1...(1 << 31)), "revision of the application"),
        .option("protocol", \.version, .integer(1...(1 << 31)), "version of Witan's protocol"),
      ]
    ) { own, _ in
      .set(["revision": own.revision, "protocol-version": own.version].compactMapValues(\.self))
    },
    change("cancel", "withdraw the pending changes", like: "", []) { _, _ in .cancel },
    change("administrators", "replace the administrators", like: "a.key b.key c.key", keys) {
      own, _ in
      .administrators(try own.publicKeys)
    },
    change(
      "restrict", "serve only permitted clients, or all", like: "on",
      [.operand(\.isOn, .onOff, isRequired: true, "whether clients need a permission")]
    ) { own, _ in .restrict(own.isOn ?? true) },
    change("permit", "permit clients", like: "client.key", keys) { own, _ in
      .permit(try own.publicKeys)
    },
    change("revoke", "revoke permissions", like: "client.key", keys) { own, _ in
      .revoke(try own.publicKeys)
    },
    change(
      "approve", "approve a change that another operator began", like: "a16663616e63656ca0",
      [
        .operand(
          \.word, .text("CHANGE"), isRequired: true, "the text that the first command printed")
      ]
    ) { own, _ in
      if let change = try? CBOR.decode(NetworkChange.self, from: Hex.decode(own.word ?? "") ?? []) {
        return change
      }
      throw Diagnostic("CHANGE isn't a change", remedy: "copy it from the first operator's output")
    },
  ]

  private static func client(_ options: ClientOptions) throws -> ApplicationClient<NoApplication> {
    var options = options
    options.key = options.key ?? options.cluster.map { "\($0)/admin.key" }
    return try options.client(of: NoApplication.self)
  }

  private static func change(
    _ name: String, _ summary: String, like example: String, _ parameters: [Parameter<Options>],
    _ make: @escaping @Sendable (Options, Governance) throws -> NetworkChange
  ) -> Command {
    let words = example.isEmpty ? name : "\(name) \(example)"
    return .client(
      name, summary, options: Options(), parameters: parameters,
      examples: [
        Example("witan network --cluster net \(words)", "in a cluster on this machine"),
        Example(
          "witan network --cluster net --key my.key \(words)", "with another key"),
      ]
    ) { own, options, output in
      guard options.key != nil || options.cluster != nil else {
        throw Diagnostic(
          "--key is missing", remedy: "give the key file of an administrator or a member")
      }
      let client = try client(options)
      let change = try make(own, options.wait { try await client.governance() })
      let approval = try options.wait { try await client.approve(change) }
      if case .refused(let reason) = approval {
        throw Diagnostic("the change is refused: \(reason)", remedy: "see witan network show")
      }
      let text = Hex.encode(try CBOR.encode(change))
      output.show([
        Fact("change", .string("\(change)"), "change"),
        Fact(
          "adopted", .bool(approval == .adopted), "result",
          approval == .adopted
            ? "adopted" : "needs further approvals: \(output.program) network approve \(text)"),
        Fact("text", .string(text)),
      ])
      return .success
    }
  }

  private static let show: Command = .client(
    "show", "print the members, parameters and pending changes", options: Options(),
    parameters: [.flag("wait", \.waits, "first wait until no change is pending")],
    examples: [
      Example("witan network --cluster net show", "prints them as a table"),
      Example("witan network --cluster net show --json", "prints them as JSON"),
    ]
  ) { own, options, output in
    let client = try client(options)
    let end = SystemClock.uptime + options.timeout
    var governance = try options.wait { try await client.governance() }
    while own.waits, governance.pending != nil || governance.hasChanged, SystemClock.uptime < end {
      governance = try options.wait {
        try await Task.sleep(for: .milliseconds(250))
        return try await client.governance()
      }
    }
    func list(_ key: String, _ title: String, _ members: [Member]) -> [Fact] {
      let records = members.map { member -> JSON in
        [
          "replica": .count(member.id.rawValue), "power": .unsigned(member.power.rawValue),
          "key": .string(member.key.hex),
        ]
      }
      return [Fact(key, .array(records))]
        + members.map { .text("\(title) \($0.id)", "\($0.key.hex), power \($0.power)") }
    }
    var facts = list("members", "member", governance.members.members)
    facts.append(Fact("administrators", .array(governance.administrators.map { .string($0.hex) })))
    facts += governance.administrators.map { .text("administrator", $0.hex) }
    facts.append(Fact("restricted", .bool(governance.isRestricted), "restricted"))
    for field in Parameters.fields {
      let now = field.get(governance.parameters)
      let next = field.get(governance.pending?.parameters ?? governance.parameters)
      let text = field.text(now) + (next == now ? "" : ", next \(field.text(next))")
      facts.append(Fact(field.name, .unsigned(now), field.name, text))
    }
    facts += list("nextMembers", "next member", governance.pending?.members ?? [])
    facts += governance.approvers.map { .text("open approval of", $0.hex) }
    let awaited = governance.awaited.map { "\($0.id)" }
    let progress =
      awaited.isEmpty
      ? "at block \(governance.plannedEnd)" : "waits for \(awaited.listed(by: "and"))"
    facts.append(
      Fact(
        "pending", .bool(governance.pending != nil), "pending change",
        governance.pending == nil ? "none" : progress))
    if governance.isMigrationAborted {
      facts.append(
        Fact(
          "aborted", .bool(true), "migration",
          "aborted: the earlier revision applies; see the nodes' logs", .bad))
    }
    output.show(facts)
    if governance.isMigrationAborted { return .bad }
    return own.waits && governance.pending != nil ? .environment : .success
  }
}
