import Witan
import WitanLedger

/// A prover's bond for an epoch.
public struct EpochBond: Equatable, Sendable, Codable {
  public let prover: PublicKey
  public let amount: Amount
  /// The last block that the prover must prove; known when the bonding period ends.
  public internal(set) var due: BlockNumber = 0
}

extension EpochBond: Holding {
  var holdings: Int128 { Int128(amount.units) }
}
