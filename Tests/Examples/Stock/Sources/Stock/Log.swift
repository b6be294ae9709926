import WitanNode

struct Movement: Codable {
  let item: String
  let quantity: Int32
}

/// Gives each movement the next number.
struct Log: ReplicatedApplication {
  struct Entry: Codable {
    let number: Int
    let sender: PublicKey
    let movement: Movement
  }

  static let entries = Table<Int, Entry>("entries")
  static let count = Row<Int>("count")
  static let settings = Settings(name: "stock", tables: [entries, count], keptEvents: 1_000)

  func apply(_ movement: Movement, in tx: inout Transaction) throws -> Int {
    let number = try tx.update(Self.count, default: 0) { $0 += 1 }
    let entry = Entry(number: number, sender: tx.sender, movement: movement)
    try tx.set(Self.entries[number], to: entry)
    try tx.emit(entry)
    return number
  }

  func mayReceive(_ entry: Entry, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}
