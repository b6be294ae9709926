/// The answers to clients' reads.
extension ReplicatedApplication {
  func latestAnswer(to query: [UInt8], for reader: PublicKey, in state: Snapshot) -> [UInt8]? {
    guard query.first == Request.separateCalls[0] else {
      return attestedAnswer(to: query, for: reader, in: state)
    }
    return try? query.dropFirst().withUnsafeBytes { bytes in
      var keys = ByteReader(bytes)
      var results = ByteWriter()
      for index in 0..<Reading.rowLimit where keys.remaining > 0 {
        let key = try keys.readBytes("key", limit: .max)
        let found = result(in: state) { .success(try read(row: key, for: reader, in: state)) }
        // If the budget runs out after the first row, end the answer here. The client asks again
        // for the remaining rows, which then get a new budget.
        if index > 0, case .aborted(.overBudget) = found { break }
        let result = found.encoded
        guard results.count + result.count <= Bounds.replyBytes else { break }
        result.withUnsafeBytes { results.write(raw: $0) }
      }
      return results.finish()
    }
  }

  /// Answers a question for rows, events or an application query. A refusal is encoded as an answer
  /// like any other. The client then needs a quorum for it too, so a single replica can't invent
  /// one.
  func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: Snapshot) -> [UInt8]? {
    result(in: state) {
      guard let reading = try? CBOR.decode(Reading.self, from: query) else {
        throw AbortError.malformed
      }
      return try read(reading, for: reader, in: state)
    }.encoded
  }

  private func result(in state: Snapshot, of body: () throws -> CallResult) -> CallResult {
    do { return try state.meter.runCall(body) } catch { return CallResult(error, of: Failure.self) }
  }

  private func requirePermission(for range: RowRange, of reader: PublicKey, in state: Snapshot)
    throws
  {
    guard !range.isPublic else { return }
    let isAllowed = try state.meter.runCall { try? mayRead(range, by: reader, in: state) }
    guard isAllowed == true else { throw AbortError.forbidden }
  }

  /// Throws if the application lists its tables, and the range's table isn't among them. Without
  /// this check, a read with a wrong table name or access would just seem to find no rows.
  private static func requireTable(of range: RowRange) throws(AbortError) {
    let tables = settings.tables
    let prefix = range.tablePrefix
    guard tables.isEmpty || tables.contains(where: { $0.prefix == prefix }) else {
      throw .noTable(name: range.table)
    }
  }

  /// Returns the value of a row, or no bytes if it is absent. The row's size is counted but never
  /// refused, so that even the smallest budget is enough for one row.
  func read(row key: [UInt8], for reader: PublicKey, in state: Snapshot) throws -> [UInt8] {
    let range = RowRange(start: key, end: key + [0])
    guard range.isValid, !range.isIndex else { throw AbortError.malformed }
    try state.meter.charge()
    try requirePermission(for: range, of: reader, in: state)
    // It is safe to ignore an error here: the state counts each page that can't be read, and the
    // host checks that count.
    let value = (try? state.map.value(of: key)) ?? []
    if value.isEmpty { try Self.requireTable(of: range) }
    state.meter.count(rows: 0, bytes: key.count + value.count)
    return value
  }

  /// Answers a read of rows or events, or a query. The engine's own work is counted but never
  /// refused, because the size of a reply already bounds it. Only the application's functions can
  /// exceed the budget.
  private func read(
    _ reading: Reading, for reader: PublicKey, in state: Snapshot
  ) throws -> CallResult {
    let meter = state.meter
    switch reading {
    case .rows(let range, let limit):
      guard range.isValid else { throw AbortError.malformed }
      try requirePermission(for: range, of: reader, in: state)
      let rows = try RowList(range, limit: limit, in: state.map)
      if rows.keys.isEmpty { try Self.requireTable(of: range) }
      meter.count(rows: rows.keys.count * (range.isIndex ? 2 : 1))
      return CallResult(rows, limit: .max)
    case .events(let cursor):
      let batch: EventBatch<Event> = try state.map.events(after: cursor) { event in
        try meter.runCall { (try? mayReceive(event, by: reader, in: state)) == true }
      }
      meter.count(rows: Int(batch.cursor.number - (cursor ?? batch.cursor).number))
      return CallResult(batch, limit: .max)
    case .query(let bytes):
      guard bytes.count <= Bounds.rowBytes else { throw AbortError.malformed }
      try meter.charge(itemsOf: bytes)
      return CallResult(try answer(CBOR.decodeCall(bytes), for: reader, in: state))
    }
  }
}
