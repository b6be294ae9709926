import Witan
import WitanService
import WitanText

/// Prints the entries of a history as they come, as a table with fixed columns or as JSON Lines.
struct HistoryPrinter {
  let application: any NodeApplication.Type
  /// If given, only the entries that have changed these rows are printed, with their new values.
  let rows: RowRange?
  let output: Output
  private var hasHeading = false

  /// The digits of a key in the table. A shorter prefix could be imitated.
  private static let senderWidth = 20

  init(application: any NodeApplication.Type, rows: RowRange?, output: Output) {
    self.application = application
    self.rows = rows
    self.output = output
  }

  mutating func print(_ entry: HistoryEntry) {
    let changes = rows.map { range in
      entry.changes.filter {
        !$0.key.lexicographicallyPrecedes(range.start)
          && $0.key.lexicographicallyPrecedes(range.end)
      }
    }
    guard changes?.isEmpty != true else { return }
    if !exchange(&hasHeading, with: true) {
      output.line(Self.line("block", "time", "sender", "what"), style: .faint)
    }
    print(entry, changes ?? [], as: nil)
    output.record(json(of: entry, changes ?? entry.changes))
  }

  func print(_ entry: HistoryEntry, _ changes: [StateMap.Change], as label: String?) {
    let sender = entry.sender.map { String($0.hex.prefix(Self.senderWidth)) } ?? "-"
    let lines =
      describe(entry.kind).lines + entry.events.map { "  event \(json(of: $0).harmlessText)" }
      + changes.map { row($0, among: entry.tables) }.map {
        "  row \($0["key"]?.harmlessText ?? "") = \($0["value"]?.harmlessText ?? "")"
      }
    for (index, text) in lines.enumerated() {
      if let label {
        output.line("  \(index == 0 ? label : String(repeating: " ", count: label.count))  \(text)")
      } else {
        output.line(
          index == 0
            ? Self.line("\(entry.block)", Micros(entry.time).date, sender, text)
            : Self.line("", "", "", text))
      }
    }
  }

  private static func line(_ block: String, _ time: String, _ sender: String, _ text: String)
    -> String
  {
    func padding(_ text: String, to width: Int) -> String {
      String(repeating: " ", count: max(0, width - text.count))
    }
    return [
      padding(block, to: 8) + block, time + padding(time, to: 20),
      sender + padding(sender, to: senderWidth), text,
    ]
    .joined(separator: "  ")
  }

  // MARK: Values

  private func json(of value: HistoryEntry.Value) -> JSON {
    JSON(cbor: value.bytes, of: value.type)
  }

  func json(of entry: HistoryEntry, _ changes: [StateMap.Change]) -> JSON {
    let origin: JSON = [
      "block": .unsigned(entry.block.rawValue), "time": .string(Micros(entry.time).date),
      "sender": .optional(entry.sender) { .string($0.hex) },
    ]
    var members = origin.members + describe(entry.kind).json.members
    members.append(.init(key: "events", value: .array(entry.events.map(json))))
    members.append(.init(key: "rows", value: .array(changes.map { row($0, among: entry.tables) })))
    return .object(members)
  }

  /// A row's key and new value, which is null if it was deleted. `tables` are those of the revision that
  /// wrote it, if that may be a former one.
  func row(_ change: StateMap.Change, among tables: [TableLayout] = []) -> JSON {
    let range = RowRange(prefix: change.key)
    var list = RowList()
    list.keys = [change.key]
    list.values = [change.value ?? []]
    let layout = (tables + application.tables).first { $0.prefix == range.prefix }
    let (key, value) =
      layout.flatMap { TableView(layout: $0, application: application).rows(in: list).first }
      ?? (
        .string(Hex.encode(Array(change.key.dropFirst(range.prefix.count)))),
        .string(Hex.encode(change.value ?? []))
      )
    return [
      "table": .string(range.table), "key": key, "value": change.value == nil ? .null : value,
    ]
  }

  private func describe(_ kind: HistoryEntry.Kind) -> (lines: [String], json: JSON) {
    func texts(_ values: [HistoryEntry.Value]) -> [String] {
      values.map { json(of: $0).harmlessText }
    }
    func array(_ values: [HistoryEntry.Value]) -> JSON { .array(values.map(json)) }
    switch kind {
    case .commands(let commands, .replies(let replies)):
      let results = texts(replies).map { " → \($0)" } + repeatElement("", count: commands.count)
      return (
        zip(texts(commands), results).map(+),
        ["kind": "executed", "commands": array(commands), "replies": array(replies)]
      )
    case .commands(let commands, .refused(let error)):
      return (
        texts(commands).map { "\($0) → refused: \(texts([error])[0])" },
        ["kind": "refused", "commands": array(commands), "error": json(of: error)]
      )
    case .commands(let commands, .aborted(let error)):
      return (
        texts(commands).map { "\($0) → aborted: \(error)".harmless },
        ["kind": "aborted", "commands": array(commands), "error": .string("\(error)")]
      )
    case .notRun(let commands, let reason):
      return (
        texts(commands).map { "\($0) didn't run: \(reason)" },
        ["kind": "notRun", "commands": array(commands), "reason": .string(reason)]
      )
    case .notExecuted(let commands):
      return (
        texts(commands).map { "\($0) → unknown whether it ran" },
        ["kind": "unknown", "commands": array(commands)]
      )
    case .alarm(let alarm):
      return (["alarm \(texts([alarm])[0])"], ["kind": "alarm", "alarm": json(of: alarm)])
    case .charge: return (["the charge for a request"], ["kind": "charge"])
    case .begin: return (["the beginning of the block"], ["kind": "begin"])
    case .migration(let revision):
      return (
        ["the migration to revision \(revision)"],
        ["kind": "migration", "revision": .count(revision)]
      )
    case .approval(let change, let approval, let approvers):
      let outcome =
        if case .refused(let reason) = approval { "refused: \(reason)" } else { "\(approval)" }
      return (
        ["approves \(change) → \(outcome)".harmless]
          + (approval == .adopted ? approvers.map { "  approved by \($0.hex)" } : []),
        [
          "kind": "approval", "change": .string("\(change)"), "outcome": .string(outcome),
          "approvers": .strings(approvers.map(\.hex)),
        ]
      )
    case .epoch(let epoch, let members):
      let names = members.members.map { "\($0.id)" + ($0.power == 0 ? " (without a vote)" : "") }
      let list = members.members.map {
        [
          "id": .count($0.id.rawValue), "key": .string($0.key.hex),
          "power": .unsigned($0.power.rawValue),
        ] as JSON
      }
      return (
        ["epoch \(epoch) begins with \(names.listed(by: "and"))"],
        ["kind": "epoch", "epoch": .unsigned(epoch.rawValue), "members": .array(list)]
      )
    }
  }
}
