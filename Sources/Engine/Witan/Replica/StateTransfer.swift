/// The bookkeeping for fetching the state of a certified checkpoint, in chunks of pages from
/// several peers at once. The host finds out which pages are missing, and keeps the fetched pages
/// if the transfer switches to another checkpoint.
///
/// ```
/// state       entered when                                    left when
/// ----------  ----------------------------------------------  -----------------------------------
/// idle        initially, or the state is installed            a manifest of a later state arrives
/// fetching    the host begins to look for missing pages       all pages are stored
/// installing  the application replaces its state              it reports success or failure
/// ```
///
/// Execution continues while chunks arrive. If it reaches the checkpoint by itself, the transfer
/// ends.
struct StateTransfer: Sendable {
  /// The number of chunks that are requested at once.
  static let breadth = 8
  /// Peers that have failed to answer are considered for only about one in this many queries. An
  /// unanswered query blocks one of the `breadth` parallel requests until it times out.
  private static let chance = 32

  /// A member that may have the state.
  struct Peer: Sendable {
    let id: ReplicaID
    /// The peer's fraction of the total voting power, scaled to 2³², so that members of different
    /// epochs can be compared.
    let share: UInt64

    static func all(of members: Membership) -> [Peer] {
      members.members.map {
        let scaled = $0.power.rawValue.multipliedFullWidth(by: 1 << 32)
        return Peer(id: $0.id, share: members.quorum.total.rawValue.dividingFullWidth(scaled).0 + 1)
      }
    }

    static func totalShare(of peers: [Peer]) -> UInt64 { peers.reduce(0) { $0 + $1.share } }
  }

  private struct Request: Sendable {
    let pages: [Digest]
    /// The digest of the query.
    let digest: Digest
    let peer: ReplicaID
    let askedAt: Micros
  }

  /// The checkpoint whose state is being fetched, with its members. Nil if no transfer is running.
  private(set) var target: Position?
  /// The latest state that each peer has offered since the last installation.
  private var offers: [(peer: ReplicaID, target: Position)] = []
  /// The number of times that the transfer has switched to another offered state. It varies the
  /// choice of the next offer.
  private var switches = 0
  /// The oldest checkpoint that is worth fetching: correct members are known to have a state at
  /// this sequence or a later one.
  private(set) var oldestUseful: SequenceNumber = 0
  private(set) var isInstalling = false
  /// Whether all pages are stored.
  private(set) var isComplete = false
  /// The missing pages that haven't been requested yet, in the order in which they will be
  /// requested.
  private var missing: [Digest] = []
  private var requests: [Request] = []
  /// The number of pages to ask for in one query: about as many as fit into one chunk, going by
  /// the size of the latest pages. Large pages are thus spread over several parallel queries too.
  private var pagesPerQuery = Bounds.chunkPages
  /// The number of chunks that have arrived for the current target.
  private var arrived = 0
  private var invalidSenders: Set<ReplicaID> = []
  private var pick = 0
  /// The peer that offered the target in its manifest, or has answered a probe, and so should have the state. It gets the
  /// first `breadth` queries, which cover all of a small state. Nil once it fails to answer.
  private var source: ReplicaID?
  private var askedOfSource = 0
  /// The number of successive timeouts without a chunk. Each one doubles the time to wait. With a
  /// constant timeout, a slow link's answers would always arrive after their queries had expired.
  private var timeouts: UInt64 = 0
  /// Whether a query for the current target has timed out. `timeouts` alone doesn't show that,
  /// because it carries over from earlier targets.
  private var isTried = false
  /// The maximum number of doublings of the timeout. It is assumed that no network is more than a
  /// thousand times slower than measured.
  private static let timeoutLimit: UInt64 = 10
  /// A moving average of the time that chunks took to arrive. The timeout is at least twice this
  /// value. Peers that answer as late as possible can at most double it while others answer in
  /// time.
  private var took: Micros = 0
  /// The cap on each measurement that enters `took`. A link that needs longer for one chunk is too
  /// slow to be useful.
  private static let tookLimit: Micros = .seconds(10)
  /// For each peer, the number of successive queries that it didn't answer completely.
  private var unanswered: [ReplicaID: Int] = [:]
  /// The number of successive unanswered queries after which a peer is assumed not to have the
  /// target state. Random loss can't explain that many.
  private static let unansweredLimit = 16
  /// The number of successive timeouts after which even a transfer that is well under way may be
  /// given up for another state.
  private static let hopeless: UInt64 = 6

