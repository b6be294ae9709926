/// Normal-case operation: OSDI '99 §4.2, with a validation of the block between its proposal and
/// the prepare.
///
/// Each message only updates its slot. ``advanceSlots(from:into:)`` then performs all steps that
/// have become possible.
extension Replica {
  // MARK: Messages

  mutating func onPrePrepare(
    _ proposal: Sealed<Block>, as message: Verified<Message>, into effects: inout Effects
  ) -> MessageError? {
    if let earlyOrStale = deferOrRejectUnlessCurrent(proposal.statement, message) {
      return earlyOrStale.rejection
    }
    let sequence = proposal.statement.sequence
    let digest = proposal.body.digest
    // The new-view begins from a checkpoint at `base`, so all blocks up to there are already
    // decided, even if this replica doesn't have them yet. Refuse other proposals for them.
    if let base = openedBy?.newView.statement.sequence, sequence <= base { return .staleSequence }
    if mayEndEpoch(before: sequence) { return storeEarlyMessage(message, or: .aboveWindow) }
    if let first = window[sequence].proposal {
      guard first.header.digest != digest else {
        return resumeAgreement(with: proposal.body, into: &effects) ? nil : .duplicate
      }
      let signedStatement = signedStatement(
        .prePrepare, (first.header.digest, first.signature), view: view, at: sequence,
        by: proposal.signer)
      storeAndSendEvidence(.conflict(signedStatement, proposal.signed), into: &effects)
      suspectLeader(.equivocated, into: &effects)
      return .equivocation
    }
    guard hasRoom(for: proposal.body) else { return .overQuota }
    setProposal(proposal.body.header, signature: proposal.signed.signature, .unlinked)
    window[sequence].storeAndDropUnused(proposal.body)
    advanceSlots(from: sequence, into: &effects)
    return nil
  }

  @inline(__always)
  mutating func onPrepare(
    _ vote: SignedStatement, as message: Verified<Message>, into effects: inout Effects
  ) -> MessageError? {
    if let earlyOrStale = deferOrRejectUnlessCurrent(vote.statement, message) {
      return earlyOrStale.rejection
    }
    guard let seat = message.seat, seat != leader else {
      return .improper("a prepare for its own proposal")
    }
    let sequence = vote.statement.sequence
    let outcome = window[sequence].prepares.add(
      vote.statement.digest, vote.signature, seat: seat, members: position.members)
    guard outcome == .counted else { return rejectSecondVote(vote, outcome, into: &effects) }
    if canSendCommit(sequence) {
      advanceSlots(from: sequence, into: &effects)
      performDueSteps(into: &effects)
    }
    return nil
  }

  /// Counts a commit. A quorum of commits decides the block even if this replica isn't prepared,
  /// because it proves that a quorum was prepared.
  @inline(__always)
  mutating func onCommit(
    _ vote: SignedStatement, as message: Verified<Message>, into effects: inout Effects
  ) -> MessageError? {
    if let earlyOrStale = deferOrRejectUnlessCurrent(vote.statement, message) {
      return earlyOrStale.rejection
    }
    guard let seat = message.seat else { return .unsolicited }
    let sequence = vote.statement.sequence
    let outcome = window[sequence].commits.add(
      vote.statement.digest, vote.signature, seat: seat, members: position.members)
    guard outcome == .counted else { return rejectSecondVote(vote, outcome, into: &effects) }
    if quorum.isReached(by: window[sequence].commits.power), !window[sequence].isDecided {
      advanceSlots(from: sequence, into: &effects)
      performDueSteps(into: &effects)
    }
    return nil
  }

  mutating func rejectSecondVote(
    _ vote: SignedStatement, _ outcome: VoteTally.Outcome, into effects: inout Effects
  ) -> MessageError {
    guard case .conflict(let digest, let signature) = outcome else { return .duplicate }
    let statement = vote.statement
    let first = signedStatement(
      statement.kind, (digest, signature), view: statement.view, at: statement.sequence,
      by: vote.signer)
    storeAndSendEvidence(.conflict(first, vote), into: &effects)
    return .equivocation
  }

  // MARK: Slots

