/// A ``ReplicatedApplication`` together with its state, as a host runs it.
///
/// ``Deployed`` does this for any application. Adopt the protocol to also decide on whole requests and
/// blocks, with the requirements of ``Replicated``, as the ledger does. See ``ReplicatedApplication/sharesRequests``.
public protocol Deployment: MapApplication {
  associatedtype App: ReplicatedApplication
  var application: App { get }
}

/// A ``ReplicatedApplication`` with its state, and nothing else.
public struct Deployed<App: ReplicatedApplication>: Deployment {
  public let application: App
  public var state = StateMap()

  /// Creates the first state of a network that begins with a revision. Throws if the application's `start`
  /// is aborted.
  public init(_ application: App, revision: Int = App.revision) throws {
    self.application = application
    if revision > 1 { state.put(ReservedKey.revision(), UInt32(clamping: revision).encoded) }
    try start(application.start)
  }

  /// Continues with an existing state.
  public init(_ application: App, state: StateMap) {
    self.application = application
    self.state = state
  }
}

extension Deployment {
  public var applicationName: String { App.name }
  public var snapshot: Snapshot { Snapshot(state) }

  /// Writes the first state.
  public mutating func start(_ body: (inout ApplicationTransaction<App>) throws -> Void) throws {
    state.put(ReservedKey.marker, [])
    try transact(by: PublicKey(), in: 0, at: 0, body)
    try state.commit()
  }

  /// Runs a transaction that isn't a command, and returns its events.
  @discardableResult
  public mutating func transact(
    by sender: PublicKey, in block: SequenceNumber, at now: Micros,
    _ body: (inout ApplicationTransaction<App>) throws -> Void
  ) throws -> [App.Event] {
    try lendState(to: sender, in: block, at: now) { try $0.attempt(body) }
  }

  /// The transaction gets the only reference to the state, so that writes copy nothing.
  private mutating func lendState(
    to sender: PublicKey, in block: SequenceNumber, at now: Micros, salt: Digest = .zero,
    _ body: (inout ApplicationTransaction<App>) throws -> Void
  ) rethrows -> [App.Event] {
    let kept = application.keptEvents
    var tx = ApplicationTransaction<App>(
      StateMap(root: .zero, state.reader), sender: sender, now: now, block: block)
    tx.keepsEvents = kept > 0
    swap(&tx.state.map, &state)
    defer { swap(&tx.state.map, &state) }
    try body(&tx)
    tx.finish(salt: salt, keptEvents: kept)
    return tx.events
  }

  // MARK: Claims

  /// Shared requests have none: a command with claims never runs in one.
  public func judge(_ request: Request, under parameters: Parameters) -> ProofStatus {
    guard App.Obligation.self != Never.self, !App.isShared(request) else { return .noClaims }
    // Earlier programs don't know the commands of a later revision, and must come to the same result.
    let commands = request.operations.compactMap { try? CBOR.decode(App.Command.self, from: $0) }
      .filter {
        application.firstRevision(of: $0) <= max(Int(parameters.revision), snapshot.revision)
      }
    do {
      let claims = try commands.flatMap(application.claims)
      return claims.isEmpty ? .noClaims : App.Obligation.judge(claims, under: parameters)
    } catch { return .refused(reason: "\(error)") }
  }

  // MARK: Parameters

  public var revision: Int { App.revision }

  public mutating func adopt(_ parameters: Parameters, in header: BlockHeader) throws {
    limitStorage(to: parameters.storageQuota)
    // A corrected migration must wait until a quorum has it, and so for a further revision.
    guard parameters.revision != state.record(ReservedKey.aborted()) else { return }
    do { try migrate(to: Int(parameters.revision), in: header) } catch {
      state.put(ReservedKey.aborted(), parameters.revision.encoded)
      throw error
    }
  }

  /// Migrates the data one revision after the other. If a step is aborted, its revision doesn't take effect.
  @discardableResult
  package mutating func migrate(to revision: Int, in header: BlockHeader) throws -> [App.Event] {
    var events: [App.Event] = []
    while case let old = snapshot.revision, old < revision {
      events += try transact(by: PublicKey(), in: header.height, at: header.timestamp) {
        [application] tx in
        tx.state.map.put(ReservedKey.revision(), UInt32(old + 1).encoded)
        application.migrate(from: old, in: &tx)
      }
    }
    return events
  }

