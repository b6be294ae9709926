import Witan
import WitanDraw
import WitanEvents

/// A cluster of shipped replicas on a simulated network: one thread, virtual time, one seed.
///
/// ```swift
/// var cluster = try Cluster(.init(replicas: 4, seed: 1))
/// cluster.submit(.put(key: [1], value: [2]))
/// cluster.run(for: .seconds(1))
/// print(cluster.replicas[0].executed)
/// ```
///
/// Nodes are numbered: machines first (one for each replica, then the second machines of twins),
/// then clients.
///
/// The cluster passes each event to the part that owns its state: the `Fabric` (time, network and
/// observations), the `Machines`, the `Clients`, the `FaultPlan` and the `Attackers`.
package struct Cluster: Sendable {
  package internal(set) var configuration: Configuration
  /// The genesis of its network.
  package let genesis: Genesis
  package let scheme: SignatureScheme
  /// The prices of work, and whether there are any: read with every message.
  let costs: Costs
  let hasCosts: Bool
  /// The number of packets of one sender that may wait for a machine's cores.
  let queueLimit: Int
  /// The application in its first state.
  package let application: Deployment
  let draw: Draw

  var fabric: Fabric
  package var machines = Machines()
  package var clients: Clients
  var administration: Administration
  var faultPlan: FaultPlan
  var attackers = Attackers()
  /// Nil unless the hosts are checked against the specification.
  var conformance: Conformance?
  /// Nil until a key is replaced.
  var connectionKeys: ConnectionKeys?
  package var connections: (any SimulatedConnections)?

  /// Creates a cluster, and starts its replicas.
  package init(_ configuration: Configuration) throws {
    self.configuration = configuration
    costs = configuration.costs
    hasCosts = configuration.costs != .free
    queueLimit =
      4 * Int(min(configuration.parameters.window, 1_024)) + 64
    draw = Draw(seed: configuration.seed)
    let authority = SimulatedAuthority(seed: configuration.seed)
    scheme =
      configuration.usesRealSignatures ? .remembered(VerificationCache()) : .simulated(authority)

    var used = 0
    func keys(_ count: Int) -> [Signer] {
      used += count
      return Self.signers(used - count..<used, configuration, authority: authority)
    }
    let replicas = keys(configuration.names)
    var callers = keys(configuration.clients)
    for (index, key) in zip(callers.indices, configuration.application.workload.clientKeys) {
      callers[index] =
        configuration.usesRealSignatures ? Signer(key) : authority.signer(for: key.publicKey)
    }
    administration = Administration(keys(max(1, configuration.administrators)))
    let first: Genesis
    let disk: Disk
    (first, application) = try Self.beginning(
      configuration, replicas, callers, administration, scheme: scheme)
    (genesis, disk) = try configuration.origin.network(after: first, with: application)
    clients = Clients(
      callers, of: application.settings, genesis: genesis, scheme: scheme,
      firstNumber: configuration.successor == nil ? 1 : 1 << 62,
      firstTime: configuration.origin.time, perAddress: configuration.clientsPerAddress)
    let names = Array(replicas.indices) + Self.twins(configuration).filter { $0 < replicas.count }
    fabric = Fabric(configuration, names: names.map { ReplicaID(UInt32($0)) }, draw: draw)
    faultPlan = FaultPlan(draw: draw)

    for name in names { try addMachine(with: replicas[name], on: disk) }
    cast(configuration.adversaryRoles)
    if configuration.isChecked { beginConformance() }
    for index in machines.indices where machines[index].isUp { perform(at: index) }
    if configuration.keepsLog { fabric.log.start(ClusterRecorder(of: self)) }
  }

  private mutating func addMachine(with signer: Signer, on disk: consuming Disk) throws {
    let index = machines.count
    disk.journal += configuration.origin.records(
      of: fabric.names[index], signer: signer, in: genesis)
    let awaitsUpgrade =
      configuration.successor == nil && application.revision < application.settings.revision
    var machine = try Machine(
      id: fabric.names[index], signer: signer, genesis: genesis, scheme: scheme,
      application: application,
      beginningWith: awaitsUpgrade ? application.predecessor : nil,
      disk: disk, clock: LocalClock(from: configuration.origin.time),
      diskDraw: draw.split("machine", UInt64(index)))
    machine.solver = configuration.solver(of: index)
    machine.disk.syncTime = configuration.usualSyncTime
    // Offset the twin's clock so that the two copies propose different blocks.
    if index >= fabric.homes.count { machine.clock.step(by: Self.twinOffset) }
    if configuration.asleep.contains(index) { machine.state = .down }
    machines.append(machine)
    configureHost(at: index)
  }

  /// The genesis, and the application in its first state.
  private static func beginning(
    _ configuration: Configuration, _ replicas: [Signer], _ clients: [Signer],
    _ administration: Administration, scheme: SignatureScheme
  ) throws -> (Genesis, Deployment) {
    var configuration = configuration
    configuration.administratorKeys = administration.administrators.map(\.publicKey)
    configuration.firstFollowers = replicas.indices.suffix(configuration.followers).map {
      Member(id: ReplicaID(UInt32($0)), key: replicas[$0].publicKey, power: 0)
    }
    let members = replicas.prefix(configuration.replicas).enumerated().map { index, signer in
      Member(
        id: ReplicaID(UInt32(index)), key: signer.publicKey,
        power: configuration.powers.indices.contains(index) ? configuration.powers[index] : 1)
    }
    let (genesis, application) = try configuration.application.workload.beginning(
      configuration, members: members, clients: clients.map(\.publicKey), scheme: scheme)
    return (configuration.successor ?? genesis, application)
  }

  /// The offset of the second twins' clocks, in microseconds.
  private static let twinOffset: Int64 = 1_000

  /// The replicas with two machines: those of the configuration, and those with the twins
  /// adversary.
  private static func twins(_ configuration: Configuration) -> [Int] {
    let roles = configuration.adversaryRoles.filter { $0.adversary == Adversaries.twin }
    return Array(NodeSet(configuration.twins.map { Int($0.rawValue) } + roles.flatMap(\.machines)))
  }

  /// The keys of the replicas, the clients, and of requests without a session.
  static func signers(
    _ indices: Range<Int>, _ configuration: Configuration, authority: SimulatedAuthority
  ) -> [Signer] {
    indices.map { UInt64($0) }.compactMap { index in
      guard configuration.usesRealSignatures else { return authority.signer(index) }
      var seed = ByteWriter()
      seed.write(configuration.seed)
      seed.write(index)
      return Ed25519.SecretKey(seed: SHA256.hash(seed.bytes).bytes).map { Signer($0) }
    }
  }

  // MARK: Inspecting

  package var now: Micros { fabric.now }

  /// The number of events so far.
  package var events: UInt64 { fabric.events }

  /// The number of delivered messages.
  package var delivered: Int { fabric.delivered }

  /// The traffic, and the digest of the event log.
  package var statistics: TrafficStatistics {
    get { fabric.log.statistics }
    _modify { yield &fabric.log.statistics }
  }

  /// The kinds of observation to keep.
  package var watch: Watch {
    get { fabric.log.watch }
    set { fabric.log.watch = newValue }
  }

  /// The number of requests in a recent block.
  func requests(at sequence: SequenceNumber, of machine: Int) -> Int {
    machines[machine].host.decision(at: sequence)?.block.requests.count ?? 0
  }

  /// The replicas by machine, including crashed ones.
  package var replicas: [Replica] { machines.map(\.host.engine.replica) }

  /// The applications with their states, by machine.
  package var applications: [Deployment] { machines.map(\.host.application) }

  /// Whether each machine is running or suspended.
  package var liveness: [Bool] { machines.map(\.isUp) }

  /// The state root of each machine's application.
  package var stateRoots: [Digest] { machines.map(\.host.application.root) }

  package var machineCount: Int { machines.count }

  /// The replica ID of a machine.
  package func name(of machine: Int) -> ReplicaID { machines[machine].id }

  package func replica(at machine: Int) -> Replica { machines[machine].host.engine.replica }

  /// The number of pending requests at a machine.
  package func waitingRequests(at machine: Int) -> Int { machines[machine].host.waitingRequests }

  /// The last sequence number executed by all replicas.
  package var executedByAll: SequenceNumber {
    machines.indices.reduce(SequenceNumber(.max)) {
      min($0, machines[$1].host.engine.replica.executed)
    }
  }

  /// Removes and returns the new observations.
  package mutating func takeObservations() -> [Observation] {
    var list: [Observation] = []
    fabric.log.take(into: &list)
    return list
  }

  /// Whether there are new observations. `mutating` only to avoid copying the cluster.
  package var hasObservations: Bool { mutating get { !fabric.log.observations.isEmpty } }

  /// Moves the new observations into a list, whose capacity is reused.
  package mutating func takeObservations(into list: inout [Observation]) {
    fabric.log.take(into: &list)
  }

  // MARK: Recording

  /// Records all events from now on, and those of pending observations. They are delivered in
  /// batches among the observations: see ``Observation/batch``.
  package mutating func record() {
    if statistics.recorder == nil { fabric.log.start(ClusterRecorder(of: self)) }
    fabric.log.isRecording = true
  }

  /// Stops recording, and returns the events since the last batch.
  package mutating func endRecord(with verdict: [Event] = []) -> [Event] {
    fabric.log.endRecord(with: verdict, at: fabric.now)
  }

  // MARK: Time

  package mutating func run(for span: Micros) { run(until: fabric.now + span) }

  package mutating func run(until limit: Micros) {
    while let time = fabric.queue.nextTime(), time <= limit { step() }
    fabric.now = max(fabric.now, limit)
  }

  /// Runs until a time, or until a condition holds; returns whether it holds.
  @discardableResult
  package mutating func run(until limit: Micros, or isDone: (Cluster) -> Bool) -> Bool {
    while let time = fabric.queue.nextTime(), time <= limit {
      if isDone(self) { return true }
      step()
    }
    fabric.now = max(fabric.now, limit)
    return isDone(self)
  }

  /// The time of the next event; nil if there is none.
  package mutating func nextTime() -> Micros? { fabric.queue.nextTime() }

  /// Advances the time without events.
  mutating func wait(until moment: Micros) {
    assert(
      fabric.queue.nextTime().map { $0 > moment } ?? true, "something happens before \(moment)")
    fabric.now = max(fabric.now, moment)
  }

  /// Processes the next event; returns false if there is none.
  @discardableResult
  package mutating func step() -> Bool {
    guard let (time, ticket) = fabric.queue.next() else { return false }
    fabric.now = time
    fabric.events &+= 1
    guard let event = ScheduledEvent(ticket: ticket) else { return true }
    switch event.kind {
    case .delivery: arrive(event)
    case .receipt: receive(event)
    case .alarm: wake(event)
    case .turn: takeTurn(event)
    case .task: endTask(event)
    case .clientAlarm: clients.wake(event.node, on: &fabric)
    case .brokenConnection: ask(event.node, .disconnected(fabric.names[Int(event.number)]))
    case .clientTurn:
      clients.takeTurn(event, executed: machines[0].host.engine.replica.executed, on: &fabric)
    case .adversary: wakeAdversary(event)
    case .planned: changeFault(event)
    case .flood: continueFlood(event)
    case .verified: endVerifying(event)
    }
    return true
  }
}
