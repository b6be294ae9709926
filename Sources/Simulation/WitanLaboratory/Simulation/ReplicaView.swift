import Witan
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

/// The present state of a cluster's replicas.
struct ReplicaView {
  let cluster: Cluster
  let scenario: Scenario

  private var machines: [Int] { Array(0..<cluster.machineCount) }

  /// Prints one replica, or a table of all.
  func show(_ machine: Int?, to output: Output) {
    output.line(output.paint("At \(Human.time(cluster.now)):", .strong))
    if let machine {
      output.table(facts(of: machine).table)
      printSlots(of: cluster.replica(at: machine), to: output)
    } else {
      output.table(overview)
    }
    let shown = machine.map { [$0] } ?? machines
    output.record([
      "virtualMillis": .millis(cluster.now), "digest": .string(cluster.statistics.digest.hex),
      "replicas": .array(shown.map { facts(of: $0).json }),
    ])
  }

  private var overview: TextTable {
    var table = TextTable([
      .init("replica"), .init(""), .init("view", .right), .init("leader"),
      .init("executed", .right), .init("stable", .right), .init("waiting", .right),
      .init("timeout", .right), .init("in progress"),
    ])
    for machine in machines {
      let replica = cluster.replica(at: machine)
      let status = status(of: machine)
      let open = replica.slotProgress.filter { $0.stage != .executed }
      let shown = open.prefix(3).map { "#\($0.sequence) \($0.stage)" }
      let more = open.count > 3 ? ["\(open.count - 3) more"] : []
      let row: [TextTable.Cell] = [
        .init(cluster.label(of: machine), .hue(machine)), .init(status.text, status.style),
        .init("\(replica.view)\(replica.phase == .active ? "" : " (changing)")"),
        .init("\(replica.currentLeader)"), .init("\(replica.executed)"),
        .init("\(replica.stableSequence)"),
        .init("\(cluster.machines[machine].host.waitingRequests)"),
        .init(Human.time(replica.viewTimeout)), .init((shown + more).joined(separator: ", ")),
      ]
      table.append(row)
    }
    return table
  }

  private func facts(of machine: Int) -> [Fact] {
    let replica = cluster.replica(at: machine)
    let label = cluster.label(of: machine)
    let status = status(of: machine)
    let isActive = replica.phase == .active
    let block = replica.lastBlock.hex
    let state = cluster.machines.stateRoots[machine].hex
    let stable = replica.stableSequence
    let waiting = cluster.machines[machine].host.waitingRequests
    let unreachable = unreachable(from: machine)
    let convicted = Set(replica.gatheredEvidence.map(\.culprit)).sorted().map { "\($0)" }
    return [
      Fact(
        "replica", .string(label), "replica",
        label + (status.text.isEmpty ? "" : ", \(status.text)"), status.style),
      Fact("machine", .count(machine)),
      Fact("standing", .string(cluster.machines[machine].state.rawValue)),
      Fact("adversaries", .strings(scenario.roles(of: cluster.name(of: machine)))),
      Fact("byzantine", .bool(cluster.corrupted.contains(machine))),
      Fact("epoch", .unsigned(replica.epoch.rawValue)),
      Fact(
        "view", .unsigned(replica.view.rawValue), "view",
        "\(replica.view) of epoch \(replica.epoch), \(isActive ? "active" : "waiting for new-view")"
      ),
      Fact("phase", .string(isActive ? "active" : "changingView")),
      Fact("leader", .string("\(replica.currentLeader)"), "leader"),
      Fact(
        "executed", .unsigned(replica.executed.rawValue), "executed",
        replica.executed == 0 ? "nothing" : "#\(replica.executed), block \(block.prefix(8))"),
      Fact("block", .string(block)),
      Fact("stateRoot", .string(state), "state", String(state.prefix(8))),
      Fact(
        "stable", .unsigned(stable.rawValue), "stable", stable == 0 ? "the genesis" : "#\(stable)"),
      .text("window", "#\(stable.next) to #\(stable.advanced(by: replica.parameters.window))"),
      Fact("waiting", .count(waiting), "waiting", waiting.counted("request")),
      Fact(
        "viewTimeoutMillis", .millis(replica.viewTimeout), "timeout",
        Human.time(replica.viewTimeout)),
      Fact(
        "convicted", .strings(convicted), convicted.isEmpty ? nil : "convicted",
        convicted.joined(separator: ", ")),
      Fact(
        "outOfReach", .strings(unreachable), unreachable.isEmpty ? nil : "unreachable",
        unreachable.joined(separator: ", "), .doubtful),
      Fact("slots", .array(replica.slotProgress.map(json))),
    ]
  }

