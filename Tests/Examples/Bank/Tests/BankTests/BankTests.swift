import Testing
import WitanTesting

#if canImport(Bank)
  @testable import Bank
#endif

let (admin, ada, bob) = (TestClient("admin"), TestClient("ada"), TestClient("bob"))

@Test func anEscrowExpires() throws {
  var bank = try Sandbox(Bank(administrator: admin.key))
  try bank.submit(.mint(to: ada.key, amount: 10), by: admin)
  #expect(try bank.submit(.escrow(to: bob.key, amount: 7, for: .days(30)), by: ada) == .held(id: 1))
  #expect(throws: Bank.CommandError.insufficient(balance: 3)) {
    try bank.submit(.transfer(to: bob.key, amount: 4), by: ada)
  }
  try bank.wait(.days(30))
  #expect(bank[Bank.balances[ada.key]] == 10)
  #expect(throws: AbortError.forbidden) { try bank.read(Bank.balances[ada.key], as: bob) }
}

@Test(.cases(20)) func theBankKeepsItsPromises() async throws {
  try await attack(
    Bank(administrator: admin.key), clients: [admin, ada, bob],
    .invariant("money is conserved") { bank in
      let amounts =
        bank[Bank.balances.all].map(\.value) + bank[Bank.escrows.all].map(\.value.amount)
      return amounts.reduce(0, &+) == bank[Bank.supply, default: 0]
    },
    .invariant("escrows expire") { bank in
      bank[Bank.escrows.all].allSatisfy { $0.value.expiry > bank.now }
    },
    .invariant("no payee passes the limit") { bank in
      bank[Bank.mandates.all].allSatisfy { $0.value.spent <= Bank.limit }
    },
    .examples(
      .permit(payee: bob.key, rule: "spent + amount <= 1000", example: 1),
      .permit(payee: bob.key, rule: "amount <= 1000000", example: 1)),
    .rule("only the administrator mints") { step, before, after in
      step.sender == admin.key || after[Bank.supply] == before[Bank.supply]
    },
    .readers(of: Bank.balances) { reader, row, _ in [admin.key, row.key].contains(reader) },
    .receivers { reader, event, _ in [admin.key, event.from, event.to].contains(reader) })
}
