// Start here. This folder implements followers: admitted nodes that verify and execute decided
// blocks, but don't vote. A follower gets its blocks through a *feed* from a *source*, which is a
// member or another follower. The PBFT papers have no followers.
//
// Read this file first, for the follower's side: subscribing, switching sources and using
// certificates. Then read `Replica+Feeding` for the source's side: admission, flow control and rate
// limits. The messages are defined by `Feed`.

/// A follower's side of its feed.
///
/// A follower is a replica that the latest known epoch doesn't list. It sees no votes. One source
/// at a time sends it decided blocks, which it verifies and executes, and certificates, with which
/// it compares its states.
///
/// ```
/// when                                  the follower
/// ------------------------------------  -----------------------------------------------
/// it has received several blocks        confirms them, so that the source sends more
/// a round has passed without a block    subscribes at the next source
/// a source has had eight rounds         the same: a faulty source may merely be slow
/// a source offers a state               fetches it from all sources
/// an epoch lists it                     is a member like any other
/// ```
struct Following: Sendable {
  fileprivate static let roundsPerSource: UInt64 = 8
  fileprivate static let blocksPerConfirmation: UInt64 = 16

  var sources: [ReplicaID] = []
  fileprivate var cursor = 0
  fileprivate var subscription: Feed.Subscription?
  fileprivate var unconfirmedBytes = 0
  fileprivate var hasProgress = false
  fileprivate var lastHeard: (source: ReplicaID, at: Micros)?
  /// Checkpoint certificates that are held back until this follower has computed the same
  /// checkpoint, sorted by sequence. If they moved the window on arrival, a follower that is always
  /// slightly behind would never compare its state with a certified one, and never truncate its
  /// journal.
  fileprivate var certificates: [CheckpointCertificate] = []

  private var allowances: [ReplicaID: PeerAllowances] = [:]

  fileprivate var source: ReplicaID { sources[cursor % sources.count] }

  /// Whether a feed message from a source may be queued for verification. The current source isn't
  /// limited. The other sources may still send late answers or chunks of state, but are
  /// rate-limited, so that a faulty one can't keep the host's inbox full.
  mutating func takeTokens(
    forBytes bytes: Int, from peer: ReplicaID, isFetching: Bool, at now: Micros
  ) -> Bool {
    guard sources.contains(peer) else { return false }
    let cost = min(1 + Int64(bytes >> (isFetching ? 18 : 10)), PeerAllowances.capacity / 2)
    return peer == source
      || allowances[peer, default: PeerAllowances(peers: 1)].takeTokens(cost, by: Seat(0), at: now)
  }
}

extension Replica {
  /// Whether this replica gets its blocks from its sources, and takes no part in the agreement.
  @inline(__always)
  package var isFollower: Bool { !following.sources.isEmpty && !lineage.hasMember(id) }

  /// The source that was heard last, or nil if all have been silent for a while.
  package var activeSource: ReplicaID? {
    let silence = feedRound * UInt64(4 + following.sources.count)
    return following.lastHeard.flatMap { now - $0.at <= silence ? $0.source : nil }
  }

  /// The interval at which a follower renews its subscription. It is derived from a parameter,
  /// because followers don't measure round trips.
  var feedRound: Micros { max(.milliseconds(1), Micros(parameters.viewTimeout) / 2) }

  mutating func sendFeed(
    _ content: Feed.Content, at sequence: SequenceNumber = 0, to peer: ReplicaID,
    signingWith key: Signer? = nil, into effects: inout Effects
  ) {
    let key = key ?? signer
    let sealed = Sealed(
      .feed, Feed(content, by: key.publicKey), epoch: position.epoch, view: 0, sequence: sequence,
      by: id, with: key, chain: chain)
    effects.append(.send(.feed(sealed), to: peer))
  }

  /// Sends a request to a source, once with each of this follower's keys. During a key rotation,
  /// the follower can't know which key the source currently admits.
  mutating func sendToSource(
    _ source: ReplicaID, to question: Feed.Content, at sequence: SequenceNumber = 0,
    into effects: inout Effects
  ) {
    for key in keyring.all {
      sendFeed(question, at: sequence, to: source, signingWith: key, into: &effects)
    }
  }

  mutating func onFeed(_ feed: Sealed<Feed>, into effects: inout Effects) -> MessageError? {
    switch feed.body.content {
    case .subscribe(let subscription): return onSubscription(subscription, of: feed, into: &effects)
    case .fetch(let query): return onFollowerFetchState(query, of: feed, into: &effects)
    default: guard following.sources.contains(feed.signer) else { return .unsolicited }
    }
    following.lastHeard = (feed.signer, now)
    switch feed.body.content {
    case .decision(let decision):
      // The next block in order counts as progress, but a block after a gap doesn't. A duplicate
      // from the current source counts too. Without progress the follower would ask for the blocks
      // yet again, and further copies could fill a slow link.
      let next = lastReceivedBlock().next
      if decision.sequence == next || decision.sequence < next && feed.signer == following.source {
        following.hasProgress = true
      }
      following.unconfirmedBytes += decision.block.footprint
      return onDecision(decision, into: &effects)
    // Accept an offered state only if this follower lacks a usable state, is stalled, or is more
    // than a window behind. While blocks still arrive in time, a source must not be able to make
    // the follower skip some.
    case .offer(let manifest)
    where lacksState || following.subscription?.isRepeated == true
      || manifest.certificate?.sequence ?? 0 > window.high:
      return onManifest(manifest, from: feed.signer, into: &effects)
    case .progress(let manifest), .offer(let manifest):
      for change in manifest.lineage { _ = recordEpochChange(change, into: &effects) }
      if let certificate = manifest.certificate { holdUntilExecuted(certificate) }
      return nil
    case .chunk(let chunk): return onChunk(chunk, from: feed.signer, into: &effects)
    case .subscribe, .fetch: return nil
    }
  }

