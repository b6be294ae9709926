/// State transfer to a certified checkpoint (OSDI '99 §5.3, with pages under a Merkle root).
extension Replica {
  /// Whether this replica needs a state from others: the window has moved past its execution,
  /// others claim a checkpoint beyond it, or its own state is damaged.
  @inline(__always)
  var needsTransfer: Bool {
    if !execution.isTrusted { return true }
    guard !canExecuteNext else { return false }
    if verifier.latestEpoch > current.epoch { return true }
    return (stable?.sequence ?? 0) > execution.executed
      || checkpoints.credibleClaim(above: execution.executed, members: members) != nil
  }

  /// Whether the state is damaged, or older than the stable checkpoint.
  package var lacksState: Bool { !isTrusted || transfer.isActive || stableSequence > executed }

  /// Whether execution can continue. At the end of the window it can't: if no certificate moves the
  /// window, for example because the members have changed, only state transfer helps.
  @inline(__always)
  private var canExecuteNext: Bool { window.isDecided(execution.executed.next) }

  /// Asks a few peers, which change each time, for the latest stable checkpoint.
  mutating func askForManifest(into effects: inout Effects) {
    let query = seal(
      .fetchState, StateQuery(knownEpoch: verifier.latestEpoch), view: view,
      sequence: 0)
    // After a start from the end of an epoch, its members may be the only ones with a state.
    let signers = stable.flatMap { $0.sequence > executed ? members(of: $0.epoch) : nil }
    let former = signers?.members.filter { members.seat(of: $0.id) == nil } ?? []
    let peers = (members.members + former).map(\.id).filter { $0 != id }
    // The number of the status round won't do: an idle replica asks only in every sixteenth.
    manifestRound += 1
    for step in 0..<min(3, peers.count) {
      effects.append(.send(.fetchState(query), to: peers[(manifestRound + step) % peers.count]))
    }
  }

  // MARK: Serving

  mutating func receive(_ query: Sealed<StateQuery>, into effects: inout Effects) -> Rejection? {
    let payer = account(of: query.signer)
    let (sequence, pages) = (query.statement.sequence, query.body.pages)
    // Without that state, this replica may still have most of its pages.
    let isKept = !pages.isEmpty && checkpoints.servable(at: sequence) != nil
    let cost = isKept ? PeerAllowances.chunkCost : PeerAllowances.manifestCost
    guard allowances.spend(cost, by: payer, at: now) else { return .overQuota }
    if !isKept { sendManifest(to: query.signer, knownEpoch: query.body.knownEpoch, into: &effects) }
    guard !pages.isEmpty else {
      checkpoints.recordOffer(to: payer, at: now)
      return nil
    }
    checkpoints.recordAsked(for: sequence, by: payer, at: now)
    effects.append(
      .serve(ChunkTicket(sequence: sequence, query: query.body, replica: query.signer)))
    return nil
  }

  /// Sends pages of the state to the replica that requested them.
  mutating func send(_ pages: [Page], for ticket: ChunkTicket, into effects: inout Effects) {
    guard !pages.isEmpty else { return }
    let chunk = StateChunk(query: ticket.query.statementDigest, pages: pages)
    // A replica that fetches a state has its certificate, and knows the members up to then.
    let knownEpoch =
      checkpoints.servable(at: ticket.sequence)?.summary.epoch ?? ticket.query.knownEpoch
    let sealed = seal(.chunk, chunk, sequence: ticket.sequence, for: knownEpoch)
    effects.append(.send(.chunk(sealed), to: ticket.replica))
  }

  /// Sends the latest certified state that this replica can serve, and the epoch changes that lead
  /// to it.
  func sendManifest(to peer: ReplicaID, knownEpoch: Epoch, into effects: inout Effects) {
    let steps = lineage(after: knownEpoch)
    let part = Array(steps.prefix(Bounds.lineage))
    let certificate = steps.count > part.count ? nil : servableCertificate
    guard certificate != nil || !part.isEmpty else { return }
    let manifest = Manifest(lineage: part, certificate: certificate)
    // Signed for the last epoch that the manifest leads to: the peer may not know later ones.
    let epoch = certificate == nil ? part.last?.certificate.summary.epoch : nil
    let (identity, signer) = identity(in: epoch ?? current.epoch, for: knownEpoch)
    effects.append(
      .send(
        .manifest(
          Sealed(
            .manifest, manifest, epoch: identity, sequence: certificate?.sequence ?? 0,
            by: id, with: signer, chain: chain)),
        to: peer))
  }

