/// Limits certificates to the *term* of the members that signed them: the range of sequences in
/// their epoch. The keys of former members may have been lost or sold, and prove nothing about
/// later blocks.
extension Verifier {
  /// The reason why an epoch's members can't certify a sequence, or nil if they can. The latest
  /// known epoch has no known end, so its members can certify any sequence after its beginning.
  func termError(of epoch: Epoch, at sequence: SequenceNumber) -> CertificateError? {
    guard let term = terms.last(where: { $0.epoch == epoch }) else { return .unknownEpoch(epoch) }
    guard sequence > term.before, sequence <= term.end?.sequence ?? sequence else {
      return .outsideTerm(epoch, sequence)
    }
    return nil
  }

  /// The reason why a checkpoint doesn't belong to the epoch whose members signed it, or nil. Its
  /// sequence must lie within that epoch, and it must not contradict the epoch's known end. The
  /// state with which the earliest known epoch starts here is always accepted.
  func termError(of certificate: CheckpointCertificate) -> CertificateError? {
    if terms.first?.start == certificate.summary.digest { return nil }
    if let error = termError(of: certificate.epoch, at: certificate.sequence) { return error }
    guard let end = terms.last(where: { $0.epoch == certificate.epoch })?.end else { return nil }
    let isLast = certificate.sequence == end.sequence
    guard isLast ? certificate.summary.digest == end.digest : !certificate.endsEpoch else {
      return .otherEnd(certificate.epoch, end.sequence)
    }
    return nil
  }

  /// Whether a view-change claims that its checkpoint began the epoch, while this verifier doesn't
  /// know how the epoch began, because it started from a later trusted checkpoint. The verifier can
  /// neither confirm nor refute such a claim: see `validationError(of:restingOn:)`.
  func restsOnUnknownEpochStart(_ viewChange: ViewChange) -> Bool {
    viewChange.body.stable?.endsEpoch == true
      && terms.contains { $0.epoch == viewChange.statement.epoch && !$0.isWhole }
  }

  /// The reason why the stable checkpoint in a view-change isn't valid, or nil if it is.
  ///
  /// Replicas must agree on this whether they started from the genesis or from a trusted
  /// checkpoint. Otherwise a leader would name view-changes that its backups refuse. The checkpoint
  /// that began the epoch is therefore recognised by its digest, not by the former members'
  /// signatures, and is accepted if that digest isn't known. Nor is a checkpoint refused for being
  /// older than the trusted one.
  func validationError(ofBase stable: CheckpointCertificate, in term: Term) -> CertificateError? {
    if stable.endsEpoch {
      let isStart = !term.isWhole || term.start == stable.summary.digest
      return isStart ? nil : .mismatch("the beginning of the epoch")
    }
    let isEarlier = !term.isWhole && stable.sequence <= term.before
    return (isEarlier ? nil : termError(of: stable))
      ?? stable.validationError(members: term.members, chain: chain, scheme: scheme)
  }
}

extension TrustedCheckpoint {
  /// The terms (epochs with their members and ranges of sequences) that a verifier knows when it
  /// starts from this checkpoint. If the checkpoint is in the middle of an epoch, the term is known
  /// only from the checkpoint on. Former members get an empty range, so that they can serve the
  /// state, but certify nothing.
  var terms: [Verifier.Term] {
    let state = certificate.summary
    let term = Verifier.Term(
      epoch: state.epoch, members: members, start: state.digest,
      before: certificate.endsEpoch ? state.sequence : state.sequence.previous,
      isWhole: certificate.endsEpoch)
    guard let formerMembers else { return [term] }
    let former = Verifier.Term(
      epoch: certificate.epoch, members: formerMembers, start: state.digest, before: state.sequence,
      isWhole: false, end: state)
    return [former, term]
  }
}

extension StatementKind {
  /// Whether this kind is a vote for the block or state at the statement's sequence: a pre-prepare,
  /// prepare, commit or checkpoint.
  var isVote: Bool { isExclusive && !isOnePerView }
}
