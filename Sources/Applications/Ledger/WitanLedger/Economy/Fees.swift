import Witan
import WitanProofs

/// The prices of solver work and of permanent state. Fees are burnt, so that a leader can't pay
/// them to itself.
public struct Fees: Equatable, Sendable, Codable {
  /// The price of a million units of difficulty. A claim earns at most twice what it has cost, so
  /// holders of less than half of the stake lose by submitting claims for the sake of the reward.
  public var work: Amount = .tokens(5)
  /// The price of a new account, paid by the sender of its first transfer.
  public var account: Amount = .tokens(1)
  /// The price of a deposit, a spend, a validator's name or key, or a key of a ring.
  public var record = Amount(Amount.token / 100)
  /// The price of verifying a ring signature or a counterexample, valid or not.
  public var verification: Amount = .tokens(1)

  public init() {}

  /// No fees and no required deposits, for networks that trust their clients.
  public static var free: Fees {
    var fees = Fees()
    fees.work = 0
    fees.account = 0
    fees.record = 0
    fees.verification = 0
    return fees
  }

  /// The difficulty that corresponds to the first second, which a claim gets with any budget.
  private static let baseDifficulty: UInt64 = 500_000

  /// The deposit for checking claims: the price of the most work that they can cause.
  public func deposit(for claims: [Claim]) -> Amount {
    price(of: claims.reduce(0) { $0 + Self.baseDifficulty + UInt64($1.budget) + UInt64($1.size) })
  }

  /// The part of a deposit that a proved claim costs: the price of its difficulty, but at least a
  /// tenth, because Z3 doesn't count all of its work.
  public func cost(ofDifficulty difficulty: UInt64, deposit: Amount) -> Amount {
    min(deposit, max(price(of: difficulty), deposit.share(1, of: 10)))
  }

  private func price(of difficulty: UInt64) -> Amount { work.times(difficulty, over: 1_000_000) }
}
