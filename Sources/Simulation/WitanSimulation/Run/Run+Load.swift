import Witan

/// Demands progress under load: a leader that censors a client, or a member that can't keep up,
/// only shows while other requests continue.
extension Run {
  /// Starts the checks of progress, which apply from the last change of the scenario's faults on.
  mutating func watchProgress(in scenario: Scenario) {
    guard isChecked, oracle.progress == nil else { return }
    oracle.progress = ProgressChecker(for: cluster, from: scenario.lastChange)
  }

  /// Has the clients of a settled run continue: at full speed for `span`, and then with pauses
  /// until the requests and blocks of that time are executed. Then settles again.
  mutating func sustainLoad(for span: Micros) {
    guard noProgressReason == nil else { return }
    // New requests could replace a checkpoint whose votes were lost.
    awaitProgress(isUnderLoad: false)
    let end = cluster.now + span
    isAsking = true
    while cluster.now < end, let interval = inspectionInterval {
      askIdleClients()
      pass(until: min(end, cluster.now + interval))
    }
    isAsking = false
    awaitProgress(isUnderLoad: true)
    if inspectionInterval != nil { _ = settle(.frozen) }
    awaitProgress(isUnderLoad: false)
  }

  /// Nil if progress isn't checked, or after a violation.
  private var inspectionInterval: Micros? {
    oracle.isSafe && !oracle.hasStalled ? oracle.progress?.interval : nil
  }

  /// Runs until the replicas have ended all present waits. Clients retransmit too rarely to wait
  /// for their answers here.
  private mutating func awaitProgress(isUnderLoad: Bool) {
    var since = cluster.now
    var rounds = isUnderLoad ? 2 : 0
    while let interval = inspectionInterval {
      oracle.inspectProgress(of: cluster)
      let waits = oracle.progress?.waits(since: since) ?? []
      let isWaiting = waits.contains { if case .answer = $0 { false } else { true } }
      guard isWaiting || rounds > 0 else { return }
      if isUnderLoad { askIdleClients() }
      // Floods are slow to simulate, so keep the first rounds short.
      let floor = Micros(cluster.configuration.parameters.minimumViewTimeout)
      pass(until: cluster.now + (rounds > 0 ? min(interval, floor / 2) : interval))
      if rounds > 0 {
        since = cluster.now
        rounds -= 1
      }
    }
  }
}
