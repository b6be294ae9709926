import Witan

/// A client's advance payment for one operation. It also proves when the client knew the operation.
public struct Deposit: Equatable, Sendable, CanonicalAsCBOR {
  /// The block of the first payment, and its timestamp.
  public let height: SequenceNumber
  public let time: Timestamp
  /// The sum of all payments.
  public internal(set) var amount: Amount = 0
  /// Whether the operation has run.
  public internal(set) var isUsed = false
}
