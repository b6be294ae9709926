import Foundation
import Testing
import WitanLedger

@testable import WitanCommand

struct LedgerCommandTests {
  private let folder: TemporaryFolder
  private let out: String

  init() throws {
    folder = try TemporaryFolder()
    out = folder.path("out")
  }

  private func simulate(_ options: String = "") {
    let run = Session(
      line: "simulate --judge none --clients 2 --blocks 12 --save-ledger \(out) \(options)")
    #expect(run.code == .success, "\(run.errors)")
  }

  private func ledger(_ line: String) -> Session { Session(line: "ledger \(line)") }

  private func change(_ name: String, _ body: (inout Data) -> Void) throws {
    let file = URL(filePath: folder.path(name))
    var data = try Data(contentsOf: file)
    body(&data)
    try data.write(to: file)
  }

  @Test func `a saved ledger is printed`() throws {
    simulate()
    let shown = ledger("show \(out)")
    #expect(shown.code == .success, "\(shown.errors)")
    for word in ["issued", "staked", "burnt", "r3"] { #expect(shown.output.contains(word)) }
    let json = ledger("show \(out) --json").output
    let owner = try #require(json.firstMatch(of: #/"owner":"([0-9a-f]{64})"/#)).1
    #expect(ledger("balance \(out) --account \(owner)").output.contains(" tokens\n"))
    let validator = ledger("balance \(out) --validator 0").output
    #expect(validator.contains(owner) && validator.contains("100.0 %"))
    #expect(ledger("balance \(out) --validator 9").code == .usage)
  }

  @Test func `a damaged ledger or proof is invalid`() throws {
    simulate()
    let (state, proof) = (try SavedLedger(out).ledger.state, folder.path("r2.proof"))
    try TextFile.write(try LedgerProof(of: .validator(2), in: state).encoded, to: proof)
    #expect(ledger("verify \(proof) --root \(try state.root.hex)").code == .success)
    #expect(ledger("verify \(proof) --root \(String(repeating: "1", count: 64))").code == .bad)
    try change("r2.proof") { $0[$0.count - 9] ^= 1 }
    let refused = ledger("verify \(proof)")
    #expect(refused.code == .bad && refused.errors.contains("the proof is invalid"))
    // Most of the file consists of pages, after two of metadata.
    try change("out/state") { data in
      for index in stride(from: 8_192, to: data.count, by: 512) { data[index] ^= 4 }
    }
    let broken = ledger("show \(out)")
    #expect(broken.code == .bad && !broken.errors.isEmpty)
  }

  @Test func `an existing ledger isn't overwritten`() throws {
    simulate()
    let again = Session(line: "simulate --blocks 1 --judge none --save-ledger \(out)")
    #expect(again.code == .usage && again.output == "")
    #expect(again.errors.contains(": it already contains a ledger; give another folder\n"))
  }

  @Test func `invalid arguments are refused`() {
    #expect(ledger("show /nowhere/at/all").code == .usage)
    #expect(ledger("show").code == .usage)
    #expect(ledger("balance /tmp").errors.contains("--account KEY or --validator N"))
    #expect(ledger("balance /tmp --account 12").errors.contains("64 hexadecimal digits"))
    let store = Session(line: "simulate --application store --save-ledger /tmp/never")
    #expect(store.code == .usage)
    #expect(store.errors.contains("--application ledger"))
  }
}
