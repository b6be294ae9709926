import Synchronization
import Witan
import WitanClient
import WitanNode
import WitanText

/// A door, whichever application it has.
protocol AnyDoor: Sendable {
  var signatures: [RPCSignature] { get }
  /// The application's JSON Schema.
  var schema: JSON { get }

  /// The number of distinct keys.
  var userCount: Int { get }

  /// The number of the key that belongs to the token in a header `Authorization`.
  func user(with authorization: String) -> Int?
  /// Returns nil if the door has no such method.
  func answer(_ call: JSONRPC.Call, of user: Int) async throws(RPCError) -> JSON?
}

/// The commands of one key of a door that have no result yet.
struct DoorBacklog: Sendable {
  let key: PublicKey
  let calls: Int
  let longestWait: Micros
}

/// Serves an application's API to the node's own organisation. The node signs the commands, and
/// verifies their results, as any client does. It answers reads from its own state.
final class Door<App: ReplicatedApplication>: AnyDoor {
  private typealias Outcome = Result<JSON, RPCError>

  /// A key, and the calls of its tokens.
  private final class User: Sendable {
    let key: Ed25519.SecretKey
    let tickets: Mutex<TicketBook<Task<Outcome, Never>>>
    /// A block that the network is known to have reached.
    let knownBlock = Mutex<SequenceNumber>(0)
    /// Computes the answers that this node gives alone, which may take too long for the cooperative pool.
    let reader = SerialThread()
    let client = Mutex<(client: ApplicationClient<App>, since: Micros)?>(nil)

    init(_ key: Ed25519.SecretKey, ticketBytes: Int) {
      self.key = key
      let name = Hex.encode((0..<12).map { _ in UInt8.random(in: 0 ... .max) })
      tickets = Mutex(TicketBook(name: name, byteLimit: ticketBytes))
    }
  }

  private let node: Node<App>
  private let methods = DoorMethods<App>()
  private let users: [User]
  private let nonce = UInt64.random(in: 0 ... .max)
  /// The users by the digests of their headers. The time of a look-up reveals nothing about a token.
  private let tokens: [Digest: Int]

  init(of node: Node<App>, keys: [DoorKey]) throws(WitanError) {
    var distinct: [Ed25519.SecretKey] = []
    var tokens: [Digest: Int] = [:]
    let members = node.configuration.genesis.members.members.map(\.key)
    for entry in keys {
      let key = entry.key.publicKey
      guard key != node.configuration.key.publicKey, !members.contains(key) else {
        throw WitanError("a key of the door is a node's key", remedy: "create a new key for it")
      }
      let user = distinct.firstIndex { $0.publicKey == key } ?? distinct.count
      if user == distinct.count { distinct.append(entry.key) }
      guard entry.token.count >= 16,
        tokens.updateValue(user, forKey: Self.digest(of: "Bearer \(entry.token)")) == nil
      else {
        throw WitanError(
          "a token of the door is short, or is given twice",
          remedy: "create each one with: openssl rand -hex 32")
      }
    }
    guard distinct.count <= ApplicationClient<App>.sharingLimit else {
      throw WitanError(
        "the door has \(distinct.count) keys",
        remedy: "give at most \(ApplicationClient<App>.sharingLimit)")
    }
    self.node = node
    self.tokens = tokens
    users = distinct.map { User($0, ticketBytes: DoorLimits.ticketBytes / distinct.count) }
  }

  private static func digest(of header: String) -> Digest { SHA256.hash(Array(header.utf8)) }

  var signatures: [RPCSignature] { methods.signatures }
  var schema: JSON { methods.schema }
  var userCount: Int { users.count }

  var backlogs: [DoorBacklog] {
    users.map { user in
      let backlog = user.client.withLock { $0?.client }?.backlog
      return DoorBacklog(
        key: user.key.publicKey, calls: backlog?.calls ?? 0,
        longestWait: Micros(backlog?.longestWait ?? .zero))
    }
  }

