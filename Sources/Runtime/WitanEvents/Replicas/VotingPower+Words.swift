import Witan

extension Quorum {
  /// The threshold, rounded up to whole members if all have the same power.
  package func leastSum(of powers: [VotingPower]) -> VotingPower {
    guard Set(powers).count == 1, let one = powers.first?.rawValue, one > 0 else {
      return threshold
    }
    return VotingPower(threshold.rawValue &+ (one - threshold.rawValue % one) % one)
  }
}

extension VotingPower {
  /// The power as a decimal number of votes. With stakes, one vote is many tokens.
  package func votes(ofOne one: UInt64) -> String {
    let one = UInt128(max(1, one))
    let hundredths = (UInt128(rawValue) * 100 + one / 2) / one
    let (whole, rest) = hundredths.quotientAndRemainder(dividingBy: 100)
    switch (rest / 10, rest % 10) {
    case (0, 0): return "\(whole)"
    case (let tenths, 0): return "\(whole).\(tenths)"
    case (let tenths, let last): return "\(whole).\(tenths)\(last)"
    }
  }
}
