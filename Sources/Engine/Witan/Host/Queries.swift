/// The queries that are waiting or being answered. Their number is bounded, and client addresses
/// get equal service by the cost of their answers, so that a flood can't starve others (F46).
struct Queries: Sendable {
  struct Entry: Sendable {
    let query: Query
    let connection: UInt64
    let address: UInt64
    let arrival: Micros
  }

  /// The state that an answer is based on.
  enum Basis: Sendable {
    case executed
    /// The state of a checkpoint, without a Merkle proof.
    case attested
    /// The state of a checkpoint, for a client that knows the members up to this epoch.
    case certified(CheckpointCertificate, knownEpoch: Epoch)

    var hasProof: Bool { if case .certified = self { true } else { false } }
  }

  private struct Name: Hashable {
    let query: Digest
    let connection: UInt64
  }

  private var open: [Name: (entry: Entry, basis: Basis, root: Digest)] = [:]
  /// The roots of states that are being read outside of queries, by the embedding process or by an
  /// `ExecutionJob`.
  var retained: [Digest] = []
  private var waiting = FairQueue<UInt64, Entry>()
  var places = AdmissionLimits.queries.count

  var isWaiting: Bool { !waiting.isEmpty }
  var count: Int { open.count + waiting.count }

  /// Queues a query. Returns the queries that are refused as busy: the new one if its address
  /// already has a late query, or any that were evicted to make room.
  mutating func add(_ entry: Entry) -> [Entry] {
    let since = waiting.oldest(of: entry.address)?.arrival ?? entry.arrival
    guard entry.arrival - since < AdmissionLimits.longQueryBacklog else { return [entry] }
    let room = AdmissionLimits.queries
    waiting.append(
      entry, of: entry.address, size: max(entry.query.content.count, room.bytes / places))
    var refused: [Entry] = []
    while let evicted = waiting.evict(beyond: room.bytes) { refused.append(evicted) }
    return refused
  }

  /// The next query to answer, or nil if there is none or the threads have enough work.
  mutating func next() -> Entry? {
    guard open.count < AdmissionLimits.openQueries else { return nil }
    return waiting.next { [open] address, _ in
      // any order: they are counted
      open.values.count { $0.entry.address == address } < AdmissionLimits.openQueriesOfAddress
    }
  }

  mutating func markInProgress(_ entry: Entry, on basis: Basis, reading root: Digest = .zero)
    -> QueryTicket
  {
    let query = entry.query
    open[Name(query: query.digest, connection: entry.connection)] = (entry, basis, root)
    let isAttested = if case .attested = basis { true } else { false }
    return QueryTicket(
      client: query.client, query: query.digest, connection: entry.connection,
      isAttested: isAttested)
  }

  /// The roots of the saved states that are being read, which garbage collection must keep.
  var roots: [Digest] { Set(retained + open.values.map(\.root)).subtracting([.zero]).sorted() }

  /// Removes an answered query. Returns nil if it isn't open.
  mutating func markAnswered(_ ticket: QueryTicket, cost: Int) -> (entry: Entry, basis: Basis)? {
    let name = Name(query: ticket.query, connection: ticket.connection)
    guard let (entry, basis, _) = open.removeValue(forKey: name) else { return nil }
    waiting.charge(cost, to: entry.address)
    return (entry, basis)
  }

  /// Whether the same query from the same connection is already being answered. The caller then
  /// drops the duplicate, so that the connection gets one answer and is charged once.
  func isOpen(_ query: Query, from connection: UInt64) -> Bool {
    open[Name(query: query.digest, connection: connection)] != nil
  }
}
