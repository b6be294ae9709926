import Witan

/// The authorship of a statement, which several claims may prove.
public struct Theorem: Equatable, Sendable {
  /// The author of the claim with the oldest deposit.
  public let author: PublicKey
  /// The block of that deposit, or of the claim if it had none.
  public let since: SequenceNumber
  /// The anonymous ring member to which the author attributed it, if any.
  public var ghost: Ghost?

  /// An anonymous member of a ring.
  public struct Ghost: Equatable, Sendable {
    public let ring: Digest
    /// The member's tag in this ring.
    public let tag: PublicKey
  }
}

/// A claim that the replicas found proved before they voted.
public struct ProvedClaim: Equatable, Sendable {
  /// The block that contains it.
  public let height: SequenceNumber
  /// The client that paid the deposit.
  public let submitter: PublicKey
  /// The deposit, which is held until the claim is settled.
  public let deposit: Amount
  /// Whether it was the first claim of its ``Theorem``. Later ones earn no reward.
  public let isFirst: Bool
}

extension Theorem: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(author)
    writer.write(since)
    writer.write(ghost)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    author = try reader.readFixed()
    since = try SequenceNumber(from: &reader)
    ghost = try reader.readOptional("attribution")
  }
}

extension Theorem.Ghost: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(ring)
    writer.write(tag)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    ring = try reader.readFixed()
    tag = try reader.readFixed()
  }
}

extension ProvedClaim: Canonical {
  public func encode(to writer: inout ByteWriter) {
    writer.write(height)
    writer.write(submitter)
    writer.write(deposit)
    writer.write(isFirst)
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    height = try SequenceNumber(from: &reader)
    submitter = try reader.readFixed()
    deposit = try Amount(from: &reader)
    isFirst = try reader.readFlag("novelty of a claim")
  }
}
