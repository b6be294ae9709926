/// The reads and writes of one command. They take effect together, or not at all. Within an
/// ``ReplicatedApplication`` its name is `Transaction`.
public struct ApplicationTransaction<App: ReplicatedApplication> {
  /// The key that signed the command.
  public internal(set) var sender: PublicKey
  /// The block's timestamp, in microseconds since 1970. It never goes back.
  public let now: Timestamp
  public let block: SequenceNumber
  /// The tables, with the changes so far.
  public internal(set) var state: Snapshot

  /// The events and alarms of all commands of the request so far.
  private(set) var events: [App.Event] = []
  private var encodedEvents: [[UInt8]] = []
  private var alarms: [PendingAlarm] = []
  private var hasPrivateChanges = false
  /// The storage quota, once it was read. Only commands are refused for it.
  private var quota: UInt64?
  var isCommand = false
  /// In a shared request, the policy whose claims no solver has seen.
  var unchecked: (any ProofPolicy)?
  /// The bytes that the request's reads of rows may still return.
  var readableBytes = 0
  /// Those of the revision in effect, whichever application's code is running.
  var indexedTables: [TableLayout] = []

  init(_ map: consuming StateMap, sender: PublicKey, now: Timestamp, block: SequenceNumber) {
    state = Snapshot(map)
    self.sender = sender
    self.now = now
    self.block = block
  }

  /// The value of a row. Setting nil deletes it.
  public subscript<Value>(row: Row<Value>) -> Value? {
    get { state[row] }
    set {
      guard row.key.count <= StateMap.keyLimit else {
        return state.fail(.keyTooLong(table: row.range.table))
      }
      if row.key[0] >= Access.private.rawValue { hasPrivateChanges = true }
      guard let newValue else { return write(row.key, nil) }
      guard let bytes = try? CBOR.encode(newValue), row.key.count + bytes.count <= Bounds.rowBytes
      else { return state.fail(.unwritable(table: row.range.table)) }
      write(row.key, bytes)
    }
  }

  private mutating func write(_ key: [UInt8], _ value: [UInt8]?) {
    if !indexedTables.isEmpty { updateIndexes(ofRow: key, to: value) }
    put(key, value)
  }

  mutating func put(_ key: [UInt8], _ value: [UInt8]?) {
    let bytes = key.count + (value?.count ?? 0)
    guard state.meter.charge(bytes: bytes, changing: Meter.rowCost + bytes) else { return }
    if quota == nil { quota = state.map.record(ReservedKey.quota()) ?? 0 }
    if let quota, quota > 0 {
      func size(_ value: [UInt8]?) -> UInt64 { value.map { UInt64(key.count + $0.count) } ?? 0 }
      let before: UInt64 = state.map.record(ReservedKey.size()) ?? 0
      let after = before - min(before, size(try? state.map.value(of: key))) + size(value)
      if isCommand, after > max(before, quota) { return state.fail(.overQuota) }
      state.map.put(ReservedKey.size(), after.encoded)
    }
    state.map.put(key, value)
  }

  public subscript<Value>(row: Row<Value>, default value: @autoclosure () -> Value) -> Value {
    get { self[row] ?? value() }
    set { self[row] = newValue }
  }

  /// The rows in order, as they are now. A loop over them may change the table.
  public subscript<Key, Value>(rows: Rows<Key, Value>) -> AnySequence<(key: Key, value: Value)> {
    state[rows]
  }

  /// Appends an event to the feed that clients follow.
  public mutating func emit(_ event: App.Event) {
    let bytes = keepsEvents ? encode(event) : []
    guard state.meter.charge(bytes: bytes.count, changing: bytes.count) else { return }
    events.append(event)
    if keepsEvents { encodedEvents.append(bytes) }
  }

  /// Has ``ReplicatedApplication/wake(_:in:)`` called once, in the first later block at or after a
  /// time. An idle network makes a block for it.
  public mutating func wake(at time: Timestamp, with alarm: App.Alarm) {
    let bytes = encode(alarm)
    guard state.meter.charge(bytes: bytes.count, changing: Meter.rowCost + bytes.count) else {
      return
    }
    alarms.append(PendingAlarm(time: time, sender: sender, value: bytes))
  }

  /// The same transaction for another application with the same events, so that a revision can pass
  /// a command on: `former.apply(command, in: &tx[as: Former.self])`. Alarms still wake this
  /// application.
  public subscript<Other>(as _: Other.Type) -> ApplicationTransaction<Other>
  where Other.Event == App.Event {
    get {
      var copy = self
      return ApplicationTransaction<Other>(taking: &copy)
    }
    _modify {
      var other = ApplicationTransaction<Other>(taking: &self)
      defer { self = Self(taking: &other) }
      yield &other
    }
  }

  /// Moves the state and the lists, so that writes copy nothing.
  private init<Other>(taking other: inout ApplicationTransaction<Other>)
  where Other.Event == App.Event {
    sender = other.sender
    now = other.now
    block = other.block
    state = other.state
    other.state.map = StateMap(root: .zero, state.map.reader)
    events = exchange(&other.events, with: [])
    encodedEvents = exchange(&other.encodedEvents, with: [])
    alarms = exchange(&other.alarms, with: [])
    hasPrivateChanges = other.hasPrivateChanges
    quota = other.quota
    isCommand = other.isCommand
    unchecked = other.unchecked
    readableBytes = other.readableBytes
    keepsEvents = other.keepsEvents
    indexedTables = other.indexedTables
  }

  // MARK: The engine's part

  var keepsEvents = true

  private func encode(_ value: some Encodable) -> [UInt8] {
    // An ``EventBatch`` adds three levels.
    if let bytes = try? CBOREncoder.encode(value, depth: 3), bytes.count <= Bounds.rowBytes {
      return bytes
    }
    state.fail(.tooLarge)
    return []
  }

  /// Rolls the changes of `body` back if it throws, or was aborted.
  mutating func attempt<Value>(_ body: (inout Self) throws -> Value) throws -> Value {
    let counts = (events.count, encodedEvents.count, alarms.count, hasPrivateChanges)
    state.meter.beginCall()
    state.map.beginTransaction()
    do {
      let value = try body(&self)
      if let fault = state.fault { throw fault }
      state.map.endTransaction(keeping: true)
      return value
    } catch {
      state.map.endTransaction(keeping: false)
      events.removeSubrange(counts.0...)
      encodedEvents.removeSubrange(counts.1...)
      alarms.removeSubrange(counts.2...)
      hasPrivateChanges = counts.3
      throw state.takeFault() ?? error
    }
  }

  /// Stores the events and alarms.
  mutating func finish(salt: Digest, keptEvents: UInt64) {
    guard hasPrivateChanges || !encodedEvents.isEmpty || !alarms.isEmpty else { return }
    var totals = state.map.totals
    totals.salt = SHA256.hash(totals.salt.bytes + salt.bytes)
    for alarm in alarms { state.map.add(alarm, &totals) }
    state.map.append(encodedEvents, in: block, at: now, keeping: keptEvents, &totals)
    state.map.totals = totals
  }
}
