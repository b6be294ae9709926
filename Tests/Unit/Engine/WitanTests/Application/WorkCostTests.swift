import Testing
import WitanPropertyKit

@testable import Witan

/// What computation and the decoding of values cost.
struct WorkCostTests {
  private struct Workshop: ReplicatedApplication {
    enum Command: Codable {
      case spend([Int]), carry([Int]), write(Int), read, list, index(Int), emit(Int), wake(Int)
    }
    typealias Event = [Int]

    static let plain = Table<UInt8, [Int]>("plain")
    static let indexed = Table<UInt8, [Int]>("indexed").indexed(by: \.count, "count")
    static let settings = Settings(name: "workshop", tables: [plain, indexed])

    func start(in tx: inout Transaction) throws { try tx.set(Self.plain[0], to: zeros(640)) }

    func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
      switch command {
      case .spend(let amounts): for amount in amounts { try? tx.spend(amount) }
      case .carry: break
      case .write(let count): try tx.set(Self.plain[1], to: zeros(count))
      case .read: _ = try tx[Self.plain[0]]
      case .list: _ = try tx[Self.plain.all, limit: .max]
      case .index(let count): try tx.set(Self.indexed[1], to: zeros(count))
      case .emit(let count): try tx.emit(zeros(count))
      case .wake(let count): try tx.wake(at: tx.now, with: zeros(count))
      }
      return Done()
    }

    func wake(_ alarm: [Int], in tx: inout Transaction) {}
    func mayReceive(_ event: [Int], by reader: PublicKey, in state: Snapshot) -> Bool { true }
  }

  private func cost(of command: Workshop.Command) throws -> (units: Int, isOverBudget: Bool) {
    var deployment = try Deployment(Workshop())
    let header = BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, payload: .zero)
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1, operations: [try CBOR.encode(command)],
      signature: Signature())
    let output = deployment.execute(BlockInput(header, requests: [request]))
    return (output.costs[0], output.replies == [CallResult.aborted(.overBudget).encoded])
  }

  @Test(arguments: [
    ([7, 3], 10), ([10_000], 10_000), ([5, -5, .min], 5), ([10_000, 1], 10_001),
    ([.max, .max], 10_001),
  ])
  func `spending counts up to the budget, and can't be undone`(amounts: [Int], units: Int) throws {
    let cost = try cost(of: .spend(amounts))
    #expect(cost.units == units && cost.isOverBudget == (units > 10_000))
  }

  @Test func `each 32 items cost a unit, wherever they are encoded or decoded`() throws {
    let prices: [(Workshop.Command, Int)] = [
      (.write(30), 1), (.write(31), 2), (.write(640), 21), (.read, 21), (.list, 22),
      (.index(640), 44), (.emit(640), 21), (.wake(640), 21), (.carry(zeros(640)), 20),
    ]
    for (command, price) in prices { #expect(try cost(of: command).units == price, "\(command)") }
  }

  @Test func `a request's claims are built only up to the first beyond the budget`() throws {
    struct Riddle: Provable {
      let digest = Digest.zero
      let title = "riddle"
      let budget: UInt32 = 4_000_000
      func solveInThisProcess() -> Ruling { Ruling(.proved) }
    }
    struct Sphinx: ReplicatedApplication {
      static let settings = Settings(name: "sphinx")
      func apply(_ number: Int, in tx: inout Transaction) -> Done { Done() }
      func claims(for number: Int) -> [Riddle] {
        #expect(number <= 3)
        return [Riddle()]
      }
    }
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1, operations: try (1...9).map(CBOR.encode),
      signature: Signature())
    let finding = Sphinx().requirement(for: request, under: Parameters())?.finding(under: Rulings())
    if case .refused(_, isFinal: false)? = finding { return }
    Issue.record("the request isn't refused")
  }

  @Test func `items are counted without keys and bytes, and in any input`() {
    property { draw in
      let bytes = try draw(.arrays(of: .integers(in: UInt8.min ... .max)))
      #expect((0...bytes.count).contains(CBOR.countItems(in: bytes)))
      let count: Int = draw.integer(in: 0...300)
      let map = Dictionary(uniqueKeysWithValues: (0..<count).map { ("key \($0)", [bytes, bytes]) })
      let encoded = try CBOR.encode(map)
      #expect(CBOR.countItems(in: encoded) == 1 + 3 * count)
    }
  }
}

private func zeros(_ count: Int) -> [Int] { Array(repeating: 0, count: count) }