  /// Whether there is room to store a proposed block. This limits the memory that a faulty leader
  /// can fill with blocks that are never decided. A block within an eighth of a window of the first
  /// undecided sequence is always accepted. A later one is accepted only if all undecided blocks
  /// fit in an eighth of `windowBytes`.
  private mutating func hasRoom(for block: Block) -> Bool {
    block.header.height.distance(after: firstUndecided) <= parameters.window / 8
      || window.undecidedBytes + block.footprint <= parameters.windowBytes / 8
  }

  /// Whether the leader can expect its backups to have room (see `hasRoom(for:)`) for a proposal at
  /// this sequence. The leader keeps to half of their limit in bytes, because a proposal that the
  /// backups drop is retransmitted only after a delay.
  mutating func backupsHaveRoom(at sequence: SequenceNumber) -> Bool {
    sequence.distance(after: firstUndecided) <= parameters.window / 8
      || window.undecidedBytes <= parameters.windowBytes / 16
  }

  /// Assigns a block to its slot in this view. From now on only votes for this block count.
  mutating func setProposal(
    _ header: BlockHeader, signature: Signature, _ state: Slot.Proposal.State
  ) {
    window[header.height].proposal = Slot.Proposal(
      header: header, signature: signature, acceptedAt: now, state: state)
    window[header.height].prepares.setCountedBlock(header.digest, members: position.members)
    window[header.height].commits.setCountedBlock(header.digest, members: position.members)
  }

  /// Advances a slot as far as possible, and then each following slot that waited for it.
  mutating func advanceSlots(from first: SequenceNumber, into effects: inout Effects) {
    var sequence = first
    while window.contains(sequence), advanceSlot(at: sequence, into: &effects) {
      sequence = sequence.next
    }
  }

  /// Takes one slot through all steps of the agreement that are possible. Returns true if the slot
  /// has changed in a way that may let the next slot advance too.
  private mutating func advanceSlot(at sequence: SequenceNumber, into effects: inout Effects)
    -> Bool
  {
    var isNews = false
    // A replica that has left its view must not prepare any more blocks in it (F25). The commits
    // that it has already collected may still decide a block, so `decideIfCommitted` runs in both
    // phases.
    if phase == .active { isNews = linkOrRejectProposal(at: sequence, into: &effects) }
    if phase == .active {
      validateProposal(at: sequence, into: &effects)
      if sendPrePrepareOrPrepare(at: sequence, into: &effects) { isNews = true }
      if canSendCommit(sequence) {
        lockAndSendCommit(at: sequence, into: &effects)
        isNews = true
      }
    }
    if decideIfCommitted(at: sequence, into: &effects) { isNews = true }
    if phase == .active, !window[sequence].isAnchored, canAnchorDecided(at: sequence) {
      anchorDecided(at: sequence, into: &effects)
      isNews = true
    }
    return isNews
  }

  /// Checks a proposal against its parent, the preceding block, once that is known, and marks it as
  /// linked. Returns true if it did. A proposal that doesn't fit is dropped, and its leader is
  /// suspected unless it may have missed a later view.
  private mutating func linkOrRejectProposal(
    at sequence: SequenceNumber, into effects: inout Effects
  )
    -> Bool
  {
    guard window[sequence].state == .unlinked, let proposal = window[sequence].proposal,
      let parent = parent(of: sequence), let block = window[sequence].proposedBlock
    else { return false }
    if let error = validationError(of: proposal.header, after: parent) {
      window[sequence].proposal = nil
      effects.report(.rejected(error, kind: .prePrepare, from: currentLeader))
      if error != .staleView {
        suspectLeader(error == .superseded ? .superseded : .broke(error), into: &effects)
      }
      return false
    }
    window[sequence].proposal?.state = .linked
    effects.append(.proposed(block))
    effects.report(.accepted(sequence, block.digest, view))
    return true
  }

  private mutating func validationError(of header: BlockHeader, after parent: Parent)
    -> MessageError?
  {
    // Another block is already decided at this height. If that happened in this view or an earlier
    // one, and at most f members are faulty, the leader has proposed two blocks. The rejection
    // still doesn't count as evidence of a fault, because only the leader's own signatures could
    // prove that.
    if let decided = window[header.height].decidedDigest, decided != header.digest {
      return .superseded
    }
    // A proposal that doesn't follow its parent is the leader's fault only if the leader must know
    // that parent. If a later view decided the parent, the leader may merely be out of date.
    guard header.previous == parent.digest else {
      return parent.bindsLeader ? .unlinkedBlock : .staleView
    }
    return header.timestamp >= parent.timestamp ? nil : .timestampWentBack
  }

