import Testing
import Witan
import WitanCrypto
import WitanLedgerSimulation

@testable import WitanSimulation

/// The key-value store with deposits.
struct DepositTests {
  private typealias Operation = KeyValueStore.Command

  private static let write = Operation.put(key: [1], value: [1]).bytes
  private static let (deposit, withdraw) = (
    KeyValueStore.Command.deposit.bytes, KeyValueStore.Command.withdraw.bytes
  )

  private static func request(_ operations: [UInt8]..., by client: UInt64) -> Request {
    Request(
      number: 1, expiry: 100, operations: operations,
      signer: SimulatedAuthority(seed: 1).signer(client), chain: .zero)
  }

  private static func block(_ requests: Request...) -> Block {
    Block(height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, requests: requests)
  }

  private static var store: Deployment {
    var policies = StorePolicies()
    policies.needsDeposit = true
    return policies.deployment
  }

  @Test func `a client can't write after it withdrew its deposit, until it pays again`() {
    var store = Self.store
    let header = Self.block().header
    let write = Self.request(Self.write, by: 1)
    #expect(store.admits(write))
    store.execute(BlockInput(header, requests: [Self.request(Self.withdraw, by: 1)]))
    #expect(!store.admits(write))
    #expect(store.validateExceptClaims(Self.block(write)) != .valid)
    #expect(store.admits(Self.request(KeyValueStore.values[[1]].operation, by: 1)))
    #expect(store.admits(Self.request(Self.write, by: 2)))
    let paying = Self.request(Self.deposit, Self.write, by: 1)
    #expect(store.validateExceptClaims(Self.block(paying)) == .valid)
    store.execute(BlockInput(header, requests: [paying]))
    #expect(store.admits(write))
  }

  @Test func `the state contains the clients without a deposit`() {
    var store = Self.store
    for client in 1...3 as ClosedRange<UInt64> {
      store.execute(
        BlockInput(Self.block().header, requests: [Self.request(Self.withdraw, by: client)]))
    }
    var other = Self.store
    other.restore(store.state)
    #expect(other.root == store.root)
    #expect(!other.admits(Self.request(Self.write, by: 2)))
    #expect(other.admits(Self.request(Self.write, by: 4)))
  }

  @Test func `a store without deposits ignores withdrawals`() {
    var store = Deployment.store
    store.execute(BlockInput(Self.block().header, requests: [Self.request(Self.withdraw, by: 1)]))
    #expect(store.admits(Self.request(Self.write, by: 1)))
  }

  @Test func `clients that withdraw deposits are served`() throws {
    var scenario = try Scenario(
      parsing: "application deposits\nclients 4\nblocks 80\nloss 0.05\n1s..2s crash 0")
    scenario.quality.latency = .uniform(low: 5_000, high: 30_000)
    var story = try StoryRun(scenario)
    let flaws = story.flaws(in: [.safe, .live])
    #expect(flaws.isEmpty)
    let blocks = (1...80).compactMap { story.run.cluster.machines[1].host.decision(at: .init($0)) }
    let operations = blocks.flatMap(\.block.requests).flatMap(\.operations)
    #expect(operations.contains(Self.withdraw))
  }
}
