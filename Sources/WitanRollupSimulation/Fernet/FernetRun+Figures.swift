import WitanEvents

/// The rounds that have ended.
struct FernetHistory: Sendable {
  /// The lengths of rounds with and without a block, in L1 blocks.
  private(set) var blocks: [Double] = []
  private(set) var failures: [Double] = []
  /// The number of rounds by their available sequencers.
  private(set) var sessions: [Double: Double] = [:]
  /// The lengths of runs of failed rounds.
  private(set) var failedRuns: [Double] = []
  private(set) var sums = (staked: 0, available: 0, races: 0, uncles: 0, transactions: 0)
  private var isFailing = false

  var rounds: Int { blocks.count + failures.count }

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
      if !isFailing { failedRuns.append(0) }
      failedRuns[failedRuns.count - 1] += 1
    }
    isFailing = !round.isProved
  }
}

extension FernetRun {
  /// The key figures of the rounds that have ended.
  package var figures: RunFigures {
    let runs = history.failedRuns.reduce(into: [Double: Double]()) { $0[$1, default: 0] += 1 }
    return RunFigures(
      values: figureGroups.flatMap(\.values),
      distributions: [
        .init(
          Figure("sequencersPerSession", "sequencers available in a round", "sequencers"),
          history.sessions),
        .init(Figure("failedRuns", "failed rounds in a row", "rounds"), runs),
      ])
  }

  package var figureGroups: [(name: String, values: [RunFigures.Value])] {
    [
      ("rounds", progress), ("profit", profits), ("rewards and slashes", flows), ("supply", supply),
      ("L1", prices),
    ]
  }

  private func value(
    _ key: String, _ title: String, _ unit: Figure.Unit, _ number: Double?
  ) -> RunFigures.Value { .init(Figure(key, title, unit), number) }

  private var progress: [RunFigures.Value] {
    let (sums, blocks, failures) = (history.sums, history.blocks, history.failures)
    func mean(_ sum: Int) -> Double { Double(sum) / Double(history.rounds) }
    return [
      value("failedBlocks", "rounds without a block", .share, mean(failures.count)),
      value("blocks", "blocks", "blocks", Double(blocks.count)),
      value("races", "rounds with a race", .share, mean(sums.races)),
      value("uncles", "rounds that an uncle took over", .share, mean(sums.uncles)),
      value("sequencersAvailable", "sequencers staked", "sequencers", mean(sums.staked)),
      value("sequencersPerSession", "sequencers available", "sequencers", mean(sums.available)),
      value("failedRunLength", "failed rounds in a row", "rounds", history.failedRuns.mean),
      value("blockDuration", "length of a round with a block", "L1 blocks", blocks.mean),
      value(
        "blockDurationDeviation", "deviation of rounds with a block", "L1 blocks", blocks.deviation),
      value("failedDuration", "length of a failed round", "L1 blocks", failures.mean),
      value(
        "failedDurationDeviation", "deviation of failed rounds", "L1 blocks", failures.deviation),
      value("transactions", "transactions in blocks", "transactions", Double(sums.transactions)),
    ]
  }

  /// The change of an agent's balance and stake since the start.
  private var profits: [RunFigures.Value] {
    let start = scenario.balance.units + scenario.stake.units
    return [("sequencer", sequencers), ("prover", provers)].flatMap { name, agents in
      let gains = agents.map { (ledger[.balance($0)] + ledger[.stake($0)] - start).tokens }
      return [
        value("\(name)Profit", "profit of a \(name)", .gain, gains.mean),
        value("\(name)ProfitDeviation", "deviation of \(name)s' profits", .tokens, gains.deviation),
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
    return flows.map { value($0, $1, .tokens, ledger.totals[$2, default: 0].tokens) }
  }

  private var supply: [RunFigures.Value] {
    let supply = ledger.supply
    return [
      ("circulating", supply.circulating), ("staked", supply.staked), ("burnt", supply.burnt),
      ("issued", supply.issued),
    ].map { value($0, "\($0) tokens", .tokens, $1.tokens) }
  }

  private var prices: [RunFigures.Value] {
    let blocks = Double(l1.height)
    return [
      value("gasPaid", "paid for gas", .tokens, ledger.totals[.gas, default: 0].tokens),
      value("gasPrice", "mean gas price", "gwei", l1.gasPriceSum / blocks),
      value("censored", "censored L1 blocks", .share, Double(l1.censoredBlocks) / blocks),
    ]
  }
}

extension [Double] {
  fileprivate var mean: Double? { isEmpty ? nil : reduce(0, +) / Double(count) }

  /// The standard deviation of these values.
  fileprivate var deviation: Double? {
    mean.flatMap { mean in map { ($0 - mean) * ($0 - mean) }.mean?.squareRoot() }
  }
}
