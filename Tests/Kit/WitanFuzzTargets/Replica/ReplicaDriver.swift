import Witan
import WitanCrypto
import WitanDraw
import WitanSimulation

/// A replica on a machine whose peers, clients, disk and clock belong to an adversary.
struct ReplicaDriver: HostHarness {
  /// The seat of the replica under attack, and those of its peers.
  static let target = 0
  static let peers = [1, 2, 3]

  let network: TestNetwork
  var host: Host
  private(set) var now: Micros = 0
  private var checker: StatementChecker

  // The machine.
  var disk = Disk()
  /// The journal write in progress.
  private var writing: HostAction?
  /// The job on the stored state that is in progress.
  private var job: HostAction?
  /// Whether the replica has reported damage, although this disk never has any.
  private var hasReportedDamage = false
  private var questions: [Question] = []
  /// Requests whose offer the application has postponed once.
  private var postponed: Set<Digest> = []

  // The adversary's knowledge: messages from and to the replica, and what they contained.
  private(set) var sent: [Message] = []
  private(set) var delivered: [Message] = []
  private(set) var blocks: [Block] = []
  private(set) var viewChanges: [ViewChange] = []
  var requestCount: UInt64 = 0
  /// The replica's latest queries for pages, with the seats that were asked.
  private(set) var pageQueries: [(query: Sealed<StateQuery>, peer: Int)] = []

  var replica: Replica { host.replica }
  private var moment: Moment { Moment(now, timeOfDay: Timestamp(now)) }

  init?(_ parameters: Parameters) {
    let start = Moment(0, timeOfDay: 0)
    guard
      let network = TestNetwork(
        weights: [1, 1, 1, 1], parameters: parameters, applicationRoot: Deployment.store.root),
      let host = try? Self.host(network, at: start)
    else { return nil }
    self.network = network
    self.host = host
    checker = StatementChecker(network)
    performActions()
  }

  private static func host(
    _ network: TestNetwork, journal: [Journal.Record] = [], pages: any PageSource = MemoryPages(),
    at now: Moment
  ) throws -> Host {
    var host = try Host(
      genesis: network.genesis, identity: ReplicaID(UInt32(target)),
      signer: network.signers[target], scheme: network.scheme, journal: journal, pages: pages,
      at: now,
      application: Deployment.store)
    host.delegated = .all
    return host
  }

  // MARK: Steps

  mutating func perform(_ step: ReplicaStep) throws(FindingError) {
    switch step {
    case .timer(let isEarly):
      if !isEarly, let due = host.engine.timerDue { now = max(now, due) }
      handle(.timer)
    case .answers(let count, let place, let refuses):
      for _ in 0...count { answer(from: place, refuses) }
    case .sync: finishWriting()
    case .crash(let kept): try crash(kept)
    case .wait(let span): now = now + span
    case .request(let client, let number, let operation): request(client, number, operation)
    case .query(let client, let isCertified): query(client, isCertified)
    case .chunk(_, let index, _) where index < 2:
      // The replica asks for pages once a job has found them missing.
      finishJob()
      for message in messages(step) { deliver(message) }
      if index == 1 { finishJob() }
    case .again(_, let bit) where bit > 0:
      for message in messages(step) { try expectRejection(of: message, flipping: bit) }
    default: for message in messages(step) { deliver(message) }
    }
    now = now + .milliseconds(1)
    try checkInvariants()
  }

  /// Answers all questions, finishes all writes, and audits everything that the replica sent.
  mutating func conclude() throws(FindingError) {
    for _ in 0..<64 {
      if !questions.isEmpty { answer(from: 0, false) }
      finishWriting()
    }
    try checkInvariants()
    try checker.conclude(replica)
  }

  private mutating func deliver(_ message: Message) {
    delivered.append(message)
    if delivered.count > 64 { delivered.removeFirst(32) }
    guard let verified = try? replica.verifier.verify(frame: message.encoded) else { return }
    handle(.message(verified))
  }

  /// Signatures cover every bit of a message.
  private func expectRejection(of message: Message, flipping bit: Int) throws(FindingError) {
    var bytes = message.encoded
    bytes[bit * 37 / 8 % bytes.count] ^= 1 << UInt8(bit % 8)
    try expect(
      (try? replica.verifier.verify(frame: bytes)) == nil, "forgery",
      "a \(message.kind.map { "\($0)" } ?? "request") message with a flipped bit is accepted")
  }

  mutating func remember(_ block: Block) {
    blocks.append(block)
    if blocks.count > 64 { blocks.removeFirst(32) }
  }

