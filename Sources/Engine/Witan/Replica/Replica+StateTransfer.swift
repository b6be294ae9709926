/// State transfer to a certified checkpoint (TOCS '02 §6.2, with pages under a Merkle root).
extension Replica {
  /// Whether this replica needs a state from its peers: either its own state is unusable, or it
  /// lacks the next decided block while the others are known to be at a later checkpoint or epoch.
  @inline(__always)
  var needsTransfer: Bool {
    if !execution.isTrusted { return true }
    guard !canExecuteNext else { return false }
    if verifier.latestEpoch > position.epoch { return true }
    return (stable?.sequence ?? 0) > execution.executed
      || checkpoints.credibleCheckpoint(above: execution.executed, members: members) != nil
  }

  /// Whether this replica isn't a member of the latest known epoch, in which case no peer would
  /// send it a state. It still asks for later changes of members, to learn whether it has been
  /// added again.
  var isRemoved: Bool { verifier.latestEpoch > 0 && !lineage.hasMember(id) }

  /// Whether the state is damaged, is being replaced by a transfer, or is older than the stable
  /// checkpoint.
  package var lacksState: Bool { !isTrusted || transfer.isActive || stableSequence > executed }

  /// Whether the next block to execute is decided here. It is false beyond the high watermark. If
  /// no certificate moves the window then, for example because the members have changed, only a
  /// state transfer helps.
  @inline(__always)
  private var canExecuteNext: Bool { window.isDecided(execution.executed.next) }

  /// Asks up to three peers, which change each time, for a manifest: their latest stable checkpoint
  /// and the changes of members that lead to it.
  mutating func sendManifestQueries(into effects: inout Effects) {
    // Besides the current members, ask the signers of the stable checkpoint and the latest known
    // members. If this replica started from the last checkpoint of an epoch, its signers may be the
    // only ones with a state. After further changes, only the latest members may have a recent one.
    let signers = stable.flatMap { $0.sequence > executed ? lineage.members(of: $0.epoch) : nil }
    var peers: [ReplicaID] = []
    var seen: Set = [id]
    for case let known? in [members, signers, lineage.latestMembers] {
      peers += known.members.map(\.id).filter { seen.insert($0).inserted }
    }
    rounds.manifestQueries += 1
    // A follower, or a member that hears no quorum, asks with each of its keys. Peers that have
    // forgotten this replica's epoch accept only its latest key, and it may not know which that is.
    for key in hearsQuorum && !isFollower ? [signer] : keyring.all {
      let query = seal(StateQuery(knownEpoch: verifier.latestEpoch), sequence: 0, with: key)
      for step in 0..<min(3, peers.count) {
        let peer = peers[(rounds.manifestQueries + step) % peers.count]
        effects.append(.send(.fetchState(query), to: peer))
      }
    }
  }

  private func seal(
    _ query: StateQuery, sequence: SequenceNumber, with key: Signer
  ) -> Sealed<StateQuery> {
    Sealed(
      .fetchState, query, epoch: position.epoch, view: view, sequence: sequence, by: id, with: key,
      chain: chain)
  }

  // MARK: Serving

  mutating func onFetchState(_ query: Sealed<StateQuery>, into effects: inout Effects)
    -> MessageError?
  {
    let payer = rateLimitIndex(of: query.signer)
    let sequence = query.statement.sequence
    // Serve pages only to members of the latest known epoch. Pages contain private tables, and a
    // removed member must not read rows that were written after its removal.
    let isMember = lineage.hasMember(query.signer)
    let pages = isMember ? query.body.pages : []
    // If the requested state is no longer kept, the query costs more, because a manifest is sent
    // too. The pages are still looked up, since later states share most of them.
    let isKept = !pages.isEmpty && checkpoints.servableState(at: sequence) != nil
    let cost = isKept ? PeerAllowances.chunkCost : PeerAllowances.manifestCost
    guard allowances.takeTokens(cost, by: payer, at: now) else { return .overQuota }
    // Send a manifest if the peer should learn of another state, or if it is in an earlier epoch.
    // It can't verify the signature on the pages until it knows the signer's epoch.
    if !isKept || query.body.knownEpoch < position.epoch {
      sendManifest(to: query.signer, knownEpoch: query.body.knownEpoch, into: &effects)
    }
    guard !pages.isEmpty else {
      if isMember { checkpoints.recordOffer(to: payer, at: now) }
      return nil
    }
    checkpoints.recordFetch(of: sequence, by: payer, at: now)
    effects.append(
      .serve(ChunkTicket(sequence: sequence, query: query.body, replica: query.signer)))
    return nil
  }

