import Witan
import WitanText

extension HistoryPrinter {
  /// Prints the migration, what differs, and the verdict. With `--json`, each differing transaction is a
  /// line of its own after the first.
  func print(_ rehearsal: Rehearsal) {
    let migration = rehearsal.migration
    let changedRows = migration.tables.flatMap {
      examples(of: $0, named: ("before", "after"), firstAmong: migration.formerTables)
    }
    let differingRows = rehearsal.differingTables.flatMap {
      examples(of: $0, named: ("migrated", "executed"))
    }
    let tables = migration.tables.map {
      [
        Fact("table", .string($0.name), "table", $0.name.harmless),
        Fact("before", .count($0.rows.first), "rows before"),
        Fact("after", .count($0.rows.second), "rows after"),
        Fact("changed", .count($0.differingRows), "changed"),
      ]
    }
    output.show(
      [Fact("revision", .count(rehearsal.revision), "revision")] + facts(of: migration) + [
        Fact("tables", .array(tables.map(\.json))), Fact("changedRows", .array(changedRows)),
        Fact("compared", .count(rehearsal.comparedTransactions), "compared transactions"),
        Fact("unreadable", .strings(migration.unreadable)),
        Fact("uncheckedRows", .count(rehearsal.uncheckedRows)),
        Fact("differingRows", .array(differingRows)),
        Fact("mayDiffer", .strings(rehearsal.expectedDifferences)),
        Fact("unanswered", .strings(rehearsal.unanswered)),
        Fact("verdict", .string(rehearsal.verdict.rawValue)),
        Fact("findings", .strings(rehearsal.lines)),
      ])
    if !tables.isEmpty {
      output.line()
      output.table(TextTable(records: tables))
    }
    print(changedRows, under: "Some rows that the migration changes:")
    for difference in rehearsal.differences { print(difference) }
    print(differingRows, under: "Some rows that the next revision's own code leaves otherwise:")
    output.line()
    for line in rehearsal.lines { output.line(line.harmless) }
  }

  private func facts(of migration: Rehearsal.Migration) -> [Fact] {
    guard let failure = migration.failure else {
      return [
        Fact("failure", .null),
        Fact("blocks", .count(migration.blocks), "blocks that the migration takes"),
        Fact(
          "microseconds", .unsigned(Micros(migration.time).rawValue), "time that it takes",
          Human.time(nanoseconds: migration.time / .nanoseconds(1))),
      ]
    }
    let facts = [Fact("failure", .string(failure), "failure", nil, .bad)]
    guard let failedRow = migration.failedRow else { return facts }
    let (key, title) =
      failedRow.isLastWritten ? ("lastWrittenRow", "after the row") : ("failedRow", "at the row")
    let row = row(StateMap.Change(failedRow.key, nil))
    let place: JSON = ["table": row["table"] ?? .null, "key": row["key"] ?? .null]
    return facts + [Fact(key, place, title, place.harmlessText)]
  }

  /// Each has the table, the key, and the row's value in both states.
  private func examples(
    of table: Rehearsal.TableComparison, named names: (String, String),
    firstAmong tables: [TableLayout] = []
  ) -> [JSON] {
    table.examples.map { key, first, second in
      let rows = [
        row(StateMap.Change(key, first), among: tables), row(StateMap.Change(key, second)),
      ]
      return .object([
        .init(key: "table", value: .string(table.name)),
        .init(key: "key", value: rows[second == nil ? 0 : 1]["key"] ?? .null),
        .init(key: names.0, value: rows[0]["value"] ?? .null),
        .init(key: names.1, value: rows[1]["value"] ?? .null),
      ])
    }
  }

  private func print(_ examples: [JSON], under heading: String) {
    guard !examples.isEmpty else { return }
    output.line()
    output.line(heading)
    for example in examples {
      output.line(
        "  \(example["table"]?.string?.harmless ?? "") \(example["key"]?.harmlessText ?? "")")
      for member in example.members.dropFirst(2) {
        let padding = String(repeating: " ", count: 10 - member.key.count)
        let value = member.value == .null ? "no row" : member.value.harmlessText
        output.line("    \(member.key)\(padding)\(value)")
      }
    }
  }

  private func print(_ difference: Rehearsal.Difference) {
    func changes(of entry: HistoryEntry) -> [StateMap.Change] {
      entry.changes.filter { RowRange(prefix: $0.key).table == difference.table }
    }
    let recorded = difference.recorded
    output.line()
    output.line(
      "block \(recorded.block), sender \(recorded.sender?.hex ?? "")"
        + (difference.table.map { ", table \($0.quoted)" } ?? ""))
    print(recorded, changes(of: recorded), as: "recorded ")
    if let rehearsed = difference.rehearsed {
      print(rehearsed, changes(of: rehearsed), as: "rehearsed")
    } else {
      output.line("  rehearsed  it didn't run, because a budget was used up")
    }
    output.record([
      "recorded": json(of: recorded, changes(of: recorded)),
      "rehearsed": .optional(difference.rehearsed) { json(of: $0, changes(of: $0)) },
    ])
  }
}
