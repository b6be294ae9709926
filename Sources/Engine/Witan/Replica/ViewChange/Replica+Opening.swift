/// Opening a view as its leader, and entering it: OSDI '99 §4.4. A new-view only names its
/// view-changes (TOCS '02 §4.5), so a backup has to collect all of them before it can enter the
/// view.
///
/// A faulty leader may name a view-change that it sent to no replica, for example its own. The
/// view-change timer therefore limits the wait. It starts with the first new-view at the latest,
/// and isn't restarted within the view.
extension Replica {
  /// The number of members that are asked for missing view-changes in one round: the leader, and
  /// two others that change from round to round.
  private static let peersAsked = 3

  // MARK: Opening

  /// The view-changes with which this leader can open its view.
  ///
  /// A lock (a prepared or commit certificate) proves that a quorum once had its block, but not
  /// that a correct member still has it. Faulty members may show the certificate and withhold the
  /// block, which would stall the view. A view-change is therefore used only if, for each of its
  /// blocks that the view would have to propose, this replica has the block or members with more
  /// than f voting power are locked on it. The view-changes of correct members eventually qualify,
  /// because correct members keep and serve the blocks that they are locked on.
  private mutating func pickViewChangesAndFetchBlocks(into effects: inout Effects) -> [ViewChange] {
    // Leave out view-changes whose checkpoint this replica can't verify (see
    // `Verifier.restsOnUnknownEpochStart`), because backups might refuse a new-view that names
    // them. A correct sender learns a later checkpoint from this replica's own view-change, and
    // shows that one in the next view.
    var changes = viewChanges.viewChanges(for: view).filter {
      !verifier.restsOnUnknownEpochStart($0)
    }
    while true {
      let missing = Selection(of: changes, chain: chain).headers.filter { header in
        lacksBlock(header)
          && !quorum.includesCorrect(power(of: changes.filter { $0.isLocked(on: header) }))
      }
      guard let first = missing.first else { return changes }
      // Request all missing blocks at once. Fetching them one by one would take a round trip each.
      for header in missing where viewChanges.requestedBlocks.insert(header.digest).inserted {
        let holders = changes.filter { $0.isLocked(on: header) }.map(\.signer)
        let asked = rotatingSelection(
          of: holders, count: pacemaker.peersToAsk(normally: 2), for: header.height.rawValue)
        sendFetchBlock(header.digest, at: header.height, from: asked, into: &effects)
      }
      changes.removeAll { $0.isLocked(on: first) }
    }
  }

  private func power(of changes: [ViewChange]) -> VotingPower {
    members.power(of: changes.lazy.map(\.signer))
  }

  private mutating func lacksBlock(_ header: BlockHeader) -> Bool {
    window.contains(header.height) && window[header.height].block(header.digest) == nil
  }

  /// Stores a block that this leader has requested in order to open its view. Returns false if the
  /// block wasn't requested. Each member's view-change can cause one request for each sequence,
  /// which is why a slot may hold about one block for each member.
  mutating func resumeOpeningView(with block: Block, into effects: inout Effects) -> Bool {
    guard phase == .changingView, isLeader, lacksBlock(block.header),
      viewChanges.requestedBlocks.remove(block.digest) != nil
    else { return false }
    window[block.header.height].add(block, limit: members.count + 2)
    // Computing the selection is expensive, so try to open the view again only when this block
    // completes the requested blocks of some member's view-change.
    let isWhole = viewChanges.viewChanges(for: view).contains { change in
      change.isLocked(on: block.header)
        && !change.body.locks.reversed().contains {
          viewChanges.requestedBlocks.contains($0.digest)
        }
    }
    if isWhole { advanceViewChange(into: &effects) }
    return true
  }

