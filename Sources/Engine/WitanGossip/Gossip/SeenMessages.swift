import Witan

/// Recently seen messages, limited by age and number.
///
/// Entries are in a ring buffer by arrival, with a hash table of open addressing for lookups. No
/// iteration order depends on a hash.
struct SeenMessages: Sendable {
  struct Entry: Sendable {
    let id: MessageID
    let arrived: Micros
    /// The neighbour that sent it first, or this node.
    let first: NodeIndex
    /// The position in the history, if the message was accepted.
    var window: UInt32
    var offset: UInt32
    var verdict: Status
  }

  enum Status: UInt8 { case pending, accepted, ignored, rejected }

  /// Enough for 500 messages per second for two minutes; at most 3 MiB.
  static let limit = 1 << 16

  private var ring: [Entry] = []
  /// The size of the ring buffer: zero or a power of two.
  private var capacity = 0
  private var oldest = 0
  private(set) var count = 0
  /// Positions in the ring buffer plus 1; 0 for free slots. Twice as large as the ring buffer, to
  /// keep searches short.
  private var table: [UInt32] = []
  /// A secret, so that an attacker can't create messages that collide in the table.
  private let salt: UInt64

  init(salt: UInt64) { self.salt = salt }

  func find(_ id: MessageID) -> Int? {
    guard !table.isEmpty else { return nil }
    var probe = home(of: id)
    while table[probe] != 0 {
      let offset = Int(table[probe]) - 1
      if ring[offset].id == id { return offset }
      probe = (probe + 1) & (table.count - 1)
    }
    return nil
  }

  subscript(offset: Int) -> Entry {
    get { ring[offset] }
    set { ring[offset] = newValue }
  }

  /// Inserts a new message, and removes the oldest one if the buffer is full.
  mutating func insert(_ entry: Entry) {
    if count == Self.limit { removeOldest() }
    if count == capacity { grow() }
    let offset = (oldest + count) & (capacity - 1)
    if offset == ring.count { ring.append(entry) } else { ring[offset] = entry }
    count += 1
    enter(offset)
  }

  mutating func removeAll(before time: Micros) {
    while count > 0, ring[oldest].arrived < time { removeOldest() }
  }

  private func home(of id: MessageID) -> Int {
    let mixed = (id.rawValue ^ salt) &* 0x9e37_79b9_7f4a_7c15
    return Int(truncatingIfNeeded: mixed >> 32) & (table.count - 1)
  }

  private mutating func enter(_ offset: Int) {
    var probe = home(of: ring[offset].id)
    while table[probe] != 0 { probe = (probe + 1) & (table.count - 1) }
    table[probe] = UInt32(offset + 1)
  }

  private mutating func grow() {
    let entries = (0..<count).map { ring[(oldest + $0) & (capacity - 1)] }
    capacity = max(16, 2 * capacity)
    ring = entries
    ring.reserveCapacity(capacity)
    oldest = 0
    table = [UInt32](repeating: 0, count: 2 * capacity)
    for offset in 0..<count { enter(offset) }
  }

  /// Removes the oldest entry, and moves back the entries that had been displaced by it.
  private mutating func removeOldest() {
    let mask = table.count - 1
    var hole = home(of: ring[oldest].id)
    while table[hole] != UInt32(oldest + 1) { hole = (hole + 1) & mask }
    var probe = (hole + 1) & mask
    while table[probe] != 0 {
      let home = home(of: ring[Int(table[probe]) - 1].id)
      // An entry may move to the hole unless its home slot lies after it.
      if (probe - home) & mask >= (probe - hole) & mask {
        table[hole] = table[probe]
        hole = probe
      }
      probe = (probe + 1) & mask
    }
    table[hole] = 0
    oldest = (oldest + 1) & (capacity - 1)
    count -= 1
  }
}
