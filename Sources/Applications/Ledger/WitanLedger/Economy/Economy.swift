import Witan

/// The economic rules of a ledger, fixed in its genesis.
public struct Economy: Equatable, Sendable, CanonicalAsCBOR {
  /// A step of the emission schedule.
  public struct Emission: Equatable, Sendable, Codable {
    /// The first second to which this step applies, counted from ``Economy/start``.
    public let from: UInt64
    /// The most that the blocks of a second can issue. The part that they don't use lapses.
    public let perSecond: Amount

    public init(from: UInt64, perSecond: Amount) {
      self.from = from
      self.perSecond = perSecond
    }
  }

  /// The use of slashed stake.
  public enum Forfeit: UInt8, Codable, Sendable {
    /// Slashed stake is destroyed.
    case burnt = 0
    /// Slashed stake is added to the next reward.
    case redistributed = 1
  }

  /// The reward for a claim whose difficulty is `difficultyUnit`.
  public var baseReward: Amount = .tokens(10)
  public var difficultyUnit: UInt64 = 1_000_000
  /// The minimum stake of a member.
  public var minimumStake: Amount = .tokens(1_000)
  /// The time for which stake stays slashable after the last epoch in which it voted, measured by
  /// block timestamps. During that time a signature on a false state costs the validator its stake,
  /// so clients may rely on it: see ``trustingPeriod``.
  public var unstakeDelay: Duration = .seconds(21 * 86_400)
  /// The least time between two choices of members, and between two roll calls.
  public var term: Duration = .hours(1)
  /// The time at which the emission schedule begins.
  public var start: Timestamp = 0
  /// The emission schedule, by ascending time. By default it halves each year, and ends after
  /// three.
  public var emission: [Emission] = zip(UInt64(0)..., [100, 50, 25, 0]).map {
    Emission(from: $0 * 31_536_000, perSecond: .tokens($1))
  }
  /// The penalty for a vote for an invalid block, in basis points of the stake.
  public var falseVotePenalty: UInt64 = 500
  /// The penalty for equivocation, in basis points of the stake.
  public var doubleSigningPenalty: UInt64 = 2_000
  /// The penalty for omitting a prepared certificate, in basis points of the stake.
  public var omissionPenalty: UInt64 = 2_000
  /// The reporter's bounty, in basis points of the penalty. The culprit pays it in addition.
  public var whistleblowerShare: UInt64 = 1_000
  /// The age that a reporter's deposit must have to earn the bounty.
  public var reportDelay: Duration = .minutes(15)
  /// The time after a settlement in which missing verdicts can be added.
  public var verdictPeriod: Duration = .minutes(15)
  public var fees = Fees()
  /// The use of slashed stake.
  public var forfeit = Forfeit.burnt
  /// The number of recent verdicts over which accuracy is measured.
  public var accuracyWindow: UInt8 = 100
  /// The accuracy, in thousandths, below which an event is emitted.
  public var accuracyFloor: UInt64 = 950

  public init() {}

  /// The trusting period for a `LightClient` of this ledger: two thirds of the unstake delay,
  /// which leaves time to prove fraud before the stake is returned.
  public var trustingPeriod: Duration { unstakeDelay / 3 * 2 }

  /// The reward for a claim of this difficulty, before the emission limit. It is monotone in
  /// the difficulty.
  public func reward(forDifficulty difficulty: UInt64) -> Amount {
    baseReward.times(difficulty, over: difficultyUnit)
  }

  func second(at time: Timestamp) -> UInt64 { Micros(time - start).rawValue / 1_000_000 }

  /// The most that can be issued in the second with this timestamp.
  public func emissionLimit(at time: Timestamp) -> Amount {
    emission.last { $0.from <= second(at: time) }?.perSecond ?? 0
  }

  /// The rewards that may have been issued up to the end of the second with this timestamp.
  public func allowance(at time: Timestamp) -> Amount {
    let end = second(at: time) + 1
    return zip(emission, emission.dropFirst().map(\.from) + [end]).reduce(0) { sum, step in
      sum.tallied(with: step.0.perSecond.times(min(end, step.1) - min(end, step.1, step.0.from)))
    }
  }

  /// The first invalid rule; nil if the rules are valid.
  public var problem: StaticName? {
    if difficultyUnit == 0 { return "difficulty unit" }
    if minimumStake == 0 { return "minimum stake" }
    let shares = [falseVotePenalty, doubleSigningPenalty, omissionPenalty, whistleblowerShare]
    if shares.contains(where: { $0 > 10_000 }) { return "share in ten thousand" }
    if !(1...UInt8(Accuracy.longestWindow)).contains(accuracyWindow) { return "accuracy window" }
    if accuracyFloor > 1_000 { return "accuracy floor" }
    if emission.count > 64 { return "number of emission steps" }
    if zip(emission, emission.dropFirst()).contains(where: { $0.from >= $1.from }) {
      return "order of emission steps"
    }
    return nil
  }
}

/// Division of a reward by weight.
public enum RewardShares {
  /// Splits a sum in proportion to weights. The shares add up to the sum, and each is within one
  /// unit of its exact value, because rounding errors carry over to the next share.
  public static func split(_ sum: Amount, by weights: [UInt64]) -> [Amount] {
    let total = weights.reduce(UInt128(0)) { $0 + UInt128($1) }
    guard total > 0 else { return weights.map { _ in 0 } }
    var shares: [Amount] = []
    shares.reserveCapacity(weights.count)
    var weight: UInt128 = 0
    var given: UInt64 = 0
    for own in weights {
      weight += UInt128(own)
      let due = proportion(sum.units, weight, of: total)
      shares.append(Amount(due - given))
      given = due
    }
    return shares
  }

  /// `units` × `part` / `whole`, rounded down. Weights are scaled down to 64 bits so that the
  /// product fits.
  private static func proportion(_ units: UInt64, _ part: UInt128, of whole: UInt128) -> UInt64 {
    if part == whole { return units }
    let spare = max(0, 64 - whole.leadingZeroBitCount)
    let part = part >> UInt128(spare)
    let whole = whole >> UInt128(spare)
    return UInt64(UInt128(units) * part / max(1, whole))
  }
}
