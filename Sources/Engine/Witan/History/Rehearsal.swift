/// The result of trying an application's next revision on a network's real state and commands.
public struct Rehearsal: Sendable, CustomStringConvertible {
  /// The migration of the history's last state.
  public struct Migration: Sendable {
    /// The number of blocks, which is more than one if `migrate` leaves its work to alarms.
    public internal(set) var blocks = 0
    /// The time that they took on this machine, without saving the state.
    public internal(set) var time = Duration.zero
    public internal(set) var writtenRows = 0
    /// The names of the tables that have changed.
    public internal(set) var tables: [String] = []
    /// The reason why the migration or one of its alarms has failed, or nil.
    public internal(set) var failure: String?
    package internal(set) var failedRow: FailedRow?
  }

  package struct FailedRow: Sendable {
    package let key: [UInt8]
    /// Whether this is the highest row that was written before the failure, and not its cause.
    package let isLastWritten: Bool
  }

  /// A recorded transaction that the next revision executes differently.
  public struct Difference: Sendable {
    public let recorded: HistoryEntry
    /// Nil if the next revision didn't run it, because it used up a budget earlier.
    public let rehearsed: HistoryEntry?
    /// The table whose rows differ, if the result and the events are equal.
    public let table: String?
  }

  /// The number of differences that are kept. Later ones often follow from the first.
  static let differenceLimit = 10

  public let revision: Int
  public internal(set) var migration = Migration()
  /// The number of transactions that ran under both revisions, and the block at which they began.
  public internal(set) var comparedTransactions = 0
  public internal(set) var firstComparedBlock: SequenceNumber?
  /// The reason why the state before that block couldn't be migrated, or nil.
  public internal(set) var earlierFailure: String?
  public internal(set) var differences: [Difference] = []

  /// Whether both migrations have succeeded, and all transactions had the same effects.
  public var isSame: Bool {
    migration.failure == nil && earlierFailure == nil && differences.isEmpty
  }

  public var description: String {
    if let failure = migration.failure {
      return "The migration to revision \(revision) fails: \(failure)."
    }
    let migrates = "The migration to revision \(revision) succeeds"
    if let earlierFailure {
      return
        "\(migrates), but no commands were compared, because it fails on their first state: \(earlierFailure)."
    }
    guard let first = differences.first else {
      return comparedTransactions == 0
        ? "\(migrates); there were no recorded commands to compare."
        : "\(migrates), and \(comparedTransactions) recorded transactions have the same results, events and unmigrated rows."
    }
    return "\(migrates), but a command of block \(first.recorded.block) has another effect."
  }
}

/// A copy of a replay's application that runs the program's latest revision.
private struct Trial {
  var application: Deployment
  private var isMigrated = false

  init(_ application: Deployment) { self.application = application }

  /// Executes a block. The first one begins with the migration.
  mutating func execute(_ input: BlockInput, under governance: Governance) -> (
    TransactionLog, BlockOutput
  ) {
    var input = input
    if !exchange(&isMigrated, with: true), input.change == nil {
      input.change = (governance.voters, governance.parameters)
    }
    input.change?.parameters.revision = UInt32(clamping: application.settings.revision)
    let log = TransactionLog(of: input.header)
    input.log = log
    return (log, application.execute(input))
  }
}

extension HistoryVerifier {
  /// Alarms that keep setting each other would otherwise never end.
  private static let migrationBlockLimit = 100_000

