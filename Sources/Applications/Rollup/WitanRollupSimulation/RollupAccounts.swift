import Witan
import WitanDraw
import WitanLedger
import WitanRollup

/// The keys of all participants, and their initial accounts on L1.
struct RollupAccounts: Sendable {
  let validators: [Signer]
  /// The owner of the governance contract, which may slash.
  let owner: Signer
  let scheme: SignatureScheme

  init(_ scenario: RollupScenario) {
    let authority = SimulatedAuthority(seed: scenario.seed)
    scheme = .simulated(authority)
    owner = authority.signer(1 << 40)
    validators = (0..<scenario.validators).map { authority.signer(1 << 32 + UInt64($0)) }
  }

  /// The initial state of the contracts.
  func contracts(
    _ scenario: RollupScenario, _ table: Timetable, _ chain: Digest
  ) throws -> Contracts {
    var rules = RollupRules(
      timetable: table, owners: [owner.publicKey], approvals: 1, slasher: owner.publicKey)
    rules.committeeSize = scenario.committee
    // The time for execution limits the size of simulated blocks.
    rules.transactionLimit = .max
    rules.verifiesStates = false
    if !scenario.hasInactivityRule { rules.idleEpochs = .max }
    // Stakes leave room for some penalties.
    let least = Amount(rules.minimumStake.units / 3 * 5)
    var genesis = Contracts.Genesis()
    let dice = Dice(Draw(seed: scenario.seed).split("stakes"))
    genesis.validators = validators.enumerated().map { index, signer in
      guard scenario.stakes == .spread else { return (signer.publicKey, least) }
      // Up to nine times the minimum, in hundredths.
      let more = dice.word(UInt64(index)) % 901
      return (signer.publicKey, Amount(least.units / 100 * (100 + more)))
    }
    genesis.rewards = .tokens(100_000)
    genesis.deposits = .tokens(1_000_000)
    genesis.randomness = withUnsafeBytes(of: scenario.seed.littleEndian) { SHA256.hash($0) }
    return try Contracts(
      rules, genesis: genesis,
      network: .init(chain: chain, scheme: scheme))
  }
}
