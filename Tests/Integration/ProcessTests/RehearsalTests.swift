import Testing
import Witan
import WitanNode
import WitanService
import WitanTestSupport
import WitanTesting

@testable import WitanProgram

private struct Till: ReplicatedApplication {
  static let prices = Table<UInt8, UInt32>("prices", .public)
  static let sales = Row<UInt64>("sales", .public)
  static let settings = Settings(name: "till", tables: [prices, sales])

  enum Command: Codable { case price(item: UInt8, euros: UInt32), sell(item: UInt8) }

  func apply(_ command: Command, in tx: inout Transaction) throws -> UInt32 {
    switch command {
    case .price(let item, let euros):
      try tx.set(Self.prices[item], to: euros)
      return euros
    case .sell(let item):
      try tx.update(Self.sales, default: 0) { $0 += 1 }
      return try tx[Self.prices[item], default: 0]
    }
  }
}

private protocol Mistake: Sendable {}
private enum NoMistake: Mistake {}
/// Prices above 255 euros are cut off.
private enum ShortPrices: Mistake {}
private enum UncountedSales: Mistake {}
/// The migration reads the prices with a type that is too small for one of them.
private enum Misreading: Mistake {}

/// The till's second revision, which stores cents.
private struct NextTill<Flaw: Mistake>: ReplicatedApplication, NodeApplication {
  static var cents: Table<UInt8, UInt64> { Table("prices", .public) }
  static var settings: Settings {
    Settings(name: "till", revision: 2, tables: [cents, Till.sales])
  }
  static var hooks: ServiceHooks<Self> { ServiceHooks() }
  let former = Till()

  static func application(of genesis: Genesis) -> Self { Self() }

  func start(in tx: inout Transaction) {}

  func migrate(in tx: inout Transaction) throws {
    if Flaw.self == Misreading.self {
      _ = try tx[Table<UInt8, UInt8>("prices", .public).all, limit: .max]
    }
    for (item, euros) in try tx[Till.prices.all, limit: .max] {
      try tx.set(Self.cents[item], to: 100 * UInt64(euros))
    }
  }

  func apply(_ command: Till.Command, in tx: inout Transaction) throws -> UInt32 {
    switch command {
    case .price(let item, let euros):
      try tx.set(
        Self.cents[item], to: 100 * UInt64(Flaw.self == ShortPrices.self ? min(euros, 255) : euros))
      return euros
    case .sell(let item):
      if Flaw.self != UncountedSales.self { try tx.update(Till.sales, default: 0) { $0 += 1 } }
      return UInt32(try tx[Self.cents[item], default: 0] / 100)
    }
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

/// Tries next revisions on the history of a real node.
@Suite(.patienceWithNodes) struct RehearsalTests {
  private let folder: TemporaryFolder
  private let genesis: Genesis

  init() async throws {
    folder = try TemporaryFolder()
    let key = try Ed25519.SecretKey.generate()
    genesis = try Genesis(name: "local", members: [key.publicKey], running: Till())
    try TextFile.write(genesis.encoded, to: folder.path("genesis"))
    try DataFolder.create(folder.path("data"))
    var configuration = NodeConfiguration(
      genesis: genesis, key: key, folder: folder.path("data"),
      listeningAt: Address(host: "127.0.0.1", port: 0), peers: [:])
    configuration.historyFolder = folder.path("history")
    let node = try Node(Till(), configuration)
    let running = Task { try await node.run() }
    let client = try await node.client(.generate())
    let commands: [Till.Command] = [
      .price(item: 1, euros: 3), .price(item: 42, euros: 700), .sell(item: 1),
      .sell(item: 42),
    ]
    for command in commands { try await client.submit(command) }
    running.cancel()
    try await running.value
  }

  private func history(_ application: some ReplicatedApplication) throws -> History {
    try History(application, genesis: genesis, folders: [folder.path("history")])
  }

  private func rehearse<Flaw: Mistake>(_: Flaw.Type, exitingWith code: ExitCode) -> String {
    let output = MemorySink()
    let program = Program(
      name: "till", summary: "", version: "",
      commands: [HistoryCommand(applications: [NextTill<Flaw>.self]).command])
    let words = [
      "history", "rehearse", "--genesis", folder.path("genesis"), "--folders",
      folder.path("history"),
    ]
    #expect(
      program.run(words, in: Environment(output: output, errors: output)) == code, "\(output.text)")
    return output.text
  }

  @Test func `a faithful revision passes, although it stores other rows`() throws {
    let rehearsal = try history(NextTill<NoMistake>()).rehearse()
    #expect(rehearsal.isSame && rehearsal.comparedTransactions == 4)
    #expect(rehearsal.migration.tables == ["prices"] && rehearsal.migration.writtenRows == 2)
    #expect(
      rehearse(NoMistake.self, exitingWith: .success).contains(
        "4 recorded transactions have the same"))
  }

  @Test
  func `a rehearsal shows a changed result, a changed row, and the row at which a migration fails`()
  {
    #expect(
      rehearse(ShortPrices.self, exitingWith: .bad).contains(
        /recorded .*42.* → 700\n *rehearsed .*42.* → 255\n/))
    #expect(rehearse(UncountedSales.self, exitingWith: .bad).contains("table 'sales'"))
    #expect(rehearse(Misreading.self, exitingWith: .bad).contains(/at the row .*prices.*42/))
  }

  @Test func `a sandbox and an attack can begin with the recorded state`() async throws {
    let next = NextTill<NoMistake>()
    let state = try history(next).state()
    var sandbox = try Sandbox(next, from: state)
    try sandbox.upgrade()
    #expect(try sandbox.submit(.sell(item: 42), as: genesis.members.members[0].key) == 700)
    #expect(sandbox[Till.sales] == 3)
    let soldBefore = Check<NextTill<NoMistake>>.invariant("the recorded sales remain") {
      $0[Till.sales, default: 0] >= 2
    }
    try await attack(next, .beginning(with: state), soldBefore)
  }
}
