import Witan
import WitanSimulation

/// A client's engine that is connected to the replicas of a cluster.
struct ConnectedClient {
  var cluster: ManualCluster
  var engine: ClientEngine
  private(set) var completions: [UInt64: [Result<CallOutcome, ClientError>]] = [:]
  private(set) var requestsSent = 0
  var losesRequests = false
  var losesReplies = false
  /// Replicas that receive no queries.
  var unreachable: Set<Int> = []

  init(_ adjust: (inout Parameters) -> Void = { $0 = Parameters.withoutDelays }) throws {
    self.init(of: try ManualCluster(4, adjust))
  }

  /// A client whose clock is ahead of the replicas' by `lead`.
  init(
    of cluster: ManualCluster, lead: Micros = 0,
    settings: ApplicationSettings = KeyValueStore.settings
  ) {
    self.cluster = cluster
    engine = ClientEngine(
      of: settings, genesis: cluster.genesis, signer: cluster.client(),
      timeOfDay: Timestamp(cluster.now + lead), scheme: cluster.scheme)
  }

  mutating func handle(_ event: ClientEngine.Event) throws {
    engine.handle(event, at: cluster.moment)
    while let action = engine.next() {
      switch action {
      case .broadcast(let call, let excepted):
        let members = cluster.correct.filter { engine.members.seat(of: $0.replicaID) != nil }
        try send(call, to: members.filter { !excepted.contains($0.replicaID) })
      case .send(let call, let replica): try send(call, to: [Int(replica.rawValue)])
      case .finished(let tag, let result): completions[tag, default: []].append(result)
      case .congested, .enteredEpoch, .ignored: break
      }
    }
  }

  private mutating func send(_ call: Call, to receivers: [Int]) throws {
    switch call {
    case .request(let request):
      if !receivers.isEmpty { requestsSent += 1 }
      if !losesRequests { try cluster.submit(request, to: receivers) }
    case .query(let query):
      for index in receivers where cluster.nodes[index].isUp && !unreachable.contains(index) {
        try cluster.ask(query, at: index)
      }
    }
  }

  /// Runs for a minute, or until a call has ended.
  @discardableResult
  mutating func outcome(of tag: UInt64) throws -> CallOutcome {
    try run(for: .seconds(60), until: tag)
    return try (completions[tag]?.last ?? .failure(.unknown)).get()
  }

  /// The value that a call has returned, and its block.
  @discardableResult
  mutating func wait(for tag: UInt64) throws -> ([UInt8], SequenceNumber) {
    let outcome = try outcome(of: tag)
    return (try outcome.value(or: Never.self) as [UInt8]? ?? [], outcome.block)
  }

  mutating func run(for span: Micros, until tag: UInt64? = nil) throws {
    let end = cluster.now + span
    while true {
      cluster.run()
      let events = takeEvents()
      for event in events { try handle(event) }
      if let tag, completions[tag] != nil { return }
      guard events.isEmpty else { continue }
      guard cluster.now < end else { return }
      cluster.elapse(.milliseconds(10))
    }
  }

  /// What the replicas sent to the client, and its timer.
  private mutating func takeEvents() -> [ClientEngine.Event] {
    var events: [ClientEngine.Event] = []
    for index in cluster.nodes.indices {
      if !losesReplies { events += cluster.nodes[index].replies.map { .reply($0) } }
      events += cluster.nodes[index].answers.map { .answer($0) }
      cluster.nodes[index].replies = []
      cluster.nodes[index].answers = []
    }
    if let due = engine.timerDueMicros, due <= cluster.now { events.append(.timer) }
    return events
  }
}
