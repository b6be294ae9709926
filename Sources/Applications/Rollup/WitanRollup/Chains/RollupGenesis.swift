import Witan
import WitanLedger

/// The settings from which all participants of a rollup derive its rules and first state.
public struct RollupGenesis: Hashable, Sendable, CanonicalAsCBOR {
  /// The key that governs and slashes, and that has all of the rollup's tokens at first.
  public var owner: PublicKey
  public var validators: [PublicKey]
  /// The beginning of slot 0.
  public var start: Micros = 0
  public var slot: Micros = .seconds(2)
  public var slotsPerEpoch: UInt64 = 4
  public var committeeSize = 48

  /// The stake of each first validator: one ticket, and room for penalties.
  public static let stake = Amount.tokens(15_000)
  static let deposits = Amount.tokens(1_000_000)

  public init(owner: PublicKey, validators: [PublicKey]) {
    self.owner = owner
    self.validators = validators
  }

  /// Binds signatures to this rollup, also if its L1 is recovered under another genesis.
  public var chain: Digest { encodedDigest }

  /// A full block with its signatures fits into a request of 64 KiB.
  public func rules() throws(ContractError) -> RollupRules {
    guard var table = Timetable(slotLength: slot, slotsPerEpoch: slotsPerEpoch),
      slotsPerEpoch <= Prover.blockLimit, committeeSize <= 64
    else { throw .malformed }
    table.origin = start
    var rules = RollupRules(timetable: table, owners: [owner], approvals: 1, slasher: owner)
    rules.committeeSize = committeeSize
    rules.transactionLimit = 400
    rules.minimumStake = .tokens(10_000)
    return rules
  }

  public func contracts(
    scheme: SignatureScheme = .ed25519
  ) throws(ContractError) -> Contracts {
    var genesis = Contracts.Genesis()
    genesis.validators = validators.map { ($0, Self.stake) }
    genesis.treasury = .tokens(100_000_000)
    genesis.rewards = .tokens(100_000_000)
    genesis.deposits = Self.deposits
    genesis.stateRoot = try WorldState(self, scheme: scheme).root
    genesis.randomness = chain
    return try Contracts(
      rules(), genesis: genesis,
      network: .init(chain: chain, scheme: scheme))
  }
}
