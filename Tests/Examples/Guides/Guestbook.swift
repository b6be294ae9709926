import WitanNode

/// The application of README, without its mistake.
struct Guestbook: ReplicatedApplication {
  static let settings = Settings(name: "guestbook")
  static let lines = Table<PublicKey, String>("lines", .public)

  func apply(_ line: String, in tx: inout Transaction) throws -> Done {
    try tx.set(Self.lines[tx.sender], to: "\(tx.now): \(line)")
    return Done()
  }
}
