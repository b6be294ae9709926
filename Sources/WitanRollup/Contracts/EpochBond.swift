import Witan
import WitanLedger

/// A prover's bond for an epoch.
public struct EpochBond: Equatable, Sendable, Codable {
  public let prover: PublicKey
  public let amount: Amount
  /// The last block that the prover must prove; known when the bonding period ends.
  public internal(set) var due: BlockNumber = 0

  init(prover: PublicKey, amount: Amount) {
    self.prover = prover
    self.amount = amount
  }
}

extension EpochBond: Holding {
  var holdings: Int128 { Int128(amount.units) }
}
