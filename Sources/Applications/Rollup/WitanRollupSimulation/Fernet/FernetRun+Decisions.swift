import WitanDraw

/// The decisions of agents. Gains and costs are in tokens.
extension FernetRun {
  // MARK: Prices

  private func cost(gas: Int, blobs: Int = 0) -> Double {
    (Double(gas) * l1.gasPrice + Double(blobs) * l1.blobPrice) * 1e-9 / scenario.tokenPrice
  }

  /// The cost of an action.
  private struct Bill {
    var gas: Double
    var work = 0.0

    var total: Double { gas + work }

    static func + (a: Bill, b: Bill) -> Bill { Bill(gas: a.gas + b.gas, work: a.work + b.work) }
  }

  private var proposalBill: Bill { Bill(gas: cost(gas: scenario.proposalGas)) }
  private var bondBill: Bill { Bill(gas: scenario.bonds ? cost(gas: scenario.bondGas) : 0) }
  private var revealBill: Bill {
    Bill(gas: cost(gas: scenario.revealGas, blobs: scenario.blobGas), work: scenario.sequencingCost)
  }
  private var proofBill: Bill {
    Bill(gas: cost(gas: scenario.proofGas), work: scenario.provingCost)
  }

  private func reward(after length: Int) -> Double {
    scenario.dailyReward * Double(length) / Double(scenario.blocksPerDay)
  }

  /// The reward and the fees of a block.
  private func income(of transactions: Int, after length: Int) -> Double {
    let fees = min(Double(transactions) * scenario.fee, ledger[.outside].tokens)
    return reward(after: length) + fees * (1 - scenario.feeBurn)
  }

  /// The income of the present round if no agent hesitates from now on.
  private var income: Double {
    income(of: round.transactions, after: max(scenario.shortestRound, l1.height - round.start))
  }

  /// Decides on an action. A probability is spread over the `chances` that the agent has.
  private func decides(
    _ decision: FernetScenario.Decision, _ word: UInt64, chances: Int = 1, gain: Double,
    cost: Double
  ) -> Bool {
    switch decision {
    case .always, .probability(1): return true
    case .probability(0): return false
    case .profit: return gain >= cost * (1 + scenario.margin)
    case .probability(let chance):
      return word < UInt64(share: 1 - Exponential.power(Logarithm.of(1 - chance) / Double(chances)))
    }
  }

  /// Pays for an action, unless that would leave less than `reserve`.
  private mutating func pay(_ bill: Bill, by agent: Int, keeping reserve: Int64 = 0) -> Bool {
    guard ledger[.balance(agent)] >= bill.gas.units + bill.work.units + reserve else {
      return false
    }
    ledger.move(bill.gas.units, from: .balance(agent), to: .outside, .gas)
    ledger.move(bill.work.units, from: .balance(agent), to: .outside, .work)
    return true
  }

  // MARK: Staking

  var sequencers: Range<Int> { 0..<scenario.sequencers }
  var provers: Range<Int> { scenario.sequencers..<standings.count }

  private func hasStake(_ agent: Int, by height: Int) -> Bool {
    guard case .staked(let start) = standings[agent] else { return false }
    return start <= height && ledger[.stake(agent)] >= scenario.minimumStake.units
  }

  /// Agents decide one after the other, so that they enter until no profit is left.
  mutating func reviewStakes() {
    let length = scenario.shortestRound
    let income = income(of: min(scenario.capacity, scenario.transactions * length), after: length)
    let rate = scenario.interest * Double(length) / Double(scenario.blocksPerDay) / 365
    let roles = [
      (sequencers, income * scenario.sequencerShare, revealBill.total, proposalBill.total),
      (provers, income * scenario.proverShare, (bondBill + proofBill).total, 0),
    ]
    for (agents, gain, winnersCost, ownCost) in roles {
      var rivals = agents.count { hasStake($0, by: .max) }
      for agent in agents {
        if hasStake(agent, by: .max) { rivals -= 1 }
        let chance = 1 / Double(rivals + 1)
        let stake = max(ledger[.stake(agent)].tokens, scenario.minimumStake)
        let isWanted = decides(
          scenario.staking, word(.staking, agent), gain: gain * chance,
          cost: winnersCost * chance + ownCost + stake * rate)
        changeStake(of: agent, isWanted: isWanted)
        if hasStake(agent, by: .max) { rivals += 1 }
      }
    }
  }

