import Witan
import WitanLedger

/// A prover's bond for an epoch.
public struct EpochBond: Equatable, Sendable, Canonical {
  public let prover: PublicKey
  public let amount: Amount
  /// The last block that the prover must prove; known when the bonding period ends.
  public internal(set) var due: BlockNumber = 0

  init(prover: PublicKey, amount: Amount) {
    self.prover = prover
    self.amount = amount
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(prover)
    writer.write(amount)
    writer.write(due)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    prover = try reader.readFixed()
    amount = try Amount(from: &reader)
    due = try BlockNumber(from: &reader)
  }
}

extension EpochBond: Holding {
  var holdings: Int128 { Int128(amount.units) }
}
