import Testing
import WitanPropertyKit
import WitanTestSupport

@testable import Witan

/// Its commands, alarms and queries are lists of accesses, and return or emit all that they saw.
private struct Warehouse: ReplicatedApplication {
  enum Step: Codable {
    case read(UInt8), write(UInt8, size: Int), delete(UInt8)
    case list(from: UInt8, limit: Int), find(size: Int)
    /// Reads a row this many times.
    case spend(Int)
    case later([Step]), catching([Step]), refuse, throwAnother
  }

  struct Failure: Codable, Error {}

  static let shelves = Table<UInt8, [UInt8]>("shelves", .public).indexed(by: \.count, "size")
  static let fees = Row<Int>("fees", .public)
  static let settings = Settings(name: "warehouse", tables: [shelves, fees])

  var takesFees = false

  func apply(_ steps: [Step], in tx: inout Transaction) throws -> [Int] {
    var seen: [Int] = []
    for step in steps {
      switch step {
      case .write(let key, let size):
        try tx.set(Self.shelves[key], to: Array(repeating: 1, count: size))
      case .delete(let key): try tx.delete(Self.shelves[key])
      case .later(let steps): try tx.wake(at: tx.now, with: steps)
      case .catching(let steps): seen += (try? apply(steps, in: &tx)) ?? [-2]
      default: seen += try answer([step], for: tx.sender, in: tx.state)
      }
    }
    return seen
  }

  func answer(_ steps: [Step], for reader: PublicKey, in state: Snapshot) throws -> [Int] {
    try steps.flatMap { step -> [Int] in
      switch step {
      case .read(let key): return try [state[Self.shelves[key]]?.count ?? -1]
      case .list(let key, let limit):
        return try state[Self.shelves[from: key], limit: limit].map(\.value.count)
      case .find(let size):
        return try state[Self.shelves[where: \.count, is: size]].map { Int($0.key) }
      case .spend(let cost):
        for _ in 0..<cost { _ = try state[Self.fees] }
        return [cost]
      case .catching(let steps): return (try? answer(steps, for: reader, in: state)) ?? [-2]
      case .refuse: throw Failure()
      case .throwAnother: throw CancellationError()
      case .write, .delete, .later: return []
      }
    }
  }

  func wake(_ steps: [Step], in tx: inout Transaction) throws { try tx.emit(apply(steps, in: &tx)) }

  func mayReceive(_ seen: [Int], by reader: PublicKey, in state: Snapshot) throws -> Bool {
    try answer(seen.map(Step.spend), for: reader, in: state) == seen
  }

  func begin(_ block: BlockInput, in tx: inout Transaction) {}
  func deadline(in state: Snapshot) -> Timestamp? { nil }

  func charge(_ request: Request, in tx: inout Transaction) throws {
    if takesFees { try tx.update(Self.fees, default: 0) { $0 += 1 } }
  }
}

private struct Runner {
  var deployment: Deployment
  var parameters = Parameters()
  var history: [HistoryEntry] = []

  init(_ warehouse: Warehouse = Warehouse(), budget: UInt32 = 100) throws {
    deployment = try Deployment(warehouse)
    parameters.requestBudget = budget
    parameters.blockBudget = 200
  }

  var events: [[Int]] { deployment.output.events(of: Warehouse.self) }

  @discardableResult
  mutating func run(operations: [[[UInt8]]]) throws -> [[CallResult]] {
    let header = BlockHeader(
      height: 1, previous: .zero, proposer: 0, timestamp: Timestamp(0), epoch: 0, payload: .zero)
    let requests = operations.map {
      Request(client: PublicKey(), number: 1, expiry: 1, operations: $0, signature: Signature())
    }
    var block = BlockInput(header, requests: requests, under: parameters)
    block.log = TransactionLog(of: header)
    defer { history += block.log?.entries ?? [] }
    return try deployment.execute(block).replies.map(CallResult.all)
  }

