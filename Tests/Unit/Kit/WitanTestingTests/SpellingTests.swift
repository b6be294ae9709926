import Testing
import WitanTesting

/// It relies on its keys to keep names unique.
private struct Names: ReplicatedApplication {
  enum Failure: Codable, Error { case taken }
  static let owners = Table<String, PublicKey>("owners")
  static let settings = Settings(name: "names", tables: [owners])

  func apply(_ name: String, in tx: inout Transaction) throws -> Done {
    guard name.utf8.count <= 64, try tx[Self.owners[name]] == nil else { throw Failure.taken }
    try tx.set(Self.owners[name], to: tx.sender)
    return Done()
  }
}

@Suite(.property { $0.isSaving = false }) struct SpellingTests {
  @Test func `an attack tries strings that are equal, but differ as keys`() async throws {
    let report = try await examineAttack(
      Names(),
      .invariant("names are unique") { state in
        let names = state[Names.owners.all].map(\.key)
        return Set(names).count == names.count
      })
    #expect(
      report.failures.first?.failure.message.contains("names are unique") == true, "\(report)")
  }
}
