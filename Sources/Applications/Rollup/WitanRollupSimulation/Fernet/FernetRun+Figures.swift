import WitanEvents

/// The rounds that have ended.
struct FernetHistory: Sendable {
  /// The lengths of rounds with and without a block, in L1 blocks.
  private(set) var blocks: [Double] = []
  private(set) var failures: [Double] = []
  /// The number of rounds by their available sequencers.
  private(set) var sessions: [Double: Double] = [:]
  /// Whether each round made a block.
  private var successes: [Bool] = []
  private(set) var sums = (staked: 0, available: 0, races: 0, uncles: 0, transactions: 0)

  var rounds: Int { successes.count }
  /// The numbers of successive failed rounds.
  var gaps: [Double] { successes.split(whereSeparator: { $0 }).map { Double($0.count) } }

  mutating func add(_ round: FernetRun.Round, length: Int) {
    sessions[Double(round.available.count), default: 0] += 1
    sums.staked += round.staked
    sums.available += round.available.count
    sums.races += round.isRaced ? 1 : 0
    sums.uncles += round.hasUncleLed ? 1 : 0
    if round.isProved {
      blocks.append(Double(length))
      sums.transactions += round.transactions
    } else {
      failures.append(Double(length))
    }
    successes.append(round.isProved)
  }
}

extension FernetRun {
  private typealias Value = RunFigures.Value

  /// The key figures of the rounds that have ended.
  package var figures: RunFigures {
    let gaps = history.gaps.frequencies
    return RunFigures(
      values: figureGroups.flatMap(\.values),
      distributions: [
        .init(
          Figure("sequencersPerSession", "sequencers available in a round", "sequencers"),
          history.sessions),
        .init(Figure("gaps", "failed rounds in a row", "rounds"), gaps),
      ])
  }

  /// How often each number of successive rounds has failed, shortest first.
  package var failedRuns: [(length: Int, count: Int)] {
    history.gaps.frequencies.sorted { $0.key < $1.key }.map { (Int($0.key), Int($0.value)) }
  }

  package var figureGroups: [(name: String, values: [RunFigures.Value])] {
    [
      ("rounds", progress), ("profit", profits), ("rewards and slashes", flows), ("supply", supply),
      ("L1", prices),
    ]
  }

  private var progress: [RunFigures.Value] {
    let sums = history.sums
    let blocks = history.blocks
    let failures = history.failures
    func mean(_ sum: Int) -> Double { Double(sum) / Double(history.rounds) }
    return [
      Value("failedBlocks", "rounds without a block", .share, mean(failures.count)),
      Value("blocks", "blocks", "blocks", Double(blocks.count)),
      Value("races", "rounds with a race", .share, mean(sums.races)),
      Value("uncles", "rounds that an uncle took over", .share, mean(sums.uncles)),
      Value("sequencersAvailable", "sequencers staked", "sequencers", mean(sums.staked)),
      Value("sequencersPerSession", "sequencers available", "sequencers", mean(sums.available)),
      Value("gapLength", "failed rounds in a row", "rounds", history.gaps.mean),
      Value("blockDuration", "length of a round with a block", "L1 blocks", blocks.mean),
      Value(
        "blockDurationDeviation", "deviation of rounds with a block", "L1 blocks", blocks.deviation),
      Value("failedDuration", "length of a failed round", "L1 blocks", failures.mean),
      Value(
        "failedDurationDeviation", "deviation of failed rounds", "L1 blocks", failures.deviation),
      Value("transactions", "transactions in blocks", "transactions", Double(sums.transactions)),
    ]
  }

  /// The change of an agent's balance and stake since the start.
  private var profits: [RunFigures.Value] {
    let start = scenario.balance.units + scenario.stake.units
    return [("sequencer", sequencers), ("prover", provers)].flatMap { name, agents in
      let gains = agents.map { (ledger[.balance($0)] + ledger[.stake($0)] - start).tokens }
      return [
        Value("\(name)Profit", "profit of a \(name)", .gain, gains.mean),
        Value("\(name)ProfitDeviation", "deviation of \(name)s' profits", .tokens, gains.deviation),
      ]
    }
  }

  private var flows: [RunFigures.Value] {
    var flows: [(String, String, FernetLedger.Reason)] = FernetLedger.Role.allCases.flatMap {
      role in
      [
        ("\(role)Rewards", "rewards of \(role)s", .reward(role)),
        ("\(role)Fees", "fees of \(role)s", .fees(role)),
      ]
    }
    flows += [
      ("noBondSlashes", "leaders slashed for no bond", .slash(.noBond)),
      ("noRevealSlashes", "leaders slashed for no reveal", .slash(.noReveal)),
      ("noProofSlashes", "provers slashed for no proof", .slash(.noProof)),
    ]
    return flows.map { Value($0, $1, .tokens, ledger.totals[$2, default: 0].tokens) }
  }

  private var supply: [RunFigures.Value] {
    let supply = ledger.supply
    return [
      ("circulating", supply.circulating), ("staked", supply.staked), ("burnt", supply.burnt),
      ("issued", supply.issued),
    ].map { Value($0, "\($0) tokens", .tokens, $1.tokens) }
  }

  private var prices: [RunFigures.Value] {
    let blocks = Double(l1.height)
    return [
      Value("gasPaid", "paid for gas", .tokens, ledger.totals[.gas, default: 0].tokens),
      Value("gasPrice", "mean gas price", "gwei", l1.gasPriceSum / blocks),
      Value("censored", "censored L1 blocks", .share, Double(l1.censoredBlocks) / blocks),
    ]
  }
}

extension [Double] {
  /// The standard deviation of these values.
  fileprivate var deviation: Double? {
    mean.flatMap { mean in map { ($0 - mean) * ($0 - mean) }.mean?.squareRoot() }
  }
}