  mutating func sendNewViewIfReady(into effects: inout Effects) {
    let gathered = pickViewChangesAndFetchBlocks(into: &effects)
    guard quorum.isReached(by: power(of: gathered)) else { return }
    let selection = Selection(of: gathered, chain: chain)
    let proposals = selection.headers.map { header in
      selection.proposal(of: header, epoch: position.epoch, view: view)
        .signed(by: id, with: signer, chain: chain).signature
    }
    let newView = seal(
      .newView, NewViewBody(viewChanges: gathered.map(\.signed), proposals: proposals), view: view,
      sequence: selection.base)
    let opened = OpenedView(newView: newView, viewChanges: gathered)
    persistNewView(opened, into: &effects)
    effects.append(.send(.newView(newView), to: nil))
    enterView(opened, into: &effects)
  }

  /// Writes a new-view to the journal after its view-changes, so that a crash can't leave the
  /// new-view without them.
  private func persistNewView(_ opened: OpenedView, into effects: inout Effects) {
    for viewChange in opened.viewChanges { effects.append(.persist(.viewChange(viewChange))) }
    effects.append(.persist(.opened(opened.newView)))
  }

  // MARK: Receiving a new-view

  mutating func onNewView(_ newView: NewView, into effects: inout Effects) -> MessageError? {
    let statement = newView.statement
    if let rejection = epochError(for: statement.epoch) { return rejection }
    guard statement.view >= view else { return .staleView }
    if statement.view == view, phase == .active || viewChanges.awaited != nil {
      guard let known = phase == .active ? openedBy?.newView : viewChanges.awaited?.newView,
        known.statement != statement
      else { return .duplicate }
      storeAndSendEvidence(.conflict(known.signed, newView.signed), into: &effects)
      leaveViewOfFaultyLeader(.equivocated, into: &effects)
      return .equivocation
    }
    for named in newView.body.viewChanges { checkForConflict(named, into: &effects) }
    var opening = Opening(newView)
    for viewChange in viewChanges.viewChanges(for: statement.view) { _ = opening.add(viewChange) }
    if let opened = opening.whole { return enterViewIfValid(opened, into: &effects) }
    skipAhead(toView: statement.view, into: &effects)
    viewChanges.awaited = opening
    // Start the view-change timer unless it is running. The signed statements in the new-view prove
    // that a quorum has left the earlier views, even if none of the view-changes has arrived here.
    viewChanges.openingSince = viewChanges.openingSince ?? now
    // If this replica sent no view-change for this view, it was left behind: ask the leader for the
    // missing view-changes at once. If it did send one, the others are usually on their way, so it
    // asks only in its next retransmission round.
    if ownViewChange == nil { sendFetchViewChanges(to: newView.signer, part: 0, into: &effects) }
    return nil
  }

  /// Enters the awaited view if all its view-changes are here.
  mutating func enterViewIfComplete(into effects: inout Effects) {
    guard let opened = viewChanges.awaited?.whole else { return }
    viewChanges.awaited = nil
    guard let rejection = enterViewIfValid(opened, into: &effects) else { return }
    let leader = opened.newView.signer
    if let seat = members.seat(of: leader) { allowances.charge(seat, for: rejection, at: now) }
    effects.report(.rejected(rejection, kind: .newView, from: leader))
  }

  /// Enters the view if the new-view follows from its view-changes. Otherwise its leader is faulty
  /// and suspected.
  private mutating func enterViewIfValid(
    _ opened: OpenedView, into effects: inout Effects
  ) -> MessageError? {
    if let error = verifier.validationError(of: opened.newView, restingOn: opened.viewChanges) {
      skipAhead(toView: opened.newView.statement.view, into: &effects)
      leaveViewOfFaultyLeader(.broke(error), into: &effects)
      return error
    }
    for viewChange in opened.viewChanges {
      guard let seat = members.seat(of: viewChange.signer) else { continue }
      checkForOmission(viewChange, seat: seat, into: &effects)
    }
    persistNewView(opened, into: &effects)
    enterView(opened, into: &effects)
    return nil
  }

