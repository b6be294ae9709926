import Testing
import WitanEvents
import WitanText

/// Replicas of an application on a network in memory, with latency, loss, partitions, crashes and
/// Byzantine members. They run the code of real nodes, on one thread and in virtual time.
///
/// ```swift
/// let network = try MockNetwork(Guestbook(), replicas: 4, byzantine: 1, loss: 0.1)
/// network.partition([0, 1], [2, 3])
/// let call = try network.send("Hello")
/// network.run(for: .seconds(5))
/// network.heal()
/// try network.result(of: call)
/// ```
///
/// Time passes only in ``run(for:)``, and while a call waits for its result. The simulator's
/// checkers watch each step, and a violation of safety fails the test. The same seed gives the same
/// run. See `Documentation/Test/MockNetwork.md`.
public final class MockNetwork<App: ReplicatedApplication> {
  /// The clients that can call. The first one is the default.
  public let clients: [TestClient]

  var cluster: Cluster
  let byzantine: Set<Int>
  private(set) var oracle: Oracle
  private let sought: Violation.Kind?
  /// The violations that were looked at.
  private var seen = 0
  private let location: SourceLocation
  private var recording: [WitanEvents.Event] = []
  /// The first violation.
  private(set) var failure: PropertyError?
  /// The blocks that each replica has executed.
  private(set) var executed: [[SequenceNumber: Block]]
  private(set) var results: [UInt64: Result<CallOutcome, ClientError>] = [:]
  var lastCall: UInt64 = 0
  var mailboxes: [Mailbox]
  var addressBooks: [AddressBook<ReplicaID>] = []
  /// Arrivals of the test's own messages and rounds of discovery, the next one last.
  private var agenda: [(time: Micros, action: (MockNetwork) -> Void)] = []

  /// Starts the replicas, which are numbered from 0.
  ///
  /// The last `byzantine` replicas take the `adversaries` in turn, and by default one replica takes each.
  /// An adversary is a value of your own, or a name from `witan simulate --adversary list`. Without any,
  /// Byzantine replicas lie and equivocate. `latency` is the time that each message takes, and `loss` the
  /// probability that it is lost.
  public convenience init(
    _ application: App, replicas: Int = 4, byzantine: Int? = nil,
    adversaries: [any AdversaryChoice] = [],
    latency: Duration = .milliseconds(10), loss: Double = 0,
    clients: [TestClient] = ["ada", "bob", "eve"], parameters: Parameters = .withoutDelays,
    seed: UInt64 = 1, sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    let count = byzantine ?? adversaries.count
    try require((1...1_024).contains(replicas), "replicas is \(replicas)", "give 1 to 1024")
    try require(
      (0..<replicas).contains(count), "byzantine is \(count)", "give 0 to \(replicas - 1)")
    let cast: [any AdversaryChoice] =
      adversaries.isEmpty ? ["liar", "equivocating-leader", "double-voter"] : adversaries
    // A misspelt name is an error even if no replica takes it.
    for adversary in cast { _ = try adversary.role(on: []) }
    let chosen = (0..<count).map { (replicas - count + $0, cast[$0 % cast.count]) }
    try self.init(
      application, replicas: replicas, adversaries: Dictionary(uniqueKeysWithValues: chosen),
      latency: latency, loss: loss, clients: clients, parameters: parameters, seed: seed,
      sourceLocation: sourceLocation)
  }

  /// Starts the replicas, with adversaries on chosen ones: `adversaries: [0: "equivocating-leader"]`.
  /// Replica 0 leads first.
  public init(
    _ application: App, replicas: Int = 4, adversaries: [Int: any AdversaryChoice],
    latency: Duration = .milliseconds(10), loss: Double = 0,
    clients: [TestClient] = ["ada", "bob", "eve"], parameters: Parameters = .withoutDelays,
    seed: UInt64 = 1, sourceLocation: SourceLocation = #_sourceLocation
  ) throws {
    keepFoundationConformances()
    try require((1...1_024).contains(replicas), "replicas is \(replicas)", "give 1 to 1024")
    try require(
      adversaries.count < replicas && adversaries.keys.allSatisfy((0..<replicas).contains),
      "the adversaries are on the replicas \(adversaries.keys.sorted())",
      "give some of 0 to \(replicas - 1), but not all")
    try require(
      !clients.isEmpty && Set(clients).count == clients.count, "clients is \(clients)",
      "give at least one, and each its own name")

    var configuration = Cluster.Configuration(replicas: replicas, seed: seed)
    configuration.application = SimulatedApplication(
      App.settings.name,
      workload: StepWorkload<App>(
        application: try Deployment(application), clients: clients, steps: [], tables: []))
    configuration.conditions.quality = try LinkQuality(checking: latency, loss)
    configuration.parameters = parameters
    configuration.clients = clients.count
    configuration.adversaryRoles = try adversaries.sorted { $0.key < $1.key }.map {
      try $0.value.role(on: [$0.key])
    }
    self.clients = clients
    byzantine = Set(adversaries.keys)
    sought = try .chosenByEnvironment()
    location = sourceLocation
    executed = Array(repeating: [:], count: replicas)
    mailboxes = Array(repeating: Mailbox(), count: replicas)
    cluster = try Cluster(configuration)
    oracle = Oracle(watching: &cluster)
    cluster.record()
    beginDiscovery()
  }

  // MARK: Replicas

  /// The replicas that aren't Byzantine.
  public var honest: [MockNode<App>] { filter { !$0.isByzantine } }

  /// The decided blocks, in order: those that any honest replica has executed.
  public var blocks: [Block] {
    let all = honest.reduce(into: [:]) { $0.merge(executed[$1.index]) { first, _ in first } }
    return all.sorted { $0.key < $1.key }.map(\.value)
  }