  func user(with authorization: String) -> Int? { tokens[Self.digest(of: authorization)] }

  func answer(_ call: JSONRPC.Call, of number: Int) async throws(RPCError) -> JSON? {
    let user = users[number]
    guard let operation = try methods.operation(of: call) else { return .none }
    switch operation {
    case .getKey: return .string(user.key.publicKey.hex)
    case .getTickets(let count):
      return .strings(user.tickets.withLock { book in (0..<count).map { _ in book.issue() } })
    case .submit(let call, let isTransaction, nil):
      return try await submit(call, isTransaction: isTransaction, for: user).get()
    case .submit(let call, let isTransaction, let ticket?):
      let task = try submitOnce(call, isTransaction: isTransaction, for: user, ticket: ticket)
      // Only the end of the service cancels a call.
      return try await withTaskCancellationHandler {
        await task.value
      } onCancel: {
        task.cancel()
      }.get()
    case .ask(let query, let block):
      return try await read(for: user) { client in
        let outcome = try await answer(query, after: block, for: user, with: client)
        let answers = try Self.values(in: outcome, of: App.Answer.self)
        return ["answer": answers[0], "block": .count(outcome.block.rawValue)]
      }
    case .read(let table, let range, let block):
      return try await read(for: user) { client in
        let outcome = try await answer(
          .rows(range: range, limit: 1), after: block, for: user, with: client)
        let row = table.rows(in: try outcome.value(or: Never.self)).first
        return ["value": row?.value ?? .null, "block": .count(outcome.block.rawValue)]
      }
    case .list(let table, let range, let count, let block):
      return try await read(for: user) { client in
        let outcome = try await answer(
          .rows(range: range, limit: count), after: block, for: user, with: client)
        return try Self.page(of: table, in: range, from: outcome)
      }
    case .merkleProof(let range, let count):
      return try await read(for: user) { client in
        [
          "proof": .string(
            Hex.encode(try await client.merkleProof(of: range, limit: count).encoded))
        ]
      }
    case .getEvents(let cursor, let wait):
      return try await read(for: user) { client in
        if let cursor { try await requireReached(cursor.block, for: user, with: client) }
        return try await events(after: cursor, wait: wait, for: user, with: client)
      }
    }
  }

  /// Getting a client from the node interrupts the replica's thread, but it also renews the
  /// client's trust in the members. It is therefore done once a minute.
  private func client(of user: User) async throws(RPCError) -> ApplicationClient<App> {
    let now = SystemClock.uptime
    if let (client, since) = user.client.withLock({ $0 }), now - since < .seconds(60) {
      return client
    }
    do {
      let client = try await node.client(user.key)
      user.client.withLock { $0 = (client, now) }
      return client
    } catch { throw .unavailable("the node can't send calls: \(error)") }
  }

  private func withClient(
    of user: User, isRead: Bool, _ body: (ApplicationClient<App>) async throws -> JSON
  ) async -> Outcome {
    do { return .success(try await body(client(of: user))) } catch {
      return .failure(DoorError.failure(for: error, isRead: isRead))
    }
  }

  // MARK: Commands

  private func submit(_ call: ClientCall, isTransaction: Bool, for user: User) async -> Outcome {
    await withClient(of: user, isRead: false) { client in
      let outcome = try await client.perform(call)
      let replies = try Self.values(in: outcome, of: App.Reply.self)
      let block = JSON.count(outcome.block.rawValue)
      let receipt = JSON.optional(outcome.receipt) { .string(Hex.encode($0.encoded)) }
      return isTransaction
        ? ["replies": .array(replies), "block": block, "receipt": receipt]
        : ["reply": replies[0], "block": block, "receipt": receipt]
    }
  }

