import Foundation
import Testing
import WitanNode
import WitanTestSupport
import WitanTesting

struct FirstShop: ReplicatedApplication {
  enum Command: Codable { case price(item: UInt8, euros: UInt16), open(Bool) }
  struct Item: Codable { var euros: Int, seller: PublicKey }
  static let items = Table<UInt8, Item>("items", .public).indexed(by: \.seller, "seller")
  static let isOpen = Row<Bool>("open", .public)
  static let settings = Settings(name: "shop", tables: [items, isOpen])

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    switch command {
    case .price(let id, let euros):
      try tx.set(Self.items[id], to: Item(euros: Int(euros), seller: tx.sender))
    case .open(let isOpen): try tx.set(Self.isOpen, to: isOpen)
    }
    return Done()
  }
}

struct Shop: ReplicatedApplication {
  enum Command: Codable {
    case price(item: UInt8, euros: UInt16), open(Bool), discount(item: UInt8)
  }
  struct Item: Codable { var cents: Int, seller: PublicKey }
  static let items = Table<UInt8, Item>("items", .public).indexed(by: \.seller, "seller")
  static let settings = Settings(name: "shop", revision: 2, tables: [items, FirstShop.isOpen])
  let former = FirstShop()

  func migrate(in tx: inout Transaction) throws {
    for (id, old) in try tx[FirstShop.items.all, limit: .max] {
      try tx.set(Self.items[id], to: Item(cents: 100 * old.euros, seller: old.seller))
    }
  }

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    switch command {
    case .price(let id, let euros):
      try tx.set(Self.items[id], to: Item(cents: 100 * Int(euros), seller: tx.sender))
    case .open(let isOpen): try tx.set(FirstShop.isOpen, to: isOpen)
    case .discount(let id): try tx.update(Self.items[id]) { $0.cents /= 2 }
    }
    return Done()
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

struct SafeShop: ReplicatedApplication {
  enum Command: Codable {
    case price(item: UInt8, euros: UInt16), open(Bool), discount(item: UInt8), recall(item: UInt8)
  }
  struct Item: Codable { var cents: Int, seller: PublicKey, recalled: Timestamp? }
  static let items = Table<UInt8, Item>("items", .public)
    .indexed(by: \.seller, "seller").indexed(by: \.recalled, "recalled")
  static let settings = Settings(name: "shop", revision: 3, tables: [items, FirstShop.isOpen])
  let former = Shop()

  func migrate(in tx: inout Transaction) {}

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    switch command {
    case .recall(let id):
      let now = tx.now
      try tx.update(Self.items[id]) { $0.recalled = now }
    case .discount(let id): try tx.update(Self.items[id]) { $0.cents /= 2 }
    case .price(let id, let euros):
      let recalled = try tx[Self.items[id]]?.recalled
      let item = Item(cents: 100 * Int(euros), seller: tx.sender, recalled: recalled)
      try tx.set(Self.items[id], to: item)
    case .open:
      return try former.apply(
        CBOR.decodeStrictly(from: CBOR.encode(command)), in: &tx[as: Shop.self])
    }
    return Done()
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    former.mayRead(rows, by: reader, in: state)
  }
}

/// Passes all old commands on to its former, whose type of row lacks the new field.
private struct CarelessShop: ReplicatedApplication {
  static let settings = SafeShop.settings
  let former = Shop()

  func migrate(in tx: inout Transaction) {}