  /// Crashes a replica, which loses all that isn't on its disk.
  public func crash(_ replica: Int) { cluster.crash(machine: self[replica].index) }

  /// Starts a crashed replica again, from its disk.
  public func restart(_ replica: Int) throws {
    guard !self[replica].isRunning else {
      throw WitanError("replica \(replica) is running", remedy: "crash it first")
    }
    if let reason = cluster.restart(machine: self[replica].index) {
      throw Cluster.RestartError.unfit(self[replica].id, reason)
    }
  }

  /// Starts all replicas that aren't running.
  public func start() throws { for node in self where !node.isRunning { try restart(node.index) } }

  // MARK: Links

  /// Splits the replicas into groups that can't reach each other, in addition to earlier partitions.
  /// A replica in no group is alone. Clients still reach all replicas.
  public func partition(_ groups: [Int]...) {
    cluster.fabric.partition(groups.map { group in NodeSet(group.map { self[$0].index }) })
  }

  /// Ends all partitions, and gives all links the network's latency and loss again.
  public func heal() { cluster.fabric.heal() }

  /// Changes the latency and loss of the whole network, or of one replica's links.
  public func setLinks(of replica: Int? = nil, latency: Duration, loss: Double = 0) throws {
    let quality = try LinkQuality(checking: latency, loss)
    guard let replica else { return cluster.fabric.conditions.quality = quality }
    cluster.fabric.setQuality(quality, of: self[replica].index)
  }

  // MARK: Time

  /// The virtual time since the start.
  public var now: Duration { Duration(cluster.now) }

  public func run(for span: Duration) { _ = run(for: span) { false } }

  /// Runs until a condition holds, at most for a span. Returns whether it holds.
  public func run(for span: Duration, until isDone: () throws -> Bool) rethrows -> Bool {
    let limit = cluster.now + Micros(span)
    while true {
      observe()
      if try isDone() { return true }
      if let next = cluster.nextTime(), next <= Swift.min(limit, agenda.last?.time ?? limit) {
        cluster.step()
      } else if let next = agenda.last?.time, next <= limit {
        cluster.run(until: next)
        agenda.removeLast().action(self)
      } else {
        cluster.run(until: limit)
        return try isDone()
      }
    }
  }

  func schedule(at time: Micros, _ action: @escaping (MockNetwork) -> Void) {
    let place = agenda.lastIndex { $0.time > time }.map { $0 + 1 } ?? 0
    agenda.insert((time, action), at: place)
  }

  // MARK: Checks

  private func observe() {
    guard cluster.hasObservations else { return }
    let observations = cluster.takeObservations()
    oracle.watch(observations, in: &cluster)
    for observation in observations {
      switch observation.event {
      case .executed(let execution) where indices.contains(observation.node):
        executed[observation.node][execution.sequence] = execution.block
      case .finished(let call): results[call.tag] = call.result
      case .written(let events): recording += events
      default: break
      }
    }
    guard failure == nil, oracle.violationCount > seen else { return }
    seen = oracle.violationCount
    guard let violation = oracle.violations.counting(whenSeeking: sought).first else { return }
    let text = PropertyError(violation).message
    failure = PropertyError(violation)
    let advice = (try? timeline.save()).map { "\ntimeline: swift run witan dashboard \($0)" }
    Issue.record("\(text)\(advice ?? "")", sourceLocation: location)
  }

  /// Writes the run so far to a `.csv` file, which `witan dashboard FILE` shows as a timeline.
  public func save(to file: String) throws {
    guard file.hasSuffix(".csv") else {
      throw WitanError("\(file.quoted) doesn't end with .csv", remedy: "give a name like run.csv")
    }
    observe()
    try timeline.save(to: file)
  }

  private var timeline: [WitanEvents.Event] {
    var copy = cluster
    var verdict = ReplicaRecorder()
    verdict.now = cluster.now
    verdict.record(oracle.violations.verdictFirst(seeking: sought))
    return recording + copy.endRecord(with: verdict.events)
  }
}

extension MockNetwork: RandomAccessCollection {
  public var startIndex: Int { 0 }
  public var endIndex: Int { executed.count }

  public subscript(replica: Int) -> MockNode<App> {
    precondition(
      replica >= 0 && replica < endIndex,
      "there is no replica \(replica); give 0 to \(endIndex - 1)")
    return MockNode(network: self, index: replica)
  }
}

/// A ``MockNetwork`` of the key-value store, whose last nodes are Byzantine.
public func createTestNetwork(
  nodes: Int, byzantine: Int = 0, seed: UInt64 = 1,
  sourceLocation: SourceLocation = #_sourceLocation
) throws -> MockNetwork<KeyValueStore> {
  try MockNetwork(
    KeyValueStore(), replicas: nodes, byzantine: byzantine, seed: seed,
    sourceLocation: sourceLocation)
}

private func require(_ holds: Bool, _ problem: String, _ remedy: String) throws {
  if !holds { throw WitanError(problem, remedy: remedy) }
}

extension LinkQuality {
  fileprivate init(checking latency: Duration, _ loss: Double) throws {
    guard (0...1).contains(loss) else {
      throw WitanError("loss is \(loss)", remedy: "give a probability from 0 to 1, like 0.1")
    }
    guard latency >= .zero, latency <= .hours(1) else {
      throw WitanError(
        "latency is \(latency)", remedy: "give up to an hour, like .milliseconds(20)")
    }
    // Without any latency, replicas that answer each other could keep the time from passing.
    self.init(latency: .fixed(max(1, Micros(latency).rawValue)), loss: loss)
  }
}
