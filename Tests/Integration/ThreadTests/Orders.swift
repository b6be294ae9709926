import Witan

/// Counts how often each order has run, and refuses every thirteenth.
struct Orders: ReplicatedApplication {
  struct Command: Codable {
    let id: UInt64
    /// Makes some requests and pages larger.
    let padding: String
  }

  enum Failure: String, Codable, Error { case unlucky }

  /// The order that has run.
  typealias Event = UInt64

  static let runs = Table<UInt64, UInt64>("runs", .public)
  static let paddings = Table<UInt64, String>("paddings", .public)
  /// Its only row, with the key 0, counts the runs of all orders.
  static let total = Table<UInt64, UInt64>("total", .public)
  static let settings = Settings(
    name: "orders", tables: [runs, paddings, total], keptEvents: 10_000)

  static func refuses(_ id: UInt64) -> Bool { id.isMultiple(of: 13) }

  /// Replies with the new total, which is the order's position among all that have run.
  func apply(_ command: Command, in tx: inout Transaction) throws -> UInt64 {
    guard !Self.refuses(command.id) else { throw Failure.unlucky }
    try tx.emit(command.id)
    try tx.set(Self.paddings[command.id % 16], to: command.padding)
    try tx.update(Self.runs[command.id], default: 0) { $0 += 1 }
    return try tx.update(Self.total[0], default: 0) { $0 += 1 }
  }

  func mayReceive(_ event: UInt64, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}
