import Witan
import WitanEvents
import WitanProgram
import WitanSimulation
import WitanText

/// The state of replicas at one instant, according to recorded events, and to the replicas
/// themselves if the run is available.
struct ReplicaView {
  let book: ReplicaBook
  let instant: Micros
  var inside: (cluster: Cluster, scenario: Scenario)?

  /// Prints one replica, or a table of all.
  func show(_ machine: Int?, digest: String? = nil, to output: Output) {
    output.line(output.paint("At \(Human.time(instant)):", .strong))
    if let machine {
      output.table(facts(of: NodeID(machine)).table)
      if let snapshot = book[NodeID(machine)] { printSlots(of: snapshot, to: output) }
    } else {
      output.table(overview)
    }
    let shown = machine.map { [NodeID($0)] } ?? book.roster.machines
    output.record([
      "virtualMillis": .millis(instant), "digest": .optional(digest, JSON.string),
      "replicas": .array(shown.map { facts(of: $0).json }),
    ])
  }

  private var overview: TextTable {
    var columns: [TextTable.Column] = [
      .init("replica"), .init(""), .init("view", .right), .init("leader"),
      .init("executed", .right), .init("stable", .right), .init("waiting", .right),
    ]
    if inside != nil { columns.append(.init("time-out", .right)) }
    var table = TextTable(columns + [.init("in progress")])
    for machine in book.roster.machines {
      guard let snapshot = book[machine] else { continue }
      let status = status(of: machine, snapshot)
      let open = snapshot.slots.filter { $0.slot.stage != .executed }
      let shown = open.prefix(3).map { "#\($0.sequence) \($0.slot.stage.rawValue)" }
      let more = open.count > 3 ? ["\(open.count - 3) more"] : []
      var row: [TextTable.Cell] = [
        .init(book.roster.label(of: machine), .hue(Int(machine.rawValue))),
        .init(status.text, status.style),
        .init("\(snapshot.view)\(snapshot.isActive ? "" : " (changing)")"),
        .init(leader(at: machine)), .init("\(snapshot.executed)"), .init("\(snapshot.stable)"),
        .init("\(snapshot.waiting)"),
      ]
      if let replica = replica(at: machine) { row.append(.init(Human.time(replica.viewTimeout))) }
      table.append(row + [.init((shown + more).joined(separator: ", "))])
    }
    return table
  }

  private func facts(of machine: NodeID) -> [Fact] {
    guard let snapshot = book[machine] else { return [] }
    let label = book.roster.label(of: machine)
    let status = status(of: machine, snapshot)
    let replica = replica(at: machine)
    let block = replica?.lastBlock.hex ?? snapshot.block?.digits
    let state =
      inside?.cluster.stateRoots[Int(machine.rawValue)].hex ?? snapshot.state?.root.digits
    // Events contain the state only at checkpoints.
    let stateSuffix = inside == nil ? snapshot.state.map { " after #\($0.sequence)" } ?? "" : ""
    let unreachable = unreachable(from: machine, snapshot)
    let convicted = snapshot.convicted.sorted().map { "\($0)" }
    let blockText = block.map { ", block \($0.prefix(8))" } ?? ""
    return [
      Fact(
        "replica", .string(label), "replica",
        label + (status.text.isEmpty ? "" : ", \(status.text)"), status.style),
      Fact("machine", .count(machine.rawValue)),
      Fact("standing", .string(snapshot.standing.rawValue)),
      Fact("adversaries", .strings(roles(of: snapshot.name))),
      Fact("byzantine", .bool(book.roster.isByzantine(machine))),
      Fact("epoch", .unsigned(snapshot.epoch.rawValue)),
      Fact(
        "view", .unsigned(snapshot.view.rawValue), "view",
        "\(snapshot.view) of epoch \(snapshot.epoch), \(snapshot.isActive ? "active" : "waiting for new-view")"
      ),
      Fact("phase", .string(snapshot.isActive ? "active" : "changingView")),
      Fact("leader", .string(leader(at: machine)), "leader"),
      Fact(
        "executed", .unsigned(snapshot.executed.rawValue), "executed",
        snapshot.executed == 0 ? "nothing" : "#\(snapshot.executed)\(blockText)"),
      Fact("block", .optional(block, JSON.string)),
      Fact(
        "stateRoot", .optional(state, JSON.string), state == nil ? nil : "state",
        "\(state?.prefix(8) ?? "")\(stateSuffix)"),
      Fact(
        "stable", .unsigned(snapshot.stable.rawValue), "stable",
        snapshot.stable == 0 ? "the genesis" : "#\(snapshot.stable)"),
      .text("window", "#\(snapshot.stable.next) to #\(snapshot.stable.advanced(by: book.window))"),
      Fact("waiting", .unsigned(snapshot.waiting), "waiting", snapshot.waiting.counted("request")),
      Fact(
        "viewTimeoutMillis", .optional(replica) { .millis($0.viewTimeout) },
        replica == nil ? nil : "time-out", replica.map { Human.time($0.viewTimeout) }),
      Fact(
        "convicted", .strings(convicted), convicted.isEmpty ? nil : "convicted",
        convicted.joined(separator: ", ")),
      Fact(
        "outOfReach", .strings(unreachable), unreachable.isEmpty ? nil : "unreachable",
        unreachable.joined(separator: ", "), .doubtful),
      Fact("slots", .array(snapshot.slots.map(json))),
    ]
  }

