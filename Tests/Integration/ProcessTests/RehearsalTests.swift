import Testing
import Witan
import WitanNode
import WitanService
import WitanTestSupport
import WitanTesting

@testable import WitanProgram

/// A shop with a fee for each request, and an alarm that pays a bonus.
private struct Till: ReplicatedApplication {
  enum Command: Codable { case price(item: UInt8, euros: UInt32), sell(item: UInt8), bonus(Int) }
  struct Item: Codable { var euros: Int }
  typealias Event = Int

  static let items = Table<UInt8, Item>("items", .public)
  static let sales = Row<Int>("sales", .public)
  static let fees = Row<Int>("fees", .public)
  static let points = Row<Int>("points", .public)
  static let settings = Settings(name: "till", tables: [items, sales, fees, points])

  func apply(_ command: Command, in tx: inout Transaction) throws -> Int {
    switch command {
    case .price(let item, let euros): try tx.set(Self.items[item], to: Item(euros: Int(euros)))
    case .sell: try tx.update(Self.sales, default: 0) { $0 += 1 }
    case .bonus(let amount):
      try tx.wake(at: tx.now + .milliseconds(1), with: amount)
      try tx.wake(at: tx.now + .seconds(86_400), with: 1_000)
      try tx.emit(1_000)
    }
    return 1
  }

  func wake(_ amount: Int, in tx: inout Transaction) throws {
    try tx.update(Self.points, default: 0) { $0 += amount }
  }

  func charge(_ request: Request, in tx: inout Transaction) throws {
    try tx.update(Self.fees, default: 0) { $0 += 1 }
  }

