import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// About a view timeout, in milliseconds, once the replicas have measured their round trips.
  var pace: UInt64 { (Micros.milliseconds(200) + latency * 16).rawValue / 1_000 }

  /// Leaves one correct replica alone with the liars for a while. They help the others to move on,
  /// and keep the victim behind, so that it depends on their word.
  mutating func drawIsolation(_ draw: inout Draw) {
    let correct = (0..<scenario.replicas).filter { !unreliable.contains($0) }
    guard scenario.has(adversary: Adversaries.liar), !has(.rivalLocks), draw.chance(0.5),
      let victim = draw.pick(correct)
    else { return }
    let begins = draw.chance(0.5) ? 0 : moment(&draw)
    let ends = max(begins, min(scenario.lastChange, .seconds(4))) + moment(&draw) * 2 + .seconds(1)
    add(.lose(.all, at: [victim]), from: begins, until: ends)
    scenario.faults.sort { $0.begins < $1.begins }
    for (index, role) in scenario.adversaries.enumerated() where role.adversary == Adversaries.liar
    {
      scenario.adversaries[index].victims = [victim]
      guard draw.chance(0.7) else { continue }
      var silence = AdversaryRole(
        .omit([.decision]), machines: role.machines, coalition: role.coalition)
      silence.victims = [victim]
      scenario.adversaries.append(silence)
    }
  }

  /// Adds faults that follow each other, each about as long as a view timeout. Independent faults
  /// rarely leave a replica behind, or alone with a lock, just when the next one strikes.
  mutating func drawEpisodes(_ draw: inout Draw) {
    guard draw.chance(profile.share(of: .episodes)), !has(.rivalLocks), !hasFloods,
      scenario.solver != .real
    else {
      return
    }
    // One correct machine suffers most, so that its troubles add up.
    let victim = draw.pick((0..<scenario.machines).filter { !unreliable.contains($0) }) ?? 0
    let begins = draw.chance(0.25) ? 0 : moment(&draw) / 2
    if !isCustom, scenario.solver == .none { scenario.blocks = max(scenario.blocks, 32) }
    addEpisodes(
      for: victim, from: begins,
      mayWipe: unreliable.isEmpty && scenario.checkpoint <= 8 && !isCustom, &draw)
  }

  mutating func addEpisodes(
    for victim: Int, from begins: Micros, mayWipe: Bool, _ draw: inout Draw
  ) {
    let all = Array(0..<scenario.machines)
    var mayWipe = mayWipe
    var time = begins
    for _ in 0..<draw.integer(in: 2...7) {
      let ends = time + .milliseconds(draw.integer(in: pace / 4...pace * 2))
      let one = draw.chance(0.6) ? victim : draw.pick(all) ?? 0
      let others = NodeSet(all.filter { $0 != one })
      let correct = NodeSet(others.filter { !unreliable.contains($0) })
      switch draw.integer(in: 0...9) {
      case 0...3:
        let share = draw.pick([0.15, 0.3, 0.6]) ?? 0.3
        let vote = draw.pick([StatementKind.prePrepare, .prepare, .commit, .checkpoint])
        let kinds = MessageKinds([vote] + MessageKinds.each.filter { _ in draw.chance(share) })
        add(
          .lose(kinds, at: draw.pick([[one], others, NodeSet(all)]) ?? others), from: time,
          until: ends)
      case 4 where !correct.isEmpty: add(.cut(from: correct, to: [one]), from: time, until: ends)
      case 5 where !others.isEmpty: add(.clog(from: others, to: [one]), from: time, until: ends)
      case 6 where !others.isEmpty:
        add(.cut(from: [one], to: some(of: Array(others), &draw)), from: time, until: ends)
      case 7 where exchange(&mayWipe, with: false):
        let isLost = draw.chance(0.7)
        add(.operate(isLost ? .wipe : .rollBack, [one]), from: time, until: isLost ? nil : ends)
      case 8: add(.crash([one]), from: time, until: time + .milliseconds(5))
      default: add(.crash([one]), from: time, until: ends)
      }
      // Some overlap.
      time =
        ends - .milliseconds((ends - time).rawValue / 1_000 * (draw.pick([0, 0, 1, 2]) ?? 0) / 2)
    }
    scenario.faults.sort { $0.begins < $1.begins }
  }
}