  /// The task that runs the ticket's call. It is started only if the ticket is unused.
  private func submitOnce(
    _ call: ClientCall, isTransaction: Bool, for user: User, ticket: String
  ) throws(RPCError) -> Task<Outcome, Never> {
    var writer = ByteWriter()
    if case .commands(let commands) = call.kind {
      for command in commands { writer.write(bytes: command) }
    }
    let digest = SHA256.hash(writer.bytes + [isTransaction ? 1 : 0, call.needsReceipt ? 1 : 0])
    return try user.tickets.withLock { (book) throws(RPCError) in
      switch try book.status(of: ticket, for: digest) {
      case .used(let task): return task
      case .forgotten:
        throw DoorError.unknown.failure(
          "the node doesn't know this ticket, and won't run it; to find out whether an earlier attempt ran, send another command with the key of that attempt, and then read the state"
        )
      case .unused(let number):
        let task = Task {
          let outcome = await submit(call, isTransaction: isTransaction, for: user)
          Self.record(outcome, of: number, for: user)
          return outcome
        }
        book.begin(number, for: digest, outcome: task)
        return task
      }
    }
  }

  private static func record(_ outcome: Outcome, of ticket: UInt64, for user: User) {
    let size: Int
    switch outcome {
    case .success(let json): size = json.memory
    case .failure(let failure):
      // These two ask the caller to try again, which must be possible with the same ticket.
      guard ![DoorError.busy.rawValue, RPCError.unavailable("").code].contains(failure.code)
      else {
        return user.tickets.withLock { $0.release(ticket) }
      }
      size = failure.detail.utf8.count + (failure.data?.memory ?? 0)
    }
    user.tickets.withLock { $0.end(ticket, bytes: size) }
  }

  /// The replies or the answer of a call; at least one. Throws if the call was refused or aborted.
  private static func values(in outcome: CallOutcome, of type: any Codable.Type) throws -> [JSON] {
    var values: [JSON] = []
    for (index, result) in outcome.results.enumerated() {
      switch result {
      case .success(let bytes): values.append(JSON(cbor: bytes, of: type))
      case .rolledBack: continue
      case .aborted(let error): throw error
      case .failure(let bytes):
        let refusal = JSON(cbor: bytes, of: App.Failure.self)
        var failure = DoorError.refused.failure(refusal.text)
        failure.data = [
          "refused": refusal, "index": .count(index), "block": .count(outcome.block.rawValue),
          "receipt": .optional(outcome.receipt) { .string(Hex.encode($0.encoded)) },
        ]
        throw failure
      }
    }
    guard !values.isEmpty else { throw ClientError.unknown }
    return values
  }

  // MARK: Reads

  private func read(
    for user: User, _ body: (ApplicationClient<App>) async throws -> JSON
  ) async throws(RPCError) -> JSON {
    try await withClient(of: user, isRead: true, body).get()
  }

  /// Without a block, the answer is linearisable.
  private func answer(
    _ reading: Reading, after block: SequenceNumber?, for user: User,
    with client: ApplicationClient<App>
  ) async throws -> CallOutcome {
    guard let block else {
      var call = ClientCall(.read(reading, certifiedAfter: nil))
      call.ownNode = node.ownMember.map { OwnNode($0, nonce: nonce) }
      return try await client.perform(call)
    }
    let deadline = SystemClock.uptime + DoorLimits.blockWait
    // The block is usually a moment away.
    var pause = Duration.milliseconds(1)
    while SystemClock.uptime < deadline {
      if node.status.executed >= block,
        let outcome = try await ownAnswer(reading, for: user, isCertified: false),
        outcome.block >= block
      {
        return outcome
      }
      try await Task.sleep(for: pause)
      pause = min(pause * 2, .milliseconds(50))
    }
    throw RPCError.unavailable(
      "this node has no state from block \(block) on; it has executed block \(node.status.executed)"
    )
  }

  private func ownAnswer(_ reading: Reading, for user: User, isCertified: Bool) async throws
    -> CallOutcome?
  {
    try await withTaskExecutorPreference(user.reader) {
      try await Self.askingNode {
        try await node.answer(reading, for: user.key.publicKey, isCertified: isCertified)
      }
    }
  }