  /// The number of successive timeouts after which the transfer counts as stalled, and peers are
  /// probed with a query for one missing page. During an outage the timeout keeps doubling, and an
  /// answer to a probe resets it as soon as the network is back, or a peer has got that page.
  private static let stalled: UInt64 = 4
  private var probes = 0
  private var probedAt: Micros = 0
  /// The peers that have answered a probe since the last chunk arrived. Each peer can reset the
  /// timeout only once, so that answering only probes can't keep it short.
  private var probed: Set<ReplicaID> = []
  /// The peers that were sent a probe, and may get one more for a later state that they offer: see
  /// `redirectProbe(of:to:)`.
  private var mayRedirect: Set<ReplicaID> = []
  /// For each peer whose probe was redirected to a later state, the root page that it was asked
  /// for.
  private var redirected: [ReplicaID: Digest] = [:]

  var isActive: Bool { target != nil }
  var certificate: CheckpointCertificate? { target?.stable }

  /// Raises `oldestUseful` after a checkpoint is known to be certified. Members vote only within
  /// their window, so its correct signers had a stable checkpoint at most one window before it.
  mutating func raiseOldestUseful(givenCertified sequence: SequenceNumber, window: UInt64) {
    oldestUseful = max(
      oldestUseful, SequenceNumber(sequence.distance(after: SequenceNumber(window))))
  }

  mutating func record(offer target: Position, of peer: ReplicaID) {
    guard let index = offers.firstIndex(where: { $0.peer == peer }) else {
      return offers.append((peer, target))
    }
    if offers[index].target.low < target.low { offers[index].target = target }
  }

  /// Chooses an offered state to fetch instead of the current target, weighting the offers by the
  /// voting power of their peers. If the first offer after a timeout were taken, a faulty peer
  /// could win every time by sending offers continuously, and then never serve a state.
  mutating func nextOffer(among peers: [Peer], where isUseful: (Position) -> Bool) -> (
    peer: ReplicaID, target: Position
  )? {
    let others = offers.filter { $0.target.low != target?.low && isUseful($0.target) }
    guard !others.isEmpty else { return nil }
    switches &+= 1
    let candidates = others.map { offer in
      peers.first { $0.id == offer.peer } ?? Peer(id: offer.peer, share: 1)
    }
    let chosen = Self.peer(at: switches, among: candidates)
    return others.first { $0.peer == chosen }
  }

  mutating func forgetOffers() { offers = [] }

  /// Starts to fetch the state of this checkpoint.
  mutating func beginFetching(_ target: Position, from source: ReplicaID) {
    // Remember which peers failed to answer for the previous target, and don't prefer such a peer
    // as the source. It may be the first to offer the new state, and then fail to serve that one
    // too.
    unanswered = unanswered.mapValues { _ in 1 }
    self.source = unanswered[source] == nil ? source : nil
    askedOfSource = 0
    isTried = false
    endTransfer()
    self.target = target
  }

  mutating func addMissingPages(_ pages: [Digest]) { missing += pages }

  mutating func recordComplete() { isComplete = true }

  mutating func beginInstalling() { isInstalling = true }

  /// Ends the transfer: the state is installed, reached by execution, or given up.
  mutating func endTransfer() {
    target = nil
    isInstalling = false
    isComplete = false
    missing = []
    requests = []
    arrived = 0
    mayRedirect = []
    redirected = [:]
  }

  /// Forgets which peers failed or sent invalid chunks, because the members have changed. The pages
  /// of open queries will be requested again.
  mutating func forgetPeers() {
    invalidSenders = []
    unanswered = [:]
    missing = requests.flatMap(\.pages) + missing
    requests = []
  }

