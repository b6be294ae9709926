import Witan
import WitanDraw
import WitanEvents
import WitanGossip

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
/// then clients, then followers.
public struct Cluster: Sendable {
  public let configuration: Configuration
  /// The genesis of its network.
  public let genesis: Genesis
  let scheme: SignatureScheme
  /// The prices of work, and whether there are any: read with every message.
  let costs: Costs
  let hasCosts: Bool
  /// The number of packets of one sender that may wait for a machine's cores.
  let queueLimit: Int
  /// The application in its first state.
  package let application: AnyReplicated
  package var machines = Machines()
  /// The machines of each replica.
  private(set) var homes: [[Int]]
  var queue = EventQueue()
  var packets = PacketStore()
  var network: Network
  /// The machines' keys in connections. Nil until a key is replaced.
  var connectionKeys: ConnectionKeys?
  package var connections: (any SimulatedConnections)?
  public internal(set) var now: Micros = 0
  /// The number of events so far.
  public private(set) var events: UInt64 = 0
  /// The number of delivered messages.
  public internal(set) var delivered = 0
  /// The traffic, and the digest of the event log.
  public package(set) var statistics = TrafficStatistics()
  package var clients: [ClientMachine] = []
  private(set) var clientIndices: [PublicKey: Int] = [:]
  var clientTimers: [ClientSession.Timer?] = []
  var freeClientTimers: [UInt32] = []
  /// The kinds of observation to keep.
  public var watch: Watch {
    didSet { observed = watch.union(statistics.recorder == nil ? [] : ClusterRecorder.watch) }
  }
  /// The kinds of observation to keep or record.
  private(set) var observed: Watch
  /// Observations from before the recorder started.
  private var early: [Observation] = []
  /// Whether recorded events are delivered.
  private var isRecording = false
  var observations: [Observation] = []
  /// Whether there are observations other than mere records.
  private(set) var hasNews = false
  var coalitions: [Coalition] = []
  /// The roles that begin after the start.
  var laterRoles: [AdversaryRole] = []
  /// The number of times that the set of faulty machines changed.
  var corruptions = 0 { didSet { if conformance != nil { exempt(faulty) } } }
  /// The machines whose bugs have let two states be certified.
  var discredited = NodeSet()
  /// Nil unless the hosts are checked against the specification.
  var conformance: Conformance?
  /// The gossip routers; nil in a full mesh.
  var gossipNetwork: GossipNetwork?
  /// Peer discovery; nil if nodes know their neighbours from the start.
  var discoveryNetwork: DiscoveryNetwork?
  var directMessages = Transport<DirectMessage>(.relay)
  var broadcasts: UInt64 = 0
  var lightClients: [Follower] = []
  var lineage: [EpochChange] = []
  var churns: [Churn] = []
  var sentMessages: UInt64 = 0
  var receivedMessages: [ReceivedMessage] = []
  var acquaintanceDraw: Draw
  let followerSigners: [Signer]
  var planned: [PlannedFault] = []
  var faults: [Fault] = []
  /// The last block with a reported ledger result.
  var accounted: SequenceNumber = 0
  /// The last reported partition of the machines.
  var parts: [Int] = []
  /// Sends the requests without a session, and is the administrator.
  private let bystander: Signer
  /// Whether the administrator has approved a change.
  var isGoverned = false
  private var nextNumber: UInt64 = 1
  let draw: Draw

  /// Creates a cluster, and starts its replicas.
  public init(_ configuration: Configuration) throws {
    self.configuration = configuration
    costs = configuration.costs
    hasCosts = configuration.costs != .free
    queueLimit =
      InboxRoom(members: configuration.replicas, parameters: configuration.parameters).replicaFrames
    watch = configuration.watch
    observed = configuration.watch.union(configuration.keepsLog ? ClusterRecorder.watch : [])
    draw = Draw(seed: configuration.seed)
    acquaintanceDraw = draw.split("acquaintance")
    let authority = SimulatedAuthority(seed: configuration.seed)
    scheme =
      configuration.usesRealSignatures ? .remembered(VerificationCache()) : .simulated(authority)
    let names = configuration.replicas + configuration.reserve
    var signers = Self.signers(
      0..<names + configuration.clients + 1 + configuration.followers, configuration,
      authority: authority)
    followerSigners = Array(signers.suffix(configuration.followers))
    signers.removeLast(configuration.followers)
    bystander = signers.removeLast()
    for (index, key) in zip(names..<signers.count, configuration.application.workload.clientKeys) {
      signers[index] =
        configuration.usesRealSignatures ? Signer(key) : authority.signer(for: key.publicKey)
    }
    (genesis, application) = try Self.beginning(
      configuration, signers, bystander.publicKey, scheme: scheme)
    let former = configuration.application.workload.predecessor(of: application.machine)
      .flatMap {
        configuration.successor == nil
          ? AnyReplicated($0, exclusive: configuration.exclusive) : nil
      }
    let twins = Self.twins(configuration).filter { $0 < names }
    homes = (0..<names).map { [$0] }
    for (index, name) in twins.enumerated() { homes[name].append(names + index) }
    let machineCount = names + twins.count
    network = Network(
      nodes: machineCount + configuration.clients + configuration.followers,
      conditions: configuration.conditions, draw: draw)
    for (index, name) in (Array(0..<names) + twins).enumerated() {
      var machine = try Machine(
        id: ReplicaID(UInt32(name)), signer: signers[name], genesis: genesis, scheme: scheme,
        application: application.replicated(judging: configuration.judging), beginningWith: former,
        diskDraw: draw.split("machine", UInt64(index)))
      machine.disk.syncTime = configuration.usualSyncTime
      // Offset the twin's clock so that the two copies propose different blocks.
      if index >= names { machine.clock.step(by: Self.twinOffset) }
      machines.append(machine)
    }
    for (index, signer) in signers.dropFirst(names).enumerated() {
      let session = ClientSession(
        genesis: genesis, signer: signer, timeOfDay: 0,
        firstNumber: configuration.successor == nil ? 1 : 1 << 62, scheme: scheme,
        proving: application.proofCheck)
      clients.append(ClientMachine(signer: signer, session: session))
      clientIndices[signer.publicKey] = index
    }
    for index in configuration.asleep where machines.indices.contains(index) {
      machines[index].state = .down
    }
    if case .gossip(let gossip) = configuration.topology { try beginGossip(gossip) }
    cast(configuration.adversaryRoles)
    for index in machines.indices where machines[index].isUp { perform(at: index) }
    if configuration.keepsLog { startRecorder() }
  }