  /// The block that a proposal must follow.
  struct Parent: Sendable {
    let digest: Digest
    let timestamp: Timestamp
    /// Whether the leader of this view must know this block, so that a proposal that doesn't follow
    /// it shows the leader to be faulty. This holds for the genesis, the leader's own proposals,
    /// the checkpoint from which its view began, and blocks that were decided in this view or
    /// earlier.
    let bindsLeader: Bool
  }

  /// The block that a proposal at this sequence must follow, or nil while it isn't known in this
  /// view. A decided block is the parent in every view.
  mutating func parent(of sequence: SequenceNumber) -> Parent? {
    let before = sequence.previous
    if before == window.low {
      guard let stable else {
        return Parent(digest: chain, timestamp: genesis.timestamp, bindsLeader: true)
      }
      return Parent(
        digest: stable.summary.lastBlock, timestamp: stable.summary.timestamp,
        bindsLeader: isKnownToLeader(stable))
    }
    guard window.contains(before) else { return nil }
    if let header = window[before].proposedHeader, window[before].state != .unlinked {
      return Parent(digest: header.digest, timestamp: header.timestamp, bindsLeader: true)
    }
    guard let header = window[before].decidedBlock?.header else { return nil }
    return Parent(
      digest: header.digest, timestamp: header.timestamp,
      bindsLeader: window[before].decision?.view ?? 0 <= view)
  }

  /// Whether the leader of this view must know the last block of a stable checkpoint. The
  /// checkpoint's certificate names no view, so the block may have been decided in a later view. It
  /// is certainly known if the epoch or this view began there, or if its decision is from this view
  /// or an earlier one.
  private mutating func isKnownToLeader(_ stable: CheckpointCertificate) -> Bool {
    if stable.endsEpoch, stable.summary.epoch == position.epoch { return true }
    if openedBy?.newView.statement.sequence == stable.sequence { return true }
    guard let decision = window.decision(at: stable.sequence) else { return false }
    return decision.certificate.view <= view && decision.certificate.epoch == position.epoch
      && decision.block.digest == stable.summary.lastBlock
  }

  /// Whether the new-view proposed the block at this sequence.
  @inline(__always)
  func isProposedByNewView(_ sequence: SequenceNumber) -> Bool {
    openedBy.map { sequence <= Selection.end(of: $0.newView) } ?? false
  }

  // MARK: Verdicts

  /// Asks the application to validate a block before this replica votes for it, so that agreed
  /// blocks can be executed (F14).
  ///
  /// Validation is skipped for a block that this replica is locked on, or that the new-view
  /// proposes again. A quorum has prepared such a block, so it stays valid even if the
  /// application's state has changed since. Refusing it wouldn't help, because the view can't begin
  /// with a different block.
  private mutating func validateProposal(at sequence: SequenceNumber, into effects: inout Effects) {
    guard window[sequence].state == .linked, let block = window[sequence].proposedBlock else {
      return
    }
    if isProposedByNewView(sequence) || window[sequence].lockDigest == block.digest {
      window[sequence].proposal?.state = .valid
    } else if !isLeader, block.header.timestamp > timeOfDay + clockTolerance,
      block.header.timestamp != parent(of: sequence)?.timestamp
    {
      // Refuse a timestamp that is too far ahead of this replica's clock. A timestamp equal to the
      // parent's is exempt: if a quorum's clocks were briefly ahead, no block could otherwise be
      // accepted until the real time had caught up.
      window[sequence].proposal?.state = .invalid
      effects.report(.refusedBlock(sequence, block.digest, .future))
      suspectLeader(.refusedBlock(.future), into: &effects)
    } else {
      window[sequence].proposal?.state = .asked
      awaitedVerdicts.append((block.digest, sequence))
      effects.append(.ask(.validate(block)))
    }
  }

