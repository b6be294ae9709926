/// A recent state that is trusted because of its source, not its signatures: for example the
/// operator's own replica, or several independent ones with the same ``digest``. Clients and
/// replicas that were offline for longer than the trusting period start from one.
public struct TrustedCheckpoint: Equatable, Sendable, Canonical {
  /// Any stable checkpoint.
  public let certificate: CheckpointCertificate
  /// The members of the next sequence.
  public let members: Membership
  /// The members of the epoch that the checkpoint ends. They may be the only ones with its state.
  public let formerMembers: Membership?

  /// Throws if the state names other members. `formerMembers` only count at the end of an epoch.
  public init(
    _ certificate: CheckpointCertificate, members: Membership, formerMembers: Membership? = nil
  ) throws(CertificateFault) {
    guard certificate.summary.members == members.digest else {
      throw .mismatch("the members in office")
    }
    self.certificate = certificate
    self.members = members
    self.formerMembers = certificate.endsEpoch ? formerMembers : nil
  }

  /// The digest of the state and the members, for comparing sources.
  public var digest: Digest {
    let state = certificate.summary.digest
    return formerMembers.map { SHA256.hash(state.encoded + $0.digest.encoded) } ?? state
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(certificate)
    writer.write(members)
    if certificate.endsEpoch { writer.write(formerMembers) }
  }

  public init(from reader: inout ByteReader) throws(Malformed) {
    certificate = try reader.read()
    members = try reader.read()
    formerMembers = certificate.endsEpoch ? try reader.readOptional("former members") : nil
    guard certificate.summary.members == members.digest else {
      throw .invalid("trusted checkpoint")
    }
  }
}
