/// Opening and entering a view: OSDI '99 §4.4. A new-view only names its view-changes (TOCS '02
/// §4.5), so that a replica waits until it has all of them.
///
/// A faulty leader may name a view-change that it sent to no replica, for example its own. The wait
/// therefore ends with the view-change timer, which starts with the first new-view at the latest
/// and isn't reset.
extension Replica {
  /// The number of members that are asked at once for missing view-changes: the leader, and others
  /// that change.
  private static let peersAsked = 3

  // MARK: Opening

  /// The view-changes with which this leader can open its view.
  ///
  /// A lock proves that a quorum once had its block, not that a correct member still has it: faulty
  /// members may show the certificate and withhold the block. So a view-change counts only if this
  /// replica has each block that the view would have to propose, or if members with more than f
  /// voting power show the block. The view-changes of the correct members always satisfy this
  /// eventually, since they keep the blocks that they are locked on.
  private mutating func usableViewChanges(into effects: inout Effects) -> [ViewChange] {
    // Backups might refuse an unproven one. If its sender is correct, it has learned a later
    // checkpoint from this replica's view-change by the next view.
    var changes = viewChanges.viewChanges(for: view).filter { !verifier.isUnproven($0) }
    while true {
      let missing = Selection(of: changes, chain: chain).headers.filter { header in
        isMissing(header)
          && !quorum.includesCorrect(power(of: changes.filter { $0.isLocked(on: header) }))
      }
      guard let first = missing.first else { return changes }
      // Request all at once: one after the other would take a round trip for each slot.
      for header in missing where viewChanges.requestedBlocks.insert(header.digest).inserted {
        let holders = changes.filter { $0.isLocked(on: header) }.map(\.signer)
        let asked = rotating(holders, count: pacemaker.widened(2), for: header.height.rawValue)
        requestBlock(header.digest, at: header.height, from: asked, into: &effects)
      }
      changes.removeAll { $0.isLocked(on: first) }
    }
  }

  private func power(of changes: [ViewChange]) -> VotingPower {
    members.power(of: changes.lazy.map(\.signer))
  }

  private mutating func isMissing(_ header: BlockHeader) -> Bool {
    window.contains(header.height) && window[header.height].block(header.digest) == nil
  }

  /// Stores a block that was requested to open a view. Returns false if it wasn't. Each member's
  /// latest view-change can cause one request per sequence.
  mutating func addToOpening(_ block: Block, into effects: inout Effects) -> Bool {
    guard phase == .changingView, isLeader, isMissing(block.header),
      viewChanges.requestedBlocks.remove(block.digest) != nil
    else { return false }
    window[block.header.height].add(block, limit: members.count + 2)
    // Compute the selection again only when all blocks of some member's locks are here.
    let isWhole = viewChanges.viewChanges(for: view).contains { change in
      change.isLocked(on: block.header)
        && !change.body.locks.reversed().contains {
          viewChanges.requestedBlocks.contains($0.digest)
        }
    }
    if isWhole { viewChangesGathered(into: &effects) }
    return true
  }

  mutating func openView(into effects: inout Effects) {
    let gathered = usableViewChanges(into: &effects)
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
    persist(opened, into: &effects)
    effects.append(.send(.newView(newView), to: nil))
    enter(opened, into: &effects)
  }

  /// The view-changes come first, so that the journal never contains a new-view without them.
  private func persist(_ opened: OpenedView, into effects: inout Effects) {
    for viewChange in opened.viewChanges { effects.append(.persist(.viewChange(viewChange))) }
    effects.append(.persist(.opened(opened.newView)))
  }

  // MARK: Receiving a new-view

  mutating func receive(_ newView: NewView, into effects: inout Effects) -> Rejection? {
    let statement = newView.statement
    if let fault = wrongEpoch(statement.epoch) { return fault }
    guard statement.view >= view else { return .staleView }
    if statement.view == view, phase == .active || viewChanges.awaited != nil {
      guard let known = phase == .active ? openedBy?.newView : viewChanges.awaited?.newView,
        known.statement != statement
      else { return .duplicate }
      convict(.conflict(known.signed, newView.signed), into: &effects)
      abandonView(.equivocated, into: &effects)
      return .equivocation
    }
    for named in newView.body.viewChanges { checkForConflict(named, into: &effects) }
    var opening = Opening(newView)
    for viewChange in viewChanges.viewChanges(for: statement.view) { _ = opening.add(viewChange) }
    if let opened = opening.whole { return enterIfSound(opened, into: &effects) }
    waitFor(view: statement.view, into: &effects)
    viewChanges.awaited = opening
    // Its view-changes prove that a quorum has left the earlier views, even if this replica has
    // received none of them.
    viewChanges.openingSince = viewChanges.openingSince ?? now
    // A replica that was left behind asks immediately, since the leader has all view-changes. If it
    // left the earlier views together with the others, the missing ones are usually on their way,
    // and it asks in its next round.
    if ownViewChange == nil { ask(newView.signer, part: 0, into: &effects) }
    return nil
  }

  /// Enters the awaited view if all its view-changes are here.
  mutating func enterIfWhole(into effects: inout Effects) {
    guard let opened = viewChanges.awaited?.whole else { return }
    viewChanges.awaited = nil
    guard let rejection = enterIfSound(opened, into: &effects) else { return }
    let leader = opened.newView.signer
    if let seat = members.seat(of: leader) { allowances.charge(seat, for: rejection, at: now) }
    effects.report(.rejected(rejection, kind: .newView, from: leader))
  }

