import Synchronization
import Witan
import WitanText

/// A client of an application that works with plain bytes. It trusts no single replica, and none can
/// block it. For a `ReplicatedApplication`, use ``ApplicationClient``.
///
/// ```swift
/// let client = try ByteClient(genesis: genesis, peers: peers, key: key)
/// let reply = try await client.submit(operation)
/// ```
public final class ByteClient: Sendable {
  let shared: SharedLink
  let engine: ClientEngine
  /// One signature covers the replies of a block to all clients of this process.
  private static let verified = VerificationCache()

  /// `peers` are the addresses of some replicas. One correct replica is enough to find the others.
  /// Connections are opened with the first call.
  ///
  /// Two clients must not use the same `key` at the same time. To verify certified reads, pass the
  /// application's `Replicated.check(query:answer:proof:under:)`. `log` reports why a request
  /// waits.
  public convenience init(
    genesis: Genesis, from checkpoint: TrustedCheckpoint? = nil, peers: [ReplicaID: Address],
    key: Ed25519.SecretKey, options: ClientSession.Options = ClientSession.Options(),
    log: @escaping LogFunction = { _, _ in },
    proving check: @escaping LightClient.ProofCheck = { (_, _, _, _) throws(Unproved) in
      throw .noCheck
    }
  ) throws(Diagnostic) {
    let session = { @Sendable (signer: Signer) in
      let now = SystemClock.timeOfDay
      return ClientSession(
        genesis: genesis, from: checkpoint, signer: signer, timeOfDay: now,
        firstNumber: now.rawValue, scheme: .remembered(Self.verified), options: options,
        proving: check)
    }
    let link = try ClientLink(for: session(Signer(key)), at: peers, log: log)
    try self.init(key: key, over: SharedLink(link, genesis, session: session))
  }

  /// A client with another key, and the connections, thread and settings of an existing one.
  ///
  /// Use it in a process that acts for many users: their requests and replies then travel together.
  /// Up to ``sharingLimit`` clients can share connections. Nodes give all of them together the room
  /// of one client for frames that wait.
  public convenience init(key: Ed25519.SecretKey, sharing other: ByteClient) throws(Diagnostic) {
    try self.init(key: key, over: other.shared)
  }

  /// The number of clients whose calls a node has room for on one connection.
  public static let sharingLimit = 64

  private init(key: Ed25519.SecretKey, over shared: SharedLink) throws(Diagnostic) {
    try shared.keys.withLock { (keys) throws(Diagnostic) in
      guard keys.count < Self.sharingLimit else {
        throw Diagnostic(
          "\(keys.count) clients share these connections already",
          remedy: "create a client with connections of its own")
      }
      guard keys.insert(key.publicKey).inserted else {
        throw Diagnostic("another client uses the same key", remedy: "give each client its own")
      }
    }
    self.shared = shared
    engine = ClientEngine(shared.session(Signer(key)), of: key.publicKey, over: shared.link)
  }

  deinit {
    let link = shared.link
    let key = engine.key
    link.loop.submit { [unowned link] in link.remove(key) }
    _ = shared.keys.withLock { $0.remove(key) }
  }

  /// Has an operation executed exactly once, and returns its result.
  public func submit(_ operation: [UInt8]) async throws(ClientFailure) -> [UInt8] {
    try await submit([operation]).result
  }

  /// Has operations executed exactly once, one after the other and with nothing in between.
  ///
  /// Waits until a quorum of replicas has confirmed it, however long that takes. If the task is
  /// cancelled before, throws ``ClientFailure/unknown``.
  public func submit(_ operations: [[UInt8]]) async throws(ClientFailure) -> ClientReply {
    try await perform { .submit(tag: $0, operations: operations) }
  }

  /// Reads the state.
  public func read(
    _ question: [UInt8], _ read: ClientSession.Read
  ) async throws(ClientFailure) -> ClientReply {
    try await perform { .read(tag: $0, question: question, read) }
  }

  /// Asks each replica a question that it answers by itself, with one of the handlers in
  /// `NodeConfiguration.questions`. Returns the answers that arrive within this time. They aren't
  /// verified: any of them may come from a faulty replica.
  public func ask(
    _ method: String, _ argument: [UInt8] = [], within time: Micros = .seconds(2)
  ) async -> [ReplicaID: [UInt8]] {
    await results(of: NodeQuestion(method: method, argument: argument), within: time)
      .compactMapValues { $0.string.flatMap { Hex.decode($0) } }
  }

  /// The genesis of the client's network.
  public var genesis: Genesis { shared.genesis }

  /// The latest known members.
  public var members: Membership { engine.members.withLock { $0 } }

  /// The states of the replicas that answer within this time. They aren't verified.
  package func statuses(within time: Micros) async -> [ReplicaID: JSON] {
    await results(of: NodeQuestion(method: "status", argument: []), within: time)
  }