  /// Executes a block with one request for each command.
  @discardableResult
  mutating func run(_ commands: [Warehouse.Step]...) throws -> [CallResult] {
    try run(operations: commands.map { [try CBOR.encode($0)] }).map { $0[0] }
  }

  /// Executes empty blocks until no alarm needs one, and returns the events of each.
  mutating func runAlarms() throws -> [[Int]] {
    var all: [[Int]] = []
    repeat {
      try run()
      all.append(events.flatMap(\.self))
    } while deployment.deadline != nil && all.count < 9
    return all
  }

  func answer(_ steps: [Warehouse.Step]) throws -> CallResult {
    let question = try Reading.query(bytes: CBOR.encode(steps)).question
    return try CallResult(
      decoding: deployment.answer(question, for: PublicKey(), under: parameters) ?? [])
  }

  /// The rows and the entries of their index.
  func tables() throws -> [[UInt8]] {
    var cursor = deployment.state.entries(below: [Access.private.rawValue])
    var all: [[UInt8]] = []
    while let (key, value) = try cursor.next() { all += [key, value] }
    return all
  }
}

extension Draw {
  fileprivate mutating func steps(depth: Int = 0) -> [Warehouse.Step] {
    (0..<integer(in: 1...6)).map { _ in
      let key = integer(in: UInt8(0)...5)
      let size = pick([0, 9, 3_000]) ?? 0
      return switch integer(in: 0...(depth < 2 ? 8 : 6)) {
      case 0: .read(key)
      case 1, 2: .write(key, size: size)
      case 3: .delete(key)
      case 4: .list(from: key, limit: integer(in: -1...6))
      case 5: .find(size: size)
      case 6: chance(0.2) ? .refuse : .later([])
      default: .catching(steps(depth: depth + 1))
      }
    }
  }
}

struct BudgetTests {
  private let overBudget = CallResult.aborted(.overBudget)

  @Test(.cases(isSweeping ? 100 : 30))
  func `with any budget, a call ends as with an unlimited one, or is rolled back`() {
    property { draw in
      var start = try Runner(budget: .max)
      try start.run(draw.steps(), draw.steps())
      try start.run()
      let steps = draw.steps()
      var armed = start
      try armed.run([.later(steps)])

      var command = start
      var alarm = armed
      let result = try command.run(steps)
      try alarm.run()
      for budget in 0...UInt32(alarm.deployment.output.alarmCost) {
        var limited = start
        limited.parameters.requestBudget = budget
        try expect([start.answer(steps), overBudget].contains(limited.answer(steps)))

        let fits = budget >= command.deployment.output.costs[0]
        try expect(limited.run(steps) == (fits ? result : [overBudget]))
        try expect(limited.deployment.root == (fits ? command : start).deployment.root)

        limited.deployment = armed.deployment
        try limited.run()
        if limited.deployment.alarmProblem != nil {
          try expect(limited.tables() == start.tables() && limited.events.isEmpty)
          limited.parameters.requestBudget = .max
          try limited.run()
        }
        try expect(limited.tables() == alarm.tables() && limited.events == alarm.events)
      }
    }
  }