  /// The time to wait for a chunk.
  private func timeout(atLeast least: Micros) -> Micros {
    max(least, took * 2) * (1 << timeouts)
  }

  /// Whether the transfer should give up its target for another state. That is the case after too
  /// many timeouts, or if the peers that may still serve the target have at most f voting power.
  /// They could all be faulty, and keep this replica waiting for ever.
  func isAbandoned(by members: Membership, but own: ReplicaID) -> Bool {
    // If only a few chunks have arrived, little is lost by switching, so one timeout is enough.
    // Never switch before a query for this target has timed out, though: a faulty peer that keeps
    // offering other states could otherwise restart the transfer for ever.
    let isBegun = arrived > Self.breadth
    guard !isTried || timeouts < (isBegun ? Self.hopeless : 1) else { return true }
    let others = members.members.filter {
      $0.id != own && unanswered[$0.id, default: 0] < Self.unansweredLimit
        && !invalidSenders.contains($0.id)
    }
    return !members.quorum.includesCorrect(others.reduce(0) { $0 + $1.power })
  }

  /// Expires the queries that have timed out, and returns new queries for missing pages, each with
  /// the peer to ask. Peers that have sent invalid chunks are skipped, unless no others are left.
  mutating func nextQueries(
    peers: [Peer], knownEpoch: Epoch, now: Micros, timeout: Micros
  ) -> [(StateQuery, ReplicaID)] {
    let timeout = self.timeout(atLeast: timeout)
    let pending = requests.count
    requests.removeAll { request in
      guard now - request.askedAt >= timeout else { return false }
      missing = request.pages + missing
      unanswered[request.peer, default: 0] += 1
      if request.peer == source { source = nil }
      return true
    }
    if requests.count < pending {
      timeouts = min(timeouts + 1, Self.timeoutLimit)
      isTried = true
    }
    var candidates = peers.filter { !invalidSenders.contains($0.id) }
    if candidates.isEmpty {
      invalidSenders = []
      candidates = peers
    }
    guard !candidates.isEmpty, !missing.isEmpty else { return [] }
    let prompt = candidates.filter { unanswered[$0.id] == nil }
    let isBeginning = arrived <= Self.breadth
    // Prefer the responsive peers only if they have at least a third of the voting power. Correct
    // members with a third of the power have the state, but a smaller group may consist entirely of
    // peers that are faulty or lack it.
    let hasHolder = Peer.totalShare(of: prompt) * 3 >= Peer.totalShare(of: candidates)
    if hasHolder, isBeginning || !pick.isMultiple(of: Self.chance) { candidates = prompt }
    var queries: [(StateQuery, ReplicaID)] = []
    while requests.count < Self.breadth, !missing.isEmpty {
      let query = StateQuery(
        pages: Array(missing.prefix(pagesPerQuery)), knownEpoch: knownEpoch)
      missing.removeFirst(query.pages.count)
      let peer = nextPeer(among: candidates)
      requests.append(
        Request(pages: query.pages, digest: query.statementDigest, peer: peer, askedAt: now))
      queries.append((query, peer))
    }
    return queries
  }

  /// If the transfer is stalled and a probe is due, returns a query for one missing page and
  /// the peer to send it to. An answer resets the backed-off timeout.
  mutating func nextProbe(
    peers: [Peer], knownEpoch: Epoch, now: Micros, timeout: Micros
  ) -> (StateQuery, ReplicaID)? {
    let candidates = peers.filter { !probed.contains($0.id) }
    guard timeouts >= Self.stalled, now - probedAt >= timeout * 4, !candidates.isEmpty,
      // Any other page won't do. All peers may have that one, and use up their probes on it while
      // none of them has the missing page.
      let page = requests.first?.pages.first
    else { return nil }
    probedAt = now
    probes = probes &+ 1
    // Take every second peer in turn, because the only one with the page may have little voting power.
    let peer =
      probes.isMultiple(of: 2)
      ? candidates[probes / 2 % candidates.count].id : Self.peer(at: probes / 2, among: candidates)
    mayRedirect.insert(peer)
    return (StateQuery(pages: [page], knownEpoch: knownEpoch), peer)
  }

