import WitanCrypto

/// The connections over which each client expects replies.
///
/// Anyone can repeat a client's frame, and would then receive its replies, too. So a key may have
/// several connections, and a connection several keys. The latest of each are kept.
struct ClientConnections {
  private static let connectionsPerKey = 16
  static let keysPerConnection = 64

  private var connections: [PublicKey: [UInt64]] = [:]
  private var keys: [UInt64: [PublicKey]] = [:]

  func connections(of key: PublicKey) -> [UInt64] { connections[key] ?? [] }

  mutating func open(_ connection: UInt64) {
    if keys[connection] == nil { keys[connection] = [] }
  }

  /// Does nothing if the connection has ended while its frame was checked.
  mutating func add(_ connection: UInt64, of key: PublicKey) {
    guard let others = keys[connection], others.last != key else { return }
    remove(connection, of: key)
    connections[key, default: []].append(connection)
    keys[connection]?.append(key)
    if let list = connections[key], list.count > Self.connectionsPerKey { remove(list[0], of: key) }
    if let list = keys[connection], list.count > Self.keysPerConnection {
      remove(connection, of: list[0])
    }
  }

  mutating func remove(_ connection: UInt64) {
    for key in keys.removeValue(forKey: connection) ?? [] { remove(connection, of: key) }
  }

  private mutating func remove(_ connection: UInt64, of key: PublicKey) {
    keys[connection]?.removeAll { $0 == key }
    connections[key]?.removeAll { $0 == connection }
    if connections[key] == [] { connections[key] = nil }
  }
}
