import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// Whether changes of the network take a bearable time, and keep the scenario within the fault
  /// bound.
  var allowsOperations: Bool {
    !isCustom && scenario.checkpoint <= 8 && scenario.replicas <= 13 && !hasFloods
      && !hasFormerMembers
      && !scenario.has(.shortMemory)
  }

  /// Changes, upgrades, bugs and operators' mistakes. Unlike other faults, they ignore the fault
  /// bound.
  mutating func drawOperations(_ draw: inout Draw) {
    guard allowsOperations else { return }
    if draw.chance(profile.share(of: .governance)) { drawChanges(&draw) }
    if draw.chance(profile.share(of: .upgrade)), scenario.application.isStore {
      scenario.drawUpgrade(to: 2, within: moment(&draw), &draw)
    }
    if draw.chance(profile.share(of: .mistake)) { drawMistakes(&draw) }
    if draw.chance(profile.share(of: .bug)) { drawBugs(&draw) }
    scenario.faults.sort { $0.begins < $1.begins }
  }

  private func anyMachines(_ draw: inout Draw) -> [Int] {
    let all = 0..<scenario.replicas + scenario.reserve
    return Array(draw.shuffled(all).prefix(draw.integer(in: 1...all.count)))
  }

  private mutating func drawChanges(_ draw: inout Draw) {
    if scenario.application.isStore, !scenario.has(adversary: Adversaries.epochChurner) {
      scenario.epoch = 0
    }
    scenario.administrators = draw.integer(in: 1...5)
    if draw.chance(0.3) { scenario.approvers = .members }
    if draw.chance(0.6) {
      add(.ballots(draw.integer(in: 8...40)), from: moment(&draw) / 2, until: nil)
    }
    if draw.chance(0.3) { add(.cancel, from: moment(&draw), until: nil) }
    if draw.chance(0.3) {
      let begins = moment(&draw)
      add(
        .restrict(clients: draw.integer(in: 1...scenario.clients)), from: begins,
        until: end(of: begins, &draw))
    }
    for _ in 0..<draw.integer(in: 1...3) {
      let change: Fault.Effect =
        switch draw.integer(in: 0...6) {
        case 0: .set("window", scenario.checkpoint * draw.integer(in: 2...5))
        case 1: .set("checkpoint-interval", draw.integer(in: 1...8))
        case 2: .set("block-request-limit", draw.integer(in: 1...8))
        case 3: .set("batch-delay", draw.integer(in: 0...20_000))
        case 4: .set("claim-budget", 5_000_000)
        case 5 where scenario.application == .mixed:
          .set("storage-quota", 1_024 * draw.integer(in: 4...12))
        default: .set("view-timeout", 200_000 * draw.integer(in: 1...5))
        }
      let time = moment(&draw)
      add(change, from: time, until: nil)
      // A larger window also raises the horizon, and a second change tries to take that back.
      if case .set("window", _) = change, draw.chance(0.5) {
        add(.set("session-horizon", scenario.horizon), from: time + latency, until: nil)
      }
    }
  }

  /// Large requests, and often limits that fall below them while they wait.
  mutating func drawLargeValues(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .largeValues)), scenario.application.isStore,
      scenario.blockBytes == Scenario().blockBytes, scenario.operations <= 8
    else { return }
    scenario.largeValues = draw.integer(in: 4_000...8_000)
    guard allowsOperations, scenario.epoch == 0, draw.chance(0.75) else { return }
    let time = moment(&draw) / 2
    add(.set("request-byte-limit", 4_096), from: time, until: nil)
    add(.set("block-byte-limit", 4_096), from: time + latency * 8, until: nil)
    scenario.faults.sort { $0.begins < $1.begins }
  }

  /// A budget that is just enough for a request with small values.
  mutating func drawBudget(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .smallBudget)), scenario.application.isStore else { return }
    let budget = 4 * UInt64(scenario.operations) * draw.integer(in: 1...3)
    scenario.budget = budget
    guard allowsOperations, scenario.epoch == 0, draw.chance(0.25) else { return }
    add(
      .set(draw.chance(0.5) ? "block-budget" : "request-budget", 4 * budget), from: moment(&draw),
      until: nil)
    scenario.faults.sort { $0.begins < $1.begins }
  }

  /// Followers, with faults of their own. The reserve follows too, until it gets its seats.
  mutating func drawFollowers(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .followers)), !isCustom, scenario.replicas <= 13,
      !hasFormerMembers, scenario.machines == scenario.names
    else { return }
    let first = scenario.names
    scenario.followers = exchange(&scenario.reserve, with: 0) + draw.integer(in: 1...3)
    for node in first..<scenario.names where draw.chance(0.6) {
      let begins = moment(&draw)
      let effects: [Fault.Effect] = [
        .crash([node]), .pause([node]), .damage([node]), .slowDisk([node], .milliseconds(20)),
        .cut(from: NodeSet(0..<node), to: [node]),
      ]
      guard let effect = draw.pick(effects) else { continue }
      add(effect, from: begins, until: effect.isMomentary ? nil : end(of: begins, &draw))
    }
    scenario.faults.sort { $0.begins < $1.begins }
  }

  private mutating func drawMistakes(_ draw: inout Draw) {
    for _ in 0..<draw.integer(in: 1...2) {
      let operation = draw.pick([Fault.Operation.wipe, .wipe, .rollBack, .misplace]) ?? .wipe
      let begins = moment(&draw)
      let ends = operation == .wipe && draw.chance(0.5) ? nil : end(of: begins, &draw)
      add(.operate(operation, NodeSet(anyMachines(&draw))), from: begins, until: ends)
    }
  }

  /// One wrong state, or one for each machine.
  private mutating func drawBugs(_ draw: inout Draw) {
    let machines = anyMachines(&draw)
    let begins = moment(&draw)
    for group in draw.chance(0.5) ? [machines] : machines.map({ [$0] }) {
      add(.operate(.bug, NodeSet(group)), from: begins, until: end(of: begins, &draw))
    }
  }
}

extension Scenario {
  /// Adds the change to a revision. Machines install it before, after, or only when the faults are
  /// healed.
  package mutating func drawUpgrade(to revision: Int, within span: Micros, _ draw: inout Draw) {
    func moment(_ draw: inout Draw) -> Micros {
      .milliseconds(draw.integer(in: 0...span.rawValue / 1_000))
    }
    faults.append(Fault(.set("revision", UInt64(revision)), from: moment(&draw)))
    for machine in 0..<machines where draw.chance(0.9) {
      faults.append(
        Fault(.operate(.install, [machine]), from: moment(&draw) * (draw.chance(0.2) ? 4 : 1)))
    }
    faults.sort { $0.begins < $1.begins }
  }
}
