import Witan

/// The frames that a connection carries.
///
/// Votes have a connection of their own, so that they never wait behind a state of many megabytes.
package enum ConnectionPurpose: String, CaseIterable, Sendable {
  case votes
  case bulk
  /// The calls that members forward for their clients, and the responses. They have their own queue,
  /// so that they can't displace blocks or pages.
  case calls
  case client
  /// From a follower to one of its sources.
  case feed

  /// Whether this is the connection by which two parties count as connected.
  var isPrimary: Bool { self != .bulk && self != .calls }

  /// The bytes that may wait to be sent, unless ``FrameLimits`` are given.
  package var queueLimit: Int {
    switch self {
    case .votes: 8 << 20
    case .feed: 512 << 10
    case .bulk: 64 << 20
    case .calls, .client: 4 << 20
    }
  }

  /// The name of the protocol in the TLS handshake (ALPN). It contains the network's digest, so
  /// that nodes of different networks can't connect.
  func protocolName(of chain: Digest) -> [UInt8] {
    Array("witan/1 \(rawValue) \(chain.hex)".utf8)
  }
}

/// The reason why a connection ended.
package struct ConnectionError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The other side has refused the name of the protocol, which contains the network's digest.
  package static let otherNetwork = Self("it belongs to a network with another genesis")
  /// The connection has vanished without a reset, as when a NAT restarts.
  static let replaced = Self("it got no answers, and a new connection does")

  package let description: String

  package init(_ description: String) { self.description = description }
}
