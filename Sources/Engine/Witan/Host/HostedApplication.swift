/// The application with its queue of requests and its part of the state.
@usableFromInline
package struct HostedApplication<App: Replicated>: Sendable {
  @usableFromInline package private(set) var latest: App
  @usableFromInline var executed: SequenceNumber = 0
  @usableFromInline var queue: App.Queue
  /// The state at the last checkpoint. A ``MapApplication`` has a copy with the changes since.
  private var saved = StateMap()
  private let first: App
  @usableFromInline var deadline: Micros?
  /// Those of the replica's epoch, under which claims are judged.
  @usableFromInline package var parameters = Parameters()

  /// The application is in its first state.
  package init(_ application: App) {
    first = application
    latest = application
    queue = application.queue
    deadline = application.deadline
  }

  /// The number of failed reads. An answer that has changed it is worthless.
  @usableFromInline var failures: Int { saved.reader.failures }

  // MARK: Questions

  /// The application's response to a question, or nil if the question needs none.
  @inlinable
  package mutating func respond(to question: Question) -> Response? {
    let failures = failures
    let response = uncheckedResponse(to: question)
    guard self.failures != failures else { return response }
    if case .offer(let request) = question { queue.remove([request.digest]) }
    return response == nil ? nil : .damaged(question)
  }

  @inlinable
  mutating func uncheckedResponse(to question: Question) -> Response? {
    switch question {
    case .offer(let request):
      guard request.isDirective || latest.isPaid(request) && latest.admits(request) else {
        return .declined(request.digest)
      }
      switch request.isDirective ? .noClaims : latest.judge(request, under: parameters) {
      case .proved: return .proved(request.digest)
      case .refused(let reason): return .declined(request.digest, reason: reason)
      case .noClaims:
        queue.append(request, weight: latest.weigh(request))
        return .admitted(request.digest)
      }
    case .returned(let requests):
      queue.remove(requests.map(\.digest))
      for request in requests { queue.append(request, weight: latest.weigh(request)) }
    case .withdraw(let digests): queue.remove(digests)
    case .assemble(let count, let bytes): return .assembled(queue.next(count: count, bytes: bytes))
    case .validate(let block):
      return .validated(block.digest, verdict(on: block.withoutDirectives))
    case .execute(let execution):
      // The state may have been replaced after the question was asked.
      guard execution.sequence == executed.next else { return nil }
      return .executed(execute(execution))
    case .query(let ticket, let content, let checkpoint?):
      return answer(content, ticket, under: checkpoint).map { .answered(ticket, $0) }
        ?? .damaged(question)
    case .query(let ticket, let content, nil):
      return .answered(
        ticket, QueryResult(latest.answer(content, for: ticket.client), at: executed))
    }
    return nil
  }

  @inlinable
  func verdict(on block: Block) -> Verdict {
    let verdict = latest.validate(block)
    guard verdict == .valid else { return verdict }
    guard block.requests.allSatisfy({ latest.admits($0) }) else {
      return .invalid(InvalidBlock(code: 2, "it contains a request that the application refuses"))
    }
    for request in block.requests {
      if case .refused = latest.judge(request, under: parameters) {
        return .invalid(InvalidBlock(code: 3, "it contains a claim that isn't proved"))
      }
    }
    return .valid
  }

  @inlinable
  mutating func execute(_ execution: Execution) -> ExecutionResult {
    var before: UInt64 = 0
    var failure: String? = nil
    latest.updateMap { before = $0.checksum }
    if let terms = execution.terms {
      latest.appoint(terms.members)
      do { try latest.adopt(terms.parameters, in: execution.header) } catch { failure = "\(error)" }
    }
    latest.begin(execution.requests, in: execution.header)
    let results = execution.requests.map { latest.apply($0, in: execution.header) }
    latest.end(execution.header)
    executed = execution.sequence
    deadline = latest.deadline
    var result = ExecutionResult(sequence: execution.sequence, results: results)
    result.checksum = results.reduce(0) { StateMap.mix($1, into: $0) }
    result.failure = failure
    latest.updateMap { result.checksum &+= $0.checksum &- before }
    return result
  }

  /// Returns nil if the state can't be read.
  @usableFromInline
  func answer(_ query: [UInt8], _ ticket: QueryTicket, under checkpoint: CheckpointSummary)
    -> QueryResult?
  {
    let state = StateMap(root: checkpoint.applicationRoot, in: saved.reader.source)
    if ticket.isAttested {
      let answer = latest.attestedAnswer(to: query, for: ticket.client, in: state)
      return state.reader.failures == 0 ? QueryResult(answer, at: checkpoint.sequence) : nil
    }
    guard
      let (answer, proof) = try? state.proving({ try? latest.certifiedAnswer(to: query, in: $0) })
    else { return nil }
    return QueryResult(
      outcome: answer.map { .result($0) } ?? .refused(.unprovable), at: checkpoint.sequence,
      proof: proof.encoded)
  }

  // MARK: States

  /// Changes how the state is stored.
  package mutating func update(_ update: (inout StateMap) -> Void) {
    update(&saved)
    latest.updateMap(update)
  }

  /// The present state as that of a checkpoint, with the members that the application names. Nil if
  /// the state can't be read.
  mutating func freeze(mayEndEpoch: Bool) -> (state: StateMap, nextMembers: [Member]?)? {
    let reader = saved.reader
    let failures = failures
    let sequence = executed.rawValue
    latest.save(to: &saved)
    let members = mayEndEpoch ? latest.nextMembers : nil
    update { state in
      state.freeze(as: sequence)
      state.reader = reader
    }
    return reader.failures == failures ? (saved, members) : nil
  }

  mutating func rewind() {
    let reader = saved.reader
    latest = first
    saved = StateMap()
    executed = 0
    deadline = first.deadline
    update { $0.reader = reader }
  }

  /// Replaces the present state by a stored one. Returns false if the application refuses it.
  package mutating func install(_ checkpoint: CheckpointSummary) -> Bool {
    let state = StateMap(root: checkpoint.applicationRoot, saved.reader)
    var candidate = latest
    guard (try? candidate.restore(from: state)) != nil, candidate.root == checkpoint.applicationRoot
    else { return false }
    let failures = failures
    deadline = candidate.deadline
    guard self.failures == failures else { return false }
    latest = candidate
    saved = state
    executed = checkpoint.sequence
    return true
  }
}
