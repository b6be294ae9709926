import Foundation
import Testing
import Witan
import WitanCrypto
import WitanLedger
import WitanTestSupport

struct FrontPageTests {
  private let authority = SimulatedAuthority(seed: 1)

  @Test("5.6: the example on the landing page compiles and works")
  func frontPage() throws {
    let adasSigner = authority.signer(1)
    let (ada, bob) = (adasSigner.publicKey, authority.signer(2).publicKey)
    // front page
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.balances = [(ada, .tokens(100))]
    var ledger = try Ledger(ledgerGenesis)

    let give = LedgerOperation.transfer(to: bob, amount: .tokens(5), nonce: 0)
    let request = Request(
      number: 1, expiry: 100, operations: [give.encoded], signer: adasSigner, chain: .zero)
    let block = Block(
      height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, requests: [request])
    let receipts = try ledger.execute(block.requests, in: block.header)  // [.done]

    let proof = try LedgerProof(of: .account(bob), in: ledger.state)
    let record = try proof.record(under: ledger.root)  // 5 tokens
    // front page
    #expect(receipts == [.done])
    var account = Account()
    account.balance = .tokens(5)
    #expect(record == .account(account))
    #expect(throws: StateError.self) {
      try LedgerProof(decoding: proof.encoded).record(under: SHA256.hash([1]))
    }

    let source = try String(contentsOf: URL(filePath: #filePath), encoding: .utf8)
    let lines = source.split(separator: "    // front page\n")[1].split(separator: "\n")
      .map { $0.drop { $0 == " " } }
    let root = URL(inRepository: "")
    let page = try String(
      contentsOf: root.appending(
        path: "Sources/Applications/Ledger/WitanLedger/WitanLedger.docc/WitanLedger.md"),
      encoding: .utf8)
    for line in lines { #expect(page.contains(line), "the landing page has a different line") }
  }

  @Test("A network of one replica verifies signatures, runs requests once and certifies states")
  func networkOfOne() throws {
    let scheme = SignatureScheme.simulated(authority)
    let (signer, client) = (authority.signer(0), authority.signer(1))
    var ledgerGenesis = LedgerGenesis()
    ledgerGenesis.balances = [(client.publicKey, .tokens(100))]
    ledgerGenesis.seats = [
      .init(id: 0, key: signer.publicKey, owner: signer.publicKey, stake: .tokens(1_000))
    ]
    var ledger = try Ledger(ledgerGenesis)
    var parameters = Parameters()
    parameters.checkpointInterval = 2
    parameters.window = 4
    let genesis = try Genesis(
      name: "one", members: ledgerGenesis.members, parameters: parameters,
      applicationName: Ledger.Rules.settings.name, applicationRoot: ledger.root)
    ledger.network = Ledger.Network(genesis: genesis, scheme: scheme)
    let now = Moment(1, timeOfDay: 1)
    var host = try Host(
      genesis: genesis, identity: 0, signer: signer, scheme: scheme, at: now,
      application: ledger.deployment)
    var worker = StateWorker(MemoryPages())

    func receipts(for request: Request) throws -> [LedgerReceipt?] {
      host.handle(.request(try host.verifier.verify(request)), at: now)
      var receipts: [LedgerReceipt?] = []
      while let action = host.next() {
        switch action {
        case .write, .rewrite: host.handle(.written(journalSize: 0), at: now)
        case .archive: host.handle(.archived, at: now)
        case .work(let job, _): host.handle(.worked(try worker.perform(job)), at: now)
        case .reply(let reply, _):
          if case .result(let bytes) = reply.body.outcome { receipts.append(LedgerReceipt(bytes)) }
        default: break
        }
      }
      return receipts
    }
    func request(_ number: UInt64, _ operation: LedgerOperation, by signer: Signer) -> Request {
      Request(
        number: number, expiry: 100, operations: [operation.encoded], signer: signer,
        chain: genesis.digest)
    }
    let bob = authority.signer(2).publicKey
    let first = request(1, .transfer(to: bob, amount: .tokens(5), nonce: 0), by: client)
    let second = request(2, .transfer(to: bob, amount: .tokens(6), nonce: 1), by: client)
    #expect(try receipts(for: first) == [.done])
    #expect(try receipts(for: second) == [.done])
    // A repeated request isn't executed again.
    _ = try receipts(for: first)
    #expect(try Ledger(host.application)?.account(of: bob).balance == .tokens(11))
    let forged = Request(
      number: 3, expiry: 100, operations: Array(first.operations), signer: authority.signer(9),
      chain: SHA256.hash([1]))
    #expect(throws: MessageError.self) { try host.verifier.verify(forged) }
    #expect(host.stableCheckpoint?.summary.applicationRoot == host.application.root)
  }
}
