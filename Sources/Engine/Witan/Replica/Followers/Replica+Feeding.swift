/// The source's side of a feed: the followers to which this replica sends decided blocks and
/// certificates. A source may be a member or another follower.
struct Feeding: Sendable {
  fileprivate struct Subscriber: Sendable {
    let id: ReplicaID
    var key = PublicKey()
    var subscription = Feed.Subscription(received: 0, limit: 0)
    var endsAt: Micros = 0
    var sent: SequenceNumber = 0
    /// The highest block that was ever sent to this subscriber. Only blocks up to here, which are
    /// repetitions, count against its rate limit, so that the limit doesn't slow down new blocks.
    var furthest: SequenceNumber = 0
    var unconfirmedBytes = 0
    private var allowance = PeerAllowances(peers: 1)

    init(_ id: ReplicaID) { self.id = id }

    mutating func takeTokens(_ cost: Int64, at now: Micros) -> Bool {
      allowance.takeTokens(cost, by: Seat(0), at: now)
    }
  }

  /// The followers that the latest executed state admits, sorted by ID.
  var admitted: [Member] = []
  fileprivate var subscribers: [Subscriber] = []

  var hasSubscribers: Bool { !subscribers.isEmpty }

  fileprivate func admittedIndex(of id: ReplicaID) -> Int? {
    let index = bisect(admitted.indices) { admitted[$0].id >= id }
    return index < admitted.count && admitted[index].id == id ? index : nil
  }
}

extension Replica {
  /// The followers that may connect to this replica.
  package var followers: [Member] { feeding.admitted }

  /// The key with which a replica must sign its requests for a feed, or nil if it isn't admitted.
  /// Members are accepted too, because a follower that has become a member may not know that yet.
  mutating func key(ofSubscriber id: ReplicaID) -> PublicKey? {
    if let members = lineage.latestMembers, let seat = members.seat(of: id) {
      return members[seat].key
    }
    return feeding.admittedIndex(of: id).map { feeding.admitted[$0].key }
  }

  /// The index of a replica in `feeding.subscribers`, to which it is added if it is new. Nil if the
  /// replica isn't admitted, or if `key` isn't its admitted key.
  private mutating func findOrAddSubscriber(_ id: ReplicaID, signingWith key: PublicKey? = nil)
    -> Int?
  {
    guard let admitted = self.key(ofSubscriber: id), key ?? admitted == admitted else { return nil }
    if let index = feeding.subscribers.firstIndex(where: { $0.id == id }) { return index }
    let staying = feeding.subscribers.filter { self.key(ofSubscriber: $0.id) != nil }
    feeding.subscribers = staying + [Feeding.Subscriber(id)]
    return staying.count
  }

  /// Whether a received feed message may be queued for verification. All feed messages share one
  /// lane (queue) of the host's inbox, so each sender is rate-limited to keep it from filling that
  /// lane.
  mutating func takeTokensForFeed(
    _ direction: Feed.Direction, bytes: Int, from peer: ReplicaID, at now: Micros
  ) -> Bool {
    guard direction == .toSource else {
      return following.takeTokens(
        forBytes: bytes, from: peer, isFetching: transfer.isActive, at: now)
    }
    guard bytes <= Feed.questionBytes, let index = findOrAddSubscriber(peer) else { return false }
    self.now = max(self.now, now)
    return feeding.subscribers[index].takeTokens(1, at: now)
  }

  // MARK: Questions

  mutating func onSubscription(
    _ subscription: Feed.Subscription, of feed: Sealed<Feed>, into effects: inout Effects
  ) -> MessageError? {
    guard let index = findOrAddSubscriber(feed.signer, signingWith: feed.body.key) else {
      return .notMember(feed.signer)
    }
    var subscriber = feeding.subscribers[index]
    defer { feeding.subscribers[index] = subscriber }
    let isNew = subscription.isRepeated || now >= subscriber.endsAt
    subscriber.key = feed.body.key
    // Don't let the subscriber lower the checkpoint that it claims to have. New certificates are
    // sent free of its rate limit, so it could otherwise get the same one again and again.
    let certified = max(subscriber.subscription.certified, subscription.certified)
    subscriber.subscription = subscription
    subscriber.subscription.certified = certified
    subscriber.endsAt = subscription.limit > 0 ? now + feedRound * 8 : 0
    subscriber.sent = isNew ? subscription.received : max(subscriber.sent, subscription.received)
    subscriber.unconfirmedBytes = size(ofBlocksAfter: subscription.received, upTo: subscriber.sent)

    let next = subscriber.sent.next
    let needsState =
      subscription.needsState || next <= execution.executed && !window.isDecided(next)
    // Answer a new or repeated subscription even if there is nothing new, so that an idle follower
    // sees that this source is alive. A mere confirmation of blocks needs no answer.
    guard subscription.limit > 0, isNew || needsState || subscription.knownEpoch < position.epoch
    else { return nil }
    guard subscriber.takeTokens(PeerAllowances.manifestCost, at: now) else { return .overQuota }
    subscriber.subscription.certified = subscription.certified
    if needsState {
      sendStateOffer(to: subscriber.id, knownEpoch: subscription.knownEpoch, into: &effects)
    } else {
      sendProgress(to: &subscriber, into: &effects)
    }
    return nil
  }

