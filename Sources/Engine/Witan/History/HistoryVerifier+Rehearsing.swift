internal import WitanText

// A rehearsal reaches a state of the next revision in two ways, which must agree:
//
//   first state ── recorded blocks, present revision ──▶ last state
//        │ migration                                         │ migration
//        ▼                                                   ▼
//   migrated first state ── the same blocks, next revision ──▶ the same rows
//
// A mistake in the migration changes one way, and a mistake in the new code the other.
extension HistoryVerifier {
  /// What a rehearsal compares, beside migrating the last state.
  package struct Comparison {
    /// By default the first block of the revision before the latest.
    let firstBlock: SequenceNumber?
    let expected: ExpectedDifferences

    package init(from firstBlock: SequenceNumber?, expectingDifferencesIn names: [String]) {
      self.firstBlock = firstBlock
      expected = ExpectedDifferences(names: names)
    }
  }

  /// Verifies the rest of the history, executes it under the latest revision too if there is a
  /// `comparison`, and migrates the last state.
  ///
  /// Nil if that state can't be reached, or already has the latest revision. `uptime` reads a clock.
  package mutating func rehearse(
    _ comparison: Comparison?, scratch: any PageStore, uptime: () -> Micros,
    progress: (SequenceNumber) throws -> Void
  ) throws -> Rehearsal? {
    guard let revisions = replay?.application.revisionNumbers, revisions.count > 1 else {
      return nil
    }
    isListing = comparison != nil
    var rehearsal = Rehearsal(
      revision: revisions[0], history: report, expectedDifferences: comparison?.expected.names ?? []
    )
    var copy: Trial?
    var earlierState: Deployment?
    var writtenTables: Set<String> = []
    while let block = try nextBlock() {
      let height = block.header.height
      try progress(height)
      guard !chain.isBeyondEnd, let before = replay?.application,
        let governance = replay?.governance
      else { continue }
      if let comparison, rehearsal.firstComparedBlock == nil, height >= comparison.firstBlock ?? 0,
        before.revision == revisions[1]
      {
        rehearsal.firstComparedBlock = height
        if height > 1 { earlierState = before }
        replay?.store.retained = [before.state.savedRoot]
        copy = Trial(before, savingIn: ReplayStore(scratch, over: before.state.reader.source))
      }
      guard let step = try execute(block), let comparison, var trial = copy.take() else { continue }
      let (entries, _, output) = trial.execute(step.execution.input, under: governance)
      if let error = output.migrationError {
        rehearsal.earlierFailure = printable(error)
        continue
      }
      rehearsal.compare(step.entries, with: entries, comparison.expected)
      writtenTables.formUnion(Self.tables(writtenBy: step.entries, entries))
      if step.checkpoint != nil { try trial.save(after: step.execution) }
      copy = trial
    }
    guard let replay, replay.application.revision < revisions[0] else { return nil }
    rehearsal.history = report
    let migrated = try rehearsal.migrate(replay, beside: &copy, uptime: uptime)
    if let comparison, rehearsal.migration.failure == nil {
      try rehearsal.compare(migrated, with: copy, comparison.expected)
      let unchecked = try earlierState.map { try Rehearsal.compare($0, replay.application) } ?? []
      rehearsal.noteWhatIsUnanswered(of: comparison, unchecked, writtenTables: writtenTables)
    }
    return rehearsal
  }

  /// The tables that a block has written under either revision, apart from the migration's own work.
  private static func tables(writtenBy recorded: [HistoryEntry], _ rehearsed: [HistoryEntry])
    -> [String]
  {
    let hasAlarm = recorded.contains { if case .alarm = $0.kind { true } else { false } }
    let own = rehearsed.filter {
      switch $0.kind {
      case .migration: false
      case .alarm: hasAlarm
      default: true
      }
    }
    return (recorded + own).flatMap(\.changes).map { RowRange(prefix: $0.key).table }
  }
}

/// A copy of a replay's application that runs the program's latest revision.
private struct Trial {
  private(set) var application: Deployment
  private var store: ReplayStore?
  private var isMigrated = false

  init(_ application: Deployment, savingIn store: ReplayStore? = nil) {
    self.application = application
    self.store = store
  }

