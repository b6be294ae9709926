import Witan

/// A client's session that is connected to the replicas of a cluster.
struct ConnectedClient {
  var cluster: ManualCluster
  var session: ClientSession
  private(set) var completions: [UInt64: [ClientSession.Completion]] = [:]
  private(set) var requestsSent = 0
  var losesRequests = false
  var losesReplies = false
  /// Replicas that receive no queries.
  var unreachable: Set<Int> = []
  private var timers: [(due: Micros, timer: ClientSession.Timer)] = []

  init(_ adjust: (inout Parameters) -> Void = { $0 = Parameters.withoutDelays }) throws {
    cluster = try ManualCluster(4, adjust)
    session = ClientSession(
      genesis: cluster.genesis, signer: cluster.client(), timeOfDay: cluster.now,
      scheme: cluster.scheme, proving: ByteStore.check)
  }

  mutating func handle(_ input: ClientSession.Input) throws {
    var effects: [ClientSession.Effect] = []
    session.handle(input, at: cluster.now, into: &effects)
    for effect in effects {
      switch effect {
      case .broadcast(let request):
        requestsSent += 1
        if !losesRequests { try cluster.submit(request) }
      case .askAll(let query): for index in cluster.correct { try ask(query, index) }
      case .ask(let query, let replica): try ask(query, Int(replica.rawValue))
      case .setTimer(let timer, let span): timers.append((cluster.now + span, timer))
      case .finished(let tag, let completion): completions[tag, default: []].append(completion)
      case .cancelTimer, .receipt, .congested, .relieved, .enteredEpoch, .report: break
      }
    }
  }

  private mutating func ask(_ query: Query, _ index: Int) throws {
    if cluster.nodes[index].isUp, !unreachable.contains(index) { try cluster.ask(query, at: index) }
  }

  /// Runs for a minute, or until a tag is finished.
  mutating func wait(for tag: UInt64) throws -> ClientSession.Completion? {
    try run(for: .seconds(60), until: tag)
    return completions[tag]?.last
  }

  mutating func run(for span: Micros, until tag: UInt64? = nil) throws {
    let end = cluster.now + span
    while true {
      cluster.run()
      let inputs = takeInputs()
      for input in inputs { try handle(input) }
      if let tag, completions[tag] != nil { return }
      guard inputs.isEmpty else { continue }
      guard cluster.now < end else { return }
      cluster.elapse(.milliseconds(10))
    }
  }

  /// What the replicas sent to the client, and the timers that are due.
  private mutating func takeInputs() -> [ClientSession.Input] {
    var inputs: [ClientSession.Input] = []
    for index in cluster.nodes.indices {
      if !losesReplies { inputs += cluster.nodes[index].replies.map { .reply($0) } }
      inputs += cluster.nodes[index].answers.map { .answer($0) }
      cluster.nodes[index].replies = []
      cluster.nodes[index].answers = []
    }
    let now = cluster.now
    inputs += timers.filter { $0.due <= now }.map { .timer($0.timer) }
    timers.removeAll { $0.due <= now }
    return inputs
  }
}
