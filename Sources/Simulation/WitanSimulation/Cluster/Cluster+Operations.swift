import Witan

/// The work of operators, and their mistakes.
extension Cluster {
  /// The members, parameters and pending changes in the latest state of a correct machine.
  package var governance: Governance {
    let faulty = faulty
    let latest = mostAdvanced(of: machines.indices.filter { !faulty.contains($0) })
    return machines[latest ?? 0].host.governance
  }

  /// The one of some machines that has executed most.
  package func mostAdvanced(of nodes: some Sequence<Int>) -> Int? {
    nodes.max {
      machines[$0].host.engine.replica.executed < machines[$1].host.engine.replica.executed
    }
  }

  var parameters: Parameters {
    administration.isActive ? governance.parameters : configuration.parameters
  }

  /// Has all administrators, or all correct members, approve a change, one after the other.
  package mutating func approve(_ change: NetworkChange, by approvers: Scenario.Approvers? = nil) {
    administration.isActive = true
    var signers = administration.administrators
    if approvers ?? configuration.approvers == .members {
      let keys = governance.members.members.map(\.key)
      let faulty = faulty
      signers = machines.indices.filter { !faulty.contains($0) }.flatMap {
        [machines[$0].signer] + machines[$0].laterSigners
      }
      .filter { keys.contains($0.publicKey) }
    }
    for (turn, signer) in signers.enumerated() {
      let request = administration.request(
        change.operation, by: signer, from: fabric.now.rawValue, expiry: usualExpiry,
        chain: genesis.digest)
      send(request, after: typicalLatency * UInt64(1 + turn))
    }
  }

  /// Has administrators, members and other replicas send random directives. They choose among a
  /// few, so that some get a majority.
  mutating func castBallots(_ count: Int) {
    administration.isActive = true
    administration.hasBallots = true
    var draw = draw.split("ballots", fabric.now.rawValue)
    let keys = administration.administrators.map(\.publicKey)
    let spare = [machines[0].signer.publicKey]
    let changes: [NetworkChange] = [
      .cancel, .permit(spare), .revoke(spare), .administrators(keys), .administrators([keys[0]]),
      .administrators(Array(keys.suffix(2))), .set(["batch-delay": 10_000]),
      .set(["batch-delay": 15_000]),
      .set(["window": 1]), .set(["revision": 1]),
      .set(["window": parameters.window + parameters.checkpointInterval]),
      .set(["session-horizon": parameters.sessionHorizon]),
      .set(["session-horizon": parameters.sessionHorizon - 1]),
    ]
    let invalid: [NetworkChange] = [
      .remove(99), .members([]), .administrators(keys + keys), .set(["colour": 1]),
      .set(["request-byte-limit": 1_000]), .set(["window": 8_192]),
      .set(["revision": 0]),
    ]
    // Removing a member could exceed the fault bound.
    let seated = faultPlan.faults.flatMap { $0.effect.seats ?? [] }.map(\.machine)
    let removals = fabric.followers.filter { !seated.contains($0) }.prefix(2).map {
      NetworkChange.remove(name(of: $0))
    }
    let choices = (changes + removals + draw.shuffled(invalid).prefix(2)).map(Directive.approve)
    let agenda = draw.shuffled(choices + [.ready(.zero)]).prefix(draw.integer(in: 2...8))
    let share = draw.pick([0.9, 0.5, 0.1]) ?? 0.5
    for turn in 0..<UInt64(count) {
      let signers = draw.chance(share) ? administration.administrators : machines.map(\.signer)
      guard let signer = draw.pick(signers), let directive = draw.pick(Array(agenda)) else {
        continue
      }
      let request = administration.request(
        directive.operation, by: signer, from: fabric.now.rawValue, expiry: usualExpiry,
        chain: genesis.digest)
      send(request, after: typicalLatency * (1 + 2 * turn))
    }
  }

  /// Sends a command to all replicas without a client, and returns the number of its request.
  @discardableResult
  package mutating func submit(_ command: KeyValueStore.Command) -> UInt64 {
    let request = administration.request(
      command.bytes, by: administration.administrators[0], expiry: usualExpiry,
      chain: genesis.digest)
    send(request, after: typicalLatency)
    return request.number
  }

  /// Delivers a signed request to some replicas, by default to all, after a delay.
  package mutating func send(
    _ request: Request, to receivers: [ReplicaID]? = nil, after delay: Micros = 0
  ) {
    fabric.emit(.clients, machines.count + clients.count, .asked(request))
    let position = fabric.packets.add(.request(request), from: 0, size: Fabric.clientMessageSize)
    for index in receivers?.flatMap(fabric.homes(of:)) ?? Array(machines.indices) {
      fabric.schedule(position, for: index, at: fabric.now + delay)
    }
    fabric.settleUnsent(position)
  }

