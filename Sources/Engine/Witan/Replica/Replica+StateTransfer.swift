/// State transfer to a certified checkpoint (OSDI '99 §5.3, with pages under a Merkle root).
extension Replica {
  /// Whether this replica needs a state from others: the window has moved past its execution,
  /// others claim a checkpoint beyond it, or its own state is damaged.
  @inline(__always)
  var needsTransfer: Bool {
    if !execution.isTrusted { return true }
    guard !canExecuteNext else { return false }
    if verifier.latestEpoch > position.epoch { return true }
    return (stable?.sequence ?? 0) > execution.executed
      || checkpoints.credibleClaim(above: execution.executed, members: members) != nil
  }

  /// Whether the latest known epoch doesn't have this replica, so that no peer would send it a
  /// state. It still asks for later changes of members, which show if it is added again.
  var isRemoved: Bool { verifier.latestEpoch > 0 && !lineage.hasMember(id) }

  /// Whether the state is damaged, or older than the stable checkpoint.
  package var lacksState: Bool { !isTrusted || transfer.isActive || stableSequence > executed }

  /// Whether execution can continue. At the end of the window it can't: if no certificate moves the
  /// window, for example because the members have changed, only state transfer helps.
  @inline(__always)
  private var canExecuteNext: Bool { window.isDecided(execution.executed.next) }

