import WitanText

extension FernetScenario {
  /// All settings in the order of help pages.
  package static let settings: [Setting<FernetScenario>] = [
    .group("Agents", agents), .group("Stakes", stakes), .group("Decisions", decisions),
    .group("Rounds", rounds), .group("Phase lengths", phases.flatMap(lengths)),
    .group("Rewards and penalties", rewards), .group("Users", users), .group("L1", l1),
  ].flatMap { (group: [Setting<FernetScenario>]) in group }

  private static let agents: [Setting<FernetScenario>] = [
    Setting("timesteps", \.timesteps, .integer(1...10_000_000), "L1 blocks to simulate"),
    Setting("sequencers", \.sequencers, .integer(0...1_000), "number of sequencers"),
    Setting("provers", \.provers, .integer(0...1_000), "number of provers"),
    Setting("balance", \.balance, .tokens, "tokens that each agent has besides its stake"),
    Setting("stake", \.stake, .tokens, "tokens that each agent has staked at the start"),
    Setting(
      "outside", \.outside, .tokens,
      "initial tokens of the outside world, which pays fees and is paid for gas and work"),
    Setting("seed", \.seed, .seed, "seed of all random choices"),
  ]

  private static let stakes: [Setting<FernetScenario>] = [
    Setting("min-stake", \.minimumStake, .tokens, "tokens that an agent must stake to take part"),
    Setting(
      "ticket-stake", \.ticketStake, .number(0.001...1e6, "TOKENS"),
      "staked tokens for each ticket in the lottery"),
    Setting(
      "top-up", \.topUp, .tokens, "tokens that an agent stakes beyond --min-stake when it tops up"),
    Setting(
      "activation", \.activation, .integer(0...1_000_000), "L1 blocks until new stake counts"),
    Setting(
      "cooldown", \.cooldown, .integer(0...1_000_000),
      "L1 blocks until withdrawn stake can be spent"),
  ]

  private static let decisions: [Setting<FernetScenario>] = [
    Setting(
      "staking", \.staking, .decision,
      "when an agent stakes for a round: always, if it expects a profit, or with probability P"),
    Setting(
      "availability", \.availability, .decision, "when a sequencer takes part in a round"),
    Setting("propose", \.proposing, .decision, "when a sequencer commits a proposal"),
    Setting("post-bond", \.bonding, .decision, "when a prover or the leader posts the bond"),
    Setting("reveal", \.revealing, .decision, "when the leader reveals its block"),
    Setting("prove", \.proving, .decision, "when a prover proves the block, also in a race"),
    Setting(
      "margin", \.margin, .number(0...1_000, "X"),
      "share by which the gain must exceed the cost for an agent that acts for profit"),
    Setting(
      "interest", \.interest, .number(0...1_000, "X"),
      "yearly return that stake could earn elsewhere"),
    Setting("sequencing-cost", \.sequencingCost, .tokens, "tokens that it costs to build a block"),
    Setting("proving-cost", \.provingCost, .tokens, "tokens that it costs to prove a block"),
  ]

  private static let rounds: [Setting<FernetScenario>] = [
    Setting(
      "uncles", \.uncles, .integer(0...100),
      "number of runners-up (uncles) that can replace a failed leader"),
    Setting("bonds", \.bonds, .onOff, "whether a prover must commit to a block with a bond"),
    Setting(
      "race", \.race, .onOff,
      "whether any prover may submit a block after the last leader has failed"),
    Setting(
      "market", \.market, .probability, "probability that a prover posts the bond, not the leader"),
  ]

  private static let rewards: [Setting<FernetScenario>] = [
    Setting("daily-reward", \.dailyReward, .tokens, "tokens issued in a day without failed rounds"),
    Setting("blocks-per-day", \.blocksPerDay, .integer(100...1_000_000), "L1 blocks in a day"),
    Setting("prover-share", \.proverShare, .probability, "prover's share of reward and fees"),
    Setting("relay-share", \.relayShare, .probability, "relay's share of reward and fees"),
    Setting(
      "uncle-share", \.uncleShare, .probability,
      "uncles' share of reward and fees, if there are uncles"),
    Setting("bond", \.bond, .tokens, "tokens that a prover loses if its proof is late"),
    Setting("bond-slash", \.bondSlash, .tokens, "tokens that a leader loses if no bond is posted"),
    Setting(
      "reveal-slash", \.revealSlash, .tokens, "tokens that a leader loses if it reveals nothing"),
  ]

  private static let users: [Setting<FernetScenario>] = [
    Setting(
      "transactions", \.transactions, .integer(0...1_000_000),
      "mean number of transactions per L1 block"),
    Setting("capacity", \.capacity, .integer(0...1_000_000), "transactions that fit into a block"),
    Setting("fee", \.fee, .tokens, "tokens that a transaction pays"),
    Setting("fee-burn", \.feeBurn, .probability, "share of fees that is burnt"),
  ]

