import Testing
import WitanPropertyKit
import WitanStore

@testable import Witan

/// Writes, emits and sets an alarm with each command.
private struct Notes: ReplicatedApplication {
  static let settings = Settings(name: "notes")
  struct Command: Codable {
    var id: UInt64
    var size = 0
    var fails = false
    var due: Micros = 9
  }

  struct Failure: Codable, Equatable, Error { let id: UInt64 }

  static let open = Table<UInt64, [UInt8]>("open", .public)
  static let secrets = Table<UInt64, String>("secrets")

  func apply(_ command: Command, in tx: inout Transaction) throws -> [UInt8] {
    let filler = [UInt8](repeating: UInt8(command.id % 256), count: command.size)
    try tx.set(Self.secrets[command.id], to: "hidden")
    if command.size > 0 { try tx.set(Self.open[command.id], to: filler) }
    try tx.emit(command.id)
    try tx.wake(at: Timestamp(command.due), with: command.id)
    if command.fails { throw Failure(id: command.id) }
    return filler
  }

  func wake(_ id: UInt64, in tx: inout Transaction) throws { try tx.emit(id) }
  func mayRead(_ rows: RowRange, by reader: PublicKey, in state: Snapshot) -> Bool { true }
  func mayReceive(_ id: UInt64, by reader: PublicKey, in state: Snapshot) -> Bool { true }

  func answer(_ id: UInt64, for reader: PublicKey, in state: Snapshot) throws(Failure) -> PublicKey
  {
    if id > 0 { reader } else { throw Failure(id: id) }
  }
}

extension Deployment {
  private func header(at time: Micros) -> BlockHeader {
    BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: Timestamp(time), epoch: 0, payload: .zero)
  }

  @discardableResult
  fileprivate mutating func run(_ operations: [[UInt8]]) -> [UInt8] {
    let request = Request(
      client: PublicKey(), number: 1, expiry: 1, operations: operations, signature: Signature())
    return execute(BlockInput(header(at: 0), requests: [request])).replies[0]
  }

  @discardableResult
  fileprivate mutating func run(_ commands: [Notes.Command]) throws -> [CallResult] {
    try CallResult.all(in: run(commands.map { try CBOR.encode($0) }))
  }

  fileprivate mutating func wake(at time: Micros) -> [UInt64] {
    execute(BlockInput(header(at: time))).events(of: Notes.self)
  }

  fileprivate func read<Value: Decodable>(_ reading: Reading, as _: Value.Type) throws -> Value {
    let bytes = answer(reading.question, for: PublicKey()) ?? []
    #expect(bytes.count <= Bounds.replyBytes)
    return try CallResult(decoding: bytes).get(or: Notes.Failure.self)
  }

  fileprivate func events(after cursor: EventCursor) throws -> [UInt64] {
    let batch = try read(.events(after: cursor), as: EventBatch<UInt64>.self)
    return try batch.events.compactMap(\.event)
      + (batch.cursor == batch.latest ? [] : events(after: batch.cursor))
  }
}

struct DeploymentTests {
  @Test func `queued calls run in order and once, unless they fail or weren't sent`() {
    property { draw in
      var (notes, queue) = (try Deployment(Notes()), CallQueue())
      var (commands, open, unsent): ([Notes.Command], Set<UInt64>, Set<UInt64>) = ([], [], [])
      var succeeded: [UInt64] = []
      while commands.count < 12 || !open.isEmpty {
        for _ in 0..<(commands.count < 12 ? draw.integer(in: 1...6) : 0) {
          let id = UInt64(commands.count)
          commands.append(
            .init(id: id, size: draw.pick([1, 30_000, 65_000]) ?? 0, fails: draw.chance(0.2)))
          queue.add(.init([try CBOR.encode(commands[Int(id)])], tag: id))
          open.insert(id)
        }
        var request =
          draw.chance(0.5) ? queue.nextRequest(byteLimit: 1 << 16, at: .seconds(1)) : nil
        if draw.chance(0.3), let id = draw.pick(open.sorted()) {
          open.remove(id)
          if !queue.cancel(id) { unsent.insert(id) }
        }
        request = request ?? queue.nextRequest(byteLimit: 1 << 16, at: .seconds(1))
        guard let reply = request.map({ notes.run($0) }) else { continue }
        try expect(reply.count <= Bounds.replyBytes)
        for (id, results) in queue.finish(reply: reply, at: 0) {
          let command = commands[Int(id)]
          let expected =
            command.fails
            ? CallResult(Notes.Failure(id: id), of: Notes.Failure.self)
            : CallResult([UInt8](repeating: UInt8(id), count: command.size))
          try expect(open.remove(id) != nil && results == [expected])
          if !command.fails { succeeded.append(id) }
        }
      }
      let ran = try notes.events(after: .start)
      try expect(
        ran == Set(ran).sorted() && Set(succeeded).isSubset(of: ran) && unsent.isDisjoint(with: ran)
      )
      try expect(!ran.contains { commands[Int($0)].fails })
      try expect(notes.snapshot[Notes.secrets.all].map(\.key) == ran && notes.wake(at: 9) == ran)
    }
  }

