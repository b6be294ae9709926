/// The application with its queue of requests and its states at checkpoints.
@usableFromInline
package struct HostedApplication<Application: StateMachine>: Sendable {
  @usableFromInline
  struct Kept: Sendable {
    let sequence: SequenceNumber
    let application: Application
    let image: Application.Image

    init(_ application: Application, at sequence: SequenceNumber) {
      self.sequence = sequence
      self.application = application
      image = application.image
    }
  }

  @usableFromInline package private(set) var latest: Application
  @usableFromInline var executed: SequenceNumber = 0
  @usableFromInline var queue: Application.Queue
  /// The states at checkpoints, oldest first.
  @usableFromInline var kept: [Kept] = []
  /// The chunks of the state that is being fetched.
  private var fetched: (summary: CheckpointSummary, chunks: [Int: [UInt8]])?

  /// `checkpoint` is nil for an application in its first state.
  package init(_ application: Application, at checkpoint: SequenceNumber? = nil) {
    latest = application
    queue = application.queue
    guard let checkpoint else { return }
    executed = checkpoint
    kept = [Kept(application, at: checkpoint)]
  }

  // MARK: Questions

  /// The application's response to a question, or nil if the question needs none.
  @inlinable
  package mutating func respond(to question: Question) -> Response? {
    switch question {
    case .offer(let request):
      guard latest.isPaid(request), latest.admits(request) else { return .declined(request.digest) }
      queue.append(request, weight: latest.weigh(request))
      return .admitted(request.digest)
    case .returned(let requests):
      queue.remove(requests.map(\.digest))
      for request in requests { queue.append(request, weight: latest.weigh(request)) }
    case .withdraw(let digests): queue.remove(digests)
    case .assemble(let count, let bytes): return .assembled(queue.next(count: count, bytes: bytes))
    case .validate(let block):
      return .validated(block.digest, verdict(on: block))
    case .execute(let execution):
      // The state may have been replaced after the question was asked.
      guard execution.sequence == executed.next else { return nil }
      return .executed(execute(execution))
    case .query(let ticket, let content, let sequence):
      return .answered(ticket, answer(content, at: sequence))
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
    return .valid
  }

  @inlinable
  mutating func execute(_ execution: Execution) -> ExecutionResult {
    latest.begin(execution.requests, in: execution.header)
    let results = execution.requests.map { latest.apply($0, in: execution.header) }
    latest.end(execution.header)
    executed = execution.sequence
    return ExecutionResult(sequence: execution.sequence, results: results)
  }

  @usableFromInline
  func answer(_ content: [UInt8], at sequence: SequenceNumber?) -> QueryResult {
    guard let sequence else {
      return QueryResult(outcome: .result(latest.answer(content)), at: executed)
    }
    guard let state = kept.first(where: { $0.sequence == sequence }) else {
      return QueryResult(outcome: .refused(.busy), at: sequence)
    }
    guard let proved = state.application.prove(content, in: state.image) else {
      return QueryResult(outcome: .refused(.unprovable), at: sequence)
    }
    return QueryResult(outcome: .result(proved.answer), at: sequence, proof: proved.proof)
  }

  // MARK: States

  /// Keeps a copy of the present state for a checkpoint.
  package mutating func keepState() -> Application.Image {
    let state = Kept(latest, at: executed)
    kept.append(state)
    return state.image
  }

  mutating func releaseStates(before sequence: SequenceNumber) {
    kept.removeAll { $0.sequence < sequence }
  }

  func chunk(_ index: Int, at sequence: SequenceNumber) -> (bytes: [UInt8], proof: [Digest])? {
    kept.first { $0.sequence == sequence }?.image.chunk(index)
  }

  /// Prepares to receive the state of a checkpoint. The present state stays in use.
  package mutating func beginInstall(_ summary: CheckpointSummary) { fetched = (summary, [:]) }

  /// Stores a chunk of that state. Returns false if the chunk isn't valid.
  package mutating func store(_ chunk: StateChunk) -> Bool {
    guard let summary = fetched?.summary, case .application(let index) = chunk.address,
      latest.verifies(
        chunk.bytes, proof: chunk.proof, at: Int(index), of: Int(summary.applicationChunks),
        root: summary.applicationRoot)
    else { return false }
    fetched?.chunks[Int(index)] = chunk.bytes
    return true
  }

  /// Replaces the present state by the received one. Returns false if that fails.
  package mutating func finishInstall() -> Bool {
    guard let (summary, pieces) = fetched else { return false }
    fetched = nil
    let chunks = (0..<Int(summary.applicationChunks)).compactMap { pieces[$0] }
    var candidate = latest
    guard chunks.count == Int(summary.applicationChunks),
      (try? candidate.restore(chunks: chunks)) != nil
    else { return false }
    let state = Kept(candidate, at: summary.sequence)
    guard state.image.root == summary.applicationRoot else { return false }
    latest = candidate
    executed = summary.sequence
    // If this replica's own state was wrong, so were all later ones.
    kept.removeAll { $0.sequence >= summary.sequence }
    kept.append(state)
    return true
  }
}
