import Witan
import WitanRollup
import WitanSimulation

/// An L1 that is a PBFT cluster, with the rollup's contracts as its application.
///
/// ```
///   transaction ─ signed request ─▶ 4 replicas execute ─▶ 2 have executed ─▶ contracts
///   a keeper's request at every interval, so that there are blocks that advance the time
/// ```
///
/// The cluster runs in the rollup's virtual time. A block is decided when f + 1 replicas have
/// executed it. The simulation then executes the same block, and must reach the state root of the
/// replicas' checkpoints.
struct ReplicatedL1: RollupL1 {
  /// A transaction and its progress.
  private struct Ticket: Sendable {
    let transaction: L1Transaction
    /// Nil until it is sent.
    var request: Request?
    /// The time of the next transmission.
    var due: Micros
  }

  static let replicas = 4
  private static let faulty = 1
  /// The slot of keeper requests.
  private static let noSlot = SlotNumber(.max)

  private var cluster: Cluster
  private(set) var contracts: Contracts
  private let interval: Micros
  /// The longest time to wait for a block that is due.
  private let grace: Micros
  private let keeper: Signer
  private(set) var nextTime: Micros
  private(set) var knownSince: Micros = 0
  private var tickets: [Ticket] = []
  private var numbers: [PublicKey: UInt64] = [:]
  /// Replicas that executed blocks which aren't followed yet.
  private var executedBy: [SequenceNumber: (execution: Execution, machines: Set<Int>)] = [:]
  private var followed: SequenceNumber = 0
  /// State roots at checkpoints, which must be equal at all replicas.
  private var roots: [SequenceNumber: Digest] = [:]
  private var observations: [Observation] = []

  /// The replicas' state differs from the contracts, so the run is invalid.
  struct Diverged: Error, CustomStringConvertible {
    let sequence: SequenceNumber

    var description: String {
      "the replicas of L1 have another state at block \(sequence) than who follows them"
    }
  }

  init(_ contracts: Contracts, _ scenario: RollupScenario, keeper: Signer) throws {
    var configuration = Cluster.Configuration(replicas: Self.replicas, seed: scenario.seed)
    configuration.application = SimulatedApplication("contracts", contracts, operations: [])
    configuration.conditions.quality.latency = scenario.latency
    configuration.watch = [.seam]
    configuration.asleep = NodeSet(0..<scenario.l1Offline)
    configuration.parameters.checkpointInterval = 16
    configuration.parameters.window = 32
    // Results are a byte. A proof of many epochs can be as large as a block: some 300 bytes per
    // slot.
    configuration.parameters.replyByteLimit = 64
    let room = min(1_000 * contracts.rules.timetable.slotsPerEpoch, UInt64(Bounds.blockBytes))
    configuration.parameters.blockByteLimit = max(
      configuration.parameters.blockByteLimit, UInt32(room))
    configuration.parameters.requestByteLimit = configuration.parameters.blockByteLimit
    configuration.parameters.sessionLimit = UInt32(clamping: max(4_096, scenario.validators + 8))
    cluster = try Cluster(configuration)
    self.contracts = contracts
    self.keeper = keeper
    interval = scenario.l1Interval
    grace = min(scenario.l1Interval, scenario.slot) / 8
    nextTime = interval
  }

  /// Decided blocks are final.
  var final: Contracts { contracts }

  var completeUntil: Micros { cluster.now }

  var isPrompt: Bool { true }

  func underway(by time: Micros) -> [RollupHeader] {
    tickets.filter { $0.transaction.notBefore <= time }.compactMap(\.transaction.header)
  }

  /// There are no fees.
  var feesPaid: Int128 { 0 }

  mutating func submit(_ transaction: L1Transaction) {
    tickets.append(Ticket(transaction: transaction, due: transaction.readyAt))
  }

  /// Returns past results, and then those of the block that is due as soon as it is decided.
  mutating func advance() throws -> [L1Result] {
    var results: [L1Result] = []
    try run(until: nextTime, into: &results)
    let tick = nextTime
    // One pending keeper request is enough.
    if !tickets.contains(where: { $0.transaction.slot == Self.noSlot }) {
      submit(
        L1Transaction(
          sender: nil, signer: keeper, calls: [.publish([])], slot: Self.noSlot, notBefore: tick,
          sentAt: tick))
    }
    nextTime = tick + interval
    return results + (try settle())
  }

