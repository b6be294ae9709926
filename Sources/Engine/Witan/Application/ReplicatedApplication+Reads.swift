/// The answers to clients' reads.
extension ReplicatedApplication {
  func latestAnswer(to query: [UInt8], for reader: PublicKey, in state: StateMap) -> [UInt8]? {
    guard query.first == Request.separateCalls[0] else {
      return attestedAnswer(to: query, for: reader, in: state)
    }
    return try? query.dropFirst().withUnsafeBytes { bytes in
      var keys = ByteReader(bytes)
      var results = ByteWriter()
      let state = Snapshot(state)
      for _ in 0..<Reading.rowLimit where keys.remaining > 0 {
        let key = try keys.readBytes("key", limit: .max)
        let found = read(row: key, for: reader, in: state)
        let result = (state.takeFault().map { .aborted($0) } ?? found).encoded
        guard results.count + result.count <= Bounds.replyBytes else { break }
        result.withUnsafeBytes { results.write(raw: $0) }
      }
      return results.finish()
    }
  }

  /// A refusal is an answer like any other, so that a single replica can't invent one.
  func attestedAnswer(to query: [UInt8], for reader: PublicKey, in state: StateMap)
    -> [UInt8]?
  {
    let state = Snapshot(state)
    do {
      let result = try read(CBOR.decode(from: query), for: reader, in: state)
      return (state.fault.map { .aborted($0) } ?? result).encoded
    } catch { return CallResult(state.fault ?? error, of: Failure.self).encoded }
  }

  func read(row key: [UInt8], for reader: PublicKey, in state: Snapshot) -> CallResult {
    let range = RowRange(start: key, end: key + [0])
    guard range.isValid else { return .aborted(.malformed) }
    guard range.isPublic || mayRead(range, by: reader, in: state) else {
      return .aborted(.forbidden)
    }
    // The host notices a page that can't be read.
    return .success((try? state.map.value(of: key)) ?? [])
  }

  private func read(_ reading: Reading, for reader: PublicKey, in state: Snapshot) throws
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
      return CallResult(try answer(CBOR.decodeStrictly(from: bytes), for: reader, in: state))
    }
  }
}