  mutating func onFollowerFetchState(
    _ query: StateQuery, of feed: Sealed<Feed>, into effects: inout Effects
  ) -> MessageError? {
    guard let index = findOrAddSubscriber(feed.signer, signingWith: feed.body.key) else {
      return .notMember(feed.signer)
    }
    // Serve no pages while this replica's own state is out of date. During a transfer it stores
    // pages that are newer than its list of followers, and a follower that has been removed
    // meanwhile must not read them.
    guard !lacksState, verifier.latestEpoch == position.epoch else { return .aboveWindow }
    let sequence = feed.statement.sequence
    let isKept = checkpoints.servableState(at: sequence) != nil
    let cost = isKept ? 2 * PeerAllowances.chunkCost : PeerAllowances.manifestCost
    guard feeding.subscribers[index].takeTokens(cost, at: now) else { return .overQuota }
    if !isKept { sendStateOffer(to: feed.signer, knownEpoch: query.knownEpoch, into: &effects) }
    checkpoints.recordFetch(of: sequence, by: pinIndex(ofSubscriber: feed.signer), at: now)
    effects.append(
      .serve(ChunkTicket(sequence: sequence, query: query, replica: feed.signer, isForFeed: true)))
    return nil
  }

  /// The index under which `checkpoints` pins a state for a subscriber that fetches it. Followers
  /// have no seat, so they get indices above every possible member's.
  private func pinIndex(ofSubscriber id: ReplicaID) -> Seat {
    feeding.admittedIndex(of: id).map { Seat(Membership.memberLimit + 1 + $0) }
      ?? rateLimitIndex(of: id)
  }

  private mutating func size(
    ofBlocksAfter first: SequenceNumber, upTo last: SequenceNumber
  ) -> Int {
    var sequence = last
    var size = 0
    while sequence > first, let block = window.decision(at: sequence)?.block {
      size += block.footprint
      sequence = sequence.previous
    }
    return size
  }

  // MARK: Answers

  /// Sends new blocks and checkpoint certificates to all subscribers. A block is sent only after
  /// this replica has executed it, so a follower never gets the block that removes it, or a later
  /// one.
  mutating func sendNewsToSubscribers(into effects: inout Effects) {
    guard execution.isTrusted else { return }
    for index in feeding.subscribers.indices where now < feeding.subscribers[index].endsAt {
      var subscriber = feeding.subscribers[index]
      guard key(ofSubscriber: subscriber.id) == subscriber.key else { continue }
      sendBlocks(to: &subscriber, into: &effects)
      if position.low > subscriber.subscription.certified,
        checkpoints.servableState(at: position.low) != nil
      {
        sendProgress(to: &subscriber, into: &effects)
      }
      feeding.subscribers[index] = subscriber
    }
  }

  private mutating func sendBlocks(
    to subscriber: inout Feeding.Subscriber, into effects: inout Effects
  ) {
    while subscriber.sent < min(subscriber.subscription.limit, execution.executed),
      subscriber.unconfirmedBytes < parameters.unconfirmedFeedBytes,
      let decision = window.decision(at: subscriber.sent.next),
      decision.sequence > subscriber.furthest
        || subscriber.takeTokens(PeerAllowances.cost(of: decision.block), at: now)
    {
      sendFeed(.decision(decision), at: decision.sequence, to: subscriber.id, into: &effects)
      subscriber.sent = decision.sequence
      subscriber.furthest = max(subscriber.furthest, decision.sequence)
      subscriber.unconfirmedBytes += decision.block.footprint
    }
  }

  private mutating func sendProgress(
    to subscriber: inout Feeding.Subscriber, into effects: inout Effects
  ) {
    let known = subscriber.subscription
    let manifest = makeManifest(
      after: known.knownEpoch, offeringState: position.low > known.certified)
    subscriber.subscription.certified = max(known.certified, servableCertificate?.sequence ?? 0)
    sendFeed(.progress(manifest), to: subscriber.id, into: &effects)
  }

  private mutating func sendStateOffer(
    to id: ReplicaID, knownEpoch: Epoch, into effects: inout Effects
  ) {
    checkpoints.recordOffer(to: pinIndex(ofSubscriber: id), at: now)
    sendFeed(.offer(makeManifest(after: knownEpoch, offeringState: true)), to: id, into: &effects)
  }
}
