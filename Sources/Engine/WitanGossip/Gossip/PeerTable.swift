import Witan

/// A node's neighbours. Each has a slot for as long as it is connected, so that sets of neighbours
/// are bit sets.
struct PeerTable: Sendable {
  struct Peer: Sendable {
    let node: NodeIndex
    let isOutbound: Bool
    /// Announcements received since the last heartbeat.
    var haves = 0
    /// Messages requested from it since the last heartbeat.
    var asked = 0
    /// Messages that it requested since the last heartbeat.
    var wants = 0
    /// Whether its connection is being closed. Its messages are ignored.
    var isBanned = false
  }

  private var peers: [Peer] = []
  private(set) var slots = SlotSet()
  private var free: [Int] = []
  /// Node numbers in ascending order, with the slot of each for a binary search.
  private var order: [Int32] = []
  private var indexes: [Int32] = []

  func slot(of node: NodeIndex) -> Int? {
    let position = position(of: node.rawValue)
    guard position < order.count, order[position] == node.rawValue else { return nil }
    return Int(indexes[position])
  }

  subscript(slot: Int) -> Peer {
    get { peers[slot] }
    set { peers[slot] = newValue }
  }

  /// Adds a new neighbour and returns its slot.
  mutating func insert(_ node: NodeIndex, isOutbound: Bool) -> Int {
    let peer = Peer(node: node, isOutbound: isOutbound)
    let slot = free.popLast() ?? peers.count
    if slot == peers.count { peers.append(peer) } else { peers[slot] = peer }
    slots.insert(slot)
    let position = position(of: node.rawValue)
    order.insert(node.rawValue, at: position)
    indexes.insert(Int32(slot), at: position)
    return slot
  }

  mutating func remove(_ slot: Int) {
    let position = position(of: peers[slot].node.rawValue)
    order.remove(at: position)
    indexes.remove(at: position)
    slots.remove(slot)
    free.append(slot)
  }

  /// The number of smaller node numbers.
  private func position(of number: Int32) -> Int {
    var low = 0
    var high = order.count
    while low < high {
      let middle = (low + high) / 2
      if order[middle] < number { low = middle + 1 } else { high = middle }
    }
    return low
  }
}

/// The neighbours of a topic.
struct TopicState: Sendable {
  /// The time until which a neighbour may not be grafted. Kept by number, so that it survives a
  /// reconnection.
  struct Backoff: Sendable {
    let peer: NodeIndex
    var until: Micros
  }

  /// Enough for a mesh of D_high that is replaced every second for a minute.
  static let backoffLimit = 1_024

  let topic: Topic
  /// Whether this node subscribes to the topic.
  var isJoined = false
  var subscribers = SlotSet()
  var mesh = SlotSet()
  /// The neighbours that get this node's messages while it doesn't subscribe.
  var fanout = SlotSet()
  var lastPublished: Micros = 0
  var backoffs: [Backoff] = []

  mutating func dismiss(_ slot: Int) {
    subscribers.remove(slot)
    mesh.remove(slot)
    fanout.remove(slot)
  }

  func backoff(of peer: NodeIndex) -> Micros? { backoffs.first { $0.peer == peer }?.until }
}