  @Test func `a transaction's cursor follows the events that it hasn't stored yet`() throws {
    var state = StateMap()
    var seen = EventCursor.start
    try Notes().transact(on: &state, in: 5) { tx in
      try tx.emit(1)
      try? tx.attempt { _ = try Notes().apply(Notes.Command(id: 2, fails: true), in: &$0) }
      seen = try tx.state.eventCursor
    }
    #expect(try seen == Snapshot(state).eventCursor && seen != .start)
  }

  @Test func `a transaction that fails leaves nothing`() throws {
    var notes = try Deployment(Notes())
    let root = notes.root
    #expect(
      try notes.run([.init(id: 1), .init(id: 2, size: 70_000)]) == [
        .rolledBack, .aborted(.unwritable(table: "open")),
      ])
    #expect(
      try CallResult.all(in: notes.run([CBOR.encode(Notes.Command(id: 1)), [7]])) == [
        .rolledBack, .aborted(.malformed),
      ])
    #expect(notes.root == root && notes.deadline == nil)
  }

  @Test func `a full reply doesn't reveal the length of a result without its effect`() throws {
    for padding in stride(from: 64_400, through: 65_240, by: 40) {
      let outcomes = try [300, 900].map { size in
        let first = try CBOR.encode(Notes.Command(id: 1, size: padding))
        let guess = try CBOR.encode(Notes.Command(id: 2, size: size))
        var failing = try Deployment(Notes())
        var shared = failing
        var atomic = failing
        let refusal = try CallResult.all(in: failing.run([first, guess, [7]]))
        #expect(refusal == [.rolledBack, .rolledBack, .aborted(.malformed)])
        atomic.run([first, guess])
        #expect(try atomic.events(after: .start) == [1, 2])
        shared.run([Request.separateCalls, first, guess])
        return try shared.events(after: .start)
      }
      #expect(outcomes[0] == outcomes[1])
    }
  }

  @Test func `alarms fire once, by their time, and a bounded number in a block`() throws {
    var notes = try Deployment(Notes())
    try notes.run([.init(id: 0, due: 10)] + (1...3_000).map { .init(id: $0) })
    try notes.run((3_001...5_100).map { .init(id: $0) })
    #expect(notes.wake(at: 8) == [] && notes.deadline == 9)
    #expect(notes.wake(at: 10) == Array(1...5_000) && notes.deadline == 9)
    #expect(notes.wake(at: 10) == Array(5_001...5_100) + [0] && notes.deadline == nil)
    #expect(try notes.events(after: .start) == Array(0...5_100) + Array(1...5_100) + [0])
  }

  @Test func `a cursor before or after the kept events is refused`() throws {
    struct Forgetful: ReplicatedApplication {
      static let settings = Settings(name: "notes", keptEvents: 3)
      func mayReceive(_ id: UInt64, by reader: PublicKey, in state: Snapshot) -> Bool { true }
      func apply(_ command: Notes.Command, in tx: inout Transaction) throws -> Done {
        try tx.emit(command.id)
        return Done()
      }
    }
    var notes = try Deployment(Forgetful())
    for id in [1, 3, 5] as [UInt64] { try notes.run([.init(id: id), .init(id: id + 1)]) }
    let cursors = (0...7).map { EventCursor(number: $0, block: 1) }
    #expect(throws: AbortError.eventsLost(oldest: cursors[2])) {
      try notes.events(after: cursors[1])
    }
    for index in 2...6 {
      #expect(try notes.events(after: cursors[index]) == Array((1...6).dropFirst(index)))
    }
    #expect(throws: AbortError.unknownCursor) { try notes.events(after: cursors[7]) }
  }

  @Test func `no proof shows a private row, and no range leaves its table`() {
    property { draw in
      var notes = try Deployment(Notes())
      try notes.run(
        (0...draw.integer(in: 0...9)).map { .init(id: $0, size: draw.pick([0, 1, 900]) ?? 0) })
      let (open, secrets) = (Notes.open.all.range, Notes.secrets.all.range)
      for range in [
        open, secrets, Notes.open[77].range, RowRange(start: open.start, end: secrets.end),
        RowRange(prefix: [0x80]),
      ] {
        let reading = Reading.rows(range: range, limit: .max)
        let (answer, proof) = try notes.state.proving {
          try Deployment.certifiedAnswer(to: reading.question, in: $0)
        }
        try expect((answer != nil) == range.areWithin(Notes.open.all))
        try expect(
          !proof.pages.contains {
            $0.bytes.contains("hidden".utf8) || $0.bytes.contains("secrets".utf8)
          })
        try expect(
          ((try? notes.read(reading, as: RowList.self)) != nil)
            == (answer != nil || range == secrets))
      }
    }
  }

  @Test func `a revision can't give up the order of commands by omission`() {
    let ordered = ApplicationSettings(name: "a", keepsCommandOrder: true)
    let unordered = ApplicationSettings(name: "a")
    #expect(
      unordered.objection(toFollowing: ordered)?.contains("`keepsCommandOrder: true`") == true)
    #expect(ordered.objection(toFollowing: unordered) == nil)
  }

  @Test func `after a full reply, the next request has few calls`() {
    var queue = CallQueue()
    for tag in UInt64(0)..<400 { queue.add(.init([[1]], tag: tag)) }
    #expect(queue.nextRequest(byteLimit: .max, at: .seconds(1))?.count == 401)
    _ = queue.finish(reply: CallResult.success([]).encoded, at: 0)
    #expect(queue.nextRequest(byteLimit: .max, at: .seconds(1))?.count == 11)
  }

  @Test func `a request can read single rows, and nothing else`() throws {
    var notes = try Deployment(Notes())
    let others = [Reading.events(after: nil).question, ReservedKey.totals(), []]
    let operations = [Notes.open[1].operation] + others.map { Request.separateCalls + $0 }
    let results = try CallResult.all(in: notes.run([Request.separateCalls] + operations))
    #expect(results.map { $0 == .aborted(.malformed) } == [false, true, true, true])
  }

  @Test func `a request reads a private row only in the epoch that it names`() throws {
    var store = try Deployment(KeyValueStore())
    let operations = [0, 1].map { Request.operation(reading: Row<Int>("secret").key, in: $0) }
    let results = try CallResult.all(in: store.run([Request.separateCalls] + operations))
    #expect(results == [.aborted(.forbidden), .aborted(.malformed)])
  }

  @Test(arguments: [(0, Reading.rowLimit), (30_000, 2)])
  func `a question reads as many rows as fit, each with its own permission`(size: Int, count: Int)
    throws
  {
    var store = try Deployment(KeyValueStore())
    let (row, value) = (KeyValueStore.values[[1]], [UInt8](repeating: 7, count: size))
    let secret = Row<Int>("secret")
    try KeyValueStore().transact(on: &store.state) { tx in
      try tx.set(row, to: value)
      try tx.set(secret, to: 1)
    }
    func read(_ operations: [[UInt8]]) throws -> [CallResult] {
      try CallResult.all(
        in: store.answer(Reading.question(for: operations), for: PublicKey()) ?? [])
    }
    #expect(
      try read([secret.operation, row.operation, KeyValueStore.values[[2]].operation]) == [
        .aborted(.forbidden), CallResult(value), .success([]),
      ])
    #expect(try read(Array(repeating: row.operation, count: 600)).count == count)
  }

  @Test func `an event that is accepted can be delivered, however deep it is`() throws {
    struct Deep: ReplicatedApplication {
      static let settings = Settings(name: "deep")
      indirect enum Event: Codable, Sendable { case leaf, node(Event) }
      func apply(_ command: Done, in tx: inout Transaction) -> Done { command }
      func mayReceive(_ event: Event, by reader: PublicKey, in state: Snapshot) -> Bool { true }
    }
    var (deep, event) = (try Deployment(Deep()), Deep.Event.leaf)
    while (try? Deep().transact(on: &deep.state) { try $0.emit(event) }) != nil {
      event = .node(event)
    }
    let answer = deep.answer(Reading.events(after: .start).question, for: PublicKey()) ?? []
    #expect(
      try (CallResult(decoding: answer).get(or: Never.self) as EventBatch<Deep.Event>).events.count
        > 25)
  }

  @Test func `a query knows who asks, and can be refused`() throws {
    let (notes, key) = (try Deployment(Notes()), SimulatedAuthority(seed: 0).signer(0).publicKey)
    #expect(notes.answer(Reading.query(bytes: [1]).question, for: key) == CallResult(key).encoded)
    #expect(throws: Notes.Failure(id: 0)) { try notes.read(.query(bytes: [0]), as: PublicKey.self) }
  }
}
