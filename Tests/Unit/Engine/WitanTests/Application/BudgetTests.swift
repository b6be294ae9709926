import Testing

@testable import Witan

/// Has commands, alarms and queries whose work the sender chooses.
private struct Warehouse: ReplicatedApplication {
  static let settings = Settings(name: "warehouse")
  enum Command: Codable {
    case store(UInt64, bytes: Int)
    /// Counts all shelves again and again, and then stores the result.
    case count(times: Int)
    case countLater(times: Int)
  }

  static let shelves = Table<UInt64, [UInt8]>("shelves", .public)
  static let total = Row<Int>("total", .public)

  func start(in tx: inout Transaction) {
    for shelf in UInt64(0)..<10 { tx[Self.shelves[shelf]] = [] }
  }

  func apply(_ command: Command, in tx: inout Transaction) -> Int {
    switch command {
    case .store(let shelf, let bytes): tx[Self.shelves[shelf]] = Array(repeating: 1, count: bytes)
    case .count(let times): tx[Self.total] = count(times, in: tx.state)
    case .countLater(let times): tx.wake(at: tx.now, with: times)
    }
    return tx[Self.total, default: 0]
  }

  func wake(_ times: Int, in tx: inout Transaction) { tx.emit(count(times, in: tx.state)) }

  func mayReceive(_ count: Int, by reader: PublicKey, in state: Snapshot) -> Bool { true }

  func answer(_ times: Int, for reader: PublicKey, in state: Snapshot) -> Int {
    count(times, in: state)
  }

  private func count(_ times: Int, in state: Snapshot) -> Int {
    var total = 0
    for _ in 0..<times {
      let found = state[Self.shelves.all].count { _ in true }
      guard found > 0 else { break }
      total += found
    }
    return total
  }
}

struct BudgetTests {
  private static let budget = 16 << 10
  private var warehouse: Deployment
  private var parameters = Parameters()

  init() throws {
    warehouse = try Deployment(Warehouse())
    parameters.requestBudget = UInt32(Self.budget)
    parameters.blockBudget = 2 * parameters.requestBudget
  }

  @discardableResult
  private mutating func run(operations: [[[UInt8]]]) throws -> [[CallResult]] {
    let header = BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: Timestamp(0), epoch: 0, payload: .zero)
    let requests = operations.map {
      Request(client: PublicKey(), number: 1, expiry: 1, operations: $0, signature: Signature())
    }
    return try warehouse.execute(BlockInput(header, requests: requests, under: parameters)).replies
      .map(CallResult.all)
  }

  /// Executes a block with one request for each command.
  @discardableResult
  private mutating func run(_ commands: Warehouse.Command...) throws -> [CallResult] {
    try run(operations: commands.map { [try CBOR.encode($0)] }).map { $0[0] }
  }

  private func cost(in result: CallResult?) -> Int? {
    if case .aborted(.overBudget(let cost, Self.budget)) = result { cost } else { nil }
  }

  @Test mutating func `an endless command is stopped and rolled back, and tells its cost`() throws {
    #expect(try run(.count(times: 5)) == [CallResult(50)])
    let root = warehouse.root
    for command in [Warehouse.Command.count(times: .max), .store(1, bytes: Self.budget)] {
      let results = try run(command)
      #expect((Self.budget...Self.budget + 256).contains(cost(in: results[0]) ?? 0))
    }
    #expect(warehouse.root == root)
  }

  @Test mutating func `calls that share a request don't fail for each other's cost`() throws {
    var queue = CallQueue()
    let times = [8, 8, .max, 8, 8, 1]
    for (tag, times) in times.enumerated() {
      queue.add([try CBOR.encode(Warehouse.Command.count(times: times))], tag: UInt64(tag))
    }
    var results: [CallResult] = []
    var requests = 0
    while let request = queue.nextRequest(byteLimit: 1 << 16, at: .seconds(1)) {
      let reply = try run(operations: [request])[0].flatMap(\.encoded)
      #expect(warehouse.output.costs[0] < 2 * Self.budget + 1_024)
      results += queue.finish(reply: reply, at: 0).flatMap(\.results)
      requests += 1
    }
    #expect(results.map { cost(in: $0) != nil } == times.map { $0 == .max })
    #expect(results.last == CallResult(10) && (2..<times.count).contains(requests))
  }

  @Test mutating func `expensive requests leave room for cheap ones, and defer each other`() throws
  {
    let endless = Warehouse.Command.count(times: .max)
    let results = try run(endless, endless, endless, .count(times: 8), .count(times: 1))
    #expect(cost(in: results[0]) != nil)
    #expect(results[2...] == [.aborted(.deferred), .aborted(.deferred), CallResult(10)])
    #expect(warehouse.output.costs.reduce(0, +) < Int(parameters.blockBudget) + 1_024)

    var queue = CallQueue()
    queue.add([[1]], tag: 1)
    let first = queue.nextRequest(byteLimit: 1 << 16, at: .seconds(1))
    #expect(queue.finish(reply: CallResult.aborted(.deferred).encoded, at: 0).isEmpty)
    #expect(queue.nextRequest(byteLimit: 1 << 16, at: .seconds(2)) == first)
  }

  @Test mutating func `alarms beyond the budget wait for the next block`() throws {
    let commands = try [8, 8, .max, 1].map {
      try CBOR.encode(Warehouse.Command.countLater(times: $0))
    }
    try run(operations: [commands])
    var events: [[Int]] = []
    while warehouse.deadline != nil, events.count < 9 {
      try run(operations: [])
      events.append(warehouse.output.events(of: Warehouse.self))
    }
    #expect(events == [[80, 80], [], [10]])
  }

  @Test func `a query has the budget of a request`() throws {
    func answer(_ times: Int) throws -> CallResult {
      let question = try Reading.query(bytes: CBOR.encode(times)).question
      return try CallResult(
        decoding: warehouse.answer(question, for: PublicKey(), under: parameters) ?? [])
    }
    #expect(try answer(8) == CallResult(80))
    #expect(try cost(in: answer(.max)) != nil)
  }

  @Test mutating func `a few bytes can't copy a large row into a session`() throws {
    parameters = Parameters()
    try run(.store(1, bytes: 100), .store(2, bytes: 60_000))
    let results = try run(
      operations: [UInt64(1), 2].map { [Request.separateCalls + Warehouse.shelves[$0].key] })
    #expect(results[0] == [CallResult([UInt8](repeating: 1, count: 100))])
    #expect(results[1] == [.aborted(.tooLarge)])
  }

  @Test(arguments: [10, 3_000])
  func `checkpoints follow the changed bytes`(size: Int) throws {
    var cluster = try ManualCluster {
      $0.checkpointInterval = 64
      $0.window = 128
      $0.requestBudget = 4_096
      $0.blockBudget = 8_192
    }
    try cluster.execute(1...20) { .put(key: [UInt8($0)], value: Array(repeating: 1, count: size)) }
    let stable = Set(cluster.correct.map { cluster[$0].position.low })
    #expect(stable.count == 1 && (stable == [0]) == (size == 10))
  }
}
