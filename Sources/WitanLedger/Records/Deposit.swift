import Witan

/// A client's advance payment for one operation. It also proves when the client knew the operation.
public struct Deposit: Equatable, Sendable {
  /// The block of the first payment.
  public let height: SequenceNumber
  /// The sum of all payments.
  public internal(set) var amount: Amount = 0
  /// Whether the operation has run.
  public internal(set) var isUsed = false
}

extension Deposit: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(height)
    writer.write(amount)
    writer.write(isUsed)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    height = try SequenceNumber(from: &reader)
    amount = try Amount(from: &reader)
    isUsed = try reader.readFlag("use of a deposit")
  }
}
