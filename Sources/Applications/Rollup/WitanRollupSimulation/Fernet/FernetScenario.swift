/// The settings of the economic model of Fernet. Time is counted in L1 blocks, money in tokens,
/// and gas prices in gwei.
public struct FernetScenario: Equatable, Sendable {
  /// The rule by which agents decide to act.
  public enum Decision: Equatable, Sendable {
    case always
    /// With this probability before the phase expires, if nothing else prevents it.
    case probability(Double)
    /// As soon as the expected gain exceeds the cost by the margin.
    case profit
  }

  /// The length of a phase in L1 blocks. A phase takes at least one.
  public struct Length: Equatable, Sendable {
    public var minimum = 0
    public var maximum = 3

    var shortest: Int { max(1, minimum) }
  }

  /// The times at which gas is more expensive.
  public enum GasPattern: String, CaseIterable, Sendable {
    case steady
    /// Five of every ten blocks.
    case waves
    /// The middle half of the run.
    case shock
  }

  public var seed: UInt64 = 1
  public var timesteps = 1_000
  public var sequencers = 10
  public var provers = 10
  /// The initial balance and stake of each agent.
  public var balance = 100.0
  public var stake = 50.0
  /// The initial balance of the rest of the world, which pays fees and is paid for gas and work.
  public var outside = 10_000.0

  public var minimumStake = 30.0
  /// The stake for each ticket in the lottery.
  public var ticketStake = 30.0
  /// The amount by which agents exceed the minimum when they add stake.
  public var topUp = 2.0
  public var activation = 40
  public var cooldown = 40

  public var staking = Decision.always
  public var availability = Decision.always
  public var proposing = Decision.probability(0.99)
  public var bonding = Decision.probability(0.99)
  public var revealing = Decision.probability(0.99)
  public var proving = Decision.probability(0.99)
  public var margin = 0.0
  /// The yearly return that stake could earn elsewhere.
  public var interest = 0.05
  /// The costs of a block, besides gas.
  public var sequencingCost = 0.0
  public var provingCost = 0.0

  public var proposalPhase = Length()
  public var bondPhase = Length()
  public var revealPhase = Length()
  public var proofPhase = Length()
  public var racePhase = Length(maximum: 2)
  public var uncles = 0
  public var bonds = true
  public var race = true
  /// The probability that a prover posts the bond. Otherwise the leader posts it.
  public var market = 0.7

  public var dailyReward = 32.0
  public var blocksPerDay = 7_152
  public var proverShare = 0.3
  public var relayShare = 0.01
  public var uncleShare = 0.05
  public var bond = 16.0
  public var bondSlash = 2.0
  public var revealSlash = 1.0

  /// The mean number of transactions that arrive during an L1 block.
  public var transactions = 120
  public var capacity = 1_000
  public var fee = 0.0005
  public var feeBurn = 0.0

  public var gasPrice = 50.0
  public var blobPrice = 30.0
  public var gasDeviation = 5.0
  public var gasPattern = GasPattern.steady
  public var gasSurge = 150.0
  /// The price above which agents send nothing.
  public var gasLimit = 250.0
  /// In ether.
  public var tokenPrice = 1.0
  public var proposalGas = 100_000
  public var bondGas = 100_000
  public var revealGas = 81_000
  public var blobGas = 500_000
  public var proofGas = 700_000
  /// The share of L1 blocks that leave out the rollup's transactions.
  public var censorship = 0.0
  /// The mean number of L1 blocks that one builder makes in a row.
  public var builderRun = 1

  public init() {}

  var sequencerShare: Double { 1 - proverShare - relayShare - (uncles > 0 ? uncleShare : 0) }

  /// The length of a round in which no agent hesitates.
  var shortestRound: Int {
    proposalPhase.shortest + (bonds ? bondPhase.shortest : 0) + revealPhase.shortest
      + proofPhase.shortest
  }
}
