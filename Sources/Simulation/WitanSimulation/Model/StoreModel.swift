import Witan

/// A model of the test application `MixedStore`, which behaves as
/// `Documentation/Build/Applications.md` describes, but keeps its state in dictionaries and arrays.
/// It shares only the encodings of keys and values with the engine. It therefore reveals bugs that
/// affect all replicas alike, which comparing replicas with each other can't find.
struct StoreModel: Sendable {
  struct Alarm {
    let time: Timestamp
    let number: Int
    let sender: PublicKey
    let script: Script
  }

  /// The part of the model's state that is rolled back when a call fails.
  struct Data {
    var items: [UInt8: [UInt8]] = [:]
    /// The encoded keys and values of all tables' rows. This includes the rows that `items` holds
    /// in decoded form.
    var rows: [[UInt8]: [UInt8]] = [:]
    var eventCount = 0
    var alarms: [Alarm] = []
    var alarmCount = 0
    /// The storage that counts against the quota.
    var space = 0
  }

  var data = Data()
  /// All events so far, of which only the first `data.eventCount` count. The list grows without a
  /// limit, so copying it with `data` for each call would take quadratic time.
  var events: [(event: [UInt8], block: SequenceNumber)] = []
  private(set) var revision = 1
  var parameters: Parameters
  private(set) var block: SequenceNumber = 0
  private var epoch: Epoch = 0
  private(set) var now: Timestamp = 0
  private(set) var reached = Milestones()
  private let hasClaims: Bool

  private var failedAlarms: [Alarm] = []
  /// The smallest request budget with which one of `failedAlarms` has failed. When the budget rises
  /// above it, the failed alarms are run again, and `nextRetry` is the next one in line.
  private var failedBudget = UInt32.max
  private var nextRetry: Alarm?

  // The state of the call that is running.
  var sender = PublicKey()
  var cost = 0
  var isCommand = false

  init(_ context: CheckerContext) {
    parameters = context.genesis.parameters
    hasClaims = context.hasClaims
    data.space = Self.spaceStep
    var rows = context.application.state.entries(withPrefix: KeyValueStore.values.all.range.start)
    while let (key, value) = try? rows.next() { freely { try $0.write(key, value) } }
    for key in Script.keys.dropFirst(2) { freely { try $0.write(item: key, [key % 3, key]) } }
  }

  /// The time at which the next alarm is due, and a block must be made to run it. Zero while failed
  /// alarms are waiting to be run again, and nil if there are no alarms.
  var deadline: Timestamp? { nextRetry == nil ? data.alarms.map(\.time).min() : 0 }

  // MARK: Blocks

  /// Executes a block, and returns the results and the cost of each request that runs. Requests
  /// after the block's budget is used up don't run.
  mutating func execute(_ execution: Execution) -> [(results: [CallResult], cost: Int)] {
    block = execution.sequence
    epoch = execution.header.epoch
    now = execution.header.timestamp
    parameters = execution.terms?.parameters ?? parameters
    isCommand = false
    if parameters.revision > revision { freely { try $0.migrate() } }
    if !block.rawValue.isMultiple(of: 3) {
      freely { try $0.write(Mixed.lastBlock.key, CBOR.encode($0.block.rawValue)) }
    }
    let isAnyDue = data.alarms.contains { $0.time <= now }
    retryFailedAlarms()
    if isAnyDue { runDueAlarms() }
    var ran: [(results: [CallResult], cost: Int)] = []
    for request in execution.requests + execution.waiting {
      guard ran.reduce(0, { $0 + $1.cost }) < parameters.blockBudget else {
        reached.insert(.blockBudgetUsed)
        break
      }
      let results = run(request)
      ran.append((results, cost + Self.size(of: results) / Self.unitBytes))
    }
    return ran
  }

  private mutating func migrate() throws {
    try write(item: 2, nil)
    try write(item: 3, [1, 1])
    revision = 2
    data.space += Self.spaceStep * (1 + Script.keys.count { data.items[$0]?.last != nil })
    if !failedAlarms.isEmpty { failedBudget = 0 }
  }

  /// Runs `body` without a limit on its cost, by starting from the lowest possible cost. If it
  /// fails, its changes are rolled back and its error is ignored.
  private mutating func freely(_ body: (inout Self) throws -> Void) {
    cost = .min
    _ = attempt(body)
  }

  /// Runs `body`, and returns nil if it succeeds. If it throws, rolls its changes back and returns
  /// the result that the client would get.
  mutating func attempt(_ body: (inout Self) throws -> Void) -> CallResult? {
    let before = data
    do {
      try body(&self)
      return nil
    } catch {
      if data.rows != before.rows { reached.insert(.rolledBack) }
      if case AbortError.overBudget = error { reached.insert(.overBudget) }
      if case AbortError.overQuota = error { reached.insert(.overQuota) }
      data = before
      return (error as? AbortError).map { .aborted($0) }
        ?? .failure((try? CBOR.encode(Mixed.CommandError())) ?? [])
    }
  }

  // MARK: Alarms

  private static func precedes(_ one: Alarm, _ other: Alarm) -> Bool {
    (one.time, one.number) < (other.time, other.number)
  }

