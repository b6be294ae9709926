import Foundation
import Testing
import Witan
import WitanDraw
import WitanNode
import WitanPropertyKit
import WitanService
import WitanTestSupport
import WitanText

@testable import WitanProgram

/// One table with an index, whose rows are written at the start.
private struct Keyed<Key: OrderedKey & Sendable>: ReplicatedApplication, NodeApplication {
  struct Value: Codable, Sendable {
    let number: Int
    let own: Key
    /// Another text from which a command would have got this key.
    let spelling: String?
  }

  static var rows: Witan.Table<Key, Value> { .init("rows", .public).indexed(by: \.own, "own") }
  static var settings: Settings { Settings(name: "keyed", tables: [rows]) }
  var values: [Value] = []

  static var hooks: ServiceHooks<Self> { ServiceHooks() }
  static func application(of genesis: Genesis) -> Self { Self() }

  func start(in tx: inout Transaction) throws {
    for value in values { try tx.set(Self.rows[value.own], to: value) }
  }

  func apply(_ command: Done, in tx: inout Transaction) -> Done { Done() }
}

private enum Colour: String, OrderedKey, CaseIterable { case red, green }

/// It has a raw value, but sorts in the opposite order.
private struct Descending: RawRepresentable, OrderedKey {
  let rawValue: UInt8

  init(rawValue: UInt8) { self.rawValue = rawValue }
  init(key bytes: inout ArraySlice<UInt8>) throws { rawValue = try ~UInt8(key: &bytes) }
  func append(toKey bytes: inout [UInt8]) { bytes.append(~rawValue) }
}

extension Draw {
  /// Small numbers, the limits, and all magnitudes in between.
  fileprivate mutating func number<Number: FixedWidthInteger>(_: Number.Type) -> Number {
    let bits = Number(truncatingIfNeeded: UInt128(next()) << 64 | UInt128(next()))
    return chance(0.2) ? pick([.min, .max, 0]) ?? 0 : bits >> integer(in: 0...Number.bitWidth - 1)
  }

  fileprivate mutating func bytes(_ count: Int) -> [UInt8] {
    (0..<count).map { _ in number(UInt8.self) }
  }

  fileprivate mutating func text() -> String {
    (0..<integer(in: 0...4)).map { _ in
      pick(["a", "1", "\u{1}", "\u{E9}", "e\u{301}", "漢", "😀", " ", "\"", "\u{FEFF}"]) ?? ""
    }.joined()
  }

  fileprivate mutating func uuid() -> UUID {
    bytes(16).withUnsafeBytes { UUID(uuid: $0.loadUnaligned(as: uuid_t.self)) }
  }

  fileprivate mutating func dateText() -> String {
    let year = chance(0.5) ? integer(in: 1_960...2_040) : integer(in: 0...9_998)
    let fraction = "\(integer(in: 1_000_000_000...1_999_999_999))".dropFirst().prefix(
      integer(in: 0...9))
    let day = String(format: "%04d-%02d-%02d", year, integer(in: 1...12), integer(in: 1...28))
    return "\(day)T23:59:\(integer(in: 10...59))\(fraction.isEmpty ? "" : ".")\(fraction)Z"
  }

  fileprivate mutating func decimalText() -> String {
    "\(number(Int64.self))\(pick(["", "0", "000"]) ?? "")e\(chance(0.5) ? integer(in: -20...3) : integer(in: -128...127))"
  }
}