  /// The genesis, and the application in its first state.
  private static func beginning(
    _ configuration: Configuration, _ signers: [Signer], _ administrator: PublicKey,
    scheme: SignatureScheme
  ) throws -> (Genesis, AnyReplicated) {
    var configuration = configuration
    configuration.administrators = [administrator]
    let members = signers.prefix(configuration.replicas).enumerated().map { index, signer in
      Member(
        id: ReplicaID(UInt32(index)), key: signer.publicKey,
        power: configuration.powers.indices.contains(index) ? configuration.powers[index] : 1)
    }
    let clients = signers.dropFirst(configuration.replicas + configuration.reserve)
    let (genesis, application) = try configuration.application.workload.beginning(
      configuration, members: members, clients: clients.map(\.publicKey), scheme: scheme)
    return (
      configuration.successor ?? genesis,
      AnyReplicated(application, exclusive: configuration.exclusive)
    )
  }

  /// The offset of the second twins' clocks, in microseconds.
  private static let twinOffset: Int64 = 1_000

  /// The replicas with two machines: those of the configuration, and those with the twins
  /// adversary.
  private static func twins(_ configuration: Configuration) -> [Int] {
    let cast = configuration.adversaryRoles.filter { $0.adversary == Twin.name }.flatMap(\.machines)
    return Array(NodeSet(configuration.twins.map { Int($0.rawValue) } + cast))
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

  /// The replicas by machine, including crashed ones.
  public var replicas: [Replica] { machines.map(\.host.engine.replica) }

  /// The key-value stores by machine; empty for another application.
  public var applications: [ByteStore] { machines.compactMap(\.host.application.store) }

  /// Whether each machine is running or suspended.
  public var liveness: [Bool] { machines.map(\.isUp) }

  /// The state root of each machine's application.
  public var stateRoots: [Digest] { machines.map(\.host.application.root) }

  public var machineCount: Int { machines.count }

  /// The replica ID of a machine.
  public func name(of machine: Int) -> ReplicaID { machines[machine].id }

  public func replica(at machine: Int) -> Replica { machines[machine].host.engine.replica }

  /// The number of pending requests at a machine.
  public func waitingRequests(at machine: Int) -> Int { machines[machine].host.waitingRequests }

  /// The last sequence number executed by all replicas.
  public var executedByAll: SequenceNumber {
    machines.indices.reduce(SequenceNumber(.max)) {
      min($0, machines[$1].host.engine.replica.executed)
    }
  }

  /// Removes and returns the new observations.
  public mutating func takeObservations() -> [Observation] {
    defer { observations.removeAll(keepingCapacity: true) }
    hasNews = false
    return observations
  }

  /// Whether there are new observations. `mutating` only to avoid copying the cluster.
  public var hasObservations: Bool { mutating get { !observations.isEmpty } }

  /// Moves the new observations into a list, whose capacity is reused.
  public mutating func takeObservations(into list: inout [Observation]) {
    list.removeAll(keepingCapacity: true)
    swap(&list, &observations)
    hasNews = false
  }

  @inline(__always)
  mutating func emit(_ watched: Watch, _ node: Int, _ event: @autoclosure () -> Observation.Event) {
    guard observed.contains(watched) else { return }
    let observation = Observation(time: now, node: node, event: event())
    if statistics.recorder != nil {
      write(observation)
    } else if configuration.keepsLog {
      early.append(observation)
    }
    guard watch.contains(watched) else { return }
    observations.append(observation)
    if !Watch.records.contains(watched) { hasNews = true }
  }

  /// Reports a delivery. The fast path records it without creating an observation.
  mutating func emitDelivery(_ message: Message, from sender: Int, to node: Int) {
    statistics.recorder?.recordDelivery(of: message, from: sender, to: node, at: now)
    guard watch.contains(.deliveries) else { return }
    observations.append(
      Observation(time: now, node: node, event: .delivered(message, from: sender)))
  }

  // MARK: Recording

  /// Records all events from now on, and those of pending observations. They are delivered in batches
  /// among the observations: see ``Observation/batch``.
  public mutating func record() {
    if statistics.recorder == nil { startRecorder() }
    isRecording = true
  }

  private mutating func startRecorder() {
    statistics.recorder = ClusterRecorder(of: self)
    let past = configuration.keepsLog ? early : observations
    statistics.recorder?.record(past)
    early = []
    observed.formUnion(ClusterRecorder.watch)
  }

  /// Stops recording, and returns the events since the last batch.
  public mutating func endRecord(with verdict: [Event] = []) -> [Event] {
    guard isRecording, var last = statistics.recorder else { return [] }
    isRecording = false
    last.finish(at: now, with: verdict)
    _ = statistics.takeEvents()
    if !configuration.keepsLog {
      statistics.recorder = nil
      observed = watch
    }
    return last.events
  }

  @inline(never)
  private mutating func write(_ observation: Observation) {
    statistics.recorder?.record(observation)
    // The first batch waits for the first event, so that a record can begin after the setup.
    guard events > 0, statistics.recorder?.hasBatch ?? false else { return }
    let batch = statistics.takeEvents()
    guard isRecording else { return }
    observations.append(Observation(time: now, node: observation.node, event: .written(batch)))
    hasNews = true
  }

  // MARK: Time

  public mutating func run(for span: Micros) { run(until: now + span) }

  public mutating func run(until limit: Micros) {
    while let time = queue.nextTime(), time <= limit { step() }
    now = max(now, limit)
  }

  /// Runs until a time, or until a condition holds; returns whether it holds.
  @discardableResult
  public mutating func run(until limit: Micros, or isDone: (Cluster) -> Bool) -> Bool {
    while let time = queue.nextTime(), time <= limit {
      if isDone(self) { return true }
      step()
    }
    now = max(now, limit)
    return isDone(self)
  }

  /// The time of the next event; nil if there is none.
  public mutating func nextTime() -> Micros? { queue.nextTime() }

  /// Advances the time without events.
  mutating func wait(until moment: Micros) {
    assert(queue.nextTime().map { $0 > moment } ?? true, "something happens before \(moment)")
    now = max(now, moment)
  }

  /// Processes the next event; returns false if there is none.
  @discardableResult
  public mutating func step() -> Bool {
    guard let (time, ticket) = queue.next() else { return false }
    now = time
    events &+= 1
    guard let event = ScheduledEvent(ticket: ticket) else { return true }
    switch event.kind {
    case .delivery: arrive(event)
    case .receipt: receive(event)
    case .alarm: wake(event)
    case .clientTimer: fireClientTimer(event)
    case .clientTurn: clientTurn(event)
    case .written, .saved: written(event)
    case .adversary: wakeAdversary(event)
    case .planned: changeFault(event)
    case .gossip: receiveGossip(event)
    case .heartbeat: heartbeat(event)
    case .relay: receiveDirect(event)
    case .publication: publishDecision(event)
    case .acquaintance: receiveDiscovery(event)
    case .discovery: discoverPeers(event)
    case .churn: comeOrGo(event)
    case .checked: endCheck(event)
    case .validated: endValidation(event)
    case .verified: endVerifying(event)
    }
    return true
  }

  // MARK: Requests without a session

  /// Sends an operation to all replicas as a client without a session, and returns its number.
  @discardableResult
  public mutating func submit(_ operation: ByteStore.Operation) -> UInt64 {
    submit(bytes: operation.bytes)
  }

  @discardableResult
  mutating func submit(bytes operation: [UInt8]) -> UInt64 {
    let request = Request(
      number: nextNumber,
      expiry: SequenceNumber(configuration.parameters.sessionHorizon / 2)
        .advanced(by: machines[0].host.engine.replica.executed.rawValue),
      operations: [operation], signer: bystander, chain: genesis.digest)
    nextNumber += 1
    send(request, to: homes.indices.map { ReplicaID(UInt32($0)) }, after: typicalLatency)
    return request.number
  }

  /// Delivers a signed request to some replicas after a delay.
  public mutating func send(_ request: Request, to receivers: [ReplicaID], after delay: Micros = 0)
  {
    emit(.clients, machines.count + clients.count, .asked(request))
    let position = packets.add(.request(request), from: 0, size: Self.clientMessageSize)
    for receiver in receivers {
      for index in homes(of: receiver) { schedule(position, for: index, at: now + delay) }
    }
    settleUnsent(position)
  }

  /// The median latency.
  private var typicalLatency: Micros {
    Micros(network.conditions.quality.latency.sample(1 << 63))
  }
}
