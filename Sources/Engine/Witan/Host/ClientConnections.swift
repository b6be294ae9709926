/// The connections over which clients expect replies and answers.
///
/// Anyone with a client's frame, as from a receipt, can repeat it, and must neither take its reply away
/// nor see later ones. So each connection gets one reply to each call that it delivered, and no other.
struct ClientConnections {
  /// Identifies a request or query.
  struct Call: Hashable {
    let key: PublicKey
    let number: UInt64
    var isQuery = false
  }

  /// Beyond this number the oldest is forgotten.
  static let callsPerConnection = 256

  /// The unanswered calls of each connection, oldest first.
  private var open: [UInt64: [Call]] = [:]
  private var waiting: [Call: Set<UInt64>] = [:]

  mutating func open(_ connection: UInt64) { if open[connection] == nil { open[connection] = [] } }

  /// Does nothing if the connection has ended while its frame was checked.
  mutating func add(_ call: Call, from connection: UInt64) {
    guard var calls = open.removeValue(forKey: connection) else { return }
    if waiting[call, default: []].insert(connection).inserted { calls.append(call) }
    if calls.count > Self.callsPerConnection { forget(calls.removeFirst(), of: connection) }
    open[connection] = calls
  }

  /// The connections that get a reply or answer. They no longer wait for one.
  mutating func takeReceivers(for call: Call) -> [UInt64] {
    let receivers = waiting.removeValue(forKey: call)?.sorted() ?? []
    for connection in receivers { open[connection]?.removeAll { $0 == call } }
    return receivers
  }

  mutating func remove(_ connection: UInt64) {
    for call in open.removeValue(forKey: connection) ?? [] { forget(call, of: connection) }
  }

  private mutating func forget(_ call: Call, of connection: UInt64) {
    waiting[call]?.remove(connection)
    if waiting[call] == [] { waiting[call] = nil }
  }
}
