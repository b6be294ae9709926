/// A bounded queue for the work of clients. Machines take turns, so further connections get a
/// machine no further service. Within its turns, its connections take turns.
///
/// A connection may fill half of the free room, and a machine three quarters.
struct ClientQueue<Item: Sendable>: Sendable {
  struct Entry: Sendable {
    let item: Item
    let size: Int
    let connection: UInt64
    let machine: UInt64
  }

  private struct Machine: Sendable {
    var entries = FairQueue<Entry>(quantum: ClientQueue.quantum)
    var connections = FairShares<UInt64>()
    var isLarge = false
  }

  /// The service in one turn: bytes of frames, or microseconds of queries.
  static var quantum: Int { 2_048 }

  /// One turn of its machine for each entry.
  private var turns = FairQueue<UInt64>(quantum: Self.quantum)
  /// By the lane in `turns`.
  private var machines: [Machine] = []
  private var connectionShares: FairShares<UInt64>
  private var machineShares: FairShares<UInt64>

  init(countLimit: Int, byteLimit: Int) {
    connectionShares = FairShares(countLimit: countLimit, byteLimit: byteLimit)
    machineShares = FairShares(countLimit: countLimit, byteLimit: byteLimit, factor: 3)
  }

  /// Changes the room. Waiting entries stay.
  mutating func limitBytes(to limit: Int) {
    connectionShares.byteLimit = limit
    machineShares.byteLimit = limit
  }

  var count: Int { turns.count }
  var isEmpty: Bool { turns.isEmpty }
  var bytes: Int { machineShares.bytes }

  func count(from machine: UInt64) -> Int { machineShares.count(of: machine) }

  /// Adds an entry that needs this much service. Returns the reason if it has no room.
  mutating func add(_ entry: Entry, service: Int) -> FairShares<UInt64>.Refusal? {
    let size = entry.size
    if let refusal = connectionShares.refusal(of: size, for: entry.connection)
      ?? machineShares.refusal(of: size, for: entry.machine)
    {
      return refusal
    }
    connectionShares.add(size, of: entry.connection)
    let lane = machineShares.add(size, of: entry.machine)
    while lane >= machines.count { machines.append(Machine()) }
    let innerLane = machines[lane].connections.add(size, of: entry.connection)
    _ = machines[lane].entries.append(entry, size: service, to: innerLane)
    if machines[lane].entries.count > 16 { machines[lane].isLarge = true }
    _ = turns.append(entry.machine, size: service, to: lane)
    return nil
  }

  /// Removes and returns the next entry of a machine that is ready for about this much service.
  mutating func next(where isReady: (_ machine: UInt64, _ service: Int) -> Bool) -> Entry? {
    guard let lane = turns.next(where: isReady)?.lane,
      let entry = machines[lane].entries.next()?.item
    else { return nil }
    connectionShares.remove(entry.size, of: entry.connection)
    machineShares.remove(entry.size, of: entry.machine)
    machines[lane].connections.remove(entry.size, of: entry.connection)
    // Otherwise each lane would keep the memory of its longest queue.
    if machines[lane].isLarge, machines[lane].entries.isEmpty { machines[lane] = Machine() }
    return entry
  }
}
