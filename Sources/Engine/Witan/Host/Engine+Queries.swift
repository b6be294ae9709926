/// The pending queries: bounded, and fair between machines and their connections (F46).
///
/// The thread that answers gets only a few milliseconds of work in advance. Other queries wait
/// here, where machines take turns by the work that their latest queries have caused. Queries
/// aren't counted by key, since another connection may replay a client's old queries.
struct Queries: Sendable {
  /// The maximum number and size of the waiting queries.
  static let limit = 1_024
  static let byteLimit = 4 << 20
  /// The number of queries in progress, of which a machine gets half. Each answer may have a large
  /// proof.
  static let openLimit = 16
  /// The expected work in progress from which a machine waits. All wait at twice as much.
  private static let workLimit = Micros.milliseconds(2)

  /// The state that an answer is based on.
  enum Basis: Sendable {
    case executed
    /// The state of a checkpoint, without a proof.
    case attested
    /// The state of a checkpoint, for a client that knows the members up to this epoch.
    case certified(CheckpointCertificate, knownEpoch: Epoch)

    var hasProof: Bool { if case .certified = self { true } else { false } }
  }

  private struct Name: Hashable {
    let query: Digest
    let connection: UInt64
  }

  private var open: [Name: (basis: Basis, root: Digest)] = [:]
  /// The roots of the states that the embedding process reads.
  var retained: [Digest] = []
  private var waiting = ClientQueue<Query>(countLimit: Self.limit, byteLimit: Self.byteLimit)
  /// The work that is expected of the open queries, with microseconds as bytes.
  private var inProgress = FairShares<UInt64>()

  var isWaiting: Bool { !waiting.isEmpty }

  /// Queues a query. Returns false if it has no room.
  mutating func add(
    _ query: Query, from connection: UInt64, on machine: UInt64, expecting work: Micros
  ) -> Bool {
    let entry = ClientQueue.Entry(
      item: query, size: query.content.count, connection: connection, machine: machine)
    return waiting.add(entry, service: Int(clamping: work.rawValue)) == nil
  }

  /// The next query to answer, or nil if there is none or the thread has enough work.
  mutating func next(by accounts: inout WorkAccounts, at now: Micros) -> ClientQueue<Query>.Entry? {
    let limit = Int(Self.workLimit.rawValue)
    // With a single query, the thread would be idle until the host has seen the answer.
    guard inProgress.bytes < 2 * limit || inProgress.count < 2, inProgress.count < Self.openLimit
    else { return nil }
    let entry = waiting.next { [inProgress] machine, _ in
      inProgress.bytes(of: machine) < limit && inProgress.count(of: machine) < Self.openLimit / 2
        && !accounts.isResting(.machine(machine), at: now)
    }
    if let machine = entry?.machine, inProgress.count(of: machine) == 0 {
      accounts[.machine(machine)].answeredSince = now
    }
    return entry
  }

  mutating func open(
    _ entry: ClientQueue<Query>.Entry, on basis: Basis, reading root: Digest = .zero,
    expecting work: Micros
  ) -> QueryTicket {
    let query = entry.item
    inProgress.add(Int(work.rawValue), of: entry.machine)
    open[Name(query: query.digest, connection: entry.connection)] = (basis, root)
    let isAttested = if case .attested = basis { true } else { false }
    return QueryTicket(
      client: query.client, query: query.digest, connection: entry.connection,
      machine: entry.machine, expectedWork: work, isAttested: isAttested)
  }

  var count: Int { open.count + waiting.count }

  /// The saved states that are being read, and must not be collected.
  var roots: [Digest] { Set(retained + open.values.map(\.root)).subtracting([.zero]).sorted() }

  /// Removes a query and returns its basis, or nil if it isn't pending.
  mutating func close(_ ticket: QueryTicket) -> Basis? {
    let name = Name(query: ticket.query, connection: ticket.connection)
    guard let basis = open.removeValue(forKey: name)?.basis else { return nil }
    inProgress.remove(Int(ticket.expectedWork.rawValue), of: ticket.machine)
    return basis
  }

  /// A connection gets one answer for all copies of a query, and pays only for that.
  func isOpen(_ query: Query, from connection: UInt64) -> Bool {
    open[Name(query: query.digest, connection: connection)] != nil
  }
}

/// Client queries. They are answered from the executed state, or with a proof from a certified one.
extension Engine {
  mutating func receive(_ query: Query, from connection: UInt64) {
    guard connections.isOpen(connection) else { return }
    let machine = connections.machine(of: connection)
    let work = accounts[.machine(machine)].queryWork
    guard !queries.add(query, from: connection, on: machine, expecting: work) else { return }
    accounts.recordWaste(of: query.content.count, from: .machine(machine))
    accounts.charge(request: WorkAccounts.signatureWork, to: .machine(machine), at: now.uptime)
    refuse(query, .busy, on: connection)
  }

  /// Begins the queries whose turn has come. Those of closed connections are dropped.
  mutating func beginQueries() {
    while let entry = queries.next(by: &accounts, at: now.uptime) {
      if connections.isOpen(entry.connection) { begin(entry) }
    }
  }

