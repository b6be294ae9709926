import Witan
import WitanDraw
import WitanSimulation

extension ScenarioDraft {
  /// The reference consortium, in which a second member lies or restarts. Some have a hostile user
  /// inside an organisation.
  mutating func drawConsortium(_ draw: inout Draw) {
    // A scenario lasts only a few turns, so the two members are often among the first leaders.
    let order = draw.shuffled(0..<(draw.chance(0.6) ? 3 : 7))
    scenario = .consortium(down: order[0], usersPerGateway: draw.integer(in: 2...4))
    scenario.seed = 1 + draw.choice(upTo: 999_999)
    scenario.eventLimit = 40_000
    if has(.adversary), let name = draw.pick(profile.adversaries) {
      scenario.adversaries = [AdversaryRole(name, machines: [order[1]])]
    } else {
      drawRestarts(of: order[1], &draw)
    }
    drawLinks(&draw)
    if draw.chance(profile.share(of: .manyCalls)) { shareKeys(&draw) }
    drawApplication(&draw)
    drawCustomAdversaries(&draw)
    guard isCustom else { return drawHostileUser(&draw) }
    // A user's application has its own claims, and needs checkpoints within its short run.
    scenario.solver = .none
    scenario.checkpoint = 4
    scenario.window = 8
    scenario.blocks = 8
    scenario.eventLimit = nil
  }

  /// Puts all users of some organisations on one key, as a door does.
  private mutating func shareKeys(_ draw: inout Draw) {
    scenario.calls = scenario.gateways[0]
    for organisation in 0..<draw.integer(in: 1...3) {
      scenario.clients -= exchange(&scenario.gateways[organisation], with: 1) - 1
    }
  }

  /// Floods are slow to simulate, so this one is short.
  private mutating func drawHostileUser(_ draw: inout Draw) {
    guard scenario.application.isStore, draw.chance(profile.share(of: .flood)) else { return }
    let flood = Fault.Effect.flood(
      draw.pick(Flood.allCases) ?? .smallWrites, through: draw.pick(scenario.through))
    let begins = Micros.milliseconds(draw.integer(in: 0...5_000))
    scenario.faults.append(Fault(flood, from: begins, until: begins + .milliseconds(200)))
  }

  /// Half of the restarts follow a power failure in the middle of a step.
  private mutating func drawRestarts(of machine: Int, _ draw: inout Draw) {
    var time: Micros = 0
    for _ in 0..<draw.integer(in: 1...3) {
      let begins = time + .milliseconds(draw.integer(in: 100...5_000))
      time = begins + .milliseconds(draw.integer(in: 100...8_000))
      let actions = draw.chance(0.5) ? draw.integer(in: 1...8) as Int : nil
      scenario.faults.append(
        Fault(.crash([machine], afterActions: actions), from: begins, until: time))
    }
  }
}
