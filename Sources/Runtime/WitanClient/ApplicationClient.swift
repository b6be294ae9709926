import Synchronization
import Witan

/// A client of a `ReplicatedApplication`. It trusts no single replica, and none can block it.
///
/// ```swift
/// let client = try ApplicationClient<Bank>(genesis: genesis, peers: peers, key: key)
/// let paid = try await client.submit(.transfer(to: bob, amount: 5))
/// let balance = try await client.read(Bank.balances[ada], certifiedAfter: paid.block)
/// for try await emitted in client.events(after: .start) { print(emitted.event) }
/// ```
///
/// Use one client from any number of tasks: their calls share requests. Calls throw the
/// application's own error, `AbortError`, or `ClientError`. `Documentation/Build/Clients.md`
/// explains order, timeouts and cancellation.
public final class ApplicationClient<App: ReplicatedApplication>: Sendable {
  /// The number of clients whose calls a node has room for on one connection.
  public static var sharingLimit: Int { AdmissionLimits.keysPerLink }

  let shared: SharedLink
  let driver: ClientDriver
  private let timeout: Duration

  /// `peers` are the addresses of some replicas; one correct one is enough. Connections are opened
  /// with the first call. `timeout` limits each call, and `log` reports why one waits.
  ///
  /// Two clients must not use the same `key` at the same time.
  public convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, peers: [ReplicaID: Address],
    key: Ed25519.SecretKey, timeout: Duration = .seconds(120),
    settings: ClientSettings = ClientSettings(),
    log: @escaping LogFunction = { _, _ in }
  ) throws {
    try self.init(genesis, checkpoint, .direct(peers), ClientKey(key), timeout, settings, log)
  }

  /// A client that connects only to these `nodes`, and has one of them forward its calls to the other
  /// members. It moves to the next one when a call stalls.
  ///
  /// Each of them must be a member whose operator has listed this key or this machine's address: see
  /// `NodeConfiguration.listedClients`. Such a node can delay a call, but can't forge its result.
  public convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil,
    through nodes: [ReplicaID: Address],
    key: Ed25519.SecretKey, timeout: Duration = .seconds(120),
    settings: ClientSettings = ClientSettings(), log: @escaping LogFunction = { _, _ in }
  ) throws {
    let key = ClientKey(key)
    try self.init(genesis, checkpoint, .through(nodes, as: key.signer), key, timeout, settings, log)
  }

  /// A client whose secret key is kept elsewhere, for example in a hardware module or a signing
  /// service.
  ///
  /// `sign` returns the 64 bytes of a message's Ed25519 signature. It is called on the client's own
  /// thread for each request and query, and may block. If it throws, all calls in progress throw
  /// its error. As after a timeout, a command that was signed before may still be executed.
  public convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, peers: [ReplicaID: Address],
    key: PublicKey, timeout: Duration = .seconds(120), settings: ClientSettings = ClientSettings(),
    log: @escaping LogFunction = { _, _ in },
    signingWith sign: @escaping @Sendable ([UInt8]) throws -> [UInt8]
  ) throws {
    try self.init(
      genesis, checkpoint, .direct(peers), ClientKey(key, signingWith: sign), timeout, settings, log
    )
  }

  /// Such a client that calls through one of these `nodes`. `sign` is also called for each new
  /// connection.
  public convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil,
    through nodes: [ReplicaID: Address],
    key: PublicKey, timeout: Duration = .seconds(120), settings: ClientSettings = ClientSettings(),
    log: @escaping LogFunction = { _, _ in },
    signingWith sign: @escaping @Sendable ([UInt8]) throws -> [UInt8]
  ) throws {
    let key = ClientKey(key, signingWith: sign)
    try self.init(genesis, checkpoint, .through(nodes, as: key.signer), key, timeout, settings, log)
  }

  private convenience init(
    _ genesis: Genesis, _ checkpoint: TrustedCheckpoint?, _ route: ClientRoute, _ key: ClientKey,
    _ timeout: Duration, _ settings: ClientSettings, _ log: @escaping LogFunction
  ) throws {
    // Changes of the network and questions to nodes work with any application.
    if App.self != NoApplication.self { try genesis.require(application: App.settings.name) }
    let shared = try SharedLink(
      of: App.settings, genesis: genesis, from: checkpoint, over: route, settings: settings,
      log: log)
    try self.init(key: key, over: shared, timeout: timeout)
  }

  package convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint?, over route: ClientRoute,
    key: Ed25519.SecretKey, timeout: Duration, settings: ClientSettings, log: @escaping LogFunction
  ) throws {
    try self.init(genesis, checkpoint, route, ClientKey(key), timeout, settings, log)
  }

  package convenience init(key: Ed25519.SecretKey, on link: SharedLink) throws {
    try self.init(key: ClientKey(key), over: link, timeout: .seconds(120))
  }

  /// A client with another key, and the connections, thread and settings of an existing one.
  ///
  /// Use it in a process that acts for many users: their requests and replies then travel together.
  /// Up to ``sharingLimit`` clients can share connections. Nodes give all of them together the room
  /// of one client for frames that wait.
  public convenience init(key: Ed25519.SecretKey, sharing other: ApplicationClient) throws {
    try self.init(key: ClientKey(key), over: other.shared, timeout: other.timeout)
  }

  private init(key: ClientKey, over shared: SharedLink, timeout: Duration) throws {
    keepFoundationConformances()
    try shared.keys.withLock { keys in
      guard keys.count < Self.sharingLimit else {
        throw WitanError(
          "\(keys.count) clients share these connections already",
          remedy: "create a client with connections of its own")
      }
      guard keys.insert(key.signer.publicKey).inserted else {
        throw WitanError("another client uses the same key", remedy: "give each client its own")
      }
    }
    self.shared = shared
    self.timeout = timeout
    driver = ClientDriver(shared.makeEngine(key.signer), of: key, over: shared.link)
  }

  deinit {
    let link = shared.link
    let key = driver.key
    link.loop.submit { [unowned link] in link.remove(key) }
    _ = shared.keys.withLock { $0.remove(key) }
  }

  /// Passes a call to the engine, on the link's thread, and waits for its end.
  package func perform(_ call: ClientCall) async throws -> CallOutcome {
    var call = call
    if case .commands(let commands) = call.kind {
      call.hasClaims = App.hasClaims ? shared.application?.hasClaims(in: commands) : false
    }
    let tag = driver.nextTag()
    let result = await withTaskCancellationHandler { [call] in
      await withUnsafeContinuation { (caller: ClientDriver.Caller) in
        pass(.call(call, tag: tag, timeout: timeout), of: caller)
      }
    } onCancel: {
      pass(.cancel(tag: tag), of: nil)
    }
    switch result {
    case .failure where call.isRead && Task.isCancelled: throw CancellationError()
    default: return try result.get()
    }
  }

  private func pass(_ event: ClientEngine.Event, of caller: ClientDriver.Caller?) {
    if driver.add(event, of: caller) { shared.submit { [driver] in driver.handleArrivals() } }
  }

  // MARK: Commands

  /// The number of this client's commands that have no result yet, and the time for which the oldest
  /// has waited. A read counts only if it has to go through a request.
  ///
  /// Commands wait in the client for as long as their timeout allows, and no node sees them there.
  /// A server should refuse new work while the wait is longer than its own users accept.
  public var backlog: (calls: Int, longestWait: Duration) {
    let (calls, since) = driver.backlog.withLock { $0 }
    return (calls, since.map { Duration(SystemClock.uptime - $0) } ?? .zero)
  }

  /// Has a command executed exactly once.
  @discardableResult
  public func submit(_ command: App.Command) async throws -> Executed<App.Reply> {
    let outcome = try await perform(ClientCall(.commands([CBOR.encode(command)])))
    return Executed(reply: try outcome.value(or: App.Failure.self), block: outcome.block)
  }

  /// Has commands executed as one transaction. If one throws, all are rolled back.
  @discardableResult
  public func submit(atomically commands: [App.Command]) async throws -> Executed<[App.Reply]> {
    let outcome = try await perform(.submit(commands))
    let replies: [App.Reply] = try outcome.values(or: App.Failure.self)
    guard replies.count == commands.count else { throw ClientError.unknown }
    return Executed(reply: replies, block: outcome.block)
  }

  /// Has a command executed exactly once, and returns proof of that for others. No node can create
  /// it later.
  ///
  /// The command gets a request of its own, so that the receipt reveals no other call.
  public func submitWithReceipt(
    _ command: App.Command
  ) async throws -> (reply: App.Reply, receipt: Receipt) {
    let outcome = try await perform(.submit([command], withReceipt: true))
    guard let receipt = outcome.receipt else { throw ClientError.unknown }
    return (try outcome.value(or: App.Failure.self), receipt)
  }

  // MARK: Reads

  /// The value of a row.
  ///
  /// By default it is the latest one: it includes every command that any client has seen executed.
  /// With `certifiedAfter` it is from a certified state at or after that block, and the call waits
  /// for one.
  public func read<Value>(
    _ row: Row<Value>, certifiedAfter block: SequenceNumber? = nil
  ) async throws -> Value? {
    let value: [UInt8]?
    if block == nil {
      switch try await perform(.read(row)).results.first {
      case .success(let bytes): value = bytes.isEmpty ? nil : bytes
      case .aborted(let error): throw error
      default: throw ClientError.unanswered(.declined)
      }
    } else {
      let outcome = try await perform(.read(row.range, limit: 1, certifiedAfter: block))
      value = (try outcome.value(or: Never.self) as RowList).values.first
    }
    do { return try value.map { try CBOR.decode(from: $0) } } catch {
      throw AbortError.unreadable(table: row.range.table)
    }
  }

  /// The first rows of a range: at least one if there is any, and otherwise up to `limit` and 64
  /// KiB. None is left out.
  public func read<Key, Value>(
    _ rows: Rows<Key, Value>, limit: Int = .max, certifiedAfter block: SequenceNumber? = nil
  ) async throws -> RowBatch<Key, Value> {
    try await perform(.read(rows.range, limit: limit, certifiedAfter: block)).rows(of: rows)
  }

  /// All rows of a range, fetched in batches as they are needed. Each batch may come from a later
  /// state.
  public func rows<Key, Value>(
    _ rows: Rows<Key, Value>, certifiedAfter block: SequenceNumber? = nil
  ) -> RowSequence<Key, Value> {
    RowSequence(of: rows) { [self] in try await read($0, certifiedAfter: block) }
  }

  /// The application's answer to a query, from a state as for `read`.
  public func ask(
    _ query: App.Query, certifiedAfter block: SequenceNumber? = nil
  ) async throws -> App.Answer {
    try await perform(.ask(query, certifiedAfter: block)).value(or: App.Failure.self)
  }

  // MARK: Proofs

  /// A proof of a public row's value, or of its absence. It includes every command that any client
  /// has seen executed.
  public func merkleProof<Value>(of row: Row<Value>) async throws -> MerkleProof {
    try await merkleProof(of: row.range, limit: 1)
  }

  /// The same for the first rows of a range, as many as `read` would return.
  public func merkleProof<Key, Value>(
    of rows: Rows<Key, Value>, limit: Int = .max
  ) async throws -> MerkleProof {
    try await merkleProof(of: rows.range, limit: limit)
  }

  package func merkleProof(of range: RowRange, limit: Int) async throws -> MerkleProof {
    guard range.isPublic else {
      throw WitanError(
        "\(range.table.quoted) is private, and a proof would reveal adjacent rows",
        remedy:
          "keep a salted hash of each row in a public table, and prove that; making the table itself public would disclose all its rows"
      )
    }
    guard !range.isEmpty else {
      throw WitanError("the range ends before it begins", remedy: "check its bounds and its cursor")
    }
    var latest = try await perform(.read(range, limit: 1)).block
    // The first state has no certificate.
    if latest == genesis.checkpoint?.certificate.sequence ?? 0 {
      latest = try await perform(.barrier).block
    }
    let outcome = try await perform(.read(range, limit: limit, certifiedAfter: latest))
    if case .aborted(let error)? = outcome.results.first { throw error }
    guard let proof = outcome.proof else { throw ClientError.unanswered(.unprovable) }
    return proof
  }

  // MARK: Events

  /// The events after a cursor that this key may receive: in order, each once, and without end.
  public func events(after cursor: EventCursor) -> EventFeed<App.Event> {
    EventFeed(after: cursor) { [self] cursor in
      do {
        return try await perform(.events(after: cursor)).value(or: Never.self) as EventBatch
      } catch ClientError.unanswered {
        return nil
      }
    }
  }

  /// The next certified events, which may be none. With nil, an empty batch after the latest of
  /// them.
  public func eventBatch(after cursor: EventCursor?) async throws -> EventBatch<App.Event> {
    try await perform(ClientCall(.read(.events(after: cursor), certifiedAfter: cursor?.block ?? 0)))
      .value(or: Never.self)
  }
}

/// A command that was executed.
public struct Executed<Reply: Sendable>: Sendable {
  public let reply: Reply
  public let block: SequenceNumber
}
