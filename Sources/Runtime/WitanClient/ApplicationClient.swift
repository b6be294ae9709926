import Synchronization
import Witan

/// A client of a `ReplicatedApplication`. It trusts no single replica, and none can block it.
///
/// ```swift
/// let client = try ApplicationClient<Bank>(genesis: genesis, peers: peers, key: key)
/// let paid = try await client.submit(.transfer(to: bob, amount: 5))
/// let balance = try await client.read(Bank.balances[ada], provedAfter: paid.block)
/// for try await emitted in client.events(after: .start) { print(emitted.event) }
/// ```
///
/// Use one client from any number of tasks: their calls share requests. Calls throw the application's
/// own error, `Aborted`, or ``ClientFailure``. `Documentation/Build/Calls.md` explains order, time-outs and cancellation.
public final class ApplicationClient<App: ReplicatedApplication>: Sendable {
  /// The client underneath, which knows the members.
  public let bytes: ByteClient
  private let requests: SharedRequests
  private let rowReads: SharedRequests
  private let timeout: Micros
  /// The latest certified state that was read. Later reads don't go back behind it.
  private let certified = Atomic<UInt64>(0)

  /// `peers` are the addresses of some replicas; one correct one is enough. Connections are opened with
  /// the first call. `timeout` limits each call, and `log` reports why one waits.
  public convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, peers: [ReplicaID: Address],
    key: Ed25519.SecretKey, timeout: Micros = .seconds(60),
    options: ClientSession.Options = ClientSession.Options(),
    log: @escaping LogFunction = { _, _ in }
  ) throws {
    try genesis.require(application: App.name)
    let bytes = try ByteClient(
      genesis: genesis, from: checkpoint, peers: peers, key: key, options: options, log: log,
      proving: Deployed<App>.check)
    self.init(bytes, timeout: timeout)
  }

  /// A client with another key, and the connections and settings of an existing one. Up to
  /// ``ByteClient/sharingLimit`` clients can share them.
  public convenience init(key: Ed25519.SecretKey, sharing other: ApplicationClient)
    throws
  {
    self.init(try ByteClient(key: key, sharing: other.bytes), timeout: other.timeout)
  }

  package init(_ bytes: ByteClient, timeout: Micros) {
    self.bytes = bytes
    self.timeout = timeout
    requests = SharedRequests(of: bytes, App.sharesRequests ? .shared : .alone)
    rowReads = SharedRequests(of: bytes, .rows)
  }

  // MARK: Commands

  /// Has a command executed exactly once.
  @discardableResult
  public func submit(_ command: App.Command) async throws -> Executed<App.Reply> {
    let all = try await submit(atomically: [command])
    return Executed(reply: all.reply[0], block: all.block, receipt: all.receipt)
  }

  /// Has commands executed as one transaction. If one throws, all are rolled back.
  @discardableResult
  public func submit(atomically commands: [App.Command]) async throws -> Executed<[App.Reply]> {
    let (results, reply) = try await execute(
      commands.map { try CBOR.encode($0) }, in: requests, within: timeout)
    let replies: [App.Reply] = try results.filter { $0 != .rolledBack }.map {
      try $0.get(or: App.Failure.self)
    }
    guard replies.count == commands.count, let receipt = reply.receipt else {
      throw ClientFailure.unknown
    }
    return Executed(reply: replies, block: reply.sequence, receipt: receipt)
  }

  private func execute(
    _ operations: [[UInt8]], in requests: SharedRequests, within limit: Micros
  ) async throws -> (results: ArraySlice<CallResult>, reply: ClientReply) {
    do {
      return try await bytes.call {
        requests.begin(operations, tag: $0, within: limit, end: $1)
      } cancel: {
        requests.cancel($0)
      }
    } catch {
      guard case .declined(let reason) = error, !reason.isEmpty,
        !reason.hasPrefix(ProofStatus.provisional)
      else { throw error }
      throw Aborted.unproved(reason: reason)
    }
  }

  // MARK: Reads

  /// The value of a row.
  ///
  /// By default it is the latest one: it includes every command that any client has seen executed. With
  /// `provedAfter` it is from a certified state at or after that block, and the call waits for one.
  public func read<Value>(_ row: Row<Value>, provedAfter block: SequenceNumber? = nil) async throws
    -> Value?
  {
    let value: [UInt8]? =
      block == nil
      ? try await readLatest(row.operation)
      : (try await read(.rows(range: row.range, limit: 1), since: block).value as RowList).values
        .first
    do { return try value.map { try CBOR.decode(from: $0) } } catch {
      throw Aborted.unreadable(table: row.range.table)
    }
  }

  /// If the replicas are at different blocks, the row joins a request. If the application declines that, a
  /// later attempt may find them at one block.
  private func readLatest(_ operation: [UInt8]) async throws -> [UInt8]? {
    let deadline = SystemClock.uptime + timeout
    while SystemClock.uptime < deadline {
      for calls in [rowReads, requests] {
        switch try await attempt(operation, in: calls, until: deadline)?.result {
        case .success(let value)?: return value.isEmpty ? nil : value
        case .aborted(let error)?: throw error
        default: break
        }
      }
      try await Task.sleep(for: .milliseconds(40))
    }
    throw ClientFailure.unanswered(nil)
  }

  /// The first rows of a range: at least one if there is any, and otherwise up to `limit` and 64 KiB.
  /// None is left out.
  public func read<Key, Value>(
    _ rows: Rows<Key, Value>, limit: Int = .max, provedAfter block: SequenceNumber? = nil
  ) async throws -> RowBatch<Key, Value> {
    let (list, block): (RowList, SequenceNumber) = try await read(
      .rows(range: rows.range, limit: limit), since: block)
    let rest = list.keys.last.map {
      Rows<Key, Value>(RowRange(start: $0 + [0], end: rows.range.end))
    }
    return RowBatch(
      rows: try zip(list.keys, list.values).map { try rows.decode($0, $1) },
      rest: list.hasMore ? rest : nil, block: block)
  }

  /// The application's answer to a query, from a state as for `read`.
  public func ask(_ query: App.Query, provedAfter block: SequenceNumber? = nil) async throws
    -> App.Answer
  {
    try await read(.query(bytes: CBOR.encode(query)), since: block).value
  }

  private func read<Value: Decodable>(_ reading: Reading, since: SequenceNumber?) async throws -> (
    value: Value, block: SequenceNumber
  ) {
    let deadline = SystemClock.uptime + timeout
    var least = since
    while SystemClock.uptime < deadline {
      var found: Found?
      if let least { found = try await readCertified(reading, since: least, until: deadline) }
      // The first state has no certificate, and a quorum's answer is as good.
      if found == nil, since ?? 0 == 0 {
        found = try await attempt(reading, .fast(operation: nil), until: deadline)
        if since != nil, found?.block != 0 { found = nil }
      }
      // The replicas are at different blocks, or many reads are in progress. Certified states from a new
      // request's block on are recent enough.
      if found == nil, least == nil {
        least = try await attempt(
          Row<Done>("none", .public).operation, in: requests, until: deadline)?.block
      }
      if let found { return (try found.result.get(or: App.Failure.self), found.block) }
      try await Task.sleep(for: .milliseconds(40))
    }
    throw ClientFailure.unanswered(nil)
  }

  private typealias Found = (result: CallResult, block: SequenceNumber)

  /// Reads a row. Nil if another attempt may succeed.
  private func attempt(_ operation: [UInt8], in calls: SharedRequests, until deadline: Micros)
    async throws -> Found?
  {
    do {
      let (results, reply) = try await execute(
        [operation], in: calls, within: deadline - SystemClock.uptime)
      return results.first.map { ($0, reply.sequence) }
    } catch ClientFailure.notSent(let objection)
      where [.forbidden, .expired, .tooLarge].contains(objection)
    {
      throw ClientFailure.notSent(objection)
    } catch { return nil }
  }

  private func readCertified(_ reading: Reading, since: SequenceNumber, until deadline: Micros)
    async throws -> Found?
  {
    let since = max(since, SequenceNumber(certified.load(ordering: .relaxed)))
    var mode = ClientSession.Read.attested(since: since)
    if case .rows(let range, _) = reading, range.isPublic { mode = .certified(since: since) }
    let found = try await attempt(reading, mode, until: deadline)
    _ = certified.max(found?.block.rawValue ?? 0, ordering: .relaxed)
    return found
  }

  /// Nil if another attempt may succeed.
  private func attempt(
    _ reading: Reading, _ mode: ClientSession.Read, until deadline: Micros
  ) async throws -> Found? {
    let question = reading.question
    do {
      let reply = try await bytes.perform(within: deadline - SystemClock.uptime) {
        .read(tag: $0, question: question, mode)
      }
      return (try CallResult(decoding: reply.result), reply.sequence)
    } catch ClientFailure.unanswered, ClientFailure.notSent(.queueFull), ClientFailure.notSent(
      .abandoned)
    {
      try Task.checkCancellation()
      return nil
    }
  }

  // MARK: Events

  /// The events after a cursor that this key may receive: in order, each once, and without end.
  public func events(after cursor: EventCursor) -> EventFeed<App.Event> {
    EventFeed(after: cursor) { [self] cursor in
      do { return try await eventBatch(after: cursor) } catch ClientFailure.unanswered {
        return nil
      }
    }
  }

  /// The next certified events, which may be none. With nil, an empty batch after the latest of them.
  public func eventBatch(after cursor: EventCursor?) async throws -> EventBatch<App.Event> {
    try await read(.events(after: cursor), since: cursor?.block ?? 0).value
  }
}

/// A command that was executed.
public struct Executed<Reply: Sendable>: Sendable {
  public let reply: Reply
  public let block: SequenceNumber
  /// Proof for others. It shows all calls that shared the request.
  public let receipt: Receipt
}

/// The first rows of a range, by ascending key.
public struct RowBatch<Key: Codable & Sendable, Value: Codable & Sendable>: Sendable {
  public let rows: [(key: Key, value: Value)]
  /// The remaining range, or nil if it has no rows.
  public let rest: Rows<Key, Value>?
  /// The last block in the state that was read.
  public let block: SequenceNumber
}
