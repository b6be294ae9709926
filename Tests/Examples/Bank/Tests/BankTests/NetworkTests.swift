import Foundation
import Testing
import WitanService

#if canImport(Bank)
  @testable import Bank
#endif

/// Runs four nodes in this process.
func withBank(port: UInt16, _ body: (Folder, [NodeService<Bank>]) async throws -> Void)
  async throws
{
  // Other tests may occupy all threads for a long time.
  let folder = Folder(
    path: "\(NSTemporaryDirectory())/bank-\(UUID())", port: port, timeout: .hours(1))
  try folder.create()
  defer { try? FileManager.default.removeItem(atPath: folder.path) }
  let servers = try (0..<4).map(folder.server)
  try await withThrowingTaskGroup(of: Void.self) { group in
    for server in servers {
      group.addTask { await #expect(throws: Never.self) { try await server.run() } }
    }
    try await body(folder, servers)
    group.cancelAll()
  }
}

@Test func customersUseFourNodes() async throws {
  try await withBank(port: 7720) { folder, servers in
    let (ada, bob) = try (folder.key(of: "ada").publicKey, folder.key(of: "bob").publicKey)
    try await folder.client(of: "admin").submit(.mint(to: ada, amount: 100))

    let client = try folder.client(of: "ada")
    let paid = try await client.submit(.transfer(to: bob, amount: 5))
    #expect(try await client.read(Bank.balances[ada]) == 95)
    #expect(try await client.read(Bank.supply, provedAfter: paid.block) == 100)
    await #expect(throws: Bank.Denied.insufficient(balance: 95)) {
      try await client.submit(.transfer(to: bob, amount: 500))
    }

    try await client.submit(.escrow(to: bob, amount: 20, for: .seconds(1)))
    for try await emitted in client.events(after: .start) where emitted.event?.cause == .refund {
      #expect(try await client.read(Bank.balances[ada], provedAfter: emitted.cursor.block) == 95)
      break
    }

    let refusal = await #expect(throws: Aborted.self) {
      try await client.submit(.permit(payee: ada, rule: "amount == 1", example: 1))
    }
    #expect(
      refusal?.description == "'the rule keeps the limit' is refuted: amount = 1, spent = 1000")
    try await client.submit(.permit(payee: ada, rule: "spent + amount <= 10", example: 1))
    try await client.submit(.charge(payer: ada, amount: 7))
    await #expect(throws: Bank.Denied.againstRule) {
      try await client.submit(.charge(payer: ada, amount: 4))
    }

    let node = servers[0].node
    for try await emitted in node.events(after: .start) where emitted.event?.to == bob {
      #expect(try await node.read { $0[Bank.balances[bob]] } == 5)
      break
    }
  }
}
