import Foundation
import Testing
import WitanLedger
import WitanTestSupport

@testable import WitanCommand
@testable import WitanSystem

struct LedgerCommandTests {
  private func ledger(_ line: String) -> Session { Session(line: "ledger \(line)") }

  @Test func `a damaged proof is invalid`() throws {
    let folder = try TemporaryFolder()
    let (state, file) = (try Ledger(LedgerGenesis()).state, folder.path("proof"))
    var proof = try LedgerProof(of: .supply, in: state).encoded
    try TextFile.write(proof, to: file)
    let (key, genesis) = (folder.path("key"), folder.path("genesis"))
    _ = Session(line: "keygen --out \(key)")
    _ = Session(
      line: "network create --keys \(key) --application ledger --owner \(key) --out \(genesis)")
    func verify(under root: String) -> Session {
      Session(line: "client --genesis \(genesis) verify \(file) --root \(root)")
    }
    #expect(try verify(under: state.root.hex).code == .success)
    #expect(verify(under: String(repeating: "1", count: 64)).code == .bad)
    #expect(Session(line: "client --genesis \(genesis) verify \(file)").code == .unanswered)
    proof[proof.count - 9] ^= 1
    try TextFile.write(proof, to: file)
    #expect(try verify(under: state.root.hex).code == .bad)
  }

  @Test(arguments: [
    ("show", "--cluster is missing"), ("balance", "--key is missing"),
    ("stake 0", "isn't an amount"),
    ("stake 1.0000001", "isn't an amount"), ("stake 1.2.3", "isn't an amount"),
    ("stake 2.5", "--key is missing"),
  ])
  func `invalid arguments are refused`(line: String, problem: String) {
    #expect(ledger(line).errors.contains(problem))
  }
}