  private static let l1: [Setting<FernetScenario>] = [
    Setting("gas-price", \.gasPrice, .gwei, "mean price of gas in gwei"),
    Setting("blob-price", \.blobPrice, .gwei, "mean price of blob gas in gwei"),
    Setting("gas-deviation", \.gasDeviation, .gwei, "standard deviation of both prices in gwei"),
    Setting(
      "gas-pattern", \.gasPattern, .oneOf(),
      "when gas prices surge: never (steady), in five of every ten L1 blocks (waves), or in the middle half of the run (shock)"
    ),
    Setting("gas-surge", \.gasSurge, .gwei, "gwei that a surge adds to both prices"),
    Setting(
      "max-gas-price", \.gasLimit, .gwei,
      "gas price in gwei above which agents send no transactions"),
    Setting("token-price", \.tokenPrice, .number(1e-6...1e6, "ETHER"), "price of a token in ether"),
    Setting("proposal-gas", \.proposalGas, .integer(0...100_000_000), "gas for a proposal"),
    Setting("bond-gas", \.bondGas, .integer(0...100_000_000), "gas for a bond"),
    Setting("reveal-gas", \.revealGas, .integer(0...100_000_000), "gas to reveal a block"),
    Setting("blob-gas", \.blobGas, .integer(0...100_000_000), "blob gas for a block's content"),
    Setting("proof-gas", \.proofGas, .integer(0...100_000_000), "gas for a proof"),
    Setting("censorship", \.censorship, .probability, "share of L1 blocks that censor the rollup"),
    Setting(
      "builder-run", \.builderRun, .integer(1...1_000_000),
      "mean number of L1 blocks in a row by one builder"),
  ]

  private typealias Phase = (name: String, length: WritableKeyPath<Self, Length> & Sendable)

  private static let phases: [Phase] = [
    ("proposal", \.proposalPhase), ("bond", \.bondPhase), ("reveal", \.revealPhase),
    ("proof", \.proofPhase), ("race", \.racePhase),
  ]

  private static func lengths(of phase: Phase) -> [Setting<FernetScenario>] {
    [
      Setting(
        "\(phase.name)-min", .integer(0...10_000),
        "minimum length of the \(phase.name) phase, in L1 blocks",
        get: { $0[keyPath: phase.length].minimum }, set: { $0[keyPath: phase.length].minimum = $1 }),
      Setting(
        "\(phase.name)-max", .integer(1...10_000),
        "maximum length of the \(phase.name) phase, in L1 blocks",
        get: { $0[keyPath: phase.length].maximum }, set: { $0[keyPath: phase.length].maximum = $1 }),
    ]
  }

  /// The first invalid setting; nil for a valid scenario.
  package var flaw: WitanError? {
    // Values from Swift code haven't passed the ranges of the settings.
    for setting in Self.settings {
      var copy = self
      let text = setting.write(self) ?? ""
      do throws(WitanError) { try setting.read(text, &copy) } catch {
        return WitanError(
          [setting.name], "\(setting.name) \(text) \(error.problem)", remedy: error.remedy)
      }
    }
    for (name, path) in Self.phases where self[keyPath: path].minimum > self[keyPath: path].maximum
    {
      return WitanError(
        ["\(name)-min", "\(name)-max"], "the \(name) phase would expire before its minimum",
        remedy: "give --\(name)-max \(self[keyPath: path].minimum) or more")
    }
    guard sequencerShare < -1e-9 else { return nil }
    return WitanError(
      ["prover-share", "relay-share", "uncle-share"], "the shares add up to more than 1",
      remedy: "give smaller shares")
  }
}

extension ValueKind where Value == Double {
  fileprivate static func number(_ range: ClosedRange<Double>, _ placeholder: String) -> ValueKind {
    ValueKind(
      placeholder: placeholder,
      parse: { (text) throws(WitanError) in
        if let value = Double(decimal: text), range.contains(value) { return value.magnitude }
        let low = range.lowerBound.shortDescription
        let high = Human.number(range.upperBound)
        throw WitanError("is not a number in its range", remedy: "give one from \(low) to \(high)")
      },
      format: { $0.shortDescription })
  }

  fileprivate static var tokens: ValueKind { number(0...1e6, "TOKENS") }
  fileprivate static var gwei: ValueKind { number(0...1e6, "GWEI") }
}

extension ValueKind where Value == FernetScenario.Decision {
  fileprivate static var decision: ValueKind {
    ValueKind(
      placeholder: "always|profit|P",
      candidates: .words([Candidate("always"), Candidate("profit")]),
      parse: { (text) throws(WitanError) in
        if text == "always" { return .always }
        if text == "profit" { return .profit }
        if let chance = try? ValueKind<Double>.probability.parse(text) {
          return .probability(chance)
        }
        throw WitanError(
          "is not a decision", remedy: "give always, profit, or a probability like 0.9")
      },
      format: { decision in
        switch decision {
        case .always: "always"
        case .profit: "profit"
        case .probability(let chance): chance.shortDescription
        }
      })
  }
}
