import Witan
import WitanNode
import WitanService
import WitanText

/// `witan client`: a client of the nodes that `witan node` runs.
package enum ClientCommand {
  private struct Options: Sendable {
    var folder: String?
    var file: String?
  }

  /// What `status` is asked to confirm with its exit code.
  private struct Conditions: Sendable {
    var member: UInt32?
    var tolerated: Int?

    func unmet(by health: NetworkHealth) -> String? {
      if let id = member.map({ ReplicaID($0) }) {
        guard health.members.seat(of: id) != nil else { return "\(id) isn't a member" }
        if let problem = health.problem(of: id) { return problem }
      }
      guard let tolerated, health.toleratedFailures ?? -1 < tolerated else { return nil }
      return "the network \(health.headline)"
    }
  }

  package static func command(
    of applications: [any NodeApplication.Type], adding own: [Command], files: ApplicationFiles?
  ) -> Command {
    let typed =
      CallCommands(applications: applications).all + RowCommands(applications: applications).all
    return Command(
      "client", .run, "use the nodes of a network",
      discussion: [
        "No single replica is trusted: a result needs equal answers of a quorum, or a proof. Options "
          + "may come before or after the command."
      ],
      examples: [
        Example("witan client --cluster net status", "shows the nodes of a cluster"),
        Example("witan client schema", "describes the application's commands"),
      ],
      subcommands: typed + own + [
        VerifyCommand.command(of: applications, files), AuditCommand.command, status, checkpoint,
      ])
  }

  private static let checkpoint: Command = .client(
    "checkpoint", "write the latest checkpoint of a node that you trust",
    discussion: [
      "Where stake chooses the members, the genesis is trusted for 14 days. After that, clients and new nodes "
        + "start from a checkpoint, with --trust."
    ], options: Options(),
    parameters: [
      .operand(\.folder, .text("DATA", .files), isRequired: true, "the node's data folder"),
      .operand(\.file, .file, isRequired: true, "a new file for the checkpoint"),
    ], network: ClientOptions.offline,
    examples: [
      Example("witan client --cluster net checkpoint net/r0/data latest", "writes a checkpoint"),
      Example(
        "witan client --genesis net/genesis checkpoint net/r1/data latest",
        "writes a checkpoint, given a genesis instead of a cluster folder"),
    ]
  ) { own, options, output in
    let checkpoint = try TrustedCheckpoint(
      latestIn: own.folder ?? "", of: options.genesisAlone(),
      from: options.checkpoint.map { try TrustedCheckpoint(file: $0) })
    try TextFile.create(own.file ?? "")
    try TextFile.write(checkpoint.encoded, to: own.file ?? "")
    output.show([
      Fact("block", .unsigned(checkpoint.certificate.sequence.rawValue), "block"),
      Fact("epoch", .unsigned(checkpoint.certificate.summary.epoch.rawValue), "epoch"),
      Fact("digest", .string(checkpoint.digest.hex), "digest"),
    ])
    return .success
  }

  private static let status: Command = .client(
    "status", "ask each replica for its state",
    discussion: ["Exits with 1 if the condition of --member or --tolerates isn't met."],
    options: Conditions(),
    parameters: [
      .option(
        "member", \.member, .integer(0...UInt32.max), "require that this member votes and keeps up"),
      .option(
        "tolerates", \.tolerated, .integer(0...1_000),
        "require that this many further members may fail"),
    ],
    examples: [
      Example("witan client --cluster net status", "prints a line for each member"),
      Example(
        "witan client --cluster net status --member 2 --tolerates 1",
        "succeeds if r2 votes, and one member may fail"),
      Example("witan client --cluster net status --json", "prints them as JSON Lines"),
    ]
  ) { conditions, options, output in
    let client = try options.client(of: NoApplication.self)
    // Members that don't answer are a result, and not an error.
    let statuses = try ClientOptions().wait {
      await client.statuses(within: min(options.timeout, .seconds(3)))
    }
    let replicas = client.members.members.map(\.id)
    let health = NetworkHealth(of: client.members, statuses: statuses)
    output.line(
      statuses.isEmpty
        ? "No member answers: they or the node of --through are down, or an option is wrong."
        : "The network \(health.headline).")
    output.show(
      replicas.map { id in
        let status = statuses[id]
        func number(_ key: String, _ title: String) -> Fact {
          Fact(key, status?[key] ?? nil, title, status?[key]?.text ?? "-")
        }
        return [
          Fact("replica", .count(id.rawValue), "replica", "\(id)"),
          .verdict("answers", status != nil),
          .verdict("votes", status?["votes"] == .bool(true)),
          number("view", "view"), number("leader", "leader"), number("executed", "block"),
          number("stable", "checkpoint"), number("waitingRequests", "waiting"),
          number("executedRequests", "requests"),
          Fact(
            "swift", status?["swift"] ?? nil, "Swift",
            status?["swift"]?.string.map { String($0.harmless.prefix(8)) } ?? "-"),
          Fact("fetchedBytes", status?["fetchedBytes"] ?? nil),
          Fact("migration", status?["migration"] ?? nil),
          Fact("stuckBlock", status?["stuckBlock"] ?? nil),
          Fact("solverProblem", status?["solverProblem"] ?? nil),
          Fact("stateProblem", status?["stateProblem"] ?? nil),
          Fact("lastScrubMillis", status?["lastScrubMillis"] ?? nil),
          Fact("alarmProblem", status?["alarmProblem"] ?? nil),
          Fact("toleratedFailures", .optional(health.toleratedFailures) { .count($0) }),
          Fact("problem", .optional(health.problem(of: id), JSON.string)),
        ]
      })
    for id in replicas {
      // The table shows the other reasons.
      if statuses[id]?["votes"] == .bool(true), let problem = health.problem(of: id) {
        output.line("Not counted: \(problem).")
      }
      if let revision = statuses[id]?["migration"]?.unsigned {
        output.line("\(id) is migrating its state to revision \(revision).")
      }
      if let block = statuses[id]?["stuckBlock"]?.unsigned {
        output.line("\(id) is stuck in block \(block); its log names the sender and the command.")
      }
      if let problem = statuses[id]?["alarmProblem"]?.string {
        output.line("\(id) reports that \(problem.harmless); its log has the reason.")
      }
      if let problem = statuses[id]?["stateProblem"]?.string {
        output.line("\(id) reports that \(problem.harmless).")
      }
      if let problem = statuses[id]?["solverProblem"]?.string {
        output.line("\(id) checks no claims: \(problem.harmless)")
      }
    }
    if Set(replicas.compactMap { statuses[$0]?["swift"]?.string }).count > 1 {
      output.line("The nodes run different versions of Swift, and may compute different states.")
    }
    guard !statuses.isEmpty else { return .environment }
    guard let reason = conditions.unmet(by: health) else { return .success }
    output.warning(reason)
    return .bad
  }
}