  /// Signs a message for a peer that knows the members up to `knownEpoch`.
  func seal<Body>(
    _ kind: StatementKind, _ body: Body, sequence: SequenceNumber, for knownEpoch: Epoch
  ) -> Sealed<Body> {
    let (epoch, signer) = identity(in: current.epoch, for: knownEpoch)
    return Sealed(
      kind, body, epoch: epoch, view: view, sequence: sequence, by: id, with: signer, chain: chain)
  }

  /// The epoch and key with which to sign a message for a peer. A replica that is no longer a
  /// member may be the only one with the end of its last epoch, or the state after it. It signs as
  /// a member of that epoch.
  private func identity(in epoch: Epoch, for knownEpoch: Epoch) -> (Epoch, Signer) {
    if let signer = members(of: epoch).flatMap({ key(among: $0) }) { return (epoch, signer) }
    var former = min(epoch, knownEpoch)
    // Limited to the epochs whose members are kept.
    while let members = verifier.members(of: former) {
      if let signer = key(among: members) { return (former, signer) }
      guard former > 0 else { break }
      former = former.previous
    }
    return (epoch, signer)
  }

  /// The members of an epoch, including those that the verifier no longer keeps.
  func members(of epoch: Epoch) -> Membership? {
    if let members = verifier.members(of: epoch) { return members }
    let step = lineage(after: epoch.previous).first
    return step?.certificate.summary.epoch == epoch ? step?.members : nil
  }

  /// The epoch changes after `epoch`. The list has no gaps, so that they are found by index.
  func lineage(after epoch: Epoch) -> ArraySlice<EpochChange> {
    guard let first = lineage.first?.certificate.summary.epoch else { return [] }
    let skipped = epoch.next.distance(after: first)
    return skipped < lineage.count ? lineage[Int(skipped)...] : []
  }

  /// The stable certificate, if this replica can serve its state.
  var servableCertificate: CheckpointCertificate? {
    stable.flatMap { checkpoints.servable(at: $0.sequence) == nil ? nil : $0 }
  }

  // MARK: Fetching

  mutating func receive(
    _ manifest: Manifest, from peer: ReplicaID, into effects: inout Effects
  ) -> Rejection? {
    var isNew = false
    for change in manifest.lineage where verifier.learn(change) {
      isNew = true
      lineage.append(change)
      effects.append(.persist(.epoch(change)))
    }
    // The manifest may have been verified before this replica learned that its signers' term is
    // over.
    if let fault = manifest.certificate.flatMap({ verifier.termFault(of: $0) }) {
      return .badCertificate(fault)
    }
    // A replica that has reached the end of its epoch, but lacks the votes for it, can enter the
    // next one with this certificate.
    if let end = manifest.lineage.first(where: { $0.certificate.epoch == current.epoch }) {
      learn(end.certificate, into: &effects)
    }
    guard var certificate = manifest.certificate else {
      // Ask again only if there was something new. Otherwise a peer could trigger endless queries.
      guard isNew else { return .duplicate }
      askForManifest(into: &effects)
      return nil
    }
    // The signatures of a trusted state weren't checked: keep those of the trusted checkpoint.
    if let stable, stable.summary.digest == certificate.summary.digest { certificate = stable }
    learn(certificate, into: &effects)
    // A peer can send the last state of an epoch without the next members. After installing it, this
    // replica would stay in the old epoch, and vote beyond its end.
    guard members(of: certificate.summary.epoch) != nil else { return .unsolicited }
    let isAhead = certificate.sequence > execution.executed || !execution.isTrusted
    guard isAhead, !isOld(certificate), certificate.summary.epoch >= current.epoch else {
      return .staleSequence
    }
    guard !execution.isTrusted || (!canExecuteNext && execution.inFlight == nil) else {
      return nil
    }
    // Keep fetching the present state as long as chunks arrive: under load there would always be a
    // later one. If none arrive, switch even to an earlier state: a Byzantine peer may be the only
    // one with the later one, and the other members may need this replica's votes.
    if let present = transfer.certificate {
      guard certificate.sequence != present.sequence, !transfer.isInstalling,
        transfer.isAbandoned(by: members(of: present.epoch) ?? members, but: id)
      else { return .duplicate }
    }
    transfer.begin(certificate, from: peer)
    effects.report(.transferBegan(certificate.sequence))
    effects.append(.beginTransfer(certificate.summary))
    continueTransfer(into: &effects)
    return nil
  }