  /// Gives up the current or awaited view because its leader is proven faulty, and asks for the
  /// next one.
  private mutating func leaveViewOfFaultyLeader(_ suspicion: Suspicion, into effects: inout Effects)
  {
    viewChanges.awaited = nil
    sendViewChange(for: view.next, because: suspicion, into: &effects)
  }

  /// Convicts a member that has signed two different view-changes for one view. The signed
  /// statements are enough as evidence, so this also checks those that a new-view merely names.
  mutating func checkForConflict(_ signed: SignedStatement, into effects: inout Effects) {
    guard let seat = members.seat(of: signed.signer) else { return }
    var known = [viewChanges[seat]?.signed]
    for newView in [viewChanges.awaited?.newView, openedBy?.newView]
    where newView?.statement.view == signed.statement.view {
      known.append(newView?.viewChange(of: signed.signer))
    }
    for case let other? in known
    where other.statement.view == signed.statement.view && other.statement != signed.statement {
      storeAndSendEvidence(.conflict(other, signed), into: &effects)
    }
  }

  // MARK: Fetching named view-changes

  /// Requests the view-changes that the awaited new-view names and this replica lacks. It asks the
  /// leader, which may be the only one to have some of them. In case the leader doesn't answer, it
  /// also asks other members, which change each round.
  mutating func fetchMissingViewChanges(into effects: inout Effects) {
    guard let leader = viewChanges.awaited?.newView.signer else { return }
    sendFetchViewChanges(to: leader, part: 0, into: &effects)
    let others = members.members.map(\.id).filter { $0 != id && $0 != leader }
    let first = Int(truncatingIfNeeded: rounds.number) &* (Self.peersAsked - 1)
    for part in 1..<min(Self.peersAsked, others.count + 1) {
      sendFetchViewChanges(
        to: others[((first &+ part) & Int.max) % others.count], part: part, into: &effects)
    }
  }

  /// Asks a peer for as many missing view-changes as fit in one query. If more are missing, `part`
  /// selects where in the list the query starts, so that different peers are asked for different
  /// ones.
  private func sendFetchViewChanges(to peer: ReplicaID, part: Int, into effects: inout Effects) {
    // A rejoining replica asks too, although it can't vote yet. It has to enter later views before
    // it may vote again.
    guard let awaited = viewChanges.awaited, peer != id, ownSeat != nil || rejoining != nil else {
      return
    }
    let missing = awaited.missing
    let limit = Bounds.wantedViewChanges
    let first = missing.count > limit ? part * missing.count / Self.peersAsked : 0
    let wanted = (missing[first...] + missing[..<first]).prefix(limit)
    let query = seal(
      .fetchViewChanges, ViewChangeQuery(wanted: Array(wanted)), view: awaited.view, sequence: 0)
    effects.append(.send(.fetchViewChanges(query), to: peer))
  }

  mutating func onFetchViewChanges(
    _ query: Sealed<ViewChangeQuery>, seat: Seat, into effects: inout Effects
  ) -> MessageError? {
    let statement = query.statement
    if let rejection = epochError(for: statement.epoch) { return rejection }
    guard allowances.takeTokens(1, by: seat, at: now) else { return .overQuota }
    for name in query.body.wanted {
      guard let viewChange = viewChange(name, for: statement.view) else { continue }
      guard allowances.takeTokens(PeerAllowances.namedViewChangeCost, by: seat, at: now) else {
        return .overQuota
      }
      effects.append(.send(.viewChange(viewChange), to: query.signer))
    }
    return nil
  }

  private func viewChange(_ name: ViewChangeQuery.Name, for view: View) -> ViewChange? {
    if let openedBy, openedBy.newView.statement.view == view,
      let viewChange = openedBy.viewChange(name)
    {
      return viewChange
    }
    guard let seat = members.seat(of: name.signer) else { return nil }
    let known =
      [viewChanges[seat]]
      + (viewChanges.awaited?.viewChanges.filter { $0.signer == name.signer } ?? [])
    return known.compactMap { $0 }.first {
      $0.statement.view == view && $0.statement.digest == name.digest
    }
  }

