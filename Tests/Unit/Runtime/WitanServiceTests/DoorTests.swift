import CWitanSystem
import Foundation
import Testing
import Witan
import WitanNode
import WitanTestSupport
import WitanTesting
import WitanText

@testable import WitanService
@testable import WitanSystem

/// Sums by sender and name. Each sender may read only its own.
private struct Tally: ReplicatedApplication {
  struct Command: Codable {
    let name: String
    let amount: UInt64
  }

  enum Failure: String, Codable, Error { case zero }

  static let sums = Table<Pair<PublicKey, String>, UInt64>("sums")
  static let last = Row<UInt64>("last", .public)
  static let settings = Settings(name: "tally", tables: [sums, last], keptEvents: 4)

  func apply(_ command: Command, in tx: inout Transaction) throws -> UInt64 {
    guard command.amount > 0 else { throw Failure.zero }
    if command.name == "endless" { try tx.spend(1 << 30) }
    try tx.set(Self.last, to: command.amount)
    try tx.emit(command.name)
    return try tx.update(Self.sums[Pair(tx.sender, command.name)], default: 0) {
      $0 &+= command.amount
    }
  }

  typealias Event = String

  func answer(_ name: String, for reader: PublicKey, in state: Snapshot) throws -> UInt64 {
    try state[Self.sums[Pair(reader, name)], default: 0]
  }

  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool {
    rows.areWithin(Self.sums[first: reader])
  }

  func mayReceive(_ event: String, by reader: PublicKey, in state: Snapshot) -> Bool {
    event != "secret"
  }
}

/// A network of one node, whose door has the keys of Ada and Bob.
private final class Office: Sendable {
  static let (ada, bob, watcher) = ("ada-0123456789abc", "bob-0123456789abc", "watcher-0123456789")

  let keys: [Ed25519.SecretKey]
  private let genesis: Genesis
  private let folder: String

  /// With two members, the node has no quorum.
  init(members: Int = 1) throws {
    keys = try (0..<4).map { _ in try .generate() }
    genesis = try Genesis(
      name: "office", members: [keys[0], keys[3]].prefix(members).map(\.publicKey), running: Tally()
    )
    folder = try TextFile.makeFolder(below: "/tmp")
    try DataFolder.create("\(folder)/data")
  }

  deinit { TextFile.deleteFolder(folder) }

  func service(door: [DoorKey]? = nil) throws -> NodeService<Tally> {
    let anywhere = Address(host: "127.0.0.1", port: 0)
    var http = ServiceConfiguration(address: anywhere)
    http.token = Self.watcher
    http.door =
      door ?? [DoorKey(token: Self.ada, key: keys[1]), DoorKey(token: Self.bob, key: keys[2])]
    let configuration = NodeConfiguration(
      genesis: genesis, key: keys[0], folder: "\(folder)/data", listeningAt: anywhere, peers: [:])
    return try NodeService(Tally(), configuration, http)
  }

  func run(door: [DoorKey]? = nil, _ body: (Visitor) async throws -> Void) async throws {
    let service = try service(door: door)
    try await withThrowingTaskGroup { group in
      group.addTask { try await service.run() }
      while service.address == nil { try await Task.sleep(for: .milliseconds(10)) }
      try await body(Visitor(url: "http://\(try #require(service.address))"))
      group.cancelAll()
      try await group.waitForAll()
    }
  }
}

private struct Visitor {
  let url: String

  /// The result, or the code of the error.
  func callAsFunction(_ method: String, _ parameters: JSON = [], as token: String? = Office.ada)
    async throws -> JSON
  {
    var client = try RPCClient(url: url)
    client.token = token
    // The door's calls are tasks, and other tests may hold all threads for minutes.
    client.timeout = .minutes(30)
    do { return try await client.result(of: method, parameters) } catch let failure as RPCError {
      return .integer(Int64(failure.code))
    }
  }

  func add(_ amount: JSON, to name: JSON = "a", ticket: JSON = .null) async throws -> JSON {
    let answer = try await self(
      "app_call", ["command": ["name": name, "amount": amount], "ticket": ticket])
    return answer["reply"] ?? answer
  }

