/// An alarm in the state. It waits for its time, runs, and is deleted. If it fails, it moves to the
/// failed alarms, which run again after a new revision or with a larger budget.
///
/// ```
/// key     ReservedKey.alarm or .failedAlarm, time:8, number:8
/// value   sender:32, the application's value
/// ```
struct StoredAlarm: CustomStringConvertible {
  static let keyBytes = 18

  let key: [UInt8]
  let row: [UInt8]
  let time: Timestamp
  let number: UInt64

  /// Reads the next alarm from the cursor. Nil at the end, and also if a page can't be read; the
  /// state's page reader counts such failures for the host.
  fileprivate init?(next rows: inout StateMap.Cursor) {
    guard let entry = try? rows.next() else { return nil }
    func integer(at offset: Int) -> UInt64 {
      entry.key.dropFirst(offset).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
    key = entry.key
    row = entry.value
    time = Timestamp(integer(at: 2))
    number = integer(at: 10)
  }

  var sender: PublicKey { PublicKey(bytes: Array(row.prefix(PublicKey.byteCount))) ?? PublicKey() }
  var value: [UInt8] { Array(row.dropFirst(PublicKey.byteCount)) }

  /// Names the alarm by its number. Clients may see this text, so it reveals neither the sender nor
  /// the value.
  var description: String { "alarm \(number)" }
}

struct FailedAlarms: Canonical {
  var count: UInt64 = 0
  /// The failed alarms are retried when the request budget exceeds this value. A new revision sets
  /// it to zero, which triggers a retry.
  var budget = UInt64.max
  /// The key from which the present round of retries continues. Empty if no round is in progress.
  var next: [UInt8] = []

  init() {}

  func encode(to writer: inout ByteWriter) {
    writer.write(count)
    writer.write(budget)
    writer.write(bytes: next)
  }

  init(from reader: inout ByteReader) throws(FormatError) {
    count = try reader.read()
    budget = try reader.read()
    next = try reader.readBytes("key", limit: StoredAlarm.keyBytes)
  }
}

extension StateMap {
  mutating func addAlarm(_ row: [UInt8], at time: Timestamp, _ totals: inout Totals) {
    put(ReservedKey.alarm(time.rawValue, totals.alarms), row)
    totals.alarms += 1
    totals.nextAlarm = min(totals.nextAlarm ?? time, time)
  }

  /// The time at which the alarms need a block: that of the next alarm, or zero (at once) while
  /// failed alarms are being retried. Nil if no alarm is waiting.
  var alarmDeadline: Timestamp? {
    let totals = totals
    return totals.failedAlarms?.next.isEmpty == false ? 0 : totals.nextAlarm
  }

  /// A message for operators that names the oldest failed alarm, or nil if none has failed.
  var alarmProblem: String? {
    guard let count = totals.failedAlarms?.count else { return nil }
    var rows = entries(withPrefix: ReservedKey.failedAlarm())
    guard let oldest = StoredAlarm(next: &rows) else { return nil }
    return count == 1 ? "\(oldest) has failed" : "\(oldest) and \(count - 1) more have failed"
  }
}

extension ReplicatedApplication {
  /// Retries the failed alarms if the revision or the budget has changed, and then runs the alarms
  /// that are due. Each of the two groups gets its own request budget, so that neither can starve
  /// the other.
  func runAlarms(before block: BlockInput, on state: inout StateMap, into output: inout BlockOutput)
  {
    func lend(_ body: (inout Transaction, inout BlockOutput) -> Void) {
      let events = Self.withTransaction(on: &state, in: block, budget: block.requestBudget) { tx in
        body(&tx, &output)
        output.changedBytes += tx.state.meter.changedBytes
        output.alarmCost += tx.state.meter.cost
      }
      output.eventLists.append(events)
    }
    let totals = state.totals
    if var failed = totals.failedAlarms {
      if block.requestBudget > failed.budget {
        failed.budget = UInt64(block.requestBudget)
        failed.next = ReservedKey.failedAlarm()
      }
      if !failed.next.isEmpty { lend { retry(failed, before: block, in: &$0, into: &$1) } }
    }
    if let first = totals.nextAlarm, first <= block.header.timestamp {
      lend { runDueAlarms(before: block, in: &$0, into: &$1) }
    }
  }

  private func runDueAlarms(
    before block: BlockInput, in tx: inout Transaction, into output: inout BlockOutput
  ) {
    var totals = tx.state.map.totals
    var rows = tx.state.map.entries(
      withPrefix: ReservedKey.alarm(), from: ReservedKey.alarm(totals.nextAlarm?.rawValue ?? 0))
    var next = StoredAlarm(next: &rows)
    while let alarm = next, alarm.time <= tx.now,
      let hasSucceeded = run(alarm, before: block, in: &tx, into: &output)
    {
      next = StoredAlarm(next: &rows)
      guard !hasSucceeded else { continue }
      tx.state.map.put(alarm.key, nil)
      tx.state.map.put(ReservedKey.failedAlarm(alarm.time.rawValue, alarm.number), alarm.row)
      var failed = totals.failedAlarms ?? FailedAlarms()
      failed.count += 1
      failed.budget = min(failed.budget, UInt64(block.requestBudget))
      totals.failedAlarms = failed
    }
    totals.nextAlarm = next?.time
    tx.state.map.totals = totals
  }

  private func retry(
    _ failed: consuming FailedAlarms, before block: BlockInput, in tx: inout Transaction,
    into output: inout BlockOutput
  ) {
    var rows = tx.state.map.entries(withPrefix: ReservedKey.failedAlarm(), from: failed.next)
    var next = StoredAlarm(next: &rows)
    while let alarm = next, let hasSucceeded = run(alarm, before: block, in: &tx, into: &output) {
      next = StoredAlarm(next: &rows)
      if hasSucceeded { failed.count -= min(1, failed.count) }
    }
    failed.next = next?.key ?? []
    tx.state.map.totals.failedAlarms = failed.count > 0 ? failed : nil
  }

  /// Runs an alarm, and deletes it if it succeeds. Returns whether it succeeded, or nil if earlier
  /// alarms have left too little of the budget, so that it must wait for the next block.
  private func run(
    _ alarm: StoredAlarm, before block: BlockInput, in tx: inout Transaction,
    into output: inout BlockOutput
  ) -> Bool? {
    let hasWholeBudget = tx.state.meter.cost == 0
    let size = alarm.key.count + alarm.row.count
    let value = alarm.value
    let activity = Activity(block: tx.block, call: (alarm.sender, value, Alarm.self))
    tx.sender = alarm.sender
    block.observer?(activity)
    do {
      try tx.attempt(recordingIn: block.log) { tx in
        try tx.state.meter.chargeWrite(bytes: size)
        try tx.chargeQuota(from: size, to: nil)
        tx.state.map.put(alarm.key, nil)
        try tx.state.meter.charge(itemsOf: value)
        try wake(CBOR.decode(from: value), in: &tx)
      }
      output.alarms.append(value)
      block.log?.add(.alarm(.init(bytes: value, type: Alarm.self)), by: alarm.sender)
      return true
    } catch AbortError.overBudget where !hasWholeBudget {
      return nil
    } catch {
      output.alarmFailures.append("\(alarm) has failed in \(activity): \(printable(error))")
      return false
    }
  }
}
