import Witan

/// The work of operators, and their mistakes.
extension Cluster {
  /// The members, parameters and pending changes in the latest state of a correct machine.
  public var governance: Governance {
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

  var parameters: Parameters { isGoverned ? governance.parameters : configuration.parameters }

  /// Approves a change as the network's only administrator.
  public mutating func approve(_ change: NetworkChange) {
    isGoverned = true
    submit(bytes: change.operation)
  }

  mutating func begin(_ operation: Fault.Operation, at index: Int, cause: Int) {
    switch operation {
    case .install:
      restart(index) { ($0.program, $0.program.bug) = ($0.latestProgram, $0.program.bug) }
    case .bug:
      emit(.reports, index, .flawed)
      restart(index) { $0.program.bug = cause }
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
        emit(.reports, index, .lapsed("it runs with another replica's journal"))
      }
      machines[index].disk = own
    }
  }

  mutating func end(_ operation: Fault.Operation, at index: Int, cause: Int) {
    switch operation {
    case .install, .misplace: _ = restart(index)
    case .bug: restart(index) { $0.program.bug = nil }
    case .wipe, .rollBack:
      restart(index) { $0.mount($0.copies.removeValue(forKey: cause) ?? $0.disk) }
    }
  }

  /// The runbook's remedy for a program with a bug, and for one that the network has left behind.
  mutating func correctProgram(at index: Int) {
    if machines[index].program.bug != nil { end(.bug, at: index, cause: Self.byHand) }
    if machines[index].program.revision < (governance.pending?.parameters ?? parameters).revision {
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
      with: old.application, members: old.genesis.members.members, at: old.now,
      adjusting: { $0.epochLength = 0 }, saving: { pages.write([$0], deleting: []) })
    configuration.adversaryRoles = []
    configuration.twins = []
    configuration.followers = 0
    configuration.conditions = Conditions()
    configuration.topology = .full
    configuration.start = .genesis
    configuration.watch = .clients
    configuration.keepsLog = false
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
