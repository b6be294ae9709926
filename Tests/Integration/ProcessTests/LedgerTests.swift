import Harness
import Testing
import Witan
import WitanLedgerCommands
import WitanNode
import WitanProgram
import WitanSystem
import WitanText

@Suite(.patienceWithNodes) struct LedgerTests {
  @Test func `the commands read back what was transferred and proved`() throws {
    let owner = try Ed25519.SecretKey.generate()
    let cluster = try ProcessCluster(stopped: 4) {
      try LedgerApplication.genesis(from: $0, owner: owner.publicKey)
    }
    try KeyFile.write(owner, to: "\(cluster.folder.path)/owner.key")
    for index in 0..<4 { try cluster.start(index) }
    @discardableResult func ledger(_ line: String) throws -> [JSON] {
      try cluster.run("ledger --cluster . \(line)")
    }

    try cluster.run("keygen --out ada.key")
    try ledger("transfer ada.key 2.5")
    #expect(try ledger("balance ada.key").first?["balance"]?.unsigned == 2_500_000)
    #expect(try ledger("show").first?["members"] == [0, 1, 2, 3])

    for number in 1...3 {
      try TextFile.write(
        "(declare-const x Int) (assert (< x \(number) x))",
        to: "\(cluster.folder.path)/\(number).smt2")
    }
    let proved = try ledger("prove 1.smt2 2.smt2 3.smt2")
    func digests(_ rows: [JSON]) -> Set<String> { Set(rows.compactMap { $0["claim"]?.text }) }
    #expect(digests(proved).count == 3)
    #expect(try digests(ledger("claims")) == digests(proved))
    #expect(try ledger("claims ada.key").isEmpty)
  }
}
