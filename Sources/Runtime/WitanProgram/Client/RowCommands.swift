import Witan
import WitanText

/// `client read`, `list` and `merkle-proof`: the tables of any application.
struct RowCommands: Sendable {
  private struct Options: Sendable {
    var rows = RowSelection()
    var isCertified = false
    var out: String?
  }

  let applications: [any NodeApplication.Type]

  var all: [Command] { [read, list, merkleProof] }

  private var hasStore: Bool { applications[0].isPlainText }

  /// The words of the examples.
  private var table: String { hasStore ? "" : " TABLE" }
  private var row: String { hasStore ? "colour" : "TABLE KEY" }

  private var discussion: [String] {
    let names = applications[0].tables.map(\.name.quotedIfNeeded).listed(by: "and")
    return [
      "A key that is a pair takes a word for each part. A part is JSON, but strings need no quotes, and a public key "
        + "may be given by its file.",
      hasStore
        ? "The store has one table, whose name is left out."
        : "The application's tables: \(names).",
    ]
  }

  private static let words = Parameter<Options>.operands(
    \.rows.words, .text("WORD"), atLeastOne: false,
    "the table's name, followed by the parts of a key")
  private static let range =
    [words] + RowSelection.parameters.map { $0.lifted(into: \Options.rows) }
  private static let certified = Parameter<Options>.flag(
    "certified", \.isCertified,
    "read from the last checkpoint; for public rows, one replica's proof is enough")

  private func connect(_ options: ClientOptions) throws -> (
    ApplicationClient<NoApplication>, any NodeApplication.Type
  ) {
    let client = try options.asOwner().client(of: NoApplication.self)
    return (client, try applications.find(for: client.genesis))
  }

  private static func fetch(
    _ range: RowRange, limit: Int, with client: ApplicationClient<NoApplication>, _ own: Options,
    _ options: ClientOptions
  ) throws -> (list: RowList, block: SequenceNumber) {
    try options.wait {
      let outcome = try await client.perform(
        .read(range, limit: limit, certifiedAfter: own.isCertified ? 0 : nil))
      return (try outcome.value(or: Never.self), outcome.block)
    }
  }

  private var read: Command {
    .client(
      "read", "print the value of a row",
      discussion: discussion + ["Exits with 1 if there is no such row."],
      options: Options(), parameters: [Self.words, Self.certified],
      examples: [
        Example("witan client --cluster net read \(row)", "prints the latest value"),
        Example("witan client --cluster net read \(row) --certified", "asks a single replica"),
      ]
    ) { own, options, output in
      let (client, application) = try connect(options)
      let (table, range) = try own.rows.resolve(in: application, isOneRow: true)
      let (list, block) = try Self.fetch(range, limit: 1, with: client, own, options)
      let row = table.rows(in: list).first
      output.record(["value": row?.value ?? .null, "block": .count(block.rawValue)])
      guard let value = row?.value else {
        output.note("the key has no value")
        return .bad
      }
      output.line(application.isPlainText ? value.string ?? "" : value.harmlessText)
      return .success
    }
  }

  private var list: Command {
    .client(
      "list", "print rows in order",
      discussion: discussion + [
        "A long list takes several reads, so it may include writes made in the meantime."
      ],
      options: Options(), parameters: Self.range + [Self.certified],
      examples: [
        Example("witan client --cluster net list\(table)", "prints all rows"),
        Example(
          "witan client --cluster net list\(table) --reverse --count 10", "prints the last ten"),
      ]
    ) { own, options, output in
      let (client, application) = try connect(options)
      var selection = own.rows
      if application.isPlainText, selection.prefix == nil {
        selection.prefix = selection.words.popLast()
      }
      let (table, range) = try selection.resolve(in: application)
      var left = selection.count ?? .max
      var cursor: RowCursor?
      repeat {
        let (list, _) = try Self.fetch(
          cursor.map(range.after) ?? range, limit: left, with: client, own, options)
        cursor = list.nextPageCursor(in: range)
        for (key, value) in table.rows(in: list) {
          left -= 1
          var line: JSON = ["key": key, "value": value]
          if left == 0, let cursor { line = ["key": key, "value": value, "cursor": "\(cursor)"] }
          output.line(application.isPlainText ? (key.string ?? "").harmless : line.harmlessText)
          output.record(line)
        }
      } while left > 0 && cursor != nil
      if let cursor { output.note("there are more rows; continue with --after \(cursor)") }
      return .success
    }
  }

  private var merkleProof: Command {
    .client(
      "merkle-proof", "write a Merkle proof of public rows, or their absence",
      discussion: ["Anyone can check it with witan client verify and the genesis."] + discussion,
      options: Options(),
      parameters: Self.range + [.option("out", \.out, .file, "new file for the proof; required")],
      examples: [
        Example("witan client --cluster net merkle-proof \(row) --out proof", "proves one row"),
        Example(
          "witan client --cluster net merkle-proof\(table) --out proof",
          "proves the first rows of the table"),
      ]
    ) { own, options, output in
      guard let out = own.out else {
        throw WitanError("--out is missing", remedy: "give a new file")
      }
      let (client, application) = try connect(options)
      let (table, range) = try own.rows.resolve(in: application)
      let proof = try options.wait {
        try await client.merkleProof(of: range, limit: own.rows.count ?? .max)
      }
      var verifier = try options.lightClient()
      let proved = try proof.read(range, with: &verifier)
      try TextFile.create(out)
      try TextFile.write(proof.encoded, to: out)
      output.show([Fact("file", .string(out), "file")] + table.facts(of: proved, in: range))
      return .success
    }
  }
}
