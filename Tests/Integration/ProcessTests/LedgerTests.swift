import Harness
import Testing
import Witan
import WitanLedgerCommands
import WitanNode
import WitanProgram
import WitanSystem
import WitanText

@Suite(.patienceWithNodes) struct LedgerTests {
  /// Four running nodes of a ledger. The last one gets the arguments.
  private func cluster(_ arguments: [String] = []) throws -> ProcessCluster {
    let owner = try Ed25519.SecretKey.generate()
    let cluster = try ProcessCluster(stopped: 4) {
      try LedgerApplication.genesis(from: $0, owner: owner.publicKey)
    }
    try KeyFile.write(owner, to: "\(cluster.folder.path)/owner.key")
    for index in 0..<4 { try cluster.start(index, index == 3 ? arguments : []) }
    return cluster
  }

  /// Requirements P5 and P16.
  @Test func `a member that says proved for a false claim is named, and loses stake`() throws {
    let cluster = try cluster(["--adversary", "always-endorses"])
    // Otherwise the claim may be refused before r3 has heard of it, or can tell the others its lie.
    while (try? cluster.run("client --cluster . status --member 3 --tolerates 1")) == nil {
      SystemClock.sleep(for: .milliseconds(100))
    }
    try TextFile.write(
      "(declare-const x Int) (assert (< 6 x 8))", to: "\(cluster.folder.path)/seven.smt2")
    let rows = try cluster.run("ledger --cluster . prove --unchecked seven.smt2", exitingWith: 1)
    #expect(rows.first?["verdict"] == "refuted")
    var slashed: [JSON] = []
    for _ in 0..<100 where slashed.isEmpty {
      SystemClock.sleep(for: .milliseconds(200))
      let validators = try cluster.run("ledger --cluster . show").first?["validators"]?.array ?? []
      slashed = validators.filter { $0["slashed"]?.unsigned != 0 }
    }
    #expect(slashed.map { $0["slashed"]?.unsigned } == [500_000_000], "\(slashed)")
    let line =
      "r3 said that it had proved the false claim 'seven.smt2': its assertions can all hold: x = 7"
    #expect(try cluster.log(of: 0).contains(line))
  }

  @Test func `a receipt with the needed assertions proves the whole file, and no other`() throws {
    let cluster = try cluster()
    let needed = "(declare-const x Int)\n(assert (< 0 x))\n;; Goal gap\n(assert (< x 1))\n"
    let other = "(declare-const y Int)\n(assert (> y 5))\n"
    try TextFile.write(other + needed, to: "\(cluster.folder.path)/goal.smt2")
    try TextFile.write(
      other + needed.replacing("Int", with: "Real"), to: "\(cluster.folder.path)/real.smt2")
    try cluster.run("ledger --cluster . prove goal.smt2 --search-with missing", exitingWith: 2)
    try cluster.run("ledger --cluster . prove goal.smt2 --budget 4000000000", exitingWith: 2)
    let rows = try cluster.run("ledger --cluster . prove goal.smt2 --budget 5000")
    let receipt = try #require(rows.first?["receipt"]?.string)
    let shown = try cluster.run("client --cluster . verify \(receipt) goal.smt2")
    let claim = try #require(shown.first?["claims"]?.array?.first)
    #expect(claim["title"] == "gap" && claim["script"]?.string?.contains("y") == false)
    try cluster.run("client --cluster . verify \(receipt) real.smt2", exitingWith: 6)
    try cluster.run(
      "ledger --cluster . attribute goal.smt2 --member r0/key --other r1/key --other r2/key")
    // A solver that names too few assertions only makes the claim go whole.
    try TextFile.write("echo 'unsat (a1)'", to: "\(cluster.folder.path)/wrong.sh")
    try cluster.run("/bin/chmod", ["+x", "\(cluster.folder.path)/wrong.sh"])
    let whole = try cluster.run("ledger --cluster . prove goal.smt2 --search-with ./wrong.sh")
    #expect(whole.first?["verdict"] == "proved" && whole.first?["claim"] != rows.first?["claim"])
  }

  @Test func `the commands read back what was transferred and proved`() throws {
    let cluster = try cluster()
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
