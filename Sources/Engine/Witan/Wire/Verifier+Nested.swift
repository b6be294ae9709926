extension Verifier {
  func check(_ request: Request, under parameters: Parameters) throws(MessageError) {
    // Decoding already refuses a request without operations or with an empty one, but this request
    // may have been created in memory.
    guard !request.operations.isEmpty, !request.operations.hasEmptyOne else {
      throw .malformed(.invalid("request without operations"))
    }
    guard request.operations.count <= Bounds.operations else {
      throw .overLimit("operations of a request")
    }
    guard request.footprint <= Int(parameters.requestByteLimit) else {
      throw .overLimit("bytes of a request")
    }
    guard request.isSigned(chain: chain, scheme: scheme) else { throw .badClientSignature }
  }

  /// Checks the size of a block, and the signatures of its requests and endorsements.
  func checkContent(of block: Block, members: Membership) throws(MessageError) {
    try checkContent(block.requests, under: parameters(of: members))
    try check(block.endorsements, of: block.requests.lazy.map(\.digest), in: block.header)
  }

  /// Checks that each request of a block has either no endorsements, or those of a quorum of the
  /// block's epoch. Only the application knows which requests need them. Correct members endorse
  /// nothing else, so a faulty leader can't pad a block with them.
  ///
  /// Their times aren't checked. A faulty member could otherwise choose a time that a correct leader
  /// still accepts, and its backups don't.
  private func check(
    _ endorsements: [SignedStatement], of requests: some Sequence<Digest>, in header: BlockHeader
  ) throws(MessageError) {
    guard !endorsements.isEmpty else { return }
    guard let members = members(of: header.epoch) else { throw .unknownEpoch(header.epoch) }
    guard endorsements.count <= parameters(of: members).endorsementLimit(among: members.count)
    else {
      throw .overLimit("endorsements of a block")
    }
    var signers: [Digest: SeatSet] = [:]
    for signed in endorsements {
      guard signed.statement.kind == .endorsement, signed.statement.epoch == header.epoch,
        let seat = verifiedSeat(of: signed, in: members),
        signers[signed.statement.digest, default: SeatSet()].insert(seat)
      else { throw .improper("a block with an invalid or repeated endorsement") }
    }
    for request in requests {
      guard let seats = signers.removeValue(forKey: request) else { continue }
      guard members.quorum.isReached(by: members.power(of: seats)) else {
        throw .improper("a block with too few endorsements of a request")
      }
    }
    guard signers.isEmpty else { throw .improper("a block with endorsements of another request") }
  }

  /// Checks the size of a block's requests, and their signatures.
  func checkContent(_ requests: [Request], under parameters: Parameters) throws(MessageError) {
    try checkLimits(of: requests, under: parameters)
    for request in requests { try check(request, under: parameters) }
  }

  func checkLimits(of requests: [Request], under parameters: Parameters) throws(MessageError) {
    guard requests.count <= Int(parameters.blockRequestLimit) else {
      throw .overLimit("requests of a block")
    }
    guard requests.reduce(0, { $0 + $1.footprint }) <= Int(parameters.blockByteLimit) else {
      throw .overLimit("bytes of a block")
    }
    var digests: Set<Digest> = []
    for request in requests {
      // Refuse a block that contains a request twice. The second copy would be refused as stale
      // when the block runs, which would contradict the reply to the first.
      guard requests.count == 1 || digests.insert(request.digest).inserted else {
        throw .improper("a block with one request twice")
      }
      guard request.footprint <= Int(parameters.requestByteLimit) else {
        throw .overLimit("bytes of a request")
      }
    }
  }

  func check(_ proposal: Sealed<Block>, seat: Seat, members: Membership) throws(MessageError) {
    try checkLeaderAndHeader(
      proposal.signed, of: proposal.body.header, seat: seat, members: members)
    try checkContent(of: proposal.body, members: members)
  }

  /// Checks a compact proposal, as far as that is possible without the omitted requests.
  /// `completing(_:with:)` checks the limits for the whole block once they have arrived.
  func check(_ proposal: Sealed<CompactBlock>, seat: Seat, members: Membership) throws(MessageError)
  {
    try checkLeaderAndHeader(
      proposal.signed, of: proposal.body.header, seat: seat, members: members)
    guard proposal.body.digests.count <= parameters(of: members).blockRequestLimit else {
      throw .overLimit("requests of a block")
    }
    try checkContent(proposal.body.included, under: parameters(of: members))
    try check(proposal.body.endorsements, of: proposal.body.digests, in: proposal.body.header)
  }

  private func checkLeaderAndHeader(
    _ proposal: SignedStatement, of header: BlockHeader, seat: Seat, members: Membership
  ) throws(MessageError) {
    let statement = proposal.statement
    guard seat == members.leader(of: statement.view) else {
      throw .notLeader(proposal.signer)
    }
    guard header.height == statement.sequence else { throw .contradictory("the block's height") }
    guard header.proposer == proposal.signer else { throw .contradictory("the block's proposer") }
    guard header.epoch == statement.epoch else { throw .contradictory("the block's epoch") }
  }

  func check(_ decision: Decision) throws(MessageError) {
    guard decision.certificate.digest == decision.block.digest,
      decision.certificate.sequence == decision.block.header.height
    else { throw .contradictory("the decided block") }
    if let error = validationError(of: decision.certificate) { throw .badCertificate(error) }
    // The block's requests needn't be checked: the certificate shows that correct replicas prepared
    // the block, and they checked the requests before that.
  }

  func check(_ evidence: Evidence) throws(MessageError) {
    do { try evidence.verify(by: self) } catch {
      if case .unknownEpoch(let epoch) = error { throw .unknownEpoch(epoch) }
      throw .improper("invalid evidence")
    }
  }

  /// Checks a manifest (a stable checkpoint with the epoch changes that lead to it), and returns
  /// its sender's seat. The changes may introduce epochs that aren't known yet, including the
  /// sender's. A fault in them is blamed on the sender only if the sender's signature can be
  /// checked first. Otherwise any replica could have sent the manifest in its name.
  func check(_ manifest: Sealed<Manifest>) throws(MessageError) -> Seat {
    let epoch = manifest.statement.epoch
    let isSenderKnown = members(of: epoch) != nil
    if isSenderKnown { _ = try verifySigner(of: manifest.signed) }
    let updated: Verifier
    do throws(CertificateError) {
      updated = try successor(by: manifest.body.lineage)
    } catch {
      throw isSenderKnown ? .badCertificate(error) : .unknownEpoch(epoch)
    }
    // A long series of epoch changes arrives in parts without a checkpoint, and the sender may not
    // be a member of any epoch in this part. Accept the part even then, with seat 0 as a
    // placeholder: each change is proved by its own certificate.
    if manifest.body.certificate == nil, !isSenderKnown, updated.latestEpoch > latestEpoch {
      return (try? updated.verifySigner(of: manifest.signed).1) ?? Seat(0)
    }
    let seat = try updated.verifySigner(of: manifest.signed).1
    if let certificate = manifest.body.certificate,
      let error = updated.validationError(of: certificate)
    {
      throw .badCertificate(error)
    }
    return seat
  }

  /// Checks the signature and the certificates of a message between a follower and its source. The
  /// signature is checked against the key in the message itself, so the replica still has to decide
  /// whether the sender may ask this, or was asked for it.
  func check(_ feed: Sealed<Feed>) throws(MessageError) {
    guard
      feed.statement.isSigned(
        feed.signed.signature, by: feed.body.key, chain: chain, scheme: scheme)
    else {
      throw .badSignature
    }
    switch feed.body.content {
    case .subscribe, .fetch, .chunk: break
    case .decision(let decision): try check(decision)
    case .progress(let manifest), .offer(let manifest):
      do throws(CertificateError) {
        let updated = try successor(by: manifest.lineage)
        if let certificate = manifest.certificate,
          let error = updated.validationError(of: certificate)
        {
          throw error
        }
      } catch { throw .badCertificate(error) }
    }
  }

  /// A copy of this verifier after a manifest's epoch changes. They must start at a known epoch,
  /// have no gaps, and agree with known changes.
  private func successor(by lineage: [EpochChange]) throws(CertificateError) -> Verifier {
    var updated = self
    for change in lineage {
      if let error = updated.validationError(of: change) { throw error }
      if let known = updated.members(of: change.certificate.summary.epoch) {
        guard known == change.members else { throw .mismatch("the next members") }
      }
      updated.addNextEpoch(from: change)
    }
    return updated
  }

  /// TOCS §4.5.1: a view-change is valid if its checkpoint is certified, and its locks (prepared or
  /// commit certificates) are valid, belong to earlier views of this epoch, and follow the
  /// checkpoint without gaps, within the window.
  func check(_ viewChange: ViewChange, members: Membership) throws(MessageError) {
    let statement = viewChange.statement
    guard let term = terms.last(where: { $0.epoch == statement.epoch }) else {
      throw .unknownEpoch(statement.epoch)
    }
    var height: SequenceNumber = 0
    if let stable = viewChange.body.stable {
      guard stable.summary.epoch == statement.epoch else {
        throw .contradictory("the stable checkpoint's epoch")
      }
      guard stable.summary.members == members.digest else {
        throw .contradictory("the stable checkpoint's members")
      }
      if let error = validationError(ofBase: stable, in: term) { throw .badCertificate(error) }
      height = stable.sequence
    } else if statement.epoch != 0 {
      throw .contradictory("the stable checkpoint's absence")
    }
    guard statement.sequence == height else { throw .contradictory("the sequence") }
    guard viewChange.body.locks.count <= Int(parameters(of: members).window) else {
      throw .overLimit("locks")
    }
    for lock in viewChange.body.locks {
      guard lock.epoch == statement.epoch, lock.view < statement.view else {
        throw .contradictory("a lock's view")
      }
      guard lock.header.height > height, lock.header.height == height.next else {
        throw .contradictory("the order of locks")
      }
      let error =
        (lock.header.height > term.before ? termError(of: lock.epoch, at: lock.header.height) : nil)
        ?? lock.validationError(
          members: members, chain: chain, scheme: scheme, remembering: verifiedVotes)
      if let error { throw .badCertificate(error) }
      height = lock.header.height
    }
  }

  /// OSDI '99 §4.4: a backup accepts a new-view if it is signed by the leader, contains valid
  /// view-changes of a quorum for that view, and if the set O is correct, which the backup computes
  /// itself. The view-changes arrive and are checked as separate messages:
  /// `validationError(of:restingOn:)` then completes this check.
  func check(_ newView: NewView, seat: Seat, members: Membership) throws(MessageError) {
    let statement = newView.statement
    guard seat == members.leader(of: statement.view) else {
      throw .notLeader(newView.signer)
    }
    guard statement.view > 0 else { throw .badNewView("the first view needs none") }
    guard newView.body.proposals.count <= Int(parameters(of: members).window) else {
      throw .overLimit("proposals")
    }
    var seats = SeatSet(capacity: members.count)
    var base: SequenceNumber = 0
    for named in newView.body.viewChanges {
      let change = named.statement
      guard change.kind == .viewChange, change.epoch == statement.epoch,
        change.view == statement.view
      else { throw .badNewView("a view-change for another view") }
      guard let seat = members.seat(of: named.signer) else {
        throw .badNewView("a view-change by a non-member")
      }
      guard seats.insert(seat) else { throw .badNewView("a view-change counted twice") }
      guard
        change.isSigned(named.signature, by: members[seat].key, chain: chain, scheme: scheme)
      else { throw .badNewView("a view-change with an invalid signature") }
      base = max(base, change.sequence)
    }
    guard members.quorum.isReached(by: members.power(of: seats)) else {
      throw .badNewView("too few view-changes")
    }
    guard statement.sequence == base else { throw .badNewView("the checkpoint") }
  }

  /// The reason why a new-view doesn't follow from its view-changes, or nil if it does.
  /// `viewChanges` must be verified.
  package func validationError(of newView: NewView, restingOn viewChanges: [ViewChange])
    -> MessageError?
  {
    let statement = newView.statement
    guard let members = members(of: statement.epoch) else { return .unknownEpoch(statement.epoch) }
    let leader = members.leader(of: statement.view)
    let selection = Selection(of: viewChanges, chain: chain)
    guard statement.sequence == selection.base else { return .badNewView("the checkpoint") }
    // The checkpoint that began the epoch is the lowest one in it. If it is also the highest one
    // shown, all view-changes must show that same checkpoint. One of them is from a correct member,
    // so the checkpoint is genuine even if this verifier couldn't check it (see
    // `restsOnUnknownEpochStart(_:)`).
    if let start = selection.certificate, start.endsEpoch,
      viewChanges.contains(where: { $0.body.stable?.summary.digest != start.summary.digest })
    {
      return .badNewView("the beginning of the epoch")
    }
    guard newView.body.proposals.count == selection.headers.count else {
      return .badNewView("the number of proposals")
    }
    for (header, signature) in zip(selection.headers, newView.body.proposals) {
      let proposed = selection.proposal(of: header, epoch: statement.epoch, view: statement.view)
      guard
        proposed.isSigned(signature, by: members[leader].key, chain: chain, scheme: scheme)
      else { return .badNewView("a proposal of another block than the one selected") }
    }
    return nil
  }
}