@Suite(.enabled(if: access("/usr/bin/node", X_OK) == 0, "there is no Node.js"))
struct KeyFormTests {
  @Test func `each client finds each row by the form in which it got its key`() async {
    await property(cases: 2) { draw async throws in
      try await check(&draw) { $0.number(UInt8.self) }
      try await check(&draw) { $0.number(Int16.self) }
      try await check(&draw) { $0.number(UInt32.self) }
      try await check(&draw) { $0.number(Int.self) }
      try await check(&draw) { $0.number(UInt64.self) }
      try await check(&draw) { $0.number(Int128.self) }
      try await check(&draw) { $0.number(UInt128.self) }
      try await check(&draw) { $0.chance(0.5) }
      try await check(&draw) {
        Double($0.number(Int64.self)) / Double(max(1, $0.number(UInt64.self)))
      }
      try await check(&draw) { Duration(attoseconds: $0.number(Int128.self)) }
      try await check(&draw) { Duration.milliseconds($0.number(Int32.self)) }
      try await check(&draw) { Timestamp($0.number(UInt64.self)) }
      try await check(&draw) { $0.text() }
      try await check(&draw) { $0.bytes($0.integer(in: 0...4)) }
      try await check(&draw) { Data($0.bytes($0.integer(in: 0...4))) }
      try await check(&draw) { SHA256.hash($0.bytes(4)) }
      try await check(&draw) { PublicKey(bytes: $0.bytes(32)) ?? PublicKey() }
      try await check(&draw) { $0.pick(Colour.allCases) ?? .red }
      try await check(&draw, UUID.self) { $0.uuid().uuidString }
      try await check(&draw, Date.self) { $0.dateText() }
      try await check(&draw, Decimal.self) { $0.decimalText() }
      try await check(&draw) { Pair($0.text(), Pair($0.uuid(), $0.number(Int8.self))) }
      try await check(&draw) {
        Pair(
          Pair(Decimal($0.number(Int8.self)) / 8, Date(Timestamp($0.next() >> 12))), $0.chance(0.5))
      }
    }
  }

  @Test func `a key with an encoding of its own isn't listed as its raw value`() {
    #expect(KeyForm(of: Pair<Colour, Descending>.self) == .pair(.named("text"), .named("custom")))
  }

  private func check<Key: OrderedKey & Sendable>(_ draw: inout Draw, _ key: (inout Draw) -> Key)
    async throws
  {
    try await check((0..<24).map { Keyed.Value(number: $0, own: key(&draw), spelling: nil) })
  }

  private func check<Key: OrderedKey & Sendable>(
    _ draw: inout Draw, _: Key.Type, spelt text: (inout Draw) -> String
  ) async throws {
    try await check(
      (0..<24).map { number in
        let text = text(&draw)
        return try Keyed<Key>.Value(
          number: number, own: CBOR.decode(from: CBOR.encode(text)), spelling: text)
      })
  }

  private func check<Key>(_ values: [Keyed<Key>.Value]) async throws {
    let rows = Keyed<Key>.rows
    let count = Set(values.map { rows[$0.own] }).count
    let folder = try TemporaryFolder()
    try await withLocalNetwork(Keyed(values: values), nodes: 1) { network in
      let client = try network.client()
      let all = try await client.read(rows.all).rows
      try expectEqual(all.count, count)
      for (key, value) in all {
        try expectEqual(await client.read(rows[key])?.number, value.number)
        try expectEqual(
          await client.read(rows[where: \.own, is: key]).rows.map(\.value.number), [value.number])
        try checkCommandLine(finds: key, value)
      }
      let files = try await [
        "genesis": network.genesis.encoded, "count": Array("\(count)".utf8),
        "table": client.merkleProof(of: rows.all).encoded,
        "own": client.merkleProof(of: rows[by: \.own]).encoded,
      ]
      for (name, bytes) in files { try TextFile.write(bytes, to: folder.path(name)) }
    }
    let script = URL(inRepository: "Tests/Integration/Clients/keys.mjs").path
    let node = try ChildProcess(
      [script, folder.path("")], executable: "/usr/bin/node", log: folder.path("log"))
    node.wait()
    let log = try TextFile.read(folder.path("log"), limit: 1 << 20)
    try expect(node.exitCode == 0, "\(Key.self): \(log)")
  }

  /// The words that a person copies from the output of `list` must name the same row, and its entry.
  private func checkCommandLine<Key>(finds key: Key, _ value: Keyed<Key>.Value) throws {
    func words(of key: JSON) -> [String] {
      guard let first = key["first"], let second = key["second"] else {
        return [key.string ?? key.text]
      }
      return words(of: first) + words(of: second)
    }
    let rows = Keyed<Key>.rows
    var list = RowList()
    list.keys = [rows[key].key]
    list.values = try [CBOR.encode(value)]
    let shown = try TableView(named: "rows", in: Keyed<Key>.self).rows(in: list)[0]
    for key in [shown.key, shown.value["own"] ?? .null] {
      var selection = RowSelection(words: ["rows"] + words(of: key))
      try expectEqual(
        selection.resolve(in: Keyed<Key>.self, isOneRow: true).range, rows[value.own].range)
      selection.index = "own"
      try expectEqual(
        selection.resolve(in: Keyed<Key>.self).range, rows[where: \.own, is: value.own].range)
    }
  }
}
