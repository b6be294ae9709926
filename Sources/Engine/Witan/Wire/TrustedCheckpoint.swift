/// A recent state that is trusted because of its source, not its signatures: for example the
/// operator's own replica, or several independent ones with the same ``digest``. Clients and
/// replicas start from such a checkpoint if they were offline for longer than the trusting period,
/// the time for which they rely on the members that they last knew.
public struct TrustedCheckpoint: Equatable, Sendable, Canonical {
  /// The certificate of the checkpoint. Any stable checkpoint will do.
  public let certificate: CheckpointCertificate
  /// The members that vote on the block after the checkpoint.
  public let members: Membership
  /// If the checkpoint ends an epoch, the members of that epoch. They may be the only replicas from
  /// which the checkpoint's state can be fetched.
  public let formerMembers: Membership?

  /// Throws unless the checkpoint names the digest of `members`. `formerMembers` is ignored unless
  /// the checkpoint ends an epoch.
  public init(
    _ certificate: CheckpointCertificate, members: Membership, formerMembers: Membership? = nil
  ) throws(CertificateError) {
    guard certificate.summary.members == members.digest else {
      throw .mismatch("the members in office")
    }
    self.certificate = certificate
    self.members = members
    self.formerMembers = certificate.endsEpoch ? formerMembers : nil
  }

  /// The digest of the state and the members. Compare it to check that several sources give the
  /// same checkpoint.
  public var digest: Digest {
    let state = certificate.summary.digest
    return formerMembers.map { SHA256.hash(state.encoded + $0.digest.encoded) } ?? state
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(certificate)
    writer.write(members)
    if certificate.endsEpoch { writer.write(formerMembers) }
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    certificate = try reader.read()
    members = try reader.read()
    formerMembers = certificate.endsEpoch ? try reader.readOptional("former members") : nil
    guard certificate.summary.members == members.digest else {
      throw .invalid("trusted checkpoint")
    }
  }
}
