import Witan

/// States: a reference application executes the agreed order once. The state of every machine at
/// every checkpoint, every certified, installed or restored state, and every result sent to a
/// client must match it.
public struct StateChecker: Checker {
  private struct Result {
    let request: Digest
    let number: UInt64
    let sequence: SequenceNumber
    let bytes: [UInt8]
  }

  private struct Question {
    let key: [UInt8]
    /// The oldest state that may answer it.
    let since: SequenceNumber
    /// The client of an attested read.
    var reader: PublicKey?
  }

  public var context: CheckerContext
  public private(set) var findings = Findings()
  /// The application after all agreed blocks.
  public private(set) var reference: AnyReplicated
  /// The state transitions of a ledger, if it records them.
  package private(set) var transitions: [any Sendable] = []
  /// The last sequence number that the reference application executed.
  public private(set) var frontier: SequenceNumber = 0
  private var roots: [SequenceNumber: Digest]
  /// The states of the latest checkpoints, oldest first.
  private var states: [(sequence: SequenceNumber, application: AnyReplicated)] = []
  /// The digest of each checkpoint's summary, as the first correct machine signed it.
  private var summaries: [SequenceNumber: Digest] = [:]
  private var questions: [CallName: Question] = [:]
  /// The latest certified state that each client read.
  private var shown: [Int: SequenceNumber] = [:]
  private var results: [PublicKey: [Result]] = [:]
  /// The last sequence number before each epoch but the first.
  private var epochStarts: [Epoch: SequenceNumber] = [:]

  /// The parameters from each block on.
  private var parameters: [(from: SequenceNumber, value: Parameters)]
  /// Changes of the network and rejoining members need empty blocks.
  private var directives: Set<Digest> = []
  private var hadRejoining = false
  /// Whether a program had a bug. States aren't compared from then on, but results still are.
  private(set) var isFlawed = false

  /// The number of checkpoints kept to compare certified reads.
  static let statesKept = 64
  /// The number of results of each client kept to compare late replies.
  static let resultsKept = 16

  public init(_ context: CheckerContext) {
    self.context = context
    reference = context.application
    roots = [0: context.genesis.applicationRoot]
    states = [(0, reference)]
    parameters = [(0, context.genesis.parameters)]
  }

  /// The state of a checkpoint, while it is kept.
  public func state(at sequence: SequenceNumber) -> AnyReplicated? {
    states.last { $0.sequence == sequence }?.application
  }

  public mutating func observe(_ observation: Observation) {
    if case .unfit = observation.event { hadRejoining = true }
    guard context.isCorrect(observation.node) else { return observe(client: observation) }
    switch observation.event {
    case .executed(let execution):
      if execution.sequence == frontier.next, let new = execution.terms?.parameters {
        parameters.append((execution.sequence, new))
      }
      for request in execution.block.requests where request.isDirective {
        directives.insert(request.digest)
      }
      checkPlace(of: execution, observation)
      if execution.sequence == frontier.next { run(execution) }
    case .reached(let sequence, let root): compare(root, at: sequence, "reached", observation)
    case .restored(let sequence, let root):
      compare(root, at: sequence, "restored from its disk", observation)
    case .installed(let summary):
      compare(summary.applicationRoot, at: summary.sequence, "installed", observation)
    case .report(.stable(let certificate)):
      let summary = certificate.summary
      if certificate.endsEpoch { epochStarts[summary.epoch] = summary.sequence }
      compare(summary.applicationRoot, at: summary.sequence, "certified", observation)
      compare(summary: summary.digest, at: summary.sequence, observation)
    case .flawed: isFlawed = true
    case .report(.split(let split)) where !isFlawed && context.faulty.isEmpty:
      findings.add(.state, at: observation, split.sequence, detail: split.description)
    case .report(.diverged(let sequence, let own, let certified)) where !isFlawed:
      findings.add(
        .state, at: observation, sequence,
        detail: "its own state is \(own.short), but \(certified.short) is certified")
    case .sent(.checkpoint(let signed), _):
      compare(summary: signed.statement.digest, at: signed.statement.sequence, observation)
    case .replied(let reply): check(reply, observation)
    case .answered(let answer): check(answer, observation)
    default: break
    }
  }

