import Witan

/// A bearer token of a node's *door*, and the client key with which the node signs that token's
/// calls.
///
/// The door offers the application's commands, queries, rows and events as JSON-RPC methods.
/// `Documentation/Build/Door.md` describes them.
public struct DoorKey: Sendable {
  public let token: String
  /// No other node or client may use this key. Several tokens of one node can share it.
  public let key: Ed25519.SecretKey

  public init(token: String, key: Ed25519.SecretKey) {
    self.token = token
    self.key = key
  }
}
