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

  /// A name, of which one takes as long to decode as a test wants.
  struct Name: Codable {
    static let slow = "slow"
    static let decoding = ConditionLock((hasBegun: false, hasBlockedPool: false, isReleased: false))

    let text: String

    init(from decoder: any Decoder) throws {
      text = try String(from: decoder)
      guard text == Self.slow else { return }
      Self.decoding.enter { $0.hasBegun = true }
      // On the cooperative pool, the wait would stop the test itself.
      guard withUnsafeCurrentTask(body: { $0 == nil || $0?.unownedTaskExecutor != nil }) else {
        Self.decoding.enter { $0.hasBlockedPool = true }
        return
      }
      Self.decoding.wait { $0.isReleased ? () : nil }
    }

    func encode(to encoder: any Encoder) throws { try text.encode(to: encoder) }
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

  func answer(_ name: Name, for reader: PublicKey, in state: Snapshot) throws -> UInt64 {
    try state[Self.sums[Pair(reader, name.text)], default: 0]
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

  func service(door: [DoorKey]? = nil, hooks: ServiceHooks<Tally> = .init(), rate: Int? = nil)
    throws -> NodeService<Tally>
  {
    let anywhere = Address(host: "127.0.0.1", port: 0)
    var http = ServiceConfiguration(address: anywhere)
    http.token = Self.watcher
    http.rate = rate ?? http.rate
    http.door =
      door ?? [DoorKey(token: Self.ada, key: keys[1]), DoorKey(token: Self.bob, key: keys[2])]
    let configuration = NodeConfiguration(
      genesis: genesis, key: keys[0], folder: "\(folder)/data", listeningAt: anywhere, peers: [:])
    return try NodeService(Tally(), configuration, http, hooks: hooks)
  }

  func run(
    door: [DoorKey]? = nil, hooks: ServiceHooks<Tally> = .init(), rate: Int? = nil,
    _ body: (Visitor) async throws -> Void
  ) async throws {
    let service = try service(door: door, hooks: hooks, rate: rate)
    try await withThrowingTaskGroup { group in
      group.addTask { try await service.run() }
      while service.address == nil { try await Task.sleep(for: .milliseconds(10)) }
      try await body(Visitor(address: #require(service.address), node: service.node))
      group.cancelAll()
      try await group.waitForAll()
    }
  }
}

private struct Visitor {
  let address: Address
  let node: Node<Tally>

  /// The result, or the code of the error.
  func callAsFunction(_ method: String, _ parameters: JSON = [], as token: String? = Office.ada)
    async throws -> JSON
  {
    var client = try RPCClient(url: "http://\(address)")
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

  func expectServiceBesideAda(sourceLocation: SourceLocation = #_sourceLocation) async throws {
    // The health check may say that the node hasn't been looked at yet.
    for (path, content) in [("/healthz", /^ok|replica/), ("/metrics", /witan_ready/)] {
      let response = try RawConnection.exchange(RawConnection.request("GET \(path)"), with: address)
      #expect(response.body.contains(content), "\(response)", sourceLocation: sourceLocation)
    }
    let results = try await [
      self("app_getKey", as: Office.bob), self("node_getStatus", as: Office.bob),
    ]
    #expect(results[0].string != nil && results[1]["view"] != nil, sourceLocation: sourceLocation)
  }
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

  @Test func `a reader that waits for events asks no member`() async throws {
    // The other member is down, so no answer can have come from a quorum.
    try await Office(members: 2).run { door async throws in
      #expect(try await door("app_getEvents", ["0@0", 2])["events"] == [])
      let page = try RawConnection.exchange(
        RawConnection.request("GET /metrics"), with: door.address)
      #expect(page.body.contains("witan_calls_total{kind=\"query\""))
      #expect(!page.body.contains(/witan_calls_total\{kind="query".* [1-9]/))
    }
  }

  @Test func `a read that names a block needs no quorum, and ends if that block doesn't come`()
    async throws
  {
    try await Office(members: 2).run { door async throws in
      async let late = door("app_read", ["table": "last", "block": 1])
      #expect(try await door("app_read", ["table": "last", "block": 0])["value"] == .null)
      #expect(try await door("app_ask", ["query": "a", "block": 0])["answer"]?.text == "0")
      #expect(try await door("app_list", ["table": "sums", "block": 0]).text == "-32011")
      #expect(try await door("app_read", ["table": "last", "block": -1]).text == "-32602")
      #expect(try await late.text == "-32002")
    }
  }

  @Test func `the node's own answers wait for their block, and obey the network's restriction`()
    async throws
  {
    let office = try Office()
    try await office.run { door in
      async let waiting = door("app_read", ["table": "last", "block": 1])
      _ = try await door.add(5)
      #expect(try await waiting["value"]?.text == "5")
      _ = try await door.node.client(office.keys[0]).approve(.restrict(true))
      while try await door("app_read", ["last"]).text != "-32011" {}
      #expect(try await door("app_read", ["table": "last", "block": 1]).text == "-32011")
      #expect(try await door("app_getEvents", ["0@0"]).text == "-32011")
    }
  }

  @Test func `a key's waiting commands show in the metrics, and raise an alert`() async throws {
    let office = try Office(members: 2)
    try await office.run { door in
      let call: JSON = ["method": "app_call", "params": [["name": "a", "amount": 1]]]
      let request = RawConnection.request("POST /", token: Office.ada, body: call.text)
      let connections = try (0..<3).map { _ in try RawConnection(to: door.address) }
      defer { withExtendedLifetime(connections) {} }
      for connection in connections { connection.send(request) }
      var page = ""
      while !page.contains(#"witan_alert{name="door_backlog"} 1"#) {
        try await Task.sleep(for: .milliseconds(500))
        page = try RawConnection.exchange(RawConnection.request("GET /metrics"), with: door.address)
          .body
      }
      for (key, count) in [(office.keys[1], 3), (office.keys[2], 0)] {
        #expect(page.contains(#"witan_door_waiting_calls{key="\#(key.publicKey.hex)"} \#(count)"#))
      }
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

  /// What the callers of one key repeat during an outage, and hang up on.
  enum Flood: CaseIterable { case ticket, command, read, poll }

  @Test(arguments: Flood.allCases)
  func `one key's abandoned calls are bounded, and keep out nothing else`(flood: Flood)
    async throws
  {
    let office = try Office(members: 2)
    try await office.run { door in
      let command: JSON = ["name": "a", "amount": 1]
      let call: JSON =
        switch flood {
        case .ticket: ["method": "app_call", "params": [command, try await door.ticket()]]
        case .command: ["method": "app_call", "params": [command]]
        case .read: ["method": "app_read", "params": ["last"]]
        case .poll: ["method": "app_getEvents", "params": ["0@0", 60]]
        }
      let request = RawConnection.request("POST /", token: Office.ada, body: call.text)
      // A repeated ticket waits for nothing but its first attempt, so no other limit applies to it.
      // Send more of them than the server has connections.
      for index in 0..<(flood == .ticket ? 5_000 : 1_100) {
        try RawConnection(to: door.address).send(request)
        // Each time, the test may have to wait for other tests that occupy the cooperative pool.
        if index.isMultiple(of: 500) { await Task.yield() }
      }
      while try await door("app_getKey").text != "-32005" {
        try RawConnection(to: door.address).send(request)
      }
      try await door.expectServiceBesideAda()
    }
  }

  @Test func `one key's rate and threads are its own`() async throws {
    let isReleased = ConditionLock(false)
    var hooks = ServiceHooks<Tally>()
    hooks.methods = { _ in
      [
        RPCMethod("tally_wait", "", returns: .flag, cost: .low, needsToken: false) { _ in
          isReleased.wait { $0 ? true : nil }
        }
      ]
    }
    try await Office().run(hooks: hooks, rate: 1_000) { door in
      defer { isReleased.enter { $0 = true } }
      func post(_ method: String) -> [UInt8] {
        RawConnection.request("POST /", token: Office.ada, body: #"{"method": "\#(method)"}"#)
      }
      // These would hold all threads of the service.
      for _ in 0..<600 { try RawConnection(to: door.address).send(post("tally_wait")) }
      while try await door("node_getStatus").text != "-32005" {}
      try await door.expectServiceBesideAda()

      isReleased.enter { $0 = true }
      let expensive = RawConnection.request("GET /openrpc.json", token: Office.ada)
      while try RawConnection.exchange(expensive, with: door.address).status != 429 {}
      try await door.expectServiceBesideAda()
    }
  }

  @Test func `one key's large bodies are decoded while another key is served`() async throws {
    try await Office().run { door in
      let slow =
        #"{"method": "app_ask", "params": ["\#(Tally.Name.slow)"]}"#
        + String(repeating: " ", count: 10_000)
      defer { Tally.Name.decoding.enter { $0.isReleased = true } }
      let connections = try (0..<2).map { _ in
        let connection = try RawConnection(to: door.address)
        connection.send(RawConnection.request("POST /", token: Office.ada, body: slow))
        return connection
      }
      while !Tally.Name.decoding.enter(\.hasBegun) { try await Task.sleep(for: .milliseconds(10)) }
      _ = try await door("app_getKey", as: Office.bob)
      #expect(!Tally.Name.decoding.enter(\.hasBlockedPool))
      withExtendedLifetime(connections) {}
    }
  }

  @Test func `waiting calls end when the node stops`() async throws {
    let office = try Office(members: 2)
    // With 64 keys, each may have 32 calls waiting.
    let others = try (1..<64).map { DoorKey(token: "\(Office.bob)\($0)", key: try .generate()) }
    try await withThrowingTaskGroup(of: String.self) { group in
      try await office.run(door: others + [DoorKey(token: Office.ada, key: office.keys[1])]) {
        door async throws in
        for ticket in try #require(try await door("app_getTickets", [40]).array) {
          group.addTask { (try? await door.add(1, ticket: ticket).text) ?? "no response" }
        }
        for _ in 0..<8 { #expect(try await group.next() == "-32005") }
      }
      for try await outcome in group { #expect(outcome == "no response") }
    }
  }

  @Test func `one key's connections and bodies leave room for another's`() async throws {
    try await Office().run { door in
      let head =
        "POST / HTTP/1.1\r\nHost: localhost\r\nAuthorization: bearer \(Office.bob)\r\nContent-Length: 20000\r\n\r\n"
      _ = try await door.add(1)
      var connections: [RawConnection] = []
      defer { withExtendedLifetime(connections) {} }
      for _ in 0..<1_400 {
        connections.append(try RawConnection(to: door.address))
        connections.last?.send(head.utf8 + [UInt8](repeating: 32, count: 8_000))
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
      let methods = try #require(document["methods"]?.array)
      // OpenRPC allows no extensions in an error.
      let errors = methods.flatMap { $0["errors"]?.array ?? [] }
      #expect(Set(errors.flatMap { $0.members.map(\.key) }) == ["code", "message"])
      let read = try #require(methods.first { $0["name"] == "app_read" })
      #expect(read["params"]?.text.contains("schemas/PairPublicKeyString") == true)
      #expect(read["result"]?.text.contains(#""maximum":\#(UInt64.max)"#) == true)
    }
  }
}
