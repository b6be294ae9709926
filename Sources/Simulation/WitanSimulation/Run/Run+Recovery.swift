import Witan

extension Run {
  /// If the scenario contains an operator's mistake, checks that the network could be recovered. A
  /// successor network is started from copies of the disks. It must keep each block that a correct
  /// machine still has, and serve all clients.
  mutating func expectRecovery() {
    let hasMistake = cluster.faultPlan.faults.contains {
      switch $0.effect {
      case .operate(.install, _): false
      case .operate: true
      default: false
      }
    }
    guard hasMistake, cluster.machines.allSatisfy({ $0.trusted == nil }) else { return }
    do {
      if let problem = try recoveryProblem() {
        oracle.record(.liveness, "a recovery \(problem)", at: cluster.now)
      }
    } catch { oracle.record(.liveness, "a recovery fails: \(error)", at: cluster.now) }
  }

  private func recoveryProblem() throws -> String? {
    // Try to recover from all disks first. If that fails, leave out those of the faulty machines,
    // as an operator would leave out a source that can't be used.
    let honest = cluster.machines.indices.filter { !cluster.faulty.contains($0) }.map {
      cluster.machines[$0]
    }
    func plan(from machines: [Machine]) throws -> Succession {
      try Succession(
        of: cluster.genesis, sources: machines.map(\.disk.remains), scheme: cluster.scheme)
    }
    let succession = try (try? plan(from: Array(cluster.machines))) ?? plan(from: honest)
    let intact = cluster.machines.indices.filter {
      oracle.context.isCorrect($0) && cluster.machines[$0].isUp && !cluster.machines[$0].wasDamaged
        && !cluster.replica(at: $0).lacksState && (try? cluster.machines[$0].disk.stored()) != nil
    }
    let surviving = intact.map { cluster.replica(at: $0).executed }.max() ?? 0
    let agreed =
      succession.blocks.first { $0.digest != oracle.agreement.block(at: $0.header.height) }?
      .header.height.previous ?? succession.lastKept
    guard agreed >= surviving else { return "keeps \(agreed) of \(surviving) surviving blocks" }
    var successor = try Cluster(succeeding: cluster, by: succession)
    if agreed == succession.lastKept, agreed == oracle.state.frontier,
      !oracle.state.mayHaveCertifiedBug,
      successor.machines[0].host.application.root != oracle.state.reference.root
    {
      return "changes the state"
    }
    // Operators may list the same disks in different orders, and must still get the same genesis.
    if let again = try? plan(from: cluster.machines.reversed()),
      try Cluster(succeeding: cluster, by: again).genesis != successor.genesis
    {
      return "depends on the order of its sources"
    }
    let first = successor.replica(at: 0).executed
    let members = 0..<cluster.genesis.members.count
    for client in successor.clients.indices {
      successor.ask(
        client, .call(ClientCall(.commands(workload.write(0, by: client, in: self))), tag: 0))
    }
    while successor.now < .minutes(5) {
      successor.run(for: .milliseconds(100))
      if successor.clients.allSatisfy({ $0.engine.unfinished == 0 }),
        members.allSatisfy({ successor.replica(at: $0).executed > first })
      {
        return nil
      }
    }
    return "doesn't resume the network. \(StallStory(of: successor).told())"
  }
}

extension Cluster {
  /// Creates a cluster of correct machines that continues `old` under a successor genesis. Only
  /// machine 0 starts with the recovered journal and state.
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
    if let unfitness = restart(machine: 0) { throw RestartError.unfit(0, unfitness) }
  }
}