  /// Executes a block. The first one begins with the migration.
  mutating func execute(_ input: BlockInput, under governance: Governance) -> (
    entries: [HistoryEntry], failedRow: Rehearsal.FailedRow?, output: BlockOutput
  ) {
    var input = input
    if !exchange(&isMigrated, with: true), input.change == nil {
      input.change = (governance.voters, governance.parameters)
    }
    input.change?.parameters.revision = UInt32(clamping: application.settings.revision)
    let log = TransactionLog(of: input.header)
    input.log = log
    let output = application.execute(input)
    var entries = log.entries
    for index in entries.indices { entries[index].tables = application.currentTables }
    return (entries, log.failedRow, output)
  }

  func hasAlarm(dueAt time: Timestamp) -> Bool {
    application.state.alarmDeadline ?? .distantFuture <= time
  }

  func requireAllPages() throws {
    guard application.state.reader.failures == 0 else { throw StateError.storeLost }
  }

  mutating func save(after execution: Execution) throws {
    try requireAllPages()
    var maps = [application.state]
    maps[0].freeze(as: execution.sequence.rawValue, deltaThreshold: Int(execution.deltaThreshold))
    _ = try store?.save(&maps, at: execution.sequence)
    application.state = maps[0]
  }
}

// MARK: States

extension Rehearsal {
  /// Alarms that keep setting each other would otherwise never end.
  private static let migrationBlockLimit = 100_000
  /// The number of differing rows that are kept for each table.
  private static let exampleLimit = 3

  /// Migrates the last state in empty blocks. `other` executes them too, so that both stay comparable.
  fileprivate mutating func migrate(
    _ replay: Replay, beside other: inout Trial?, uptime: () -> Micros
  ) throws -> Trial {
    var trial = Trial(replay.application)
    var blocks = 0
    repeat {
      blocks += 1
      let header = BlockHeader(
        height: replay.block.advanced(by: UInt64(blocks)), previous: .zero, proposer: 0,
        timestamp: replay.time, epoch: replay.epoch, payload: .zero)
      let input = BlockInput(header, under: replay.governance.parameters)
      if blocks == 1 || trial.hasAlarm(dueAt: replay.time) { migration.blocks = blocks }
      let began = uptime()
      let (_, failedRow, output) = trial.execute(input, under: replay.governance)
      migration.time += Duration(uptime() - began)
      _ = other?.execute(input, under: replay.governance)
      migration.failure = output.migrationError.map(printable) ?? output.alarmFailures.first
      migration.failedRow = failedRow
      if blocks == Self.migrationBlockLimit { migration.failure = "its alarms don't end" }
    } while migration.failure == nil
      && (trial.hasAlarm(dueAt: replay.time) || other?.hasAlarm(dueAt: replay.time) == true)
    try trial.requireAllPages()
    guard migration.failure == nil else { return trial }
    migration.formerTables = replay.application.currentTables
    migration.tables = try Self.compare(replay.application, trial.application)
    // A value that the present revision can't decode either isn't the upgrade's fault.
    let earlier = try replay.application.countUnreadableValues()
    migration.unreadable = try trial.application.countUnreadableValues().sorted { $0.key < $1.key }
      .filter { $0.value > earlier[$0.key] ?? 0 }.map { "\($0.value) of \($0.key)" }
    return trial
  }

  fileprivate mutating func compare(
    _ migrated: Trial, with executed: Trial?, _ expected: ExpectedDifferences
  ) throws {
    // The rows that a command writes to a migrated or new table differ by design. The states show whether
    // they fit.
    let former = migration.formerTables.map(\.name)
    let changed = migration.tables.filter { $0.differingRows > 0 || !former.contains($0.name) }
      .map(\.name)
    differences = Array(
      differences.filter { $0.table.map(changed.contains) != true }.prefix(Self.differenceLimit))
    guard let executed else { return }
    try executed.requireAllPages()
    differingTables = try Self.compare(migrated.application, executed.application, expected).filter
    {
      $0.differingRows > 0
    }
  }

