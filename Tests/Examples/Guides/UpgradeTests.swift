import Testing
import WitanTesting

struct FirstShop: ReplicatedApplication {
  enum Command: Codable { case price(item: UInt8, euros: UInt16) }
  static let settings = Settings(name: "shop")
  static let euros = Table<UInt8, Int>("prices", .public)

  func apply(_ command: Command, in tx: inout Transaction) -> Done {
    if case .price(let item, let euros) = command { tx[Self.euros[item]] = Int(euros) }
    return Done()
  }
}

struct Shop: ReplicatedApplication {
  enum Command: Codable { case price(item: UInt8, euros: UInt16), discount(item: UInt8) }
  static let settings = Settings(name: "shop", revision: 2)
  static let prices = Table<UInt8, Int>("prices", .public)
  let former = FirstShop()

  func migrate(in tx: inout Transaction) {
    for (item, euros) in tx[FirstShop.euros.all] { tx[Self.prices[item]] = 100 * euros }
  }

  func apply(_ command: Command, in tx: inout Transaction) -> Done {
    switch command {
    case .price(let item, let euros): tx[Self.prices[item]] = 100 * Int(euros)
    case .discount(let item): tx[Self.prices[item]] = tx[Self.prices[item]].map { $0 / 2 }
    }
    return Done()
  }
}

private struct FlawedShop: ReplicatedApplication {
  /// Each with a part of its report.
  enum Flaw: String, CaseIterable {
    case noMigration = "doesn't hold after the upgrade"
    case lostPrices = "broke the rule"
    case otherType = "`migrate` was aborted"
    case randomMigration = "different rows of 'prices' in `migrate`"
  }

  static let settings = Shop.settings
  let former = FirstShop()
  let flaw: Flaw

  func migrate(in tx: inout Transaction) {
    for (item, euros) in tx[Shop.prices.all] where flaw != .noMigration {
      tx[Shop.prices[item]] = 100 * (flaw == .randomMigration ? .random(in: 0...1_000_000) : euros)
      if flaw == .lostPrices { tx[Shop.prices[item]] = nil }
      if flaw == .otherType { _ = tx[Table<UInt8, String>("prices", .public)[item]] }
    }
  }

  func apply(_ command: Shop.Command, in tx: inout Transaction) -> Done {
    guard case .price(let item, let euros) = command else { return Done() }
    tx[Shop.prices[item]] = Int(euros) * 100
    return Done()
  }
}

@Suite(.property { $0.isSaving = false })
private struct UpgradeTests {
  @Test(.cases(12)) func `a correct revision passes`() async throws {
    try await attack(Shop())
  }

  @Test(arguments: FlawedShop.Flaw.allCases)
  func `each mistake of a revision is found in one step`(flaw: FlawedShop.Flaw) async throws {
    let report = try await examineAttack(
      FlawedShop(flaw: flaw),
      .migration("all stay") { $0[Shop.prices.all].count == $1[Shop.prices.all].count },
      .invariant("cents") { $0[Shop.prices.all].allSatisfy { $0.value.isMultiple(of: 100) } })
    let failed = try #require(report.failures.first, "\(report)")
    #expect(failed.failure.message.contains(flaw.rawValue) && failed.drawn.count <= 1, "\(report)")
  }
}
