/// Reads as each client and a stranger would, through the code that answers a replica's queries.
extension CheckedRun {
  private typealias Entry = (key: [UInt8], value: [UInt8])

  /// Between steps, only the permissions for rows and the answers are checked.
  func checkReads(isFinal: Bool, seed: UInt64) throws {
    draw.begin(activity: "in `mayRead` or `mayReceive`")
    let readers = state.clients + [.stranger]
    let tables = Dictionary(grouping: try state.entries) { RowRange(prefix: $0.key).prefix }
    for (prefix, rows) in tables.sorted(by: { $0.key.lexicographicallyPrecedes($1.key) }) {
      let table = RowRange(prefix: prefix)
      if isFinal { try checkProof(of: table) }
      for reader in checks.readers[prefix] != nil ? readers : table.isPublic ? [] : [.stranger] {
        try checkPermissions(for: Array(rows.suffix(8)), of: table, as: reader)
      }
    }
    for reader in readers where isFinal { try checkFeed(as: reader) }
    // Shrinking keeps a failure best if the same queries are asked in each state.
    var queries = Draw(seed: seed)
    for reader in repeatElement(readers, count: isFinal ? 3 : 1).joined()
    where App.Query.self != Never.self {
      if let query = try? state.random(App.Query.self, &queries) { try check(query, as: reader) }
    }
  }

  private func check(_ query: App.Query, as reader: TestClient) throws {
    var call: String { "\(reader) asked \(text(query))" }
    draw.begin(activity: "when \(call)")
    let question = try Reading.query(bytes: CBOR.encode(query)).question
    let ballast = Ballast()
    let answers = (0...repetitions).map { _ in
      ballast.grow()
      return state.deployment.answer(question, for: reader.key) ?? []
    }
    guard Set(answers).count == 1 else {
      throw PropertyError(
        check: "determinism",
        "two replicas gave different answers when \(call); `answer` depends on the order of a `Set` or `Dictionary`, the clock or a random number"
      )
    }
    guard case .success(let bytes) = try CallResult(decoding: answers[0]) else { return }
    let answer = try CBOR.decode(App.Answer.self, from: bytes)
    if checks.answers.contains(where: { !$0(reader.key, query, answer, state) }) {
      throw PropertyError(check: "answers", "\(call), and `.answers` rejects \(text(answer))")
    }
  }

  private func checkPermissions(for rows: [Entry], of table: RowRange, as reader: TestClient) throws
  {
    func keys(from start: [UInt8], below end: [UInt8]) throws -> [[UInt8]] {
      do {
        return try
          (state.read(.rows(range: RowRange(start: start, end: end), limit: .max), as: reader.key)
          as RowList).keys
      } catch AbortError.forbidden { return [] }
    }
    var inRanges = try Set(keys(from: table.start, below: table.end))
    for row in rows { try inRanges.formUnion(keys(from: row.key, below: table.end)) }
    if let layout = App.settings.tables.first(where: { $0.prefix == table.prefix }) {
      for entry in try rows.flatMap({ try layout.entries(ofRow: $0.key, with: $0.value) }) {
        try inRanges.formUnion(keys(from: entry, below: entry + [0]))
      }
    }
    for (key, value) in rows {
      let can = try keys(from: key, below: key + [0]) == [key]
      let may = try checks.readers[table.prefix]?(reader.key, key, value, state) ?? false
      guard may ? !can : can || inRanges.contains(key) else { continue }
      let owner = state.clients.first { key.contains($0.key.bytes) }.map {
        " with the key of \($0)"
      }
      let advice =
        checks.readers[table.prefix] == nil
        ? "correct `mayRead`, or make the table public" : "`.readers` says otherwise"
      throw PropertyError(
        check: "readers",
        "\(reader) \(may ? "can't" : "can") read a row of '\(table.table)'\(owner ?? ""); \(advice)"
      )
    }
  }

  /// The proof of a public table gives its rows, and no private one. A private table has no proof.
  private func checkProof(of table: RowRange) throws {
    let question = Reading.rows(range: table, limit: .max).question
    let map = state.deployment.state
    var isRight = try Deployment.certifiedAnswer(to: question, in: map) == nil
    if table.isPublic {
      let (root, proof) = try map.proving {
        _ = try Deployment.certifiedAnswer(to: question, in: $0)
        return try $0.root
      }
      let shown = StateMap(root: root, in: proof.source)
      var hidden = shown.entries(from: [Access.private.rawValue])
      isRight =
        try Deployment.certifiedAnswer(to: question, in: shown)
        == state.deployment.answer(question, for: PublicKey())
        && (try? hidden.next()) == nil
    }
    if !isRight {
      throw PropertyError(
        check: "proof", "the proof of '\(table.table)' is wrong, or shows private rows")
    }
  }

  private func checkFeed(as reader: TestClient) throws {
    let application = state.application
    guard App.settings.keptEvents > 0, App.Former.settings.keptEvents > 0 else { return }
    var first: EventCursor = .start
    var cursor: EventCursor = .start
    var received: Set<UInt64> = []
    while cursor.number < state.events.count {
      do {
        let batch: EventBatch<App.Event> = try state.read(.events(after: cursor), as: reader.key)
        for emitted in batch.events {
          let original = state.events[Int(emitted.cursor.number) - 1]
          guard received.insert(emitted.cursor.number).inserted,
            try CBOR.encode(original) == CBOR.encode(emitted.event)
          else {
            throw PropertyError(
              check: "feed", "\(text(original)) arrives twice, or as \(text(emitted.event))")
          }
        }
        cursor = batch.cursor
      } catch AbortError.eventsLost(let oldest) {
        first = oldest
        cursor = oldest
      }
    }
    for (number, event) in zip(UInt64(1)..., state.events) where number > first.number {
      let may =
        try checks.receivers?(reader.key, event, state)
        ?? application.mayReceive(event, by: reader.key, in: state.deployment.snapshot)
      guard may != received.contains(number) else { continue }
      throw PropertyError(
        check: "receivers",
        "\(reader) \(may ? "doesn't receive" : "receives") the event \(text(event))")
    }
  }
}

extension RowRange {
  /// Whether these are the application's own rows, and not the engine's.
  var isTable: Bool { isValid && !isIndex }
}

extension TestClient {
  fileprivate static let stranger = TestClient("a stranger")
}

extension Sandbox {
  /// The rows of all tables, as bytes.
  var entries: [(key: [UInt8], value: [UInt8])] {
    get throws {
      var cursor = deployment.state.entries()
      var all = [(key: [UInt8], value: [UInt8])]()
      while let entry = try cursor.next() {
        if RowRange(prefix: entry.key).isTable { all.append(entry) }
      }
      return all
    }
  }
}
