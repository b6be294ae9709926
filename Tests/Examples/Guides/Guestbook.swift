import WitanNode

/// The application of README, without its mistake.
struct Guestbook: ReplicatedApplication {
  static let settings = Settings(name: "guestbook")
  static let lines = Table<PublicKey, String>("lines", .public)

  func apply(_ line: String, in tx: inout Transaction) -> Done {
    tx[Self.lines[tx.sender]] = "\(tx.now): \(line)"
    return Done()
  }
}
