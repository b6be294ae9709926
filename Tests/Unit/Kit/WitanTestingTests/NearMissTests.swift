import Testing
import WitanText

@testable import WitanTesting

protocol Shop: ReplicatedApplication where Command == Int, Reply == Done {}

extension Shop {
  static var settings: ApplicationSettings { ApplicationSettings(name: "shop") }
  func apply(_ command: Int, in tx: inout ApplicationTransaction<Self>) -> Done { Done() }
}

struct NearMissTests {
  struct NoLabel: Shop { func start(_ tx: inout Transaction) {} }
  struct Misspelt: Shop { func strat(in tx: inout Transaction) {} }
  struct NoState: Shop { func mayRead(_ rows: RowRange, by reader: PublicKey) -> Bool { true } }
  struct NoInout: Shop { func charge(_ request: Request, in tx: Transaction) {} }
  struct NoOptional: Shop { func nextMembers(in state: Snapshot) -> [Member] { [] } }
  struct Static: Shop {
    static func admits(_ request: Request, in state: Snapshot) -> Bool { true }
  }
  struct Generic<Value>: Shop { func deadline(in tx: Transaction) -> Timestamp? { nil } }

  /// Has hooks, and helpers with the names of others.
  struct Correct: Shop {
    func start(in tx: inout Transaction) { start(&tx) }
    func start(_ tx: inout Transaction) {}
    func charge(_ amount: Int, in tx: inout Transaction) {}
    func isPaid(_ invoice: Int, in state: Snapshot) -> Bool { true }
    private func validate(_ name: String) {}
  }

  @Test(
    arguments: [
      (NoLabel(), "start(in:)"), (Misspelt(), "start(in:)"), (NoState(), "mayRead(_:by:in:)"),
      (NoInout(), "charge(_:in:)"), (NoOptional(), "nextMembers(in:)"), (Static(), "admits(_:in:)"),
      (Generic<Int>(), "deadline(in:)"),
    ] as [(any Shop, String)])
  func `an attack names a function that isn't quite a hook`(shop: any Shop, hook: String) async {
    func problem(of shop: some Shop) async -> String? {
      await #expect(throws: WitanError.self) { try await attack(shop, steps: []) }?.description
    }
    #expect(await problem(of: shop)?.contains("isn't exactly \(hook)") == true)
  }

  @Test func `helpers may have the names of hooks`() throws { try NearMiss.check(Correct()) }
}