  mutating func onVerdict(
    _ digest: Digest, _ verdict: Verdict, into effects: inout Effects
  ) -> MessageError? {
    guard let index = awaitedVerdicts.firstIndex(where: { $0.digest == digest }) else {
      return .unexpectedAnswer
    }
    let sequence = awaitedVerdicts.remove(at: index).sequence
    guard window.contains(sequence), window[sequence].state == .asked,
      window[sequence].proposedDigest == digest
    else { return .unexpectedAnswer }
    let validationTime = now - (window[sequence].proposedAt ?? now)
    window[sequence].proposal?.validationTime = validationTime
    window[sequence].proposal?.state = verdict == .valid ? .valid : .invalid
    switch verdict {
    case .valid:
      proposer.doubleLimit()
      advanceSlots(from: sequence, into: &effects)
    case .invalid(let reason):
      effects.report(.refusedBlock(sequence, digest, reason))
      if isLeader {
        withdrawProposals(from: sequence, into: &effects)
      } else {
        suspectLeader(.refusedBlock(reason), into: &effects)
      }
    }
    return nil
  }

  /// Cancels the application's pending validations of blocks up to a sequence, once their results
  /// are no longer needed. Without this, the blocks of a faulty leader could keep the application
  /// busy and delay the blocks of the next leader.
  mutating func cancelValidations(
    upTo last: SequenceNumber = .init(.max), into effects: inout Effects
  ) {
    let over = awaitedVerdicts.filter { $0.sequence <= last }
    guard !over.isEmpty else { return }
    awaitedVerdicts.removeAll { $0.sequence <= last }
    effects.append(.ask(.withdraw(over.map(\.digest))))
  }

  // MARK: Votes

  /// The highest sequence at which this replica votes for a new block: `Proposer.depth` blocks
  /// ahead of its own execution.
  ///
  /// Decided blocks run in order, so every later request waits for them. Without this limit, a
  /// faulty leader could have a whole window of slow blocks decided, and refill it each time it
  /// leads. A replica whose execution is behind the stable checkpoint counts from that checkpoint,
  /// because a quorum has executed the blocks up to there.
  @inline(__always)
  var lastVotable: SequenceNumber {
    max(window.low, execution.executed).advanced(by: Proposer.depth)
  }

  /// Casts the votes that were held back because their blocks were too far ahead of execution, as
  /// far as `lastVotable` has advanced since the last call.
  @inline(__always)
  mutating func sendDeferredVotes(into effects: inout Effects) {
    let last = lastVotable
    var sequence = max(exchange(&formerLastVotable, with: last), window.low, execution.executed)
    while sequence < last, window.contains(sequence.next) {
      sequence = sequence.next
      if window[sequence].state == .valid { advanceSlots(from: sequence, into: &effects) }
    }
  }

  /// Votes for a valid block, and returns true if it did. The leader votes by sending the
  /// pre-prepare, in sequence order, and a backup by sending a prepare. These votes aren't written
  /// to the journal one by one: a single `.preparing` record covers the whole view, which saves a
  /// disk sync for each block.
  private mutating func sendPrePrepareOrPrepare(
    at sequence: SequenceNumber, into effects: inout Effects
  ) -> Bool {
    guard window[sequence].state == .valid, !window[sequence].isVotedFor, let seat = ownSeat,
      let digest = window[sequence].proposedDigest
    else { return false }
    if !isProposedByNewView(sequence) {
      guard !isAbstaining, sequence <= lastVotable else { return false }
      if case let present = ViewID(view, in: position.epoch), preparing != present {
        preparing = present
        effects.append(.persist(.preparing(present)))
      }
    }
    if seat == leader {
      let before = sequence.previous
      guard before == window.low || window[before].isVotedFor || window[before].isDecided,
        let block = window[sequence].proposedBlock, let proposal = window[sequence].proposal
      else { return false }
      let signed = signedStatement(
        .prePrepare, (digest, proposal.signature), view: view, at: sequence, by: id)
      let sealed = Sealed(signed: signed, body: block)
      effects.report(.accepted(sequence, digest, view))
      effects.append(.send(.prePrepare(sealed), to: nil))
      // Timeouts start when the proposal is sent.
      window[sequence].proposal?.acceptedAt = now
    } else {
      let prepare = sign(.prepare, view: view, sequence: sequence, digest: digest)
      _ = window[sequence].prepares.add(
        digest, prepare.signature, seat: seat, members: position.members)
      effects.append(.send(.prepare(prepare), to: nil))
    }
    window[sequence].proposal?.isVotedFor = true
    return true
  }

