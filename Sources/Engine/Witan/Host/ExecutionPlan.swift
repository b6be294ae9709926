/// A decided block for the application to execute.
@_documentation(visibility: internal)
public struct Execution: Sendable {
  package let block: Block
  /// The requests to run, in order. Repeated and invalid requests of the block are left out, and so
  /// are those that change the network.
  public private(set) var requests: [Request]
  /// The requests that were skipped because the block's budget had run out. They are moved here
  /// from ``requests`` once the block is executed, and wait for a later block.
  package private(set) var waiting: [Request] = []
  /// Whether a checkpoint is taken after the block.
  public let isCheckpoint: Bool
  /// Whether the block's height is a multiple of ``Parameters/epochLength``.
  public let mayEndEpoch: Bool
  /// Whether the application is asked for the next members after the block.
  var asksForMembers = false
  var awaited: [ReplicaID] = []
  /// The new members and parameters, for the application to see. Nil unless a ``NetworkChange`` or
  /// ``Succession`` has just taken effect before this block.
  package var terms: Terms?
  var budgets = (request: Parameters().requestBudget, block: Parameters().blockBudget)
  var deltaThreshold = Parameters().deltaThreshold

  /// The members and parameters after a change. This is a class so that `Execution` stays small.
  package final class Terms: Sendable {
    package let parameters: Parameters
    package let members: [Member]
    let isAppointed: Bool

    init(_ governance: Governance) {
      parameters = governance.parameters
      members = governance.voters
      isAppointed = governance.hasAppointed
    }
  }

  /// Whether the block has no requests, not even repeated ones.
  public var isEmpty: Bool { block.requests.isEmpty }
  /// The block as the application sees it.
  public var input: BlockInput {
    var input = BlockInput(header, requests: requests + waiting)
    input.requestBudget = Int(budgets.request)
    input.blockBudget = Int(budgets.block)
    input.change = terms.map { ($0.members, $0.parameters) }
    input.hasAppointedMembers = terms?.isAppointed ?? false
    input.awaitedMembers = awaited
    return input
  }

  public var header: BlockHeader { block.header }
  public var sequence: SequenceNumber { block.header.height }

  /// Returns this execution with the requests that got no result moved to `waiting`.
  package func completed(by result: ExecutionResult) -> Execution {
    guard result.results.count < requests.count else { return self }
    var execution = self
    execution.waiting = Array(requests[result.results.count...])
    execution.requests.removeLast(execution.waiting.count)
    return execution
  }
}

/// A decision for each request of a block: run it, or refuse it.
struct ExecutionPlan: Sendable {
  let execution: Execution
  /// The treatment of each request of the block. Empty if all of them run, which is the common
  /// case.
  private let treatments: [SessionTable.Treatment]

  /// Decides which requests of a block run. The decisions depend only on replicated state, so that
  /// all replicas decide alike, and a replayed request doesn't run twice (F12, F15).
  init(_ block: Block, _ sessions: inout SessionTable) {
    let sequence = block.header.height
    let requests = block.requests
    sessions.evict(at: sequence)
    var treatments: [SessionTable.Treatment] = []
    // The highest serial that runs in this block, by client and session. Not needed for a single
    // request.
    let isAlone = requests.count == 1
    var ranHere: [PublicKey: [Int: UInt64]] = [:]
    for (index, request) in requests.enumerated() {
      var treatment = sessions.treatment(of: request, at: sequence)
      if let serials = ranHere[request.client],
        [serials[0], serials[request.session]].contains(where: {
          $0.map { request.serial <= $0 } ?? false
        })
      {
        treatment = .refused(.stale)
      }
      if treatment == .run, !isAlone {
        ranHere[request.client, default: [:]][request.session] = request.serial
      }
      if treatment != .run, treatments.isEmpty {
        treatments = Array(repeating: .run, count: requests.count)
      }
      if !treatments.isEmpty { treatments[index] = treatment }
    }
    self.treatments = treatments
    var running =
      treatments.isEmpty ? requests : zip(requests, treatments).filter { $0.1 == .run }.map(\.0)
    if running.contains(where: \.isDirective) { running.removeAll(where: \.isDirective) }
    let parameters = sessions.governance.parameters
    let isNew = sessions.governance.hasChanged
    let isCheckpoint =
      parameters.forcesCheckpoint(block, plannedEnd: sessions.governance.plannedEnd)
      || sessions.changedBytes >= parameters.checkpointBytes
    execution = Execution(
      block: block, requests: running,
      isCheckpoint: isCheckpoint,
      mayEndEpoch: parameters.epochLength > 0
        && sequence.rawValue.isMultiple(of: parameters.epochLength),
      asksForMembers: isCheckpoint && parameters.epochLength > 0,
      awaited: sessions.governance.awaited.map(\.id),
      terms: isNew ? Execution.Terms(sessions.governance) : nil,
      budgets: (parameters.requestBudget, parameters.blockBudget),
      deltaThreshold: parameters.deltaThreshold)
  }

  /// Records the application's results in the sessions, executes directives, and returns the
  /// replies.
  func finish(with result: ExecutionResult, _ sessions: inout SessionTable) -> [ReplyBody] {
    let sequence = execution.sequence
    sessions.changedBytes = execution.isCheckpoint ? 0 : sessions.changedBytes + result.changedBytes
    if execution.terms != nil {
      sessions.governance.hasChanged = false
      sessions.governance.hasAppointed = false
      if result.failure != nil {
        sessions.governance.abortedRevision = execution.terms?.parameters.revision
      }
      sessions.saveGovernance()
    }
    var results = result.results.makeIterator()
    var bodies: [ReplyBody] = []
    for (index, request) in execution.block.requests.enumerated() {
      switch treatments.isEmpty ? .run : treatments[index] {
      case .run:
        let bytes =
          request.isDirective
          ? sessions.executeDirective(request, in: execution.header) : results.next()
        // A request without a result was skipped because the block's budget had run out. Leave its
        // session unchanged, so that it can run in a later block.
        guard let bytes else { continue }
        let isFitting = bytes.count <= Bounds.replyBytes
        let outcome: Outcome = isFitting ? .result(bytes) : .refused(.resultTooLong)
        sessions.record(request, outcome: outcome, at: sequence)
        bodies.append(ReplyBody(to: request, outcome: outcome))
      // The client got its reply when the request ran, and gets it again when it repeats the
      // request.
      case .repeated: continue
      case .refused(let refusal):
        // If the block contains a request twice, the second copy was marked as stale. Don't tell
        // the client so: the first copy has just run, or waits for a later block.
        if refusal == .stale, sessions.treatment(of: request, at: sequence) != .refused(.stale) {
          continue
        }
        bodies.append(sessions.replyBody(refusing: request, because: refusal))
      }
    }
    return bodies
  }
}
