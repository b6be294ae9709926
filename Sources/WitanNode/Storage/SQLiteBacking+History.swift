import WitanEventFiles
import WitanEvents
import Witan
import WitanCrypto
import WitanLedger

/// The history of a ledger: its genesis and its state transitions.
extension SQLiteBacking {
  public func keep(_ genesis: Genesis) throws(TreeFault) {
    try use { (database) throws(SQLite.Failure) in
      try database.run("DELETE FROM genesis")
      try database.run("INSERT INTO genesis VALUES (?1)", [.blob(genesis.encoded)])
    }
  }

  /// The stored genesis; nil if there is none.
  public func genesis() throws(TreeFault) -> Genesis? {
    var bytes: [UInt8]?
    try run("SELECT bytes FROM genesis") { bytes = $0.blob(0) }
    guard let bytes else { return nil }
    do { return try Genesis(decoding: bytes) } catch {
      throw .unreadable("its genesis is damaged: \(error)")
    }
  }

  /// Stores transitions in one transaction.
  public func keep(_ transitions: [StateTransition]) throws(TreeFault) {
    try use { (database) throws(SQLite.Failure) in
      try database.run("BEGIN IMMEDIATE")
      do throws(SQLite.Failure) {
        for transition in transitions {
          try database.run(
            "INSERT OR REPLACE INTO history VALUES (?1, ?2)",
            [.integer(Int64(clamping: transition.height.rawValue)), .blob(transition.encoded)])
        }
        try database.run("COMMIT")
      } catch {
        try? database.run("ROLLBACK")
        throw error
      }
    }
  }

  /// The first stored transition at or above a height; nil if there is none.
  public func transition(from height: SequenceNumber) throws(TreeFault) -> StateTransition? {
    var row: (height: Int64, bytes: [UInt8])?
    try run(
      "SELECT height, bytes FROM history WHERE height >= ?1 ORDER BY height LIMIT 1",
      [.integer(Int64(clamping: height.rawValue))]
    ) { row = ($0.integer(0), $0.blob(1)) }
    guard let row else { return nil }
    let transition: StateTransition
    do { transition = try StateTransition(decoding: row.bytes) } catch {
      throw .unreadable("the transition at \(row.height) is damaged: \(error)")
    }
    // Callers continue from the transition's own height, and a wrong one could loop forever.
    guard transition.height.rawValue == UInt64(clamping: row.height) else {
      throw .unreadable("the transition at \(row.height) is damaged: it is of \(transition.height)")
    }
    return transition
  }
}
