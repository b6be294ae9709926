import WitanCrypto
import WitanDraw

@testable import Witan

/// The pacemaker of r0, among seven members. In a good round, one leader has a good turn.
struct ViewTimeouts: AdaptivePart {
  /// Nine doublings reach the longest timeout, and three leaders undo one.
  static let rounds = 32

  private var pacemaker = Pacemaker(parameters: Parameters())
  private let members: Membership
  private var now: Micros = 0
  private var view: UInt32 = 0

  init() throws { members = try Network(7).members }

  private mutating func measure(roundTrip: Micros) {
    now = now + .seconds(1)
    for id in UInt32(1)...6 {
      pacemaker.recordRoundTrip(to: ReplicaID(id), sentAt: now, at: now + roundTrip)
    }
    pacemaker.updateQuorumRoundTrip(at: 0, among: members)
  }

  private mutating func runView(isTimeout: Bool, left: Micros) {
    view += 1
    pacemaker.beginView(at: now)
    if !isTimeout { pacemaker.recordProgress(at: now) }
    pacemaker.keepBackoffIfNearTimeout(timeLeft: left)
    pacemaker.adjustBackoffAfterView(of: ReplicaID(view % 7), isTimeout: isTimeout, among: members)
  }

  mutating func disturb(_ draw: inout Draw) {
    switch draw.integer(in: 0...5) {
    case 0: measure(roundTrip: draw.span())
    case 1: pacemaker.recordSyncTime(draw.span())
    case 2: pacemaker.endRetransmissionRound(isStuck: true)
    default: runView(isTimeout: draw.chance(0.8), left: 0)
    }
  }

  mutating func runGoodRound() {
    measure(roundTrip: .milliseconds(40))
    pacemaker.recordSyncTime(.milliseconds(1))
    _ = pacemaker.resetRetransmissionBackoff()
    runView(isTimeout: false, left: pacemaker.viewTimeout)
  }

  var abnormality: String? {
    let found = (pacemaker.viewTimeout, pacemaker.repetition, pacemaker.peersToAsk(normally: 1))
    // The least timeout and eight round trips with their syncs; two of those; one member.
    return found == (.milliseconds(528), .milliseconds(82), 1) ? nil : "\(found)"
  }
}

/// The requests that a leader proposes ahead of its execution. A good round is a block under load,
/// whose requests each take 100 µs.
struct ExecutionLead: AdaptivePart {
  /// The lead doubles with each block.
  static let rounds = 10

  private var pace = ExecutionPace()
  private var now: Micros = 0
  private static let executions = Result {
    let network = try Network()
    let requests = (0..<256).map { network.request(client: $0) }
    return [0, 1, 2, 4, 8, 16, 32, 64, 128, 256].map { count in
      let block = network.block(requests: Array(requests.prefix(count)))
      return Execution(
        block: block, requests: block.requests, isCheckpoint: false, mayEndEpoch: false)
    }
  }
  private let executions: [Execution]

  init() throws { executions = try Self.executions.get() }

  private mutating func execute(_ execution: Execution, in span: Micros) {
    pace.recordExecutionStart(at: now)
    now = now + span
    pace.recordExecutionEnd(of: execution, agreementTime: .milliseconds(10), at: now)
  }

  mutating func disturb(_ draw: inout Draw) {
    execute(executions[draw.integer(in: 0...9)], in: draw.span())
  }

  mutating func runGoodRound() {
    let largest = executions.last { execution in
      execution.requests.count <= pace.capacity.count
        && execution.requests.dropFirst().reduce(0) { $0 + $1.footprint } < pace.capacity.bytes
    }
    let execution = largest ?? executions[1]
    execute(execution, in: Micros(100 * UInt64(execution.requests.count)))
  }

  /// The work of 60 ms, and at most that of four further blocks.
  var abnormality: String? {
    (512...1_624).contains(pace.capacity.count) ? nil : "\(pace.capacity)"
  }
}

/// The delays of saves. A good round is a save of 10 ms, once a second.
struct SaveDelays: AdaptivePart {
  static let rounds = 1

  private var schedule = SaveSchedule()
  private var now: Micros = 0

  private mutating func save(after pause: Micros, in span: Micros) {
    now = now + pause
    now = now + schedule.beginJobWithDelay(as: Seat(3), at: now) + span
    schedule.recordJobEnd(at: now)
  }

  mutating func disturb(_ draw: inout Draw) { save(after: draw.span(), in: draw.span()) }

  mutating func runGoodRound() { save(after: .seconds(1), in: .milliseconds(10)) }

  var abnormality: String? {
    var next = schedule
    let found = (next.beginJobWithDelay(as: Seat(3), at: now + .seconds(1)), schedule.dueAt - now)
    return found == (.milliseconds(90), .milliseconds(90)) ? nil : "\(found)"
  }
}

/// A backup's marks of overload. A good round takes 100 ms, and executes all requests.
struct MempoolOverload: AdaptivePart {
  /// The memory of a backlog fades within four seconds.
  static let rounds = 42

  private var mempool = Mempool()
  private let network: Network
  private var now: Micros = 0
  private var number: UInt64 = 0
  private static let senders = (0..<12).map(Sender.address)

  init() throws { network = try Network() }

  /// Returns false if the request is refused.
  @discardableResult
  private mutating func add(from sender: Sender) -> Bool {
    number += 1
    let request = network.request(number)
    return mempool.add(request, from: sender, at: now).isEmpty
      && mempool.markAdmitted(request.digest, at: now)
  }

