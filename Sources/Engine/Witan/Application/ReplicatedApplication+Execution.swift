/// The results of a block.
public struct BlockOutput: Sendable {
  /// The ``CallResult``s of each request.
  public internal(set) var replies: [[UInt8]] = []
  /// The cost of each request, as ``Parameters/requestBudget`` counts it.
  public internal(set) var costs: [Int] = []
  /// The memory that the block's changes and results take until they are saved.
  package internal(set) var changedBytes = 0
  /// The values of the alarms that have fired.
  package internal(set) var alarms: [[UInt8]] = []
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
    let settings = settings
    let kept = settings.keptEvents
    var tx = Transaction(
      StateMap(root: .zero, state.reader), sender: sender, now: now, block: block)
    tx.keepsEvents = kept > 0
    tx.indexedTables = settings.indexedTables
    swap(&tx.state.map, &state)
    defer { swap(&tx.state.map, &state) }
    try body(&tx)
    tx.finish(salt: salt, keptEvents: kept)
    return tx.events
  }

  static func isShared(_ request: Request) -> Bool {
    request.hasSeparateCalls && settings.sharesRequests
  }

  func firstState() throws -> StateMap {
    var state = StateMap()
    state.put(ReservedKey.marker, [])
    state.revision = Self.settings.revision
    try transact(on: &state) { tx in
      try tx.buildIndexes()
      try start(in: &tx)
    }
    try state.commit()
    return state
  }

  func takeEffect(
    on state: inout StateMap, in header: BlockHeader, into output: inout BlockOutput
  ) throws {
    let events = try transact(on: &state, in: header.height, at: header.timestamp) { tx in
      tx.state.map.revision = Self.settings.revision
      // Meanwhile a table has rows of both revisions' types.
      tx.indexedTables = []
      migrate(in: &tx)
      try tx.buildIndexes()
    }
    output.eventLists.append(events)
  }

  /// Handles the alarms that are due, and then the requests.
  func execute(
    _ block: BlockInput, on state: inout StateMap, proofs: (any ProofPolicy)?,
    into output: inout BlockOutput
  ) {
    let woken = wake(before: block, on: &state, into: &output)
    output.eventLists.append(woken)
    Self.runRequests(of: block, on: &state, into: &output) { request, budget, tx in
      tx.run(request, of: self, in: block, within: budget, proofs: proofs)
    }
  }

  /// Gives each request a transaction, and a budget unless its calls must wait. `run` returns its
  /// results.
  fileprivate static func runRequests(
    of block: BlockInput, on state: inout StateMap, into output: inout BlockOutput,
    run: (Request, _ budget: Int?, inout Transaction) -> [UInt8]
  ) {
    var budget = BlockBudget(of: block)
    var events: [Event] = []
    for request in block.requests {
      events += lend(
        &state, to: request.client, in: block.header.height, at: block.header.timestamp,
        salt: request.digest
      ) { tx in
        let reply = run(request, budget.next(), &tx)
        output.replies.append(reply)
        budget.spend(tx.state.meter.cost)
        output.costs.append(tx.state.meter.cost)
        // The client's session has two rows, and stores the reply.
        output.changedBytes += tx.state.meter.changedBytes + 4 * Meter.rowCost + reply.count
      }
    }
    output.eventLists.append(events)
  }

  /// The number of alarms in a block is bounded, but grows with the commands that may set new ones.
  /// Each has the budget of a request, and once they have cost that much together, the others wait
  /// for the next block.
  fileprivate func wake(
    before block: BlockInput, on state: inout StateMap, into output: inout BlockOutput
  ) -> [Event] {
    let now = block.header.timestamp
    guard Alarm.self != Never.self, var rows = state.alarms(dueAt: now) else { return [] }
    var limit = block.requests.reduce(1_024) { $0 + $1.operations.count }
    return Self.lend(&state, in: block.header.height, at: now) { tx in
      let meter = tx.state.meter
      meter.budget = block.requestBudget
      defer { output.changedBytes += meter.changedBytes }
      while let row = try? rows.next(),
        let alarm = try? CBOR.decode(PendingAlarm.self, from: row.value)
      {
        guard alarm.time <= now, limit > 0, meter.cost <= block.requestBudget else {
          return tx.state.map.totals.nextAlarm = alarm.time
        }
        limit -= 1
        meter.count(rows: 1, bytes: row.value.count)
        tx.state.map.put(row.key, nil)
        tx.sender = alarm.sender
        output.alarms.append(alarm.value)
        block.announce(alarm.value, of: Alarm.self, from: alarm.sender)
        do { try tx.attempt { wake(try CBOR.decode(from: alarm.value), in: &$0) } } catch {
          output.alarmError = output.alarmError ?? error
        }
      }
      tx.state.map.totals.nextAlarm = nil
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
      output.changedBytes += tx.state.meter.changedBytes
    }
    events += copy.wake(before: block, on: &state, into: &output)
    output.eventLists.append(events)
    Self.runRequests(of: block, on: &state, into: &output) { request, budget, tx in
      do {
        block.announceOwnWork()
        tx.state.meter.budget = block.requestBudget
        try tx.attempt { try copy.charge(request, in: &$0) }
        return tx.run(request, of: copy, in: block, within: budget, proofs: proofs)
      } catch {
        let calls = Self.isShared(request) ? request.operations.count - 1 : 1
        let refusal = CallResult(error, of: Failure.self).encoded
        let count = min(calls, Bounds.replyBytes / refusal.count)
        return Array(repeatElement(refusal, count: count).joined())
      }
    }
  }
}
