/// The reads and writes of one command. They take effect together, or not at all. Within a
/// ``ReplicatedApplication`` its name is `Transaction`.
///
/// Each access succeeds, or throws ``AbortError``, for example when the budget is used up. Don't catch
/// that error: the command is rolled back in any case, and each further access throws it again.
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
  private var alarms: [(time: Timestamp, row: [UInt8])] = []
  private var hasPrivateChanges = false
  /// The storage quota, cached after its first read. Only commands are aborted for exceeding it;
  /// alarms and migrations, for example, are not.
  private var quota: UInt64?
  var isCommand = false
  /// Whether the commands may have claims that no solver has checked. That is so in a shared
  /// request, which skips the solver, and a command with claims must then not run.
  var isUnsolved = false
  /// The bytes that the request's reads of rows may still return.
  var readableBytes = 0
  /// The tables whose indexes each write must update. They are those of the revision in effect,
  /// even while it passes a command on to a former revision's code.
  var indexedTables: [TableLayout] = []
  /// Whether a revision has passed this transaction on to the code of a former one.
  private var isPassedOn = false

  init(
    _ map: consuming StateMap, sender: PublicKey, now: Timestamp, block: SequenceNumber, budget: Int
  ) {
    state = Snapshot(map, budget: budget)
    self.sender = sender
    self.now = now
    self.block = block
  }

  // MARK: Reading

  @inlinable
  public subscript<Value>(row: Row<Value>) -> Value? {
    get throws { try state[row] }
  }

  @inlinable
  public subscript<Value>(row: Row<Value>, default value: @autoclosure () -> Value) -> Value {
    get throws { try state[row] ?? value() }
  }

  /// The first rows in order, at most `limit` of them.
  ///
  /// Each row counts against the budget. If clients can add rows to the range, a command that reads
  /// all of them will eventually exceed the budget every time. Give `.max` only where your rules
  /// bound the number of rows.
  public subscript<Key, Value>(
    rows: Rows<Key, Value>, limit limit: Int
  ) -> [(key: Key, value: Value)] {
    get throws { try state[rows, limit: limit] }
  }

  @available(
    *, unavailable,
    message: "add `limit:`, because clients may lengthen a range until it exceeds the budget"
  )
  public subscript<Key, Value>(rows: Rows<Key, Value>) -> [(key: Key, value: Value)] {
    get throws { [] }
  }

  // MARK: Computing

  /// Pays for computation from the budget. Call it before work whose amount a client can choose, so
  /// that no request takes much longer than its cost suggests.
  ///
  /// A unit should stand for about as much time as reading a row, which is a few microseconds. A
  /// client can find out the amount, so it must not depend on a secret. A negative amount counts as
  /// zero.
  public func spend(_ units: some BinaryInteger) throws { try state.spend(units) }

  // MARK: Writing

  /// Writes a row, or deletes it if the value is nil.
  @inlinable
  public mutating func set<Value>(_ row: Row<Value>, to value: Value?) throws {
    if let value { try write(value, at: row.key) } else { try delete(row) }
  }

  public mutating func delete<Value>(_ row: Row<Value>) throws {
    try requireLength(of: row.key)
    try change(row.key, to: nil)
  }

  @usableFromInline
  mutating func write<Value: Codable>(_ value: Value, at key: [UInt8]) throws {
    try requireLength(of: key)
    // Former code that replaces a row without reading it would also drop the row's new fields.
    if isPassedOn, let old = try state.read(key) { _ = try state.decode(old, of: key) as Value }
    guard let bytes = try? CBOR.encode(value), key.count + bytes.count <= Bounds.rowBytes else {
      throw state.meter.abort(.unwritable(table: RowRange(prefix: key).table), at: key)
    }
    try state.meter.charge(itemsOf: bytes)
    try change(key, to: bytes)
  }

  private func requireLength(of key: [UInt8]) throws(AbortError) {
    guard key.count > StateMap.keyLimit else { return }
    throw state.meter.abort(.keyTooLong(table: RowRange(prefix: key).table), at: key)
  }

  private mutating func change(_ key: [UInt8], to bytes: [UInt8]?) throws {
    try state.rejectDroppedTable(of: key)
    if key[0] >= Access.private.rawValue { hasPrivateChanges = true }
    if !indexedTables.isEmpty { try updateIndexes(ofRow: key, to: bytes) }
    try put(key, bytes)
  }

  /// Changes a row, or the default if the row is absent, and returns the new value.
  @discardableResult @inlinable
  public mutating func update<Value>(
    _ row: Row<Value>, default initial: Value, _ change: (inout Value) throws -> Void
  ) throws -> Value {
    var value = try state[row] ?? initial
    try change(&value)
    try set(row, to: value)
    return value
  }

  /// Changes a row if it exists, and returns the new value.
  @discardableResult @inlinable
  public mutating func update<Value>(
    _ row: Row<Value>, _ change: (inout Value) throws -> Void
  ) throws -> Value? {
    guard var value = try state[row] else { return nil }
    try change(&value)
    try set(row, to: value)
    return value
  }

  /// Appends an event to the feed that clients follow.
  public mutating func emit(_ event: App.Event) throws {
    let bytes = keepsEvents ? try encode(event) : []
    try state.meter.chargeWrite(bytes: bytes.count)
    events.append(event)
    if keepsEvents { encodedEvents.append(bytes) }
    state.unstoredEvents = (encodedEvents.count, block)
  }

  /// Sets an alarm: ``ReplicatedApplication/wake(_:in:)`` is called with it in the first later
  /// block whose timestamp is at or after `time`. An idle network makes a block for this purpose.
  public mutating func wake(at time: Timestamp, with alarm: App.Alarm) throws {
    let row = try sender.bytes + encode(alarm)
    let size = StoredAlarm.keyBytes + row.count
    try state.meter.chargeWrite(bytes: size)
    try chargeQuota(from: nil, to: size)
    alarms.append((time, row))
  }

  /// This transaction, typed for another application with the same type of events. A revision uses
  /// it to pass a command on to its former one: `former.apply(command, in: &tx[as: Former.self])`.
  /// Alarms that the other application sets are still delivered to this application's `wake`.
  /// In a former revision, each write also reads its row, and is aborted if it would drop one of the row's fields.
  public subscript<Other>(as _: Other.Type) -> ApplicationTransaction<Other>
  where Other.Event == App.Event {
    get {
      var copy = self
      return ApplicationTransaction<Other>(
        taking: &copy, isPassedOn: isPassedOn || App.follows(Other.self))
    }
    _modify {
      let wasPassedOn = isPassedOn
      var other = ApplicationTransaction<Other>(
        taking: &self, isPassedOn: wasPassedOn || App.follows(Other.self))
      defer { self = Self(taking: &other, isPassedOn: wasPassedOn) }
      yield &other
    }
  }

  /// Takes over another application's transaction. The state, events and alarms are moved out of
  /// `other`, so that later writes don't trigger copy-on-write.
  private init<Other>(taking other: inout ApplicationTransaction<Other>, isPassedOn: Bool)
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
    isUnsolved = other.isUnsolved
    readableBytes = other.readableBytes
    keepsEvents = other.keepsEvents
    indexedTables = other.indexedTables
    self.isPassedOn = isPassedOn
  }

  // MARK: The engine's part

  var keepsEvents = true

  private func encode(_ value: some Encodable) throws(AbortError) -> [UInt8] {
    // Clients get an event nested three levels deep in an ``EventBatch``. Start at that depth, so
    // that the batch can't exceed CBOR's depth limit.
    guard let bytes = try? CBOREncoder.encode(value, depth: 3), bytes.count <= Bounds.rowBytes
    else { throw state.meter.abort(.tooLarge) }
    try state.meter.charge(itemsOf: bytes)
    return bytes
  }

  mutating func put(_ key: [UInt8], _ value: [UInt8]?) throws(AbortError) {
    try state.meter.chargeWrite(bytes: key.count + (value?.count ?? 0))
    if storageQuota() > 0 {
      try chargeQuota(
        from: state.bytes(of: key).map { key.count + $0.count },
        to: value.map { key.count + $0.count })
    }
    state.map.put(key, value)
  }

  private mutating func storageQuota() -> UInt64 {
    if quota == nil { quota = state.map.record(ReservedKey.quota()) ?? 0 }
    return quota ?? 0
  }

  /// Counts the change of a row or an alarm against the storage quota, if there is one. `old` and
  /// `new` are its sizes in bytes before and after the change, or nil where it doesn't exist.
  mutating func chargeQuota(from old: Int?, to new: Int?) throws(AbortError) {
    try chargeQuota(freeing: old.map(Meter.space) ?? 0, taking: new.map(Meter.space) ?? 0)
  }

  mutating func chargeQuota(freeing freed: Int, taking taken: Int) throws(AbortError) {
    let quota = storageQuota()
    guard quota > 0, freed != taken else { return }
    let before: UInt64 = state.map.record(ReservedKey.size()) ?? 0
    let after = before - min(before, UInt64(freed)) + UInt64(taken)
    if isCommand, after > max(before, quota) { throw state.meter.abort(.overQuota) }
    state.map.put(ReservedKey.size(), after.encoded)
  }

  /// Rolls the changes of `body` back if it throws, or was aborted. Otherwise `log` gets them.
  mutating func attempt<Value>(
    recordingIn log: TransactionLog? = nil, _ body: (inout Self) throws -> Value
  ) throws -> Value {
    let counts = (events.count, encodedEvents.count, alarms.count, hasPrivateChanges)
    state.map.beginTransaction()
    do {
      let value = try state.meter.runCall { try body(&self) }
      log?.recordSuccess(of: state.map.transactionChanges, events[counts.0...])
      state.map.endTransaction(keeping: true)
      return value
    } catch {
      state.map.endTransaction(keeping: false)
      events.removeSubrange(counts.0...)
      encodedEvents.removeSubrange(counts.1...)
      state.unstoredEvents.count = counts.1
      alarms.removeSubrange(counts.2...)
      hasPrivateChanges = counts.3
      throw error
    }
  }

  /// Ends the transaction by writing its events and alarms to the state. If any private data has
  /// changed, this also mixes `salt` into `Totals.salt`, which keeps clients from testing guesses
  /// of the private rows against their digest.
  mutating func finish(salt: Digest, keptEvents: UInt64) {
    guard hasPrivateChanges || !encodedEvents.isEmpty || !alarms.isEmpty else { return }
    var totals = state.map.totals
    totals.salt = SHA256.hash(totals.salt.bytes + salt.bytes)
    for (time, row) in alarms { state.map.addAlarm(row, at: time, &totals) }
    state.map.append(encodedEvents, in: block, at: now, keeping: keptEvents, &totals)
    state.map.totals = totals
  }
}
