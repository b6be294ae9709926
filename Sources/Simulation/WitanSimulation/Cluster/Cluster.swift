import Witan
import WitanDraw
import WitanEvents

/// A cluster of replicas that run the production code on a simulated network. It uses one thread
/// and virtual time, and derives all random choices from one seed.
///
/// ```swift
/// var cluster = try Cluster(.init(replicas: 4, seed: 1))
/// cluster.submit(.put(key: [1], value: [2]))
/// cluster.run(for: .seconds(1))
/// print(cluster.replicas[0].executed)
/// ```
///
/// The cluster only connects its parts, and passes each event to the part that it concerns:
///
/// | part | owns |
/// |---|---|
/// | `Fabric` | time, packets, faults of links, and observations |
/// | `Machine` | a host with its disk, clock and adversary |
/// | `Clients`, `Stranger`, `Administration` | the senders of requests |
/// | `FaultPlan` | the faults that begin and end later |
/// | `StepChecker` | the rules for each step of a correct machine |
package struct Cluster: Sendable {
  /// The reason why a machine can't be restarted.
  package enum RestartError: Error, Equatable, Sendable {
    /// The machine's disk is unusable.
    case unfit(ReplicaID, Observation.Unfitness)
  }

  /// The application in its first state.
  package let application: Deployment
  let draw: Draw
  package var machines = Machines()
  package private(set) var clients: Clients
  private(set) var administration: Administration
  private(set) var faultPlan: FaultPlan
  private var environment: Environment
  private var stranger = Stranger()
  private var connectionKeys = ConnectionKeys()

  /// Creates a cluster, and starts its replicas.
  package init(_ configuration: Configuration) throws {
    let authority = SimulatedAuthority(seed: configuration.seed)
    let scheme: SignatureScheme =
      configuration.usesRealSignatures ? .remembered(VerificationCache()) : .simulated(authority)
    var used = 0
    func keys(_ count: Int) -> [Signer] {
      used += count
      return configuration.signers(used - count..<used)
    }
    let replicas = keys(configuration.names)
    var callers = keys(configuration.clients)
    for (index, key) in zip(callers.indices, configuration.application.workload.clientKeys) {
      callers[index] =
        configuration.usesRealSignatures ? Signer(key) : authority.signer(for: key.publicKey)
    }
    let administrators = keys(max(1, configuration.administrators))
    let (first, application) = try configuration.beginning(
      replicas: replicas, clients: callers, administrators: administrators, scheme: scheme)
    let (genesis, disk) = try configuration.origin.network(after: first, with: application)

    self.application = application
    draw = Draw(seed: configuration.seed)
    administration = Administration(administrators)
    clients = Clients(
      callers, of: application, genesis: genesis, scheme: scheme,
      firstNumber: configuration.successor == nil ? 1 : 1 << 56,
      firstTime: configuration.origin.time, links: configuration.links,
      choices: configuration.nodeChoices)
    faultPlan = FaultPlan(draw: draw)
    environment = Environment(
      configuration: configuration, genesis: genesis, scheme: scheme,
      addresses: configuration.addresses,
      fabric: Fabric(configuration, draw: draw), checker: StepChecker(genesis, scheme: scheme))
    for (index, name) in fabric.names.enumerated() {
      let machine = try Machine(
        index, signer: replicas[Int(name.rawValue)], application: application, disk: disk,
        draw: draw.split("machine", UInt64(index)), in: environment)
      environment.checker.addMachine(with: machine.clock)
      machines.append(machine)
    }

    cast(configuration.adversaryRoles)
    if configuration.isChecked { beginConformance() }
    for index in machines.indices where machines[index].isUp {
      machines[index].perform(in: &environment)
    }
    if configuration.keepsLog {
      let recorder = ClusterRecorder(of: self)
      fabric.log.start(recorder)
    }
  }

  /// Starts to check each step of the correct hosts against the protocol's specification. Unless
  /// the configuration asked for checks from the start, this does nothing once a host has written
  /// to its journal, because the checker would have missed the earlier votes.
  mutating func beginConformance() {
    guard !environment.checker.isTracing,
      configuration.isChecked || machines.allSatisfy(\.disk.isUnused)
    else { return }
    environment.checker.trace(&machines, on: environment.fabric)
  }

  // MARK: Inspecting

  package internal(set) var configuration: Configuration {
    _read { yield environment.configuration }
    _modify { yield &environment.configuration }
  }

  package var genesis: Genesis { _read { yield environment.genesis } }

  package var scheme: SignatureScheme { environment.scheme }

  package var fabric: Fabric {
    _read { yield environment.fabric }
    _modify { yield &environment.fabric }
  }

  package var now: Micros { environment.fabric.now }

  /// The number of events so far.
  package var events: UInt64 { environment.fabric.events }

  /// The traffic, and the digest of the event log.
  package var statistics: TrafficStatistics {
    _read { yield environment.fabric.log.statistics }
    _modify { yield &environment.fabric.log.statistics }
  }

  /// The kinds of observation to keep.
  package var watch: Watch {
    get { environment.fabric.log.watch }
    set { environment.fabric.log.watch = newValue }
  }

  /// The machines whose adversary counts as faulty.
  package var corrupted: NodeSet { environment.fabric.byzantine.corrupted }

  /// The machines exempt from all guarantees: those with faulty adversaries, and all twins.
  package var faulty: NodeSet { environment.fabric.byzantine.faulty }

  /// The members, parameters and pending changes in the latest state of a correct machine.
  package var governance: Governance { machines.governance(among: fabric.correctMachines) }

  var parameters: Parameters {
    administration.isActive ? governance.parameters : configuration.parameters
  }

  /// Whether there are new observations. `mutating` only to avoid copying the cluster.
  package var hasObservations: Bool {
    mutating get { !environment.fabric.log.observations.isEmpty }
  }

  // MARK: Clients and administrators

  /// Passes an event to a client's engine.
  package mutating func ask(_ client: Int, _ event: ClientEngine.Event) {
    clients.handle(event, at: client, on: &environment.fabric)
  }

  package mutating func startClient(_ client: Int, _ load: Load) {
    let loaded = LoadedClient(load: load, draw: draw.split("load", UInt64(client)))
    clients.begin(.load(loaded), at: client, on: &environment.fabric)
  }

  /// Has a client send hostile requests.
  package mutating func startClient(_ client: Int, _ behaviour: HostileBehaviour) {
    let hostile = HostileClient(behaviour: behaviour, signer: clients[client].signer)
    clients.begin(.behaviour(hostile), at: client, on: &environment.fabric)
  }

  /// Lets all clients call the members directly from now on.
  mutating func connectClientsDirectly() { clients.choices = [:] }

  mutating func restartClients() {
    clients.restart(from: trustedCheckpoint(), on: &environment.fabric)
    for index in machines.indices {
      for client in fabric.clients where machines[index].state == .running {
        machines[index].handle(.clientLeft(UInt64(client)), in: &environment)
      }
    }
  }

  /// Closes the connections over which adversaries have called as clients. Their unanswered requests
  /// would otherwise keep their share of each member's routes for replies.
  mutating func closeConnectionsOfAdversaries() {
    let connections =
      faulty.map { UInt64($0) }
      + (0..<AdversaryContext.addresses).map(Packet.Label.connection(from:))
    for index in machines.indices where !faulty.isEmpty && machines[index].state == .running {
      for connection in connections {
        machines[index].handle(.clientLeft(connection), in: &environment)
      }
    }
  }

  /// Sends a command to all replicas without a client, and returns the number of its request.
  @discardableResult
  package mutating func submit(_ command: KeyValueStore.Command) -> UInt64 {
    administration.submit(command.bytes, to: machines, in: &environment)
  }

  /// Has all administrators, or all correct members, approve a change.
  package mutating func approve(_ change: NetworkChange, by approvers: Scenario.Approvers? = nil) {
    let approvers = approvers ?? configuration.approvers
    administration.approve(change, by: approvers, at: machines, in: &environment)
  }

  mutating func castBallots(_ count: Int) {
    let seated = faultPlan.faults.flatMap { $0.effect.seats ?? [] }.map(\.machine)
    let draw = draw.split("ballots", now.rawValue)
    administration.castBallots(count, sparing: seated, draw: draw, at: machines, in: &environment)
  }

  /// Gives a replica an additional signing key, which a later epoch may list as its key.
  package mutating func give(_ signer: Signer, to id: ReplicaID) {
    for index in fabric.homes(of: id) { machines[index].add(signer) }
    for index in environment.coalitions.indices {
      environment.coalitions[index].signers[id]?.append(signer)
    }
    connectionKeys.recordKey()
  }

  mutating func replaceKey(of machine: Int) {
    let index = 1 << 24 + connectionKeys.laterKeys
    for signer in configuration.signers(index..<index + 1) {
      give(signer, to: machines[machine].id)
    }
  }

  // MARK: Adversaries

  /// Gives an adversary control of a machine, in the coalition with this number.
  package mutating func corrupt(_ machine: Int, with adversary: any Adversary, coalition: Int = 0) {
    machines[machine].corrupt(with: adversary, coalition: coalition, in: &environment)
  }

  /// Installs the adversaries that these roles name, either now or at the role's time of
  /// corruption. Roles with unknown names are ignored. This can't add machines, so the second
  /// machine of a twin must already be in the configuration.
  package mutating func cast(_ roles: [AdversaryRole]) {
    for role in roles where role.corruptedAt > now { faultPlan.add(role, on: &environment.fabric) }
    let roles = roles.filter {
      $0.corruptedAt <= now && $0.trigger.chance > 0 && $0.behaviour != nil
    }
    machines.cast(roles, in: &environment)
  }

  /// Has a machine sign a vote and send it to all replicas. It counts as faulty from then on.
  package mutating func broadcast(_ vote: Statement, from machine: Int) {
    if machines[machine].isHonest { corrupt(machine, with: TacticalAdversary(.omit([]))) }
    machines[machine].intercept { $0.broadcast(vote, from: &$1, in: &environment) }
  }

  // MARK: Faults

  /// Schedules faults. A fault whose start time has passed begins at once.
  package mutating func plan(_ faults: [Fault]) {
    for fault in faults { faultPlan.add(fault, on: &environment.fabric) }
  }

  /// Routes the messages between machines through `connections`, which runs the connection code of
  /// real nodes. With nil, messages are handed over directly.
  package mutating func connect(over connections: (any SimulatedConnections)?) {
    environment.connections = connections
  }

  /// Crashes a machine now, or after a number of its host's actions.
  package mutating func crash(machine: Int, afterActions count: Int? = nil) {
    guard count != nil, machines[machine].isUp else {
      return machines[machine].crash(on: &environment.fabric)
    }
    machines[machine].actionsLeft = count
  }

  /// Restarts a crashed machine from its disk, and cancels a pending crash. Returns the reason if
  /// it stays down.
  @discardableResult
  package mutating func restart(machine: Int) -> Observation.Unfitness? {
    machines[machine].restart(trusting: trustedCheckpoint(for: machine), in: &environment)
  }

  package mutating func pause(_ machine: Int) { machines[machine].pause(on: &environment.fabric) }

  package mutating func resume(_ machine: Int) { machines[machine].resume(on: &environment.fabric) }

  /// Changes a machine's clock: `drift` in millionths, `step` in microseconds.
  package mutating func setClock(_ machine: Int, drift: Int64? = nil, step: Int64 = 0) {
    let now = now
    if let drift { machines[machine].clock.set(drift: drift, at: now) }
    machines[machine].clock.step(by: step)
    environment.checker.record(machines[machine].clock, of: machine, at: now)
  }

  mutating func setDisk(_ machine: Int, isFull: Bool) {
    machines[machine].setDisk(isFull: isFull, on: &environment.fabric)
  }

  mutating func begin(_ operation: Fault.Operation, at machine: Int, cause: Int = Fabric.byHand) {
    machines[machine].begin(
      operation, cause: cause, neighbour: machines[(machine + 1) % machines.count].disk,
      trusting: trustedCheckpoint(for: machine), in: &environment)
  }

  mutating func end(_ operation: Fault.Operation, at machine: Int, cause: Int = Fabric.byHand) {
    machines[machine].end(
      operation, cause: cause, trusting: trustedCheckpoint(for: machine), in: &environment)
  }

  /// Stops the fault plan: from now on, planned faults neither begin nor end, except that floods
  /// stop.
  mutating func freezePlan() { faultPlan.freeze() }

  /// The trusted checkpoint from which a restarted client, or a machine without a journal, starts:
  /// the latest stable checkpoint of the other correct machines. Nil means the genesis.
  private func trustedCheckpoint(for machine: Int? = nil) -> TrustedCheckpoint? {
    guard configuration.start == .checkpoint else { return nil }
    return machines.latestCheckpoint(among: fabric.correctMachines.filter { $0 != machine })
  }

  // MARK: Time

  package mutating func run(for span: Micros) { run(until: now + span) }

  package mutating func run(until limit: Micros) {
    while let time = nextTime(), time <= limit { step() }
    wait(until: limit)
  }

  /// Runs until a time, or until a condition holds; returns whether it holds.
  @discardableResult
  package mutating func run(until limit: Micros, or isDone: (Cluster) -> Bool) -> Bool {
    while let time = nextTime(), time <= limit {
      if isDone(self) { return true }
      step()
    }
    wait(until: limit)
    return isDone(self)
  }

  /// The time of the next event; nil if there is none.
  package mutating func nextTime() -> Micros? { environment.fabric.queue.nextTime() }

  /// Advances the time without events.
  mutating func wait(until moment: Micros) {
    assert(nextTime().map { $0 > moment } ?? true, "something happens before \(moment)")
    environment.fabric.now = max(environment.fabric.now, moment)
  }

  /// Processes the next event; returns false if there is none.
  @discardableResult
  package mutating func step() -> Bool {
    guard let (time, ticket) = environment.fabric.queue.next() else { return false }
    environment.fabric.now = time
    environment.fabric.events &+= 1
    guard let event = ScheduledEvent(ticket: ticket) else { return true }
    let node = event.node
    switch event.kind {
    case .delivery where environment.fabric.network.hasNarrowNodes:
      environment.fabric.beginReceiving(event.number, at: node)
    case .delivery, .receipt: deliverPacket(of: event)
    case .verified: machines[node].endVerifying(event, in: &environment)
    case .frames: machines[node].takeFrames(event, in: &environment)
    case .task: machines[node].endTask(event, in: &environment)
    case .timer: machines[node].wake(event, in: &environment)
    case .tunnelTimer: machines[node].wakeTunnel(event, in: &environment)
    case .adversary where !machines[node].postpones(event):
      machines[node].intercept { $0.wake(at: &$1, in: &environment) }
    case .restart where !machines[node].postpones(event): restart(machine: node)
    case .adversary, .restart: break
    case .clientTimer: clients.wake(node, on: &environment.fabric)
    case .clientTick:
      let executed = machines[0].host.engine.replica.executed
      clients.tick(event, executed: executed, on: &environment.fabric)
    case .brokenConnection: ask(node, .disconnected(machines[Int(event.number)].id))
    case .corruption: cast([faultPlan.laterRoles[Int(event.number)]])
    case .planned: changeFault(event)
    case .flood: continueFlood(event.number)
    }
    return true
  }

  /// Passes a packet that has arrived to its machine or client, unless a fault drops it.
  private mutating func deliverPacket(of event: ScheduledEvent) {
    let node = event.node
    let packet = event.number
    guard !environment.fabric.loses(packet, at: node) else {
      return environment.fabric.drop(packet, at: node)
    }
    guard node < machines.count else {
      let key = ConnectionKeys.authenticatedKey(
        for: environment.fabric.packets.content(at: packet),
        from: environment.fabric.packets[packet].sender, among: machines)
      return clients.onPacket(
        packet, at: node - machines.count, authenticatedKey: key, on: &environment.fabric)
    }
    guard !machines[node].postpones(event) else { return }
    guard machines[node].isUp, hasConnection(for: packet, to: node) else {
      return environment.fabric.drop(packet, at: node)
    }
    machines[node].onPacket(packet, in: &environment)
  }

  @inline(__always)
  private mutating func hasConnection(for packet: UInt32, to machine: Int) -> Bool {
    let mayHaveChanged =
      administration.isActive || environment.configuration.parameters.epochLength > 0
    guard mayHaveChanged || connectionKeys.laterKeys > 0 else { return true }
    let content = environment.fabric.packets.content(at: packet)
    let sender = environment.fabric.packets[packet].sender
    if connectionKeys.laterKeys > 0,
      !connectionKeys.carries(content, from: sender, to: machine, among: machines)
    {
      return false
    }
    return !mayHaveChanged
      || !ConnectionKeys.isClosed(for: content, from: sender, to: machine, among: &machines)
  }

  /// Begins or ends a planned fault. The event's `node` is 1 for the beginning and 0 for the end.
  private mutating func changeFault(_ event: ScheduledEvent) {
    guard !faultPlan.isFrozen else { return }
    let cause = Int(event.number)
    let fault = faultPlan.parts[cause]
    let begins = event.node == 1
    fabric.emit(.reports, 0, .planned(fault.origin, begins: begins))
    if begins { fault.begin(in: &self, cause: cause) } else { fault.end(in: &self, cause: cause) }
  }

  private mutating func continueFlood(_ number: UInt32) {
    let fault = faultPlan.parts[Int(number)]
    guard case .flood(let flood, let member) = fault.effect else { return }
    if !faultPlan.isFrozen, now < fault.ends ?? fault.begins + Stranger.longestFlood {
      stranger.send(flood, through: member, number: number, to: &machines, in: &environment)
    } else {
      stranger.endFlood(number, at: &machines, on: &environment.fabric)
    }
  }
}
