import Testing
import Witan
import WitanCrypto
import WitanDraw
import WitanLedger
import WitanPropertyKit

@testable import WitanRollup

struct ReplicatedContractsTests {
  private func header(_ height: UInt64, at time: Micros) -> BlockHeader {
    BlockHeader(
      height: SequenceNumber(height), previous: SHA256.hash(height.description.utf8.map { $0 }),
      proposer: ReplicaID(0), timestamp: Timestamp(time), epoch: 0, payload: .zero)
  }

  private func request(_ calls: [ContractCall], by signer: Signer, _ number: UInt64 = 1) -> Request
  {
    Request(
      number: number, expiry: 100, operations: calls.map(\.encoded), signer: signer, chain: .zero)
  }

  @Test func `cluster blocks are L1 blocks, and a request's signer is the sender`() throws {
    var contracts = try TestRollup().contracts
    let header = header(3, at: .seconds(50))
    let wish = request([.stake(TestRollup.user, .tokens(100))], by: TestRollup.signer(500))
    #expect(ContractError(reply: contracts.execute([wish], in: header)) == nil)
    #expect(contracts.clock == L1Block(height: 3, time: .seconds(50)))
    #expect(contracts.currentSlot == 4)
    #expect(contracts.stake(of: TestRollup.user)?.state == .queued)
  }

  @Test func `T2 no change to the last block results in another committee`()
    throws
  {
    let contracts = try TestRollup(validators: 20).contracts
    // Vary the content of the last block before the epoch.
    let committees = (UInt8(0)..<20).map { word in
      let header = BlockHeader(
        height: 3, previous: .zero, proposer: 0,
        timestamp: Timestamp(since1970: .seconds(40)) + .microseconds(word),
        epoch: 0,
        payload: SHA256.hash([word]))
      var contracts = contracts
      contracts.execute([], in: header)
      return contracts.committeeToBe(of: 1)?.members
    }
    #expect(Set(committees).count == 1)
  }

  @Test func `a refused request changes nothing and returns the rule`() throws {
    var contracts = try TestRollup().contracts
    contracts.execute([], in: header(1, at: 5))
    let root = contracts.root
    let wishes: [(Request, ContractError)] = [
      (request([.stake(TestRollup.user, .tokens(100))], by: TestRollup.signer(1)), .notYourKey),
      (request([.slash([TestRollup.key(0)])], by: TestRollup.signer(1)), .notSlasher),
      (request([.pullRewards], by: TestRollup.signer(1)), .nothingToPull),
    ]
    for (wish, refusal) in wishes {
      #expect(ContractError(reply: contracts.execute([wish], in: header(1, at: 5))) == refusal)
      #expect(contracts.root == root)
    }
    let nonsense = Request(
      number: 1, expiry: 9, operations: [[99, 1]], signer: TestRollup.signer(1), chain: .zero)
    #expect(
      ContractError(reply: contracts.execute([nonsense], in: header(1, at: 5)))
        == ContractError.malformed)
    #expect(contracts.root == root)
  }

  @Test func `a replica restored from stored pages continues like the others`() {
    property(cases: 12) { draw in
      var rollup = try TestRollup()
      for slot in 1...draw.integer(in: 1...14) {
        try rollup.reach(SlotNumber(UInt64(slot)))
        if draw.chance(0.7) { try rollup.propose(in: SlotNumber(UInt64(slot - 1)), fees: 1) }
      }
      let contracts = rollup.contracts
      var pages: [Page] = []
      let root = try contracts.state.save { pages.append($0) }
      var copy = try TestRollup().contracts
      copy.state = StateMap(root: root, in: MemoryPages(pages))
      #expect(copy.root == contracts.root)
      let next = header(99, at: contracts.clock.time + TestRollup.slotLength)
      rollup.contracts.execute([], in: next)
      copy.execute([], in: next)
      #expect(copy.root == rollup.contracts.root)
    }
  }
}

extension Contracts {
  /// Executes a block as a replica does, and returns the first reply.
  @discardableResult
  fileprivate mutating func execute(_ requests: [Request], in header: BlockHeader) -> [UInt8] {
    var deployment = Deployment(application, state: state)
    defer { state = deployment.state }
    return deployment.execute(BlockInput(header, requests: requests)).replies.first ?? []
  }
}
