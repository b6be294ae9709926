import Witan
import WitanDraw
import WitanSimulation
import WitanStore

/// Simulates the users of the reference consortium, and records the times of their calls.
///
/// Three organisations call through their own members, over links that work like TCP. The users of
/// the first two have a key each, and those of the third share one, as at a door.
struct ConsortiumCalls {
  enum Kind: String, CaseIterable {
    case command
    case transaction
    case receipt = "command with a receipt"
    case claim = "command with a claim"
    case row
    case range
    /// It is timed from the result of the command that has emitted it.
    case event = "event, after its command's result"
  }

  private enum Purpose {
    case user(Kind, organisation: Int, began: Micros)
    case followingEvents(organisation: Int)
    case expensive(client: Int)
  }

  private struct Organisation {
    let clients: Range<Int>
    var nextCall: Micros = 0
    var cursor = EventCursor.start
    /// The commands whose events haven't arrived yet.
    var unseen: [(block: SequenceNumber, ended: Micros)] = []

    var sharesKey: Bool { clients.count == 1 }
  }

  /// Each member leads at least twice in this time.
  private static let span = Micros.minutes(2)
  /// The mean time between the calls of one organisation.
  private static let gap = Micros.milliseconds(200)
  /// The kinds of 25 average calls.
  private static let mixture = [
    (Kind.command, 11), (.transaction, 2), (.receipt, 1), (.claim, 1), (.row, 8), (.range, 2),
  ].flatMap { repeatElement($0, count: $1) }
  /// The users of an organisation who make nine tenths of its calls. The other keys mostly rest.
  private static let activeUsers = 8

  private(set) var ownKeys: [Kind: StoreLoad.Tally] = [:]
  private(set) var sharedKey: [Kind: StoreLoad.Tally] = [:]
  private(set) var failures = 0

  private let scenario: Scenario
  private var cluster: Cluster
  private var draw: Draw
  private var organisations: [Organisation] = []
  private var open: [UInt64: Purpose] = [:]
  private var lastTag: UInt64 = 0

  /// `addFault` may make member 0 faulty, which leads first and is no organisation's own.
  init(addFault: (inout Scenario) -> Void) throws {
    var scenario = Scenario.consortium()
    scenario.links = .streams
    scenario.gateways = [AdmissionLimits.keysPerLink, AdmissionLimits.keysPerLink, 1]
    scenario.through = [1, 2, 3]
    let keys = scenario.gateways.reduce(0, +)
    scenario.clients = keys + 2
    addFault(&scenario)
    self.scenario = scenario
    var configuration = scenario.configuration
    configuration.clientsChangeNodes = false
    configuration.watch = [.clients]
    cluster = try Cluster(configuration)
    cluster.plan(scenario.faults)
    draw = Draw(seed: scenario.seed)

    for (index, size) in scenario.gateways.enumerated() {
      let first = organisations.last?.clients.upperBound ?? 0
      organisations.append(Organisation(clients: first..<first + size))
      followEvents(for: index)
    }
    for client in keys..<scenario.clients { try makeExpensiveCall(as: client) }
    try run()
  }

  private var awaitsUsers: Bool {
    open.values.contains { if case .user = $0 { true } else { false } }
  }

  private mutating func run() throws {
    while cluster.now < Self.span || awaitsUsers {
      for index in organisations.indices {
        while organisations[index].nextCall <= cluster.now, cluster.now < Self.span {
          try makeUsersCall(in: index)
          let gap = Micros(draw.sample(.exponential(mean: Self.gap.rawValue)))
          organisations[index].nextCall = organisations[index].nextCall + gap
        }
      }
      cluster.run(for: .milliseconds(5))
      for observation in cluster.takeObservations() {
        if case .finished(let call) = observation.event { try onFinished(call) }
      }
    }
  }

  // MARK: Calls

  private mutating func ask(_ call: ClientCall, as client: Int, for purpose: Purpose) {
    lastTag += 1
    open[lastTag] = purpose
    cluster.ask(client, .call(call, tag: lastTag, timeout: .minutes(2)))
  }

  private mutating func writes(_ count: Int) -> [KeyValueStore.Command] {
    (0..<count).map { _ in .put(key: [draw.integer(in: 0...255)], value: lastTag.encoded) }
  }

  private mutating func makeUsersCall(in organisation: Int) throws {
    let keys = organisations[organisation].clients
    // A user waits for one call before making the next, so another user makes this one.
    let free = keys.filter { cluster.clients[$0].unfinished == 0 }
    let users = draw.chance(0.9) ? Array(free.prefix(Self.activeUsers)) : free
    let client = draw.pick(users) ?? keys.lowerBound
    let kind = draw.pick(Self.mixture) ?? .command
    let call: ClientCall
    switch kind {
    case .command: call = try .submit(writes(1))
    case .transaction: call = try .submit(writes(3))
    case .receipt: call = try .submit(writes(1), withReceipt: true)
    case .claim:
      let time = min(Micros(draw.sample(scenario.solverTime ?? .fixed(0))), .seconds(20))
      call = try .submit([KeyValueStore.Command.solve(lastTag, taking: time)])
    case .row:
      // A door reads a row as a range, which its own node answers.
      let row = KeyValueStore.values[[draw.integer(in: 0...255)]]
      call = organisations[organisation].sharesKey ? .read(row.range, limit: 1) : .read(row)
    case .range, .event: call = .read(KeyValueStore.values.all.range, limit: 10)
    }
    ask(call, as: client, for: .user(kind, organisation: organisation, began: cluster.now))
  }

  private mutating func followEvents(for index: Int) {
    ask(
      .events(after: organisations[index].cursor), as: organisations[index].clients.lowerBound,
      for: .followingEvents(organisation: index))
  }

  private mutating func makeExpensiveCall(as client: Int) throws {
    ask(try .submit(writes(scenario.operations)), as: client, for: .expensive(client: client))
  }

  // MARK: Results

  private mutating func onFinished(_ call: FinishedCall) throws {
    guard let purpose = open.removeValue(forKey: call.tag) else { return }
    let outcome = try? call.result.get()
    if outcome == nil { failures += 1 }
    switch purpose {
    case .user(let kind, let index, let began):
      guard let outcome else { return }
      record(call.time - began, of: kind, in: index)
      guard kind == .command else { return }
      organisations[index].unseen.append((outcome.block, call.time))
      recordSeenEvents(in: index, at: call.time)
    case .followingEvents(let index):
      if let batch: EventBatch<Never> = try outcome?.value(or: Never.self) {
        organisations[index].cursor = batch.cursor
        recordSeenEvents(in: index, at: call.time)
      }
      followEvents(for: index)
    case .expensive(let client): try makeExpensiveCall(as: client)
    }
  }

  private mutating func recordSeenEvents(in index: Int, at now: Micros) {
    let seen = organisations[index].cursor.block
    for (block, ended) in organisations[index].unseen where block <= seen {
      record(now - ended, of: .event, in: index)
    }
    organisations[index].unseen.removeAll { $0.block <= seen }
  }

  private mutating func record(_ time: Micros, of kind: Kind, in organisation: Int) {
    let seconds = Double(time.rawValue) / 1e6
    if organisations[organisation].sharesKey {
      sharedKey[kind, default: StoreLoad.Tally()].latencies.append(seconds)
    } else {
      ownKeys[kind, default: StoreLoad.Tally()].latencies.append(seconds)
    }
  }
}