  private func printSlots(of replica: Replica, to output: Output) {
    var table = TextTable([
      .init("sequence", .right), .init("state"), .init("block"), .init("prepares"),
      .init("commits"), .init("locked in view", .right),
    ])
    let slots = replica.slotProgress
    let executed = slots.prefix { $0.stage == .executed }.count
    for slot in slots.dropFirst(max(0, executed - 3)) {
      table.append(
        .init("#\(slot.sequence)", .strong), .init(slot.stage.rawValue, slot.stage.style),
        .init(slot.block.map { String($0.hex.prefix(8)) } ?? ""),
        .init(text(of: slot.prepares, among: replica.currentMembers)),
        .init(text(of: slot.commits, among: replica.currentMembers)),
        .init(slot.lockedIn.map { "\($0)" } ?? ""))
    }
    guard !table.rows.isEmpty else { return }
    output.line()
    if executed > 3 { output.line(output.paint("\(executed - 3) more executed", .faint)) }
    output.table(table)
  }

  private func json(_ slot: SlotProgress) -> JSON {
    [
      "sequence": .unsigned(slot.sequence.rawValue), "state": .string(slot.stage.rawValue),
      "block": .optional(slot.block) { .string($0.hex) },
      "prepares": .array(slot.prepares.map { .count($0.rawValue) }),
      "commits": .array(slot.commits.map { .count($0.rawValue) }),
      "lockedInView": .optional(slot.lockedIn) { .unsigned($0.rawValue) },
    ]
  }

  /// The machines that are down, or whose link to this one is cut in either direction.
  private func unreachable(from machine: Int) -> [String] {
    machines.filter { $0 != machine }.compactMap { other in
      let label = cluster.label(of: other)
      if cluster.machines[other].state == .down { return "\(label) (down)" }
      let isConnected =
        cluster.fabric.carries(from: machine, to: other)
        && cluster.fabric.carries(from: other, to: machine)
      return isConnected ? nil : label
    }
  }

  private func status(of machine: Int) -> (text: String, style: TextStyle?) {
    switch cluster.machines[machine].state {
    case .running:
      guard cluster.corrupted.contains(machine) else { return ("", nil) }
      let roles = scenario.roles(of: cluster.name(of: machine))
      return (roles.isEmpty ? "Byzantine" : roles.joined(separator: ", "), .doubtful)
    case .paused: return ("paused", .doubtful)
    case .down: return ("down", .bad)
    }
  }

  /// The voters, and their share of a quorum: `2 of 3: r0 r2`.
  private func text(of voters: [ReplicaID], among members: Membership) -> String {
    let names = voters.count > 8 || voters.isEmpty ? "" : ":" + voters.map { " \($0)" }.joined()
    let votes = cluster.weight(of: members.power(of: voters))
    let needed = members.quorum.leastSum(of: members.members.map(\.power))
    return "\(votes) of \(cluster.weight(of: needed))\(names)"
  }
}

extension SlotProgress.Stage {
  fileprivate var style: TextStyle? {
    switch self {
    case .open, .executed: .faint
    case .proposed: nil
    case .refused: .bad
    case .prepared, .decided: .good
    }
  }
}
