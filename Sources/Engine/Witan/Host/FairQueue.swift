/// The queue in front of each resource that senders share.
///
/// Each sender has a lane, in which its items keep their order. The lanes get equal service, by the
/// cost of their items (self-clocked fair queueing, Golestani '94). So a cheap item overtakes the
/// backlog of another sender, and a sender that is alone gets everything. If the queue exceeds its
/// room, the sender that holds most gives way.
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
  private var lastNumber = 0
  package private(set) var count = 0
  package private(set) var size = 0

  package init() {}

  package var isEmpty: Bool { count == 0 }

  /// The item that `next()` would return.
  package var first: Item? { order.first.flatMap { oldest(of: $0.key) } }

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
      // Costs are estimates, so a new lane waits for at most one item of each other lane.
      let due = (service: min(service + cost, order.last?.due.service ?? .max), number: lastNumber)
      let debt = min(cost, service + cost - due.service)
      lanes[key] = Lane(entries: [entry], count: 1, size: size, due: due, debt: debt)
      order.insert((due, key), at: place(of: due))
    }
    return Ticket(key: key, number: lastNumber)
  }

  /// Removes the next item. A lane whose first item isn't ready keeps its place.
  package mutating func next(where isReady: (Key, Item) -> Bool = { _, _ in true }) -> Item? {
    for index in order.indices {
      let (due, key) = order[index]
      guard let entry = lanes[key]?.entries.first, let item = entry.item, isReady(key, item) else {
        continue
      }
      service = max(service, due.service)
      return remove(Ticket(key: key, number: entry.number), isServed: true)
    }
    return nil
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
  package mutating func remove(_ ticket: Ticket) -> Item? { remove(ticket, isServed: false) }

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

  private mutating func remove(_ ticket: Ticket, isServed: Bool) -> Item? {
    guard let index = lanes.index(forKey: ticket.key),
      let entry = lanes.values[index].remove(ticket.number)
    else { return nil }
    count -= 1
    size -= entry.size
    let due = lanes.values[index].due
    guard let first = lanes.values[index].entries.first else {
      lanes.remove(at: index)
      order.remove(at: place(of: due))
      return entry.item
    }
    if entry.number == due.number {
      let debt = exchange(&lanes.values[index].debt, with: 0)
      let start = debt + (isServed ? service : due.service - entry.cost)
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
