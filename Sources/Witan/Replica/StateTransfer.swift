/// Fetches the state at a certified checkpoint, in chunks from several peers at once.
///
/// ```
/// state       entered when                                    left when
/// ----------  ----------------------------------------------  -----------------------------------
/// idle        initially, or the state is installed            a manifest of a later state arrives
/// fetching    the application prepares to receive chunks      all verified chunks are here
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

  private enum Piece: UInt8 {
    case missing, asked, here
  }

  private struct Request: Sendable {
    let piece: Int
    let peer: ReplicaID
    let askedAt: Micros
    /// Whether the chunk has arrived and is being verified.
    var isVerifying = false
  }

  private(set) var certificate: CheckpointCertificate?
  private(set) var isInstalling = false
  private var pieces: [Piece] = []
  private var missing = 0
  private var cursor = 0
  private var requests: [Request] = []
  /// The number of chunks that contain the clients' sessions.
  private var sessionChunks = 0
  private var invalidSenders: Set<ReplicaID> = []
  private var turn = 0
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

  var isActive: Bool { certificate != nil }
  var isComplete: Bool { certificate != nil && missing == 0 }

  /// Starts to fetch the state of this checkpoint.
  mutating func begin(_ certificate: CheckpointCertificate, from source: ReplicaID) {
    // A peer that didn't answer queries for one state may do the same with the next, and be the
    // first to offer it.
    unanswered = unanswered.mapValues { _ in 1 }
    self.source = unanswered[source] == nil ? source : nil
    askedOfSource = 0
    isTried = false
    let summary = certificate.summary
    self.certificate = certificate
    isInstalling = false
    missing = Int(summary.sessionChunks) + Int(summary.applicationChunks)
    pieces = Array(repeating: .missing, count: missing)
    sessionChunks = Int(summary.sessionChunks)
    requests = []
    cursor = 0
  }

  mutating func beginInstalling() { isInstalling = true }

  /// Ends the transfer: the state is installed, reached by execution, or given up.
  mutating func end() {
    certificate = nil
    isInstalling = false
    pieces = []
    missing = 0
    requests = []
  }

  /// The members have changed. Chunks that are being verified stay, because their results are still
  /// to come.
  mutating func forgetPeers() {
    invalidSenders = []
    unanswered = [:]
    for request in requests where !request.isVerifying { pieces[request.piece] = .missing }
    requests.removeAll { !$0.isVerifying }
  }

  private func address(of piece: Int) -> ChunkAddress {
    piece < sessionChunks
      ? .sessions(UInt32(piece)) : .application(UInt32(piece - sessionChunks))
  }

  private func piece(at address: ChunkAddress) -> Int {
    switch address {
    case .sessions(let index): Int(index)
    case .application(let index): sessionChunks + Int(index)
    }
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
    let isBegun = pieces.count - missing > Self.breadth
    guard !isTried || timeouts < (isBegun ? Self.hopeless : 1) else { return true }
    let others = members.members.filter {
      $0.id != own && unanswered[$0.id, default: 0] < Self.unansweredLimit
        && !invalidSenders.contains($0.id)
    }
    return !members.quorum.includesCorrect(others.reduce(0) { $0 + $1.power })
  }

  /// Selects the chunks to request now, and a peer for each. Peers that sent invalid chunks are
  /// excluded.
  mutating func nextQuestions(
    peers: [Peer], now: Micros, timeout: Micros
  ) -> [(ChunkAddress, ReplicaID)] {
    let timeout = self.timeout(atLeast: timeout)
    let pending = requests.count
    requests.removeAll { request in
      guard !request.isVerifying, now - request.askedAt >= timeout else { return false }
      if pieces[request.piece] == .asked { pieces[request.piece] = .missing }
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
    guard !candidates.isEmpty, missing > 0 else { return [] }
    let prompt = candidates.filter { unanswered[$0.id] == nil }
    let isBeginning = pieces.count - missing <= Self.breadth
    // Correct members with a third of the power have the state. Less may all be faulty, or lack it.
    let hasHolder = Peer.share(of: prompt) * 3 >= Peer.share(of: candidates)
    if hasHolder, isBeginning || !turn.isMultiple(of: Self.chance) { candidates = prompt }
    var questions: [(ChunkAddress, ReplicaID)] = []
    var looked = 0
    while requests.count < Self.breadth, looked < pieces.count {
      let index = cursor
      cursor = (cursor + 1) % pieces.count
      looked += 1
      guard pieces[index] == .missing else { continue }
      let peer = nextPeer(among: candidates)
      pieces[index] = .asked
      requests.append(Request(piece: index, peer: peer, askedAt: now))
      questions.append((address(of: index), peer))
    }
    return questions
  }

  /// Selects peers in proportion to their power: any number of light members may be faulty, or lag.
  private mutating func nextPeer(among candidates: [Peer]) -> ReplicaID {
    if let source, askedOfSource < Self.breadth, candidates.contains(where: { $0.id == source }) {
      askedOfSource += 1
      return source
    }
    turn &+= 1
    // Multiples of the golden ratio are spread evenly, however few they are.
    let fraction = UInt64(turn) &* 0x9E37_79B9_7F4A_7C15
    var rest = fraction.multipliedFullWidth(by: Peer.share(of: candidates)).high
    for peer in candidates {
      if rest < peer.share { return peer.id }
      rest -= peer.share
    }
    return candidates[0].id
  }

  /// Whether this chunk was requested from this peer and hasn't arrived.
  func awaits(_ address: ChunkAddress, from peer: ReplicaID) -> Bool {
    requests.contains { $0.piece == piece(at: address) && $0.peer == peer && !$0.isVerifying }
  }

  /// Marks a chunk as being verified. It isn't requested from other peers meanwhile, so that none
  /// of them is blamed for it.
  mutating func recordVerifying(_ address: ChunkAddress) {
    let index = piece(at: address)
    for position in requests.indices where requests[position].piece == index {
      requests[position].isVerifying = true
    }
  }

  /// The peer that sent the chunk which is being verified.
  func sender(judged address: ChunkAddress) -> ReplicaID? {
    requests.first { $0.piece == piece(at: address) && $0.isVerifying }?.peer
  }

  /// The chunk isn't valid. Its sender isn't asked again.
  mutating func refuse(_ address: ChunkAddress, from peer: ReplicaID) {
    invalidSenders.insert(peer)
    let index = piece(at: address)
    requests.removeAll { $0.piece == index }
    if pieces.indices.contains(index), pieces[index] != .here { pieces[index] = .missing }
  }

  /// The chunk is valid and stored.
  mutating func settle(_ address: ChunkAddress, at now: Micros) {
    let index = piece(at: address)
    guard pieces.indices.contains(index) else { return }
    if let request = requests.first(where: { $0.piece == index }) {
      // The source is excluded: as the only peer that is asked, it could answer a little later each
      // time.
      if request.peer != source {
        let span = min(now - request.askedAt, Self.tookLimit)
        took = took == 0 ? span : (took * 3 + span) / 4
      }
      unanswered[request.peer] = nil
    }
    requests.removeAll { $0.piece == index }
    guard pieces[index] != .here else { return }
    timeouts = 0
    pieces[index] = .here
    missing -= 1
  }
}
