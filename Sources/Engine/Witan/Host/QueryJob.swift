/// A client's query, with the state from which it is answered. The host protects that state's pages
/// from garbage collection until the answer is reported.
@_documentation(visibility: internal)
public struct QueryJob: Sendable {
  private let ticket: QueryTicket
  private let content: [UInt8]
  private let checkpoint: CheckpointSummary?
  private let application: Deployment
  private let executed: SequenceNumber
  private let budget: Int

  /// Nil unless the question is a query.
  init?(
    _ question: Question, to application: Deployment, after executed: SequenceNumber, budget: Int
  ) {
    guard case .query(let ticket, let content, let checkpoint) = question else { return nil }
    self.ticket = ticket
    self.content = content
    self.checkpoint = checkpoint
    self.application = application
    self.executed = executed
    self.budget = budget
  }

  /// Answers the query. Can run on any thread, so that slow queries don't delay votes.
  public func answer() -> HostEvent { .response(response) }

  var response: Response {
    let result = if let checkpoint { result(under: checkpoint) } else { latestResult }
    return result.map { .answered(ticket, $0) }
      ?? .damaged(.query(ticket, content, under: checkpoint))
  }

  /// The answer from the latest executed state, or nil if that state can't be read.
  private var latestResult: QueryResult? {
    let failures = application.state.reader.failures
    let state = Snapshot(application.state, budget: budget)
    let answer = application.latestAnswer(to: content, for: ticket.client, in: state)
    guard application.state.reader.failures == failures else { return nil }
    return QueryResult(answer, at: executed, cost: state.meter.cost)
  }

  /// The answer from a checkpoint's state, with a Merkle proof unless the read is attested. Nil if
  /// that state can't be read.
  private func result(under checkpoint: CheckpointSummary) -> QueryResult? {
    let state = StateMap(root: checkpoint.applicationRoot, in: application.state.reader.source)
    if ticket.isAttested {
      let snapshot = Snapshot(state, budget: budget)
      let answer = application.attestedAnswer(to: content, for: ticket.client, in: snapshot)
      guard state.reader.failures == 0 else { return nil }
      return QueryResult(answer, at: checkpoint.sequence, cost: snapshot.meter.cost)
    }
    guard
      let (answer, proof) = try? state.proving({
        try? Deployment.certifiedAnswer(to: content, in: $0)
      })
    else { return nil }
    return QueryResult(
      outcome: answer.map { .result($0) } ?? .refused(.unprovable), at: checkpoint.sequence,
      proof: proof.encoded)
  }
}
