import Testing
import WitanPropertyKit

@testable import Witan

private struct Part: Codable, Equatable {
  var shelf: String?
  var weight: Int8
}

private typealias Parts = Rows<UInt8, Part>

/// Its table has no index.
private struct FirstStock: ReplicatedApplication {
  struct Command: Codable {
    let id: UInt8
    let part: Part?
    var fails = false
  }

  struct Failure: Codable, Error {}

  static let parts = Table<UInt8, Part>("parts")
  static let settings = Settings(name: "stock", tables: [parts])

  func apply(_ command: Command, in tx: inout Transaction) throws -> Done {
    try tx.set(Self.parts[command.id], to: command.part)
    if command.fails { throw Failure() }
    return Done()
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { true }
}

/// Adds two indexes, and writes through the former declaration, which knows neither.
private struct Stock: ReplicatedApplication {
  typealias Failure = FirstStock.Failure

  static let parts = FirstStock.parts.indexed(by: \.shelf, "shelf").indexed(by: \.weight, "weight")
  static let settings = Settings(name: "stock", revision: 2, tables: [parts])
  let former = FirstStock()

  func migrate(in tx: inout Transaction) {}

  func apply(_ command: FirstStock.Command, in tx: inout Transaction) throws
    -> Done
  {
    try former.apply(command, in: &tx[as: FirstStock.self])
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    reader == PublicKey()
      ? rows.areWithin(Self.parts.all) : rows.value(of: \.shelf, in: Self.parts) == "a"
  }
}

/// Changes the type and the values of the rows, and drops an index.
private struct LastStock: ReplicatedApplication {
  typealias Failure = Stock.Failure
  static let grams = Table<UInt8, Int8>("parts").indexed(by: \.self, "weight")
  static let settings = Settings(
    name: "stock", revision: 3, tables: [grams], dropped: ["parts.shelf"])
  let former = Stock()

  func migrate(in tx: inout Transaction) throws {
    for (id, part) in try tx[Stock.parts.all, limit: .max] {
      try tx.set(Self.grams[id], to: 10 * part.weight)
    }
  }

  func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

private protocol TableChange: Sendable {
  static var table: any AnyTable { get }
}

/// Replaces the declaration of the table.
private struct ChangedStock<Change: TableChange>: ReplicatedApplication {
  typealias Failure = Stock.Failure
  static var settings: Settings {
    Settings(
      name: "stock", revision: 3, tables: [Change.table],
      dropped: Stock.settings.tables.flatMap { table in
        [table.name] + table.indexes.map { "\(table.name).\($0.name)" }
      })
  }
  let former = Stock()
  var deletesParts = false

  func migrate(in tx: inout Transaction) throws {
    for (id, _) in try tx[Stock.parts.all, limit: .max] where deletesParts {
      try tx.set(Stock.parts[id], to: nil)
    }
  }

  func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { false }
}

extension Deployment {
  private var header: BlockHeader {
    BlockHeader(height: 1, previous: .zero, proposer: 0, timestamp: 0, epoch: 0, payload: .zero)
  }

  @discardableResult
  fileprivate mutating func run(_ command: FirstStock.Command) throws -> CallResult {
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1, operations: [try CBOR.encode(command)],
      signature: Signature())
    return try CallResult(decoding: execute(BlockInput(header, requests: [request])).replies[0])
  }

  fileprivate mutating func upgrade(to revision: UInt32) {
    var block = BlockInput(header)
    var parameters = Parameters()
    parameters.revision = revision
    block.change = ([], parameters)
    execute(block)
  }