  /// Sends pages of the state to the replica that requested them.
  mutating func sendChunk(_ pages: [Page], for ticket: ChunkTicket, into effects: inout Effects) {
    // Check the requester's admission again, because it may have been removed while the pages were
    // being read.
    let mayRead =
      ticket.isForFeed
      ? key(ofSubscriber: ticket.replica) != nil : lineage.hasMember(ticket.replica)
    guard !pages.isEmpty, mayRead else { return }
    let chunk = StateChunk(query: ticket.query.statementDigest, pages: pages)
    if ticket.isForFeed {
      return sendFeed(.chunk(chunk), at: ticket.sequence, to: ticket.replica, into: &effects)
    }
    // Choose an epoch for the signature that the requester can verify. It has the certificate of
    // the state that it fetches, so it knows the members up to that state's epoch.
    let knownEpoch =
      checkpoints.servableState(at: ticket.sequence)?.summary.epoch ?? ticket.query.knownEpoch
    let sealed = seal(.chunk, chunk, sequence: ticket.sequence, for: knownEpoch)
    effects.append(.send(.chunk(sealed), to: ticket.replica))
  }

  /// Sends the latest certified state that this replica can serve, and the epoch changes that lead
  /// to it. A removed member gets only the changes.
  func sendManifest(to peer: ReplicaID, knownEpoch: Epoch, into effects: inout Effects) {
    let manifest = makeManifest(after: knownEpoch, offeringState: lineage.hasMember(peer))
    let certificate = manifest.certificate
    guard certificate != nil || !manifest.lineage.isEmpty else { return }
    // If the manifest contains only changes of members, sign it in the last epoch that these lead
    // to. The peer may not know any later epoch, and couldn't verify the signature.
    let epoch = certificate == nil ? manifest.lineage.last?.certificate.summary.epoch : nil
    let (identity, signer) = signingEpochAndKey(in: epoch ?? position.epoch, for: knownEpoch)
    effects.append(
      .send(
        .manifest(
          Sealed(
            .manifest, manifest, epoch: identity, sequence: certificate?.sequence ?? 0,
            by: id, with: signer, chain: chain)),
        to: peer))
  }

  /// A manifest for a peer that knows the members up to `knownEpoch`, with at most `Bounds.lineage`
  /// later changes of members. It offers a state only if all changes fit, because the peer needs
  /// them to verify the state's certificate.
  func makeManifest(after knownEpoch: Epoch, offeringState: Bool) -> Manifest {
    let steps = lineage.changes(after: knownEpoch)
    return Manifest(
      lineage: Array(steps.prefix(Bounds.lineage)),
      certificate: offeringState && steps.count <= Bounds.lineage ? servableCertificate : nil)
  }

  /// Signs a message for a peer that knows the members up to `knownEpoch`.
  func seal<Body>(
    _ kind: StatementKind, _ body: Body, sequence: SequenceNumber, for knownEpoch: Epoch
  ) -> Sealed<Body> {
    let (epoch, signer) = signingEpochAndKey(in: position.epoch, for: knownEpoch)
    return Sealed(
      kind, body, epoch: epoch, view: view, sequence: sequence, by: id, with: signer, chain: chain)
  }

  /// The epoch and key with which to sign a message for a peer. Normally that is `epoch`. A replica
  /// that isn't a member there signs as a member of an earlier epoch that the peer knows. It must
  /// still be able to answer, because it may be the only replica with the last blocks or the final
  /// state of that earlier epoch.
  private func signingEpochAndKey(in epoch: Epoch, for knownEpoch: Epoch) -> (Epoch, Signer) {
    if let signer = lineage.members(of: epoch).flatMap({ keyring.key(of: id, among: $0) }) {
      return (epoch, signer)
    }
    var former = min(epoch, knownEpoch)
    // Search backwards for an epoch in which this replica was a member, as far as the verifier
    // still keeps the members.
    while let members = verifier.members(of: former) {
      if let signer = keyring.key(of: id, among: members) { return (former, signer) }
      guard former > 0 else { break }
      former = former.previous
    }
    return (epoch, signer)
  }

  /// The stable certificate, if this replica can serve its state.
  var servableCertificate: CheckpointCertificate? {
    stable.flatMap { checkpoints.servableState(at: $0.sequence) == nil ? nil : $0 }
  }

  // MARK: Fetching