  private mutating func execute(_ count: Int) {
    let digests = mempool.oldest(count).map(\.digest)
    let senders = digests.flatMap(mempool.senders(of:))
    _ = mempool.recordProposed(digests, pace: ExecutionPace(), at: now)
    for digest in digests { mempool.remove(digest) }
    _ = mempool.shedLoad(afterServing: senders, at: now)
  }

  mutating func disturb(_ draw: inout Draw) {
    for _ in 0..<4 { add(from: Self.senders[draw.integer(in: 0...11)]) }
    now = now + draw.span()
    execute(draw.integer(in: 0...2))
  }

  mutating func runGoodRound() {
    now = now + .milliseconds(100)
    execute(.max)
  }

  var abnormality: String? {
    guard !mempool.isCharged else { return "its counters aren't zero" }
    var copy = self
    if let refused = Self.senders.first(where: { !copy.add(from: $0) }) {
      return "it refuses \(refused)"
    }
    let span = Micros.milliseconds(50)
    let (overdue, _) = copy.mempool.sweepOverdue(
      at: now + span, after: span, again: span, among: 4, hasProgress: true
    ) { _ in false }
    return overdue.requests.count == Self.senders.count ? nil : "it still waits for a backlog"
  }
}

/// A peer's tokens. A good round is 100 ms without a question.
struct Allowances: AdaptivePart {
  /// The greatest debt is a whole bucket, and a bucket fills in a second.
  static let rounds = 20

  private var allowances = PeerAllowances(peers: 1)
  private var now: Micros = 0

  mutating func disturb(_ draw: inout Draw) {
    now = now + .milliseconds(draw.integer(in: 0...20))
    _ = allowances.takeTokens(draw.integer(in: 1...128), by: Seat(0), at: now)
    allowances.charge(Seat(0), for: draw.chance(0.5) ? .badSignature : .unsolicited, at: now)
  }

  mutating func runGoodRound() {
    now = now + .milliseconds(100)
    _ = allowances.takeTokens(0, by: Seat(0), at: now)
  }

  var abnormality: String? {
    var copy = allowances
    return copy.takeTokens(PeerAllowances.capacity, by: Seat(0), at: now)
      ? nil : "its bucket isn't full"
  }
}

/// A state transfer that never ends. In a good round, ten seconds pass, and then all peers answer
/// within 10 ms.
struct TransferTimeouts: AdaptivePart {
  /// Lost queries may be awaited for 160 s. A peer that didn't answer gets a further chance only
  /// now and then.
  static let rounds = 48

  private static let pages = (0..<UInt32(16 * Bounds.chunkPages)).compactMap {
    Page([0xFF] + $0.encoded)
  }
  private static let pagesByDigest = Dictionary(uniqueKeysWithValues: pages.map { ($0.digest, $0) })
  private static let timeout = Micros.milliseconds(100)

  private var transfer = StateTransfer()
  private let peers: [StateTransfer.Peer]
  private var now: Micros = 0

  init() throws {
    let network = try Network()
    peers = Array(StateTransfer.Peer.all(of: network.members).dropLast())
    let state = network.certificate(network.summary(at: 64, systemRoot: Self.pages[0].digest))
    guard let target = Position(after: state, members: network.members, of: network.genesis) else {
      throw FormatError.invalid("position")
    }
    transfer.beginFetching(target, from: 0)
    transfer.addMissingPages(Self.pages.dropFirst().map(\.digest))
  }

  private mutating func ask() -> [(query: StateQuery, peer: ReplicaID)] {
    transfer.ask(peers, at: now, timeout: Self.timeout).map { ($0, $1) }
  }

  private mutating func answer(_ query: StateQuery, from peer: ReplicaID) -> Bool {
    let pages = query.pages.compactMap { Self.pagesByDigest[$0] }
    return transfer.settleQuery(
      with: StateChunk(query: query.statementDigest, pages: pages), from: peer, at: now) == true
  }

  /// Returns the number of chunks that have arrived.
  @discardableResult
  private mutating func runRound(answeringAfter span: Micros, isAnswered: (ReplicaID) -> Bool)
    -> Int
  {
    var queries = ask()[...]
    let probe = transfer.nextProbe(peers: peers, knownEpoch: 0, now: now, timeout: Self.timeout)
    now = now + span
    if let (query, peer) = probe, isAnswered(peer) { _ = answer(query, from: peer) }
    var chunks = 0
    while let (query, peer) = queries.popFirst() {
      guard isAnswered(peer), answer(query, from: peer) else { continue }
      transfer.addMissingPages(query.pages)
      chunks += 1
      // A replica asks again as soon as a chunk has arrived.
      if chunks <= 9 { queries += ask() }
    }
    return chunks
  }

  mutating func disturb(_ draw: inout Draw) {
    let silent = draw.shuffled(peers).prefix(draw.integer(in: 0...6)).map(\.id)
    runRound(answeringAfter: draw.span()) { !silent.contains($0) }
  }

  /// Loses all queries for ten minutes, and returns the time until the next chunk arrives.
  mutating func recoveryAfterOutage() -> Micros {
    for _ in 0..<600 { runRound(answeringAfter: .seconds(1)) { _ in false } }
    let end = now
    while runRound(answeringAfter: Self.timeout, isAnswered: { _ in true }) == 0 {}
    return now - end
  }

  mutating func runGoodRound() {
    now = now + .seconds(10)
    runRound(answeringAfter: .milliseconds(10)) { _ in true }
  }

  var abnormality: String? {
    var copy = self
    let asked = copy.ask().map(\.peer)
    guard asked.count == StateTransfer.breadth, Set(asked).count == peers.count else {
      return "it asks \(asked)"
    }
    copy.now = now + Self.timeout
    return copy.ask().isEmpty ? "it doesn't repeat a lost query in time" : nil
  }
}