  /// Verifies the rest of the history, and executes it under the latest revision too: from the first
  /// block of the revision before that, but not before `first`. Then migrates the last state.
  ///
  /// Nil if that state can't be reached, or already has the latest revision. `uptime` reads a clock.
  package mutating func rehearse(
    from first: SequenceNumber, scratch: any PageStore, uptime: () -> Micros,
    progress: (SequenceNumber) throws -> Void
  ) throws -> Rehearsal? {
    guard let revisions = replay?.application.revisionNumbers, revisions.count > 1 else {
      return nil
    }
    isListing = true
    var rehearsal = Rehearsal(revision: revisions[0])
    var copy: (trial: Trial, store: ReplayStore)?
    while let block = try nextBlock() {
      try progress(block.header.height)
      guard let governance = replay?.governance else { return nil }
      if rehearsal.firstComparedBlock == nil, block.header.height >= first,
        let application = replay?.application, application.revision == revisions[1]
      {
        rehearsal.firstComparedBlock = block.header.height
        replay?.store.retained = [application.state.savedRoot]
        copy = (Trial(application), ReplayStore(scratch, over: application.state.reader.source))
      }
      guard let step = try execute(block) else { return nil }
      guard var (trial, store) = copy.take() else { continue }
      let (log, output) = trial.execute(step.execution.input, under: governance)
      if let error = output.migrationError {
        rehearsal.earlierFailure = printable(error)
        continue
      }
      rehearsal.compare(step.entries, with: log.entries)
      if step.checkpoint != nil { try trial.save(in: &store, after: step.execution) }
      copy = (trial, store)
    }
    guard let replay, replay.application.missingSupport == nil,
      replay.application.revision < revisions[0]
    else { return nil }
    rehearsal.migration = try Self.migrate(replay, uptime: uptime)
    let tables = rehearsal.migration.tables
    rehearsal.differences = Array(
      rehearsal.differences.filter { $0.table.map(tables.contains) != true }.prefix(
        Rehearsal.differenceLimit))
    return rehearsal
  }

  private static func migrate(_ replay: Replay, uptime: () -> Micros) throws -> Rehearsal.Migration
  {
    var trial = Trial(replay.application)
    var migration = Rehearsal.Migration()
    var tables: Set<String> = []
    let began = uptime()
    repeat {
      migration.blocks += 1
      let header = BlockHeader(
        height: replay.block.advanced(by: UInt64(migration.blocks)), previous: .zero, proposer: 0,
        timestamp: replay.time, epoch: replay.epoch, payload: .zero)
      let (log, output) = trial.execute(
        BlockInput(header, under: replay.governance.parameters), under: replay.governance)
      migration.failure = output.migrationError.map(printable) ?? output.alarmFailures.first
      migration.failedRow = log.failedRow
      for entry in log.entries {
        if case .begin = entry.kind { continue }
        migration.writtenRows += entry.changes.count
        tables.formUnion(entry.changes.map { RowRange(prefix: $0.key).table })
      }
      if migration.blocks == migrationBlockLimit { migration.failure = "its alarms don't end" }
    } while migration.failure == nil
      && trial.application.state.alarmDeadline ?? .distantFuture <= replay.time
    guard trial.application.state.reader.failures == 0 else { throw StateError.storeLost }
    migration.time = Duration(uptime() - began)
    migration.tables = tables.sorted()
    return migration
  }
}

extension Trial {
  fileprivate mutating func save(in store: inout ReplayStore, after execution: Execution) throws {
    guard application.state.reader.failures == 0 else { throw StateError.storeLost }
    var maps = [application.state]
    maps[0].freeze(as: execution.sequence.rawValue, deltaThreshold: Int(execution.deltaThreshold))
    _ = try store.save(&maps, at: execution.sequence)
    application.state = maps[0]
  }
}

extension Rehearsal {
  private struct Place: Hashable {
    let request: Digest
    let index: Int

    init?(of entry: HistoryEntry) {
      guard let (request, index) = entry.place else { return nil }
      self.request = request
      self.index = index
    }
  }

  /// It isn't known yet which tables the migration changes, so each table keeps its own first
  /// differences.
  fileprivate mutating func compare(_ recorded: [HistoryEntry], with rehearsed: [HistoryEntry]) {
    let others = Dictionary(rehearsed.compactMap { entry in Place(of: entry).map { ($0, entry) } })
    { first, _ in first }
    for entry in recorded {
      guard let place = Place(of: entry), case .commands(_, let result) = entry.kind else {
        continue
      }
      comparedTransactions += 1
      let other = others[place]
      var differing: [String?] = [nil]
      if let other, case .commands(_, result) = other.kind, other.events == entry.events {
        differing =
          entry.changes == other.changes
          ? [] : Self.tables(differingIn: entry.changes, other.changes)
      }
      for table in differing
      where differences.count(where: { $0.table == table }) < Self.differenceLimit {
        differences.append(Difference(recorded: entry, rehearsed: other, table: table))
      }
    }
  }

  private static func tables(differingIn one: [StateMap.Change], _ other: [StateMap.Change])
    -> [String]
  {
    let groups = [one, other].map { Dictionary(grouping: $0) { RowRange(prefix: $0.key).table } }
    return Set((one + other).map { RowRange(prefix: $0.key).table }).sorted().filter {
      groups[0][$0] != groups[1][$0]
    }
  }
}