  func apply(_ command: SafeShop.Command, in tx: inout Transaction) throws -> Done {
    if case .recall = command { return try SafeShop().apply(command, in: &tx[as: SafeShop.self]) }
    return try former.apply(CBOR.decode(from: CBOR.encode(command)), in: &tx[as: Shop.self])
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

/// Drops the row `open`, but still passes its command on.
private struct AlwaysOpenShop: ReplicatedApplication {
  static let settings = Settings(name: "shop", revision: 3, tables: [Shop.items], dropped: ["open"])
  let former = Shop()

  func migrate(in tx: inout Transaction) throws { try tx.delete(FirstShop.isOpen) }

  func apply(_ isOpen: Bool?, in tx: inout Transaction) throws -> Done {
    guard let isOpen else { return try tx[FirstShop.isOpen].map { _ in Done() } ?? Done() }
    return try former.apply(.open(isOpen), in: &tx[as: Shop.self])
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

/// Its rows have a derived field for other clients, which it writes, but never reads.
private struct Squares: ReplicatedApplication {
  struct Square: Codable {
    var side = 0

    func encode(to encoder: any Encoder) throws {
      var container = encoder.singleValueContainer()
      try container.encode(["side": side, "area": side * side])
    }
  }

  static let square = Row<Square>("square")
  static let settings = Settings(name: "squares", tables: [square])

  func apply(_ command: Done, in tx: inout Transaction) throws -> Done {
    try tx.update(Self.square, default: Square()) { $0.side += 1 }
    return Done()
  }
}

/// A revision that differs from its former only in its settings.
private struct Reconfigured<Former: ReplicatedApplication>: ReplicatedApplication {
  static var settings: Settings { settingsOfRevision }
  let former: Former

  func migrate(in tx: inout Transaction) {}
  func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

@TaskLocal private var settingsOfRevision = ApplicationSettings(name: "")

private struct Chronicle: ReplicatedApplication {
  static let settings = Settings(
    name: "shop", tables: [Shop.items], keptEvents: 50, sharesRequests: false)

  func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }
}

private struct FlawedShop: ReplicatedApplication {
  /// Each with a part of its report.
  enum Flaw: String, CaseIterable {
    case noConversion = "doesn't hold after the upgrade"
    case lostPrices = "broke the rule"
    case otherType = "`migrate` was aborted"
    case randomMigration = "different rows of 'items' in `migrate`"
  }

  static let settings = Shop.settings
  let former = FirstShop()
  let flaw: Flaw

  func migrate(in tx: inout Transaction) throws {
    for (id, old) in try tx[FirstShop.items.all, limit: .max] {
      let euros = flaw == .randomMigration ? .random(in: 0...1_000_000) : old.euros
      let item = Shop.Item(cents: flaw == .noConversion ? euros : 100 * euros, seller: old.seller)
      try tx.set(Shop.items[id], to: flaw == .lostPrices ? nil : item)
      if flaw == .otherType { _ = try tx[Table<UInt8, String>("items", .public)[id]] }
    }
  }

  func apply(_ command: Shop.Command, in tx: inout Transaction) throws -> Done {
    guard case .price = command else { return Done() }
    return try Shop().apply(command, in: &tx[as: Shop.self])
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

@Suite(.property { $0.isSaving = false })
private struct UpgradeTests {
  @Test(.cases(isSweeping ? 12 : 3))
  func `correct revisions pass`() async throws {
    try await attack(Shop())
    try await attack(SafeShop())
  }

  @Test func `a revision keeps its former's commands, and its own field`() throws {
    var shop = try Sandbox(SafeShop())
    for command: SafeShop.Command in [
      .price(item: 1, euros: 5), .recall(item: 1), .price(item: 1, euros: 3), .discount(item: 1),
      .open(true),
    ] {
      try shop.submit(command, by: "ada")
    }
    #expect(shop[SafeShop.items[by: \.recalled]].map(\.value.cents) == [150])
    #expect(shop[FirstShop.isOpen] == true)
  }

  @Test(arguments: [true, false])
  func `former code can't drop a new field, whether or not it reads the row`(reads: Bool) throws {
    var shop = try Sandbox(CarelessShop())
    try shop.submit(.price(item: 1, euros: 5), by: "ada")
    try shop.submit(.recall(item: 1), by: "ada")
    #expect(throws: AbortError.unknownField(table: "items", name: "recalled")) {
      try shop.submit(reads ? .discount(item: 1) : .price(item: 1, euros: 3), by: "ada")
    }
  }

  @Test func `a type may write a field that it doesn't read`() throws {
    var squares = try Sandbox(Squares())
    for _ in 1...2 { try squares.submit(Done(), by: "ada") }
    #expect(squares[Squares.square]?.side == 2)
  }

  @Test(arguments: [true, nil])
  func `a dropped table can be neither read nor written`(isOpen: Bool?) throws {
    var shop = try Sandbox(AlwaysOpenShop(), continuing: Sandbox(Shop()))
    try shop.upgrade()
    #expect(throws: AbortError.noTable(name: "open")) { try shop.submit(isOpen, by: "ada") }
  }

  @Test func `an attack finds such a command without any promise`() async throws {
    let report = try await examineAttack(CarelessShop())
    #expect(report.failures.first?.failure.message.contains("\"recalled\"") == true, "\(report)")
  }

  @Test(.cases(8)) func `the shop's revision is rehearsed on a real node's history`() async throws {
    let folder = FileManager.default.temporaryDirectory.appending(path: "witan-\(UUID())").path
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try DataFolder.create(folder)
    let key = try #require(Ed25519.SecretKey(seed: Array(repeating: 1, count: 32)))
    let genesis = try Genesis(name: "local", members: [key.publicKey], running: FirstShop())
    let paths = ["\(folder)/history"]
    var configuration = NodeConfiguration(
      genesis: genesis, key: key, folder: folder, listeningAt: Address(host: "127.0.0.1", port: 0),
      peers: [:])
    configuration.historyFolder = paths[0]
    let node = try Node(FirstShop(), configuration)
    let running = Task { try await node.run() }
    let seller = try await node.client(
      #require(Ed25519.SecretKey(seed: Array(repeating: 2, count: 32))))
    for item: UInt8 in 1...3 { try await seller.submit(.price(item: item, euros: 3)) }
    running.cancel()
    try await running.value

    let history = try History(Shop(), genesis: genesis, folders: paths)
    #expect(try history.rehearse().verdict == .passed)
    try await attack(Shop(), .beginning(with: history.state()))
    try await attack(
      Shop(), .beginning(with: history.state()),
      .invariant("the recorded items are there") { $0[Shop.items.all].count == 3 },
      steps: [Step(by: "ada", .price(item: 1, euros: 4))])
    #expect(try history.rehearse().comparedTransactions == 3)
    var incomplete = history
    incomplete.lastBlock = 1_000
    #expect(throws: HistoryError.self) { try incomplete.rehearse() }
  }

  @Test func `a revision that loses a setting is refused, with the line to add`() {
    func objection(
      name: String = "shop", tables: [any AnyTable] = [Shop.items], dropped: [String] = [],
      keptEvents: UInt64? = 50, sharesRequests: Bool = false
    ) -> String {
      let settings = ApplicationSettings(
        name: name, revision: 2, tables: tables, dropped: dropped, keptEvents: keptEvents,
        sharesRequests: sharesRequests)
      return $settingsOfRevision.withValue(settings) {
        do { _ = try Sandbox(Reconfigured(former: Chronicle())) } catch { return "\(error)" }
        return "none"
      }
    }
    let bare = Table<UInt8, Shop.Item>("items", .public)
    #expect(objection() == "none")
    #expect(objection(name: "store").contains(#"`name: "shop"`"#))
    #expect(objection(sharesRequests: true).contains("`sharesRequests: false`"))
    #expect(objection(keptEvents: nil).contains("`keptEvents: 50`"))
    #expect(objection(keptEvents: 7) == "none")
    #expect(objection(tables: []).contains("lacks the table 'items'"))
    #expect(objection(tables: [Table<UInt8, Shop.Item>("items")]).contains("same access"))
    #expect(objection(tables: [], dropped: ["items"]) == "none")
    #expect(objection(tables: [bare]).contains(#"`.indexed(by: …, "seller")`"#))
    #expect(objection(tables: [bare], dropped: ["items.seller"]) == "none")
  }

  @Test(arguments: FlawedShop.Flaw.allCases)
  func `each mistake of a revision is found in one step`(flaw: FlawedShop.Flaw) async throws {
    let report = try await examineAttack(
      FlawedShop(flaw: flaw),
      .migration("all stay") { $0[FirstShop.items.all].count == $1[Shop.items.all].count },
      .invariant("cents") { $0[Shop.items.all].allSatisfy { $0.value.cents.isMultiple(of: 100) } })
    let failed = try #require(report.failures.first, "\(report)")
    #expect(failed.failure.message.contains(flaw.rawValue) && failed.drawn.count <= 1, "\(report)")
  }
}
