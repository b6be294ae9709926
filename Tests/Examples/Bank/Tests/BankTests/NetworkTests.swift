import Testing
import WitanNode
import WitanTesting

#if canImport(Bank)
  @testable import Bank
#endif

@Test func customersUseFourNodes() async throws {
  try await withLocalNetwork(Bank(administrator: admin.key)) { network in
    try await network.client(admin.secret).submit(.mint(to: ada.key, amount: 100))

    let client = try network.client(ada.secret)
    let paid = try await client.submit(.transfer(to: bob.key, amount: 5))
    #expect(try await client.read(Bank.balances[ada.key]) == 95)
    #expect(try await client.read(Bank.supply, certifiedAfter: paid.block) == 100)
    await #expect(throws: Bank.CommandError.insufficient(balance: 95)) {
      try await client.submit(.transfer(to: bob.key, amount: 500))
    }

    try await client.submit(.escrow(to: bob.key, amount: 20, for: .seconds(1)))
    for try await emitted in client.events(after: .start) where emitted.event?.cause == .refund {
      #expect(
        try await client.read(Bank.balances[ada.key], certifiedAfter: emitted.cursor.block) == 95)
      break
    }

    let refusal = await #expect(throws: ClientError.self) {
      try await client.submit(.permit(payee: ada.key, rule: "amount == 1", example: 1))
    }
    #expect(
      refusal?.description
        == "'the rule keeps the limit' is refuted: its assertions can all hold: amount = 1, spent = 1000"
    )
    try await client.submit(.permit(payee: ada.key, rule: "spent + amount <= 10", example: 1))
    try await client.submit(.charge(payer: ada.key, amount: 7))
    await #expect(throws: Bank.CommandError.againstRule) {
      try await client.submit(.charge(payer: ada.key, amount: 4))
    }

    let node = network.nodes[0]
    for try await emitted in node.events(after: .start) where emitted.event?.to == bob.key {
      #expect(try await node.read { try $0[Bank.balances[bob.key]] } == 5)
      break
    }
  }
}
