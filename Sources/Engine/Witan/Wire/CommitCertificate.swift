/// Shows that a block was decided: the commits of a quorum. Only the epoch's members are needed to
/// verify it.
public struct CommitCertificate: Equatable, Sendable, Canonical {
  /// The epoch whose members signed.
  public let epoch: Epoch
  /// The view in which the block was committed.
  public let view: View
  public let sequence: SequenceNumber
  /// The digest of the block.
  public let digest: Digest
  public let commits: SignatureSet

  public init(
    epoch: Epoch, view: View, sequence: SequenceNumber, digest: Digest, commits: SignatureSet
  ) {
    self.epoch = epoch
    self.view = view
    self.sequence = sequence
    self.digest = digest
    self.commits = commits
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(epoch)
    writer.write(view)
    writer.write(sequence)
    writer.write(digest)
    writer.write(commits)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      epoch: reader.read(), view: reader.read(), sequence: reader.read(), digest: reader.read(),
      commits: reader.read())
  }

  /// The statement that the members signed.
  package var statement: Statement {
    Statement(.commit, epoch: epoch, view: view, sequence: sequence, digest: digest)
  }

  /// The reason why this certificate isn't valid for the given members, or nil if it is valid.
  /// `votes` is a cache of signatures that needn't be verified again.
  func validationError(
    members: Membership, chain: Digest, scheme: SignatureScheme,
    remembering votes: SignatureCache<Statement>? = nil
  ) -> CertificateError? {
    commits.validationError(
      of: statement, by: members, chain: chain, scheme: scheme, remembering: votes)
  }
}