  private mutating func changeStake(of agent: Int, isWanted: Bool) {
    let stake = ledger[.stake(agent)]
    let minimum = scenario.minimumStake.units
    switch standings[agent] {
    case .leaving(let end):
      guard end <= l1.height else { return }
      ledger.move(stake, from: .stake(agent), to: .balance(agent), .unstake)
      standings[agent] = .out
    case .staked where !isWanted: standings[agent] = .leaving(until: l1.height + scenario.cooldown)
    case .staked, .out:
      guard isWanted, stake + ledger[.balance(agent)] >= minimum else { return }
      if stake < minimum {
        let missing = minimum + scenario.topUp.units - stake
        ledger.move(missing, from: .balance(agent), to: .stake(agent), .stake)
      }
      if standings[agent] == .out {
        standings[agent] = .staked(from: l1.height + scenario.activation)
      }
    }
  }

  // MARK: Proposals

  /// Draws the score of each staked sequencer, and lets it decide whether to take part in the
  /// round. It knows its own score before it decides, as with a VRF.
  mutating func declareAvailability() {
    let staked = sequencers.filter { hasStake($0, by: l1.height) }
    let tickets = staked.map { Double(max(1, ledger[.stake($0)] / scenario.ticketStake.units)) }
    let all = tickets.reduce(0, +)
    round.staked = staked.count
    round.transactions = min(l1.waiting, scenario.capacity)
    for (agent, own) in zip(staked, tickets) {
      // The best of n uniform scores is distributed like the nth root of one.
      let score = Logarithm.of(Double(word(.score, agent) >> 11 + 1) * 0x1p-53) / own
      let chance = Exponential.power(score * (all - own))
      guard isWorthProposing(scenario.availability, word(.availability, agent), chance, chances: 1)
      else { continue }
      round.available.append((agent, score, chance))
    }
  }

  private func isWorthProposing(
    _ decision: FernetScenario.Decision, _ word: UInt64, _ chance: Double, chances: Int
  ) -> Bool {
    decides(
      decision, word, chances: chances, gain: chance * income * scenario.sequencerShare,
      cost: proposalBill.total + chance * revealBill.total)
  }

  /// The phase ends early if all available sequencers have proposed.
  mutating func collectProposals() -> Bool {
    var proposals: [(agent: Int, score: Double)] = []
    var silent = round.available
    _ = wait(scenario.proposalPhase) { run in
      run.round.transactions = min(run.l1.waiting, run.scenario.capacity)
      silent.removeAll { agent, score, chance in
        let isWanted = run.isWorthProposing(
          run.scenario.proposing, run.word(.acting, agent), chance,
          chances: run.scenario.proposalPhase.maximum)
        guard isWanted, run.pay(run.proposalBill, by: agent) else { return false }
        proposals.append((agent, score))
        return true
      }
      return silent.isEmpty && !proposals.isEmpty
    }
    round.candidates = proposals.sorted { ($0.score, $0.agent) > ($1.score, $1.agent) }
      .prefix(1 + scenario.uncles).map(\.agent)
    return !proposals.isEmpty
  }

  // MARK: Blocks

  /// The staked provers in random order.
  private var market: [Int] {
    provers.filter { hasStake($0, by: l1.height) }.map { (word(.order, $0), $0) }.sorted(by: <).map(
      \.1)
  }

  private var isBlobAffordable: Bool { l1.blobPrice <= scenario.gasLimit }

