/// Fetches the state at a certified checkpoint, in chunks of pages from several peers at once. The
/// host finds out which pages are missing, and keeps them when the target changes.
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
  /// A peer that didn't answer gets only one in this many queries, because each occupies one of the
  /// few places.
  private static let chance = 32

  /// A member that may have the state.
  struct Peer: Sendable {
    let id: ReplicaID
    /// Its part of the voting power, on a scale that is the same in all epochs.
    let share: UInt64

    static func all(of members: Membership) -> [Peer] {
      members.members.map {
        let scaled = $0.power.rawValue.multipliedFullWidth(by: 1 << 32)
        return Peer(id: $0.id, share: members.quorum.total.rawValue.dividingFullWidth(scaled).0 + 1)
      }
    }

    static func share(of peers: [Peer]) -> UInt64 { peers.reduce(0) { $0 + $1.share } }
  }

  private struct Request: Sendable {
    let pages: [Digest]
    /// The digest of the query.
    let digest: Digest
    let peer: ReplicaID
    let askedAt: Micros
  }

  /// The position after the state that is fetched.
  private(set) var target: Position?
  /// The latest state that each peer has offered since the last installation.
  private var offers: [(peer: ReplicaID, target: Position)] = []
  /// The number of times that a target was given up for another offer.
  private var switches = 0
  /// Correct members have a state at this sequence or a later one.
  private(set) var oldestUseful: SequenceNumber = 0
  private(set) var isInstalling = false
  /// Whether all pages are stored.
  private(set) var isComplete = false
  /// The missing pages that aren't requested, in the order in which they will be.
  private var missing: [Digest] = []
  private var requests: [Request] = []
  /// As many pages of the latest size as fit into a chunk, so that long values come in parallel,
  /// too.
  private var pagesPerQuery = Bounds.chunkPages
  /// The number of chunks of the present state that have arrived.
  private var arrived = 0
  private var invalidSenders: Set<ReplicaID> = []
  private var pick = 0
  /// The peer that sent the manifest, and so has the state. It is asked for the first chunks, which
  /// are all chunks of a small state, unless it doesn't answer.
  private var source: ReplicaID?
  private var askedOfSource = 0
  /// The number of successive time-outs without a chunk. Each doubles the time to wait: with a
  /// constant time, answers that are on their way would be given up forever.
  private var timeouts: UInt64 = 0
  /// Whether any of these time-outs were for the present state.
  private var isTried = false
  /// No network is a thousand times slower than measured.
  private static let timeoutLimit: UInt64 = 10
  /// The average time for the latest chunks. Peers that answer as late as possible can at most
  /// double it while others answer in time.
  private var took: Micros = 0
  /// A link that needs longer for a chunk is useless.
  private static let tookLimit: Micros = .seconds(10)
  /// The number of successive queries that each peer didn't answer.
  private var unanswered: [ReplicaID: Int] = [:]
  /// The number of unanswered queries after which a peer no longer counts as having this state.
  /// Random loss can't explain that many.
  private static let unansweredLimit = 16
  /// The number of time-outs without a chunk after which no peer counts as having the state.
  private static let hopeless: UInt64 = 6

  /// The number of time-outs from which peers are probed with queries for a root. After an outage,
  /// an answer ends a wait that has grown as long as the outage.
  private static let stalled: UInt64 = 4
  private var probes = 0
  private var probedAt: Micros = 0
  /// The peers that have answered a probe since the last chunk. Each can shorten the wait only
  /// once.
  private var probed: Set<ReplicaID> = []
  /// The peers whose latest probe may be repeated for a later state.
  private var mayRedirect: Set<ReplicaID> = []
  /// The root that each peer was last asked for in such a repetition.
  private var redirected: [ReplicaID: Digest] = [:]

  var isActive: Bool { target != nil }
  var certificate: CheckpointCertificate? { target?.stable }

  /// Records a certified checkpoint. Its correct signers had a state at most a window earlier.
  mutating func recordCertified(_ sequence: SequenceNumber, window: UInt64) {
    oldestUseful = max(
      oldestUseful, SequenceNumber(sequence.distance(after: SequenceNumber(window))))
  }

  mutating func record(offer target: Position, of peer: ReplicaID) {
    guard let index = offers.firstIndex(where: { $0.peer == peer }) else {
      return offers.append((peer, target))
    }
    if offers[index].target.low < target.low { offers[index].target = target }
  }

  /// Chooses another state than the present one, by the power of the peers that offer it. If the
  /// first offer after a time-out won, a faulty peer could send offers without pause, and never
  /// serve one.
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
  mutating func begin(_ target: Position, from source: ReplicaID) {
    // A peer that didn't answer queries for one state may do the same with the next, and be the
    // first to offer it.
    unanswered = unanswered.mapValues { _ in 1 }
    self.source = unanswered[source] == nil ? source : nil
    askedOfSource = 0
    isTried = false
    end()
    self.target = target
  }

  mutating func add(_ pages: [Digest]) { missing += pages }

  mutating func recordComplete() { isComplete = true }

  mutating func beginInstalling() { isInstalling = true }

  /// Ends the transfer: the state is installed, reached by execution, or given up.
  mutating func end() {
    target = nil
    isInstalling = false
    isComplete = false
    missing = []
    requests = []
    arrived = 0
    mayRedirect = []
    redirected = [:]
  }

  /// The members have changed.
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

  /// Whether all peers that may still have this state may be faulty. They could keep this replica
  /// waiting forever.
  func isAbandoned(by members: Membership, but own: ReplicaID) -> Bool {
    // Little is lost if few chunks have arrived. But the peers with this state need time to answer:
    // otherwise a Byzantine peer that keeps offering other states would restart the transfer
    // forever.
    let isBegun = arrived > Self.breadth
    guard !isTried || timeouts < (isBegun ? Self.hopeless : 1) else { return true }
    let others = members.members.filter {
      $0.id != own && unanswered[$0.id, default: 0] < Self.unansweredLimit
        && !invalidSenders.contains($0.id)
    }
    return !members.quorum.includesCorrect(others.reduce(0) { $0 + $1.power })
  }

  /// Selects the pages to request now, and a peer for each query. Peers that sent invalid chunks
  /// are excluded.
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
    // Correct members with a third of the power have the state. Less may all be faulty, or lack it.
    let hasHolder = Peer.share(of: prompt) * 3 >= Peer.share(of: candidates)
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

  /// The probe to send now, if any.
  mutating func nextProbe(
    peers: [Peer], knownEpoch: Epoch, now: Micros, timeout: Micros
  ) -> (StateQuery, ReplicaID)? {
    let candidates = peers.filter { !probed.contains($0.id) }
    guard timeouts >= Self.stalled, now - probedAt >= timeout * 4, !candidates.isEmpty,
      let root = certificate?.summary.systemRoot
    else { return nil }
    probedAt = now
    probes = probes &+ 1
    let peer = Self.peer(at: probes, among: candidates)
    mayRedirect.insert(peer)
    return (StateQuery(pages: [root], knownEpoch: knownEpoch), peer)
  }

  /// Repeats a probe that its peer has answered with the offer of a later state. In a busy network,
  /// no peer keeps the present one during a long wait, so no probe for its root would end the wait.
  mutating func redirectProbe(of peer: ReplicaID, to offer: Position) -> Digest? {
    // A transfer that is well under way needs its time-outs to add up, so that it is given up.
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

  /// Selects peers in proportion to their power: any number of light members may be faulty, or lag.
  private static func peer(at pick: Int, among candidates: [Peer]) -> ReplicaID {
    // Multiples of the golden ratio are spread evenly, however few they are.
    let fraction = UInt64(pick) &* 0x9E37_79B9_7F4A_7C15
    var rest = fraction.multipliedFullWidth(by: Peer.share(of: candidates)).high
    for peer in candidates {
      if rest < peer.share { return peer.id }
      rest -= peer.share
    }
    return candidates[0].id
  }

  /// Returns whether a chunk has only pages that were requested, or nil if its query isn't open.
  /// The sender of an invalid chunk isn't asked again.
  mutating func settle(_ chunk: StateChunk, from peer: ReplicaID, at now: Micros) -> Bool? {
    guard let index = requests.firstIndex(where: { $0.digest == chunk.query && $0.peer == peer })
    else {
      guard timeouts >= Self.stalled,
        chunk.pages.count == 1,
        [certificate?.summary.systemRoot, redirected[peer]].contains(chunk.pages[0].digest),
        probed.insert(peer).inserted
      else { return nil }
      unanswered[peer] = nil
      timeouts = 0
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
    // A peer that leaves pages out lacks the state, or tries to slow the transfer down.
    guard rest.isEmpty || chunk.byteCount >= Bounds.chunkBytes else {
      unanswered[peer, default: 0] += 1
      if peer == source { source = nil }
      return true
    }
    // The source is excluded: as the only peer that is asked, it could answer a little later each
    // time.
    if peer != source {
      let span = min(now - request.askedAt, Self.tookLimit)
      took = took == 0 ? span : (took * 3 + span) / 4
    }
    unanswered[peer] = nil
    timeouts = 0
    probed = []
    arrived += 1
    let fitting = 1 + chunk.pages.count * Bounds.chunkBytes / chunk.byteCount
    // The few small pages at the top of a state say little about those below.
    pagesPerQuery = min(fitting, 2 * pagesPerQuery, Bounds.chunkPages)
    return true
  }
}