  /// Compares all tables, in one pass over both states.
  fileprivate static func compare(
    _ first: Deployment, _ second: Deployment, _ expected: ExpectedDifferences = .init(names: [])
  ) throws -> [TableComparison] {
    var byName: [String: TableComparison] = [:]
    for layout in first.currentTables + second.currentTables {
      byName[layout.name] = TableComparison(name: layout.name)
    }
    var cursors = [first.state.entries(), second.state.entries()]
    func nextRow(_ side: Int) throws -> (key: [UInt8], value: [UInt8])? {
      while let (key, value) = try cursors[side].next() {
        if RowRange(prefix: key).isRow { return (key, value) }
      }
      return nil
    }
    var rows = try [nextRow(0), nextRow(1)]
    while let key = rows.compactMap({ $0?.key }).min(by: { $0.lexicographicallyPrecedes($1) }) {
      let values = rows.map { $0?.key == key ? $0?.value : nil }
      for side in values.indices where values[side] != nil { rows[side] = try nextRow(side) }
      let name = RowRange(prefix: key).table
      var table = byName.removeValue(forKey: name) ?? TableComparison(name: name)
      if values[0] != nil { table.rows.first += 1 }
      if values[1] != nil { table.rows.second += 1 }
      if values[0] == values[1] { table.equalRows += 1 }
      if !expected.allows(values[0], values[1], in: name) {
        table.differingRows += 1
        if table.examples.count < exampleLimit {
          table.examples.append((key, values[0], values[1]))
        }
      }
      byName[name] = table
    }
    return byName.values.sorted { $0.name < $1.name }
  }

  /// `unchecked` compares the state before the first compared block with the last one. It is empty if the
  /// comparison begins with the genesis.
  fileprivate mutating func noteWhatIsUnanswered(
    of comparison: HistoryVerifier.Comparison, _ unchecked: [TableComparison],
    writtenTables: Set<String>
  ) {
    uncheckedRows = unchecked.filter { !comparison.expected.covers($0.name) }.reduce(0) {
      $0 + $1.equalRows
    }
    let known = writtenTables.union(migration.tables.map(\.name))
    for name in expectedDifferences
    where !known.contains(where: { ExpectedDifferences.name(name, isIn: $0) }) {
      unanswered.append(
        "\(name.quoted) may differ, but names no table; give one of \(known.sorted().listed(by: "or"))"
      )
    }
    guard earlierFailure == nil else { return }
    guard let first = firstComparedBlock, comparedTransactions > 0 else {
      return unanswered.append(
        "no recorded command was compared; add folders with commands of the present revision, or ask only for the migration (--migration-only)"
      )
    }
    if let asked = comparison.firstBlock, max(asked, 1) < first {
      unanswered.append(
        "the comparison can't begin before block \(first); ask for that block, or begin with an earlier backup"
      )
    }
    if comparison.firstBlock == nil, uncheckedRows > 0 {
      unanswered.append(
        "some rows were written before the compared blocks; begin with the genesis or an earlier backup, or accept that (--from-block \(first))"
      )
    }
    for table in migration.tables
    where !unchecked.isEmpty && table.differingRows > 0 && !writtenTables.contains(table.name)
      && !comparison.expected.covers(table.name)
    {
      unanswered.append(
        "no compared block writes to \(table.name.quoted), so nothing checks its migration; begin before its rows were written, or leave it unchecked (--may-differ)"
      )
    }
  }
}

// MARK: Transactions

extension Rehearsal {
  private static let differenceLimit = 10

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
  fileprivate mutating func compare(
    _ recorded: [HistoryEntry], with rehearsed: [HistoryEntry], _ expected: ExpectedDifferences
  ) {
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
        differing = Self.tables(differingIn: entry.changes, other.changes, expected)
      }
      for table in differing
      where differences.count(where: { $0.table == table }) < Self.differenceLimit {
        differences.append(Difference(recorded: entry, rehearsed: other, table: table))
      }
    }
  }

  private static func tables(
    differingIn one: [StateMap.Change], _ other: [StateMap.Change], _ expected: ExpectedDifferences
  ) -> [String] {
    guard one != other else { return [] }
    let groups = [one, other].map { Dictionary(grouping: $0) { RowRange(prefix: $0.key).table } }
    return Set((one + other).map { RowRange(prefix: $0.key).table }).sorted().filter { table in
      let changes = groups.map { $0[table] ?? [] }
      return !expected.covers(table)
        && !changes[0].elementsEqual(changes[1]) {
          $0.key == $1.key && expected.allows($0.value, $1.value, in: table)
        }
    }
  }
}
