import Witan

/// The connections over which clients expect replies and answers.
///
/// Anyone can repeat a client's frame, and must not take its reply away with that. So each connection
/// that delivered a call gets one reply to it. The key's latest connection gets all replies, because a
/// request may reach this replica only in a block.
struct ClientConnections {
  /// Identifies a request or query.
  struct Call: Hashable {
    let key: PublicKey
    let number: UInt64
    var isQuery = false
  }

  /// The keys and the unanswered calls of a connection, oldest first.
  private struct Traffic {
    var keys: [PublicKey] = []
    var calls: [Call] = []
  }

  /// Beyond these numbers the oldest is forgotten.
  static let keysPerConnection = ByteClient.sharingLimit
  static let callsPerConnection = 256

  private var open: [UInt64: Traffic] = [:]
  private var waiting: [Call: Set<UInt64>] = [:]
  private var latest: [PublicKey: UInt64] = [:]

  mutating func open(_ connection: UInt64) {
    if open[connection] == nil { open[connection] = Traffic() }
  }

  /// Does nothing if the connection has ended while its frame was checked.
  mutating func add(_ call: Call, from connection: UInt64) {
    guard var traffic = open.removeValue(forKey: connection) else { return }
    if waiting[call, default: []].insert(connection).inserted { traffic.calls.append(call) }
    if traffic.calls.count > Self.callsPerConnection {
      forget(traffic.calls.removeFirst(), of: connection)
    }
    if !call.isQuery { latest[call.key] = connection }
    traffic.keys.removeAll { $0 == call.key }
    traffic.keys.append(call.key)
    if traffic.keys.count > Self.keysPerConnection {
      forget(traffic.keys.removeFirst(), of: connection)
    }
    open[connection] = traffic
  }

  /// The connections that get a reply or answer. They no longer wait for one.
  mutating func takeReceivers(for call: Call) -> Set<UInt64> {
    var receivers = waiting.removeValue(forKey: call) ?? []
    for connection in receivers { open[connection]?.calls.removeAll { $0 == call } }
    if !call.isQuery, let connection = latest[call.key] { receivers.insert(connection) }
    return receivers
  }

  mutating func remove(_ connection: UInt64) {
    guard let traffic = open.removeValue(forKey: connection) else { return }
    for call in traffic.calls { forget(call, of: connection) }
    for key in traffic.keys { forget(key, of: connection) }
  }

  private mutating func forget(_ call: Call, of connection: UInt64) {
    waiting[call]?.remove(connection)
    if waiting[call] == [] { waiting[call] = nil }
  }

  private mutating func forget(_ key: PublicKey, of connection: UInt64) {
    if latest[key] == connection { latest[key] = nil }
  }
}