  mutating func postBond() -> Bool {
    let leader = round.candidates[0]
    let bond = scenario.bond.units
    let solvent = market.first { ledger[.balance($0)] >= bond + bondBill.gas.units }
    let prover = (word(.market) < UInt64(share: scenario.market) ? solvent : nil) ?? leader
    // A leader that seeks profit doesn't wait to be slashed if the prover declines.
    return postBond(by: prover) || (scenario.bonding == .profit && postBond(by: leader))
  }

  private mutating func postBond(by prover: Int) -> Bool {
    let bond = scenario.bond.units
    var gain = income * scenario.proverShare
    var cost = (bondBill + proofBill).total
    if prover == round.candidates[0] {
      gain += income * scenario.sequencerShare + scenario.bondSlash
      cost += revealBill.total
    }
    let chances = scenario.bondPhase.maximum
    guard
      decides(scenario.bonding, word(.acting, prover), chances: chances, gain: gain, cost: cost),
      pay(bondBill, by: prover, keeping: bond)
    else { return false }
    ledger.move(bond, from: .balance(prover), to: .bond, .bond)
    round.prover = prover
    return true
  }

  mutating func returnBond() {
    guard let prover = round.prover else { return }
    ledger.move(ledger[.bond], from: .bond, to: .balance(prover), .refund)
  }

  mutating func reveal() -> Bool {
    let leader = round.candidates[0]
    let isWanted = decides(
      scenario.revealing, word(.acting, leader), chances: scenario.revealPhase.maximum,
      gain: income * scenario.sequencerShare + scenario.revealSlash, cost: revealBill.total)
    return isWanted && isBlobAffordable && pay(revealBill, by: leader)
  }

  /// Without a bond, any prover may prove the block.
  mutating func prove() -> Bool {
    submitProof(
      by: round.prover.map { [$0] } ?? market, proofBill, in: scenario.proofPhase,
      gain: income * scenario.proverShare + ledger[.bond].tokens)
  }

  /// The winner submits content and proof together.
  mutating func race() -> Bool {
    isBlobAffordable
      && submitProof(by: market, revealBill + proofBill, in: scenario.racePhase, gain: income)
  }

  private mutating func submitProof(
    by agents: [Int], _ bill: Bill, in length: FernetScenario.Length, gain: Double
  ) -> Bool {
    for agent in agents {
      let isWanted = decides(
        scenario.proving, word(.acting, agent), chances: length.maximum, gain: gain,
        cost: bill.total)
      guard isWanted, pay(bill, by: agent) else { continue }
      round.prover = agent
      round.isProved = true
      return true
    }
    return false
  }

  // MARK: Rewards

  mutating func payRewards() {
    guard let prover = round.prover else { return }
    returnBond()
    // Rounding down keeps the issue within the daily reward.
    let reward = Int64(reward(after: l1.height - round.start) * 1e6)
    var fees = min((Double(round.transactions) * scenario.fee).units, ledger[.outside])
    let burnt = Int64(Double(fees) * scenario.feeBurn)
    ledger.move(burnt, from: .outside, to: .burnt, .feeBurn)
    fees -= burnt
    var shares: [(account: FernetLedger.Account, role: FernetLedger.Role, share: Double)] = []
    if !round.isRaced {
      let uncles = round.candidates.dropFirst()
      shares = [
        (.balance(prover), .prover, scenario.proverShare), (.relay, .relay, scenario.relayShare),
      ]
      shares += uncles.map { (.balance($0), .uncle, scenario.uncleShare / Double(uncles.count)) }
    }
    // The last one gets the rest.
    shares.append(
      round.isRaced ? (.balance(prover), .racer, 1) : (.balance(round.candidates[0]), .sequencer, 1)
    )
    for (source, amount) in [(FernetLedger.Account.issuer, reward), (.outside, fees)] {
      var rest = amount
      for (account, role, share) in shares {
        let part = min(rest, Int64(Double(amount) * share))
        ledger.move(
          part, from: source, to: account, source == .issuer ? .reward(role) : .fees(role))
        rest -= part
      }
    }
  }
}