  /// Returns the root page for a new probe, if a probed peer has answered by offering a later
  /// state. In a busy network, peers discard the target state during a long stall. Probes for its
  /// pages would then never be answered, and the timeout would never be reset.
  mutating func redirectProbe(of peer: ReplicaID, to offer: Position) -> Digest? {
    // Don't redirect if many chunks have already arrived. Such a transfer is given up only after
    // several timeouts in a row, and an answered probe would reset that count.
    guard timeouts >= Self.stalled, arrived <= Self.breadth, let target, offer.low > target.low,
      mayRedirect.remove(peer) != nil
    else { return nil }
    redirected[peer] = offer.stable?.summary.systemRoot
    return redirected[peer]
  }

  private mutating func nextPeer(among candidates: [Peer]) -> ReplicaID {
    if let source, askedOfSource < Self.breadth, candidates.contains(where: { $0.id == source }) {
      askedOfSource += 1
      return source
    }
    pick &+= 1
    return Self.peer(at: pick, among: candidates)
  }

  /// Selects the peer for the query with the number `pick`, so that peers are chosen in proportion
  /// to their voting power. An even choice wouldn't do, because any number of members with little
  /// power may be faulty or behind.
  private static func peer(at pick: Int, among candidates: [Peer]) -> ReplicaID {
    // Map `pick` to a fraction of the total by Fibonacci hashing. Successive multiples of the
    // golden ratio are spread evenly even if there are only a few of them.
    let fraction = UInt64(pick) &* 0x9E37_79B9_7F4A_7C15
    var rest = fraction.multipliedFullWidth(by: Peer.totalShare(of: candidates)).high
    for peer in candidates {
      if rest < peer.share { return peer.id }
      rest -= peer.share
    }
    return candidates[0].id
  }

  /// Matches a received chunk with its query, and updates the statistics of its sender. Returns
  /// true if the chunk contains only requested pages, false if it is invalid, and nil if it answers
  /// no open query or probe. The sender of an invalid chunk is excluded from further queries.
  mutating func settleQuery(with chunk: StateChunk, from peer: ReplicaID, at now: Micros) -> Bool? {
    guard let index = requests.firstIndex(where: { $0.digest == chunk.query && $0.peer == peer })
    else {
      guard timeouts >= Self.stalled,
        chunk.pages.count == 1, case let page = chunk.pages[0].digest,
        page == redirected[peer] || requests.contains(where: { $0.pages.contains(page) }),
        probed.insert(peer).inserted
      else { return nil }
      unanswered[peer] = nil
      timeouts = 0
      // It may be the only peer that has the other missing pages too.
      source = peer
      askedOfSource = 0
      return true
    }
    let request = requests.remove(at: index)
    let sent = Set(chunk.pages.map(\.digest))
    let rest = request.pages.filter { !sent.contains($0) }
    guard !sent.isEmpty, request.pages.count - rest.count == chunk.pages.count else {
      invalidSenders.insert(peer)
      missing = request.pages + missing
      return false
    }
    missing = rest + missing
    // If the peer left pages out although the chunk had room for them, count the query as
    // unanswered. The peer either lacks the state or is trying to slow the transfer down.
    guard rest.isEmpty || chunk.byteCount >= Bounds.chunkBytes else {
      unanswered[peer, default: 0] += 1
      if peer == source { source = nil }
      return true
    }
    // Don't measure the answers of `source`, the peer that gets all the first queries. As the only
    // peer that is asked, it could answer a little later each time, and so keep raising the
    // timeout.
    if peer != source {
      let span = min(now - request.askedAt, Self.tookLimit)
      took = took == 0 ? span : (took * 3 + span) / 4
    }
    unanswered[peer] = nil
    timeouts = 0
    probed = []
    arrived += 1
    let fitting = 1 + chunk.pages.count * Bounds.chunkBytes / chunk.byteCount
    // Let the number of pages in a query at most double. The first pages, at the top of the tree,
    // are few and small, and say little about the size of the pages below.
    pagesPerQuery = min(fitting, 2 * pagesPerQuery, Bounds.chunkPages)
    return true
  }
}
