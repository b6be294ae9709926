import Synchronization
import Witan
import WitanText

/// A replica of an application on this machine, with its disk, network and threads.
///
/// ```swift
/// let node = try Node(Guestbook(), configuration)  // no side effects yet
/// try await node.run()                             // until the task is cancelled
/// ```
public final class Node<App: ReplicatedApplication>: Sendable {
  /// The application in its first state.
  let application: Deployment
  private let solver: (any NodeSolver)?
  package let configuration: NodeConfiguration
  let identity: ReplicaID
  /// A request may arrive twice: from its client, and in a block.
  private let verified = VerificationCache(capacity: 1 << 16)
  let mailbox = Mailbox()
  let published = PublishedState()
  private let inspections = Inspections()
  private let watch: ExecutionWatch
  let localConnections = LocalConnections()
  /// The error with which the node has ended. Calls that wait for the node throw it, too.
  private let failure = Mutex<(any Error)?>(nil)
  let clients = Mutex(Clients())

  /// Has no side effects. Throws if the configuration can't work, or the genesis is of another
  /// application.
  public convenience init(_ application: App, _ configuration: NodeConfiguration) throws {
    try configuration.genesis.require(application: App.settings.name)
    try self.init(
      from: Deployment(application, revision: Int(configuration.genesis.parameters.revision)),
      configuration)
  }

  package init(from application: Deployment, _ configuration: NodeConfiguration) throws {
    keepFoundationConformances()
    let identity = try configuration.id
    guard
      configuration.genesis.mayLackFirstState(application)
        || application.root == configuration.genesis.applicationRoot
    else {
      throw WitanError(
        "the application's first state isn't the one that the genesis names",
        remedy: "start it as the other members do")
    }
    solver = try configuration.makeSolver(for: application)
    watch = ExecutionWatch(log: configuration.log)
    var watched = application
    watched.observer = { [watch] in watch.observe($0) }
    self.application = watched
    self.configuration = configuration
    self.identity = identity
  }

  /// Runs the node until the task is cancelled. Then it finishes what it is writing, closes its
  /// connections, and returns.
  ///
  /// Throws if the node can't start, or if a write to the disk fails. It also throws if it is
  /// cancelled while a command hangs; that thread then runs until the process ends. A node runs
  /// only once: create another one to start again.
  public func run() async throws {
    guard published.begin() else {
      throw WitanError("this node has already run", remedy: "create another one")
    }
    try await withTaskCancellationHandler {
      try await withCheckedThrowingContinuation { (end: CheckedContinuation<Void, any Error>) in
        do {
          try SystemThread { [self] in end.resume(with: Result { try supervise() }) }.detach()
        } catch { end.resume(throwing: error) }
      }
    } onCancel: { [mailbox] in
      mailbox.stop()
    }
  }

  /// Runs the replica on another thread, and watches it until it ends.
  private func supervise() throws {
    let outcome = ConditionLock<Result<Void, any Error>?>(nil)
    try SystemThread(named: "witan-replica", stackBytes: ReplicaLoop.stackBytes) { [self] in
      let result = Result { try serve() }
      if case .failure(let error) = result { failure.withLock { $0 = error } }
      inspections.close()
      outcome.enter { $0 = result }
    }.detach()
    while true {
      if let result = outcome.wait(until: SystemClock.uptime + ExecutionWatch.period, for: { $0 }) {
        return try result.get()
      }
      let stuck = watch.look()
      published.update { $0.stuckBlock = stuck }
      guard let stuck, mailbox.isStopping else { continue }
      throw WitanError.environment(
        "the node stops while the application still executes block \(stuck)",
        remedy: ExecutionWatch.remedy)
    }
  }

  private func serve() throws {
    let configuration = configuration
    defer {
      configuration.storage.close()
      published.finish()
      clients.withLock { $0 = Clients() }
    }
    let records = try openJournal()
    if records == nil {
      configuration.log(
        .critical,
        "the journal is missing, damaged or too old, and will be kept aside: the replica follows the others, and doesn't vote until that is safe"
      )
    }
    let worker = StateWorker(
      PatientStorage(storage: configuration.storage, published: published, log: configuration.log),
      cacheBytes: configuration.cacheBytes)
    worker.store.publishIndexSize()
    let host = try Host(
      genesis: configuration.genesis, from: configuration.checkpoint, identity: identity,
      signer: Signer(configuration.key), scheme: .remembered(verified),
      journal: records ?? [],
      hasLostVotes: records == nil,
      nonce: .random(in: 0 ... .max), pages: worker.pages, at: SystemClock.now,
      application: application)
    let transport = try configuration.makeTransport()
    let mailbox = mailbox
    let address = try transport.start { mailbox.append($0) }
    defer { transport.stop() }
    configuration.log(.notice, "\(identity) of \(configuration.genesis.name) listens at \(address)")
    published.update { $0.address = address }
    let loop = try ReplicaLoop(
      host, worker, solver, configuration, transport: transport, mailbox: mailbox,
      published: published,
      inspections: inspections, watch: watch, local: localConnections)
    try loop.keepHistory(as: configuration, journal: records ?? [])
    try loop.run(replacingJournal: records?.isEmpty ?? true)
  }