  /// Checks results and certified reads that a client accepted.
  private mutating func observe(client observation: Observation) {
    let node = observation.node
    switch observation.event {
    case .called(.read(let tag, let key, .certified(let since))):
      questions[CallName(client: node, tag: tag)] = Question(
        key: key, since: max(since, shown[node] ?? 0))
    case .called(.read(let tag, let key, .attested(let since))):
      questions[CallName(client: node, tag: tag)] = Question(
        key: key, since: since, reader: context.clients[node - context.names.count])
    case .clientRestarted: shown[node] = nil
    case .finished(let finished):
      let question = questions.removeValue(forKey: CallName(client: node, tag: finished.tag))
      switch finished.completion {
      case .executed(let result, let sequence): check(result, at: sequence, observation)
      case .answered(let answer, let sequence):
        if let question { check(answer, to: question, at: sequence, observation) }
      default: break
      }
    case .presented(let receipt, let isForged, let start):
      check(receipt, isForged: isForged, from: start, observation)
    default: break
    }
  }

  /// Checks that a session's receipt is valid, and that a valid one is true.
  private mutating func check(
    _ receipt: Receipt, isForged: Bool, from start: TrustedCheckpoint?, _ observation: Observation
  ) {
    var light = LightClient(
      genesis: context.genesis, from: start, timeOfDay: 0, scheme: context.scheme)
    let (sequence, request) = (receipt.sequence, receipt.request)
    do { try light.verify(receipt) } catch {
      guard !isForged else { return }
      return findings.add(.state, at: observation, sequence, detail: "has a bad receipt: \(error)")
    }
    let kept = results[request.client] ?? []
    if kept.count == Self.resultsKept, sequence <= kept[0].sequence { return }
    let limit = Int(context.genesis.parameters.replyByteLimit)
    let outcome: Outcome? = kept.first { $0.request == request.digest && $0.sequence == sequence }
      .map { $0.bytes.count > limit ? .refused(.resultTooLong) : .result($0.bytes) }
    guard outcome != receipt.outcome else { return }
    findings.add(
      .state, at: observation, sequence,
      detail: "has a valid receipt for a request \(request.number) that didn't have that outcome")
  }

  /// Checks that one of the client's requests had this result at this sequence number.
  private mutating func check(
    _ result: [UInt8], at sequence: SequenceNumber, _ observation: Observation
  ) {
    let client = observation.node - context.names.count
    guard context.clients.indices.contains(client) else { return }
    // A quorum of replies includes a correct machine, which has executed the request.
    guard sequence <= frontier else {
      return findings.add(
        .state, at: observation, sequence,
        detail: "accepts a result at a sequence number that no correct machine has executed")
    }
    let kept = results[context.clients[client]] ?? []
    // Results before the oldest kept one, or in the same block, may be forgotten.
    if kept.count == Self.resultsKept, sequence <= kept[0].sequence { return }
    if !kept.contains(where: { $0.sequence == sequence && $0.bytes == result }) {
      findings.add(
        .state, at: observation, sequence,
        detail: "accepts a result that none of its requests had")
    }
  }

  /// Checks a certified read: its checkpoint must not be older than requested, nor than an earlier
  /// read of the client.
  private mutating func check(
    _ answer: [UInt8], to question: Question, at sequence: SequenceNumber,
    _ observation: Observation
  ) {
    let fault: String
    if sequence < question.since {
      fault = "a state before \(question.since), the oldest allowed"
    } else if roots[sequence] == nil {
      fault = "a sequence number without a checkpoint"
    } else {
      if question.reader == nil {
        shown[observation.node] = max(sequence, shown[observation.node] ?? 0)
      }
      guard let state = state(at: sequence),
        answer != state.finding(question.key, for: question.reader)
      else { return }
      fault = "a wrong value"
    }
    findings.add(
      .state, at: observation, sequence,
      detail: "a certified read of key \(question.key) returns \(fault)")
  }

