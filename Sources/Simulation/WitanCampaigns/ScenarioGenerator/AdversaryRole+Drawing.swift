import Witan
import WitanDraw
import WitanSimulation

/// Random rules.
extension AdversaryRole {
  /// A random rule for the machines of another role, or for one of them. It keeps the coalition,
  /// and only acts after retirement if the other does. It prefers the kinds of message that were
  /// `sent` in a run of the scenario.
  init(
    drawing draw: inout Draw, beside other: AdversaryRole, in scenario: Scenario,
    against sent: MessageKinds = []
  ) {
    self.init(
      Tactic(drawing: &draw, against: sent), machines: other.machines, coalition: other.coalition)
    if draw.chance(0.25) { trigger = Trigger(drawing: &draw, withPhases: true) }
    if other.isOfFormerMembers { trigger.phase = .retired }
    drawVictims(&draw, in: scenario)
  }

  /// Redraws one part of a rule.
  mutating func mutate(_ draw: inout Draw, in scenario: Scenario, against sent: MessageKinds) {
    guard let old = tactic else { return }
    switch draw.integer(in: 0...5) {
    case 0:
      let kinds = MessageKinds(drawing: &draw, against: sent)
      tactic = old.with(kinds: kinds, period: Tactic.period(&draw))
    case 1:
      let more = MessageKinds(drawing: &draw, against: sent).members
      tactic = old.with(kinds: MessageKinds((old.kinds?.members ?? []) + more))
    case 2: tactic = Tactic(drawing: &draw, verb: old.verb).with(kinds: old.kinds)
    case 3:
      let wasRetired = isOfFormerMembers
      trigger = draw.chance(0.6) ? Trigger(drawing: &draw, withPhases: true) : .always
      if wasRetired { trigger.phase = .retired }
    default: drawVictims(&draw, in: scenario)
    }
  }

  private mutating func drawVictims(_ draw: inout Draw, in scenario: Scenario) {
    victims = nil
    target = nil
    let isSelective =
      switch tactic {
      case .omit, .delay, .alter, .equivocate: true
      default: false
      }
    guard draw.chance(isSelective ? 0.6 : 0.15) else { return }
    guard !draw.chance(0.25) else { return target = draw.pick(Target.allCases) }
    let correct = (0..<scenario.replicas + scenario.reserve).filter { replica in
      !machines.contains(replica)
        && !scenario.adversaries.contains { $0.machines.contains(replica) }
    }
    guard !correct.isEmpty else { return }
    victims = NodeSet(draw.shuffled(correct).prefix(draw.integer(in: 1...correct.count)))
  }
}

extension Tactic {
  private static let odds =
    ["omit", "omit", "omit", "ignore", "ignore", "delay", "present", "replay", "invent", "submit"]
    + verbs

  /// A random tactic, with this verb if one is given.
  fileprivate init(drawing draw: inout Draw, verb: String? = nil, against sent: MessageKinds = []) {
    let kinds = MessageKinds(drawing: &draw, against: sent)
    let age = draw.pick(Age.allCases) ?? .oldest
    switch verb ?? draw.pick(Self.odds) {
    case "ignore": self = .ignore(kinds)
    case "delay":
      self = .delay(kinds, percent: draw.pick([75, 2, 5, 10, 25, 50, 90, 97, 110, 200]) ?? 75)
    case "alter": self = .alter(kinds, draw.pick(Alteration.allCases) ?? .nextView)
    case "equivocate": self = .equivocate(kinds)
    case "forge": self = .forge(kinds)
    case "present": self = .present(age)
    case "replay": self = .replay(age, kinds, every: Self.period(&draw))
    case "invent": self = .invent(kinds, every: Self.period(&draw))
    case "submit": self = .submit(every: Self.period(&draw))
    case "censor": self = .censor
    default: self = .omit(kinds)
    }
  }

  fileprivate static func period(_ draw: inout Draw) -> Micros {
    .milliseconds(draw.pick([200, 1_000, 50, 10, 2]) ?? 200)
  }
}

extension MessageKinds {
  private static let agreement: [StatementKind?] = [.prePrepare, .prepare, .commit, .viewChange]

  /// Usually one kind; sometimes all, or all but one. Most often it is one that agreement needs, or
  /// one of the others that were `sent`: with these, replicas recovered from the attack so far.
  fileprivate init(drawing draw: inout Draw, against sent: MessageKinds) {
    let remedies = sent.members.filter { !Self.agreement.contains($0) }
    func kind(_ draw: inout Draw) -> StatementKind? {
      if !remedies.isEmpty, draw.chance(0.4) { return draw.pick(remedies) ?? nil }
      return draw.pick(draw.chance(0.6) ? Self.agreement : Self.each) ?? nil
    }
    switch draw.integer(in: 0...9) {
    case 0...4: self.init([kind(&draw)])
    case 5...6: self.init((0..<draw.integer(in: 2...4)).map { _ in kind(&draw) })
    case 7...8: self = .all
    default:
      let spared = kind(&draw)
      self.init(Self.each.filter { $0 != spared })
    }
  }
}

extension Trigger {
  /// One random condition.
  init(drawing draw: inout Draw, withPhases: Bool) {
    self.init()
    switch draw.integer(in: 0...(withPhases ? 7 : 3)) {
    case 0:
      let first: UInt64 = draw.integer(in: 0...3)
      views = View(first)...View(first + draw.integer(in: 0...3))
    case 1:
      let first: UInt64 = draw.integer(in: 1...16)
      sequences = SequenceNumber(first)...SequenceNumber(first + draw.integer(in: 0...8))
    case 2:
      from = .milliseconds(draw.integer(in: 0...2_000))
      until = from + .milliseconds(draw.integer(in: 10...4_000))
    case 3: chance = Double(draw.integer(in: 1...9)) / 10
    case 4: views = View(draw.integer(in: 1...3))...View(1_000)
    case 5: from = .milliseconds(50 * draw.integer(in: 1...30))
    default: phase = draw.pick(Phase.allCases.filter { $0 != .retired })
    }
  }
}
