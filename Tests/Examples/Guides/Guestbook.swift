import WitanNode

/// Clients sign once, and all can read and follow the book.
struct Guestbook: ReplicatedApplication {
  static let name = "guestbook"
  enum Denied: Codable, Error { case signedAlready }
  static let lines = Table<PublicKey, String>("lines", .public)

  func apply(_ line: String, in tx: inout Transaction) throws(Denied) -> Done {
    guard tx[Self.lines[tx.sender]] == nil else { throw .signedAlready }
    tx[Self.lines[tx.sender]] = line
    tx.emit(line)
    return Done()
  }

  func mayReceive(_ line: String, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

func serve(_ configuration: NodeConfiguration) async throws {
  try await Node(Guestbook(), configuration).run()
}

func visit(with client: ApplicationClient<Guestbook>) async throws {
  let signed = try await client.submit("Hello")
  print(try await client.read(Guestbook.lines.all, provedAfter: signed.block).rows)
  for try await line in client.events(after: .start).prefix(1) { print(line.event) }
}
