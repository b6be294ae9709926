// The first stage of the tutorial.
import Testing
import WitanTesting

struct TinyBank: ReplicatedApplication {
  static let settings = Settings(name: "tiny")
  static let balances = Table<PublicKey, UInt64>("balances")

  enum Command: Codable { case transfer(to: PublicKey, amount: UInt64) }
  enum CommandError: String, Codable, Error { case insufficient, sameAccount }
  typealias Failure = CommandError

  let founder: PublicKey

  func start(in tx: inout Transaction) throws { try tx.set(Self.balances[founder], to: 100) }

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    switch command {
    case .transfer(let payee, let amount):
      guard payee != tx.sender else { throw CommandError.sameAccount }
      let senderBalance = try tx[Self.balances[tx.sender], default: 0]
      let payeeBalance = try tx[Self.balances[payee], default: 0]
      guard amount <= senderBalance else { throw CommandError.insufficient }
      try tx.set(Self.balances[tx.sender], to: senderBalance - amount)
      try tx.set(Self.balances[payee], to: payeeBalance + amount)
    }
    return Done()
  }
}

@Test func tinyBankTransfers() throws {
  var bank = try Sandbox(TinyBank(founder: ada.key))
  try bank.submit(.transfer(to: bob.key, amount: 30), by: ada)
  #expect(bank[TinyBank.balances[bob.key]] == 30)
  #expect(throws: TinyBank.CommandError.insufficient) {
    try bank.submit(.transfer(to: bob.key, amount: 71), by: ada)
  }
}

@Test func tinyBankConservesMoney() async throws {
  try await attack(
    TinyBank(founder: ada.key), clients: [ada, bob],
    .invariant("money is conserved") { bank in
      let amounts = bank[TinyBank.balances.all].map(\.value)
      return amounts.reduce(0, &+) == 100
    })
}
