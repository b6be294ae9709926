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

  /// A verifier that lists the entries of this network's history.
  package func historyVerifier(of files: [HistoryFile], trusted: TrustedCheckpoint? = nil)
    -> HistoryVerifier
  {
    var verifier = HistoryVerifier(
      files, of: cluster.genesis, application: cluster.application, from: nil, trusted: trusted,
      upTo: nil,
      scratch: MemoryPages(), scheme: cluster.scheme
    ) { jobs in
      for job in jobs { job() }
    }
    verifier.isListing = true
    return verifier
  }
}
