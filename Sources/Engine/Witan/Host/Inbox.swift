/// A bounded queue of unverified frames that is fair between replicas and between clients (F46).
///
/// ```
///   connections ──frames──▶ Inbox ──fairly──▶ Verifier (worker pool) ──Verified──▶ Replica
/// ```
///
/// The inbox holds frames, not messages, because decoding a frame before its sender's turn would be
/// free work for a flood. (A simulator that doesn't encode messages stores them instead, with their
/// sizes.) The sender of a frame is the authenticated peer of its *connection*: the frame's own
/// claims aren't checked yet.
///
/// Each member has its own lane, all other replicas share one, and each machine of clients
/// with waiting frames has one.
/// - A lane is limited in frames and bytes (`InboxRoom`), so that a flood displaces only its own
///   frames.
/// - Lanes take turns by bytes, which is roughly the cost of verification: one signature per
///   hundred bytes.
/// - While both wait, replicas and clients each get half of the service, as in Aardvark (NSDI '09).
///   Neither can block the other.
/// - Frames that exceed a replica's own room may use a shared overflow area. When it is full,
///   replicas that were served there last give way to those that were served there longer ago. So
///   each replica that keeps trying gets a place before any other is served twice, and a new-view
///   arrives whatever others send.
/// - All clients share one room. A connection may use at most as much as is free, and a machine
/// three
///   times as much, so that newcomers always find some.
package struct Inbox<Frame: Sendable>: Sendable {
  /// The reason why a frame was dropped. Its sender repeats it when a timer fires.
  package enum DropReason: Int, CaseIterable, Sendable, CustomStringConvertible {
    /// The frame is longer than any valid one.
    case tooLong
    /// The sender has too many waiting frames.
    case tooMany
    /// The sender has too many waiting bytes.
    case tooMuch
    /// The shared room is full, and other senders have priority.
    case crowded
    /// The frame was accepted, but then gave way to another replica's.
    case displaced

    package var description: String {
      switch self {
      case .tooLong: "the frame exceeds the size limit"
      case .tooMany: "its sender has too many waiting frames"
      case .tooMuch: "its sender has too many waiting bytes"
      case .crowded: "the shared room is full; send it again later"
      case .displaced: "it was dropped to make room for another replica's frame"
      }
    }
  }

  /// Counts of a sender's frames.
  package struct Tally: Equatable, Sendable {
    /// The number of accepted frames.
    package fileprivate(set) var kept: UInt64 = 0
    /// The number of frames that the verifier or the replica refused later.
    package fileprivate(set) var refused: UInt64 = 0
    private var dropped = SIMD8<UInt64>()

    /// The number of frames that were dropped for this reason.
    package fileprivate(set) subscript(reason: DropReason) -> UInt64 {
      get { dropped[reason.rawValue] }
      set { dropped[reason.rawValue] = newValue }
    }
  }

  typealias Taken = (frame: Frame, source: FrameSource, owner: WorkAccount.Owner)

  private struct Entry: Sendable {
    let frame: Frame
    let sender: ReplicaID
    let isInOverflow: Bool
  }

  /// The room of a member, or the one that all other replicas share.
  private struct Lane: Sendable {
    var frames = 0
    var bytes = 0
    /// The time, on `overflowClock`, at which a frame of this lane was last taken from the overflow
    /// area.
    var servedInOverflow: UInt64 = 0
    var tally = Tally()
  }

  private struct OverflowEntry: Sendable {
    let handle: FairQueue<Entry>.Handle
    let lane: Int
    let size: Int
  }

  /// The bytes of a turn: eight or nine votes, a third of a millisecond of verification.
  private static var quantum: Int { 2_048 }
  /// The extra cost of a frame that no correct replica sends: as much service as 64 votes.
  private static var penalty: Int { 1 << 14 }
  /// The maximum debt of a lane.
  private static var debtLimit: Int { 1 << 18 }

  package private(set) var room: InboxRoom
  private let parameters: Parameters
  private var members: Membership
  private var peers: FairQueue<Entry>
  private var lanes: [Lane]
  private var overflow: [OverflowEntry] = []
  private var overflowBytes = 0
  private var overflowClock: UInt64 = 0
  private var clients: ClientQueue<Frame>
  private var clientTally = Tally()
  /// The bytes that clients were served beyond what replicas were, since both have been waiting.
  private var lead = 0
  /// The number of waiting bytes, including the overhead of each frame.
  package private(set) var bytes = 0

  package init(members: Membership, parameters: Parameters) {
    self.members = members
    self.parameters = parameters
    room = InboxRoom(members: members.count, parameters: parameters)
    peers = FairQueue(lanes: members.count + 1, quantum: Self.quantum)
    lanes = Array(repeating: Lane(), count: members.count + 1)
    clients = ClientQueue(countLimit: room.clientFrames, byteLimit: room.clientBytes)
  }

  package var count: Int { peers.count + clients.count }
  package var isEmpty: Bool { count == 0 }

  func hasFrames(from machine: UInt64) -> Bool { clients.count(from: machine) > 0 }

  /// The counts of a replica's frames, or of all clients' frames together: the number of clients
  /// isn't bounded.
  package func tally(of source: FrameSource) -> Tally {
    switch source {
    case .replica(let id): lanes[lane(of: id)].tally
    case .client: clientTally
    }
  }

  /// Adds a frame of `length` bytes. Returns the reason if it was dropped. By default a client's
  /// connection is the only one of its machine.
  @specialized(where Frame == [UInt8])
  package mutating func add(
    _ frame: Frame, bytes length: Int, from source: FrameSource, on machine: UInt64? = nil
  ) -> DropReason? {
    let reason: DropReason?
    switch source {
    case .replica(let id):
      let lane = lane(of: id)
      reason = keep(frame, length: length, of: id, at: lane)
      if let reason { lanes[lane].tally[reason] += 1 } else { lanes[lane].tally.kept += 1 }
    case .client(let number):
      reason = keep(frame, length: length, ofClient: number, on: machine ?? number)
      if let reason { clientTally[reason] += 1 } else { clientTally.kept += 1 }
    }
    return reason
  }

  /// Removes and returns the next frame, or nil if the inbox is empty.
  package mutating func next() -> (frame: Frame, source: FrameSource)? {
    next { _, _ in true }.map { ($0.frame, $0.source) }
  }

  /// The same among the senders that are ready for a frame of about this size.
  @specialized(where Frame == [UInt8])
  mutating func next(where isReady: (WorkAccount.Owner, _ size: Int) -> Bool) -> Taken? {
    let bothWait = !peers.isEmpty && !clients.isEmpty
    let before = bytes
    let prefersClients = lead <= 0
    guard
      let taken = prefersClients
        ? nextOfClients(where: isReady) ?? nextOfReplicas(where: isReady)
        : nextOfReplicas(where: isReady) ?? nextOfClients(where: isReady)
    else { return nil }
    let isClient = if case .client = taken.source { true } else { false }
    // Senders that weren't ready have no claim to the service that they missed.
    let step = isClient ? before - bytes : bytes - before
    lead = bothWait && isClient == prefersClients ? lead + step : 0
    return taken
  }

  private mutating func nextOfClients(where isReady: (WorkAccount.Owner, Int) -> Bool) -> Taken? {
    guard let entry = clients.next(where: { isReady(.machine($0), $1) }) else { return nil }
    bytes -= entry.size
    return (entry.item, .client(entry.connection), .machine(entry.machine))
  }

  private mutating func nextOfReplicas(where isReady: (WorkAccount.Owner, Int) -> Bool) -> Taken? {
    guard let (entry, size, lane, handle) = peers.next(where: { isReady(.replica($0.sender), $1) })
    else { return nil }
    bytes -= size
    if entry.isInOverflow {
      overflowClock += 1
      lanes[lane].servedInOverflow = overflowClock
      if let index = overflow.firstIndex(where: { $0.handle == handle }) {
        overflow.swapAt(index, overflow.count - 1)
        overflow.removeLast()
      }
      overflowBytes -= size
    } else {
      lanes[lane].frames -= 1
      lanes[lane].bytes -= size
    }
    return (entry.frame, .replica(entry.sender), .replica(entry.sender))
  }

  /// Records that a frame was refused after verification. If no correct replica sends such a frame,
  /// its sender is served less while others wait. A client isn't charged: it has already paid with
  /// its turn, and could return under another number.
  package mutating func charge(_ rejection: Rejection, to source: FrameSource) {
    guard case .replica(let id) = source else {
      clientTally.refused += 1
      return
    }
    let lane = lane(of: id)
    lanes[lane].tally.refused += 1
    let isFault =
      switch rejection {
      // The connection authenticates the sender, though not the frame.
      case .malformed, .badSignature: true
      default: rejection.provesFault
      }
    if isFault { peers.charge(lane, Self.penalty, limit: Self.debtLimit) }
  }

  /// Changes the members. Waiting frames keep their order, and remaining members keep their counts.
  package mutating func beginEpoch(_ members: Membership) {
    let old = self
    self = Inbox(members: members, parameters: members.parameters ?? parameters)
    clients = old.clients
    clients.limitBytes(to: room.clientBytes)
    clientTally = old.clientTally
    lead = old.lead
    bytes = old.clients.bytes
    for (index, member) in old.members.members.enumerated() {
      if let seat = members.seat(of: member.id) {
        lanes[seat.index].tally = old.lanes[index].tally
      }
    }
    lanes[members.count].tally = old.lanes[old.members.count].tally
    var waiting = old.peers
    while let (entry, size, _, _) = waiting.next() {
      let id = entry.sender
      let lane = lane(of: id)
      let reason = keep(entry.frame, length: size - InboxRoom.overhead, of: id, at: lane)
      if let reason { lanes[lane].tally[reason] += 1 }
    }
  }

  // MARK: Replicas

  private func lane(of id: ReplicaID) -> Int { members.seat(of: id)?.index ?? members.count }

  private mutating func keep(
    _ frame: Frame, length: Int, of id: ReplicaID, at lane: Int
  ) -> DropReason? {
    guard (0...room.replicaFrameBytes).contains(length) else { return .tooLong }
    let size = length + InboxRoom.overhead
    let isCounted = lanes[lane].frames < room.replicaFrames
    let isInOverflow = !isCounted || lanes[lane].bytes + size > room.replicaBytes
    if isInOverflow {
      // The overflow area is only for large frames. Small ones fit in the replica's own room.
      guard size > InboxRoom.overflowMinimum else { return isCounted ? .tooMuch : .tooMany }
      guard makeRoom(for: size, at: lane) else { return .crowded }
    }
    let entry = Entry(frame: frame, sender: id, isInOverflow: isInOverflow)
    let handle = peers.append(entry, size: size, to: lane)
    bytes += size
    if isInOverflow {
      overflow.append(OverflowEntry(handle: handle, lane: lane, size: size))
      overflowBytes += size
    } else {
      lanes[lane].frames += 1
      lanes[lane].bytes += size
    }
    return nil
  }

  /// Makes room in the overflow area by dropping frames of replicas that were served there later
  /// than this one. Returns false, and drops none, if that isn't enough. The area is small enough
  /// to search.
  private mutating func makeRoom(for size: Int, at lane: Int) -> Bool {
    let mine = lanes[lane].servedInOverflow
    var frames = room.overflowFrames - overflow.count
    var free = room.overflowBytes - overflowBytes
    for entry in overflow where lanes[entry.lane].servedInOverflow > mine {
      frames += 1
      free += entry.size
    }
    guard frames > 0, free >= size else { return false }
    while overflow.count >= room.overflowFrames || overflowBytes + size > room.overflowBytes {
      guard
        let index = overflow.indices.max(by: {
          lanes[overflow[$0].lane].servedInOverflow < lanes[overflow[$1].lane].servedInOverflow
        })
      else { return false }
      let entry = overflow.remove(at: index)
      _ = peers.remove(entry.handle)
      lanes[entry.lane].tally[.displaced] += 1
      overflowBytes -= entry.size
      bytes -= entry.size
    }
    return true
  }

  // MARK: Clients

  private mutating func keep(
    _ frame: Frame, length: Int, ofClient number: UInt64, on machine: UInt64
  ) -> DropReason? {
    guard (0...room.clientFrameBytes).contains(length) else { return .tooLong }
    let size = length + InboxRoom.overhead
    let entry = ClientQueue.Entry(item: frame, size: size, connection: number, machine: machine)
    switch clients.add(entry, service: size) {
    case .full: return .crowded
    case .tooMany: return .tooMany
    case .tooMuch: return .tooMuch
    case nil: break
    }
    bytes += size
    return nil
  }
}