  /// A cluster that makes no progress is waited for at most an eighth of an interval.
  mutating func settle() throws -> [L1Result] {
    var results: [L1Result] = []
    let now = cluster.now
    try run(until: now + grace, into: &results) { $0.allSatisfy { $0.transaction.readyAt > now } }
    return results
  }

  private mutating func run(
    until limit: Micros, into results: inout [L1Result],
    orDone isDone: ([Ticket]) -> Bool = { _ in false }
  ) throws {
    while true {
      send()
      if isDone(tickets) { return }
      guard let next = nextMoment(), next <= limit else { break }
      if let event = cluster.nextTime(), event <= next {
        cluster.step()
        try follow(into: &results)
      } else {
        cluster.run(until: next)
      }
    }
    cluster.run(until: limit)
  }

  /// The time of the next event in the cluster, or of the next transmission.
  private mutating func nextMoment() -> Micros? {
    let now = cluster.now
    // Cached, since the run needs it at every step.
    var sending: Micros?
    for ticket in tickets where ticket.due > now {
      sending = min(ticket.due, sending ?? ticket.due)
    }
    guard let event = cluster.nextTime() else { return sending }
    return min(event, sending ?? event)
  }

  /// Sends pending transactions, one per sender at a time: a request that overtakes an earlier one
  /// of its session would void it. A rollup block also waits for its predecessor.
  private mutating func send() {
    let now = cluster.now
    for index in tickets.indices where tickets[index].due <= now {
      let transaction = tickets[index].transaction
      if let request = tickets[index].request {
        // Repeat the request to all replicas.
        cluster.send(request, to: Self.everyone)
      } else {
        let key = transaction.signer.publicKey
        guard !tickets.contains(where: { $0.request?.client == key }), isNext(transaction) else {
          continue
        }
        let number = numbers[key, default: 0] + 1
        numbers[key] = number
        let request = Request(
          number: number, expiry: followed.advanced(by: 1 << 15),
          operations: transaction.calls.map(\.encoded), signer: transaction.signer,
          chain: cluster.genesis.digest)
        tickets[index].request = request
        cluster.send(request, to: Self.everyone)
      }
      tickets[index].due = now + interval
    }
  }

  /// Whether no earlier rollup block is pending. Blocks that can be processed only later don't
  /// count.
  private func isNext(_ transaction: L1Transaction) -> Bool {
    guard let own = transaction.header else { return true }
    return tickets.allSatisfy { ticket in
      guard let other = ticket.transaction.header, other.slot < own.slot else { return true }
      return ticket.transaction.notBefore > transaction.notBefore
    }
  }

  private static let everyone = (0..<UInt32(replicas)).map { ReplicaID($0) }

  /// Executes blocks that enough replicas have executed.
  private mutating func follow(into results: inout [L1Result]) throws {
    cluster.takeObservations(into: &observations)
    for observation in observations {
      switch observation.event {
      case .executed(let execution) where execution.sequence > followed:
        executedBy[execution.sequence, default: (execution, [])].machines.insert(observation.node)
      case .reached(let sequence, let root):
        try compare(root, at: sequence)
      default: break
      }
    }
    while let (execution, machines) = executedBy[followed.next], machines.count > Self.faulty {
      followed = followed.next
      executedBy[followed] = nil
      results.append(execute(execution))
      knownSince = cluster.now
      if execution.isCheckpoint { try compare(contracts.root, at: followed) }
    }
  }

  private mutating func compare(_ root: Digest, at sequence: SequenceNumber) throws {
    if let known = roots[sequence], known != root { throw Diverged(sequence: sequence) }
    roots[sequence] = root
    // Replicas that are further behind fetch a snapshot instead.
    roots = roots.filter { $0.key.advanced(by: 64) >= followed }
  }

  private mutating func execute(_ execution: Execution) -> L1Result {
    let block = L1Block(execution.header)
    let events = (try? contracts.begin(block)) ?? []
    var outcomes: [L1Outcome] = []
    for request in execution.requests {
      let result: Result<[ContractEvent], ContractRefusal>
      do throws(ContractRefusal) {
        result = .success(try contracts.perform(request, in: execution.header))
      } catch {
        result = .failure(error)
      }
      guard let index = tickets.firstIndex(where: { $0.request == request }) else { continue }
      let ticket = tickets.remove(at: index)
      outcomes.append(L1Outcome(transaction: ticket.transaction, result: result, fee: 0))
    }
    contracts.end(execution.header)
    return L1Result(
      block: block, time: cluster.now, events: events, outcomes: outcomes, takenBack: 0)
  }
}
