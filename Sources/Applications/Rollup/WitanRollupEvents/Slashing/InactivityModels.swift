import Witan
import WitanEvents

/// Takes 1 % of the stake for every `limit` duties missed in a row.
public struct StreakModel: SlashingModel {
  public let limit: Int
  private var streaks = Tally()

  public init(limit: Int = 8) { self.limit = max(1, limit) }

  /// Streaks continue from epoch to epoch.
  public mutating func slashes(for epoch: EpochView) -> [Slash] {
    epoch.members.compactMap { member in
      if member.isActive { streaks[member.validator] = 0 }
      streaks[member.validator] += member.streak
      guard streaks[member.validator] >= limit else { return nil }
      streaks[member.validator] = 0
      return Slash(member.validator, millionths: 10_000)
    }
  }
}

/// Takes 1 % of the stake of validators that missed a share of their duties in a window, at most
/// once per window.
public struct RateModel: SlashingModel {
  /// The share, in percent.
  public let percent: Int
  /// The number of epochs.
  public let window: Int
  /// Validators with fewer duties aren't assessed.
  public let least = 8
  private var due = Tally()
  private var missed = Tally()
  private var freeFrom = Tally()
  private var epochs: [[EpochView.Member]] = []
  private var count = 0

  public init(percent: Int = 50, window: Int = InactivityWatch.usualWindow) {
    self.percent = percent
    self.window = max(1, window)
  }

  public mutating func slashes(for epoch: EpochView) -> [Slash] {
    count += 1
    epochs.append(epoch.members)
    for member in epoch.members {
      due[member.validator] += member.due
      missed[member.validator] += member.missed
    }
    if epochs.count > window {
      for member in epochs.removeFirst() {
        due[member.validator] -= member.due
        missed[member.validator] -= member.missed
      }
    }
    return epoch.members.compactMap { member in
      let validator = member.validator
      guard member.missed > 0, due[validator] >= least,
        missed[validator] * 100 >= due[validator] * percent,
        count >= freeFrom[validator]
      else { return nil }
      freeFrom[validator] = count + window
      return Slash(validator, millionths: 10_000)
    }
  }
}

/// Ethereum's inactivity leak in integers: while no blocks are finalised, absent validators lose
/// stake by the square of the time.
///
/// In each epoch of a leak, a validator's score rises by 4 if it did none of its duties, and falls
/// by 1 otherwise. Without a leak it falls by 16. The loss per epoch is proportional to the score.
public struct LeakModel: SlashingModel {
  /// The number of epochs after which half of the stake is gone. Ethereum's constants result in
  /// 4,822.
  public let halving: UInt64
  /// Whether validators leak even while blocks arrive.
  public let isSteady: Bool
  private var scores = Tally()
  private var quiet = 0

  public init(halving: UInt64 = 50, isSteady: Bool = false) {
    self.halving = min(max(1, halving), 1_000_000)
    self.isSteady = isSteady
  }

  /// The leak begins with the second epoch in a row without a block on L1.
  public mutating func slashes(for epoch: EpochView) -> [Slash] {
    quiet = epoch.blocksOnL1 == 0 ? quiet + 1 : 0
    let isLeaking = isSteady || quiet > 1
    return epoch.members.compactMap { member in
      let validator = member.validator
      if member.isActive {
        scores[validator] -= 1
      } else if member.missed > 0 {
        scores[validator] += 4
      }
      if !isLeaking { scores[validator] -= 16 }
      scores[validator] = max(0, scores[validator])
      // After n epochs the score is 4n. For half of the stake to be left after `halving` epochs,
      // the factor is 10⁶ / 4 · 2 ln 2.
      let loss = UInt64(scores[validator]) * 346_574 / (halving * halving)
      return isLeaking && loss > 0 ? Slash(validator, millionths: loss) : nil
    }
  }
}

/// Takes 10 % of the stake for each provable offence.
public struct OffenceModel: SlashingModel {
  public let kind: Offence.Kind

  public init(_ kind: Offence.Kind) { self.kind = kind }

  /// One penalty per offence and slot.
  public func slashes(for epoch: EpochView) -> [Slash] {
    epoch.offences.filter { $0.kind == kind }.map { Slash($0.validator, millionths: 100_000) }
  }
}

/// A number for each validator, 0 by default.
struct Tally: Sendable {
  private var numbers: [Int] = []

  subscript(validator: NodeID) -> Int {
    get {
      let index = Int(validator.rawValue)
      return index < numbers.count ? numbers[index] : 0
    }
    set {
      let index = Int(validator.rawValue)
      while numbers.count <= index { numbers.append(0) }
      numbers[index] = newValue
    }
  }
}
