/// The execution of a block on a copy of the application. It can run on another thread, so that no
/// vote waits for a command, or for the pages that it reads.
///
/// ```
/// let job = host.begin(execution)      // instead of `respond(to:)`
/// let done = job.run()                 // on any thread
/// let response = host.finish(done)
/// ```
@_documentation(visibility: internal)
public struct ExecutionJob: Sendable {
  /// The application after the block.
  public struct Done: Sendable {
    fileprivate let job: ExecutionJob
    fileprivate let result: ExecutionResult
    fileprivate let deadline: Timestamp?

    public var execution: Execution { job.execution }
    /// The cost of the requests that ran.
    package var cost: Int { result.costs.reduce(0, +) }
  }

  fileprivate let execution: Execution
  fileprivate var application: Deployment
  fileprivate let generation: UInt64

  public consuming func run() -> Done {
    let result = application.executeBlock(execution)
    let deadline = application.deadline
    return Done(job: self, result: result, deadline: deadline)
  }
}

extension Host {
  /// The job for a delegated `.execute` question. Nil if the state was replaced after the question
  /// was asked.
  public mutating func begin(_ execution: Execution) -> ExecutionJob? {
    guard execution.sequence == hosted.executed.next else { return nil }
    var application = hosted.latest
    // Give the job a reader of its own, so that a failed read on another thread isn't mistaken for
    // damage that this job has found.
    application.state.reader = PageReader(application.state.reader.source, isHosted: true)
    engine.queries.retained.append(application.state.savedRoot)
    return ExecutionJob(
      execution: execution, application: application, generation: hosted.generation)
  }

  /// Applies the changes of a finished job to the application, and returns the response, which the
  /// node must report at once. Returns nil if the state was replaced or found to be wrong while the
  /// job ran, because replies based on the old state could be false.
  public mutating func finish(_ done: ExecutionJob.Done) -> Response? {
    let job = done.job
    release(job.application.state.savedRoot, isDamaged: false)
    guard replica.isTrusted, job.generation == hosted.generation,
      job.execution.sequence == hosted.executed.next
    else {
      return nil
    }
    guard job.application.state.reader.failures == 0 else {
      return .damaged(.execute(job.execution))
    }
    // Take only the job's changes since the latest checkpoint, not its whole state. A checkpoint
    // may have been saved while the job ran, and only the host's state refers to the saved pages.
    var state = hosted.latest.state
    state.adoptChanges(of: job.application.state)
    hosted.latest = job.application
    hosted.latest.state = state
    hosted.executed = job.execution.sequence
    hosted.deadline = done.deadline
    return .executed(done.result)
  }
}

extension Deployment {
  mutating func executeBlock(_ execution: Execution, recordingIn log: TransactionLog? = nil)
    -> ExecutionResult
  {
    let before = state.checksum
    var input = execution.input
    input.log = log
    let output = execute(input)
    var result = ExecutionResult(sequence: execution.sequence, results: output.replies)
    result.costs = output.costs
    result.changedBytes = output.changedBytes
    result.checksum = output.replies.reduce(0) { StateMap.mix($1, into: $0) }
    result.checksum &+= state.checksum &- before
    result.failure = output.migrationError.map { "\($0)" }
    result.alarmFailures = output.alarmFailures
    return result
  }
}
