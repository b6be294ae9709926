/// A client's query, with the state that answers it. The host keeps that state's pages meanwhile.
public struct QueryJob: Sendable {
  private let ticket: QueryTicket
  private let content: [UInt8]
  private let checkpoint: CheckpointSummary?
  private let application: Deployment
  private let executed: SequenceNumber

  /// Nil unless the question is a query.
  init?(_ question: Question, to application: Deployment, after executed: SequenceNumber) {
    guard case .query(let ticket, let content, let checkpoint) = question else { return nil }
    self.ticket = ticket
    self.content = content
    self.checkpoint = checkpoint
    self.application = application
    self.executed = executed
  }

  /// Answers the query. Can run on any thread, so that slow queries don't delay votes.
  public func answer() -> HostEvent { .response(response) }

  var response: Response {
    let result = if let checkpoint { result(under: checkpoint) } else { latestResult }
    return result.map { .answered(ticket, $0) }
      ?? .damaged(.query(ticket, content, under: checkpoint))
  }

  /// Nil if the state can't be read.
  private var latestResult: QueryResult? {
    let failures = application.state.reader.failures
    let answer = application.answer(content, for: ticket.client)
    return application.state.reader.failures == failures ? QueryResult(answer, at: executed) : nil
  }

  /// Nil if the state can't be read.
  private func result(under checkpoint: CheckpointSummary) -> QueryResult? {
    let state = StateMap(root: checkpoint.applicationRoot, in: application.state.reader.source)
    if ticket.isAttested {
      let answer = application.attestedAnswer(to: content, for: ticket.client, in: state)
      return state.reader.failures == 0 ? QueryResult(answer, at: checkpoint.sequence) : nil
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