  /// Whether the slot can become prepared. That requires a valid block, this replica's own vote (if
  /// it is allowed to vote), prepares of a quorum (including the leader's proposal), no other
  /// decided block at this sequence, and that all earlier slots are prepared or decided. Because
  /// replicas prepare in order, the view-changes of any quorum contain every decided block and its
  /// ancestors, so a new view never has a gap.
  @inline(__always)
  private mutating func canSendCommit(_ sequence: SequenceNumber) -> Bool {
    guard !window[sequence].isPrepared,
      quorum.isReached(by: window[sequence].prepares.power + members.members[leader.index].power),
      window[sequence].state == .valid,
      window[sequence].isVotedFor || ownSeat == nil || isAbstaining,
      let header = window[sequence].proposedHeader,
      window[sequence].decidedDigest ?? header.digest == header.digest
    else { return false }
    return extendsLockedChain(header)
  }

  private mutating func lockAndSendCommit(at sequence: SequenceNumber, into effects: inout Effects)
  {
    guard let proposal = window[sequence].proposal else { return }
    resetRetransmissionBackoff()
    let digest = proposal.header.digest
    window[sequence].isPrepared = true
    window[sequence].isAnchored = true
    let certificate = PreparedCertificate(
      header: proposal.header, epoch: position.epoch, view: view, proposal: proposal.signature,
      prepares: window[sequence].prepares.votes(for: digest))
    adoptLock(.prepared(certificate), into: &effects)
    effects.report(.prepared(sequence, digest, view))
    guard let seat = ownSeat else { return }
    let commit = sign(.commit, view: view, sequence: sequence, digest: digest)
    _ = window[sequence].commits.add(
      digest, commit.signature, seat: seat, members: position.members)
    effects.append(.send(.commit(commit), to: nil))
  }

  // MARK: Decisions

  /// Decides the slot if a quorum has sent commits and the block is here, and returns true if it
  /// did. A slot is decided only once, so further commits trigger nothing (F10). A missing block is
  /// fetched by `fetchMissingBlocks`.
  private mutating func decideIfCommitted(at sequence: SequenceNumber, into effects: inout Effects)
    -> Bool
  {
    guard quorum.isReached(by: window[sequence].commits.power), !window[sequence].isDecided,
      let digest = window[sequence].commits.subject, let block = window[sequence].block(digest)
    else { return false }
    let certificate = CommitCertificate(
      epoch: position.epoch, view: votedView, sequence: sequence, digest: digest,
      commits: window[sequence].commits.votes(for: digest))
    recordDecision(Decision(certificate: certificate, block: block), into: &effects)
    return true
  }

  /// Stores a decision from this replica's own votes or from another replica.
  mutating func recordDecision(_ decision: Decision, into effects: inout Effects) {
    let sequence = decision.sequence
    let digest = decision.block.digest
    if decision.certificate.view > view {
      skipAhead(toView: decision.certificate.view, into: &effects)
    }
    window[sequence].decision = decision.certificate
    window[sequence].storeAndDropUnused(decision.block)
    if window.contains(sequence),
      window[sequence].lock.map({ $0.view < decision.certificate.view }) ?? true
    {
      adoptLock(.committed(decision.certificate, decision.block.header), into: &effects)
    }
    effects.append(.persist(.block(decision.block)))
    effects.append(.persist(.decided(decision.certificate)))
    effects.report(.decided(decision.certificate, decision.block.header))
    if let proposal = window[sequence].proposal, proposal.header.digest != digest,
      let other = window[sequence].block(proposal.header.digest)
    {
      effects.append(.returned(other.requests))
    }
    // Drop any other block of this slot. The memory limit in `hasRoom` ignores decided slots, so a
    // faulty leader could otherwise leave an extra, undecided block in each of them.
    window[sequence].dropUndecidedBlocks()
    // Cancel a pending validation for this sequence, which the decision has made unnecessary. An
    // application that is slower than the others would never catch up if it had to validate every
    // block.
    if let awaited = awaitedVerdicts.first(where: { $0.sequence == sequence }) {
      effects.append(.ask(.withdraw([awaited.digest])))
    }
  }
}
