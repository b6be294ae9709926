/// Limits certificates to the term of the members that signed them. The keys of former members may
/// have been lost or sold, and prove nothing about later blocks.
extension Verifier {
  /// The reason why an epoch's members can't certify a sequence, or nil if they can. The term of
  /// the latest known epoch has no known end.
  func termFault(of epoch: Epoch, at sequence: SequenceNumber) -> CertificateFault? {
    guard let term = terms.last(where: { $0.epoch == epoch }) else { return .unknownEpoch(epoch) }
    guard sequence > term.before, sequence <= term.end?.sequence ?? sequence else {
      return .outsideTerm(epoch, sequence)
    }
    return nil
  }

  /// The reason why a checkpoint doesn't belong to its epoch: it is outside of the term, or
  /// contradicts its known end.
  func termFault(of certificate: CheckpointCertificate) -> CertificateFault? {
    if terms.first?.start == certificate.summary.digest { return nil }
    if let fault = termFault(of: certificate.epoch, at: certificate.sequence) { return fault }
    guard let end = terms.last(where: { $0.epoch == certificate.epoch })?.end else { return nil }
    let isLast = certificate.sequence == end.sequence
    guard isLast ? certificate.summary.digest == end.digest : !certificate.endsEpoch else {
      return .otherEnd(certificate.epoch, end.sequence)
    }
    return nil
  }

  /// Whether the checkpoint of a view-change claims to begin a term whose beginning isn't known
  /// here. It can be neither checked nor refused: see `fault(of:restingOn:)`.
  func isUnproven(_ viewChange: ViewChange) -> Bool {
    viewChange.body.stable?.endsEpoch == true
      && terms.contains { $0.epoch == viewChange.statement.epoch && !$0.isWhole }
  }

  /// The reason why the checkpoint of a view-change isn't valid, or nil. Replicas must agree on
  /// this wherever they started, or a leader would name view-changes that its backups refuse. So
  /// the beginning of a term is known by its digest, and a trusted checkpoint makes no difference.
  func fault(ofBase stable: CheckpointCertificate, in term: Term) -> CertificateFault? {
    if stable.endsEpoch {
      let isStart = !term.isWhole || term.start == stable.summary.digest
      return isStart ? nil : .mismatch("the beginning of the epoch")
    }
    let isEarlier = !term.isWhole && stable.sequence <= term.before
    return (isEarlier ? nil : termFault(of: stable))
      ?? stable.fault(members: term.members, chain: chain, scheme: scheme)
  }
}

extension TrustedCheckpoint {
  /// The checkpoint may be within a term. Later ones are then certified by the members themselves.
  /// Former members get an empty term: they can serve the state, and certify nothing.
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
  /// Whether this is a vote for the block or state at the statement's sequence.
  var isVote: Bool { isExclusive && !isOnePerView }
}
