/// The clients' sessions, which ensure that every request runs at most once. The table is
/// replicated: it changes only with executed blocks and is certified by checkpoints, so that all
/// replicas decide alike.
///
/// A request runs if its number is higher than all that ran for its client, and its expiry is
/// neither past nor more than a horizon ahead. A session is removed after it was idle for a
/// horizon: by then all its requests have expired, so that none can be replayed.
///
/// Sessions occupy slots without gaps. A new client takes the next slot. When a session is removed,
/// the last one moves to its slot. So the slots follow from the replicated state alone.
public struct SessionTable: Sendable {
  /// The treatment of a request at a sequence.
  enum Judgement: Equatable {
    case run
    /// The request ran before, with this outcome.
    case repeated(Outcome, at: SequenceNumber)
    case refused(Refusal)
  }

  /// The limits that any genesis must respect.
  static let countLimit = 1 << 20
  static let byteLimit = 1 << 30

  private let limit: Int
  private let horizon: UInt64
  private(set) var sessions = SessionList()
  private var slots: [PublicKey: Int] = [:]
  /// The slots of the sessions that were used before and after each one, or -1. The order within a
  /// block doesn't matter.
  private var neighbours: [(older: Int, newer: Int)] = []
  private var oldest = -1
  private var newest = -1

  /// The sessions at the last checkpoint.
  private(set) var image: SessionImage
  /// The slots that changed since the last checkpoint.
  private var changed: Set<Int> = []
  /// The digest and encoded size of the session in each slot; outdated for changed slots.
  private var digests: [Digest] = []
  private var sizes: [Int] = []
  /// Whether the journal's last checkpoint record is of this table. After a restart it may be of a
  /// later state than the restored one.
  private var isJournalled = false

  init(parameters: Parameters) {
    limit = Int(parameters.sessionLimit)
    horizon = parameters.sessionHorizon
    image = SessionImage(parameters: parameters)
  }

  public var count: Int { sessions.count }

  /// Decides how a request would be treated if it were executed at this sequence.
  func judge(_ request: Request, at sequence: SequenceNumber) -> Judgement {
    let slot = slots[request.client]
    if let slot, request.number <= sessions[slot].number {
      let last = sessions[slot]
      guard request.number == last.number, request.digest == last.request else {
        return .refused(.stale)
      }
      return .repeated(last.outcome, at: last.sequence)
    }
    guard request.expiry >= sequence, request.expiry.distance(after: sequence) <= horizon else {
      return .refused(.expired)
    }
    if slot == nil, room < 1 { return .refused(.sessionsFull) }
    return .run
  }

  /// Records the outcome of a request that ran.
  mutating func record(_ request: Request, outcome: Outcome, at sequence: SequenceNumber) {
    let session = Session(request, outcome: outcome, at: sequence)
    if let slot = slots[request.client] {
      sessions[slot] = session
      changed.insert(slot)
      unlink(slot)
      link(slot)
    } else {
      slots[request.client] = count
      changed.insert(count)
      digests.append(.zero)
      sizes.append(0)
      sessions.append(session)
      neighbours.append((-1, -1))
      link(count - 1)
    }
  }

  /// Makes a session the most recently used.
  private mutating func link(_ slot: Int) {
    neighbours[slot] = (newest, -1)
    newest = slot
    tie(slot)
  }

  /// Updates the links of a session's neighbours to its slot.
  private mutating func tie(_ slot: Int) {
    let (older, newer) = neighbours[slot]
    if older < 0 { oldest = slot } else { neighbours[older].newer = slot }
    if newer < 0 { newest = slot } else { neighbours[newer].older = slot }
  }

  private mutating func unlink(_ slot: Int) {
    let (older, newer) = neighbours[slot]
    if older < 0 { oldest = newer } else { neighbours[older].newer = newer }
    if newer < 0 { newest = older } else { neighbours[newer].older = older }
  }

  func knows(_ client: PublicKey) -> Bool { slots[client] != nil }

  /// The number of free sessions.
  var room: Int { limit - count }

  /// Removes the sessions that were idle for a horizon. Called before each block is executed.
  mutating func expire(at sequence: SequenceNumber) {
    while oldest >= 0, sequence.distance(after: sessions[oldest].sequence) > horizon {
      let last = sessions[oldest].sequence
      var idle: [Int] = []
      var slot = oldest
      while slot >= 0, sessions[slot].sequence == last {
        idle.append(slot)
        slot = neighbours[slot].newer
      }
      // In descending order, so that no session to be removed moves, and the result doesn't depend
      // on the order in which they ran.
      for slot in idle.sorted(by: >) { forget(slot) }
    }
  }

  private mutating func forget(_ slot: Int) {
    slots[sessions[slot].client] = nil
    unlink(slot)
    let neighboursOfLast = neighbours.removeLast()
    let last = sessions.removeLast()
    digests.removeLast()
    sizes.removeLast()
    changed.remove(count)
    guard slot < count else { return }
    sessions[slot] = last
    neighbours[slot] = neighboursOfLast
    tie(slot)
    slots[last.client] = slot
    changed.insert(slot)
  }

  // MARK: Checkpoints

  /// Updates `image` and returns the changes for the journal. Takes time proportional to the
  /// changes since the last checkpoint.
  mutating func takeCheckpoint() -> SessionChanges {
    let slots = changed.sorted()
    changed.removeAll(keepingCapacity: true)
    hash(slots)
    defer { isJournalled = true }
    let entries = (isJournalled ? slots : Array(0..<count)).map {
      SessionChanges.Entry(slot: $0, session: sessions[$0])
    }
    return SessionChanges(isWhole: !isJournalled, count: count, entries: entries)
  }

  /// Hashes the sessions in these slots, which must be in ascending order, and updates the image.
  private mutating func hash(_ indexes: [Int]) {
    var writer = ByteWriter()
    for slot in indexes {
      writer.reset()
      writer.write(sessions[slot])
      digests[slot] = writer.withBytes { SHA256.hash($0) }
      sizes[slot] = writer.count
    }
    image.update(to: sessions, digests: digests, sizes: sizes, changed: indexes)
  }

  /// Restores the sessions of a checkpoint. Throws if they aren't valid or don't match the root.
  init(parameters: Parameters, sessions: SessionList, root: Digest) throws(Malformed) {
    self.init(parameters: parameters)
    guard sessions.count <= limit else {
      throw .tooLong("sessions", count: sessions.count, limit: limit)
    }
    self.sessions = sessions
    for slot in 0..<count {
      let session = sessions[slot]
      guard slots.updateValue(slot, forKey: session.client) == nil else {
        throw .notCanonical("sessions")
      }
    }
    neighbours = Array(repeating: (-1, -1), count: count)
    let bySequence = (0..<count).map { (sequence: sessions[$0].sequence, slot: $0) }
    for (_, slot) in bySequence.sorted(by: { $0.sequence < $1.sequence }) { link(slot) }
    digests = Array(repeating: .zero, count: count)
    sizes = Array(repeating: 0, count: count)
    hash(Array(0..<count))
    guard image.root == root else { throw .invalid("sessions") }
  }
}
