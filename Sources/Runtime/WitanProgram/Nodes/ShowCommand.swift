import Witan
import WitanClient
import WitanEvents
import WitanSystem
import WitanText

/// `witan network show`: a genesis file, or a running network with its open changes.
enum ShowCommand {
  private struct Options: Sendable { var waits = false }

  static func command(of applications: [any NodeApplication.Type]) -> Command {
    .client(
      "show", "print the members, parameters and open changes, or a genesis",
      discussion: [
        "With --genesis and without --peers, it prints that file, and needs no network."
      ],
      options: Options(),
      parameters: [.flag("wait", \.waits, "first wait until no change is pending")],
      examples: [
        Example("witan network --cluster net show", "prints a running network"),
        Example("witan network show --genesis net/genesis", "prints a genesis, before you join it"),
      ]
    ) { own, options, output in
      if options.cluster == nil, options.peers ?? options.through == nil, !own.waits {
        let genesis = try options.genesisAlone()
        show(
          facts(of: genesis, founding: try? applications.find(for: genesis).founding(of: genesis)),
          to: output)
        return .success
      }
      let client = try NetworkCommand.client(options, mayLackKey: true)
      let end = SystemClock.uptime + options.timeout
      var governance = try options.wait { try await client.governance() }
      while own.waits, governance.pending != nil || governance.hasChanged, SystemClock.uptime < end
      {
        governance = try options.wait {
          try await Task.sleep(for: .milliseconds(250))
          return try await client.governance()
        }
      }
      show(facts(of: governance) + openChanges(in: governance, program: output.program), to: output)
      if governance.isMigrationAborted { return .bad }
      return own.waits && governance.pending != nil ? .environment : .success
    }
  }

  /// A table would shorten what doesn't fit the terminal, and so could hide a key.
  static func show(_ facts: [Fact], to output: Output) {
    let width = facts.compactMap(\.title?.count).max() ?? 0
    for fact in facts {
      guard let title = fact.title else { continue }
      let gap = String(repeating: " ", count: width + 2 - title.count)
      output.line(
        output.paint(title, .faint) + gap + output.paint(fact.cell.text.harmless, fact.cell.style))
    }
    output.record(facts.json)
  }

  private static func facts(of genesis: Genesis, founding: JSON?) -> [Fact] {
    let members = genesis.members.members
    var facts = [
      Fact("network", .string(genesis.digest.hex), "network"),
      Fact("name", .string(genesis.name), "name", genesis.name.quoted),
      Fact("time", .unsigned(genesis.timestamp.rawValue), "time", Micros(genesis.timestamp).date),
      Fact(
        "application", .string(genesis.applicationName), "application",
        genesis.applicationName.quoted),
      Fact("firstState", .string(genesis.applicationRoot.hex), "its first state"),
      Fact(
        "applicationData", .string(Hex.encode(genesis.applicationData)),
        founding == nil ? "its data" : nil),
      Fact("founding", founding ?? nil),
    ]
    facts += (founding?.members ?? []).map {
      .text("its \($0.key)", $0.value.string ?? $0.value.text)
    }
    if let predecessor = genesis.predecessor, let state = genesis.checkpoint?.certificate.summary {
      facts += [
        Fact(
          "predecessor", .string(predecessor.hex), "continues",
          "\(predecessor.hex) after block \(state.sequence.previous)"),
        Fact("inheritedState", .string(state.applicationRoot.hex), "with the state"),
      ]
    }
    facts += list("members", "member", members) + genesis.members.toleranceFacts
    facts +=
      list("followers", "follower", genesis.followers)
      + administrators(genesis.administrators, among: members)
    facts.append(Fact("restricted", .bool(genesis.clients != nil), "restricted"))
    facts.append(Fact("clients", .strings(genesis.clients?.map(\.hex) ?? [])))
    facts += (genesis.clients ?? []).map { .text("client", $0.hex) }
    return facts + parameters(genesis.parameters, beside: Parameters(), called: "by default")
  }

  private static func facts(of governance: Governance) -> [Fact] {
    let members = governance.members.members
    var facts = list("members", "member", members) + governance.members.toleranceFacts
    facts += list("followers", "follower", governance.followers)
    if governance.followers.count >= Governance.listedFollowers {
      facts.append(.text("followers", "further ones aren't listed"))
    }
    facts += administrators(governance.administrators, among: members)
    facts.append(Fact("restricted", .bool(governance.isRestricted), "restricted"))
    facts += parameters(
      governance.parameters, beside: governance.pending?.parameters, called: "next")
    facts += list("nextMembers", "next member", governance.pending?.members ?? [])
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
    return facts
  }

  private static func openChanges(in governance: Governance, program: String) -> [Fact] {
    let members = governance.members.members
    let records = governance.openChanges.map { open -> [Fact] in
      let approvers = open.approvers.map { key in
        members.first { $0.key == key }.map { "\($0.id)" } ?? key.hex
      }
      let command = open.change?.arguments.map { "\(program) network \($0)" }
      let warning = open.change.flatMap(governance.faultWarning(after:))
      return [
        Fact(
          "change",
          .string(open.change?.words(among: members) ?? "one that is too long to be listed"),
          "open change"),
        Fact("faultWarning", .optional(warning, JSON.string), warning == nil ? nil : "  warning"),
        Fact(
          "approvers", .strings(open.approvers.map(\.hex)), "  approved by",
          approvers.listed(by: "and")),
        Fact("expiry", .unsigned(open.expiry.rawValue), "  open until", Micros(open.expiry).date),
        Fact("command", .optional(command, JSON.string), command == nil ? nil : "  to approve it"),
      ]
    }
    let lines = records.joined().compactMap { fact in
      fact.title.map { Fact.text($0, fact.cell.text) }
    }
    return [Fact("openChanges", .list(records, \.json))] + lines
  }

  private static func list(_ key: String, _ title: String, _ members: [Member]) -> [Fact] {
    let records = members.map { member -> JSON in
      [
        "replica": .count(member.id.rawValue), "power": .unsigned(member.power.rawValue),
        "key": .string(member.key.hex),
      ]
    }
    return [Fact(key, .array(records))]
      + members.map { .text("\(title) \($0.id)", "\($0.key.hex), power \($0.power)") }
  }

  private static func administrators(_ keys: [PublicKey], among members: [Member]) -> [Fact] {
    let rule = keys.isEmpty ? "" : ", or \(keys.count / 2 + 1) of the administrators alone"
    return [Fact("administrators", .strings(keys.map(\.hex)))]
      + keys.map { .text("administrator", $0.words(among: members)) }
      + [.text("changes need", "a quorum of members\(rule)")]
  }

  private static func parameters(
    _ parameters: Parameters, beside other: Parameters?, called label: String
  ) -> [Fact] {
    Parameters.fields.map { field in
      let value = field.get(parameters)
      let second = field.get(other ?? parameters)
      return Fact(
        field.name, .unsigned(value), field.name,
        field.text(value) + (second == value ? "" : ", \(label) \(field.text(second))"))
    }
  }
}