  /// Forwards a query to the application. A fast read uses the executed state, never proposals
  /// (F48). A certified or attested read uses the latest certified state.
  private mutating func begin(_ entry: ClientQueue<Query>.Entry) {
    let query = entry.item
    let connection = entry.connection
    guard replica.isServing else { return refuse(query, .notServing, on: connection) }
    guard sessions.permits(query.client) else { return refuse(query, .forbidden, on: connection) }
    accounts.recordActivity(of: .machine(entry.machine), at: now.uptime)
    guard !queries.isOpen(query, from: connection) else { return report(.duplicate) }
    var basis = Queries.Basis.executed
    var summary: CheckpointSummary?
    switch query.mode {
    case .fast:
      guard hasLatestState else { return refuse(query, .notServing, on: connection) }
    case .certified(let since), .attested(let since):
      guard let stable = replica.servableCertificate, stable.sequence >= since else {
        return refuse(query, .notYetCertified, on: connection)
      }
      basis =
        query.mode == .attested(since: since)
        ? .attested : .certified(stable, knownEpoch: query.knownEpoch)
      summary = stable.summary
    }
    // The client would ignore the answer, and a former member must not repeat the queries that it
    // saw.
    if !basis.hasProof, query.knownEpoch < replica.epoch {
      return refuse(query, .stale, on: connection)
    }
    let root = (summary ?? saved)?.applicationRoot ?? .zero
    let work = accounts[.machine(entry.machine)].queryWork
    var ticket = queries.open(entry, on: basis, reading: root, expecting: work)
    ticket.epoch = replica.epoch
    if query.mode == .fast, isTraced { outputs.append(.fastRead(replica.epoch)) }
    guard query.mode != .fast || query.content != Governance.question else {
      return answer(
        ticket, QueryResult(try? CBOR.encode(sessions.governance.abridged), at: replica.executed))
    }
    ask(.query(ticket, query.content, under: summary))
  }

  /// Whether the executed state may answer a fast read.
  ///
  /// It must not be older than what this replica may have executed in an earlier run, because
  /// clients may have its replies to those blocks. Nor may it be older than the stable checkpoint,
  /// which a new member may not have fetched yet. If the epoch may have ended with it, other
  /// members may have written since.
  private var hasLatestState: Bool {
    replica.executed >= max(executedBefore, doubtful.last, replica.position.low)
      && replica.position.continues(after: replica.executed)
  }

  /// Whether the state is as recent as any that this replica has had. A locked block that a later
  /// view has dropped was never executed.
  var hasReachedEarlierState: Bool {
    let next = replica.executed.next
    guard replica.executed < doubtful.last else { return replica.executed >= executedBefore }
    return replica.executed >= executedBefore && replica.phase == .active
      && replica.window.contains(next)
      && replica.window[next].proposal == nil && replica.window[next].lock?.isDecided != true
      && !replica.window[next].isDecided
  }

  private mutating func refuse(_ query: Query, _ refusal: Refusal, on connection: UInt64) {
    var steps: [EpochChange] = []
    if case .certified = query.mode { steps = self.steps(after: query.knownEpoch) }
    let body = AnswerBody(
      client: query.client, query: query.digest, outcome: .refused(refusal), lineage: steps)
    send(body, at: replica.executed, on: connection)
    report(.refused(refusal))
  }

  /// Clients can't verify answers of a non-member. It sends only epoch changes, which are
  /// certified: a client may know none of the present members.
  private mutating func send(
    _ body: AnswerBody, at sequence: SequenceNumber, on connection: UInt64
  ) {
    guard replica.ownSeat != nil || !body.lineage.isEmpty else { return }
    let answer = replica.seal(.answer, body, view: replica.view, sequence: sequence)
    add(.act(.answer(answer, to: [connection])))
  }

  /// The epoch changes that a client needs to check this replica's signature.
  private func steps(after epoch: Epoch) -> [EpochChange] {
    Array(replica.lineage.changes(after: epoch).prefix(Bounds.lineage))
  }

  /// Sends the application's answer, with its proof if the read was certified. A certified read
  /// without a proof is refused.
  mutating func answer(_ ticket: QueryTicket, _ result: QueryResult) {
    guard let basis = queries.close(ticket) else { return report(.unexpectedAnswer) }
    accounts.charge(
      query: result.cost, after: result.time, to: .machine(ticket.machine), at: now.uptime)
    var outcome = result.outcome
    if !replica.execution.isTrusted {
      // The state was found to be damaged after the question was asked.
      outcome = .refused(.notServing)
    } else if case .executed = basis, !replica.position.continues(after: result.sequence) {
      // A further block was executed while the query waited.
      outcome = .refused(.notServing)
    } else if ticket.epoch != replica.epoch, !basis.hasProof {
      // The epoch ended while another thread answered. Under the signature of a member of the new
      // epoch, the old state would count as one of that epoch.
      outcome = .refused(.stale)
    } else if case .result(let bytes) = outcome, bytes.count > Bounds.replyBytes {
      outcome = .refused(.resultTooLong)
    }
    var certification: AnswerBody.Certification?
    var lineage: [EpochChange] = []
    var sequence = result.sequence
    if case .certified(let certificate, let knownEpoch) = basis {
      lineage = steps(after: knownEpoch)
      switch outcome {
      case .refused: sequence = replica.executed
      case .result where result.proof.isEmpty: outcome = .refused(.unprovable)
      case .result where result.proof.count > Bounds.queryBytes:
        // No client would accept it.
        outcome = .refused(.resultTooLong)
      case .result:
        certification = AnswerBody.Certification(certificate: certificate, proof: result.proof)
        sequence = certificate.sequence
      }
    }
    let body = AnswerBody(
      client: ticket.client, query: ticket.query, outcome: outcome, lineage: lineage,
      certification: certification)
    send(body, at: sequence, on: ticket.connection)
  }
}
