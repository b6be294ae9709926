/// The messages of the last heartbeats, which neighbours can request.
struct MessageHistory<Payload: Sendable>: Sendable {
  private struct Kept: Sendable {
    let message: GossipMessage<Payload>
    /// The neighbours that requested it, once per transmission.
    var sent: [NodeIndex] = []
  }

  /// The number of messages per heartbeat: as many as an announcement can have.
  private let limit: Int
  /// A ring buffer by heartbeat.
  private var windows: [[Kept]]
  /// The number of the present heartbeat.
  private var current: UInt32 = 0

  init(length: Int, limit: Int) {
    self.limit = limit
    windows = Array(repeating: [], count: length)
  }

  /// Returns the message's position, or nil if there is no room.
  mutating func keep(_ message: GossipMessage<Payload>) -> (window: UInt32, offset: UInt32)? {
    let ring = Int(current) % windows.count
    guard windows[ring].count < limit else { return nil }
    windows[ring].append(Kept(message: message))
    return (current, UInt32(windows[ring].count - 1))
  }

  /// A requested message; nil if it is too old or was sent to the neighbour too often.
  mutating func give(
    window: UInt32, offset: UInt32, to peer: NodeIndex, times: Int
  ) -> GossipMessage<Payload>? {
    guard current &- window < windows.count else { return nil }
    let ring = Int(window) % windows.count
    let offset = Int(offset)
    guard offset < windows[ring].count else { return nil }
    guard windows[ring][offset].sent.count(where: { $0 == peer }) < times else { return nil }
    windows[ring][offset].sent.append(peer)
    return windows[ring][offset].message
  }

  /// Newest heartbeat first.
  func ids(of topic: Topic, heartbeats: Int) -> [MessageID] {
    var ids: [MessageID] = []
    for age in 0..<min(heartbeats, Int(clamping: UInt64(current) + 1)) {
      let window = windows[(Int(current) - age) % windows.count]
      for kept in window where kept.message.topic == topic { ids.append(kept.message.id) }
    }
    return ids
  }

  var isEmpty: Bool { windows.allSatisfy(\.isEmpty) }

  /// Starts a heartbeat and removes the oldest one.
  mutating func shift() {
    current &+= 1
    windows[Int(current) % windows.count] = []
  }
}