  private var usualExpiry: SequenceNumber {
    machines[0].host.engine.replica.executed.advanced(
      by: configuration.parameters.sessionHorizon / 2)
  }

  var typicalLatency: Micros { Micros(fabric.network.conditions.quality.latency.median) }

  /// Gives a replica an additional key, for a later epoch.
  package mutating func give(_ signer: Signer, to id: ReplicaID) {
    for index in fabric.homes(of: id) {
      machines[index].host.add(signer)
      machines[index].laterSigners.append(signer)
    }
    for index in attackers.coalitions.indices {
      attackers.coalitions[index].signers[id]?.append(signer)
    }
    connectionKeys = connectionKeys ?? ConnectionKeys()
    connectionKeys?.count += 1
  }

  mutating func replaceKey(of machine: Int) {
    let index = 1 << 24 + (connectionKeys?.count ?? 0)
    let authority = SimulatedAuthority(seed: configuration.seed)
    for signer in Self.signers(index..<index + 1, configuration, authority: authority) {
      give(signer, to: machines[machine].id)
    }
  }

  mutating func begin(_ operation: Fault.Operation, at index: Int, cause: Int) {
    switch operation {
    case .install:
      restart(index) { $0.program = $0.latestProgram }
    case .bug:
      fabric.emit(.reports, index, .flawed)
      restart(index) { $0.bug = cause }
    case .rollBack:
      var copy = machines[index].disk
      // An older copy may be admitted until the replica votes again.
      if replica(at: index).hasLostVotes {
        let original = exchange(&copy.number, with: 1 << 31 | UInt32(truncatingIfNeeded: cause))
        let member = Int(name(of: index).rawValue)
        conformance?.copy(journal: original, as: copy.number, of: member)
      }
      machines[index].copies[cause] = copy
    case .wipe:
      machines[index].copies[cause] = machines[index].disk
      restart(index) { $0.mount(.missing) }
    case .misplace:
      let other = machines[(index + 1) % machines.count]
      guard other.id != machines[index].id, (try? other.disk.stored().count) ?? 0 > 1 else {
        return
      }
      die(index)
      let own = machines[index].disk
      machines[index].disk = other.disk
      if restart(index) == nil {
        fabric.emit(.reports, index, .lapsed("it runs with another replica's journal"))
      }
      machines[index].disk = own
    }
  }

  mutating func end(_ operation: Fault.Operation, at index: Int, cause: Int) {
    switch operation {
    case .install, .misplace: _ = restart(index)
    case .bug: restart(index) { $0.bug = nil }
    case .wipe, .rollBack:
      restart(index) { $0.mount($0.copies.removeValue(forKey: cause) ?? $0.disk) }
    }
  }

  /// The runbook's remedy for a program with a bug, and for one that the network has left behind.
  mutating func correctProgram(at index: Int) {
    if machines[index].bug != nil { end(.bug, at: index, cause: Self.byHand) }
    if machines[index].program.settings.revision
      < (governance.pending?.parameters ?? parameters).revision
    {
      begin(.install, at: index, cause: Self.byHand)
    }
  }

  /// A machine that has crashed stays down.
  private mutating func restart(_ index: Int, after change: (inout Machine) -> Void) {
    let runs = machines[index].isUp || machines[index].isOutdated
    die(index)
    change(&machines[index])
    if runs { _ = restart(index) }
  }

  /// A network of correct machines under a successor genesis. The first has the recovered data.
  init(succeeding old: Cluster, by succession: Succession) throws {
    var pages = MemoryPages()
    var configuration = old.configuration
    let (genesis, journal) = try succession.perform(
      with: old.application, members: old.genesis.members.members,
      adjusting: { $0.epochLength = 0 }, saving: { pages.write([$0], deleting: []) })
    configuration.adversaryRoles = []
    configuration.twins = []
    configuration.conditions = Conditions()
    configuration.start = .genesis
    configuration.origin.height = 0
    configuration.origin.view = 0
    configuration.watch = .clients
    configuration.keepsLog = false
    configuration.isChecked = false
    configuration.parameters = genesis.parameters
    configuration.successor = genesis
    configuration.asleep = [0]
    try self.init(configuration)
    machines[0].disk = Disk(journal, pages)
    try restart(machines[0].id)
  }
}

extension Machine {
  /// Replaces the content of the disk.
  fileprivate mutating func mount(_ other: Disk) {
    let old = exchange(&disk, with: other)
    disk.losePower(&diskDraw)
    disk.owner = old.owner
    disk.syncTime = old.syncTime
    disk.isFull = old.isFull
  }
}
