/// The certified changes of members that a replica knows, and the verifier that follows from them.
///
/// The lineage may be ahead of the replica's `Position`: a replica has to know the members of a
/// later epoch before it can verify their state.
@usableFromInline
struct Lineage: Sendable {
  @usableFromInline private(set) var verifier: Verifier
  /// The known changes of members, ordered by epoch and without gaps.
  private var changes: [EpochChange] = []
  /// The epochs and members that the verifier started with, from the genesis or a trusted
  /// checkpoint. They are kept here because `changes` may not contain them.
  private let firstTerms: [Verifier.Term]

  /// The lineage of a replica that starts with these changes in its journal.
  init(_ verifier: Verifier, recovered: [EpochChange]) {
    self.verifier = verifier
    firstTerms = verifier.terms
    // Also keep the journal's changes that lead up to the verifier's starting epoch. A replica that
    // starts from a trusted checkpoint doesn't need them, but its clients may.
    var epoch = verifier.latestEpoch
    for change in recovered.reversed() where change.certificate.summary.epoch == epoch {
      changes.insert(change, at: 0)
      epoch = epoch.previous
    }
    for change in recovered { _ = add(change) }
  }

  /// Adds a verified change. Returns false unless it leads to the epoch after the latest known one.
  mutating func add(_ change: EpochChange) -> Bool {
    guard verifier.addNextEpoch(from: change) else { return false }
    changes.append(change)
    return true
  }

  /// If a trusted checkpoint is the last one of an epoch, adds it to the front of the lineage as
  /// the change to the next epoch.
  mutating func prependEpochChange(from checkpoint: TrustedCheckpoint) {
    let certificate = checkpoint.certificate
    guard certificate.endsEpoch, change(to: certificate.summary.epoch) == nil else { return }
    changes.insert(EpochChange(certificate: certificate, members: checkpoint.members), at: 0)
  }

  /// The changes that lead from this epoch to the latest known one.
  func changes(after epoch: Epoch) -> ArraySlice<EpochChange> {
    guard let first = changes.first?.certificate.summary.epoch else { return [] }
    let skipped = epoch.next.distance(after: first)
    return skipped < changes.count ? changes[Int(skipped)...] : []
  }

  func change(to epoch: Epoch) -> EpochChange? {
    changes(after: epoch.previous).first.flatMap {
      $0.certificate.summary.epoch == epoch ? $0 : nil
    }
  }

  /// The members of an epoch, even if the verifier has already forgotten them. A replica that has
  /// learned of many later epochs still needs the members of its own epoch to restart.
  func members(of epoch: Epoch) -> Membership? {
    verifier.members(of: epoch) ?? change(to: epoch)?.members
      ?? firstTerms.first { $0.epoch == epoch }?.members
  }

  var latestMembers: Membership? { verifier.members(of: verifier.latestEpoch) }

  /// Whether a replica is a member of the latest known epoch.
  func hasMember(_ replica: ReplicaID) -> Bool { latestMembers?.seat(of: replica) != nil }
}
