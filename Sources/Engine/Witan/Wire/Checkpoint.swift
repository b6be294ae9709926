/// The replicated state after a sequence number, described by digests. A checkpoint vote signs the
/// digest of this summary.
public struct CheckpointSummary: Hashable, Sendable, Canonical {
  /// The last executed sequence.
  public let sequence: SequenceNumber
  /// The digest of the block at that sequence.
  public let lastBlock: Digest
  /// The timestamp of the last executed block.
  public let timestamp: Timestamp
  /// The root of the application's state.
  public let applicationRoot: Digest
  /// The root of the engine's part of the state: sessions, members and parameters.
  public let systemRoot: Digest
  /// The epoch to which the next block belongs.
  public let epoch: Epoch
  /// The digest of the membership of `epoch`.
  public let members: Digest
  /// The later sequence at which a ``NetworkChange`` may end `epoch`, or zero if no end is planned.
  public let plannedEnd: SequenceNumber
  /// The digest of all fields above.
  public private(set) var digest = Digest.zero

  public init(
    sequence: SequenceNumber, lastBlock: Digest, timestamp: Timestamp, applicationRoot: Digest,
    systemRoot: Digest, epoch: Epoch, members: Digest, plannedEnd: SequenceNumber = 0
  ) {
    self.sequence = sequence
    self.lastBlock = lastBlock
    self.timestamp = timestamp
    self.applicationRoot = applicationRoot
    self.systemRoot = systemRoot
    self.epoch = epoch
    self.members = members
    self.plannedEnd = plannedEnd
    digest = encodedDigest(after: "witan/1c")
  }

  package var roots: [Digest] { [applicationRoot, systemRoot] }

  public func encode(to writer: inout ByteWriter) {
    writer.write(sequence)
    writer.write(lastBlock)
    writer.write(timestamp)
    writer.write(applicationRoot)
    writer.write(systemRoot)
    writer.write(epoch)
    writer.write(members)
    writer.write(plannedEnd)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      sequence: reader.read(), lastBlock: reader.read(), timestamp: reader.read(),
      applicationRoot: reader.read(), systemRoot: reader.read(), epoch: reader.read(),
      members: reader.read(), plannedEnd: reader.read())
  }
}

/// Shows that a quorum reached a state, which makes the checkpoint stable. A correct member votes
/// once for each checkpoint, so two certificates with different states at one sequence prove that
/// all members that signed both are faulty.
public struct CheckpointCertificate: Equatable, Sendable, Canonical {
  public let summary: CheckpointSummary
  /// The epoch whose members signed, which is the epoch of the last executed block. At the end of
  /// an epoch, `summary.epoch` is one higher.
  public let epoch: Epoch
  /// The signatures of the checkpoint messages.
  public let signatures: SignatureSet

  public init(summary: CheckpointSummary, epoch: Epoch, signatures: SignatureSet) {
    self.summary = summary
    self.epoch = epoch
    self.signatures = signatures
  }

  public var sequence: SequenceNumber { summary.sequence }

  /// The statement that the members signed.
  package var statement: Statement {
    Statement(.checkpoint, epoch: epoch, sequence: summary.sequence, digest: summary.digest)
  }

  /// Whether this is the last checkpoint of its epoch, after which the members or parameters may
  /// change.
  package var endsEpoch: Bool { summary.epoch != epoch }

  public func encode(to writer: inout ByteWriter) {
    writer.write(summary)
    writer.write(epoch)
    writer.write(signatures)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(summary: reader.read(), epoch: reader.read(), signatures: reader.read())
    guard summary.epoch == epoch || (epoch.rawValue < .max && summary.epoch == epoch.next) else {
      throw .invalid("checkpoint's epoch")
    }
  }

  /// The reason why this certificate isn't valid for the given members, or nil if it is valid.
  func validationError(members: Membership, chain: Digest, scheme: SignatureScheme)
    -> CertificateError?
  {
    guard !endsEpoch || (epoch < summary.epoch && summary.epoch == epoch.next) else {
      return .mismatch("the next epoch")
    }
    if !endsEpoch, summary.members != members.digest { return .mismatch("the members' digest") }
    return signatures.validationError(of: statement, by: members, chain: chain, scheme: scheme)
  }
}

/// A change of members: the last checkpoint of an epoch, and the members of the next.
public struct EpochChange: Equatable, Sendable, Canonical {
  public let certificate: CheckpointCertificate
  /// The members of the next epoch. The certified state contains their digest.
  public let members: Membership

  public init(certificate: CheckpointCertificate, members: Membership) {
    self.certificate = certificate
    self.members = members
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(certificate)
    writer.write(members)
  }

  /// Decodes a change. Throws unless the certificate ends an epoch and names the digest of
  /// `members`.
  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(certificate: reader.read(), members: reader.read())
    guard certificate.endsEpoch, certificate.summary.members == members.digest else {
      throw .invalid("epoch change")
    }
  }
}