  mutating func onManifest(
    _ manifest: Manifest, from peer: ReplicaID, into effects: inout Effects
  ) -> MessageError? {
    var isNew = false
    for change in manifest.lineage where recordEpochChange(change, into: &effects) { isNew = true }
    // Check again that the certificate lies within its signers' epoch. The manifest may have been
    // verified before this replica learned where that epoch ended.
    if let error = manifest.certificate.flatMap({ verifier.termError(of: $0) }) {
      return .badCertificate(error)
    }
    // If the manifest contains the checkpoint that ends this replica's epoch, use its certificate.
    // A replica that has executed up to there, but missed the votes, can then enter the next epoch
    // without a state transfer.
    if let end = manifest.lineage.first(where: { $0.certificate.epoch == position.epoch }) {
      onPeerCheckpointCertificate(end.certificate, into: &effects)
    }
    guard var certificate = manifest.certificate else {
      // The manifest offers no state, so more changes of members may follow. Ask again only if this
      // one contained a new change, or a faulty peer could trigger endless queries.
      guard isNew else { return .duplicate }
      sendManifestQueries(into: &effects)
      return nil
    }
    // If a certificate for the same state is already known, use that one. The signatures aren't
    // checked for the state of a trusted checkpoint, so those in the peer's copy may be forged.
    let known = [stable, lineage.change(to: certificate.summary.epoch)?.certificate]
    if let same = known.compactMap(\.self).first(where: { $0.summary == certificate.summary }) {
      certificate = same
    } else if lineage.members(of: certificate.epoch) == nil {
      return .unsolicited
    }
    onPeerCheckpointCertificate(certificate, into: &effects)
    // Ignore the offer unless the members that the state names are known. A peer can send the last
    // state of an epoch without the next members. Installing it would let this replica vote beyond
    // the end of its epoch.
    guard let target = position(after: certificate) else { return .unsolicited }
    return onStateOffer(target, from: peer, into: &effects)
  }

  private mutating func onStateOffer(
    _ offer: Position, from peer: ReplicaID, into effects: inout Effects
  ) -> MessageError? {
    let lastChange = lineage.change(to: verifier.latestEpoch)?.certificate
    for case let certificate? in [offer.stable, stable, lastChange] {
      guard let signers = lineage.members(of: certificate.epoch) else { continue }
      transfer.raiseOldestUseful(
        givenCertified: certificate.sequence, window: verifier.parameters(of: signers).window)
    }
    let isUseful = usefulStates
    guard isUseful(offer) else { return .staleSequence }
    guard !execution.isTrusted || (!canExecuteNext && execution.inFlight == nil) else {
      return nil
    }
    transfer.record(offer: offer, of: peer)
    var next = (peer: peer, target: offer)
    // If a transfer is running, stay with its target as long as chunks arrive. Under load there is
    // always a later checkpoint, so switching to each would never finish. If chunks stop arriving,
    // switch to another offer, even an earlier one: a faulty peer may be the only one with the
    // later state, and the other members may need this replica's votes.
    if let present = transfer.certificate {
      guard !transfer.isInstalling,
        transfer.isAbandoned(by: lineage.members(of: present.epoch) ?? members, but: id),
        let other = transfer.nextOffer(
          among: StateTransfer.Peer.all(of: lineage.latestMembers ?? members), where: isUseful)
      else {
        guard let root = transfer.redirectProbe(of: peer, to: offer) else { return .duplicate }
        let probe = StateQuery(pages: [root], knownEpoch: verifier.latestEpoch)
        sendFetchState(probe, about: offer.low, to: peer, into: &effects)
        return nil
      }
      next = other
    }
    guard let summary = next.target.stable?.summary else { return nil }
    transfer.beginFetching(next.target, from: next.peer)
    effects.report(.transferBegan(summary.sequence))
    effects.append(.beginTransfer(summary))
    continueTransfer(into: &effects)
    return nil
  }

  /// A predicate for the offered states that are worth fetching. A state must take this replica
  /// further, and must not be older than one that correct members are known to have. Without the
  /// second condition, a faulty peer could offer one old state after another for ever.
  private var usefulStates: (Position) -> Bool {
    let least = max(transfer.oldestUseful, execution.isTrusted ? execution.executed.next : 0)
    return { [position] in $0.low >= least && ($0.epoch == position.epoch || position.precedes($0))
    }
  }

