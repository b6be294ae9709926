/// Fetching and serving blocks of which a replica knows only the digest, because a new-view
/// proposed them again or because a quorum has sent commits for them.
extension Replica {
  /// Requests a block from the leader and from a few other members, preferably those that are
  /// locked on it. Only a few are asked, because each answer contains the whole block. They change
  /// with every retransmission round.
  func sendFetchBlock(_ digest: Digest, at sequence: SequenceNumber, into effects: inout Effects) {
    var peers = openedBy?.lockHolders(of: digest, at: sequence) ?? []
    if peers.isEmpty { peers = members.members.map(\.id) }
    peers.removeAll { $0 == id || $0 == currentLeader }
    var asked = rotatingSelection(
      of: peers, count: pacemaker.peersToAsk(normally: isLeader ? 3 : 2), for: sequence.rawValue)
    if !isLeader { asked.append(currentLeader) }
    sendFetchBlock(digest, at: sequence, from: asked, into: &effects)
  }

  func sendFetchBlock(
    _ digest: Digest, at sequence: SequenceNumber, from peers: [ReplicaID],
    into effects: inout Effects
  ) {
    let query = sign(.fetchBlock, view: view, sequence: sequence, digest: digest)
    for peer in peers { effects.append(.send(.fetchBlock(query), to: peer)) }
  }

  /// Requests the missing blocks that the new-view proposed again. Also requests the next block to
  /// execute if a quorum has sent commits for it, but this replica never accepted its pre-prepare.
  mutating func fetchMissingBlocks(into effects: inout Effects) {
    let next = execution.executed.next
    guard window.contains(next) else { return }
    for raw in window.sequences(from: next, atMost: Self.slotsPerAnswer) {
      let sequence = SequenceNumber(raw)
      guard let digest = window[sequence].proposedDigest, !window[sequence].isDecided,
        window[sequence].block(digest) == nil
      else { continue }
      sendFetchBlock(digest, at: sequence, into: &effects)
    }
    guard phase == .active, !window[next].isDecided, window[next].proposal == nil,
      !window[next].commits.seats.isEmpty,
      let digest = window[next].commits.digest(reaching: quorum, members: members)
    else { return }
    sendFetchBlock(digest, at: next, into: &effects)
  }

  /// Whether a received frame contains a block or a chunk of state that this replica isn't waiting
  /// for. The host then drops the frame without decoding or verifying it. Only the frame's first
  /// bytes are read.
  mutating func isUnrequested(_ frame: [UInt8]) -> Bool {
    guard frame.count > 1 else { return false }
    if frame[1] == StatementKind.chunk.rawValue { return !transfer.isActive }
    guard let offer = Statement(.block, beginning: frame) else { return false }
    guard window.contains(offer.sequence) else { return true }
    if viewChanges.requestedBlocks.contains(offer.digest) { return false }
    let slot = window[offer.sequence]
    guard slot.proposal == nil else {
      return slot.proposedDigest != offer.digest || slot.block(offer.digest) != nil
    }
    return slot.isDecided || slot.commits.digest(reaching: quorum, members: members) != offer.digest
  }

  /// Whether a received frame contains a pre-prepare that this replica already has, or that a
  /// stable checkpoint covers. The host then drops the frame without decoding or verifying it. Only
  /// the frame's first bytes are read.
  mutating func isRedundant(proposal frame: [UInt8]) -> Bool {
    guard let proposal = Statement(.prePrepare, beginning: frame), proposal.epoch == position.epoch,
      proposal.view == view, phase == .active
    else { return false }
    guard window.contains(proposal.sequence) else { return proposal.sequence <= window.low }
    return window[proposal.sequence].proposedBlock?.digest == proposal.digest
  }