  /// Enters the view if the new-view follows from its view-changes. Otherwise its leader is faulty
  /// and suspected.
  private mutating func enterIfSound(
    _ opened: OpenedView, into effects: inout Effects
  ) -> Rejection? {
    if let fault = verifier.fault(of: opened.newView, restingOn: opened.viewChanges) {
      waitFor(view: opened.newView.statement.view, into: &effects)
      abandonView(.broke(fault), into: &effects)
      return fault
    }
    for viewChange in opened.viewChanges {
      guard let seat = members.seat(of: viewChange.signer) else { continue }
      checkForOmission(viewChange, seat: seat, into: &effects)
    }
    persist(opened, into: &effects)
    enter(opened, into: &effects)
    return nil
  }

  /// The leader of the current or awaited view is faulty.
  private mutating func abandonView(_ suspicion: Suspicion, into effects: inout Effects) {
    viewChanges.awaited = nil
    leave(for: view.next, because: suspicion, into: &effects)
  }

  /// Two different view-changes of a member for one view are evidence, even if only their
  /// statements are here.
  mutating func checkForConflict(_ signed: SignedStatement, into effects: inout Effects) {
    guard let seat = members.seat(of: signed.signer) else { return }
    var known = [viewChanges[seat]?.signed]
    for newView in [viewChanges.awaited?.newView, openedBy?.newView]
    where newView?.statement.view == signed.statement.view {
      known.append(newView?.viewChange(of: signed.signer))
    }
    for case let other? in known
    where other.statement.view == signed.statement.view && other.statement != signed.statement {
      convict(.conflict(other, signed), into: &effects)
    }
  }

  // MARK: Fetching named view-changes

  /// Requests missing view-changes from the leader, which may be the only one to have some, and
  /// from others that change, because the leader may not answer.
  mutating func fetchNamed(into effects: inout Effects) {
    guard let leader = viewChanges.awaited?.newView.signer else { return }
    ask(leader, part: 0, into: &effects)
    let others = members.members.map(\.id).filter { $0 != id && $0 != leader }
    let first = Int(truncatingIfNeeded: rounds.number) &* (Self.peersAsked - 1)
    for part in 1..<min(Self.peersAsked, others.count + 1) {
      ask(others[((first &+ part) & Int.max) % others.count], part: part, into: &effects)
    }
  }

  /// Requests as many missing view-changes as fit in one query. If there are more, each member is
  /// asked for a different part.
  private func ask(_ peer: ReplicaID, part: Int, into effects: inout Effects) {
    // A rejoining ends only in an open view.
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

  mutating func receive(
    _ query: Sealed<ViewChangeQuery>, seat: Seat, into effects: inout Effects
  ) -> Rejection? {
    let statement = query.statement
    if let fault = wrongEpoch(statement.epoch) { return fault }
    guard allowances.spend(1, by: seat, at: now) else { return .overQuota }
    for name in query.body.wanted {
      guard let viewChange = viewChange(name, for: statement.view) else { continue }
      guard allowances.spend(PeerAllowances.namedViewChangeCost, by: seat, at: now) else {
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
  private mutating func enter(_ opened: OpenedView, into effects: inout Effects) {
    let selection = Selection(of: opened.viewChanges, chain: chain)
    let epoch = position.epoch
    view = opened.newView.statement.view
    votedView = view
    // Early messages must not be handled before the selected blocks have their slots.
    phase = .changingView
    openedBy = opened
    window.forgetView()
    beginTerm(into: &effects)
    effects.report(.enteredView(position.epoch, view, leader: currentLeader))
    if let certificate = selection.certificate { learn(certificate, into: &effects) }
    // The certificate may have ended the epoch, and so all its views.
    guard position.epoch == epoch else { return }
    phase = .active
    proposeAgain(into: &effects)
    advance(from: window.low.next, into: &effects)
    handleEarlyMessages(into: &effects)
  }

  mutating func beginTerm(into effects: inout Effects) {
    endTerm(into: &effects)
    effects.append(.beganView)
    pacemaker.beginView(at: now)
    recordRoundProgress()
  }

  /// Accepts the selected blocks as this view's proposals. Their order and digests are computed
  /// here, not taken from the leader (F16).
  ///
  /// Some may enter the window only later: a replica whose state has diverged lacks the view's
  /// checkpoint.
  mutating func proposeAgain(into effects: inout Effects) {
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
        window[sequence].keep(block)
        effects.append(.persist(.block(block)))
        // An executed block doesn't run again. If it had no budget left for some requests, they must
        // stay ready for a later block.
        if sequence > executed { effects.append(.proposed(block)) }
        advance(from: sequence, into: &effects)
      } else {
        requestBlock(digest, at: sequence, into: &effects)
      }
    }
  }

  /// Sends the new-view to a peer that asks for an open view. The peer then asks for missing
  /// view-changes.
  mutating func repeatNewView(to seat: Seat, into effects: inout Effects) {
    guard let openedBy, seat != ownSeat,
      allowances.spend(PeerAllowances.newViewCost, by: seat, at: now)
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
