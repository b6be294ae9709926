/// A queue with several lanes, served by deficit round robin (Shreedhar & Varghese '95). A lane
/// with many items gets no more service than a lane with one, so that a flood delays only its own
/// lane.
///
/// All items are in one array and linked by index. Storage is reused: nothing is allocated once the
/// queue has reached its maximum length. Adding and removing take constant time; finding the next
/// item takes one step for each `quantum` of served size.
struct FairQueue<Item: Sendable>: Sendable {
  /// Identifies an item while it is in the queue.
  typealias Handle = Int32

  private static var none: Handle { -1 }

  private struct Node: Sendable {
    var item: Item?
    var size = 0
    var lane: Int32 = 0
    var next: Handle = -1
    var previous: Handle = -1
  }

  private struct Lane: Sendable {
    var head: Handle = -1
    var tail: Handle = -1
    /// The next lane in the ring of lanes with items.
    var follower: Int32 = -1
    var isInRing = false
    /// The size that the lane may still send in this turn. Negative if it was charged.
    var credit = 0
  }

  /// The credit that a lane receives in each turn.
  private let quantum: Int
  /// The minimum cost of an item.
  private let least: Int
  private var nodes: [Node] = []
  private var free: Handle = -1
  private var lanes: [Lane]
  /// The lane whose turn comes last; its follower is next. `none` if the queue is empty.
  private var last: Int32 = -1
  private(set) var count = 0

  init(lanes: Int = 0, quantum: Int, least: Int = 0) {
    self.quantum = quantum
    self.least = least
    self.lanes = Array(repeating: Lane(), count: lanes)
  }

  var isEmpty: Bool { count == 0 }

  /// Adds an item at the end of a lane. Creates the lane if necessary.
  mutating func append(_ item: Item, size: Int, to lane: Int) -> Handle {
    while lane >= lanes.count { lanes.append(Lane()) }
    let node = Node(item: item, size: size, lane: Int32(lane), previous: lanes[lane].tail)
    let handle = store(node)
    if lanes[lane].tail == Self.none {
      lanes[lane].head = handle
    } else {
      nodes[Int(lanes[lane].tail)].next = handle
    }
    lanes[lane].tail = handle
    count += 1
    if !lanes[lane].isInRing { join(Int32(lane)) }
    return handle
  }

  /// Removes an item from any position.
  mutating func remove(_ handle: Handle) -> Item? {
    let node = nodes[Int(handle)]
    let lane = Int(node.lane)
    if node.previous == Self.none {
      lanes[lane].head = node.next
    } else {
      nodes[Int(node.previous)].next = node.next
    }
    if node.next == Self.none {
      lanes[lane].tail = node.previous
    } else {
      nodes[Int(node.next)].previous = node.previous
    }
    nodes[Int(handle)] = Node(next: free)
    free = handle
    count -= 1
    return node.item
  }

  /// Removes and returns the next item, unless it is larger than `limit`. Lanes whose first item
  /// isn't ready lose their turn.
  mutating func next(
    atMost limit: Int = .max, where isReady: (Item, _ size: Int) -> Bool = { _, _ in true }
  ) -> (item: Item, size: Int, lane: Int, handle: Handle)? {
    // The first of the successive lanes that weren't ready.
    var skipped = Self.none
    while last != Self.none {
      let current = lanes[Int(last)].follower
      let lane = Int(current)
      let handle = lanes[lane].head
      guard handle != Self.none else {
        leaveRing()
        continue
      }
      let size = nodes[Int(handle)].size
      guard nodes[Int(handle)].item.map({ isReady($0, size) }) == true else {
        if skipped == current { return nil }
        if skipped == Self.none { skipped = current }
        last = current
        continue
      }
      skipped = Self.none
      guard size <= limit else { return nil }
      let cost = max(size, least)
      // A single lane neither waits for its turn nor pays for it.
      if current != last {
        guard lanes[lane].credit >= cost else {
          lanes[lane].credit += quantum
          last = current
          continue
        }
        lanes[lane].credit -= cost
      }
      guard let item = remove(handle) else { continue }
      if lanes[lane].head == Self.none { leaveRing() }
      return (item, size, lane, handle)
    }
    return nil
  }

  /// Charges a lane, which delays its next items while other lanes have some. `limit` bounds its
  /// debt.
  mutating func charge(_ lane: Int, _ cost: Int, limit: Int) {
    lanes[lane].credit = max(-limit, lanes[lane].credit - cost)
  }

  private mutating func store(_ node: Node) -> Handle {
    guard free != Self.none else {
      nodes.append(node)
      return Handle(nodes.count - 1)
    }
    let handle = free
    free = nodes[Int(handle)].next
    nodes[Int(handle)] = node
    return handle
  }

  private mutating func join(_ lane: Int32) {
    lanes[Int(lane)].isInRing = true
    // An empty lane loses its credit, but keeps its debt.
    lanes[Int(lane)].credit = min(0, lanes[Int(lane)].credit) + quantum
    if last == Self.none {
      lanes[Int(lane)].follower = lane
    } else {
      lanes[Int(lane)].follower = lanes[Int(last)].follower
      lanes[Int(last)].follower = lane
    }
    last = lane
  }

  /// Removes the current lane, which is empty, from the ring.
  private mutating func leaveRing() {
    let current = lanes[Int(last)].follower
    if current == last {
      last = Self.none
    } else {
      lanes[Int(last)].follower = lanes[Int(current)].follower
    }
    lanes[Int(current)].isInRing = false
    lanes[Int(current)].follower = Self.none
  }
}