  private func results(of question: NodeQuestion, within time: Micros) async -> [ReplicaID: JSON] {
    let link = shared.link
    return await withCheckedContinuation { continuation in
      shared.submit { [engine] in
        engine.catchUp()
        link.ask(question, within: time) { continuation.resume(returning: $0) }
      }
    }
  }

  func perform(
    within limit: Micros? = nil, _ input: @escaping @Sendable (UInt64) -> ClientSession.Input
  ) async throws(ClientFailure) -> ClientReply {
    let engine = engine
    let loop = shared.link.loop
    return try await call { tag, end in
      let timer = limit.map { loop.after($0) { engine.handle(.abandon(tag: tag)) } }
      engine.begin(input(tag), tag) { result in
        timer.map(loop.cancel)
        end(result)
      }
    } cancel: {
      engine.handle(.abandon(tag: $0))
    }
  }

  /// Begins a call on the link's thread, and waits for its end. Both functions get the call's tag.
  func call<Value: Sendable>(
    _ begin: @escaping @Sendable (UInt64, @escaping (Result<Value, ClientFailure>) -> Void) -> Void,
    cancel: @escaping @Sendable (UInt64) -> Void
  ) async throws(ClientFailure) -> Value {
    let tag = engine.nextTag()
    let cancellation = Cancellation()
    let result: Result<Value, ClientFailure> = await withTaskCancellationHandler {
      await withCheckedContinuation { continuation in
        shared.submit {
          // The task may have been cancelled before it got here.
          guard !cancellation.hasCome.load(ordering: .relaxed) else {
            return continuation.resume(returning: .failure(.notSent(.abandoned)))
          }
          begin(tag) { continuation.resume(returning: $0) }
        }
      }
    } onCancel: {
      cancellation.hasCome.store(true, ordering: .relaxed)
      shared.submit { cancel(tag) }
    }
    return try result.get()
  }

  private final class Cancellation: Sendable { let hasCome = Atomic(false) }
}

/// The state of all clients with the same connections, which end with the last of them.
final class SharedLink: Sendable {
  let link: ClientLink
  let genesis: Genesis
  let session: @Sendable (Signer) -> ClientSession
  let keys = Mutex<Set<PublicKey>>([])
  private let isStarted = Atomic(false)

  init(
    _ link: ClientLink, _ genesis: Genesis, session: @escaping @Sendable (Signer) -> ClientSession
  ) {
    self.link = link
    self.genesis = genesis
    self.session = session
  }

  deinit { link.loop.stop() }

  /// Runs work on the link's thread, which starts with the first call.
  func submit(_ work: @escaping @Sendable () -> Void) {
    link.loop.submit(work)
    guard !isStarted.exchange(true, ordering: .relaxed) else { return }
    // Without a thread, the calls wait until they are cancelled.
    try? SystemThread { [link] in link.run() }.detach()
  }
}

/// The result of a request or read.
public struct ClientReply: Equatable, Sendable {
  public let result: [UInt8]
  /// The block that executed the request, or the last one in the state that was read.
  public let sequence: SequenceNumber
  /// Proof for others that the request was executed, with this result. Nil for a read.
  public let receipt: Receipt?

  init(
    _ completion: ClientSession.Completion, _ receipt: Receipt?
  ) throws(ClientFailure) {
    switch completion {
    case .executed(let result, let sequence), .answered(let result, let sequence):
      self.result = result
      self.sequence = sequence
      self.receipt = receipt
    case .executedWithoutResult(let sequence): throw .resultTooLong(at: sequence)
    case .declined(let reason): throw .declined(reason: reason)
    case .superseded: throw .superseded
    case .unknown: throw .unknown
    case .unanswered(let refusal): throw .unanswered(refusal)
    case .notTaken(let objection): throw .notSent(objection)
    }
  }
}

/// The reason why a client has no result.
public enum ClientFailure: Error, Hashable, Sendable, CustomStringConvertible {
  /// Nothing was sent, or the network doesn't permit the key.
  case notSent(ClientSession.Objection)
  /// The application refuses the request.
  case declined(reason: String)
  /// It is unknown whether the request was executed.
  case unknown
  /// Another client used the same key at the same time. The request may have been executed before, but
  /// won't be any more.
  case superseded
  /// The request was executed, but its result is too long for a reply.
  case resultTooLong(at: SequenceNumber)
  /// No replica answered the read.
  case unanswered(Refusal?)

  public var description: String {
    switch self {
    case .notSent(.forbidden): "\(ClientSession.Objection.forbidden)"
    case .notSent(let objection): "nothing was sent: \(objection)"
    case .declined(""): "the application refuses the request; see its documentation"
    case .declined(let reason): "the application refuses the request: \(reason)"
    case .unknown: "it is unknown whether the request was executed; read the state to find out"
    case .superseded: "another client uses the same key; give each client its own"
    case .resultTooLong(let sequence):
      "the request was executed in block \(sequence), but its result is too long for a reply"
    case .unanswered(let refusal):
      "no replica answered\(refusal.map { ": \($0)" } ?? ""); try again later"
    }
  }
}
