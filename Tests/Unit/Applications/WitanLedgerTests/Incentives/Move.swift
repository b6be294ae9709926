import WitanDraw

/// A step in the strategy of a ``Coalition``. `name` selects one of its validators.
enum Move: Sendable {
  /// A change to a claim that leaves its statement the same.
  enum Disguise: CaseIterable, Sendable { case plain, title, comments, names }

  /// The coalition's part in the certificate for a claim of an honest client.
  enum Conduct: CaseIterable, Sendable {
    case honest, signFirst, omitOther, withhold, lie
    /// Stakes more, and sends its verdicts in the next epoch.
    case signLate
  }

  case split(names: Int)
  case merge(name: Int)
  case stake(name: Int, tokens: UInt64)
  case unstake(name: Int, tokens: UInt64)
  case withdraw(name: Int)
  case nextEpoch
  case vote(Conduct, isHard: Bool)
  case claim(Disguise, isHard: Bool)
  /// Offers a claim that doesn't hold.
  case bluff(paysDeposit: Bool)
  /// Delays an honest claim, and submits it first.
  case copyClaim(Disguise)
  /// Attributes an honest client's theorem to a ring of the coalition.
  case takeCredit
  /// Delays an honest report, and submits it first.
  case copyReport
  /// Equivocates, and reports that under another key.
  case denounceSelf(name: Int)
  /// Fills a block with invalid attributions.
  case flood
  /// Creates an account and a ring.
  case litter
  /// Reports a new name's future equivocation while it has no stake, and then stakes and commits it.
  case buyImmunity
  /// Copies a report, and makes millions of blocks in the second for which it can censor the original.
  case hurry

  init(_ draw: inout Draw) {
    let (name, flag) = (draw.integer(in: 0...3), draw.chance(0.5))
    switch draw.integer(in: 0...20) {
    case 0, 1: self = .nextEpoch
    case 2: self = .split(names: name + 1)
    case 3: self = .merge(name: name)
    case 4: self = .stake(name: name, tokens: draw.integer(in: 1...4_000))
    case 5: self = .unstake(name: name, tokens: draw.integer(in: 1...10_000))
    case 6: self = .withdraw(name: name)
    case 7...9: self = .vote(draw.pick(Conduct.allCases) ?? .honest, isHard: flag)
    case 10, 11: self = .claim(draw.pick(Disguise.allCases) ?? .plain, isHard: flag)
    case 12: self = .bluff(paysDeposit: flag)
    case 13: self = .copyClaim(draw.pick(Disguise.allCases) ?? .plain)
    case 14: self = .copyReport
    case 15: self = .denounceSelf(name: name)
    case 16: self = .flood
    case 17: self = .takeCredit
    case 18: self = .buyImmunity
    case 19: self = .hurry
    default: self = .litter
    }
  }
}
