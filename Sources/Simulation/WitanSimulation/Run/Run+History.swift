import Witan

extension Run {
  /// Runs a scenario without compacting the journals. Returns the history that each correct machine
  /// would have kept, so that tests can read histories of all that the simulator can draw.
  package mutating func recordHistories(until limit: Micros) -> [[HistoryRecord]] {
    for index in cluster.machines.indices { cluster.machines[index].disk.reportsSize = false }
    run(until: limit)
    return cluster.fabric.correctMachines.map {
      HistoryRecord.all(in: cluster.machines[$0].disk.journal, of: cluster.genesis)
    }
  }

  /// What a backup of a machine would contain now.
  package func backup(of machine: Int) -> Succession.Source {
    cluster.machines[machine].disk.remains
  }

  /// A verifier that lists the entries of this network's history.
  package func historyVerifier(
    of files: [HistoryFile], from start: HistoryStart? = nil, trusted: TrustedCheckpoint? = nil,
    upTo end: SequenceNumber? = nil, executes: Bool = true
  ) -> HistoryVerifier {
    var verifier = HistoryVerifier(
      files, of: cluster.genesis, application: cluster.application, from: start, trusted: trusted,
      upTo: end, scratch: executes ? MemoryPages() : nil, scheme: cluster.scheme
    ) { jobs in
      for job in jobs { job() }
    }
    verifier.isListing = true
    return verifier
  }
}