  private func printSlots(of snapshot: ReplicaSnapshot, to output: Output) {
    var table = TextTable([
      .init("sequence", .right), .init("state"), .init("block"), .init("prepares"),
      .init("commits"), .init("locked in view", .right),
    ])
    let slots = snapshot.slots
    let executed = slots.prefix { $0.slot.stage == .executed }.count
    for (sequence, slot) in slots.dropFirst(max(0, executed - 3)) {
      table.append(
        .init("#\(sequence)", .strong), .init(slot.stage.rawValue, slot.stage.style),
        .init(slot.block.map { String($0.digits.prefix(8)) } ?? ""),
        .init(text(of: slot.prepares, in: snapshot.epoch)),
        .init(text(of: slot.commits, in: snapshot.epoch)),
        .init(slot.lockedIn.map { "\($0)" } ?? ""))
    }
    guard !table.rows.isEmpty else { return }
    output.line()
    if executed > 3 { output.line(output.paint("\(executed - 3) more executed", .faint)) }
    output.table(table)
  }

  private func json(_ sequence: SequenceNumber, _ slot: ReplicaSlot) -> JSON {
    [
      "sequence": .unsigned(sequence.rawValue), "state": .string(slot.stage.rawValue),
      "block": .optional(slot.block) { .string($0.digits) },
      "prepares": .array(slot.prepares.map { .count($0.rawValue) }),
      "commits": .array(slot.commits.map { .count($0.rawValue) }),
      "lockedInView": .optional(slot.lockedIn) { .unsigned($0.rawValue) },
    ]
  }

  private func replica(at machine: NodeID) -> Replica? {
    inside.map { $0.cluster.replica(at: Int(machine.rawValue)) }
  }

  private func leader(at machine: NodeID) -> String {
    book.leader(at: machine).map { "\($0)" } ?? "?"
  }

  private func roles(of name: ReplicaID) -> [String] { inside?.scenario.roles(of: name) ?? [] }

  /// The machines that are down, or that a partition separates from this one.
  private func unreachable(from machine: NodeID, _ snapshot: ReplicaSnapshot) -> [String] {
    book.roster.machines.compactMap { other in
      guard other != machine, let its = book[other] else { return nil }
      let isDown = its.standing == .down
      let label = book.roster.label(of: other)
      return isDown ? "\(label) (down)" : its.part != snapshot.part ? label : nil
    }
  }

  private func status(of machine: NodeID, _ snapshot: ReplicaSnapshot) -> (
    text: String, style: TextStyle?
  ) {
    switch snapshot.standing {
    case .running:
      guard book.roster.isByzantine(machine) else { return ("", nil) }
      let roles = roles(of: snapshot.name)
      return (roles.isEmpty ? "Byzantine" : roles.joined(separator: ", "), .doubtful)
    case .halted: return ("halted", .doubtful)
    case .down: return ("down", .bad)
    }
  }

  /// The voters, and their share of a quorum: `2 of 3: r0 r2`.
  private func text(of voters: [ReplicaID], in epoch: Epoch) -> String {
    let names = voters.count > 8 || voters.isEmpty ? "" : ":" + voters.map { " \($0)" }.joined()
    guard let seating = book.seating(of: epoch) else { return "\(voters.count)\(names)" }
    let votes = book.votes(seating.power(of: voters))
    return "\(votes) of \(book.votes(seating.neededPower))\(names)"
  }
}

extension ReplicaSlot.Stage {
  fileprivate var style: TextStyle? {
    switch self {
    case .open, .executed: .faint
    case .proposed: nil
    case .refused: .bad
    case .prepared, .decided: .good
    }
  }
}