  func ticket() async throws -> JSON { try #require(try await self("app_getTickets").array?.first) }
}

@Suite(.patience(seconds: 120)) struct DoorTests {
  @Test func `commands run, or fail with a code that says why they had no effect`() async throws {
    try await Office().run { door async throws in
      #expect(try await door.add(2).text == "2")
      #expect(try await door.add(0).text == "-32010")
      #expect(try await door.add(1, to: "endless").text == "-32011")
      #expect(try await door.add(-1).text == "-32602")
      let name = String(repeating: "x", count: 900_000)
      #expect(try await door("app_call", [.object([.init(key: name, value: 1)])]).text == "-32602")
      let (one, zero): (JSON, JSON) = (["name": "a", "amount": 1], ["name": "a", "amount": 0])
      #expect(try await door("app_callAtomically", [[one, zero]]).text == "-32010")
      #expect(try await door("app_callAtomically", [[]]).text == "-32602")
      #expect(try await door("app_callAtomically", [[one, one]])["replies"]?.text == "[3,4]")
      #expect(try await door.add("9007199254740987").text == "9007199254740991")
      #expect(try await door.add(1) == "9007199254740992")
    }
  }

  @Test func `each token has the rights of its own key, and the operator's has none`() async throws
  {
    let office = try Office()
    try await office.run { door in
      let key = try await door("app_getKey")
      #expect(key.string == office.keys[1].publicKey.hex)
      _ = try await door.add(5)
      let row: JSON = ["sums", ["first": key, "second": "a"]]
      #expect(try await door("app_read", row)["value"]?.text == "5")
      #expect(try await door("app_read", row, as: Office.bob).text == "-32011")
      #expect(try await door("app_read", ["last"], as: Office.bob)["value"]?.text == "5")
      #expect(try await door("app_ask", ["a"], as: Office.bob)["answer"]?.text == "0")
      for token in [Office.watcher, Office.ada + "x", nil] {
        #expect(try await door("app_read", row, as: token).text == "-32001")
        #expect(try await !door("rpc.discover", as: token).text.contains("sums"))
      }
      #expect(try await door("node_getBlocks").text == "-32001")
      #expect(try await door("node_getStatus")["executed"] != .none)
    }
    try await office.run(door: []) { door async throws in
      #expect(try await door("app_getKey").text == "-32001")
    }
  }

  @Test func `the door refuses the node's key, and the operator's token`() throws {
    let office = try Office(members: 2)
    for (token, key) in [(Office.ada, 0), (Office.ada, 3), (Office.watcher, 1), ("short", 1)] {
      #expect(throws: WitanError.self) {
        try office.service(door: [DoorKey(token: token, key: office.keys[key])])
      }
    }
  }

  @Test func `rows come in pages, and public ones have proofs`() async throws {
    try await Office().run { door in
      for name: JSON in ["a", "ba", "bb", "bc", "c"] { _ = try await door.add(1, to: name) }
      let key = try await door("app_getKey")
      var (names, cursor): ([String], JSON) = ([], .null)
      repeat {
        let page = try await door(
          "app_list",
          [
            "table": "sums", "parts": [key], "prefix": "b", "reverse": true, "count": 2,
            "after": cursor,
          ])
        names += try #require(page["rows"]?.array).compactMap { $0["key"]?["second"]?.string }
        cursor = page["cursor"] ?? .null
      } while cursor != .null
      #expect(names == ["bc", "bb", "ba"])
      #expect(try await door("app_list", ["sums"]).text == "-32011")
      #expect(try await door("app_merkleProof", ["sums", [key]]).text == "-32011")
      let proof = try await door("app_merkleProof", ["last"])["proof"]?.bytes
      #expect(throws: Never.self) { try MerkleProof(decoding: proof ?? []) }
    }
  }

