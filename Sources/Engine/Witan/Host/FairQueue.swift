/// The queue in front of each resource that senders share.
///
/// Each sender has a lane, in which its items keep their order. The lanes get equal service, by the
/// cost of their items (self-clocked fair queueing, Golestani '94). So a cheap item overtakes the
/// backlog of another sender, and a sender that is alone gets everything. If the queue exceeds its
/// room, the sender that holds most gives way.
///
/// Costs are only estimates, which a hostile sender can mislead. So a new lane also has a deadline: it
/// is served once as many items have left the queue as there were lanes before it.
package struct FairQueue<Key: Hashable & Sendable, Item: Sendable>: Sendable {
  /// Identifies an item while it is in the queue.
  package struct Ticket: Sendable {
    package let key: Key
    fileprivate let number: Int
  }

  private struct Entry: Sendable {
    /// Nil if it was removed from the middle of its lane.
    var item: Item?
    let number: Int
    let cost: Int
    let size: Int
  }

  /// The service after which a lane's first item is due. The number breaks ties.
  private typealias Due = (service: Int, number: Int)

  private struct Lane: Sendable {
    /// The first and the last one have an item.
    var entries: ArraySlice<Entry> = []
    var count = 0
    var size = 0
    var due: Due
    /// The part of its first item's cost for which the next one waits.
    var debt: Int
    /// The number of the item with which it began. Nil once it has been served.
    var beganWith: Int?

    mutating func remove(_ number: Int) -> Entry? {
      let index = entries.firstIndex(sortedBy: { $0.number >= number })
      guard index < entries.endIndex, case let entry = entries[index], entry.number == number,
        entry.item != nil
      else { return nil }
      entries[index].item = nil
      count -= 1
      size -= entry.size
      while let first = entries.first, first.item == nil { entries.removeFirst() }
      while let last = entries.last, last.item == nil { entries.removeLast() }
      // A slice keeps the storage before its start.
      if entries.endIndex > 2 * count + 16 { entries = entries.filter { $0.item != nil }[...] }
      return entry
    }
  }

  private var lanes: [Key: Lane] = [:]
  /// The lanes, the next one first.
  private var order: [(due: Due, key: Key)] = []
  /// The service that a lane has had if it was never empty.
  private var service = 0
  /// The lanes that haven't been served yet, oldest first, with their deadlines in `departures`.
  private var newLanes: [(number: Int, key: Key, deadline: Int)] = []
  private var lastNumber = 0
  package private(set) var count = 0
  package private(set) var size = 0

  package init() {}

  package var isEmpty: Bool { count == 0 }

  /// The number of items that have left, whether they were served here or not. A backup's queue loses
  /// those that the leader has proposed, and its deadlines must pass meanwhile.
  private var departures: Int { lastNumber - count }

  private var overdueLane: Key? {
    newLanes.first.flatMap { $0.deadline <= departures ? $0.key : nil }
  }

  /// The item that `next()` would return.
  package var first: Item? { (overdueLane ?? order.first?.key).flatMap { oldest(of: $0) } }

  package func oldest(of key: Key) -> Item? { lanes[key]?.entries.first?.item }

  package func count(ofLanes matches: (Key) -> Bool) -> Int { order.count { matches($0.key) } }

  /// Oldest first.
  package func items(of key: Key) -> some Sequence<Item> {
    (lanes[key]?.entries ?? []).lazy.compactMap(\.item)
  }

  /// `cost` is the service that the item needs, and `size` the room that it takes.
  @discardableResult
  package mutating func append(_ item: Item, of key: Key, cost: Int = 1, size: Int = 1) -> Ticket {
    lastNumber += 1
    count += 1
    self.size += size
    let entry = Entry(item: item, number: lastNumber, cost: cost, size: size)
    if let index = lanes.index(forKey: key) {
      lanes.values[index].entries.append(entry)
      lanes.values[index].count += 1
      lanes.values[index].size += size
    } else {
      newLanes.append((lastNumber, key, deadline: departures + order.count))
      // A new lane never begins behind all others. Its next item makes up for that.
      let due = (service: min(service + cost, order.last?.due.service ?? .max), number: lastNumber)
      let debt = min(cost, service + cost - due.service)
      lanes[key] = Lane(
        entries: [entry], count: 1, size: size, due: due, debt: debt, beganWith: lastNumber)
      order.insert((due, key), at: place(of: due))
    }
    return Ticket(key: key, number: lastNumber)
  }

  /// Removes the next item. A lane whose first item isn't ready keeps its place.
  package mutating func next(where isReady: (Key, Item) -> Bool = { _, _ in true }) -> Item? {
    if let key = overdueLane, let item = serve(key, isInTurn: false, if: isReady) { return item }
    for index in order.indices {
      if let item = serve(order[index].key, isInTurn: true, if: isReady) { return item }
    }
    return nil
  }

  private mutating func serve(_ key: Key, isInTurn: Bool, if isReady: (Key, Item) -> Bool) -> Item?
  {
    guard let index = lanes.index(forKey: key), let entry = lanes.values[index].entries.first,
      let item = entry.item, isReady(key, item)
    else { return nil }
    let due = lanes.values[index].due.service
    if isInTurn { service = max(service, due) }
    endDeadline(ofLaneAt: index)
    return remove(Ticket(key: key, number: entry.number), servedAt: max(service, due))
  }

  private mutating func endDeadline(ofLaneAt index: [Key: Lane].Index) {
    guard let number = lanes.values[index].beganWith.take() else { return }
    newLanes.remove(at: newLanes.firstIndex(sortedBy: { $0.number >= number }))
  }

  /// Delays the waiting items of a sender by a cost that wasn't known in advance.
  package mutating func charge(_ cost: Int, to key: Key) {
    // If the sender has no item, the cost delays all lanes that begin later. Otherwise it could escape
    // each charge by sending one item at a time, and overtake a charged lane again and again.
    guard let due = lanes[key]?.due else { return service += cost }
    guard order.count > 1 else { return }
    move(key, from: due, to: (due.service + cost, due.number))
  }

  /// Returns nil if the item has already left.
  @discardableResult
  package mutating func remove(_ ticket: Ticket) -> Item? { remove(ticket, servedAt: nil) }

  /// If the queue exceeds this room, removes an item of the sender that holds most. That is its
  /// latest one, unless the oldest is wanted.
  package mutating func evict(beyond room: Int, oldest: Bool = false) -> Item? {
    guard size > room else { return nil }
    // any order: no two lanes have the same number
    let ticket = lanes.max { ($0.1.size, $0.1.due.number) < ($1.1.size, $1.1.due.number) }
      .flatMap { key, lane in
        (oldest ? lane.entries.first : lane.entries.last).map {
          Ticket(key: key, number: $0.number)
        }
      }
    return ticket.flatMap { remove($0) }
  }

  private mutating func remove(_ ticket: Ticket, servedAt served: Int?) -> Item? {
    guard let index = lanes.index(forKey: ticket.key),
      let entry = lanes.values[index].remove(ticket.number)
    else { return nil }
    count -= 1
    size -= entry.size
    let due = lanes.values[index].due
    guard let first = lanes.values[index].entries.first else {
      endDeadline(ofLaneAt: index)
      lanes.remove(at: index)
      order.remove(at: place(of: due))
      return entry.item
    }
    if entry.number == due.number {
      let debt = exchange(&lanes.values[index].debt, with: 0)
      let start = debt + (served ?? due.service - entry.cost)
      move(ticket.key, from: due, to: (start + first.cost, first.number))
    }
    return entry.item
  }

  private mutating func move(_ key: Key, from old: Due, to new: Due) {
    order.remove(at: place(of: old))
    order.insert((new, key), at: place(of: new))
    lanes[key]?.due = new
  }

  private func place(of due: Due) -> Int { order.firstIndex(sortedBy: { $0.due >= due }) }
}

extension RandomAccessCollection where Index == Int {
  /// Bisects a collection in which the matching elements come last.
  fileprivate func firstIndex(sortedBy matches: (Element) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = (low + high) / 2
      if matches(self[middle]) { high = middle } else { low = middle + 1 }
    }
    return low
  }
}