  mutating func onBlock(_ block: Block, into effects: inout Effects) -> MessageError? {
    let sequence = block.header.height
    guard window.contains(sequence) else {
      return sequence <= window.low ? .staleSequence : .unsolicited
    }
    if resumeOpeningView(with: block, into: &effects) { return nil }
    // A quorum's commits decide a block even if its proposal never arrived.
    if window[sequence].proposal == nil, !window[sequence].isDecided,
      !mayEndEpoch(before: sequence),
      window[sequence].commits.digest(reaching: quorum, members: members) == block.digest
    {
      window[sequence].commits.setCountedBlock(block.digest, members: members)
      window[sequence].storeAndDropUnused(block)
      advanceSlots(from: sequence, into: &effects)
      return nil
    }
    if resumeAgreement(with: block, into: &effects) { return nil }
    // Several peers were asked for the block, so correct ones may answer after it has arrived.
    // Treat such answers as duplicates, which cost the sender nothing.
    let isHere = window[sequence].isDecided || window[sequence].block(block.digest) != nil
    return isHere ? .duplicate : .unsolicited
  }

  /// Stores a block whose proposal is already accepted in this view. Returns false if the block
  /// isn't missing.
  mutating func resumeAgreement(with block: Block, into effects: inout Effects) -> Bool {
    let sequence = block.header.height
    guard window[sequence].proposedDigest == block.digest, !window[sequence].isDecided,
      window[sequence].block(block.digest) == nil
    else { return false }
    window[sequence].storeAndDropUnused(block)
    effects.append(.persist(.block(block)))
    effects.append(.proposed(block))
    advanceSlots(from: sequence, into: &effects)
    return true
  }

  mutating func onFetchBlock(
    _ query: SignedStatement, seat: Seat, into effects: inout Effects
  ) -> MessageError? {
    let sequence = query.statement.sequence
    let digest = query.statement.digest
    if let rejection = epochError(for: query.statement.epoch) { return rejection }
    guard window.canStoreDecision(at: sequence), let block = window[sequence].block(digest) else {
      return nil
    }
    // A new view may have to propose the blocks that this replica is locked on, and must not be
    // held up by a rate limit. Each member therefore gets each locked block once per view without
    // spending tokens.
    let isFree =
      window[sequence].lockDigest == digest
      && viewChanges.servedBlocks.insert(.init(seat: seat, digest: digest)).inserted
    guard isFree || allowances.takeTokens(PeerAllowances.cost(of: block), by: seat, at: now) else {
      return .overQuota
    }
    effects.append(
      .send(.block(seal(.block, block, view: view, sequence: sequence)), to: members[seat].id))
    return nil
  }

  /// Answers a backup that lacks some requests of a compact pre-prepare, by sending the proposal
  /// again with those requests. Each backup gets one answer for each proposal, free of its rate
  /// limit. A client can cause these queries by not sending its requests to the backups. If they
  /// cost tokens, it could exhaust the backups' rate limits and so get a correct leader replaced.
  mutating func onFetchRequests(
    _ query: Sealed<MissingRequests>, seat: Seat, into effects: inout Effects
  ) -> MessageError? {
    let sequence = query.statement.sequence
    if let rejection = epochError(for: query.statement.epoch) { return rejection }
    guard isLeader, phase == .active, query.statement.view == view else { return .staleView }
    // Answer only for a proposal that has been sent (`isVotedFor`). One that the application is
    // still validating may be withdrawn and replaced, and revealing its signature would then make
    // this leader an equivocator.
    guard window.contains(sequence), !isProposedByNewView(sequence),
      let proposal = window[sequence].proposal,
      proposal.isVotedFor, let block = window[sequence].proposedBlock
    else { return .staleSequence }
    guard !window[sequence].supplied.contains(seat) else { return .duplicate }
    window[sequence].supplied.append(seat)
    let wanted = Set(query.body.indices)
    let included = zip(UInt32(0)..., block.requests).filter { wanted.contains($0.0) }.map(\.1)
    let signed = signedStatement(
      .prePrepare, (block.digest, proposal.signature), view: view, at: sequence, by: id)
    let answer = Sealed(signed: signed, body: CompactBlock(block, including: included))
    effects.append(.send(.compactPrePrepare(answer), to: query.signer))
    return nil
  }
}