  private mutating func runDueAlarms() {
    cost = 0
    for alarm in data.alarms.sorted(by: Self.precedes) where alarm.time <= now {
      guard let hasSucceeded = run(alarm) else { return }
      data.alarms.removeAll { $0.number == alarm.number }
      reached.insert(hasSucceeded ? .alarm : .alarmFailed)
      guard !hasSucceeded else { continue }
      failedBudget = min(failedAlarms.isEmpty ? .max : failedBudget, parameters.requestBudget)
      failedAlarms = (failedAlarms + [alarm]).sorted(by: Self.precedes)
    }
  }

  private mutating func retryFailedAlarms() {
    if parameters.requestBudget > failedBudget {
      failedBudget = parameters.requestBudget
      nextRetry = failedAlarms.first
    }
    guard let first = nextRetry.take() else { return }
    cost = 0
    for alarm in failedAlarms where !Self.precedes(alarm, first) {
      guard let hasSucceeded = run(alarm) else { return nextRetry = alarm }
      if hasSucceeded { failedAlarms.removeAll { $0.number == alarm.number } }
    }
  }

  /// Runs an alarm, and returns whether it succeeded. The alarms of a block share one budget. If
  /// earlier alarms have left too little of it, this returns nil, and the alarm waits for a later
  /// block.
  private mutating func run(_ alarm: Alarm) -> Bool? {
    let isFirst = cost == 0
    sender = alarm.sender
    let error = attempt {
      try $0.pay(1)
      try $0.occupy(-Self.spaceStep)
      _ = try $0.run(alarm.script)
    }
    return error == .aborted(.overBudget) && !isFirst ? nil : error == nil
  }

  // MARK: Requests

  private static func size(of results: [CallResult]) -> Int {
    results.reduce(0) { $0 + $1.encoded.count }
  }

  private mutating func run(_ request: Request) -> [CallResult] {
    let operations = Array(request.operations)
    let isShared = operations.first == Request.separateCalls
    let calls = isShared ? operations.dropFirst().map { [$0] } : [operations]
    sender = request.client
    cost = 0
    isCommand = false
    if let refusal = attempt({ try $0.takeFee(for: request) }) { return calls.map { _ in refusal } }

    isCommand = true
    var all: [CallResult] = []
    var readable = 4 * request.footprint
    for call in calls {
      // In a request that several calls share, execution stops at the first call that has claims,
      // or (below) that exceeds the remaining budget or reply size. The client sends that call
      // again.
      if isShared, hasClaims, KeyValueStore.Command(call[0])?.claims.isEmpty == false { break }
      var results: [CallResult] = []
      var succeeded = 0
      let room = (Bounds.replyBytes - Self.size(of: all)) / Self.unitBytes * Self.unitBytes
      let error = attempt { model in
        for operation in call {
          let reply = try model.run(operation, reading: &readable)
          if Self.size(of: results) <= room { results.append(.success(reply)) }
          succeeded += 1
        }
        if !all.isEmpty, Self.size(of: results) > room { throw AbortError.overBudget }
      }
      if let error { results = Array(repeating: .rolledBack, count: succeeded) + [error] }
      if !all.isEmpty, error == .aborted(.overBudget) || Self.size(of: results) > room { break }
      all += results
    }
    return all
  }

  private mutating func takeFee(for request: Request) throws {
    let key = Mixed.fees[sender].key
    let paid: UInt64 = try read(key).map { try CBOR.decode(from: $0) } ?? 0
    try write(key, CBOR.encode(paid + 1))
    if Mixed.refusesFee(of: request) { throw Mixed.CommandError() }
  }

  private mutating func run(_ operation: [UInt8], reading readable: inout Int) throws -> [UInt8] {
    guard operation.starts(with: Request.separateCalls) else {
      // A command costs 1 for each 32 CBOR items in it. A genuine command of the store is a single
      // item and costs nothing here, but a forged one may have many.
      if case let price = CBOR.countItems(in: operation) / 32, price > 0 { try pay(price) }
      guard let command = KeyValueStore.Command(operation) else { throw AbortError.malformed }
      return try CBOR.encode(run(command))
    }
    var key = Array(operation.dropFirst())
    // A first byte of 128 or more marks a private row. A read of such a row is valid in only one
    // epoch, which follows the key in the operation.
    if key.first ?? 0 >= 128 {
      guard key.suffix(8) == epoch.encoded[...] else { throw AbortError.malformed }
      key.removeLast(8)
    }
    // A key begins with the length of its table's name, followed by that name. The engine's own
    // rows have a zero in one of those places, and clients can't read them this way.
    let length = Int(key.first ?? 0) % 128
    guard length > 0, key.count > length, !key[1...length].contains(0) else {
      throw AbortError.malformed
    }
    try pay(1)
    guard Self.allows(sender, toRead: key, key) else { throw AbortError.forbidden }
    let name = String(decoding: key[1...length], as: UTF8.self)
    guard ([Mixed.items] + Mixed.unindexed).contains(where: { key.starts(with: $0.layout.prefix) })
    else {
      throw AbortError.noTable(name: name)
    }
    let row = data.rows[key] ?? []
    cost += (key.count + row.count) / Self.unitBytes
    guard row.count <= readable else { throw AbortError.tooLarge }
    readable -= row.count
    return row
  }

  /// Whether `reader` may read the rows from key `first` to key `last`. They must be public, or be
  /// the reader's own rows in the private table `notes`.
  static func allows(_ reader: PublicKey, toRead first: [UInt8], _ last: [UInt8]) -> Bool {
    guard first[0] >= Access.private.rawValue else { return true }
    let own = Mixed.notes[first: reader].range
    return first.starts(with: own.start) && !own.end.lexicographicallyPrecedes(last)
  }
}
