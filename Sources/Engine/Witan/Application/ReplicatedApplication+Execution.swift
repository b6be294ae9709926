/// The results of a block.
public struct BlockOutput: Sendable {
  /// The ``CallResult``s of each request.
  public internal(set) var replies: [[UInt8]] = []
  /// The first error of an alarm, which no client learns.
  package internal(set) var alarmError: (any Error)?
  /// The reason why the revision that was due didn't take effect.
  package internal(set) var migrationError: (any Error)?
  /// Arrays of the events of each revision that ran.
  package internal(set) var eventLists: [any Sendable] = []

  /// The events that the block has emitted.
  public func events<App: ReplicatedApplication>(of _: App.Type) -> [App.Event] {
    eventLists.flatMap { $0 as? [App.Event] ?? [] }
  }
}

extension ReplicatedApplication {
  /// Runs a transaction outside a block, as for a trial on a copy of the state. Returns its events.
  @discardableResult
  public func transact(
    on state: inout StateMap, by sender: PublicKey = PublicKey(), in block: SequenceNumber = 0,
    at now: Timestamp = 0, _ body: (inout Transaction) throws -> Void
  ) throws -> [Event] {
    try Self.lend(&state, to: sender, in: block, at: now) { try $0.attempt(body) }
  }

  /// The transaction gets the only reference to the state, so that writes copy nothing.
  fileprivate static func lend(
    _ state: inout StateMap, to sender: PublicKey = PublicKey(), in block: SequenceNumber,
    at now: Timestamp,
    salt: Digest = .zero, _ body: (inout Transaction) throws -> Void
  ) rethrows -> [Event] {
    let kept = settings.keptEvents
    var tx = Transaction(
      StateMap(root: .zero, state.reader), sender: sender, now: now, block: block)
    tx.keepsEvents = kept > 0
    swap(&tx.state.map, &state)
    defer { swap(&tx.state.map, &state) }
    try body(&tx)
    tx.finish(salt: salt, keptEvents: kept)
    return tx.events
  }

  static func isShared(_ request: Request) -> Bool {
    request.operations.first == Request.separateCalls && settings.sharesRequests
  }

  func firstState() throws -> StateMap {
    var state = StateMap()
    state.put(ReservedKey.marker, [])
    state.revision = Self.settings.revision
    try transact(on: &state, start)
    try state.commit()
    return state
  }

  func takeEffect(on state: inout StateMap, in header: BlockHeader, into output: inout BlockOutput)
    throws
  {
    let events = try transact(on: &state, in: header.height, at: header.timestamp) { tx in
      tx.state.map.revision = Self.settings.revision
      migrate(in: &tx)
    }
    output.eventLists.append(events)
  }

  /// Handles the alarms that are due, and then the requests.
  func execute(
    _ block: BlockInput, on state: inout StateMap, proofs: (any ProofPolicy)?,
    into output: inout BlockOutput
  ) {
    var events = wake(before: block, on: &state, into: &output)
    for request in block.requests {
      events += Self.lend(&state, for: request, in: block.header) { tx in
        output.replies.append(tx.run(request, of: self, proofs: proofs))
      }
    }
    output.eventLists.append(events)
  }

  fileprivate static func lend(
    _ state: inout StateMap, for request: Request, in header: BlockHeader,
    _ body: (inout Transaction) -> Void
  ) -> [Event] {
    lend(
      &state, to: request.client, in: header.height, at: header.timestamp, salt: request.digest,
      body)
  }

  /// The number of alarms in a block is bounded, but grows with the commands that may set new ones.
  fileprivate func wake(
    before block: BlockInput, on state: inout StateMap, into output: inout BlockOutput
  ) -> [Event] {
    guard Alarm.self != Never.self else { return [] }
    let limit = block.requests.reduce(1_024) { $0 + $1.operations.count }
    let alarms = state.takeAlarms(at: block.header.timestamp, limit: limit)
    return Self.lend(&state, in: block.header.height, at: block.header.timestamp) { tx in
      for alarm in alarms {
        tx.sender = alarm.sender
        do { try tx.attempt { wake(try CBOR.decode(from: alarm.value), in: &$0) } } catch {
          output.alarmError = output.alarmError ?? error
        }
      }
    }
  }

  func nextAlarm(in state: StateMap) -> Timestamp? {
    Alarm.self == Never.self ? nil : state.totals.nextAlarm
  }
}

extension BlockPolicy {
  /// Like `execute`, with `begin` before the block and `charge` before each request.
  func executeCharging(
    _ block: BlockInput, on state: inout StateMap, proofs: (any ProofPolicy)?,
    into output: inout BlockOutput
  ) {
    var copy = self
    var events = Self.lend(&state, in: block.header.height, at: block.header.timestamp) { tx in
      try? tx.attempt { try copy.begin(block, in: &$0) }
    }
    events += copy.wake(before: block, on: &state, into: &output)
    for request in block.requests {
      events += Self.lend(&state, for: request, in: block.header) { tx in
        do {
          try tx.attempt { try copy.charge(request, in: &$0) }
          output.replies.append(tx.run(request, of: copy, proofs: proofs))
        } catch {
          let calls = Self.isShared(request) ? request.operations.count - 1 : 1
          let refusal = CallResult(error, of: Failure.self).encoded
          let count = min(calls, Bounds.replyBytes / refusal.count)
          output.replies.append(Array(repeatElement(refusal, count: count).joined()))
        }
      }
    }
    output.eventLists.append(events)
  }
}

extension ProofPolicy {
  fileprivate func needsProof(_ command: some Any) -> Bool {
    (try? (command as? Command).map(claims))?.isEmpty != true
  }
}

private struct NeedsAnotherRequest: Error {}

extension ApplicationTransaction {
  /// Returns the request's results. Separate calls run in order until the reply is full, or one has claims.
  /// The client sends the rest again.
  fileprivate mutating func run(_ request: Request, of application: App, proofs: (any ProofPolicy)?)
    -> [UInt8]
  {
    let operations = request.operations
    isCommand = true
    guard App.isShared(request) else {
      return run(operations[...], of: application, room: Bounds.replyBytes)
        ?? CallResult.aborted(.tooLarge).encoded
    }
    unchecked = proofs
    var reply: [UInt8] = []
    for index in 1..<operations.count {
      let room = Bounds.replyBytes - reply.count
      guard let result = run(operations[index...index], of: application, room: room) else { break }
      reply += result
    }
    return reply
  }

  /// Runs operations as one transaction, and returns their results. Changes nothing, and returns nil,
  /// if they need another request.
  private mutating func run(_ operations: ArraySlice<[UInt8]>, of application: App, room: Int)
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
      if results.count > room || unchecked != nil && error is NeedsAnotherRequest {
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
      let command: App.Command = try CBOR.decodeStrictly(from: operation)
      if let unchecked, unchecked.needsProof(command) {
        throw NeedsAnotherRequest()
      }
      return CallResult(try application.apply(command, in: &self))
    }
    // Reads of more than a row would let a stranger keep all replicas busy for the price of a few bytes.
    return application.read(row: Array(operation.dropFirst()), for: sender, in: state)
  }
}
