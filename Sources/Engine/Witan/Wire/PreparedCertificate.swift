/// Shows that a block was prepared: the leader's proposal and the prepares of a quorum (OSDI '99
/// §4.2). No other block can be prepared in that view at that sequence.
public struct PreparedCertificate: Equatable, Sendable, Canonical {
  public let header: BlockHeader
  /// The epoch whose members signed.
  public let epoch: Epoch
  /// The view in which the block was prepared.
  public let view: View
  /// The leader's signature of its proposal.
  public let proposal: Signature
  /// The prepares of backups.
  public let prepares: SignatureSet

  public init(
    header: BlockHeader, epoch: Epoch, view: View, proposal: Signature, prepares: SignatureSet
  ) {
    self.header = header
    self.epoch = epoch
    self.view = view
    self.proposal = proposal
    self.prepares = prepares
  }

  static let minimumSize =
    BlockHeader.encodedSize + 8 + 8 + Signature.byteCount + SignatureSet.minimumSize

  public func encode(to writer: inout ByteWriter) {
    writer.write(header)
    writer.write(epoch)
    writer.write(view)
    writer.write(proposal)
    writer.write(prepares)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    try self.init(
      header: reader.read(), epoch: reader.read(), view: reader.read(), proposal: reader.read(),
      prepares: reader.read())
  }

  /// The statement that the leader signed (for `.prePrepare`), or that the backups signed (for
  /// `.prepare`).
  package func statement(_ kind: StatementKind) -> Statement {
    Statement(kind, epoch: epoch, view: view, sequence: header.height, digest: header.digest)
  }

  /// The reason why this certificate isn't valid for the given members, or nil if it is valid. The
  /// leader's pre-prepare counts towards the quorum. `votes` is a cache of signatures that needn't
  /// be verified again.
  func validationError(
    members: Membership, chain: Digest, scheme: SignatureScheme,
    remembering votes: SignatureCache<Statement>? = nil
  ) -> CertificateError? {
    let leader = members.leader(of: view)
    let proposed = statement(.prePrepare)
    var seats = SeatSet(capacity: members.count)
    seats.insert(leader)
    let signed = SignatureSet(seats: seats, signatures: [proposal])
    if let faulty = signed.firstInvalidSignature(
      in: proposed, by: members, chain: chain, scheme: scheme, votes)
    {
      return .badSignature(members[faulty].id)
    }
    return prepares.validationError(
      of: statement(.prepare), by: members, chain: chain, scheme: scheme, counting: leader,
      remembering: votes)
  }
}
