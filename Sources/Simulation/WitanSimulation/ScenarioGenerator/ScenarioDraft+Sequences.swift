import Witan
import WitanDraw

extension ScenarioDraft {
  /// Replaces the scenario by faults that test a rule of the specification only in a certain order, which
  /// independent draws rarely produce.
  mutating func drawSequence(_ draw: inout Draw) {
    guard profile == .default, !isCustom, draw.chance(0.3) else { return }
    let drawn = exchange(&scenario, with: Scenario())
    scenario.seed = drawn.seed
    scenario.sync = drawn.sync
    scenario.costs = drawn.costs
    scenario.blocks = 30
    scenario.viewTimeout = .milliseconds(200)
    scenario.quality.latency = .uniform(low: 5_000, high: 30_000)
    let time = Micros.milliseconds(draw.integer(in: 100...400))
    switch draw.integer(in: 0...12) {
    case 0: addRivalLocks(at: time + .milliseconds(700))
    case 1...3: addByzantineSuccessor(at: time)
    case 4, 5: drawForger(at: time, &draw)
    case 6:
      add(
        .operate(.rollBack, [draw.integer(in: 0...3)]), from: time, until: time + .milliseconds(700)
      )
    case 7, 8: addRivalProposals(at: time)
    case 9:
      let leaving = scenario.replaceQuorum(&draw)
      scenario.adversaries = [AdversaryRole(FormerMember.name, machines: leaving)]
    default: drawRejoining(at: time, &draw)
    }
    scenario.faults.sort { $0.begins < $1.begins }
  }

  /// r3 can get missed decisions, or a whole state, only from a forger. That one's locks then count in a view change.
  private mutating func drawForger(at time: Micros, _ draw: inout Draw) {
    scenario.adversaries = [AdversaryRole("forged-certificates", machines: [2])]
    if draw.chance(0.5) {
      scenario.checkpoint = 2
      scenario.window = 4
      add(.crash([3]), from: time, until: time + .milliseconds(900))
    }
    add(
      .cut(from: [0, 1], to: [3]), from: time + .milliseconds(900),
      until: time + .milliseconds(1_600))
    add(.crash([0]), from: time + .milliseconds(1_800), until: time + .milliseconds(2_500))
  }

  /// A leader's twins propose different blocks, while several are being validated.
  private mutating func addRivalProposals(at time: Micros) {
    scenario.clients = 3
    scenario.validationTime = .uniform(low: 0, high: 80_000)
    scenario.adversaries = [Twin.name, "double-voter"].map { AdversaryRole($0, machines: [0]) }
    scenario.adversaries[0].trigger.from = time
  }

  /// Only r0 locks the first block. View 1 decides another one, and view 2 needs r0's view-change.
  private mutating func addRivalLocks(at time: Micros) {
    add(.cut(from: [1, 2, 3], to: [1, 2, 3]), from: 0, until: .milliseconds(400))
    add(.crash([1]), from: time, until: time + .seconds(1))
    scenario.adversaries = [
      AdversaryRole(.omit([.viewChange]), machines: [0], trigger: .at(view: 1)),
      AdversaryRole(.ignore([.prePrepare, .commit, .decision]), machines: [0]),
    ]
  }

  /// Two leaders fail, so that a Byzantine one has blocks to select, and old view-changes.
  private mutating func addByzantineSuccessor(at time: Micros) {
    add(.crash([0]), from: time, until: time + .milliseconds(700))
    add(.crash([1]), from: time + .seconds(1), until: time + .milliseconds(1_900))
    scenario.adversaries = ["false-new-views", "double-voter"].map {
      AdversaryRole($0, machines: [2])
    }
    scenario.adversaries[1].trigger.phase = .leading
    // The last block of view 1 is prepared, but not decided.
    scenario.adversaries.append(
      AdversaryRole(.omit([.commit]), machines: [2], trigger: .at(view: 1)))
  }

  /// r3 loses its journal. It then gets answers from before, too few answers, or too few view-changes.
  private mutating func drawRejoining(at time: Micros, _ draw: inout Draw) {
    scenario.checkpoint = draw.integer(in: 1...3)
    scenario.window = 2 * scenario.checkpoint
    scenario.blocks = 60
    let peer: NodeSet = [draw.integer(in: 0...2)]
    var loss = time
    switch draw.integer(in: 0...2) {
    case 0:
      loss = time + .milliseconds(2_500)
      add(.clog(from: [0, 1, 2], to: [3]), from: 0, until: loss + .milliseconds(5))
    case 1: add(.cut(from: [3], to: peer), from: loss, until: loss + .seconds(5))
    default:
      add(.cut(from: peer, to: [3]), from: loss + .milliseconds(500), until: loss + .seconds(5))
    }
    add(.operate(.wipe, [3]), from: loss, until: nil)
  }
}