  // MARK: Entering

  /// Starts the view with the proposals that follow from the view-changes.
  private mutating func enterView(_ opened: OpenedView, into effects: inout Effects) {
    let selection = Selection(of: opened.viewChanges, chain: chain)
    let epoch = position.epoch
    view = opened.newView.statement.view
    votedView = view
    // Stay in `.changingView` for the moment. `onPeerCheckpointCertificate` below may replay buffered messages, and these
    // must not be handled until the selected blocks are in their slots.
    phase = .changingView
    openedBy = opened
    window.forgetView()
    resetForEnteredView(into: &effects)
    effects.report(.enteredView(position.epoch, view, leader: currentLeader))
    if let certificate = selection.certificate {
      onPeerCheckpointCertificate(certificate, into: &effects)
    }
    // If the checkpoint has ended the epoch, this view is obsolete: the replica is already in view
    // 0 of the next epoch.
    guard position.epoch == epoch else { return }
    phase = .active
    reproposeSelectedBlocks(into: &effects)
    advanceSlots(from: window.low.next, into: &effects)
    handleEarlyMessages(into: &effects)
  }

  mutating func resetForEnteredView(into effects: inout Effects) {
    resetViewState(into: &effects)
    effects.append(.beganView)
    pacemaker.beginView(at: now)
    resetRetransmissionBackoff()
  }

  /// Puts the blocks that the new view must propose again into their slots, as this view's
  /// proposals. The blocks are computed from the view-changes, not taken on trust from the leader
  /// (F16).
  ///
  /// This runs again whenever the window moves, because some of the blocks may lie above the window
  /// at first. That happens if the replica couldn't adopt the view's checkpoint because its own
  /// state has diverged.
  mutating func reproposeSelectedBlocks(into effects: inout Effects) {
    guard phase == .active, let opened = openedBy, Selection.end(of: opened.newView) > window.low
    else { return }
    let selection = Selection(of: opened.viewChanges, chain: chain)
    let isLeader = isLeader
    for (header, signature) in zip(selection.headers, opened.newView.body.proposals)
    where window.contains(header.height) && window[header.height].proposal == nil {
      let sequence = header.height
      let digest = header.digest
      setProposal(header, signature: signature, .linked)
      window[sequence].proposal?.isVotedFor = isLeader
      effects.report(.accepted(sequence, digest, view))
      if let block = window[sequence].block(digest) {
        window[sequence].storeAndDropUnused(block)
        effects.append(.persist(.block(block)))
        // Don't mark the requests of an already executed block as proposed. The block won't run
        // again, so requests that it skipped for lack of budget must stay available for a later
        // block.
        if sequence > executed { effects.append(.proposed(block)) }
        advanceSlots(from: sequence, into: &effects)
      } else {
        sendFetchBlock(digest, at: sequence, into: &effects)
      }
    }
  }

  /// Sends the current view's new-view to a peer that hasn't entered the view yet, if the peer's
  /// rate limit allows. The peer then fetches the view-changes that it lacks.
  mutating func resendNewView(to seat: Seat, into effects: inout Effects) {
    guard let openedBy, seat != ownSeat,
      allowances.takeTokens(PeerAllowances.newViewCost, by: seat, at: now)
    else { return }
    effects.append(.send(.newView(openedBy.newView), to: members[seat].id))
  }
}

extension ViewChange {
  /// The lock at a sequence.
  func lock(at sequence: SequenceNumber) -> Lock? {
    let index = sequence.distance(after: body.stable?.sequence ?? 0)
    return index > 0 && index <= body.locks.count ? body.locks[Int(index - 1)] : nil
  }

  func isLocked(on header: BlockHeader) -> Bool {
    lock(at: header.height)?.digest == header.digest
  }
}
