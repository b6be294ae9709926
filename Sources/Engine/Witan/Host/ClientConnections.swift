/// The connections over which clients expect replies, by the digests of their requests.
///
/// Anyone with a client's request, as from a receipt, can repeat it, and must neither take its reply away
/// nor see later ones. So each connection gets one reply to each request that it delivered, and no other.
struct ClientConnections {
  /// Beyond this number the oldest is forgotten.
  static let requestsPerConnection = 256

  /// The unanswered requests of each connection, oldest first.
  private var open: [UInt64: [Digest]] = [:]
  private var waiting: [Digest: Set<UInt64>] = [:]
  /// The machines of the open connections, as far as the node has named them.
  private var machines: [UInt64: UInt64] = [:]

  var awaitedReplies: Int { waiting.count }

  /// The unanswered requests of all open connections.
  var openRequests: Int { open.values.reduce(0) { $0 + $1.count } }

  mutating func open(_ connection: UInt64) { if open[connection] == nil { open[connection] = [] } }

  mutating func open(_ connection: UInt64, on machine: UInt64) {
    open(connection)
    machines[connection] = machine
  }

  func isOpen(_ connection: UInt64) -> Bool { open[connection] != nil }

  func machine(of connection: UInt64) -> UInt64 { machines[connection] ?? connection }

  /// Does nothing if the connection has ended while its frame was checked.
  mutating func add(_ request: Digest, from connection: UInt64) {
    guard var requests = open.removeValue(forKey: connection) else { return }
    if waiting[request, default: []].insert(connection).inserted { requests.append(request) }
    if requests.count > Self.requestsPerConnection {
      forget(requests.removeFirst(), of: connection)
    }
    open[connection] = requests
  }

  /// The connections that get a reply. They no longer wait for one.
  mutating func takeReceivers(for request: Digest) -> [UInt64] {
    let receivers = waiting.removeValue(forKey: request)?.sorted() ?? []
    for connection in receivers { open[connection]?.removeAll { $0 == request } }
    return receivers
  }

  mutating func remove(_ connection: UInt64) {
    machines[connection] = nil
    for request in open.removeValue(forKey: connection) ?? [] { forget(request, of: connection) }
  }

  private mutating func forget(_ request: Digest, of connection: UInt64) {
    waiting[request]?.remove(connection)
    if waiting[request] == [] { waiting[request] = nil }
  }
}