  private func openJournal() throws -> [Journal.Record]? {
    let genesis = configuration.genesis
    let owner = Journal.Owner(genesis: genesis.digest, replica: identity)
    let stored = try openStorage()
    let isRecovered = stored?.first == Journal.Owner(successor: genesis.digest).record
    if stored == [] || isRecovered, JournalMemory(of: owner.record)?.ends.mayHaveVoted == true {
      throw WitanError(
        "the data folder is newly initialised, but \(identity) has run in this network before",
        remedy:
          "give its earlier folder, or an empty one if that is lost; to begin anew, create another genesis"
      )
    }
    if stored == [], genesis.predecessor != nil,
      genesis.members.members.contains(where: { $0.key == configuration.key.publicKey })
    {
      throw WitanError(
        "the genesis continues another network, and an empty folder can't show that it does so truthfully",
        remedy: DataFolder.remedy)
    }
    let records: [Journal.Record]?
    do { records = try stored.map(owner.records) } catch {
      throw error == .unknownFormat
        ? WitanError.environment(
          "\(error)", remedy: "run the version of Witan that wrote it, or a later one")
        : WitanError(
          "\(error)", remedy: "give \(identity) its own data, or an empty folder if that is lost")
    }
    if isRecovered, let stored {
      _ = try configuration.storage.replaceJournal(with: [owner.record] + stored.dropFirst())
    }
    // A node also starts with a full disk.
    try? (configuration.storage as? DataFolder)?.remember(genesis)
    return records
  }

  private func openStorage() throws -> [[UInt8]]? {
    let genesis = configuration.genesis
    guard let folder = configuration.storage as? DataFolder else {
      return try configuration.storage.open()
    }
    let stored = try folder.open(for: configuration.key)
    guard genesis.predecessor != nil, let former = folder.genesis, former != genesis,
      let records = stored,
      records.first.flatMap(Journal.Owner.network) == former.digest
    else { return stored }
    let next = try folder.enter(
      genesis, from: former, journal: records,
      with: configuration.formerApplication?(former) ?? application)
    configuration.log(
      .notice, "the genesis follows from this folder, and the node continues under it")
    return next
  }

  // MARK: Observing

  /// The node's present state.
  public var status: NodeStatus { published.status }

  /// Events of the replica from now on. If they aren't read, the oldest ones are dropped.
  public func reports(buffering count: Int = 1_024) -> AsyncStream<Report> {
    published.reports.stream(buffering: count)
  }

  /// Runs `body` on the replica's thread, and waits for its result. Nil if that thread doesn't
  /// answer in time. Votes wait meanwhile, so `body` should only copy values.
  package func inspect<Value: Sendable>(
    within time: Micros = .seconds(2), _ body: @escaping @Sendable (inout Host) -> Value
  ) -> Value? {
    let result = ConditionLock<Value?>(nil)
    guard status.isRunning, inspections.count < 256 else { return nil }
    enqueue { host in result.enter { $0 = body(&host) } }
    return result.wait(until: SystemClock.uptime + time) { $0 }
  }

  func enqueue(
    _ body: @escaping @Sendable (inout Host) -> Void,
    orElse cancel: @escaping @Sendable () -> Void = {}
  ) {
    inspections.append((body, cancel))
    mailbox.append(.wake)
  }

  /// Runs `body` on the replica's thread, once the node has started.
  func withHost<Value: Sendable>(_ body: @escaping @Sendable (inout Host) -> Value) async throws
    -> Value
  {
    let (values, continuation) = AsyncStream<Value>.makeStream()
    enqueue {
      continuation.yield(body(&$0))
    } orElse: {
      continuation.finish()
    }
    for await value in values { return value }
    try Task.checkCancellation()
    throw failure.withLock { $0 }
      ?? WitanError("the node has stopped", remedy: "create another one")
  }

  /// Passes a request to this replica and to all others, as its client would.
  package func submit(_ request: Verified<Request>) { mailbox.append(.submitted(request)) }
}
