/// An application with its state and a clock, without a network. It runs the code that a replica runs.
///
/// ```swift
/// var bank = try Sandbox(Bank(administrator: admin.key))
/// try bank.submit(.mint(to: ada.key, amount: 5), by: admin)
/// try bank.wait(.days(30))
/// #expect(bank[Bank.balances[ada.key]] == 5)
/// ```
public struct Sandbox<App: ReplicatedApplication>: Sendable {
  /// The clients of the attack.
  public let clients: [TestClient]
  /// The time of day. It begins in 2030.
  public internal(set) var now: Micros = Self.beginning
  /// All events so far.
  public private(set) var events: [App.Event] = []

  var deployed: Deployed<App>
  private var height: SequenceNumber = 0
  /// The parts of successful commands, their replies and events.
  var known = KnownValues()

  static var beginning: Micros { .seconds(1_900_000_000) }

  public init(_ application: App, clients: [TestClient] = []) throws {
    deployed = try Deployed(application)
    self.clients = clients
  }

  /// Installs another program on a state, whose revision stays in effect until ``upgrade()``.
  public init(_ application: App, continuing other: Sandbox<some ReplicatedApplication>) {
    deployed = Deployed(application, state: other.deployed.state)
    clients = other.clients
    now = other.now
    height = other.height
    known = other.known
    events = other.events.compactMap { try? CBOR.decode(from: CBOR.encode($0)) }
  }

  /// Moves on to the application's latest revision, which calls `migrate`.
  public mutating func upgrade() throws {
    do { events += try deployed.migrate(to: App.revision, in: header(at: now)) } catch {
      throw Failure(check: "migration", "`migrate` was aborted: \(error)")
    }
  }

  public subscript<Value>(row: Row<Value>) -> Value? { deployed.snapshot[row] }

  public subscript<Value>(row: Row<Value>, default value: @autoclosure () -> Value) -> Value {
    self[row] ?? value()
  }

  public subscript<Key, Value>(rows: Rows<Key, Value>) -> [(key: Key, value: Value)] {
    Array(deployed.snapshot[rows])
  }

  /// Executes a command in a block of its own. Throws as a client would.
  @discardableResult
  public mutating func submit(_ command: App.Command, by client: TestClient) throws -> App.Reply {
    let block = block(of: [try CBOR.encode(command)], by: client.key)
    if let reason = objection(to: block) { throw Aborted.unproved(reason: reason) }
    return try execute(block)[0].get(or: App.Failure.self)
  }

  /// The reason why replicas wouldn't vote for the claims of a command's block.
  func objection(to block: ExecutedBlock) -> String? {
    if case .refused(let reason) = deployed.judge(block.requests[0], under: Parameters()) {
      reason
    } else {
      nil
    }
  }

  /// Lets time pass in an idle network, which makes a block for each deadline.
  public mutating func wait(_ span: Micros) throws {
    let end = now + span
    while let block = blockForAlarm(until: end) { try execute(block) }
    now = end
  }

  /// Reads a row with a client's permissions.
  public func read<Value>(_ row: Row<Value>, as client: TestClient) throws -> Value? {
    try Row<Value>.value(in: deployed.answer(row.question, for: client.key) ?? [])
  }

  /// Reads the first 64 KiB of a range with a client's permissions.
  public func read<Key, Value>(_ rows: Rows<Key, Value>, as client: TestClient) throws -> [(
    key: Key, value: Value
  )] {
    let list: RowList = try read(.rows(range: rows.range, limit: .max), as: client.key)
    return try zip(list.keys, list.values).map { try rows.decode($0, $1) }
  }

  /// Asks a query in a client's name.
  public func ask(_ query: App.Query, as client: TestClient) throws -> App.Answer {
    try read(.query(bytes: CBOR.encode(query)), as: client.key)
  }

  // MARK: Blocks

  func read<Value: Decodable>(_ reading: Reading, as reader: PublicKey) throws -> Value {
    try CallResult(decoding: deployed.answer(reading.question, for: reader) ?? []).get(
      or: App.Failure.self)
  }

  func block(of operations: [[UInt8]], by sender: PublicKey) -> ExecutedBlock {
    let request = Request(
      client: sender, number: height.rawValue, expiry: 0, operations: operations,
      signature: Signature())
    return ExecutedBlock(header: header(at: now), requests: [request])
  }

  /// An alarm that is overdue waits for the leader's next round.
  func blockForAlarm(until end: Micros) -> ExecutedBlock? {
    guard let deadline = deployed.deadline, deadline <= end, now < end else { return nil }
    return ExecutedBlock(
      header: header(at: deadline > now ? deadline : min(end, now + .milliseconds(50))),
      requests: [])
  }

  private func header(at time: Micros) -> BlockHeader {
    BlockHeader(
      height: height.next, previous: .zero, proposer: 0, timestamp: time, epoch: 0, payload: .zero)
  }

  /// Throws if an alarm is aborted, which no client of a network would learn.
  @discardableResult
  mutating func execute(_ block: ExecutedBlock) throws -> [CallResult] {
    now = block.header.timestamp
    height = block.header.height
    let woken = deployed.wake(before: block.requests, in: block.header)
    if let error = woken.error { throw Failure(check: "alarm", "an alarm was lost: \(error)") }
    events += woken.events
    return try block.requests.flatMap { request in
      let (reply, emitted) = deployed.execute(request, in: block.header)
      events += emitted
      return try CallResult.all(in: reply)
    }
  }
}
