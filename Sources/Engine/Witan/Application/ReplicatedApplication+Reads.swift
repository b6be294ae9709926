/// The answers to clients' reads.
extension ReplicatedApplication {
  func latestAnswer(to query: [UInt8], for reader: PublicKey, in state: Snapshot) -> [UInt8]? {
    guard query.first == Request.separateCalls[0] else {
      return attestedAnswer(to: query, for: reader, in: state)
    }
    return try? query.dropFirst().withUnsafeBytes { bytes in
      var keys = ByteReader(bytes)
      var results = ByteWriter()
      let meter = state.meter
      for _ in 0..<Reading.rowLimit where keys.remaining > 0 && meter.cost <= meter.budget {
        let key = try keys.readBytes("key", limit: .max)
        meter.beginCall()
        let found = read(row: key, for: reader, in: state)
        let result = (state.takeFault().map { .aborted($0) } ?? found).encoded
        guard results.count + result.count <= Bounds.replyBytes else { break }
        result.withUnsafeBytes { results.write(raw: $0) }
      }
      return results.finish()
    }
  }

  /// A refusal is an answer like any other, so that a single replica can't invent one.
  func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: Snapshot) -> [UInt8]? {
    do {
      let result = try read(CBOR.decode(from: query), for: reader, in: state)
      return (state.fault.map { .aborted($0) } ?? result).encoded
    } catch { return CallResult(state.fault ?? error, of: Failure.self).encoded }
  }

  func read(row key: [UInt8], for reader: PublicKey, in state: Snapshot) -> CallResult {
    let range = RowRange(start: key, end: key + [0])
    guard range.isValid, !range.isIndex else { return .aborted(.malformed) }
    guard range.isPublic || mayRead(range, by: reader, in: state) else {
      return .aborted(.forbidden)
    }
    // The host notices a page that can't be read.
    let value = (try? state.map.value(of: key)) ?? []
    state.meter.count(rows: 1, bytes: key.count + value.count)
    return .success(value)
  }

  /// The size of a reply bounds the engine's own reads, so only the application's functions can
  /// exceed the budget.
  private func read(
    _ reading: Reading, for reader: PublicKey, in state: Snapshot
  ) throws -> CallResult {
    let meter = state.meter
    switch reading {
    case .rows(let range, let limit):
      guard range.isValid else { throw Aborted.malformed }
      guard range.isPublic || mayRead(range, by: reader, in: state) else { throw Aborted.forbidden }
      let rows = try RowList(range, limit: limit, in: state.map)
      meter.count(rows: rows.keys.count * (range.isIndex ? 2 : 1), bytes: 0)
      return CallResult(rows, limit: .max)
    case .events(let cursor):
      // A batch ends early instead of failing, because its reader couldn't get past it.
      let batch: EventBatch<Event> = try state.map.events(after: cursor) {
        meter.beginCall()
        return mayReceive($0, by: reader, in: state)
      } while: {
        meter.cost <= meter.budget
      }
      meter.count(rows: Int(batch.cursor.number - (cursor ?? batch.cursor).number), bytes: 0)
      return CallResult(batch, limit: .max)
    case .query(let bytes):
      guard bytes.count <= Bounds.rowBytes else { throw Aborted.malformed }
      return CallResult(try answer(CBOR.decodeStrictly(from: bytes), for: reader, in: state))
    }
  }
}