  /// The keys that a client gets, in batches of two.
  fileprivate func fetch(_ rows: Parts, as reader: PublicKey = PublicKey()) throws
    -> [UInt8]
  {
    let bytes =
      answer(
        Reading.rows(range: rows.range, limit: 2).question, for: reader)
      ?? []
    let batch = try CallOutcome([CallResult(decoding: bytes)], in: 0).rows(of: rows)
    return try batch.rows.map(\.key) + (batch.rest.map { try fetch($0) } ?? [])
  }
}

struct IndexTests {
  @Test func `indexes find what a search of all rows finds, through failures and upgrades`() {
    property { draw in
      var stock = try Deployment(LastStock(), revision: 1)
      var model: [UInt8: Part] = [:]
      for revision in UInt32(1)...2 {
        stock.upgrade(to: revision)
        for _ in 0..<draw.integer(in: 0...30) {
          let part = Part(
            shelf: draw.pick([nil, "", "a", "a\0", "ab"]) ?? nil, weight: draw.integer(in: -2...2))
          let command = FirstStock.Command(
            id: draw.integer(in: 0...15), part: draw.chance(0.2) ? nil : part,
            fails: draw.chance(0.2))
          try stock.run(command)
          if !command.fails { model[command.id] = command.part }
          if draw.chance(0.1) { try stock.state.commit() }
        }
      }
      let byKey = model.sorted { $0.key < $1.key }
      let byWeight = byKey.sorted { $0.value.weight < $1.value.weight }
      try check(
        Stock.parts[where: \.shelf, is: "a"], byKey.filter { $0.value.shelf == "a" }, in: stock)
      try check(
        Stock.parts[by: \.weight, from: -1, below: 2], byWeight.filter { abs($0.value.weight) < 2 },
        in: stock)
      try expect(
        Array(stock.snapshot[Stock.parts[by: \.shelf]]).count
          == model.count { $0.value.shelf != nil })

      stock.upgrade(to: 3)
      try expect(stock.snapshot[LastStock.grams[by: \.self]].map(\.key) == byWeight.map(\.key))
      var dropped = stock.state.entries(withPrefix: Stock.parts[by: \.shelf].range.prefix)
      try expect(try dropped.nextKey() == nil)
    }
  }

  private func check(_ ascending: Parts, _ all: [(key: UInt8, value: Part)], in stock: Deployment)
    throws
  {
    for (rows, expected) in [(ascending, all), (ascending.reversed(), all.reversed())] {
      let keys = expected.map(\.key)
      try expect(stock.snapshot[rows].map(\.key) == keys)
      try expect(try stock.fetch(rows) == keys)
      for (index, row) in expected.enumerated() {
        try expect(
          stock.snapshot[rows.after(rows.cursor(of: row))].map(\.key) == Array(keys[(index + 1)...])
        )
      }
      for hostile in ["", "ffff"] {
        try expect(
          Set(stock.snapshot[rows.after(RowCursor(hostile))].map(\.key)).isSubset(of: keys))
      }
    }
  }

  @Test func `a look-up without an index is an error, and not an empty result`() throws {
    let first = try Deployment(Stock(), revision: 1)
    let second = try Deployment(Stock())
    #expect(try second.fetch(Stock.parts[by: \.weight]) == [])
    let cases = [
      (first, Stock.parts[by: \.weight]), (second, FirstStock.parts[by: \.weight]),
    ]
    for (stock, rows) in cases {
      #expect(throws: AbortError.noIndex(table: "parts")) { try stock.fetch(rows) }
    }
  }

  @Test func `a look-up is allowed or refused as a whole`() throws {
    let stock = try Deployment(Stock())
    let guest = try #require(PublicKey(bytes: Array(repeating: 1, count: 32)))
    #expect(try stock.fetch(Stock.parts[where: \.shelf, is: "a"].reversed(), as: guest) == [])
    for rows in [
      Stock.parts[by: \.shelf, from: "a"], Stock.parts[where: \.shelf, is: "ab"],
      Stock.parts[by: \.weight],
    ] {
      #expect(throws: AbortError.forbidden) { try stock.fetch(rows, as: guest) }
    }
  }

  @Test func `a field that is too long aborts its command`() throws {
    var stock = try Deployment(Stock())
    let long = Part(shelf: String(repeating: "a", count: 250), weight: 0)
    #expect(try stock.run(.init(id: 0, part: long)) == .aborted(.keyTooLong(table: "parts")))
  }

  @Test func `a table or index with another type of key needs another name`() {
    enum OtherField: TableChange {
      static let table: any AnyTable = FirstStock.parts.indexed(by: \.weight, "shelf")
    }
    enum OtherKey: TableChange { static let table: any AnyTable = Table<UInt64, Part>("parts") }
    #expect(throws: Deployment.RevisionError.self) { try Deployment(ChangedStock<OtherField>()) }
    #expect(throws: Deployment.RevisionError.self) { try Deployment(ChangedStock<OtherKey>()) }
  }

  @Test(arguments: [false, true])
  func `a migration leaves no rows in a table that it drops`(deletes: Bool) throws {
    enum Renamed: TableChange { static let table: any AnyTable = Table<UInt8, Part>("pieces") }
    var stock = try Deployment(ChangedStock<Renamed>(deletesParts: deletes), revision: 2)
    try stock.run(.init(id: 1, part: Part(shelf: "a", weight: 1)))
    stock.upgrade(to: 3)
    #expect(stock.revision == (deletes ? 3 : 2))
    #expect(deletes || "\(stock.output.migrationError as Any)".contains("'parts' has rows"))
  }
}
