import Witan

/// The authorship of a statement, which several claims may prove.
public struct Theorem: Equatable, Sendable, CanonicalAsCBOR {
  /// The author of the claim with the oldest deposit.
  public let author: PublicKey
  /// The block of that deposit, or of the claim if it had none.
  public let since: SequenceNumber
  /// The anonymous ring member to which the author attributed it, if any.
  public var ghost: Ghost?

  /// An anonymous member of a ring.
  public struct Ghost: Equatable, Sendable, Codable {
    public let ring: Digest
    /// The member's tag in this ring.
    public let tag: PublicKey
  }
}

/// A claim that the replicas found proved before they voted.
public struct ProvedClaim: Equatable, Sendable, CanonicalAsCBOR {
  /// The block that contains it.
  public let height: SequenceNumber
  /// The client that paid the deposit.
  public let submitter: PublicKey
  /// The deposit, which is held until the claim is settled.
  public let deposit: Amount
  /// Whether it was the first claim of its ``Theorem``. Later ones earn no reward.
  public let isFirst: Bool
}