  mutating func remember(_ viewChange: ViewChange) {
    viewChanges.append(viewChange)
    if viewChanges.count > 64 { viewChanges.removeFirst(32) }
  }

  private mutating func handle(_ event: HostEvent) {
    host.handle(event, at: moment)
    performActions()
  }

  private mutating func request(_ client: Int, _ number: Int, _ operation: Int) {
    // A new number, the last one again, zero, or the largest.
    if number == 0 { requestCount += 1 }
    let request = network.request(
      client: client, number: [requestCount, requestCount, 0, .max][number], operation: operation,
      after: replica.executed)
    guard let verified = try? replica.verifier.verify(request) else { return }
    handle(.request(verified))
  }

  private mutating func query(_ client: Int, _ isCertified: Bool) {
    let query = Query(
      number: UInt64(sent.count), mode: isCertified ? .certified(since: 0) : .fast,
      content: KeyValueStore.values[[1]].question, signer: network.client(UInt64(client)),
      chain: network.chain)
    guard let verified = try? replica.verifier.verify(query) else { return }
    handle(.query(verified, from: 0))
  }

  // MARK: The machine

  private mutating func performActions() {
    while let action = host.next() {
      begin(action)
      switch action {
      case .write(let records), .rewrite(let records):
        for record in records { checker.record(record) }
        writing = action
      case .archive: writing = action
      case .work: job = action
      case .send(let message, let peer): record(message, to: peer)
      case .report(.damaged): hasReportedDamage = true
      case .ask(let question): questions.append(question)
      default: complete(action, at: moment)
      }
    }
  }

  private mutating func record(_ message: Message, to peer: ReplicaID?) {
    sent.append(message)
    if sent.count > 256 { sent.removeFirst(128) }
    if case .prePrepare(let proposal) = message { remember(proposal.body) }
    if case .viewChange(let viewChange) = message { remember(viewChange) }
    if case .fetchState(let query) = message, !query.body.pages.isEmpty, let peer {
      pageQueries = pageQueries.suffix(1) + [(query, Int(peer.rawValue))]
    }
    checker.check(message)
  }

  private mutating func answer(from position: Int, _ refuses: Bool) {
    guard !questions.isEmpty else { return }
    // Only validations may overtake: everything else changes the application's state.
    let index = min(position, questions.count - 1)
    let isValidation = if case .validate = questions[index] { true } else { false }
    let question = questions.remove(at: isValidation ? index : 0)
    if refuses, case .offer(let request) = question, postponed.insert(request.digest).inserted {
      questions.append(question)
      return
    }
    var response = host.respond(to: question)
    if refuses, case .validated(let digest, _)? = response {
      response = .validated(digest, .invalid(InvalidBlockError(code: 9, "refused by the fuzzer")))
    }
    if case .validated(let digest, .valid)? = response { checker.approve(digest) }
    if let response { handle(.response(response)) }
  }

  private mutating func finishWriting() {
    finishJob()
    guard let write = writing.take() else { return }
    complete(write, at: moment)
    performActions()
  }

  private mutating func finishJob() {
    guard let job = job.take() else { return }
    complete(job, at: moment)
    performActions()
  }

  /// Restarts the replica. `kept` selects the part of an unfinished write that reached the disk.
  private mutating func crash(_ kept: Int) throws(FindingError) {
    var draw = Draw(seed: UInt64(kept))
    disk.losePower(&draw)
    writing = nil
    job = nil
    questions = []
    postponed = []
    do {
      // The host reads only the pages that it needs.
      let summary = Journal.Recovery(disk.journal).foundation?.summary
      for root in summary.map({ [$0.applicationRoot, $0.systemRoot] }) ?? [] {
        var entries = StateMap(root: root, in: disk.worker.pages).entries()
        while try entries.next() != nil {}
      }
      host = try Self.host(network, journal: disk.journal, pages: disk.worker.pages, at: moment)
    } catch { throw FindingError("state", "the replica can't restart: \(error)") }
    performActions()
  }

  // MARK: Invariants

  private func checkInvariants() throws(FindingError) {
    if let invariant = replica.violatedInvariant { throw FindingError("invariant", invariant) }
    try expect(!hasReportedDamage, "state", "an intact state is reported as damaged")
    let exceeded = host.resourceUsage.exceeded
    try expect(
      exceeded.isEmpty, "memory",
      exceeded.map { "\($0.held) \($0.name), \($0.bound) allowed" }.joined(separator: "; "))
    try checker.expectConsistency()
  }
}
