/// Client queries. They are answered from the executed state, or with a Merkle proof from a
/// certified one.
extension Engine {
  mutating func enqueueQuery(_ query: Query, from connection: UInt64) {
    guard connections.isOpen(connection) else { return }
    let entry = Queries.Entry(
      query: query, connection: connection, address: connections.address(of: connection),
      arrival: now.uptime)
    for refused in queries.add(entry) {
      sendRefusal(of: refused.query, .busy, on: refused.connection)
    }
  }

  /// Starts as many waiting queries as the limits allow. Queries whose connections have closed are
  /// dropped.
  mutating func beginQueries() {
    while let entry = queries.next() {
      if connections.isOpen(entry.connection) { beginQuery(entry) }
    }
  }

  /// Forwards a query to the application. A fast read uses the executed state, never proposals
  /// (F48). A certified or attested read uses the latest certified state.
  private mutating func beginQuery(_ entry: Queries.Entry) {
    let query = entry.query
    let connection = entry.connection
    guard replica.isServing else { return sendRefusal(of: query, .notServing, on: connection) }
    guard sessions.permits(query.client) else {
      return sendRefusal(of: query, .forbidden, on: connection)
    }
    guard now.uptime - entry.arrival < AdmissionLimits.longestQueryWait else {
      return sendRefusal(of: query, .busy, on: connection)
    }
    guard !queries.isOpen(query, from: connection) else { return reportRejected(.duplicate) }
    var basis = Queries.Basis.executed
    var summary: CheckpointSummary?
    switch query.mode {
    case .fast:
      guard history.allowsFastRead(at: replica) else {
        return sendRefusal(of: query, .notServing, on: connection)
      }
    case .certified(let since), .attested(let since):
      guard let stable = replica.servableCertificate, stable.sequence >= since else {
        return sendRefusal(of: query, .notYetCertified, on: connection)
      }
      basis =
        query.mode == .attested(since: since)
        ? .attested : .certified(stable, knownEpoch: query.knownEpoch)
      summary = stable.summary
    }
    // Refuse a query from an earlier epoch, unless its answer comes with a Merkle proof. The client
    // would ignore an answer signed in an epoch that it doesn't know. The refusal also keeps a
    // former member from replaying the queries that it saw while it was a member.
    if !basis.hasProof, query.knownEpoch < replica.epoch {
      return sendRefusal(of: query, .stale, on: connection)
    }
    let root = (summary ?? stateJobs.saved)?.applicationRoot ?? .zero
    var ticket = queries.markInProgress(entry, on: basis, reading: root)
    ticket.epoch = replica.epoch
    if query.mode == .fast { tracer.record(.fastRead(replica.epoch)) }
    guard query.mode != .fast || query.content != Governance.question else {
      return sendQueryResult(
        ticket, QueryResult(try? CBOR.encode(sessions.governance.abridged), at: replica.executed))
    }
    ask(.query(ticket, query.content, under: summary))
  }

  private mutating func sendRefusal(of query: Query, _ refusal: Refusal, on connection: UInt64) {
    var steps: [EpochChange] = []
    if case .certified = query.mode { steps = self.epochChanges(after: query.knownEpoch) }
    let body = AnswerBody(
      client: query.client, query: query.digest, outcome: .refused(refusal), lineage: steps)
    sendAnswer(body, at: replica.executed, on: connection)
    reportRejected(.refused(refusal))
  }

  /// Signs and sends an answer or a refusal. A replica that isn't a member stays silent, because
  /// clients can't verify its signature. The exception is an answer with epoch changes: these are
  /// certified, and a client that knows none of the present members needs them.
  private mutating func sendAnswer(
    _ body: AnswerBody, at sequence: SequenceNumber, on connection: UInt64
  ) {
    if case .refused(let reason) = body.outcome {
      statistics.queries.refused[reason, default: 0] += 1
    }
    guard replica.ownSeat != nil || !body.lineage.isEmpty else { return }
    let answer = replica.seal(.answer, body, view: replica.view, sequence: sequence)
    add(.act(.answer(answer, to: [connection])))
  }

  /// The epoch changes that a client needs to check this replica's signature.
  private func epochChanges(after epoch: Epoch) -> [EpochChange] {
    Array(replica.lineage.changes(after: epoch).prefix(Bounds.lineage))
  }

  /// Sends the application's answer, with its Merkle proof if the read was certified. A certified
  /// read without a proof is refused.
  mutating func sendQueryResult(_ ticket: QueryTicket, _ result: QueryResult) {
    guard let (entry, basis) = queries.markAnswered(ticket, cost: result.cost) else {
      return reportRejected(.unexpectedAnswer)
    }
    statistics[.address(entry.address)].cost &+= UInt64(result.cost)
    var outcome = result.outcome
    if !replica.execution.isTrusted {
      // The state was found to be damaged after the question was asked.
      outcome = .refused(.notServing)
    } else if case .executed = basis, !replica.position.epochContinues(after: result.sequence) {
      // Further blocks were executed while the query waited, and the epoch may have ended with the
      // state that answered. The next members may have written since, so it could be stale.
      outcome = .refused(.notServing)
    } else if ticket.epoch != replica.epoch, !basis.hasProof {
      // The epoch ended while another thread computed the answer. This replica would sign the
      // answer in the new epoch, and the client would take the old state for one of that epoch.
      outcome = .refused(.stale)
    } else if case .result(let bytes) = outcome, bytes.count > Bounds.replyBytes {
      outcome = .refused(.resultTooLong)
    }
    var certification: AnswerBody.Certification?
    var lineage: [EpochChange] = []
    var sequence = result.sequence
    if case .certified(let certificate, let knownEpoch) = basis {
      lineage = epochChanges(after: knownEpoch)
      switch outcome {
      case .refused: sequence = replica.executed
      case .result where result.proof.isEmpty: outcome = .refused(.unprovable)
      case .result where result.proof.count > Bounds.queryBytes:
        // Clients reject a Merkle proof of this length, so tell the client why it gets no result.
        outcome = .refused(.resultTooLong)
      case .result:
        certification = AnswerBody.Certification(certificate: certificate, proof: result.proof)
        sequence = certificate.sequence
      }
    }
    let body = AnswerBody(
      client: ticket.client, query: ticket.query, outcome: outcome, lineage: lineage,
      certification: certification)
    if case .result = outcome { statistics.queries.served.record(now.uptime - entry.arrival) }
    sendAnswer(body, at: sequence, on: ticket.connection)
  }
}