  // MARK: Subscribing

  /// The last block that this replica can accept before its window moves.
  private mutating func lastAcceptableBlock() -> SequenceNumber {
    min(window.high, position.possibleEnd)
  }

  private mutating func lastReceivedBlock() -> SequenceNumber {
    var last = execution.executed
    while window.isDecided(last.next) { last = last.next }
    return last
  }

  /// Renews the subscription. Switches to the next source if no block has arrived since the last
  /// round, and also every `roundsPerSource` rounds, because a faulty source may be just slow
  /// enough to go unnoticed.
  mutating func renewSubscription(into effects: inout Effects) {
    let isStalled = !exchange(&following.hasProgress, with: false)
    let previous = following.source
    if following.subscription != nil,
      isStalled || rounds.number.isMultiple(of: Following.roundsPerSource)
    {
      following.cursor += 1
    }
    if following.source != previous {
      sendToSource(
        previous, to: .subscribe(Feed.Subscription(received: 0, limit: 0)), into: &effects)
    }
    sendSubscription(isStalled: isStalled, into: &effects)
    // If the feed is stalled, occasionally ask the members directly. They may have made this
    // replica a member in an epoch that its sources don't know of, in which case they connect to it
    // and answer.
    if isStalled, rounds.number.isMultiple(of: 4) { sendManifestQueries(into: &effects) }
  }

  private mutating func sendSubscription(isStalled: Bool, into effects: inout Effects) {
    var subscription = Feed.Subscription(
      received: lastReceivedBlock(), limit: lastAcceptableBlock(),
      certified: following.certificates.last?.sequence ?? position.low,
      knownEpoch: verifier.latestEpoch)
    subscription.isRepeated = isStalled
    subscription.needsState =
      !execution.isTrusted
      || isStalled && execution.unsaved.isEmpty
        && (needsTransfer || execution.executed >= subscription.limit)
    following.subscription = subscription
    following.unconfirmedBytes = 0
    sendToSource(following.source, to: .subscribe(subscription), into: &effects)
  }

  /// Applies the held checkpoint certificates that have become usable. Renews the subscription,
  /// which confirms the received blocks, before the source reaches the limit of what it may send.
  mutating func adoptCheckpointsAndResubscribe(into effects: inout Effects) {
    adoptHeldCheckpoints(into: &effects)
    guard isFollower, let last = following.subscription else { return }
    let received = lastReceivedBlock()
    let needsRoom =
      lastAcceptableBlock() > last.limit
      && received.advanced(by: parameters.window / 2) >= last.limit
    if needsRoom || verifier.latestEpoch > last.knownEpoch
      || received.distance(after: last.received) >= Following.blocksPerConfirmation
      || following.unconfirmedBytes > parameters.unconfirmedFeedBytes / 4
    {
      sendSubscription(isStalled: false, into: &effects)
    }
  }

  // MARK: Certificates

  /// Holds a checkpoint certificate back until this follower has computed that checkpoint itself.
  /// Certificates that end an epoch are skipped, because `lineage` already keeps them.
  private mutating func holdUntilExecuted(_ certificate: CheckpointCertificate) {
    guard isFollower, !certificate.endsEpoch, certificate.sequence > position.low,
      !following.certificates.contains(where: { $0.sequence == certificate.sequence })
    else { return }
    following.certificates.append(certificate)
    following.certificates.sort { $0.sequence < $1.sequence }
    if following.certificates.count > parameters.window { following.certificates.removeLast() }
  }

  private mutating func adoptHeldCheckpoints(into effects: inout Effects) {
    guard execution.isTrusted else { return }
    let low = position.low
    let epoch = position.epoch
    following.certificates.removeAll { $0.sequence <= low || $0.epoch < epoch }
    while let next = following.certificates.first, next.epoch == position.epoch {
      // If execution has reached the end of the window, apply the next certificate even though this
      // follower lacks its state. No earlier certificate is here to move the window.
      let isBlocked = execution.executed >= lastAcceptableBlock() && execution.unsaved.isEmpty
      guard checkpoints.ownState(at: next.sequence) != nil || isBlocked else { break }
      following.certificates.removeFirst()
      if verifier.termError(of: next) == nil { onPeerCheckpointCertificate(next, into: &effects) }
    }
    if let end = lineage.change(to: position.epoch.next)?.certificate,
      checkpoints.ownState(at: end.sequence) != nil
    {
      onPeerCheckpointCertificate(end, into: &effects)
    }
  }
}

extension Parameters {
  /// The maximum size of the blocks that a source sends to a follower before the follower confirms
  /// them: half of what the connection can queue.
  var unconfirmedFeedBytes: Int { queueBytes / 2 }
}
