/// Reads as each client and a stranger would, through the code that answers a replica's queries.
extension CheckedRun {
  private typealias Entry = (key: [UInt8], value: [UInt8])

  func checkReads() throws {
    draw.begin(activity: "in `mayRead`, `mayReceive` or `answer`")
    let tables = Dictionary(grouping: try state.entries) { RowRange(prefix: $0.key).prefix }
    for (prefix, rows) in tables.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      try checkProof(of: RowRange(prefix: prefix))
      for reader in state.clients + [.stranger] {
        try checkPermissions(for: Array(rows.suffix(8)), of: RowRange(prefix: prefix), as: reader)
      }
    }
    var queries = Draw(seed: 0)
    for reader in state.clients + [.stranger] {
      try checkFeed(as: reader)
      // Only traps and hangs count here.
      for _ in 0..<4 where App.Query.self != Never.self {
        _ = try? state.ask(state.random(App.Query.self, &queries), as: reader)
      }
    }
  }

  private func checkPermissions(for rows: [Entry], of table: RowRange, as reader: TestClient) throws
  {
    func keys(from start: [UInt8], below end: [UInt8]) throws -> [[UInt8]] {
      do {
        return try
          (state.read(.rows(range: RowRange(start: start, end: end), limit: .max), as: reader.key)
          as RowList).keys
      } catch Aborted.forbidden { return [] }
    }
    var inRanges = try Set(keys(from: table.start, below: table.end))
    for row in rows { try inRanges.formUnion(keys(from: row.key, below: table.end)) }
    for (key, value) in rows {
      let can = try keys(from: key, below: key + [0]) == [key]
      let may =
        try checks.readers[table.prefix]?(reader.key, key, value, state)
        ?? (table.isPublic || reader != .stranger && (can || inRanges.contains(key)))
      guard may ? !can && checks.readers[table.prefix] != nil : can || inRanges.contains(key) else {
        continue
      }
      let owner = state.clients.first { key.contains($0.key.bytes) }.map {
        " with the key of \($0)"
      }
      let advice =
        checks.readers[table.prefix] == nil
        ? "correct `mayRead`, or make the table public" : "`.readers` says otherwise"
      throw Failure(
        check: "readers",
        "\(reader) \(may ? "can't" : "can") read a row of '\(table.table)'\(owner ?? ""); \(advice)"
      )
    }
  }

  /// The proof of a public table gives its rows, and no private one. A private table has no proof.
  private func checkProof(of table: RowRange) throws {
    let (question, map) = (Reading.rows(range: table, limit: .max).question, state.deployed.state)
    var isRight = try Deployed<App>.certifiedAnswer(to: question, in: map) == nil
    if table.isPublic {
      let (root, proof) = try map.proving {
        _ = try Deployed<App>.certifiedAnswer(to: question, in: $0)
        return try $0.root
      }
      let shown = StateMap(root: root, in: proof.source)
      var hidden = shown.entries(from: [Access.private.rawValue])
      isRight =
        try Deployed<App>.certifiedAnswer(to: question, in: shown)
        == state.deployed.answer(question, for: PublicKey())
        && (try? hidden.next()) == nil
    }
    if !isRight {
      throw Failure(check: "proof", "the proof of '\(table.table)' is wrong, or shows private rows")
    }
  }

  private func checkFeed(as reader: TestClient) throws {
    let application = state.deployed.application
    guard application.keptEvents > 0 else { return }
    var (first, cursor, received): (EventCursor, EventCursor, Set<UInt64>) = (.start, .start, [])
    while cursor.number < state.events.count {
      do {
        let batch: EventBatch<App.Event> = try state.read(.events(after: cursor), as: reader.key)
        for emitted in batch.events {
          let original = state.events[Int(emitted.cursor.number) - 1]
          guard received.insert(emitted.cursor.number).inserted,
            try CBOR.encode(original) == CBOR.encode(emitted.event)
          else {
            throw Failure(
              check: "feed", "\(text(original)) arrives twice, or as \(text(emitted.event))")
          }
        }
        cursor = batch.cursor
      } catch Aborted.eventsLost(let oldest) { (first, cursor) = (oldest, oldest) }
    }
    for (number, event) in zip(UInt64(1)..., state.events) where number > first.number {
      let may =
        checks.receivers?(reader.key, event, state)
        ?? application.mayReceive(event, by: reader.key, in: state.deployed.snapshot)
      guard may != received.contains(number) else { continue }
      throw Failure(
        check: "receivers",
        "\(reader) \(may ? "doesn't receive" : "receives") the event \(text(event))")
    }
  }
}

extension TestClient {
  fileprivate static let stranger = TestClient("a stranger")
}

extension Sandbox {
  /// The rows of all tables, as bytes.
  var entries: [(key: [UInt8], value: [UInt8])] {
    get throws {
      var (cursor, all) = (deployed.state.entries(), [(key: [UInt8], value: [UInt8])]())
      while let entry = try cursor.next() {
        if RowRange(prefix: entry.key).isValid { all.append(entry) }
      }
      return all
    }
  }
}
