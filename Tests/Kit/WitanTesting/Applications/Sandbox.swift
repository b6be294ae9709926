import WitanText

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
  public internal(set) var now: Timestamp = Self.beginning
  /// All events so far.
  public internal(set) var events: [App.Event] = []

  let application: App
  var deployment: Deployment
  private var height: SequenceNumber = 0
  /// The parts of successful commands, their replies and events.
  var known = KnownValues()

  static var beginning: Timestamp { Timestamp(since1970: .seconds(1_900_000_000)) }

  public init(_ application: App, clients: [TestClient] = []) throws {
    keepFoundationConformances()
    self.application = application
    deployment = try Deployment(application)
    self.clients = clients
  }

  /// Continues from a state of a real network, at its time and under its revision: see `History.state()`.
  public init(_ application: App, from recorded: RecordedState, clients: [TestClient] = []) throws {
    keepFoundationConformances()
    try self.init(application, state: recorded.map, at: recorded.time, clients: clients)
    height = recorded.block
  }

  init(_ application: App, state: StateMap, at time: Timestamp, clients: [TestClient]) throws {
    self.application = application
    self.clients = clients
    deployment = try Deployment(application, state: state)
    now = time
    guard [App.settings.revision, App.Former.settings.revision].contains(deployment.revision),
      deployment.missingSupport == nil
    else {
      throw WitanError(
        "the state has revision \(deployment.revision)",
        remedy: "give the type of that revision, or of the next")
    }
  }

  /// Installs the next revision. The former one stays in effect until ``upgrade()``.
  public init(_ application: App, continuing other: Sandbox<App.Former>) throws {
    self.application = application
    deployment = try Deployment(application, state: other.deployment.state)
    clients = other.clients
    now = other.now
    height = other.height
    known = other.known
    try add(other.events)
  }

  /// Moves on to the application's latest revision, which calls `migrate`.
  public mutating func upgrade() throws {
    try execute(blockForUpgrade)
  }

  var blockForUpgrade: BlockInput {
    var block = BlockInput(header(at: now))
    var parameters = Parameters()
    parameters.revision = UInt32(clamping: App.settings.revision)
    block.change = ([], parameters)
    return block
  }

  /// Whether the former revision is in effect.
  var isEarly: Bool { deployment.revision < App.settings.revision }

  /// Stored events aren't migrated.
  private mutating func add(_ former: [App.Former.Event]) throws {
    for event in former {
      guard let same = try? CBOR.decode(App.Event.self, from: CBOR.encode(event)) else {
        throw PropertyError(
          check: "upgrade",
          "the new revision can't decode the stored event \(swiftLiteral(event)); keep its case and fields"
        )
      }
      events.append(same)
    }
  }

  public subscript<Value>(row: Row<Value>) -> Value? { inspect { try $0[row] } }

  public subscript<Value>(row: Row<Value>, default value: @autoclosure () -> Value) -> Value {
    self[row] ?? value()
  }

  public subscript<Key, Value>(rows: Rows<Key, Value>) -> [(key: Key, value: Value)] {
    inspect { try $0[rows] }
  }

  /// A test has no budget, so its read can fail only by a mistake, such as a missing index.
  private func inspect<Value>(_ read: (Snapshot) throws -> Value) -> Value {
    do { return try read(deployment.snapshot) } catch { preconditionFailure("\(error)") }
  }

  /// Executes a command in a block of its own. Throws as a client would.
  @discardableResult
  public mutating func submit(_ command: App.Command, by client: TestClient) throws -> App.Reply {
    try submit(command, as: client.key)
  }

  /// Executes a command in the name of any key, such as a real network's sender.
  @discardableResult
  public mutating func submit(_ command: App.Command, as sender: PublicKey) throws -> App.Reply {
    let block = block(of: [try CBOR.encode(command)], by: sender)
    guard admits(block) else { throw ClientError.declined(reason: "") }
    if let failure = objection(to: block) { throw failure }
    return try execute(block)[0].get(or: App.Failure.self)
  }

  /// The reason why replicas wouldn't vote for the claims of a command's block.
  func objection(to block: BlockInput) -> ClientError? {
    deployment.objection(to: block.requests)
  }

  /// Whether the application lets the block's requests in.
  func admits(_ block: BlockInput) -> Bool {
    let proposal = Block(
      height: block.header.height, previous: .zero, proposer: 0, timestamp: now, epoch: 0,
      requests: block.requests)
    return block.requests.allSatisfy(deployment.admits)
      && deployment.validateExceptClaims(proposal) == .valid
  }

  /// Lets time pass in an idle network, which makes a block for each deadline.
  public mutating func wait(_ span: Duration) throws {
    let end = max(now, now + span)
    while let block = blockForAlarm(until: end) { try execute(block) }
    now = end
  }

  /// Reads a row with a client's permissions.
  public func read<Value>(_ row: Row<Value>, as client: TestClient) throws -> Value? {
    try Row<Value>.value(in: deployment.answer(row.question, for: client.key) ?? [])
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
    try CallResult(decoding: deployment.answer(reading.question, for: reader) ?? []).get(
      or: App.Failure.self)
  }

  func block(of operations: [[UInt8]], by sender: PublicKey) -> BlockInput {
    let request = Request(
      client: sender, number: height.rawValue, expiry: 0, operations: operations,
      signature: Signature())
    return BlockInput(header(at: now), requests: [request])
  }

  /// An alarm that is overdue waits for the leader's next round.
  func blockForAlarm(until end: Timestamp) -> BlockInput? {
    guard let deadline = deployment.deadline, deadline <= end, now < end else { return nil }
    return BlockInput(
      header(at: deadline > now ? deadline : min(end, now + .milliseconds(50))),
      requests: [])
  }

  private func header(at time: Timestamp) -> BlockHeader {
    BlockHeader(
      height: height.next, previous: .zero, proposer: 0, timestamp: time, epoch: 0, payload: .zero)
  }

  /// Throws if an alarm or the migration fails, which no client of a network would learn.
  @discardableResult
  mutating func execute(_ block: BlockInput) throws -> [CallResult] {
    now = block.header.timestamp
    height = block.header.height
    let output = deployment.execute(block)
    if let error = output.migrationError {
      throw PropertyError(check: "migration", "`migrate` was aborted: \(error)")
    }
    if let failure = output.alarmFailures.first { throw PropertyError(check: "alarm", failure) }
    if isEarly {
      try add(output.events(of: App.Former.self))
    } else {
      events += output.events(of: App.self)
    }
    return try output.replies.flatMap(CallResult.all)
  }
}
