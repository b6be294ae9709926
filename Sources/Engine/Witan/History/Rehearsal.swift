internal import WitanText

/// The result of trying an application's next revision on a network's real state and commands.
public struct Rehearsal: Sendable, CustomStringConvertible {
  public enum Verdict: String, Sendable {
    /// The migration succeeds, and each comparison that was asked for has found no difference.
    case passed
    /// Nothing differs, but the history doesn't suffice for a comparison.
    case unanswered
    case failed
  }

  /// The migration of the history's last state.
  public struct Migration: Sendable {
    /// The number of blocks, which is more than one if `migrate` leaves its work to alarms.
    public internal(set) var blocks = 0
    /// The time that they took on this machine, without saving the state.
    public internal(set) var time = Duration.zero
    /// Each table before and after the migration, by name.
    public internal(set) var tables: [TableComparison] = []
    /// The reason why the migration or one of its alarms has failed, or nil.
    public internal(set) var failure: String?
    /// What the next revision can't decode afterwards, like "3 of the pending alarms".
    public internal(set) var unreadable: [String] = []
    package internal(set) var failedRow: FailedRow?
    /// The tables of the revision before the migration.
    package internal(set) var formerTables: [TableLayout] = []
  }

  package struct FailedRow: Sendable {
    package let key: [UInt8]
    /// Whether this is the highest row that was written before the failure, and not its cause.
    package let isLastWritten: Bool
  }

  /// A table in two states.
  public struct TableComparison: Sendable {
    public let name: String
    /// Its number of rows in the first state, and in the second.
    public internal(set) var rows = (first: 0, second: 0)
    /// The number of keys that have a row in only one state, or different values in both.
    public internal(set) var differingRows = 0
    /// The first of these, with the value in each state.
    package internal(set) var examples: [(key: [UInt8], first: [UInt8]?, second: [UInt8]?)] = []
    var equalRows = 0
  }

  /// A recorded transaction that the next revision executes differently.
  public struct Difference: Sendable {
    public let recorded: HistoryEntry
    /// Nil if the next revision didn't run it, because it used up a budget earlier.
    public let rehearsed: HistoryEntry?
    /// The table whose rows differ, if the result and the events are equal.
    public let table: String?
  }

  public let revision: Int
  /// What was verified of the history.
  public internal(set) var history: HistoryReport
  /// The tables and fields that were allowed to differ.
  public let expectedDifferences: [String]
  public internal(set) var migration = Migration()
  /// The number of transactions that ran under both revisions, and the block at which they began.
  public internal(set) var comparedTransactions = 0
  public internal(set) var firstComparedBlock: SequenceNumber?
  /// The reason why the state before that block couldn't be migrated, or nil.
  public internal(set) var earlierFailure: String?
  /// The first transactions that differ. Later ones often follow from them.
  public internal(set) var differences: [Difference] = []
  /// The tables that differ between the migrated last state, which is the first, and the state that
  /// executing the history under the next revision gives.
  public internal(set) var differingTables: [TableComparison] = []
  /// The comparisons for which the history doesn't suffice, each with its remedy.
  public internal(set) var unanswered: [String] = []
  /// The rows that are the same as before the first compared block, unless that is the network's first.
  /// Both states have them from the migration, so the comparison says nothing about them.
  public internal(set) var uncheckedRows = 0

  public var verdict: Verdict {
    guard migration.failure == nil, migration.unreadable.isEmpty, earlierFailure == nil,
      differences.isEmpty,
      differingTables.isEmpty
    else { return .failed }
    return unanswered.isEmpty ? .passed : .unanswered
  }

  /// One sentence for each thing that was established or left open, and the verdict.
  package var lines: [String] {
    var lines = [
      "The migration to revision \(revision) "
        + (migration.failure.map { "fails: \($0)." } ?? "ends without an error.")
    ]
    lines += migration.unreadable.map { "Afterwards, that revision can't decode \($0)." }
    if let earlierFailure {
      lines.append("It fails on the state before the compared blocks: \(earlierFailure).")
    } else if let first = firstComparedBlock, migration.failure == nil {
      lines += comparisons(from: first)
    } else if unanswered.isEmpty {
      lines.append("Nothing was compared.")
    }
    if !expectedDifferences.isEmpty {
      lines.append("Allowed to differ: \(expectedDifferences.listed(by: "and")).")
    }
    lines.append("A history has no reads, so queries and permissions weren't tried.")
    return lines + unanswered.map { "Unanswered: \($0)" } + ["Verdict: \(verdict.rawValue)"]
  }

  private func comparisons(from first: SequenceNumber) -> [String] {
    let range = "blocks \(first) to \(history.lastBlock)"
    let tables = differingTables.map(\.name.quoted).listed(by: "and")
    let rest = expectedDifferences.isEmpty ? "" : ", apart from what may differ"
    let lines = [
      differences.first.map { "A command of block \($0.recorded.block) has another effect." }
        ?? "The transactions of \(range) have the same results and events.",
      differingTables.isEmpty
        ? "Executing \(range) under revision \(revision) gives the same rows as the migration\(rest)."
        : "Executing \(range) under revision \(revision) gives other rows than the migration, in \(tables).",
    ]
    guard uncheckedRows > 0 else { return lines }
    return lines + ["Rows from before block \(first) aren't checked; there are \(uncheckedRows)."]
  }

  public var description: String { lines.joined(separator: "\n") }
}