  /// A node that stops throws a `WitanError`. The caller would be told that its read is invalid.
  private static func askingNode<Value>(_ body: () async throws -> Value) async throws -> Value {
    do { return try await body() } catch let error as WitanError {
      throw RPCError.unavailable("\(error)")
    }
  }

  private static func page(of table: TableLayout, in range: RowRange, from outcome: CallOutcome)
    throws -> JSON
  {
    let list: RowList = try outcome.value(or: Never.self)
    return [
      "rows": .array(table.rows(in: list).map { ["key": $0.key, "value": $0.value] }),
      "cursor": .optional(list.nextPageCursor(in: range)) { "\($0)" },
      "block": .count(outcome.block.rawValue),
    ]
  }

  // MARK: Events

  /// A read after a cursor waits until the cursor's block is certified. With a cursor of another
  /// network, that would never happen, and the consumer wouldn't learn why.
  private func requireReached(
    _ block: SequenceNumber, for user: User, with client: ApplicationClient<App>
  ) async throws {
    guard block > max(node.status.executed, user.knownBlock.withLock { $0 }) else { return }
    let latest = try await client.perform(.barrier).block
    user.knownBlock.withLock { $0 = max($0, latest) }
    if block > latest { throw AbortError.unknownCursor }
  }

  private func events(
    after cursor: EventCursor?, wait: Duration, for user: User, with client: ApplicationClient<App>
  ) async throws -> JSON {
    var batch: (events: [Emitted<App.Event>], cursor: EventCursor, isAtEnd: Bool)
    // A node that gets no more blocks would never see an event, so it asks the members.
    let own =
      node.isUpToDate
      ? try await ownAnswer(.events(after: cursor), for: user, isCertified: true) : nil
    if let own, let cursor, own.block < cursor.block {
      batch = ([], cursor, true)
    } else {
      let first: EventBatch<App.Event> =
        if let own { try own.value(or: Never.self) } else {
          try await client.eventBatch(after: cursor)
        }
      batch = (first.events, first.cursor, first.cursor >= first.latest)
    }
    if batch.events.isEmpty, batch.isAtEnd, wait > .zero,
      let next = try await nextEvents(after: batch.cursor, wait: wait, for: user, with: client)
    {
      batch = (next.events, next.cursor, next.cursor >= next.latest)
    }
    user.knownBlock.withLock { [block = batch.cursor.block] in $0 = max($0, block) }
    let events = try batch.events.map { emitted -> JSON in
      [
        "cursor": "\(emitted.cursor)", "time": .unsigned(emitted.time.rawValue),
        "event": try JSON(encoding: emitted.event),
      ]
    }
    return ["events": .array(events), "cursor": "\(batch.cursor)"]
  }

  /// Returns nil if there are no events within the time.
  private func nextEvents(
    after cursor: EventCursor, wait: Duration, for user: User, with client: ApplicationClient<App>
  ) async throws -> EventBatch<App.Event>? {
    try await withThrowingTaskGroup(of: EventBatch<App.Event>?.self) { group in
      group.addTask(executorPreference: user.reader) { [node] in
        let own = try await Self.askingNode {
          try await node.nextEvents(after: cursor, for: user.key.publicKey)
        }
        if let own { return own }
        return try await client.perform(.events(after: cursor)).value(or: Never.self)
          as EventBatch<App.Event>
      }
      group.addTask {
        try await Task.sleep(for: wait)
        return nil
      }
      defer { group.cancelAll() }
      return try await group.next() ?? nil
    }
  }
}

extension JSON {
  /// An estimate of the bytes that the value takes in memory.
  fileprivate var memory: Int {
    switch self {
    case .string(let text): 64 + text.utf8.count
    case .array(let values): values.reduce(64) { $0 + $1.memory }
    case .object(let members): members.reduce(64) { $0 + 32 + $1.key.utf8.count + $1.value.memory }
    default: 32
    }
  }
}