  private mutating func run(_ execution: Execution) {
    frontier = execution.sequence
    if let terms = execution.terms {
      reference.appoint(terms.members)
      try? reference.adopt(terms.parameters, in: execution.header)
    }
    reference.begin(execution.requests, in: execution.header)
    for request in execution.requests {
      let bytes = reference.apply(request, in: execution.header)
      var kept = results[request.client] ?? []
      if kept.count >= Self.resultsKept { kept.removeFirst() }
      kept.append(
        Result(request: request.digest, number: request.number, sequence: frontier, bytes: bytes))
      results[request.client] = kept
    }
    reference.end(execution.header)
    if let transition = reference.accounts?.lastTransition { transitions.append(transition) }
    guard execution.isCheckpoint else { return }
    reference.updateMap { try? $0.commit() }
    roots[frontier] = reference.root
    if states.count >= Self.statesKept { states.removeFirst() }
    states.append((frontier, reference))
  }

  private mutating func checkPlace(of execution: Execution, _ observation: Observation) {
    let parameters =
      parameters.last { $0.from <= execution.sequence }?.value ?? context.genesis.parameters
    let sequence = execution.sequence.rawValue
    let isDue = sequence.isMultiple(of: parameters.checkpointInterval) || execution.isEmpty
    let mayEnd = parameters.epochLength > 0 && sequence.isMultiple(of: parameters.epochLength)
    if execution.isEmpty, !hadRejoining, directives.isEmpty, execution.sequence == frontier.next,
      roots[frontier] != nil,
      reference.deadline == nil, !context.isFaulty(execution.header.proposer)
    {
      findings.add(
        .state, at: observation, execution.sequence,
        detail: "an empty block of a correct leader has no purpose")
    }
    // Without a checkpoint where one is due: a later state is certified already.
    if execution.isCheckpoint, !isDue {
      findings.add(
        .state, at: observation, execution.sequence, detail: "takes a checkpoint where none is due")
    }
    if execution.mayEndEpoch != mayEnd {
      findings.add(
        .state, at: observation, execution.sequence,
        detail: mayEnd
          ? "doesn't end an epoch where one may end" : "ends an epoch where none may end")
    }
  }

  private mutating func compare(
    _ root: Digest, at sequence: SequenceNumber, _ verb: String, _ observation: Observation
  ) {
    guard let expected = roots[sequence] else {
      return findings.add(
        .state, at: observation, sequence,
        detail: "\(verb) a state that no correct machine ever had")
    }
    if expected != root, !isFlawed {
      findings.add(
        .state, at: observation, sequence,
        detail: "\(verb) state \(root.short), but the order leads to \(expected.short)")
    }
  }

  private mutating func compare(
    summary: Digest, at sequence: SequenceNumber, _ observation: Observation
  ) {
    let expected = summaries[sequence] ?? summary
    summaries[sequence] = expected
    if expected != summary, !isFlawed {
      findings.add(
        .state, at: observation, sequence,
        detail: "signs checkpoint \(summary.short), others \(expected.short)")
    }
  }

  /// Checks the answer to a fast read. A quorum of one epoch may share no correct member with that of
  /// an earlier write, so its answers must not come from an earlier epoch's state.
  private mutating func check(_ answer: Answer, _ observation: Observation) {
    let statement = answer.statement
    guard case .result = answer.body.outcome, answer.body.certification == nil,
      let start = epochStarts[statement.epoch], statement.sequence < start
    else { return }
    findings.add(
      .state, at: observation, statement.sequence,
      detail: "answers a read in epoch \(statement.epoch), which began after \(start)")
  }

  /// Checks the result in a reply. Refusals needn't follow from the order.
  private mutating func check(_ reply: Reply, _ observation: Observation) {
    guard case .result(let bytes) = reply.body.outcome, let kept = results[reply.body.client],
      let first = kept.first, reply.body.number >= first.number
    else { return }
    let (number, sequence) = (reply.body.number, reply.statement.sequence)
    let isRight = kept.contains {
      $0.request == reply.body.request && $0.sequence == sequence && $0.bytes == bytes
    }
    if !isRight, !directives.contains(reply.body.request) {
      findings.add(
        .state, at: observation, sequence,
        detail: "sends a client a wrong result for its request \(number)")
    }
  }
}
