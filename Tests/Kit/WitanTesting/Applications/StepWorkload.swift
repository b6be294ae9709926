/// Clients that each repeat their own steps in a cluster, and read tables and events in between.
struct StepWorkload<App: ReplicatedApplication>: Workload {
  let isBuiltIn = false
  let application: Deployment
  let clients: [TestClient]
  let steps: [Step<App>]
  let tables: [RowRange]

  var clientKeys: [Ed25519.SecretKey] { clients.map(\.secret) }

  func beginning(
    _ configuration: Cluster.Configuration, members: [Member], clients: [PublicKey],
    scheme: SignatureScheme
  ) throws -> (Genesis, Deployment) {
    (try configuration.genesis(of: application, members: members), application)
  }

  func nextCall(of client: Int, in run: inout Run) -> ClientCall? {
    if run.certified > 0, run.draw.chance(0.2) {
      guard run.draw.chance(0.7), let table = run.draw.pick(tables) else {
        return .events(after: run.eventCursor(of: client))
      }
      return .read(
        table, limit: 8, certifiedAfter: run.draw.chance(0.5) ? run.recentlyCertified() : nil)
    }
    var sent = run.workloadState as? [Int: Int] ?? [:]
    sent[client, default: -1] += 1
    run.workloadState = sent
    return ClientCall(.commands([operation(sent[client, default: 0], of: client, in: run)]))
  }

  /// A client without steps of its own sends those of the others.
  private func operation(_ number: Int, of client: Int, in run: Run) -> [UInt8] {
    var own = steps.filter { $0.sender == run.cluster.clients[client].signer.publicKey }
    if own.isEmpty { own = steps }
    return own[number % own.count].operation
  }

  func write(_ attempt: UInt8, by client: Int, in run: Run) -> [[UInt8]] {
    [operation(0, of: client, in: run)]
  }

  func publicRows(of client: Int, in run: Run) -> RowRange? { tables.first(where: \.isPublic) }
}
