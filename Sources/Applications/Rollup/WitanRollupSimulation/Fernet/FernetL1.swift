import WitanDraw

/// The processes that no agent influences: gas prices, censorship and the users' transactions. They
/// depend only on the seed and the height, so that variants of a protocol meet the same L1.
public struct FernetL1: Sendable {
  public private(set) var height = 0
  /// In gwei.
  public private(set) var gasPrice: Double
  public private(set) var blobPrice: Double
  /// Whether the present block leaves out the rollup's transactions.
  public private(set) var isCensored = false
  /// Transactions that wait for a block of the rollup.
  public internal(set) var waiting = 0
  private(set) var censoredBlocks = 0
  private(set) var gasPriceSum = 0.0
  private let dice: Dice

  init(_ scenario: FernetScenario, draw: Draw) {
    gasPrice = scenario.gasPrice
    blobPrice = scenario.blobPrice
    dice = Dice(draw.split("l1"))
  }

  mutating func advance(_ scenario: FernetScenario) {
    height += 1
    let dice = dice.narrowed(to: UInt64(height))
    let isSurging =
      switch scenario.gasPattern {
      case .steady: false
      case .waves: height % 10 >= 5
      case .shock: (1..<3).contains(4 * (height - 1) / scenario.timesteps)
      }
    func price(after last: Double, mean: Double, _ word: UInt64) -> Double {
      let mean = mean + (isSurging ? scenario.gasSurge : 0)
      return 0.9 * last + 0.1 * Self.normal(mean, scenario.gasDeviation, word)
    }
    gasPrice = price(after: gasPrice, mean: scenario.gasPrice, dice.word(0))
    blobPrice = price(after: blobPrice, mean: scenario.blobPrice, dice.word(1))
    if height == 1 || dice.word(2) <= UInt64(share: 1 / Double(scenario.builderRun)) {
      isCensored = dice.word(3) < UInt64(share: scenario.censorship)
    }
    let arrivals = Double(scenario.transactions)
    waiting += Int(Self.normal(arrivals, arrivals.squareRoot(), dice.word(4)).rounded())
    censoredBlocks += isCensored ? 1 : 0
    gasPriceSum += gasPrice
  }

  /// A sample that isn't negative.
  private static func normal(_ mean: Double, _ deviation: Double, _ word: UInt64) -> Double {
    let distribution = Distribution.normal(
      mean: UInt64(mean * 1e6), deviation: UInt64(deviation * 1e6))
    return Double(distribution.sample(word)) / 1e6
  }
}
