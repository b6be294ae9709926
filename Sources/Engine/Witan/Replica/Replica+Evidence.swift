extension Replica {
  /// Stores evidence of misbehaviour that this replica has found. Evidence of two conflicting
  /// statements is also broadcast, so that the others stop following a convicted leader too.
  /// Evidence of an omitted lock isn't broadcast, because it contains a whole view-change and is
  /// large.
  mutating func storeAndSendEvidence(_ found: Evidence, into effects: inout Effects) {
    guard storeEvidence(found, into: &effects), ownSeat != nil, case .conflict = found else {
      return
    }
    effects.append(.send(.evidence(seal(.evidence, found, view: 0, sequence: 0)), to: nil))
  }

  /// Stores evidence that another member found.
  mutating func onEvidence(_ found: Evidence, into effects: inout Effects) -> MessageError? {
    guard storeEvidence(found, into: &effects) else { return .duplicate }
    if !isLeader, found.culprit == currentLeader, evidence.hasEvidence(against: members[leader].key)
    {
      suspectLeader(.equivocated, into: &effects)
    }
    return nil
  }

  /// Stores and reports evidence. Returns false if the culprit's key isn't known, or if evidence of
  /// the same kind against it is already stored for that epoch or a later one.
  private mutating func storeEvidence(_ found: Evidence, into effects: inout Effects) -> Bool {
    guard let members = verifier.members(of: found.epoch),
      let key = members.seat(of: found.culprit).map({ members[$0].key }),
      evidence.store(found, against: key)
    else { return false }
    effects.report(.evidence(found))
    return true
  }

  /// Convicts the signer of a view-change if the view-change omits a lock that the signer must
  /// hold, as one of its earlier commits proves.
  mutating func checkForOmission(
    _ viewChange: ViewChange, seat: Seat, into effects: inout Effects
  ) {
    for commit in commitsSeen(of: seat)
    where viewChange.reasonToOmitLock(of: commit.statement) == nil {
      storeAndSendEvidence(.omission(commit: commit, viewChange: viewChange), into: &effects)
      return
    }
  }

  /// Convicts each signer of a commit certificate that has sent this replica a commit for a
  /// different block in the same view and at the same sequence.
  mutating func checkForConflict(
    _ certificate: CommitCertificate, into effects: inout Effects
  ) {
    let sequence = certificate.sequence
    guard certificate.epoch == position.epoch, certificate.view == votedView,
      window.contains(sequence)
    else { return }
    for (seat, signature) in zip(certificate.commits.seats, certificate.commits.signatures) {
      guard let vote = window[sequence].commits.vote(of: seat), vote.digest != certificate.digest
      else { continue }
      let signer = members[seat].id
      storeAndSendEvidence(
        .conflict(
          signedStatement(.commit, vote, view: votedView, at: sequence, by: signer),
          SignedStatement(
            statement: certificate.statement, signer: signer, signature: signature)),
        into: &effects)
    }
  }

  /// Convicts the leader of the last entered view if a view-change contains a prepared certificate
  /// from that view for a different block than the leader proposed to this replica.
  mutating func checkForSecondProposal(
    _ viewChange: ViewChange, into effects: inout Effects
  ) {
    for case .prepared(let certificate) in viewChange.body.locks
    where certificate.epoch == position.epoch && certificate.view == votedView {
      let header = certificate.header
      guard window.contains(header.height), let accepted = window[header.height].proposal,
        accepted.header.digest != header.digest
      else { continue }
      let signer = members[members.leader(of: votedView)].id
      let proposals = [
        (accepted.header.digest, accepted.signature), (header.digest, certificate.proposal),
      ].map { signedStatement(.prePrepare, $0, view: votedView, at: header.height, by: signer) }
      storeAndSendEvidence(.conflict(proposals[0], proposals[1]), into: &effects)
    }
  }

  /// A member's commits in this view's slots, and in stored decisions.
  private func commitsSeen(of seat: Seat) -> [SignedStatement] {
    let signer = members[seat].id
    var seen: [SignedStatement] = []
    for raw in window.sequences {
      let sequence = SequenceNumber(raw)
      guard window.contains(sequence) else { break }
      if let vote = window[sequence].commits.vote(of: seat) {
        seen.append(signedStatement(.commit, vote, view: votedView, at: sequence, by: signer))
      }
      guard let certificate = window[sequence].decision, certificate.epoch == position.epoch,
        let signature = certificate.commits.signature(of: seat)
      else { continue }
      seen.append(
        SignedStatement(statement: certificate.statement, signer: signer, signature: signature))
    }
    return seen
  }
}