  /// Asks a few peers, which change each time, for the latest stable checkpoint.
  mutating func askForManifest(into effects: inout Effects) {
    // After a start from the end of an epoch, its members may be the only ones with a state. After
    // later changes, only the latest members may have one that is recent enough.
    let signers = stable.flatMap { $0.sequence > executed ? lineage.members(of: $0.epoch) : nil }
    var peers: [ReplicaID] = []
    var seen: Set = [id]
    for case let known? in [members, signers, lineage.latestMembers] {
      peers += known.members.map(\.id).filter { seen.insert($0).inserted }
    }
    rounds.manifestQueries += 1
    // Members that have forgotten this replica's epoch know it only by its latest key.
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

  mutating func receive(_ query: Sealed<StateQuery>, into effects: inout Effects) -> Rejection? {
    let payer = account(of: query.signer)
    let sequence = query.statement.sequence
    // Pages include private tables, and rows that were written after a member's removal.
    let isMember = lineage.hasMember(query.signer)
    let pages = isMember ? query.body.pages : []
    // Without that state, this replica may still have most of its pages.
    let isKept = !pages.isEmpty && checkpoints.servable(at: sequence) != nil
    let cost = isKept ? PeerAllowances.chunkCost : PeerAllowances.manifestCost
    guard allowances.spend(cost, by: payer, at: now) else { return .overQuota }
    // The peer can't verify the pages unless it knows the epoch in which they are signed.
    if !isKept || query.body.knownEpoch < position.epoch {
      sendManifest(to: query.signer, knownEpoch: query.body.knownEpoch, into: &effects)
    }
    guard !pages.isEmpty else {
      if isMember { checkpoints.recordOffer(to: payer, at: now) }
      return nil
    }
    checkpoints.recordAsked(for: sequence, by: payer, at: now)
    effects.append(
      .serve(ChunkTicket(sequence: sequence, query: query.body, replica: query.signer)))
    return nil
  }

  /// Sends pages of the state to the replica that requested them.
  mutating func send(_ pages: [Page], for ticket: ChunkTicket, into effects: inout Effects) {
    // The replica may have been removed while the pages were read.
    let mayRead =
      ticket.isForFeed
      ? key(ofSubscriber: ticket.replica) != nil : lineage.hasMember(ticket.replica)
    guard !pages.isEmpty, mayRead else { return }
    let chunk = StateChunk(query: ticket.query.statementDigest, pages: pages)
    if ticket.isForFeed {
      return send(.chunk(chunk), at: ticket.sequence, to: ticket.replica, into: &effects)
    }
    // A replica that fetches a state has its certificate, and knows the members up to then.
    let knownEpoch =
      checkpoints.servable(at: ticket.sequence)?.summary.epoch ?? ticket.query.knownEpoch
    let sealed = seal(.chunk, chunk, sequence: ticket.sequence, for: knownEpoch)
    effects.append(.send(.chunk(sealed), to: ticket.replica))
  }

  /// Sends the latest certified state that this replica can serve, and the epoch changes that lead
  /// to it. A removed member gets only the changes.
  func sendManifest(to peer: ReplicaID, knownEpoch: Epoch, into effects: inout Effects) {
    let manifest = manifest(after: knownEpoch, offeringState: lineage.hasMember(peer))
    let certificate = manifest.certificate
    guard certificate != nil || !manifest.lineage.isEmpty else { return }
    // Signed for the last epoch that the manifest leads to: the peer may not know later ones.
    let epoch = certificate == nil ? manifest.lineage.last?.certificate.summary.epoch : nil
    let (identity, signer) = identity(in: epoch ?? position.epoch, for: knownEpoch)
    effects.append(
      .send(
        .manifest(
          Sealed(
            .manifest, manifest, epoch: identity, sequence: certificate?.sequence ?? 0,
            by: id, with: signer, chain: chain)),
        to: peer))
  }

  /// The next changes of members after an epoch. A state follows only the last of them.
  func manifest(after knownEpoch: Epoch, offeringState: Bool) -> Manifest {
    let steps = lineage.changes(after: knownEpoch)
    return Manifest(
      lineage: Array(steps.prefix(Bounds.lineage)),
      certificate: offeringState && steps.count <= Bounds.lineage ? servableCertificate : nil)
  }

  /// Signs a message for a peer that knows the members up to `knownEpoch`.
  func seal<Body>(
    _ kind: StatementKind, _ body: Body, sequence: SequenceNumber, for knownEpoch: Epoch
  ) -> Sealed<Body> {
    let (epoch, signer) = identity(in: position.epoch, for: knownEpoch)
    return Sealed(
      kind, body, epoch: epoch, view: view, sequence: sequence, by: id, with: signer, chain: chain)
  }

  /// The epoch and key with which to sign a message for a peer. A replica that is no longer a
  /// member may be the only one with the end of its last epoch, or the state after it. It signs as
  /// a member of that epoch.
  private func identity(in epoch: Epoch, for knownEpoch: Epoch) -> (Epoch, Signer) {
    if let signer = lineage.members(of: epoch).flatMap({ keyring.key(of: id, among: $0) }) {
      return (epoch, signer)
    }
    var former = min(epoch, knownEpoch)
    // Limited to the epochs whose members are kept.
    while let members = verifier.members(of: former) {
      if let signer = keyring.key(of: id, among: members) { return (former, signer) }
      guard former > 0 else { break }
      former = former.previous
    }
    return (epoch, signer)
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
    for change in manifest.lineage where learn(change, into: &effects) { isNew = true }
    // The manifest may have been verified before this replica learned that its signers' term is
    // over.
    if let fault = manifest.certificate.flatMap({ verifier.termFault(of: $0) }) {
      return .badCertificate(fault)
    }
    // A replica that has reached the end of its epoch, but lacks the votes for it, can enter the
    // next one with this certificate.
    if let end = manifest.lineage.first(where: { $0.certificate.epoch == position.epoch }) {
      learn(end.certificate, into: &effects)
    }
    guard var certificate = manifest.certificate else {
      // Ask again only if there was something new. Otherwise a peer could trigger endless queries.
      guard isNew else { return .duplicate }
      askForManifest(into: &effects)
      return nil
    }
    // A trusted state needs no signatures, so its certificate may be forged: keep the trusted one.
    let known = [stable, lineage.change(to: certificate.summary.epoch)?.certificate]
    if let same = known.compactMap(\.self).first(where: { $0.summary == certificate.summary }) {
      certificate = same
    } else if lineage.members(of: certificate.epoch) == nil {
      return .unsolicited
    }
    learn(certificate, into: &effects)
    // A peer can send the last state of an epoch without the next members. That is no position.
    guard let target = position(after: certificate) else { return .unsolicited }
    return receive(offer: target, from: peer, into: &effects)
  }

  private mutating func receive(
    offer: Position, from peer: ReplicaID, into effects: inout Effects
  ) -> Rejection? {
    let lastChange = lineage.change(to: verifier.latestEpoch)?.certificate
    for case let certificate? in [offer.stable, stable, lastChange] {
      guard let signers = lineage.members(of: certificate.epoch) else { continue }
      transfer.recordCertified(
        certificate.sequence, window: verifier.parameters(of: signers).window)
    }
    let isUseful = usefulStates
    guard isUseful(offer) else { return .staleSequence }
    guard !execution.isTrusted || (!canExecuteNext && execution.inFlight == nil) else {
      return nil
    }
    transfer.record(offer: offer, of: peer)
    var next = (peer: peer, target: offer)
    // Keep fetching the present state as long as chunks arrive: under load there would always be a
    // later one. If none arrive, switch even to an earlier state: a Byzantine peer may be the only
    // one with the later one, and the other members may need this replica's votes.
    if let present = transfer.certificate {
      guard !transfer.isInstalling,
        transfer.isAbandoned(by: lineage.members(of: present.epoch) ?? members, but: id),
        let other = transfer.nextOffer(
          among: StateTransfer.Peer.all(of: lineage.latestMembers ?? members), where: isUseful)
      else {
        guard let root = transfer.redirectProbe(of: peer, to: offer) else { return .duplicate }
        let probe = StateQuery(pages: [root], knownEpoch: verifier.latestEpoch)
        send(probe, about: offer.low, to: peer, into: &effects)
        return nil
      }
      next = other
    }
    guard let summary = next.target.stable?.summary else { return nil }
    transfer.begin(next.target, from: next.peer)
    effects.report(.transferBegan(summary.sequence))
    effects.append(.beginTransfer(summary))
    continueTransfer(into: &effects)
    return nil
  }

  /// Selects the states that would take this replica further. A state isn't worth fetching if
  /// correct members must have a later one: a Byzantine peer could offer one old state after the
  /// other forever.
  private var usefulStates: (Position) -> Bool {
    let least = max(transfer.oldestUseful, execution.isTrusted ? execution.executed.next : 0)
    return { [position] in $0.low >= least && ($0.epoch == position.epoch || position.precedes($0))
    }
  }

  mutating func continueTransfer(into effects: inout Effects) {
    guard let certificate = transfer.certificate, !transfer.isInstalling else { return }
    if execution.executed >= certificate.sequence, execution.isTrusted {
      transfer.end()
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
    // The signers may be other members than this replica's. At the end of an epoch they may have
    // left one by one, so that only their successors have the state.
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
      send(query, about: certificate.sequence, to: peer, into: &effects)
    }
    timers.set(.fetch, at: now + fetchTimeout)
  }

  private mutating func send(
    _ query: StateQuery, about sequence: SequenceNumber, to peer: ReplicaID,
    into effects: inout Effects
  ) {
    guard !isFollower else { return ask(peer, to: .fetch(query), at: sequence, into: &effects) }
    let key = lineage.latestMembers.flatMap { keyring.key(of: id, among: $0) } ?? signer
    effects.append(.send(.fetchState(seal(query, sequence: sequence, with: key)), to: peer))
  }

  /// The time to wait for a chunk while they arrive quickly.
  private var fetchTimeout: Micros { pacemaker.retransmission * 2 }

  mutating func receive(
    _ chunk: StateChunk, from peer: ReplicaID, into effects: inout Effects
  ) -> Rejection? {
    guard let isValid = transfer.settle(chunk, from: peer, at: now) else {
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

  /// Handles the end of the installation. If it failed, the transfer starts again.
  mutating func installed(
    _ sequence: SequenceNumber, succeeded: Bool, into effects: inout Effects
  ) -> Rejection? {
    guard transfer.isInstalling, let target = transfer.target, let certificate = target.stable,
      target.low == sequence
    else { return .unexpectedAnswer }
    let summary = certificate.summary
    transfer.end()
    guard succeeded else { return nil }
    transfer.forgetOffers()
    timers.cancel(.fetch)
    checkpoints.forgetImages()
    execution = ExecutionState(lastBlock: summary.lastBlock)
    execution.executed = sequence
    let record = CheckpointRecord(
      summary: summary, nextMembers: certificate.endsEpoch ? target.members : nil)
    checkpoints.becomeStable(record, at: now)
    effects.append(.persist(.checkpoint(record)))
    effects.report(.transferEnded(summary))
    recordRoundProgress()
    pacemaker.recordProgress(at: now)
    let epoch = position.epoch
    if position.precedes(target) {
      move(to: target, into: &effects)
    } else {
      // The certificate, or a later one, has moved the window already. A restart needs it with the
      // state.
      effects.append(.persist(.stable(certificate)))
    }
    if position.epoch == epoch { offerProposalsAnew(into: &effects) }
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