  mutating func continueTransfer(into effects: inout Effects) {
    guard let certificate = transfer.certificate, !transfer.isInstalling else { return }
    if execution.executed >= certificate.sequence, execution.isTrusted {
      transfer.endTransfer()
      transfer.forgetOffers()
      timers.cancel(.fetch)
      return
    }
    if transfer.isComplete {
      guard execution.inFlight == nil || !execution.isTrusted else {
        timers.set(.fetch, at: now + pacemaker.retransmission)
        return
      }
      transfer.beginInstalling()
      effects.append(.install(certificate.summary))
      return
    }
    // Fetch from the members that signed the checkpoint and from those that it names, both of which
    // may differ from this replica's members. If the checkpoint ends an epoch, its signers may have
    // left since, so that only their successors have the state.
    let holders = [certificate.epoch, certificate.summary.epoch].map {
      lineage.members(of: $0) ?? members
    }
    let peers =
      isFollower
      ? following.sources.map { StateTransfer.Peer(id: $0, share: 1) }
      : holders.flatMap(StateTransfer.Peer.all).filter { $0.id != id }
    let questions = transfer.nextQueries(
      peers: peers, knownEpoch: verifier.latestEpoch, now: now, timeout: fetchTimeout)
    let probe = transfer.nextProbe(
      peers: peers, knownEpoch: verifier.latestEpoch, now: now, timeout: fetchTimeout)
    for case (let query, let peer)? in questions + [probe] {
      sendFetchState(query, about: certificate.sequence, to: peer, into: &effects)
    }
    timers.set(.fetch, at: now + fetchTimeout)
  }

  private mutating func sendFetchState(
    _ query: StateQuery, about sequence: SequenceNumber, to peer: ReplicaID,
    into effects: inout Effects
  ) {
    guard !isFollower else {
      return sendToSource(peer, to: .fetch(query), at: sequence, into: &effects)
    }
    let key = lineage.latestMembers.flatMap { keyring.key(of: id, among: $0) } ?? signer
    effects.append(.send(.fetchState(seal(query, sequence: sequence, with: key)), to: peer))
  }

  /// The minimum time to wait for a chunk. `StateTransfer` extends it if chunks are slow or queries
  /// time out.
  private var fetchTimeout: Micros { pacemaker.retransmission * 2 }

  mutating func onChunk(
    _ chunk: StateChunk, from peer: ReplicaID, into effects: inout Effects
  ) -> MessageError? {
    guard let isValid = transfer.settleQuery(with: chunk, from: peer, at: now) else {
      return .unsolicited
    }
    if isValid {
      effects.append(.store(chunk.pages))
    } else {
      effects.report(.invalidChunk(peer))
    }
    continueTransfer(into: &effects)
    return nil
  }

  /// Handles the host's report that it has installed a transferred state. If the installation
  /// failed, the transfer ends, and a later manifest starts a new one.
  mutating func onInstalled(
    _ sequence: SequenceNumber, succeeded: Bool, into effects: inout Effects
  ) -> MessageError? {
    guard transfer.isInstalling, let target = transfer.target, let certificate = target.stable,
      target.low == sequence
    else { return .unexpectedAnswer }
    let summary = certificate.summary
    transfer.endTransfer()
    guard succeeded else { return nil }
    transfer.forgetOffers()
    timers.cancel(.fetch)
    checkpoints.forgetOwnStates()
    execution = ExecutionState(lastBlock: summary.lastBlock)
    execution.executed = sequence
    let record = CheckpointRecord(
      summary: summary, nextMembers: certificate.endsEpoch ? target.members : nil)
    checkpoints.makeStable(record, at: now)
    effects.append(.persist(.checkpoint(record)))
    effects.report(.transferEnded(summary))
    resetRetransmissionBackoff()
    pacemaker.recordProgress(at: now)
    let epoch = position.epoch
    if position.precedes(target) {
      persistAndAdopt(target, into: &effects)
    } else {
      // The window has already moved to this checkpoint or beyond. Write the certificate again,
      // because a restart uses the installed state only if the journal has its certificate too.
      effects.append(.persist(.stable(certificate)))
    }
    if position.epoch == epoch { resetProposedRequests(into: &effects) }
    resumeAfterWindowMove(into: &effects)
    return nil
  }

  /// Tells the host which requests are still proposed after a state was installed: only those in
  /// the window's blocks. Requests that were proposed below the installed state may or may not have
  /// been executed in it, so the host checks all waiting requests again.
  private mutating func resetProposedRequests(into effects: inout Effects) {
    effects.append(.beganView)
    for raw in window.sequences {
      if let block = window[SequenceNumber(raw)].proposedBlock { effects.append(.proposed(block)) }
    }
  }
}
