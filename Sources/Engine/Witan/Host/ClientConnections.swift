/// The connections over which clients expect replies, by the digests of their requests.
///
/// Anyone who has a copy of a client's request, for example from a receipt, can send it again. That
/// must neither divert the client's reply nor reveal the replies to the client's later requests.
/// Replies are therefore routed by request, not by client: each connection gets one reply to each
/// request that it delivered, and no other.
struct ClientConnections {
  private typealias Queue = FairQueue<UInt64, (request: Digest, connection: UInt64)>

  /// The open connections, with their unanswered requests.
  private var open: [UInt64: (address: UInt64, tickets: [Digest: Queue.Ticket])] = [:]
  private var waiting: [Digest: Set<UInt64>] = [:]
  /// The unanswered requests, grouped by the client's address. Beyond `places` entries, the address
  /// with the most loses its oldest one, whose caller may have given up.
  private var unanswered = Queue()
  var places = AdmissionLimits.requests

  var count: Int { open.count }
  /// The open connections that aren't lanes of members.
  // any order: they are counted
  var directCount: Int { open.keys.count { Tunnel.owner(of: $0) == nil } }
  var awaitedReplies: Int { waiting.count }

  mutating func open(_ connection: UInt64) {
    if !isOpen(connection) { open[connection] = (connection, [:]) }
  }

  mutating func open(_ connection: UInt64, on address: UInt64) {
    open[connection, default: (address, [:])].address = address
  }

  func isOpen(_ connection: UInt64) -> Bool { open[connection] != nil }

  func address(of connection: UInt64) -> UInt64 { open[connection]?.address ?? connection }

  /// Records that a connection expects the reply to a request. Does nothing if the connection has
  /// closed while the request was being verified.
  mutating func add(_ request: Digest, from connection: UInt64) {
    guard isOpen(connection) else { return }
    forget(request, of: connection)
    waiting[request, default: []].insert(connection)
    let ticket = unanswered.append((request, connection), of: address(of: connection))
    open[connection]?.tickets[request] = ticket
    if let old = unanswered.evict(beyond: places, oldest: { _ in true }) {
      forget(old.request, of: old.connection)
    }
  }

  func receivers(for request: Digest) -> [UInt64] { waiting[request]?.sorted() ?? [] }

  /// Returns the connections that wait for the reply to a request, and marks them as answered.
  mutating func takeReceivers(for request: Digest) -> [UInt64] {
    let receivers = receivers(for: request)
    for connection in receivers { forget(request, of: connection) }
    return receivers
  }

  mutating func remove(_ connection: UInt64) {
    for request in open[connection]?.tickets.keys.sorted() ?? [] { forget(request, of: connection) }
    open[connection] = nil
  }

  private mutating func forget(_ request: Digest, of connection: UInt64) {
    guard let ticket = open[connection]?.tickets.removeValue(forKey: request) else { return }
    unanswered.remove(ticket)
    waiting[request]?.remove(connection)
    if waiting[request]?.isEmpty == true { waiting[request] = nil }
  }
}