  func mayReceive(_ event: Int, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

/// How the till's second revision differs from a faithful one.
private enum Variation: Sendable {
  case none, newField, withoutFormerRevision, narrowTypes
  case reply, uncountedSales, commandFactor, alarmPaysTwice, alarmThrows, fee
  case migrationFactor, migrationDeletes, migratesTwoRows, migrationMisreads, bothFactors

  @TaskLocal static var chosen = Self.none
}

/// The till's second revision, which stores cents.
private struct NextTill: ReplicatedApplication, NodeApplication {
  struct Item: Codable { var cents: Int, since: Timestamp? }
  struct AlarmError: Error {}
  typealias Event = Int

  static let items = Table<UInt8, Item>("items", .public)
  static let settings = Settings(
    name: "till", revision: 2, tables: [items, Till.sales, Till.fees, Till.points])
  static var hooks: ServiceHooks<Self> { ServiceHooks() }
  let former = Till()
  let variation = Variation.chosen

  static func application(of genesis: Genesis) -> Self { Self() }

  func start(in tx: inout Transaction) {}

  func migrate(in tx: inout Transaction) throws {
    if variation == .migrationMisreads {
      _ = try tx[Table<UInt8, [String: UInt8]>("items", .public).all, limit: .max]
    }
    let factor = [.migrationFactor, .bothFactors].contains(variation) ? 10 : 100
    for (item, old) in try tx[Till.items.all, limit: variation == .migratesTwoRows ? 2 : .max] {
      let new = variation == .migrationDeletes ? nil : Item(cents: factor * old.euros, since: nil)
      try tx.set(Self.items[item], to: new)
    }
  }

  func apply(_ command: Till.Command, in tx: inout Transaction) throws -> Int {
    switch command {
    case .price(let item, let euros):
      let factor = variation == .commandFactor ? 1 : variation == .bothFactors ? 10 : 100
      let since = variation == .newField ? tx.now : nil
      try tx.set(Self.items[item], to: Item(cents: factor * Int(euros), since: since))
    case .sell where variation == .uncountedSales: break
    case .sell: try tx.update(Till.sales, default: 0) { $0 += 1 }
    case .bonus(let amount):
      try tx.wake(at: tx.now + .milliseconds(1), with: amount)
      try tx.wake(at: tx.now + .seconds(86_400), with: 1_000)
      try tx.emit(1_000)
    }
    return variation == .reply ? 2 : 1
  }

  func wake(_ amount: Int, in tx: inout Transaction) throws {
    if variation == .alarmThrows { throw AlarmError() }
    try tx.update(Till.points, default: 0) {
      $0 += variation == .alarmPaysTwice ? 2 * amount : amount
    }
  }

  func charge(_ request: Request, in tx: inout Transaction) throws {
    try tx.update(Till.fees, default: 0) { $0 += variation == .fee ? 100 : 1 }
  }

  func mayReceive(_ event: Int, by reader: PublicKey, in state: Snapshot) -> Bool { true }
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

/// A second revision whose types are too small for the stored alarms and events.
private struct NarrowTill: ReplicatedApplication, NodeApplication {
  typealias Event = UInt8

  static let settings = NextTill.settings
  static var hooks: ServiceHooks<Self> { ServiceHooks() }
  let former = Till()

  static func application(of genesis: Genesis) -> Self { Self() }

  func start(in tx: inout Transaction) {}
  func migrate(in tx: inout Transaction) {}
  func apply(_ command: Till.Command, in tx: inout Transaction) -> Int { 1 }
  func wake(_ amount: UInt8, in tx: inout Transaction) {}
  func charge(_ request: Request, in tx: inout Transaction) {}
  func mayReceive(_ event: UInt8, by reader: PublicKey, in state: Snapshot) -> Bool { true }
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

/// The release after the former revision was deleted.
private struct LaterTill: ReplicatedApplication, NodeApplication {
  static let settings = NextTill.settings
  static var hooks: ServiceHooks<Self> { ServiceHooks() }

  static func application(of genesis: Genesis) -> Self { Self() }

  func apply(_ command: Till.Command, in tx: inout Transaction) -> Int { 1 }
}

/// Audits and rehearses the history of a real node, through the command.
@Suite(.patienceWithNodes) struct RehearsalTests {
  private let folder: TemporaryFolder
  private let genesis: Genesis

  /// The backup is taken after all prices are set.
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
    let client = try await node.client(
      #require(Ed25519.SecretKey(seed: Array(repeating: 2, count: 32))))
    // On a busy machine, empty blocks lie between those of the commands.
    var lastBlock: SequenceNumber = 0
    for (item, euros) in [(UInt8(1), UInt32(3)), (2, 4), (42, 700)] {
      lastBlock = try await client.submit(.price(item: item, euros: euros)).block
    }
    let data = folder.path("data")
    while (try? TrustedCheckpoint(latestIn: data, of: genesis, from: nil))?.certificate.sequence
      ?? 0 < lastBlock
    {
      try await Task.sleep(for: .milliseconds(20))
    }
    _ = try DataFolder(data).backUp(to: folder.path("backup"))
    try await client.submit(.bonus(7))
    while try await node.read({ try $0[Till.points] }) == nil {
      try await Task.sleep(for: .milliseconds(20))
    }
    for item: UInt8 in [1, 42] { try await client.submit(.sell(item: item)) }
    running.cancel()
    try await running.value
  }

  /// Runs `history` with these words, in which `H` stands for the folder and `B` for the backup.
  private func check(_ line: String, _ variation: Variation, _ code: ExitCode, _ pattern: String)
    throws
  {
    let output = MemorySink()
    let application: any NodeApplication.Type =
      switch variation {
      case .withoutFormerRevision: LaterTill.self
      case .narrowTypes: NarrowTill.self
      default: NextTill.self
      }
    let program = Program(
      name: "till", summary: "", version: "",
      commands: [HistoryCommand(applications: [application]).command])
    let sources = [
      "H": ["--folders", folder.path("history")], "B": ["--backup", folder.path("backup")],
    ]
    let words = line.split(separator: " ").flatMap { sources[String($0)] ?? [String($0)] }
    let result = Variation.$chosen.withValue(variation) {
      program.run(
        ["history"] + words + ["--genesis", folder.path("genesis")],
        in: Environment(output: output, errors: output))
    }
    let matches = try output.text.contains(Regex(pattern))
    #expect(result == code && matches, "\(line), with \(variation)\n\(output.text)")
  }

  @Test func `a rehearsal shows where a wrong revision differs`() throws {
    let cases: [(Variation, String)] = [
      (.reply, #"recorded .* → 1\n *rehearsed .* → 2\n"#),
      (.uncountedSales, "table 'sales'"),
      (.commandFactor, #"items 1\n +migrated +\{"cents":300\}\n +executed +\{"cents":3\}"#),
      (.alarmPaysTwice, #"points.*\n +migrated +7\n +executed +14"#),
      (.alarmThrows, #"points.*\n +migrated +7\n +executed +no row"#),
      (.fee, #"fees.*\n +migrated +6\n +executed +600"#),
      (.migrationFactor, #"migrated +\{"cents":30\}\n +executed +\{"cents":300\}"#),
      (.migrationDeletes, #"(?s)items +3 +0 +3.*migrated +no row"#),
      (.migratesTwoRows, #"items 42\n +migrated +\{"unreadable""#),
      (.migrationMisreads, "at the row .*items.*42"),
      (.newField, #"executed +\{.*"since""#),
    ]
    for (variation, pattern) in cases { try check("rehearse H", variation, .bad, pattern) }
    // The same mistake in both places shows only to a developer who reads the changed rows.
    try check(
      "rehearse H", .bothFactors, .success, #"before +\{"euros":3\}\n +after +\{"cents":30\}"#)
  }

  @Test func `the exit code is 0 only if the question was answered, with each option`() throws {
    let cases: [(String, Variation, ExitCode, String)] = [
      (
        "rehearse H", .none, .success,
        #"(?s)items +3 +3 +3.*same rows as the migration.*Verdict: passed"#
      ),
      (
        "rehearse H --may-differ items.since", .newField, .success, "Allowed to differ: items.since"
      ),
      ("rehearse H --may-differ items.since", .commandFactor, .bad, "other rows"),
      ("rehearse H --may-differ fees,points", .fee, .success, "fees and points"),
      ("rehearse H --may-differ item", .none, .unanswered, "names no table"),
      ("rehearse B", .migrationDeletes, .unanswered, "--migration-only"),
      ("rehearse B --migration-only", .none, .success, "Nothing was compared"),
      ("rehearse B --migration-only --from-block 1", .none, .usage, "compares nothing"),
      ("rehearse B H", .migrationFactor, .unanswered, "no compared block writes to 'items'"),
      ("rehearse B --migration-only", .migratesTwoRows, .bad, "decode 1 of the rows of 'items'"),
      (
        "rehearse H --migration-only", .narrowTypes, .bad,
        "(?s)1 of the kept events.*pending alarms"
      ),
      ("rehearse B H", .none, .unanswered, "accept that"),
      ("rehearse B H --may-differ items", .none, .success, "Allowed to differ: items"),
      ("rehearse H --from-block 2", .none, .success, "before block 2 aren't checked; there are 1"),
      ("rehearse B H --may-differ items --from-block 1", .none, .unanswered, "can't begin before"),
      ("rehearse H --from-block 1000", .none, .unanswered, "no recorded command"),
      ("rehearse H --to-block 1000", .none, .unanswered, "block 1000 was asked for"),
      ("verify H", .none, .success, #"history: intact, with \d+ of the blocks\nVerdict: verified"#),
      ("verify B", .none, .unanswered, "no block is verified"),
      ("verify H", .withoutFormerRevision, .unanswered, "lacks revision 1.*--order-only"),
      ("verify H --order-only", .withoutFormerRevision, .success, "weren't executed"),
      ("list H items 1", .withoutFormerRevision, .unanswered, "lacks revision 1"),
      ("list H items 1 --order-only", .withoutFormerRevision, .usage, "can't tell"),
      ("list H --order-only", .withoutFormerRevision, .success, "price.*unknown whether it ran"),
      ("list H --json", .none, .success, #""table":"items","key":1,"value":\{"euros":3\}"#),
      ("list B H", .none, .success, "begins with the backup's state"),
      ("list B H --from-block 1", .none, .unanswered, "--from-block is before"),
      ("list H --from-block 1000", .none, .unanswered, "after the last block"),
      ("list B H --since 2020-01-01", .none, .unanswered, "the backup's time"),
      ("list H --since 2020-01-01", .none, .success, "bonus"),
      ("list H --before 2999-01-01", .none, .unanswered, "--to-block"),
      ("list H --before 2999-01-01 --to-block 3", .none, .success, "price"),
      ("read B points", .withoutFormerRevision, .unanswered, "lacks revision 1"),
      ("read B H --to-block 1 fees", .none, .unanswered, "before the first state"),
      ("read B fees", .none, .success, #""value":3"#),
    ]
    for (line, variation, code, pattern) in cases { try check(line, variation, code, pattern) }
  }

  @Test func `a sandbox can begin with the recorded state`() throws {
    let state = try History(NextTill(), genesis: genesis, folders: [folder.path("history")]).state()
    var sandbox = try Sandbox(NextTill(), from: state)
    try sandbox.upgrade()
    _ = try sandbox.submit(.sell(item: 42), as: genesis.members.members[0].key)
    #expect(sandbox[Till.sales] == 3 && sandbox[NextTill.items[42]]?.cents == 70_000)
  }
}
