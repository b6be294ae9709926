import WitanNode

/// Applies each entry of the log to the server's own database, exactly once.
struct Mirror {
  let database: Database

  init(path: String) throws {
    database = try Database(path: path)
    try database.run("CREATE TABLE IF NOT EXISTS stock (item TEXT PRIMARY KEY, quantity INTEGER)")
    try database.run("CREATE TABLE IF NOT EXISTS progress AS SELECT 0 AS applied")
  }

  func follow(_ node: Node<Log>) async throws {
    while true {
      // Catch up from the table, a thousand entries at a time.
      let next = try lastApplied() + 1
      let (rows, cursor) = try await node.read { state in
        try (state[Log.entries[from: next], limit: 1_000], state.eventCursor)
      }
      try apply(rows.map(\.value))
      if rows.count == 1_000 { continue }

      // The events continue exactly where that read ended.
      do {
        for try await emitted in node.events(after: cursor) {
          guard let entry = emitted.event else { break }
          try apply([entry])
        }
      } catch AbortError.eventsLost {
        // The node was away for so long that it has fetched a later state. Read its table again.
      }
    }
  }

  /// The changes and the progress are one transaction, so a crash keeps both or neither.
  private func apply(_ entries: [Log.Entry]) throws {
    let applied = try lastApplied()
    try database.run("BEGIN IMMEDIATE")
    // A node that has lost its folder may be behind the database.
    for entry in entries where entry.number > applied {
      try database.run(
        "INSERT INTO stock VALUES (?1, ?2) ON CONFLICT DO UPDATE SET quantity = quantity + ?2",
        entry.movement.item, "\(entry.movement.quantity)")
      try database.run("UPDATE progress SET applied = ?1", "\(entry.number)")
    }
    try database.run("COMMIT")
  }

  private func lastApplied() throws -> Int { try database.run("SELECT applied FROM progress") }
}