  /// Whether correct members must have a later state: the signers of the latest known certificate
  /// had one at most a window earlier. Otherwise a Byzantine peer could offer one old state after
  /// the other forever.
  private func isOld(_ certificate: CheckpointCertificate) -> Bool {
    let latest = max(stable?.sequence ?? 0, lineage.last?.certificate.sequence ?? 0)
    return latest.distance(after: certificate.sequence) > parameters.window
  }

  mutating func continueTransfer(into effects: inout Effects) {
    guard let certificate = transfer.certificate, !transfer.isInstalling else { return }
    if execution.executed >= certificate.sequence, execution.isTrusted {
      transfer.end()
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
    // The signers may be other members than this replica's. At the end of an epoch they may have
    // left in turn, so that only their successors have the state.
    let holders = [certificate.epoch, certificate.summary.epoch].map { members(of: $0) ?? members }
    let peers = holders.flatMap(StateTransfer.Peer.all).filter { $0.id != id }
    let questions = transfer.nextQueries(
      peers: peers, knownEpoch: verifier.latestEpoch, now: now, timeout: fetchTimeout)
    let probe = transfer.nextProbe(
      peers: peers, knownEpoch: verifier.latestEpoch, now: now, timeout: fetchTimeout)
    if current.seat == nil, let latest = members(of: verifier.latestEpoch) {
      signer = key(among: latest) ?? signer
    }
    for case (let body, let peer)? in questions + [probe] {
      let query = seal(.fetchState, body, view: view, sequence: certificate.sequence)
      effects.append(.send(.fetchState(query), to: peer))
    }
    timers.set(.fetch, at: now + fetchTimeout)
  }

  /// The time to wait for a chunk while they arrive quickly.
  private var fetchTimeout: Micros { pacemaker.retransmission * 2 }

  mutating func receive(_ chunk: Sealed<StateChunk>, into effects: inout Effects) -> Rejection? {
    guard let isValid = transfer.settle(chunk.body, from: chunk.signer, at: now) else {
      return .unsolicited
    }
    if isValid {
      effects.append(.store(chunk.body.pages))
    } else {
      effects.report(.invalidChunk(chunk.signer))
    }
    continueTransfer(into: &effects)
    return nil
  }

  /// Handles the end of the installation. If it failed, the transfer starts again.
  mutating func installed(
    _ sequence: SequenceNumber, succeeded: Bool, into effects: inout Effects
  ) -> Rejection? {
    guard transfer.isInstalling, let certificate = transfer.certificate,
      certificate.sequence == sequence
    else { return .unexpectedAnswer }
    let summary = certificate.summary
    transfer.end()
    guard succeeded else { return nil }
    timers.cancel(.fetch)
    checkpoints.forgetImages()
    checkpoints.leave(sequence)
    execution = ExecutionState(lastBlock: summary.lastBlock)
    execution.executed = sequence
    let next = certificate.endsEpoch ? members(of: summary.epoch) : nil
    let record = CheckpointRecord(summary: summary, nextMembers: next)
    checkpoints.setFoundation(record, at: now)
    effects.append(.persist(.checkpoint(record)))
    effects.append(.persist(.stable(certificate)))
    effects.report(.transferEnded(summary))
    recordRoundProgress()
    pacemaker.recordProgress(at: now)
    // Usually the certificate has already moved the window.
    if sequence > window.low { moveWindow(to: certificate, into: &effects) }
    if summary.epoch > current.epoch, let members = members(of: summary.epoch) {
      enter(summary.epoch, members: members, into: &effects)
    } else {
      offerProposalsAnew(into: &effects)
    }
    resumeAfterWindowMove(into: &effects)
    return nil
  }

  /// Requests that were proposed below an installed state may or may not be part of it: the host
  /// checks all waiting requests again. Only the blocks in the window are still proposed.
  private mutating func offerProposalsAnew(into effects: inout Effects) {
    effects.append(.beganView)
    for raw in window.sequences {
      if let block = window[SequenceNumber(raw)].proposedBlock { effects.append(.proposed(block)) }
    }
  }
}
