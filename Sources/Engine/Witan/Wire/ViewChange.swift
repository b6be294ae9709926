/// ⟨VIEW-CHANGE, v+1, n, C, P, i⟩ (OSDI '99 §4.4): a replica leaves its view, and shows the
/// checkpoint and the certificates that the next view must respect.
public typealias ViewChange = Sealed<ViewChangeBody>

/// The stable checkpoint (C) of a replica that leaves a view, and its locks (P): the prepared or
/// commit certificates for the blocks after that checkpoint.
public struct ViewChangeBody: StatementBody {
  /// The last stable checkpoint that the replica knows, or nil for the genesis.
  public let stable: CheckpointCertificate?
  /// All locks (prepared or commit certificates) of the replica from the checkpoint on, without
  /// gaps. Replicas commit in order, so the locks cover every block that the replica committed to,
  /// and all earlier ones (see `Documentation/Reference/Consensus.md`).
  public let locks: [Lock]

  public init(stable: CheckpointCertificate?, locks: [Lock]) {
    self.stable = stable
    self.locks = locks
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(stable)
    writer.write(locks)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    stable = try reader.readOptional("stable checkpoint")
    locks = try reader.readArray("locks", limit: Bounds.slots, minimumSize: Lock.minimumSize)
  }
}

/// ⟨NEW-VIEW, v+1, V, O⟩ (OSDI '99 §4.4): the view-changes of a quorum, and the resulting
/// proposals.
public typealias NewView = Sealed<NewViewBody>

/// The names of a quorum's view-changes (V), and the leader's signatures for the resulting
/// proposals (O).
///
/// The view-changes themselves aren't included: their signers have sent them to all members, and a
/// replica asks for missing ones (TOCS '02 §4.5). Their signatures are included, so that a new-view
/// alone proves that a quorum has left the earlier views.
public struct NewViewBody: StatementBody {
  /// The signed statements of the view-changes.
  public let viewChanges: [SignedStatement]
  /// The leader's signatures for the pre-prepares of the selected blocks, in order. The blocks
  /// aren't named, because every backup computes the selection.
  public let proposals: [Signature]

  public init(viewChanges: [SignedStatement], proposals: [Signature]) {
    self.viewChanges = viewChanges
    self.proposals = proposals
  }

  public func encode(to writer: inout ByteWriter) {
    writer.write(viewChanges)
    writer.write(proposals)
  }

  public init(from reader: inout ByteReader) throws(FormatError) {
    viewChanges = try reader.readArray(
      "view-changes", limit: Membership.memberLimit, minimumSize: 1 + SignedStatement.encodedSize)
    proposals = try reader.readArray(
      "proposals", limit: Bounds.slots, minimumSize: Signature.byteCount)
  }
}

/// Asks for view-changes that a new-view names, but that the sender lacks. The statement names
/// their view. Each view-change is sent back in a message of its own.
public struct ViewChangeQuery: StatementBody {
  /// Identifies one view-change among those for the statement's view.
  public struct Name: Hashable, Sendable, Canonical {
    public let signer: ReplicaID
    /// The digest in the view-change's signed statement.
    public let digest: Digest

    public init(signer: ReplicaID, digest: Digest) {
      self.signer = signer
      self.digest = digest
    }

    static let encodedSize = 4 + Digest.byteCount

    public func encode(to writer: inout ByteWriter) {
      writer.write(signer)
      writer.write(digest)
    }

    public init(from reader: inout ByteReader) throws(FormatError) {
      try self.init(signer: reader.read(), digest: reader.read())
    }
  }

  public let wanted: [Name]

  public init(wanted: [Name]) { self.wanted = wanted }

  public func encode(to writer: inout ByteWriter) { writer.write(wanted) }

  public init(from reader: inout ByteReader) throws(FormatError) {
    wanted = try reader.readArray(
      "wanted view-changes", limit: Bounds.wantedViewChanges, minimumSize: Name.encodedSize)
  }
}
