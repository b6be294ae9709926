import Sweeps
import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanLedgerStore

@Suite("Replicated ledger")
struct EngineTests {
  private func summary(of bank: Bank) -> CheckpointSummary {
    let image = bank.ledger.image
    return CheckpointSummary(
      sequence: bank.height, lastBlock: .zero, timestamp: 1, applicationRoot: image.root,
      applicationChunks: UInt32(image.count), sessionsRoot: .zero, sessionChunks: 1, epoch: 0,
      members: .zero)
  }

  @Test("A certified read proves a record or its absence, and rejects other answers")
  func certifiedRead() throws {
    var bank = try Bank()
    try bank.ask(0, bank.transfer(0, 1, .tokens(5)))
    let state = summary(of: bank)
    for key in [StateKey.account(Bank.key(1)), .account(Bank.key(77)), .validator(2), .supply] {
      let query = key.encoded
      let proved = try #require(bank.ledger.prove(query, in: bank.ledger.image))
      #expect(proved.answer == bank.ledger.answer(query))
      try Ledger.check(query: query, answer: proved.answer, proof: proved.proof, under: state)
      for (wrongQuery, wrongAnswer) in [
        (query, proved.answer + [0]), (query, proved.answer == [0] ? [1] : [0]),
        (StateKey.account(Bank.key(3)).encoded, proved.answer),
      ] {
        #expect(throws: Unproved.self) {
          try Ledger.check(
            query: wrongQuery, answer: wrongAnswer, proof: proved.proof, under: state)
        }
      }
    }
    let proved = try #require(
      bank.ledger.prove(StateKey.account(Bank.key(1)).encoded, in: bank.ledger.image))
    guard case .account(let account)? = Ledger.record(in: proved.answer) else {
      Issue.record("the answer isn't an account")
      return
    }
    #expect(account.balance == .tokens(1_005))
  }

  @Test("3.1: state transfer verifies each chunk and rejects corrupted ones")
  func transfer() throws {
    var bank = try Bank()
    bank.ledger.leavesTransitions = false
    for first in stride(from: 0, to: 2_400, by: 60) {
      let transfers = (first..<first + 60).map {
        LedgerOperation.transfer(to: Bank.key(5_000 + $0), amount: 10, nonce: UInt64($0))
      }
      try bank.block(transfers.map { (0, [$0]) })
    }
    let state = summary(of: bank)
    #expect(state.applicationChunks > 1)
    var target = HostedApplication(try Bank().ledger)
    target.beginInstall(state)
    for index in 0..<state.applicationChunks {
      let (bytes, proof) = try #require(bank.ledger.image.chunk(Int(index)))
      func take(_ bytes: [UInt8]) -> Bool {
        target.store(StateChunk(address: .application(index), bytes: bytes, proof: proof))
      }
      for position in stride(from: 0, to: bytes.count, by: max(1, bytes.count / 40)).sweep(every: 4)
      {
        var corrupted = bytes
        corrupted[position] ^= 1
        #expect(!take(corrupted))
      }
      #expect(take(bytes))
    }
    let isInstalled = target.finishInstall()
    #expect(isInstalled)
    #expect(target.latest.root == bank.ledger.root)
    #expect(target.latest.economy == bank.ledger.economy)
  }

  @Test("A snapshot restores the same state, and malformed ones are rejected")
  func snapshot() throws {
    var bank = try Bank()
    try bank.ask(0, bank.transfer(0, 1, 5))
    var other = try Bank(validators: 7).ledger
    try other.restore(bank.ledger.snapshot)
    #expect(other.root == bank.ledger.root)
    var bytes = bank.ledger.snapshot
    for bad in [[], [9], Array(bytes.dropLast()), bytes + [1]] as [[UInt8]] {
      #expect(throws: (any Error).self) { try other.restore(bad) }
    }
    bytes[1] ^= 0x80
    var changed = other
    if (try? changed.restore(bytes)) != nil { #expect(changed.root != other.root) }
    #expect(other.root == bank.ledger.root)
  }

  @Test("5.4: states on disk can be opened again, at any stored height")
  func centralised() throws {
    let file = ScratchFile()
    var bank = try Bank()
    do {
      var store = TreeStore(try SQLiteBacking(path: file.path))
      for _ in 0..<5 {
        try bank.ask(0, bank.transfer(0, 1, .tokens(1)))
        try store.keep(bank.ledger.tree, at: bank.height.rawValue)
      }
    }
    let store = TreeStore(try SQLiteBacking(path: file.path))
    let tree = try #require(try store.latest()).tree
    let ledger = try Ledger(tree: tree, network: bank.ledger.network)
    #expect(try ledger.account(of: Bank.key(1)).balance == .tokens(1_005))
    #expect(ledger.root == bank.ledger.root)
    let earlier = try #require(try store.tree(at: 2))
    #expect(try Ledger(tree: earlier).account(of: Bank.key(1)).balance == .tokens(1_002))
  }
}
