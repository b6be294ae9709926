/// Clients that each repeat their own steps in a cluster, and read tables and events in between.
struct StepWorkload<App: ReplicatedApplication>: Workload {
  let isBuiltIn = false
  let application: Accelerated<App>
  let former: (any Replicated)?
  let clients: [TestClient]
  let steps: [Step<App>]
  let tables: [RowRange]

  var clientKeys: [Ed25519.SecretKey] { clients.map(\.secret) }

  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, any Replicated) {
    var configuration = configuration
    configuration.parameters.revision = UInt32(clamping: former?.revision ?? App.revision)
    return (try configuration.genesis(of: application, members: members), application)
  }

  func predecessor(of application: any Replicated) -> (any Replicated)? { former }

  func ask(_ client: Int, in run: inout Run) {
    if run.decidedFinally > 3, run.draw.chance(0.2) {
      let table = run.draw.chance(0.5) ? nil : run.draw.pick(tables)
      let reading = table.map { Reading.rows(range: $0, limit: 8) } ?? .events(after: .start)
      let mode: ClientSession.Read =
        table?.isPublic == true ? .certified(since: 0) : .attested(since: 0)
      return run.cluster.ask(client, .read(tag: run.asked, question: reading.question, mode))
    }
    var sent = run.workloadState as? [Int: Int] ?? [:]
    let range = sent[client, default: 0]..<sent[client, default: 0] + max(1, run.load.operations)
    sent[client] = range.upperBound
    run.workloadState = sent
    run.cluster.ask(
      client, .submit(tag: run.asked, operations: operations(range, of: client, in: run)))
  }

  /// A client without steps of its own sends those of the others.
  private func operations(_ range: Range<Int>, of client: Int, in run: Run) -> [[UInt8]] {
    var own = steps.filter { $0.sender == run.cluster.key(of: client) }
    if own.isEmpty { own = steps }
    let commands = range.map { own[$0 % own.count].command }
    if let alone = commands.first(where: {
      (try? application.application.claims(for: $0))?.isEmpty == false
    }) {
      return [(try? CBOR.encode(alone)) ?? []]
    }
    return (App.sharesRequests ? [Request.separateCalls] : [])
      + commands.compactMap { try? CBOR.encode($0) }
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    operations(0..<1, of: client, in: run)
  }

  func question(by client: Int, in run: Run) -> [UInt8]? {
    tables.first(where: \.isPublic).map { Reading.rows(range: $0, limit: 1).question }
  }
}

/// An application for which the time of all steps, however long, passes in a cluster's first seconds.
/// Its members stay, since only the cluster's machines can be members.
struct Accelerated<App: ReplicatedApplication>: Deployment {
  let application: App
  var state: StateMap
  private let factor: UInt64
  private static var span: Micros { .seconds(2) }

  init(_ application: App, _ state: StateMap, through time: Micros) {
    self.application = application
    self.state = state
    factor = 1 + time.rawValue / Self.span.rawValue
  }

  func translated(_ header: BlockHeader) -> BlockHeader {
    let time = min(header.timestamp, Self.span) * factor + (header.timestamp - Self.span)
    return BlockHeader(
      height: header.height, previous: .zero, proposer: 0, timestamp: Sandbox<App>.beginning + time,
      epoch: 0, payload: .zero)
  }

  var deadline: Micros? {
    Deployed(application, state: state).deadline.map { deadline in
      let time = deadline - Sandbox<App>.beginning
      return min(Self.span, time / factor + 1) + (time - Self.span * factor)
    }
  }

  var nextMembers: [Member]? { nil }

  mutating func adopt(_ parameters: Parameters, in header: BlockHeader) throws {
    try migrate(to: Int(parameters.revision), in: translated(header))
  }

  mutating func begin(_ requests: [Request], in header: BlockHeader) {
    wake(before: requests, in: translated(header))
  }

  mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    execute(request, in: translated(header)).reply
  }
}
