import Testing
import Witan

@Test func `a stranger's charges under a long rule soon use up their request's budget`() throws {
  let stranger = try #require(Ed25519.SecretKey.random()).publicKey
  var bank = try Deployment(Bank(administrator: PublicKey()))
  func results(of commands: [Bank.Command]) throws -> [CallResult] {
    let header = BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: 1, epoch: 0, payload: .zero)
    let operations = try commands.map(CBOR.encode)
    // The byte 255 marks separate calls, which go on after a refusal.
    let request = Request(
      client: stranger, number: 1, expiry: 1,
      operations: commands.count > 1 ? [[255]] + operations : operations, signature: Signature())
    return try CallResult.all(in: bank.execute(BlockInput(header, requests: [request])).replies[0])
  }
  let charges = Array(repeating: Bank.Command.charge(payer: stranger, amount: 500), count: 1_000)
  #expect(try results(of: charges).count == 1_000)
  let rule = "spent+amount<=9" + String(repeating: "&&amount>0", count: 30)
  _ = try results(of: [.permit(payee: stranger, rule: rule, example: 1)])
  #expect(try results(of: charges).count < 100)
}
