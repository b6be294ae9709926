import Witan

/// One of a key's sessions. Checkers take it from a request's number as `Protocol.md` describes.
struct SessionName: Hashable, Sendable {
  let client: PublicKey
  let session: UInt64

  init(_ client: PublicKey, number: UInt64) {
    self.client = client
    session = number >> 58
  }

  init(_ request: Request) { self.init(request.client, number: request.number) }

  static func serial(of number: UInt64) -> UInt64 { number % (1 << 58) }

  /// The sessions whose requests supersede those of this one: itself, and session 0.
  var superseding: [SessionName] { [self, SessionName(client, number: 0)] }
}

/// The highest serial that has run in each session.
struct ExecutedSerials: Sendable {
  private var serials: [SessionName: UInt64] = [:]

  mutating func record(_ request: Request) {
    let name = SessionName(request)
    serials[name] = max(serials[name] ?? 0, SessionName.serial(of: request.number))
  }

  /// Whether the request with this number has run, or another one has superseded it.
  func covers(_ number: UInt64, of client: PublicKey) -> Bool {
    SessionName(client, number: number).superseding.contains {
      serials[$0].map { $0 >= SessionName.serial(of: number) } ?? false
    }
  }
}

/// Checks the guides' recipe for a call whose outcome is unknown: once a command that the same client
/// began afterwards has a result, that call can no longer run.
struct SettlementChecker: Checker {
  private struct OpenCall {
    let commands: [[UInt8]]
    /// The number of doubts that had arisen when the call began.
    let earlierDoubts: Int
    /// The number of the latest request that contains the call, if that is certain.
    var number: UInt64?
  }

  /// A request that could still run when its caller was told so.
  private struct Doubt {
    let position: Int
    let number: UInt64
    /// The block that has executed or superseded it.
    var settledIn: SequenceNumber?
  }

  private struct Client {
    var calls: [UInt64: OpenCall] = [:]
    var tags: [[[UInt8]]: [UInt64]] = [:]
    var doubts: [Doubt] = []
    /// The highest serial that the client has signed since it started.
    var lastSerial: UInt64 = 0
  }

  var context: CheckerContext
  private(set) var findings = Findings()
  private var clients: [Client]
  private var executed = ExecutedSerials()
  private var frontier: SequenceNumber = 0
  private var doubtCount = 0

  init(_ context: CheckerContext) {
    self.context = context
    clients = context.clients.map { _ in Client() }
  }

  mutating func observe(_ observation: Observation) {
    if case .executed(let execution) = observation.event, context.isCorrect(observation.node) {
      return record(execution)
    }
    let client = observation.node - context.names.count
    guard clients.indices.contains(client) else { return }
    switch observation.event {
    case .called(let call, let tag):
      guard case .commands(let commands) = call.kind else { return }
      clients[client].calls[tag] = OpenCall(commands: commands, earlierDoubts: doubtCount)
      clients[client].tags[commands, default: []].append(tag)
    case .asked(let request): record(request, of: client)
    case .clientRestarted: clients[client].lastSerial = 0
    case .finished(let finished):
      guard let (block, number) = unsettledRequest(after: finished, of: client) else { return }
      findings.add(
        .sessions, at: observation, block,
        detail: "gets a result, although its earlier request \(number) can still run")
    default: break
    }
  }

  private mutating func record(_ execution: Execution) {
    guard execution.sequence > frontier else { return }
    frontier = execution.sequence
    for request in execution.requests + execution.block.requests.filter(\.isDirective) {
      executed.record(request)
    }
    for client in clients.indices {
      for (index, doubt) in clients[client].doubts.enumerated()
      where doubt.settledIn == nil && executed.covers(doubt.number, of: context.clients[client]) {
        clients[client].doubts[index].settledIn = frontier
      }
    }
  }

  private mutating func record(_ request: Request, of client: Int) {
    let serial = SessionName.serial(of: request.number)
    guard serial > clients[client].lastSerial else { return }
    clients[client].lastSerial = serial
    // The recipe doesn't hold if a client's clock goes back in a restart.
    clients[client].doubts.removeAll { SessionName.serial(of: $0.number) >= serial }
    let operations = Array(request.operations)
    for commands in request.hasSeparateCalls ? operations.map({ [$0] }) : [operations] {
      // Equal calls can't be told apart.
      let tags = clients[client].tags[commands] ?? []
      for tag in tags {
        clients[client].calls[tag]?.number = tags.count == 1 ? request.number : nil
      }
    }
  }

  /// Records the end of a call. Returns a request that its result should have settled, but hasn't.
  private mutating func unsettledRequest(after finished: FinishedCall, of client: Int) -> (
    block: SequenceNumber, number: UInt64
  )? {
    guard let call = clients[client].calls.removeValue(forKey: finished.tag) else { return nil }
    let others = clients[client].tags[call.commands]?.filter { $0 != finished.tag } ?? []
    clients[client].tags[call.commands] = others.isEmpty ? nil : others
    switch finished.result {
    case .failure(let error):
      if error.effect == .mayStillRun, let number = call.number,
        !executed.covers(number, of: context.clients[client])
      {
        clients[client].doubts.append(Doubt(position: doubtCount, number: number))
        doubtCount += 1
      }
      return nil
    case .success(let outcome):
      let due = clients[client].doubts.prefix { $0.position < call.earlierDoubts }
      clients[client].doubts.removeFirst(due.count)
      return due.first { $0.settledIn.map { $0 > outcome.block } ?? true }
        .map { (outcome.block, $0.number) }
    }
  }
}
