/// The connections over which clients expect replies, by the digests of their requests.
///
/// Anyone with a client's request, as from a receipt, can repeat it, and must neither take its
/// reply away nor see later ones. So each connection gets one reply to each request that it
/// delivered, and no other.
struct ClientConnections {
  /// Beyond this number the oldest is forgotten.
  static let requestsPerConnection = 256
  /// Machines share this number of requests. Beyond its machine's share, a connection's oldest one
  /// is forgotten.
  static let requestLimit = Mempool.countLimit

  /// The unanswered requests of each connection, oldest first.
  private var open: [UInt64: [Digest]] = [:]
  private var waiting: [Digest: Set<UInt64>] = [:]
  /// The machines of the open connections, as far as the node has named them.
  private var machines: [UInt64: UInt64] = [:]
  private var shares = FairShares<UInt64>(countLimit: Self.requestLimit, factor: 3)

  var awaitedReplies: Int { waiting.count }

  /// The unanswered requests of all open connections.
  var openRequests: Int { shares.count }

  mutating func open(_ connection: UInt64) { if open[connection] == nil { open[connection] = [] } }

  mutating func open(_ connection: UInt64, on machine: UInt64) {
    if self.machine(of: connection) != machine { remove(connection) }
    open(connection)
    machines[connection] = machine
  }

  func isOpen(_ connection: UInt64) -> Bool { open[connection] != nil }

  func machine(of connection: UInt64) -> UInt64 { machines[connection] ?? connection }

  /// Does nothing if the connection has ended while its frame was checked.
  mutating func add(_ request: Digest, from connection: UInt64) {
    guard var requests = open.removeValue(forKey: connection) else { return }
    if waiting[request, default: []].insert(connection).inserted {
      let machine = machine(of: connection)
      let hasShare = shares.refusal(of: 0, for: machine) == nil
      if requests.count >= (hasShare ? Self.requestsPerConnection : 1) {
        forget(requests.removeFirst(), of: connection)
      }
      requests.append(request)
      shares.add(0, of: machine)
    }
    open[connection] = requests
  }

  /// The connections that get a reply. They no longer wait for one.
  mutating func takeReceivers(for request: Digest) -> [UInt64] {
    let receivers = waiting.removeValue(forKey: request)?.sorted() ?? []
    for connection in receivers {
      open[connection]?.removeAll { $0 == request }
      shares.remove(0, of: machine(of: connection))
    }
    return receivers
  }

  mutating func remove(_ connection: UInt64) {
    for request in open.removeValue(forKey: connection) ?? [] { forget(request, of: connection) }
    machines[connection] = nil
  }

  private mutating func forget(_ request: Digest, of connection: UInt64) {
    shares.remove(0, of: machine(of: connection))
    waiting[request]?.remove(connection)
    if waiting[request] == [] { waiting[request] = nil }
  }
}