  @Test func `a reader waits for events, gets each once, and learns when it is too late`()
    async throws
  {
    try await Office().run { door in
      #expect(try await door("app_getEvents", ["0@0", 1])["events"] == [])
      async let waiting = door("app_getEvents", ["0@0", 5])
      _ = try await door.add(1, to: "secret")
      _ = try await door.add(1, to: "open")
      var (batch, events) = (try await waiting, [JSON]())
      while true {
        events += try #require(batch["events"]?.array).compactMap { $0["event"] }
        guard events.isEmpty else { break }
        batch = try await door("app_getEvents", [#require(batch["cursor"]), 5])
      }
      #expect(events == ["open"])
      #expect(try await door("app_getEvents", ["1@999999"]).text == "-32011")
      for _ in 0..<8 { _ = try await door.add(1) }
      while try await door("app_getEvents", ["0@0"]).text != "-32014" {}
    }
  }

  @Test func `a ticket runs once, and never after a restart`() async throws {
    let office = try Office()
    var tickets: [JSON] = []
    try await office.run { door in
      tickets = try #require(try await door("app_getTickets", [2]).array)
      let ticket = tickets[0]
      async let (first, second) = (door.add(7, ticket: ticket), door.add(7, ticket: ticket))
      #expect(
        try await [first, second, door.add(7, ticket: ticket)].map(\.text) == ["7", "7", "7"])
      #expect(try await door.add(8, ticket: ticket).text == "-32602")
      #expect(try await door.add(8, ticket: "mine").text == "-32602")
    }
    try await office.run { door in
      _ = try await door("app_getTickets", [2])
      for ticket in tickets { #expect(try await door.add(7, ticket: ticket).text == "-32012") }
      #expect(try await door.add(1, ticket: door.ticket()).text == "8")
    }
  }

  @Test func `a book that forgets never lets a ticket begin twice`() {
    property { draw in
      var book = TicketBook<Int>(name: "b", byteLimit: draw.integer(in: 0...8_000))
      let tickets = (0..<12).map { _ in book.issue() }
      var (begun, running): (Set<Int>, [UInt64]) = ([], [])
      for _ in 0..<60 {
        let index = draw.integer(in: 0...11)
        switch try book.status(of: tickets[index], for: .zero) {
        case .unused(let number):
          try expect(begun.insert(index).inserted, "\(tickets[index]) begins twice")
          book.begin(number, for: .zero, outcome: index)
          running.append(number)
        case .used(let outcome): try expect(outcome == index)
        case .forgotten: try expect(!running.contains(UInt64(index + 1)))
        }
        guard !running.isEmpty, draw.chance(0.5) else { continue }
        let number = running.remove(at: draw.integer(in: 0...running.count - 1))
        book.end(number, bytes: draw.integer(in: 0...2_000))
      }
    }
  }

  @Test func `waiting calls are bounded for each key, and end when the node stops`() async throws {
    let office = try Office(members: 2)
    // With 64 keys, each may have 32 commands waiting.
    let others = try (1..<64).map { DoorKey(token: "\(Office.bob)\($0)", key: try .generate()) }
    try await withThrowingTaskGroup(of: String.self) { group in
      try await office.run(door: others + [DoorKey(token: Office.ada, key: office.keys[1])]) {
        door async throws in
        for _ in 0..<40 {
          group.addTask { (try? await door.add(1, ticket: door.ticket()).text) ?? "no response" }
        }
        for _ in 0..<8 { #expect(try await group.next() == "-32005") }
        #expect(try await door("app_getKey", as: others[0].token).string != nil)
      }
      for try await outcome in group { #expect(outcome == "no response") }
    }
  }

  @Test func `one key's connections and bodies leave room for another's`() async throws {
    try await Office().run { door in
      let address = try Address(String(door.url.trimmingPrefix("http://"))).resolved()
      var sockets: [Int32] = []
      defer { for socket in sockets { close(socket) } }
      let head =
        "POST / HTTP/1.1\r\nHost: localhost\r\nAuthorization: bearer \(Office.bob)\r\nContent-Length: 20000\r\n\r\n"
      let incomplete = Array(head.utf8) + [UInt8](repeating: 32, count: 8_000)
      _ = try await door.add(1)
      for _ in 0..<1_400 {
        let socket = witan_connect(address.raw, 10)
        _ = witan_send(socket, incomplete, incomplete.count)
        sockets.append(socket)
        await Task.yield()
      }
      #expect(
        try await door("app_ask", [.string(String(repeating: "x", count: 100))])["answer"]?.text
          == "0")
    }
  }

  @Test func `the description refers only to what it defines`() async throws {
    try await Office().run { door in
      let document = try await door("rpc.discover")
      let defined = try #require(document["components"]?["schemas"]).members.map(\.key)
      let used = document.text.matches(of: /"\$ref":"([^"]*)"/).map { String($0.1) }
      #expect(
        used.count > 5 && Set(used).isSubset(of: defined.map { "#/components/schemas/\($0)" }))
      #expect(defined.contains("row_of_sums") && defined.contains("failure"))
    }
  }
}