  @Test func `after an abort, each access throws again`() throws {
    var state = StateMap()
    let abort = AbortError.unwritable(table: "shelves")
    var errors: [AbortError?] = []
    #expect(throws: abort) {
      try Warehouse().transact(on: &state) { tx in
        try? tx.set(Warehouse.shelves[0], to: Array(repeating: 0, count: 70_000))
        for step in [Warehouse.Step.read(0), .delete(0), .list(from: 0, limit: 0), .later([])] {
          do { _ = try Warehouse().apply([step], in: &tx) } catch {
            errors.append(error as? AbortError)
          }
        }
      }
    }
    #expect(errors == Array(repeating: abort, count: 4))
  }

  @Test func `an error of another type than Failure is named as that mistake`() throws {
    var runner = try Runner()
    #expect(try runner.run([.throwAnother]) == [.aborted(.undeclaredError)])
    #expect(try runner.answer([.throwAnother]) == .aborted(.undeclaredError))
  }

  @Test func `a row has a flat price, present or absent, plus its whole KiB`() throws {
    var runner = try Runner()
    try runner.run([.write(1, size: 1), .write(2, size: 1_000), .write(3, size: 3_000)])
    try runner.run([.read(0)], [.read(1)], [.read(2)], [.read(3)])
    #expect(runner.deployment.output.costs == [1, 1, 1, 3])
    try runner.run([.write(1, size: 1)], [.write(1, size: 2)], [.delete(1)], [.delete(1)])
    #expect(runner.deployment.output.costs == [4, 4, 4, 4])
  }

  @Test func `a question costs its sender the rows that it read, however short its answer is`()
    throws
  {
    let runner = try Runner()
    let ticket = QueryTicket(client: PublicKey(), query: .zero, connection: 0)
    let costs = try [0, 50].map { rows -> Int? in
      let content = try Reading.query(bytes: CBOR.encode([Warehouse.Step.spend(rows)])).question
      let job = QueryJob(
        .query(ticket, content, under: nil), to: runner.deployment, after: 0, budget: 100)
      guard case .answered(_, let result)? = job?.response else { return nil }
      return result.cost
    }
    #expect(costs == [1, 51])
  }

  @Test func `a history tells a reply from a refusal and an exceeded budget`() throws {
    var runner = try Runner()
    try runner.run([.spend(1)], [.refuse], [.spend(1_000)])
    let results = runner.history.compactMap { entry in
      if case .commands(_, let result) = entry.kind { result } else { nil }
    }
    guard results.count == 3, case .replies = results[0], case .refused = results[1],
      case .aborted(.overBudget) = results[2]
    else {
      Issue.record("the history has \(results)")
      return
    }
  }

  @Test func `an event whose permission exceeds the budget doesn't hold up later ones`() throws {
    var runner = try Runner()
    try Warehouse().transact(on: &runner.deployment.state) { tx in
      for cost in [60, 60, 101, 1] { try tx.emit([cost]) }
    }
    var cursor = EventCursor.start
    for expected in [[60], [60], nil, [1]] {
      let question = Reading.events(after: cursor).question
      let answer = runner.deployment.answer(question, for: PublicKey(), under: runner.parameters)
      let batch: EventBatch<[Int]> = try CallResult(decoding: answer ?? []).get(or: Never.self)
      #expect(batch.events.map(\.event) == [expected])
      cursor = batch.cursor
    }
  }

  @Test func `calls that share a request don't fail for each other's cost`() throws {
    var runner = try Runner()
    var queue = CallQueue()
    let costs = [80, 80, .max, 50, 50, 1]
    for (tag, cost) in costs.enumerated() {
      queue.add(.init([try CBOR.encode([Warehouse.Step.spend(cost)])], tag: UInt64(tag)))
    }
    var results: [CallResult] = []
    while let request = queue.nextRequest(byteLimit: 1 << 16, at: .seconds(1)) {
      let reply = try runner.run(operations: [request])[0].flatMap(\.encoded)
      #expect(runner.deployment.output.costs[0] <= 102)
      results += queue.finish(reply: reply, at: 0).flatMap(\.results)
    }
    #expect(results == costs.map { $0 == .max ? overBudget : CallResult([$0]) })
  }

  @Test func `a request gets its whole budget, or waits and pays no fee`() throws {
    var runner = try Runner(Warehouse(takesFees: true))
    let results = try runner.run([.spend(.max)], [.spend(90)], [.spend(98)], [.spend(1)])
    #expect(results == [overBudget, CallResult([90]), CallResult([98])])
    #expect(try runner.deployment.snapshot[Warehouse.fees] == 3)
  }

  @Test func `a failed alarm holds up no other, and runs once when the budget is enough`() throws {
    var runner = try Runner()
    try runner.run([80, 80, 150, 500, 160, 1].map { .later([.spend($0)]) })
    #expect(try runner.runAlarms() == [[80], [80], [], [], [], [1]])
    #expect(runner.deployment.alarmProblem == "alarm 2 and 2 more have failed")

    try runner.run([.later([.spend(190)])])
    #expect(runner.deployment.output.alarmCost == 0)
    runner.parameters.requestBudget = 200
    #expect(try runner.runAlarms() == [[150, 190], [], [160]])
    runner.deployment = Deployment(Warehouse(), state: runner.deployment.state)
    #expect(runner.deployment.alarmProblem == "alarm 3 has failed")

    runner.parameters.requestBudget = 600
    #expect(try runner.runAlarms() == [[500]] && runner.deployment.alarmProblem == nil)
  }

  @Test(arguments: [false, true])
  func `alarms take storage until they have succeeded`(isQuotaLate: Bool) throws {
    var runner = try Runner()
    // The mark of the index takes one of four places.
    if !isQuotaLate { runner.deployment.limitStorage(to: 1_024) }
    try runner.run([.later([.refuse]), .later([])])
    try runner.run([.later([])])
    runner.deployment.limitStorage(to: 1_024)
    let results = try runner.run([.later([])], [.later([])], [.later([])])
    #expect(results.map { $0 == .aborted(.overQuota) } == [false, false, true])
  }

  @Test func `neither the quota nor the time of a checkpoint tells an indexed field's value`()
    throws
  {
    var runner = try Runner()
    try runner.run([.write(1, size: 7), .write(2, size: 7), .write(3, size: 7)])
    runner.deployment.limitStorage(to: 1_024)
    var sizes: Set<Int> = []
    for guess in [6, 7, 8] {
      #expect(try runner.run([.write(1, size: guess), .refuse])[0] != .aborted(.overQuota))
      sizes.insert(runner.deployment.output.changedBytes)
    }
    #expect(sizes.count == 1)
  }

  @Test func `a few bytes can't copy a large row into a session`() throws {
    var runner = try Runner()
    try runner.run([.write(1, size: 100), .write(2, size: 60_000)])
    let results = try runner.run(
      operations: [UInt8(1), 2].map { [Request.separateCalls + Warehouse.shelves[$0].key] })
    #expect(results[0] == [CallResult([UInt8](repeating: 1, count: 100))])
    #expect(results[1] == [.aborted(.tooLarge)])
  }

  @Test func `senders alternate at the head of blocks, whatever order the queue has`() throws {
    var mempool = Mempool()
    var digests: [Digest] = []
    for (number, machine) in zip(UInt64(1)..., [UInt64(1), 1, 1, 1, 2, 2, 2, 3]) {
      let request = Request(
        client: SimulatedAuthority(seed: number).signer(0).publicKey, number: number, expiry: 9,
        operations: [[1]], signature: Signature())
      _ = mempool.add(request, from: .address(machine), at: 0)
      mempool.markAdmitted(request.digest, at: 0)
      digests.append(request.digest)
    }
    // Each block has the budget for one request.
    var served: [UInt64] = []
    while case let block = mempool.recordProposed(
      mempool.mostSkippedFirst(mempool.recordTaken(digests)), pace: ExecutionPace(), at: 0),
      !block.isEmpty
    {
      served.append(block[0].number)
      mempool.remove(block[0].digest)
      digests = mempool.recordPassedOver(block.dropFirst().map(\.digest), at: 0).map(\.digest)
    }
    #expect(served == [1, 2, 5, 8, 3, 6, 4, 7])
  }

  @Test(arguments: [10, 3_000])
  func `checkpoints follow the changed bytes`(size: Int) throws {
    var cluster = try ManualCluster {
      $0.checkpointInterval = 64
      $0.window = 128
      $0.requestBudget = 8
      $0.blockBudget = 32
    }
    try cluster.execute(1...20) { .put(key: [UInt8($0)], value: Array(repeating: 1, count: size)) }
    let stable = Set(cluster.correct.map { cluster[$0].position.low })
    #expect(stable.count == 1 && (stable == [0]) == (size == 10))
  }
}