  /// The first quota takes a pass over all rows. Without one, writes needn't read anything.
  package mutating func limitStorage(to quota: UInt64) {
    let old: UInt64 = state.record(ReservedKey.quota()) ?? 0
    guard quota != old else { return }
    state.put(ReservedKey.quota(), quota == 0 ? nil : quota.encoded)
    guard old == 0 else { return }
    var rows: StateMap.Cursor = state.entries()
    var size: UInt64 = 0
    while let (key, value) = try? rows.next() {
      if !RowRange(start: key, end: key).table.isEmpty { size += UInt64(key.count + value.count) }
    }
    state.put(ReservedKey.size(), size.encoded)
  }

  // MARK: Blocks

  public var deadline: Micros? { App.Alarm.self == Never.self ? nil : state.totals.nextAlarm }

  public var nextMembers: [Member]? { application.nextMembers(in: snapshot) }

  public mutating func begin(_ requests: [Request], in header: BlockHeader) {
    wake(before: requests, in: header)
  }

  /// Handles the alarms that are due, and returns their events and the first error. Their number is
  /// bounded, but grows with the commands that may set new ones.
  @discardableResult
  public mutating func wake(
    before requests: [Request], in header: BlockHeader
  ) -> (events: [App.Event], error: (any Error)?) {
    guard App.Alarm.self != Never.self else { return ([], nil) }
    let limit = requests.reduce(1_024) { $0 + $1.operations.count }
    let alarms = state.takeAlarms(at: header.timestamp, limit: limit)
    let application = application
    var first: (any Error)?
    let events = lendState(to: PublicKey(), in: header.height, at: header.timestamp) { tx in
      for alarm in alarms {
        tx.sender = alarm.sender
        do {
          try tx.attempt { application.wake(try CBOR.decode(from: alarm.value), in: &$0) }
        } catch {
          first = first ?? error
        }
      }
    }
    return (events, first)
  }

  public mutating func apply(_ request: Request, in header: BlockHeader) -> [UInt8] {
    execute(request, in: header).reply
  }

  /// Executes a request, and returns its ``CallResult``s and events.
  ///
  /// Separate calls run in order until the reply is full, or one has claims. The client sends the rest again.
  public mutating func execute(
    _ request: Request, in header: BlockHeader
  ) -> (reply: [UInt8], events: [App.Event]) {
    let application = application
    let operations = request.operations
    var reply: [UInt8] = []
    let events = lendState(
      to: request.client, in: header.height, at: header.timestamp, salt: request.digest
    ) { tx in
      tx.isCommand = true
      tx.isShared = App.isShared(request)
      guard tx.isShared else {
        reply =
          tx.run(operations[...], of: application, room: Bounds.replyBytes)
          ?? CallResult.aborted(.tooLarge).encoded
        return
      }
      for index in 1..<operations.count {
        let room = Bounds.replyBytes - reply.count
        guard let result = tx.run(operations[index...index], of: application, room: room) else {
          return
        }
        reply += result
      }
    }
    return (reply, events)
  }

  // MARK: Reads

  public func answer(_ query: [UInt8], for reader: PublicKey) -> [UInt8]? {
    guard query.first == Request.separateCalls[0] else {
      return attestedAnswer(to: query, for: reader, in: state)
    }
    return try? query.dropFirst().withUnsafeBytes { bytes in
      var keys = ByteReader(bytes)
      var results = ByteWriter()
      let state = snapshot
      for _ in 0..<Reading.rowLimit where keys.remaining > 0 {
        let key = try keys.readBytes("key", limit: .max)
        let found = application.read(row: key, for: reader, in: state)
        let result = (state.takeFault().map { .aborted($0) } ?? found).encoded
        guard results.count + result.count <= Bounds.replyBytes else { break }
        result.withUnsafeBytes { results.write(raw: $0) }
      }
      return results.finish()
    }
  }

