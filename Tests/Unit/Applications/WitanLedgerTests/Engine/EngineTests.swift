import Testing
import WitanCrypto
import WitanLedger

@testable import Witan

struct EngineTests {
  @Test("A certified read proves a record or its absence, and rejects other answers")
  func certifiedRead() throws {
    var bank = try Bank()
    try bank.ask(0, bank.transfer(0, 1, .tokens(5)))
    let state = bank.ledger.summary
    for key in [StateKey.account(Bank.key(1)), .account(Bank.key(77)), .validator(2), .supply] {
      let query = key.row.question
      let proved = try bank.ledger.prove(query)
      #expect(proved.answer == bank.ledger.deployment.answer(query, for: PublicKey()) ?? [])
      try Deployment.check(query: query, answer: proved.answer, proof: proved.proof, under: state)
      for (wrongQuery, wrongAnswer) in [
        (query, proved.answer + [0]), (query, proved.answer == [0] ? [1] : [0]),
        (StateKey.account(Bank.key(3)).row.question, proved.answer),
      ] {
        #expect(throws: MerkleProofError.self) {
          try Deployment.check(
            query: wrongQuery, answer: wrongAnswer, proof: proved.proof, under: state)
        }
      }
    }
    let proved = try bank.ledger.prove(StateKey.account(Bank.key(1)).row.question)
    guard case .account(let account)? = try Row<Record>.value(in: proved.answer) else {
      Issue.record("the answer isn't an account")
      return
    }
    #expect(account.balance == .tokens(1_005))
  }

  @Test("3.1: state transfer verifies each page and rejects corrupted ones")
  func transfer() throws {
    var bank = try Bank()
    bank.ledger.leavesTransitions = false
    for first in stride(from: 0, to: 300, by: 60) {
      let transfers = (first..<first + 60).map {
        LedgerOperation.transfer(to: Bank.key(5_000 + $0), amount: 10, nonce: UInt64($0))
      }
      try bank.block(transfers.map { (0, [$0]) })
    }
    let state = bank.ledger.summary
    let source = MemoryPages(try bank.ledger.pages())
    #expect(source.digests().count > 2)
    var worker = StateWorker(MemoryPages())
    func fetch(_ pages: [Page], target: [Digest]? = nil) throws -> StateJob.Outcome {
      try worker.perform(StateJob(.fetch(pages, target: target, own: [], kept: []))).outcome
    }
    var outcome = try fetch([], target: [state.applicationRoot])
    while case .missing(let digests, _) = outcome {
      let pages = digests.compactMap(source.page)
      try #require(!pages.isEmpty)
      let corrupted = pages.compactMap { Page($0.bytes.dropLast() + [~($0.bytes.last ?? 0)]) }
      #expect(corrupted.count == pages.count)
      guard case .missing([], false) = try fetch(corrupted) else {
        Issue.record("a corrupted page was accepted")
        return
      }
      outcome = try fetch(pages)
    }
    var target = HostedApplication(try Bank().ledger.deployment)
    // Without its pages, the state can't be installed, and the present one keeps its deadline.
    target.update { $0.reader = PageReader(MemoryPages(), isHosted: true) }
    target.deadline = 7
    let isInstalledWithoutPages = target.install(state)
    #expect(!isInstalledWithoutPages && target.deadline == 7)
    target.update { $0.reader = PageReader(worker.pages, isHosted: true) }
    let isInstalled = target.install(state)
    #expect(isInstalled)
    #expect(target.latest.root == bank.ledger.root)
    #expect(try Ledger(state: target.latest.state).audit() == bank.ledger.audit())
  }

  @Test("5.4: stored states can be opened again, at any stored height")
  func centralised() throws {
    var bank = try Bank()
    var (store, roots): (MemoryPages, [Digest]) = (MemoryPages(), [])
    for _ in 0..<5 {
      try bank.ask(0, bank.transfer(0, 1, .tokens(1)))
      store.write(try bank.ledger.pages(), deleting: [])
      roots.append(bank.ledger.root)
    }
    for (root, balance) in zip(roots, UInt64(1_001)...) {
      let ledger = try Ledger(state: StateMap(root: root, in: store))
      #expect(try ledger.account(of: Bank.key(1)).balance == .tokens(balance))
    }
    for other in [StateMap(), StateMap(root: SHA256.hash([1]), in: store)] {
      #expect(throws: LedgerError.unreadable) { try Ledger(state: other) }
    }
  }
}