  /// A refusal is an answer like any other, so that a single replica can't invent one.
  public func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: StateMap)
    -> [UInt8]?
  {
    let state = Snapshot(state)
    do {
      let result = try application.read(CBOR.decode(from: query), for: reader, in: state)
      return (state.fault.map { .aborted($0) } ?? result).encoded
    } catch { return CallResult(state.fault ?? error, of: App.Failure.self).encoded }
  }

  /// Only public tables have proofs, because a proof reveals adjacent rows.
  public static func certifiedAnswer(to query: [UInt8], in state: StateMap) throws -> [UInt8]? {
    guard case .rows(let range, let limit) = try CBOR.decode(Reading.self, from: query),
      range.isValid, range.isPublic
    else { return nil }
    return CallResult(try RowList(range, limit: limit, in: state), limit: .max).encoded
  }
}

extension ReplicatedApplication {
  fileprivate static func isShared(_ request: Request) -> Bool {
    sharesRequests && request.operations.first == Request.separateCalls
  }

  fileprivate func read(row key: [UInt8], for reader: PublicKey, in state: Snapshot) -> CallResult {
    let range = RowRange(start: key, end: key + [0])
    guard range.isValid else { return .aborted(.malformed) }
    guard range.isPublic || mayRead(range, by: reader, in: state) else {
      return .aborted(.forbidden)
    }
    // The host notices a page that can't be read.
    return .success((try? state.map.value(of: key)) ?? [])
  }

  fileprivate func read(_ reading: Reading, for reader: PublicKey, in state: Snapshot) throws
    -> CallResult
  {
    switch reading {
    case .rows(let range, let limit):
      guard range.isValid else { throw Aborted.malformed }
      guard range.isPublic || mayRead(range, by: reader, in: state) else { throw Aborted.forbidden }
      return CallResult(try RowList(range, limit: limit, in: state.map), limit: .max)
    case .events(let cursor):
      let batch: EventBatch<Event> = try state.map.events(after: cursor) {
        mayReceive($0, by: reader, in: state)
      }
      return CallResult(batch, limit: .max)
    case .query(let bytes):
      guard bytes.count <= Bounds.rowBytes else { throw Aborted.malformed }
      return CallResult(try answer(CBOR.decode(from: bytes), for: reader, in: state))
    }
  }
}

private struct NeedsAnotherRequest: Error {}

extension ApplicationTransaction {
  /// Runs operations as one transaction, and returns their results. Changes nothing, and returns nil,
  /// if they need another request.
  fileprivate mutating func run(_ operations: ArraySlice<[UInt8]>, of application: App, room: Int)
    -> [UInt8]?
  {
    var results = ByteWriter()
    var count = 0
    do {
      try attempt { tx in
        for operation in operations {
          let result = try tx.run(operation, of: application)
          if let fault = tx.state.fault { throw fault }
          if case .aborted(let error) = result { throw error }
          results.write(result)
          count += 1
          guard results.count <= room else { throw NeedsAnotherRequest() }
        }
      }
    } catch {
      if results.count > room || App.Obligation.self != Never.self && error is NeedsAnotherRequest {
        return nil
      }
      results.reset()
      for _ in 0..<count { results.write(CallResult.rolledBack) }
      results.write(CallResult(error, of: App.Failure.self))
    }
    return results.count <= room ? results.bytes : nil
  }

  private mutating func run(_ operation: [UInt8], of application: App) throws -> CallResult {
    guard operation.first == Request.separateCalls[0] else {
      let command: App.Command = try CBOR.decode(from: operation)
      let first = application.firstRevision(of: command)
      guard first <= 1 || first <= revision else { throw Aborted.malformed }
      if isShared, (try? application.claims(for: command))?.isEmpty != true {
        throw NeedsAnotherRequest()
      }
      return CallResult(try application.apply(command, in: &self))
    }
    // Reads of more than a row would let a stranger keep all replicas busy for the price of a few bytes.
    return application.read(row: Array(operation.dropFirst()), for: sender, in: state)
  }
}
